// The scenario `datasets`. Most of its clusters are elastic, and cut their shards.
#include "sim/applications/datasets_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

class DatasetsScenario : public ClusterScenario {
 public:
  explicit DatasetsScenario(const ScenarioContext& context) : ClusterScenario(context) {
    DatasetsWorkloadOptions options;
    options.clients.clients = static_cast<int>(settings()["datasets.clients"]);
    Add<DatasetsWorkload>(options);
  }
};

const SettingTable& DatasetsSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"datasets.clients", "clients", 2, 100, 4, [](Random& r) { return r.Between(3, 6); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(4) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 4); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(3) ? 1 : r.Between(2, 5); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{!r.OneIn(3)}; };
      // The clients use no sessions, and their models belong to one history.
      if (row.name == "session.of-ten" || row.name == "new-cluster") {
        row.max = 0;
        row.draw = nullptr;
      }
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeDatasetsScenario(const ScenarioContext& context) {
  return std::make_unique<DatasetsScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> DatasetsScenarios() {
  return {{"datasets",
           "whole nodes; clients fill, empty and drop datasets, each of which answers as if it "
           "were alone",
           3, 8, DatasetsSettings, MakeDatasetsScenario}};
}

}  // namespace quadraft::sim
