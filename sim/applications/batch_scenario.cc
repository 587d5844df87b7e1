// The scenario `batches`. Half of its clusters are elastic.
#include "sim/applications/batch_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

class BatchScenario : public ClusterScenario {
 public:
  explicit BatchScenario(const ScenarioContext& context) : ClusterScenario(context) {
    const node::BatchOptions batches{
        .busy_from = static_cast<size_t>(settings()["batches.busy-from"]),
        .wait_max = milliseconds(settings()["batches.wait-ms"])};
    cluster().AdjustNodes([batches](node::NodeOptions* options) { options->batches = batches; });
    BatchWorkloadOptions options;
    options.clients.clients = static_cast<int>(settings()["batches.clients"]);
    options.period = milliseconds(settings()["batches.period-ms"]);
    options.shared_quads = static_cast<uint64_t>(settings()["batches.shared-quads"]);
    Add<BatchWorkload>(options);
  }
};

const SettingTable& BatchSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"batches.clients", "clients", 1, 100, 20, [](Random& r) { return r.Between(12, 28); }},
        {"batches.period-ms", "between two bursts of updates", 1, 10'000, 200,
         [](Random& r) { return r.Between(150, 400); }},
        {"batches.shared-quads", "quads that all clients write", 1, 10'000, 20,
         [](Random& r) { return r.Between(4, 100); }},
        {"batches.busy-from", "updates wait while this many are under way", 0, 100, 4,
         [](Random& r) { return r.OneIn(4) ? 4 : r.Between(0, 2); }},
        {"batches.wait-ms", "how long they wait, at most", 1, 1000, 2,
         [](Random& r) { return r.OneIn(2) ? 2 : r.Between(1, 20); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(2) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 4); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(3) ? 1 : r.Between(2, 5); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{r.OneIn(2)}; };
      // The clients use no sessions, and their marks belong to one history.
      if (row.name == "session.of-ten" || row.name == "new-cluster") {
        row.max = 0;
        row.draw = nullptr;
      }
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeBatchScenario(const ScenarioContext& context) {
  return std::make_unique<BatchScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> BatchScenarios() {
  return {{"batches",
           "whole nodes; bursts of small updates share commits, and each gets its own counts", 3, 6,
           BatchSettings, MakeBatchScenario}};
}

}  // namespace quadraft::sim
