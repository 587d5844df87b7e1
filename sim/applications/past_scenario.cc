// The scenarios of the workload `past` (past_workload.h).
#include <initializer_list>
#include <memory>
#include <string_view>
#include <utility>

#include "sim/applications/past_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"

namespace quadraft::sim {
namespace {

using PastDraws = std::initializer_list<std::pair<std::string_view, int64_t (*)(Random&)>>;

template <int64_t kLow, int64_t kHigh = kLow>
int64_t DrawPast(Random& random) {
  return random.Between(kLow, kHigh);
}

const SettingTable* PastSettingsWith(PastDraws draws) {
  auto* const rows = new SettingTable(WithClusterSettings({
      {"past.clients", "clients", 1, 100, 4, DrawPast<2, 5>},
      {"past.think-ms", "between two operations of a client, at most", 1, 10'000, 50,
       DrawPast<10, 100>},
      {"past.subjects", "subjects", 1, 1000, 6, DrawPast<2, 12>},
  }));
  for (SettingRow& row : *rows) {
    for (const auto& [name, draw] : draws) {
      if (row.name == name) row.draw = draw;
    }
  }
  return rows;
}

// Half of the clusters are elastic.
const SettingTable& PastSettings() {
  static const SettingTable& table = *PastSettingsWith({
      {"replicas", [](Random& random) { return int64_t{random.OneIn(2) ? 0 : 3}; }},
      {"nodes", DrawPast<3, 5>},
      {"compaction", DrawCompaction},
  });
  return table;
}

const SettingTable& PastCutsSettings() {
  static const SettingTable& table = *PastSettingsWith({
      {"replicas", DrawPast<3>},
      {"nodes", DrawPast<4, 6>},
      {"shards", DrawPast<1, 5>},
      // A shard without the preferred node would wait for seconds before another one stands in.
      {"shards.one-leader", DrawPast<0>},
      {"compaction", DrawPast<0, 1>},
      {"disks.full-ms", DrawPast<0>},
      {"new-cluster", DrawPast<0>},
      {"elastic.calm", DrawPast<1>},
      {"elastic.cuts", DrawPast<1>},
      {"elastic.grow-ms", DrawPast<0>},
      {"elastic.history-s", DrawPast<300>},
  });
  return table;
}

class PastScenario : public ClusterScenario {
 public:
  explicit PastScenario(const ScenarioContext& context) : ClusterScenario(context) {
    const Settings& drawn = settings();
    PastOptions options;
    options.clients.clients = static_cast<int>(drawn["past.clients"]);
    options.clients.think_max = milliseconds(drawn["past.think-ms"]);
    options.subjects = static_cast<int>(drawn["past.subjects"]);
    options.keeps_all = drawn.IsElastic() && drawn["elastic.calm"] != 0 &&
                        drawn["elastic.history-s"] == 300 && drawn["elastic.grow-ms"] == 0 &&
                        drawn["compaction"] != 2 && drawn["disks.full-ms"] == 0 &&
                        drawn["new-cluster"] == 0;
    Add<PastWorkload>(options);
  }
};

std::unique_ptr<Scenario> MakePastScenario(const ScenarioContext& context) {
  return std::make_unique<PastScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> PastScenarios() {
  return {
      {"past", "reads at timestamps and times, stale reads and diffs equal the history", 4, 8,
       PastSettings, MakePastScenario},
      {"past-cuts", "as past, with only splits, merges and moves, which may lose no history", 4, 8,
       PastCutsSettings, MakePastScenario},
  };
}

}  // namespace quadraft::sim
