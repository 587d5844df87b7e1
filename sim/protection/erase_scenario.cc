// The scenario `erase`. Half of its clusters are elastic, so that erasures meet splits, merges and
// moves.
#include <memory>

#include "sim/explore/cluster_scenario.h"
#include "sim/protection/erase_workload.h"
#include "sim/protection/scenarios.h"

namespace quadraft::sim {
namespace {

class EraseScenario : public ClusterScenario {
 public:
  explicit EraseScenario(const ScenarioContext& context) : ClusterScenario(context) {
    EraseOptions options;
    options.clients.clients = static_cast<int>(settings()["erase.clients"]);
    options.clients.think_max = milliseconds(settings()["erase.think-ms"]);
    options.persons = static_cast<int>(settings()["erase.persons"]);
    Add<EraseWorkload>(options);
  }

  // The workload compares timestamps, which a new cluster begins again. Restores after erasures
  // have their own drawn histories (node/restore/restore_erasures_test.cc).
  bool MovesToNewCluster() const override { return false; }

  // A cluster has an erasure list only once no node runs an older program.
  void Configure(NodeId node, const ServerConfig& server) override {
    ServerConfig current = server;
    current.older_version = false;
    ClusterScenario::Configure(node, current);
  }
};

const SettingTable& EraseSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"erase.clients", "clients", 1, 100, 3, [](Random& r) { return r.Between(2, 5); }},
        {"erase.think-ms", "between two operations of a client, at most", 1, 10'000, 80,
         [](Random& r) { return r.Between(20, 150); }},
        {"erase.persons", "persons whom the notes are about", 1, 100, 4,
         [](Random& r) { return r.Between(1, 6); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(2) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 5); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(4) ? 1 : r.Between(2, 5); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{r.OneIn(2)}; };
      if (row.name == "compaction") row.draw = DrawCompaction;
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeEraseScenario(const ScenarioContext& context) {
  return std::make_unique<EraseScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> EraseScenarios() {
  return {{"erase",
           "whole nodes; an erasure deletes all earlier quads about a person, and no other quad", 3,
           6, EraseSettings, MakeEraseScenario}};
}

}  // namespace quadraft::sim
