#include "sim/explore/run.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/mutant.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/explore/links_run.h"
#include "sim/explore/phases.h"
#include "sim/explore/recovery_run.h"
#include "sim/explore/short_tape.h"
#include "sim/explore/slips_run.h"
#include "sim/sites/sites_run.h"

namespace quadraft::sim {
namespace {

constexpr int kNodesMax = 100;

bool Allows(const RunOptions& options, std::string_view fault) {
  return options.faults.empty() ||
         std::find(options.faults.begin(), options.faults.end(), fault) != options.faults.end();
}

// The kinds of the first phase, or of the second one.
NemesisOptions DrawMix(const RunOptions& options, bool beyond) {
  Random random(options.seed, beyond ? "sim/beyond" : "sim/faults");
  NemesisOptions mix = NemesisOptions::Draw(random);
  if (beyond) {
    mix.gap_min = milliseconds(100);
    mix.gap_max = milliseconds(1500);
    mix.length_max = milliseconds(random.Between(200, 3000));
  }
  if (!beyond && options.faults.empty()) return mix;
  mix.kinds.clear();
  for (const FaultRow& row : FaultTable()) {
    const bool wanted = Allows(options, row.name) && !row.elastic();
    if (wanted && (!beyond || row.beyond_tolerance)) mix.kinds.push_back(&row);
  }
  return mix;
}

// Each of the three begins in the first half of the time from `from` to the repair.
void AddCutsAndMoves(const RunOptions& options, Duration from, Tape* tape) {
  Random random(options.seed, "sim/cuts-and-moves");
  const Duration half = std::max(Duration(0), tape->beyond_end - from) / 2;
  for (const char* const kind : {"split", "merge", "move"}) {
    const Duration at = from + Duration(random.Between(0, half.count()));
    if (Allows(options, kind)) tape->faults.push_back({at, half, kind, random.Next()});
  }
  if (tape->settings["elastic.repartitions"] != 0 && Allows(options, "repartition"))
    tape->faults.push_back({from, 2 * half, "repartition", random.Next()});
}

// The seeds of kCutsScenario take these in turn.
constexpr std::string_view kScenariosOfCuts[] = {"register", "elastic", "sparql",  "bank",    "set",  "elastic-rights",
                                                 "graphs",   "append",  "restore", "passing", "heavy"};

// Half of the seeds of kRepartitionsScenario take these in turn instead.
constexpr std::string_view kScenariosOfApplications[] = {"backups", "past", "interactive", "feed", "saga", "erase", "proofs", "batches"};

constexpr uint64_t kCalmOneIn = 10;

// Settings that the caller has named stay as they are.
void ChooseRunWithCuts(RunOptions* options) {
  Random random(options->seed, "sim/run-with-cuts");
  options->scenario = kScenariosOfCuts[options->seed % std::size(kScenariosOfCuts)];
  if (const int64_t nodes = random.Between(4, 5); options->nodes == 0) options->settings.emplace("nodes", nodes);
  options->settings.emplace("replicas", 3);
  options->settings.emplace("elastic.cuts", 1);
  // Colliding terms make a node that gathers quads many times slower.
  options->settings.emplace("state.terms-collide", 0);
  options->settings.emplace("shards", random.Between(1, 4));
  options->settings.emplace("compaction", DrawCompaction(random));
  // A short tape is full of faults, so its clients may always get errors.
  if (random.OneIn(kCalmOneIn) && !options->short_tape) options->settings.emplace("elastic.calm", 1);
  if (random.OneIn(2)) options->settings.emplace("elastic.partitioner", random.Between(1, 5));
  const auto calm = options->settings.find("elastic.calm");
  if (calm == options->settings.end() || calm->second == 0) return;
  // Both make requests fail by themselves.
  options->settings.emplace("sim.points", 0);
  options->settings.emplace("elastic.grow-ms", 0);
  // A shard without the preferred node would wait for seconds before another one stands in.
  options->settings.emplace("shards.one-leader", 0);
}

void ChooseRunWithRepartitions(RunOptions* options) {
  const uint64_t seed = options->seed;
  if (seed % 2 == 1) {
    ChooseRunWithCuts(options);
  } else {
    options->scenario = kScenariosOfApplications[seed / 2 % std::size(kScenariosOfApplications)];
    if (options->nodes == 0) options->settings.emplace("nodes", 4);
    options->settings.emplace("replicas", 3);
    options->settings.emplace("elastic.cuts", 1);
    options->settings.emplace("state.terms-collide", 0);
  }
  options->settings.emplace("elastic.repartitions", 1);
}

// These faults last long enough for a move or two. Half of the clusters that grow crash meanwhile.
void AddElasticFaults(const RunOptions& options, Tape* tape) {
  Random random(options.seed, "sim/elastic-faults");
  NemesisOptions mix{.gap_min = milliseconds(50),
                     .gap_max = milliseconds(random.Between(200, 1500)),
                     .length_min = milliseconds(500),
                     .length_max = seconds(4),
                     .at_once_max = static_cast<int>(random.Between(1, 3))};
  for (const FaultRow& row : FaultTable()) {
    if (!row.elastic() || !Allows(options, row.name) || (row.on_request() && options.faults.empty())) continue;
    if (!options.faults.empty() || random.OneIn(2)) mix.kinds.push_back(&row);
  }
  const Duration growth = milliseconds(tape->settings["elastic.grow-ms"]);
  const bool calm = tape->settings["elastic.calm"] != 0;
  if (calm) tape->faults.clear();
  if (calm || tape->settings["elastic.cuts"] != 0) AddCutsAndMoves(options, std::max(kWarmUp, growth), tape);
  if (calm || mix.kinds.empty()) return;
  if (growth > Duration(0) && Allows(options, "crash-in-move") && random.OneIn(2))
    tape->faults.push_back({growth, seconds(1), "crash-in-move", random.Next()});
  for (FaultEntry& entry : DrawFaults(mix, random, std::max(kWarmUp, growth), tape->beyond_end))
    tape->faults.push_back(std::move(entry));
}

std::vector<Outsider> DrawOutsiders(uint64_t seed, int64_t nodes) {
  Random random(seed, "sim/outsiders");
  std::vector<Outsider> outsiders;
  for (int64_t wanted = random.Between(0, (nodes - 1) / 2); wanted > 0;) {
    const NodeId node{1 + random.Below(static_cast<uint64_t>(nodes))};
    if (std::any_of(outsiders.begin(), outsiders.end(),
                    [&](const Outsider& other) { return other.node == node; }))
      continue;
    outsiders.push_back({node, static_cast<Fate>(random.Below(3))});
    --wanted;
  }
  return outsiders;
}

// A scenario that lacks a setting goes without it, since many seeds may run several scenarios.
void OverrideSettings(const RunOptions& options, Settings* settings) {
  if (options.nodes > 0) (void)settings->Set("nodes", options.nodes);
  for (const auto& [name, value] : options.settings) (void)settings->Set(name, value);
}

Tape DrawShortTapeOfSeed(const RunOptions& options) {
  Random random(options.seed, "sim/short-tape");
  Tape tape = DrawShortTape(FindScenario(options.scenario), options.mutants, KindsNamed(options.faults), random);
  OverrideSettings(options, &tape.settings);
  if (options.settings.contains("elastic.cuts") && tape.settings.IsElastic() && tape.settings["elastic.cuts"] != 0) {
    AddCutsAndMoves(options, tape.beyond_end / 4, &tape);
  }
  return tape;
}

std::string Describe(const Tape& tape) {
  std::string out = StrCat(tape.settings.Describe(), "\nphases: safety until ",
                           FormatDuration(tape.safety_end), ", beyond tolerance until ",
                           FormatDuration(tape.beyond_end), ", then repair; outsiders:");
  static constexpr std::string_view kFates[] = {"down", "partitioned", "paused"};
  for (const Outsider& outsider : tape.outsiders)
    StrAppend(&out, " ", outsider.node, " ", kFates[static_cast<int>(outsider.fate)]);
  if (tape.outsiders.empty()) out.append(" none");
  std::map<std::string, int> kinds;
  for (const FaultEntry& entry : tape.faults) ++kinds[entry.kind];
  for (const AwaitedFault& each : tape.awaited) ++kinds[each.fault.kind];
  StrAppend(&out, "\n", tape.faults.size() + tape.awaited.size(), " faults planned:");
  for (const auto& [kind, count] : kinds) StrAppend(&out, " ", kind, " ", count);
  return out;
}

// A scenario that is no row of ScenarioTable(). It either follows a script, or chooses such a row
// and its settings for each seed.
struct OtherScenario {
  ScenarioName name;
  RunReport (*script)(const RunOptions&) = nullptr;
  void (*choose)(RunOptions*) = nullptr;
};
constexpr OtherScenario kOtherScenarios[] = {
    {{kCutsScenario, "the seeds take all workloads in turn, on elastic clusters whose shards split, merge and move"}, nullptr, ChooseRunWithCuts},
    {{kRepartitionsScenario, "as cuts, with changes of the partitioner, and also with the workloads of applications"}, nullptr, ChooseRunWithRepartitions},
    {{kLinksScenario, "links stay broken, or a shard stays lost"}, RunLinksScenario},
    {{kRecoveryScenario, "a shard loses its majority under load, and an operator recovers it"}, RunRecoveryScenario},
    {{kSitesScenario, "four sites merge graphs under faults, restores and clones, and must converge"}, RunSitesScenario},
    {{kSlipsScenario, "an operator adds a node of another cluster, restores an older folder, and changes flags"}, RunSlipsScenario},
};

// Returns an empty row for any other name.
OtherScenario OtherScenarioNamed(std::string_view scenario) {
  for (const OtherScenario& row : kOtherScenarios) {
    if (row.name.name == scenario) return row;
  }
  return {};
}

// The options that set sizes, settings or faults do not fit every scenario.
std::string_view DefaultScenarioOf(const RunOptions& options) {
  const bool even = options.seed % 2 == 0;
  if (options.overrides()) return even ? "log" : "register";
  if (even) return "everything";
  std::vector<ScenarioName> others = ScenarioNames();
  std::erase_if(others, [](const ScenarioName& row) { return row.name == "everything"; });
  return others[options.seed / 2 % others.size()].name;
}

}  // namespace

std::vector<ScenarioName> ScenarioNames() {
  std::vector<ScenarioName> names;
  for (const ScenarioRow& row : ScenarioTable()) names.push_back({row.name, row.what});
  for (const OtherScenario& row : kOtherScenarios) names.push_back(row.name);
  return names;
}

bool HasTape(std::string_view scenario) { return OtherScenarioNamed(scenario).script == nullptr; }

RunOptions ForSeed(RunOptions options, uint64_t seed) {
  options.seed = seed;
  if (options.scenario == kAnyScenario) options.scenario = DefaultScenarioOf(options);
  if (const auto choose = OtherScenarioNamed(options.scenario).choose; choose != nullptr) choose(&options);
  return options;
}

Status AddSetting(std::string_view assignment, RunOptions* options) {
  const size_t equals = std::min(assignment.find('='), assignment.size());
  const std::string_view digits = assignment.substr(std::min(equals + 1, assignment.size()));
  int64_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size()) {
    return InvalidArgument("--set expects NAME=NUMBER, as in the first line that `run` prints, not '", assignment, "'");
  }
  options->settings[std::string(assignment.substr(0, equals))] = value;
  return OkStatus();
}

