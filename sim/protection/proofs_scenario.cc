// The scenario `proofs`. Half of its clusters are elastic. Some runs have erasures, and some a
// restore or a recovery under load.
#include <memory>

#include "sim/explore/cluster_scenario.h"
#include "sim/protection/proofs_workload.h"
#include "sim/protection/scenarios.h"

namespace quadraft::sim {
namespace {

class ProofsScenario : public ClusterScenario {
 public:
  explicit ProofsScenario(const ScenarioContext& context) : ClusterScenario(context) {
    ProofsOptions options;
    options.clients.clients = static_cast<int>(settings()["proofs.clients"]);
    options.clients.think_max = milliseconds(settings()["proofs.think-ms"]);
    options.subjects = static_cast<int>(settings()["proofs.subjects"]);
    options.large_quads = static_cast<int>(settings()["proofs.large-quads"]);
    Add<ProofsWorkload>(options);
    LoseClusterUnderLoad(milliseconds(settings()["new-cluster.load-ms"]));
  }

  // The simulator restores from GET /backup, which a cluster with several shards refuses once it
  // has internal quads. Such a cluster moves only if it can be recovered from a folder.
  bool MovesToNewCluster() const override {
    const bool recovers =
        settings()["new-cluster"] == static_cast<int64_t>(NewClusterKind::kRecovery) &&
        settings()["state.terms-collide"] == 0 && !settings().IsElastic();
    return ClusterScenario::MovesToNewCluster() && (recovers || !HasTransactions());
  }

  // A cluster has a ledger only once no node runs an older program.
  void Configure(NodeId node, const ServerConfig& server) override {
    ServerConfig current = server;
    current.older_version = false;
    ClusterScenario::Configure(node, current);
  }
};

const SettingTable& ProofsSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"proofs.clients", "clients", 1, 100, 3, [](Random& r) { return r.Between(2, 5); }},
        {"proofs.think-ms", "between two operations of a client, at most", 1, 10'000, 60,
         [](Random& r) { return r.Between(10, 120); }},
        {"proofs.subjects", "subjects of the small updates", 1, 1000, 8,
         [](Random& r) { return r.Between(2, 20); }},
        {"proofs.large-quads", "quads of a large update", 0, 100'000, 100,
         [](Random& r) { return r.OneIn(32) ? r.Between(2050, 2200) : r.Between(30, 200); }},
        {"new-cluster.load-ms", "how long clients work before the backup or the loss", 0, 10'000, 0,
         [](Random& r) { return r.OneIn(4) ? 0 : r.Between(50, 1200); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(2) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 5); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(4) ? 1 : r.Between(2, 5); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{r.OneIn(2)}; };
      // A ledger makes many terms, and colliding ones take quadratic time to look up.
      if (row.name == "state.terms-collide") row.draw = [](Random&) { return int64_t{0}; };
      if (row.name == "compaction") row.draw = DrawCompaction;
      if (row.name == "new-cluster")
        row.draw = [](Random& r) { return r.OneIn(5) ? r.Between(1, 2) : 0; };
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeProofsScenario(const ScenarioContext& context) {
  return std::make_unique<ProofsScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> ProofsScenarios() {
  return {
      {"proofs",
       "whole nodes; every checkpoint and proof of a ledger fits the true history, through cuts, "
       "erasures and restores",
       3, 6, ProofsSettings, MakeProofsScenario}};
}

}  // namespace quadraft::sim
