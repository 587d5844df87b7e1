// The scenarios of transactions over several requests (interactive_workload.h).
#include <memory>

#include "sim/applications/interactive_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

template <int64_t kLow, int64_t kHigh = kLow>
int64_t DrawInteractive(Random& random) {
  return random.Between(kLow, kHigh);
}

const SettingTable* InteractiveSettingsFor(bool elastic) {
  auto* const rows = new SettingTable(WithClusterSettings({
      {"interactive.kinds", "a bit for each: bank 1, append 2", 1, 3, 3, DrawInteractive<1, 3>},
      {"interactive.clients", "clients of each kind", 1, 100, 2, DrawInteractive<2, 3>},
      {"interactive.think-ms", "between two transactions of a client, at most", 1, 10'000, 150,
       DrawInteractive<60, 300>},
      {"interactive.keys", "accounts, or lists in use at one time", 1, 100, 4,
       DrawInteractive<3, 8>},
  }));
  for (SettingRow& row : *rows) {
    // No transaction outlives its cluster.
    if (row.name == "new-cluster") row.draw = nullptr;
    if (row.name == "compaction") row.draw = DrawCompaction;
    if (elastic && row.name == "replicas") row.draw = DrawInteractive<3>;
    if (elastic && row.name == "nodes") row.draw = DrawInteractive<4, 6>;
    if (elastic && row.name == "shards") row.draw = DrawInteractive<1, 6>;
  }
  return rows;
}

template <bool kElastic>
const SettingTable& InteractiveSettings() {
  static const SettingTable& table = *InteractiveSettingsFor(kElastic);
  return table;
}

class InteractiveScenario : public ClusterScenario {
 public:
  explicit InteractiveScenario(const ScenarioContext& context) : ClusterScenario(context) {
    InteractiveWorkloadOptions options;
    options.clients.clients = static_cast<int>(settings()["interactive.clients"]);
    options.clients.think_max = milliseconds(settings()["interactive.think-ms"]);
    options.keys = static_cast<int>(settings()["interactive.keys"]);
    const int64_t kinds = settings()["interactive.kinds"];
    if ((kinds & 1) != 0) Add<InteractiveBankWorkload>(options);
    if ((kinds & 2) != 0) Add<InteractiveAppendWorkload>(options);
  }
};

std::unique_ptr<Scenario> MakeInteractiveScenario(const ScenarioContext& context) {
  return std::make_unique<InteractiveScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> InteractiveScenarios() {
  return {{"interactive", "bank and append in transactions whose requests go to different nodes", 4,
           10, InteractiveSettings<false>, MakeInteractiveScenario},
          {"interactive-elastic", "the same on an elastic cluster whose shards move and are cut", 4,
           8, InteractiveSettings<true>, MakeInteractiveScenario}};
}

}  // namespace quadraft::sim