Status CheckOptions(const RunOptions& options) {
  for (const std::string& name : options.mutants) {
    const auto& table = MutantTable();
    if (std::none_of(table.begin(), table.end(),
                     [&](const MutantRow& row) { return row.name == name; })) {
      return InvalidArgument("no mutant '", name, "'; `quadraft-sim list` names them");
    }
  }
  if (!HasTape(options.scenario)) {
    if (!options.overrides()) return OkStatus();
    return InvalidArgument("the scenario ", options.scenario, " draws everything from its seed: leave out --nodes, --seconds, --set and --fault");
  }
  if (FindScenario(ForSeed(options, 1).scenario) == nullptr) {
    return InvalidArgument("no scenario '", options.scenario, "'; `quadraft-sim list` names them");
  }
  if (options.nodes < 0 || options.nodes > kNodesMax) {
    return InvalidArgument("--nodes is 1 to ", kNodesMax, ", not ", options.nodes);
  }
  Settings plain(&FindScenario(ForSeed(options, 1).scenario)->settings());
  for (const auto& [name, value] : options.settings) QR_RETURN_IF_ERROR(plain.Set(name, value));
  for (const std::string& name : options.faults) {
    if (FindFault(name) == nullptr) return InvalidArgument("no fault '", name, "'");
  }
  return OkStatus();
}

