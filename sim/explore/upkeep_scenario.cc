// The scenario "upkeep". After its faults, an operator restarts the nodes of an elastic cluster one
// by one under load. Then a shard loses one voter after the other, and the verdicts are checked.
#include <memory>
#include <vector>

#include "core/alerts/standard_rules.h"
#include "node/alerts/config.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/explore/rolling_trial.h"
#include "sim/explore/verdict_checker.h"
#include "sim/workloads/set_workload.h"

namespace quadraft::sim {
namespace {

// The snapshots of a run are small. At this rate they take longer than a node needs to start.
constexpr uint64_t kSlowSnapshotBytesPerSecond = 4000;
// No replica is rebuilt within a run, so a stopped node keeps its shards.
constexpr int64_t kNeverDeadSeconds = 3600;

class UpkeepScenario : public ClusterScenario {
 public:
  explicit UpkeepScenario(const ScenarioContext& context)
      : ClusterScenario(context), world_(*context.world), client_(context.world) {
    SetOptions set;
    set.clients.clients = 3;
    set.clients.think_max = milliseconds(100);
    Add<SetWorkload>(set);
    const auto rules = std::make_shared<alerts::Config>();
    QR_CHECK(rules->AddRules(alerts::StandardRules("")).ok());
    cluster().AdjustNodes([rules](node::NodeOptions* options) {
      options->alerts = rules;
      options->replica.snapshot_bytes_per_second_max = kSlowSnapshotBytesPerSecond;
    });
  }

  // A rolling restart begins only when all nodes are back.
  size_t broken_max() const override { return 0; }

  Status Strain(RunClock& clock) override {
    QR_RETURN_IF_ERROR(ClusterScenario::Strain(clock));
    const bool asks_stopz = settings()["upkeep.asks-stopz"] != 0;
    QR_RETURN_IF_ERROR(RunRollingRestart({world_, cluster(), client_, asks_stopz}, clock));
    StopIssuing();
    QR_RETURN_IF_ERROR(clock.Await(kProgressBound, "the servers do not come to rest",
                                   [this] { return Idle() && Settled(); }));
    return LoseShard(clock);
  }

 private:
  Status LoseShard(RunClock& clock) {
    const auto& rows = cluster().node(servers().front())->shards().directory().shards;
    std::vector<NodeId> victims = rows[world_.random("sim/upkeep").Below(rows.size())].voters;
    victims.resize((victims.size() + 1) / 2);
    VerdictChecker checker(world_, cluster(), client_);
    for (const NodeId victim : victims) {
      cluster().process(victim).Crash(CrashKind::kPower);
      QR_RETURN_IF_ERROR(checker.Check(clock));
    }
    for (const NodeId victim : victims) cluster().process(victim).Start();
    return checker.Check(clock);
  }

  World& world_;
  OperatorClient client_;
};

void FixSetting(int64_t value, SettingRow* row) {
  row->min = row->max = row->plain = value;
  row->draw = nullptr;
}

}  // namespace

const SettingTable& UpkeepSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings(
        {{"upkeep.asks-stopz", "1: the rolling restart goes by /stopz; 0: by /readyz", 0, 1, 0,
          [](Random& random) { return int64_t{random.OneIn(3)}; }}}));
    for (SettingRow& row : *rows) {
      if (row.name == "nodes") row.min = 3;
      if (row.name == "nodes") row.draw = [](Random& random) { return random.Between(3, 6); };
      if (row.name == "shards") row.draw = [](Random& random) { return random.Between(1, 4); };
      if (row.name == "replicas") FixSetting(3, &row);
      if (row.name == "elastic.dead-after-s") FixSetting(kNeverDeadSeconds, &row);
      // These would stop shards by themselves during the trials, or use the operator's client.
      for (const std::string_view name :
           {"elastic.shard-quads", "replica.retained-entries-max", "replica.snapshot-chunk-bytes",
            "shards.one-leader", "state.terms-collide", "disks.full-ms", "new-cluster"}) {
        if (row.name == name) FixSetting(row.plain, &row);
      }
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeUpkeepScenario(const ScenarioContext& context) {
  return std::make_unique<UpkeepScenario>(context);
}

}  // namespace quadraft::sim
