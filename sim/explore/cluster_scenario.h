// Scenarios of whole nodes: a cluster, its checkers, and one or several workloads on it at once.
#ifndef QUADRAFT_SIM_EXPLORE_CLUSTER_SCENARIO_H_
#define QUADRAFT_SIM_EXPLORE_CLUSTER_SCENARIO_H_

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/history.h"
#include "sim/checkers/increment_checker.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/compactions.h"
#include "sim/explore/elastic_operator.h"
#include "sim/explore/new_cluster.h"
#include "sim/explore/scenario.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

// "nodes" and all other options of servers with LevelDB, and of `more`.
SettingTable WithClusterSettings(SettingTable more);

// Clients of many shards pause longer, but not so long that a run seems to make no progress.
inline constexpr Duration kLongerThinkMax = seconds(2);

// Draws for the settings "shards" and "log.first-index".
inline constexpr int64_t kShardsDrawnMax = 64;
int64_t DrawManyShards(Random& random);
int64_t DrawHighIndex(Random& random);
// Draws the setting "compaction", which is 0 in three runs of four.
int64_t DrawCompaction(Random& random);

class ClusterScenario : public Scenario {
 public:
  // `first_admin_token`: as ClusterOptions has it.
  explicit ClusterScenario(const ScenarioContext& context, std::string_view first_admin_token = {});

  const std::vector<NodeId>& servers() const override { return cluster_.ids(); }
  std::vector<NodeId> clients() const override;
  NodeId Leader() const override { return cluster_.Leader(); }
  void Start() override;
  bool HasTransactions() const override { return several() || cluster_.elastic(); }
  bool IsCommitting(NodeId node) const override;
  bool Command(NodeId node, ServerCommand command) override;
  bool ChangeMembers(NodeId node, Random& random, MemberStep step) override;
  NodeId TakeSpare() override { return cluster_.servers().TakeSpare(); }
  bool Replace(NodeId leader, NodeId lost, NodeId spare) override;
  void Replaced(NodeId lost, NodeId spare) override;
  void Configure(NodeId node, const ServerConfig& server) override;
  Status Violation() const override;
  const raft::Raft* RaftOf(NodeId node) const override;
  LogIndex AppliedBy(NodeId node) const override;
  bool GroupsAgree() const override;
  std::string DescribeGroups() const override;
  std::optional<std::map<GroupId, const raft::Raft*>> TargetsOn(NodeId node) const override;
  Placement* placement() override { return cluster_.elastic() ? elastic_operator_.get() : nullptr; }
  size_t broken_max() const override;
  Status FinishOperatorWork(RunClock& clock) override;
  void BeginRepair(const std::vector<NodeId>& core) override;
  bool Progressed() const override;
  Status Strain(RunClock& clock) override;
  void StopIssuing() override;
  bool Idle() const override;
  bool Settled() const override;
  void BeginFinalReads() override;
  bool FinalReadsDone() const override;
  bool MovesToNewCluster() const override { return settings_["new-cluster"] != 0; }
  Status MoveToNewCluster(RunClock& clock) override;
  Status CheckHistory() const override;
  std::string Operations() const override;
  std::vector<const Workload*> workloads() const override;

 protected:
  const Settings& settings() const { return settings_; }
  Cluster& cluster() { return cluster_; }
  World& world() { return *world_; }
  Checkers& checkers() { return checkers_; }
  // The checkers own the history, and replace it when the run moves to a new cluster.
  History* committed() const { return committed_; }
  // A workload of type T, whose clients come after those before them.
  template <typename T, typename Options>
  void Add(Options options) {
    options.clients.operations = operations_;
    // An operation costs about as much as it has shards, so with many there are fewer operations.
    Duration& think = options.clients.think_max;
    think = std::max(think, std::min(think * (cluster_.shards() / 4), kLongerThinkMax));
    SetSessions(&options.clients);
    workloads_.push_back(std::make_unique<T>(NextContext(options.clients.clients), options));
  }
  // Returns true if no session can expire or be evicted in this run.
  bool SessionsLast() const;
  // The clients work for `duration` before the cluster is lost, so the new cluster may lack their
  // latest updates. Every workload must be able to go on after such a loss.
  void LoseClusterUnderLoad(Duration duration) { load_before_loss_ = duration; }
  // Increments are taken throughout the run, at most `pause_max` apart. The cluster must be stamped,
  // or be grown.
  void TakeIncrements(Duration pause_max);
  // This is null unless increments are taken.
  const IncrementChecker* increments() const { return increments_.get(); }

 private:
  // `founder` is null at the start of the run. Otherwise it is the only node of a new cluster, at
  // rest, and holds `data`.
  Status AddCheckers(node::Node* founder, oracle::Dataset data);
  void AddRaftChecker(GroupId group, const node::Node* founder);
  void AddShardCheckers(node::Node* founder, oracle::Dataset data);
  void AddElasticCheckers();
  Status AwaitMoves(RunClock& clock);
  Status FillDisks(RunClock& clock, Duration duration);
  Status WorkUntilLoss(RunClock& clock, NodeId survivor, bool backs_up, Random& random);
  void SetSessions(ClientOptions* options) const;
  WorkloadContext NextContext(int clients);
  void AskCurrent();
  bool several() const { return cluster_.shards() > 1; }
  // Of all shards together.
  uint64_t WorkOf(NodeId node) const;

  World* const world_;
  Checkers& checkers_;
  Random& random_;
  const Settings& settings_;
  OperationTape* const operations_;
  const bool logins_;  // Everybody has to log in.
  Cluster cluster_;
  std::vector<NodeId> core_;
  std::vector<uint64_t> work_before_;  // Of core_.
  History* committed_ = nullptr;  // The checkers'.
  uint64_t next_client_id_;
  std::optional<Duration> disks_full_since_;
  bool calm_ = false;  // As WorkloadContext has it.
  NewCluster new_cluster_{world_, &cluster_};
  std::optional<OperatorClient> operator_;  // Only in runs that need it.
  std::unique_ptr<ElasticOperator> elastic_operator_;  // Null unless the first cluster is elastic.
  std::optional<Compactions> compactions_;  // Only in runs that have them.
  std::shared_ptr<class KeyChanges> key_changes_;  // Only in runs that have them.
  std::unique_ptr<IncrementChecker> increments_;  // Null unless TakeIncrements was called.
  Duration load_before_loss_{0};
  LogIndex oldest_kept_;  // The oldest version that the new cluster may begin with.
  std::vector<std::unique_ptr<Workload>> workloads_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_CLUSTER_SCENARIO_H_