Tape DrawTape(const RunOptions& options) {
  if (options.short_tape) return DrawShortTapeOfSeed(options);
  const ScenarioRow* const row = FindScenario(options.scenario);
  Tape tape(row);
  tape.seed = options.seed;
  tape.mutants = options.mutants;
  tape.settings = Settings::Draw(options.seed, &row->settings());
  OverrideSettings(options, &tape.settings);
  Random random(options.seed, "sim/phases");
  const int64_t drawn = random.Between(row->seconds_min, row->seconds_max);
  tape.safety_end = kWarmUp + seconds(options.seconds > 0 ? options.seconds : drawn);
  Random faults(options.seed, "sim/nemesis");
  const NemesisOptions tolerated = DrawMix(options, false);
  if (!tolerated.kinds.empty()) tape.faults = DrawFaults(tolerated, faults, kWarmUp, tape.safety_end);
  const NemesisOptions beyond = DrawMix(options, true);
  tape.beyond_end = tape.safety_end;
  if (!beyond.kinds.empty()) {
    tape.beyond_end += milliseconds(random.Between(500, 4000));
    for (FaultEntry& entry : DrawFaults(beyond, faults, tape.safety_end, tape.beyond_end))
      tape.faults.push_back(std::move(entry));
  }
  if (tape.settings.IsElastic()) AddElasticFaults(options, &tape);
  tape.outsiders = DrawOutsiders(options.seed, tape.settings["nodes"]);
  return tape;
}

