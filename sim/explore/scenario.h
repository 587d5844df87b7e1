// What differs between scenarios: which servers and clients there are, and what is asked of them.
// phases.cc gives each the same world, faults and phases. One file pair per scenario and a row in
// scenario.cc.
#ifndef QUADRAFT_SIM_EXPLORE_SCENARIO_H_
#define QUADRAFT_SIM_EXPLORE_SCENARIO_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/raft/raft.h"
#include "sim/checkers/checker.h"
#include "sim/explore/settings.h"
#include "sim/faults/fault.h"
#include "sim/workloads/operation.h"
#include "sim/workloads/workload.h"
#include "sim/world/world.h"

namespace quadraft::sim {

inline constexpr Duration kProgressBound = seconds(30);

// Lets the virtual time of a run pass. A result that is not OK is a violation, or Cancelled if the
// run was asked to stop; the caller returns it at once.
class RunClock {
 public:
  virtual ~RunClock() = default;
  virtual Status RunFor(Duration duration) = 0;
  // It is a violation of progress, described by `what`, if `condition` does not hold within `bound`.
  virtual Status Await(Duration bound, std::string_view what,
                       absl::AnyInvocable<bool()> condition) = 0;
};

class Scenario {
 public:
  virtual ~Scenario() = default;
  virtual const std::vector<NodeId>& servers() const = 0;  // Those that should be members now.
  virtual std::vector<NodeId> clients() const { return {}; }  // Processes apart from the servers.
  virtual NodeId Leader() const = 0;                          // Zero: none known.
  // FaultContext::is_committing.
  virtual bool HasTransactions() const { return false; }
  virtual bool IsCommitting(NodeId node) const { return false; }
  virtual void Start() = 0;                                   // Servers and clients.
  // As FaultContext's.
  virtual bool Command(NodeId node, ServerCommand command) = 0;
  // FaultContext::change_members.
  virtual bool ChangeMembers(NodeId node, Random& random, MemberStep step) = 0;
  // A server that waits to take another's place; zero: none is left.
  virtual NodeId TakeSpare() { return NodeId{}; }
  // A step towards that, asked of `leader`. True: it is done, the group says so.
  virtual bool Replace(NodeId leader, NodeId lost, NodeId spare) { return false; }
  virtual void Replaced(NodeId lost, NodeId spare) {}  // servers() has the one instead of the other.
  virtual void Configure(NodeId node, const ServerConfig& server) = 0;
  virtual Status Violation() const = 0;  // So far; cheap.
  // Null while the node is down.
  virtual const raft::Raft* RaftOf(NodeId node) const = 0;
  virtual LogIndex AppliedBy(NodeId node) const = 0;  // Zero while it is down.
  // The other groups, if any, have the members of the one above.
  virtual bool GroupsAgree() const { return true; }
  // Returns lines about those groups, for the report of a run that has failed or was stopped.
  virtual std::string DescribeGroups() const { return ""; }

  // As RunObserver::TargetsOn.
  virtual std::optional<std::map<GroupId, const raft::Raft*>> TargetsOn(NodeId node) const {
    return std::nullopt;
  }

  // As FaultContext's.
  virtual Placement* placement() { return nullptr; }
  // The most servers that may stay broken, even if more would leave a majority of all.
  virtual size_t broken_max() const { return SIZE_MAX; }
  // Waits until the operator's work is done, such as a decommission. Faults have ended, and no
  // outsider is chosen yet.
  virtual Status FinishOperatorWork(RunClock& clock) { return OkStatus(); }

  // The repair. Faults have ended and every node of `core` has been started; the other servers stay
  // broken: from here on clients ask the core alone. How far everything is now, and whether each
  // client and each node of the core got further since.
  virtual void BeginRepair(const std::vector<NodeId>& core) = 0;
  virtual bool Progressed() const = 0;
  // Trials that need a healthy core, such as full disks. Clients go on meanwhile.
  virtual Status Strain(RunClock& clock) { return OkStatus(); }
  virtual void StopIssuing() = 0;
  virtual bool Idle() const = 0;     // No operation is under way.
  virtual bool Settled() const = 0;  // All of the core runs and holds the same.
  virtual void BeginFinalReads() = 0;
  virtual bool FinalReadsDone() const = 0;
  // The final reads may take this much longer than in other scenarios.
  virtual Duration final_reads_allowance() const { return Duration(0); }
  // After the final reads a run may go on with a restored or recovered cluster. When the move has
  // succeeded, servers() are its founder, which runs, and the servers that are to join it, and the
  // clients are at work again.
  virtual bool MovesToNewCluster() const { return false; }
  virtual Status MoveToNewCluster(RunClock& clock) { return OkStatus(); }
  virtual Status CheckHistory() const = 0;     // Once, at the very end.
  virtual std::string Operations() const = 0;  // "ok 812, fail 33, unknown 9"
  // Those whose histories can be written down; owned by the scenario.
  virtual std::vector<const Workload*> workloads() const { return {}; }
};

// All of it outlives the scenario, which adds its processes and checkers.
struct ScenarioContext {
  World* world = nullptr;
  Checkers* checkers = nullptr;
  const Settings* settings = nullptr;
  OperationTape* operations = nullptr;
};

struct ScenarioRow {
  std::string_view name;
  std::string_view what;
  int64_t seconds_min, seconds_max;  // Of the first phase, drawn.
  const SettingTable& (*settings)();
  std::unique_ptr<Scenario> (*make)(const ScenarioContext& context);
};
const std::vector<ScenarioRow>& ScenarioTable();
const ScenarioRow* FindScenario(std::string_view name);

const SettingTable& LogSettings();
std::unique_ptr<Scenario> MakeLogScenario(const ScenarioContext& context);
// client_scenarios.cc
const SettingTable& RegisterSettings();
std::unique_ptr<Scenario> MakeRegisterScenario(const ScenarioContext& context);
const SettingTable& SparqlSettings();
std::unique_ptr<Scenario> MakeSparqlScenario(const ScenarioContext& context);
const SettingTable& BankSettings();
std::unique_ptr<Scenario> MakeBankScenario(const ScenarioContext& context);
const SettingTable& SetSettings();
std::unique_ptr<Scenario> MakeSetScenario(const ScenarioContext& context);
const SettingTable& GraphsSettings();
const SettingTable& AppendSettings();
std::unique_ptr<Scenario> MakeGraphsScenario(const ScenarioContext& context);
std::unique_ptr<Scenario> MakeAppendScenario(const ScenarioContext& context);
const SettingTable& HeavySettings();
std::unique_ptr<Scenario> MakeHeavyScenario(const ScenarioContext& context);
const SettingTable& RightsSettings();
std::unique_ptr<Scenario> MakeRightsScenario(const ScenarioContext& context);
const SettingTable& MixedSettings();
const SettingTable& PassingSettings();
std::unique_ptr<Scenario> MakeMixedScenario(const ScenarioContext& context);
const SettingTable& ExtremesSettings();
const SettingTable& BulkSettings();
const SettingTable& ElasticSettings();
std::unique_ptr<Scenario> MakeElasticScenario(const ScenarioContext& context);
const SettingTable& ElasticRightsSettings();
const SettingTable& BackupsSettings();
std::unique_ptr<Scenario> MakeBackupsScenario(const ScenarioContext& context);
const SettingTable& RestoreSettings();
std::unique_ptr<Scenario> MakeRestoreScenario(const ScenarioContext& context);
// upkeep_scenario.cc
const SettingTable& UpkeepSettings();
std::unique_ptr<Scenario> MakeUpkeepScenario(const ScenarioContext& context);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_SCENARIO_H_
