// The scenario `saga`. Half of its clusters are elastic, so that sagas meet splits, merges and
// moves.
#include <memory>

#include "sim/applications/saga_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

class SagaScenario : public ClusterScenario {
 public:
  explicit SagaScenario(const ScenarioContext& context) : ClusterScenario(context) {
    SagaOptions options;
    options.clients.clients = static_cast<int>(settings()["saga.clients"]);
    options.clients.think_max = milliseconds(settings()["saga.think-ms"]);
    options.accounts = static_cast<int>(settings()["saga.accounts"]);
    options.trouble_percent = static_cast<int>(settings()["saga.trouble"]);
    Add<SagaWorkload>(options);
  }

  // The simulator restores from GET /backup, which a cluster with several shards refuses once it
  // has sagas. Such a cluster moves only if it can be recovered from a folder.
  bool MovesToNewCluster() const override {
    const bool recovers =
        settings()["new-cluster"] == static_cast<int64_t>(NewClusterKind::kRecovery) &&
        settings()["state.terms-collide"] == 0 && !settings().IsElastic();
    return ClusterScenario::MovesToNewCluster() && (recovers || !HasTransactions());
  }

  // A cluster has sagas only once no node runs an older program.
  void Configure(NodeId node, const ServerConfig& server) override {
    ServerConfig current = server;
    current.older_version = false;
    ClusterScenario::Configure(node, current);
  }
};

const SettingTable& SagaSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"saga.clients", "clients", 1, 100, 3, [](Random& random) { return random.Between(2, 4); }},
        {"saga.think-ms", "between two operations of a client, at most", 1, 10'000, 150,
         [](Random& random) { return random.Between(60, 300); }},
        {"saga.accounts", "accounts", 1, 100, 4,
         [](Random& random) { return random.Between(2, 8); }},
        {"saga.trouble", "percent of the calls that the service loses, doubles or delays", 0, 50,
         20, [](Random& random) { return random.Between(0, 40); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas")
        row.draw = [](Random& random) { return int64_t{random.OneIn(2) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& random) { return random.Between(3, 5); };
      if (row.name == "compaction") row.draw = DrawCompaction;
      if (row.name == "new-cluster")
        row.draw = [](Random& random) { return random.OneIn(5) ? random.Between(1, 2) : 0; };
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeSagaScenario(const ScenarioContext& context) {
  return std::make_unique<SagaScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> SagaScenarios() {
  return {{"saga", "transfers as sagas, with a service that loses, doubles and delays their calls",
           3, 8, SagaSettings, MakeSagaScenario}};
}

}  // namespace quadraft::sim
