// The scenario `shapes`. Most of its clusters are elastic, and cut their shards.
#include "sim/applications/scenarios.h"
#include "sim/applications/shapes_workload.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

class ShapesScenario : public ClusterScenario {
 public:
  explicit ShapesScenario(const ScenarioContext& context) : ClusterScenario(context) {
    if (settings()["shapes.batches"] != 0) {
      cluster().AdjustNodes([](node::NodeOptions* options) {
        options->batches = {.busy_from = 1, .wait_max = milliseconds(10)};
      });
    }
    ShapesWorkloadOptions options;
    options.clients.clients = static_cast<int>(settings()["shapes.clients"]);
    options.subjects = static_cast<uint64_t>(settings()["shapes.subjects"]);
    Add<ShapesWorkload>(options);
  }
};

const SettingTable& ShapesSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"shapes.clients", "clients", 1, 100, 6, [](Random& r) { return r.Between(4, 9); }},
        {"shapes.subjects", "subjects that the clients race on", 1, 1000, 3,
         [](Random& r) { return r.Between(2, 4); }},
        {"shapes.batches", "1: the nodes join updates into batches", 0, 1, 0,
         [](Random& r) { return int64_t{r.OneIn(2)}; }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(4) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 4); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(3) ? 1 : r.Between(2, 5); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{!r.OneIn(3)}; };
      // The clients use no sessions, and their refusals belong to one history.
      if (row.name == "session.of-ten" || row.name == "new-cluster") {
        row.max = 0;
        row.draw = nullptr;
      }
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeShapesScenario(const ScenarioContext& context) {
  return std::make_unique<ShapesScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> ShapesScenarios() {
  return {
      {"shapes",
       "whole nodes; writers race on SHACL constraints and change them, and every state conforms",
       3, 6, ShapesSettings, MakeShapesScenario}};
}

}  // namespace quadraft::sim
