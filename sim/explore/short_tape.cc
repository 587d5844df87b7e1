#include "sim/explore/short_tape.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {
namespace {

// What makes a run cheap and full of turns; a scenario has some of them.
struct Quick {
  std::string_view setting;
  int64_t low, high;
  // True: in every run. The others are as in any run one time in four.
  bool always = false;
};
constexpr Quick kQuick[] = {
    // Elections and operations are most of what a run costs: without bounds for these one run in a
    // hundred took a sixth of all CPU time. An operation over HTTP and SPARQL costs as much as many
    // of the log's. Scenario sparql keeps its pace: there the operations find the bugs.
    {"raft.election-ms", 100, 300, true},
    {"workload.gap-ms", 30, 200, true},
    {"register.think-ms", 400, 2000, true},
    {"append.think-ms", 400, 2000, true},
    {"bank.think-ms", 400, 2000, true},
    {"graphs.think-ms", 400, 2000, true},
    {"set.think-ms", 400, 2000, true},
    {"raft.heartbeat-ms", 20, 60},
    {"raft.append-entries-max", 1, 8},
    {"replica.retained-entries-max", 5, 12},
    {"replica.snapshot-chunk-bytes", 100, 1000},
    {"log.segment-bytes", 1024, 3072},
    {"workload.payload-bytes", 10, 60},
    {"register.clients", 2, 4},
    {"register.keys", 1, 2},
};

// Few, which are cheap; but one alone, two and four are paths of their own.
constexpr int64_t kNodes[] = {3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 1, 2, 4};
constexpr int64_t kFewKinds = 4, kManyKinds = 24;  // Of one tape.

// What a run leaves out matters as much as what it has (Groce et al., swarm testing, ISSTA 2012).
// Those that break disks for good are in fewer: a broken node misses the rest of the run.
std::vector<const FaultRow*> ChooseKinds(const std::vector<const FaultRow*>& usable,
                                         Random& random) {
  std::vector<const FaultRow*> kinds;
  const bool few = random.OneIn(2);
  for (int64_t n = random.Between(few ? 1 : kFewKinds, few ? kFewKinds : kManyKinds); n > 0; --n) {
    const FaultRow& chosen = PickFault(usable, random.Next());
    const bool often = random.OneIn(3);
    if (!chosen.breaks() || often) kinds.push_back(&chosen);
  }
  if (kinds.empty()) kinds.push_back(&PickFault(usable, random.Next()));
  return kinds;
}

// Their pace and lengths are those of random runs, but in election timeouts: what a fault leads to
// takes some of those.
NemesisOptions DrawPace(Duration election, Random& random) {
  const auto elections = [&](int64_t low, int64_t high) {  // In hundredths.
    return election * random.Between(low, high) / 100;
  };
  const bool hectic = random.OneIn(2);
  return {.gap_min = election * (hectic ? 2 : 33) / 100,
          .gap_max = hectic ? elections(8, 83) : elections(50, 500),
          .length_min = election * 8 / 100,
          .length_max = hectic ? elections(16, 333) : elections(33, 1000),
          .at_once_max = static_cast<int>(random.Between(1, 3))};
}

}  // namespace

std::vector<const FaultRow*> KindsNamed(const std::vector<std::string>& names) {
  std::vector<const FaultRow*> rows;
  for (const FaultRow& row : FaultTable()) {
    if ((names.empty() && !row.on_request()) || std::find(names.begin(), names.end(), row.name) != names.end())
      rows.push_back(&row);
  }
  return rows;
}

Tape DrawShortTape(const ScenarioRow* scenario, const std::vector<std::string>& mutants,
                   const std::vector<const FaultRow*>& kinds, Random& random) {
  QR_CHECK(!kinds.empty());
  Tape tape(scenario);
  tape.seed = random.Next() >> 1;
  tape.mutants = mutants;
  tape.settings = Settings::Draw(tape.seed, &scenario->settings());
  const bool elastic = tape.settings.IsElastic();
  // A calm run promises its clients no errors, which no tape full of faults can keep.
  (void)tape.settings.Set("elastic.calm", 0);
  if (!elastic) (void)tape.settings.Set("nodes", kNodes[random.Below(std::size(kNodes))]);
  std::vector<const FaultRow*> usable = kinds;
  std::erase_if(usable, [elastic](const FaultRow* row) { return row->elastic() && !elastic; });
  for (const Quick& quick : kQuick) {
    if (!tape.settings.values().contains(quick.setting)) continue;
    if (!quick.always && random.OneIn(4)) continue;
    (void)tape.settings.Set(quick.setting, random.Between(quick.low, quick.high));
  }
  const Duration election = milliseconds(tape.settings["raft.election-ms"]), begin = 2 * election;
  tape.safety_end = tape.beyond_end = begin + election * random.Between(6, 40);
  NemesisOptions faults = DrawPace(election, random);
  faults.kinds = ChooseKinds(usable.empty() ? kinds : usable, random);
  for (FaultEntry& entry : DrawFaults(faults, random, begin, tape.beyond_end)) {
    if (random.OneIn(2)) {
      tape.faults.push_back(std::move(entry));
    } else {
      const auto when = static_cast<Moment>(random.Below(std::size(kMomentNames)));
      tape.awaited.push_back({when, std::move(entry)});
    }
  }
  return tape;
}

}  // namespace quadraft::sim