RunReport RunScenario(const RunOptions& options) {
  if (const auto run = OtherScenarioNamed(options.scenario).script; run != nullptr && options.tape == nullptr) return run(options);
  const Tape tape = options.tape != nullptr ? *options.tape : DrawTape(options);
  SetActiveMutants(tape.mutants);
  PhasedRun run(tape, options);
  RunReport report = run.Report(run.ToEnd());
  report.description = Describe(tape);
  if (options.record) report.tape = FormatTape(run.Recorded());
  return report;
}

std::string ReplayCommand(const RunOptions& options) {
  std::string command =
      StrCat("quadraft-sim run --scenario ", options.scenario, " --seed ", options.seed);
  if (options.short_tape) command += " --short";
  for (const auto& [name, value] : options.settings) StrAppend(&command, " --set ", name, "=", value);
  if (options.nodes > 0) StrAppend(&command, " --nodes ", options.nodes);
  if (options.seconds > 0) StrAppend(&command, " --seconds ", options.seconds);
  for (const std::string& name : options.mutants) StrAppend(&command, " --mutant ", name);
  for (const std::string& name : options.faults) StrAppend(&command, " --fault ", name);
  return command;
}

std::string FailureKey(std::string_view violation) {
  size_t end = violation.find_first_of("0123456789.\n");
  if (end == std::string_view::npos) end = violation.size();
  std::string_view key = violation.substr(0, end);
  const size_t colon = key.rfind(':');
  if (colon != std::string_view::npos && colon > 0) key = key.substr(0, colon);
  while (!key.empty() && key.back() == ' ') key.remove_suffix(1);
  return std::string(key);
}

}  // namespace quadraft::sim
