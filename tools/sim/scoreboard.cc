#include "tools/sim/scoreboard.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/mutant.h"
#include "core/base/mutant_table.h"
#include "tools/sim/arguments.h"
#include "tools/sim/swarm.h"
#include "tools/sim/transaction_hunt.h"

namespace quadraft::sim {
namespace {

constexpr std::string_view kTableHead =
    "| planted bug | what it is, and what it copies | scenario | killed by | caught by |\n"
    "|-|-|-|-|-|\n";
constexpr std::string_view kBySeed = "seed ", kByShortTape = "short tape ";
constexpr std::string_view kNotKilled = "**not killed**";
constexpr size_t kTableColumns = 5;
constexpr uint64_t kRunsOfBatch = 2;  // For each job, between two looks at the CPU time.

// The cells of a row that come from a run.
struct TableVerdict {
  std::string killed_by;
  std::string caught_by;
};

bool Survives(const TableVerdict& verdict) { return verdict.killed_by.starts_with(kNotKilled); }

struct RecordedRow {
  std::string line;
  TableVerdict verdict;
};

std::map<std::string, RecordedRow, std::less<>> ParseRows(std::string_view table) {
  std::map<std::string, RecordedRow, std::less<>> rows;
  const std::vector<std::string> lines = absl::StrSplit(Absl(table), '\n');
  for (const std::string& line : lines) {
    if (!line.starts_with("| ") || !line.ends_with(" |") || kTableHead.starts_with(line)) continue;
    const std::vector<std::string> cells = absl::StrSplit(line.substr(2, line.size() - 4), " | ");
    if (cells.size() != kTableColumns) continue;
    rows[cells[0]] = {line, {cells[3], cells[4]}};
  }
  return rows;
}

std::string FormatRow(const MutantRow& bug, const TableVerdict& verdict) {
  std::string scenario(ScenarioOfMutant(bug.name));
  const std::vector<std::string> faults = FaultsOfMutant(bug.name);
  if (ScopesOfMutant(bug.name).empty() && !faults.empty()) {
    StrAppend(&scenario, ", only ", absl::StrJoin(faults, ", "));
  }
  return StrCat("| ", bug.name, " | ", bug.what, " | ", scenario, " | ", verdict.killed_by, " | ",
                verdict.caught_by, " |");
}

class TableHunter {
 public:
  TableHunter(const ScoreboardOptions& options, std::ostream* progress,
              std::vector<std::string>* violations)
      : options_(options), progress_(*progress), violations_(*violations) {}

  TableVerdict Judge(std::string_view bug, const TableVerdict& recorded) {
    if (const std::string_view test = TestOfMutant(bug); !test.empty()) {
      return {"directed test", StrCat("`", test, "`")};
    }
    if (!ScopesOfMutant(bug).empty()) return Explore(bug);
    const RunOptions run{.scenario = std::string(ScenarioOfMutant(bug)),
                         .mutants = {std::string(bug)},
                         .faults = FaultsOfMutant(bug)};
    if (const std::optional<RunOptions> replay = RecordedRun(run, recorded.killed_by)) {
      if (auto kill = KillBy(*replay, RunSeedApart(*replay).report)) return *std::move(kill);
    }
    if (options_.hunt_cpu_us > 0) return Hunt(run);
    if (Survives(recorded)) return recorded;
    return {std::string(kNotKilled), ""};
  }

 private:
  static std::optional<RunOptions> RecordedRun(RunOptions run, std::string_view killed_by) {
    run.short_tape = killed_by.starts_with(kByShortTape);
    if (!run.short_tape && !killed_by.starts_with(kBySeed)) return std::nullopt;
    const StatusOr<uint64_t> seed = ParseCount(killed_by.substr(killed_by.rfind(' ') + 1));
    if (!seed.ok()) return std::nullopt;
    return ForSeed(std::move(run), *seed);
  }

  TableVerdict Explore(std::string_view bug) {
    const TransactionHunt hunt = HuntTransactionBug(bug);
    if (!hunt.innocent.empty()) {
      violations_.push_back(StrCat("explorer_test --scope='", hunt.innocent, "'"));
    }
    if (!hunt.dead) return {std::string(kNotKilled), ""};
    return {StrCat(hunt.steps, " steps"), hunt.violation};
  }

  // A run kills its bug if it fails, and passes without the bug.
  std::optional<TableVerdict> KillBy(const RunOptions& run, const RunReport& report) {
    if (report.violation.empty()) return std::nullopt;
    RunOptions plain = run;
    plain.mutants.clear();
    const auto [known, fresh] = passes_.try_emplace(ReplayCommand(plain));
    if (fresh) known->second = RunSeedApart(plain).report.violation.empty();
    if (fresh && !known->second) violations_.push_back(known->first);
    if (!known->second) return std::nullopt;
    return TableVerdict{StrCat(run.short_tape ? kByShortTape : kBySeed, run.seed),
                        FailureKey(report.violation)};
  }

  // Seeds and short tapes take turns. Short tapes get two thirds of the CPU time, because they find
  // most of the rare bugs sooner (docs/testing/explore.md).
  TableVerdict Hunt(const RunOptions& run) {
    struct Source {
      uint64_t tried = 0;
      int64_t cpu_us = 0;
    } seeds, tapes;
    std::optional<TableVerdict> kill;
    while (!kill && seeds.cpu_us + tapes.cpu_us < options_.hunt_cpu_us) {
      SwarmOptions batch{.run = run, .seeds = kRunsOfBatch * options_.jobs, .jobs = options_.jobs};
      batch.run.short_tape = tapes.cpu_us < 2 * seeds.cpu_us;
      Source& source = batch.run.short_tape ? tapes : seeds;
      batch.first = source.tried + 1;
      std::map<uint64_t, RunReport> reports;
      source.cpu_us += RunSwarm(batch, [&](const SeedResult& result) {
                         reports[result.seed] = result.report;
                       }).cpu_us;
      source.tried += batch.seeds;
      for (const auto& [seed, report] : reports) {
        if (!kill) kill = KillBy(ForSeed(batch.run, seed), report);
      }
    }
    const std::string effort = StrCat(seeds.tried, " seeds and ", tapes.tried, " short tapes");
    progress_ << run.mutants[0] << ": " << (kill ? kill->killed_by : "ALIVE") << " after " << effort
              << ", " << (seeds.cpu_us + tapes.cpu_us) / 1000 << " ms of CPU time" << std::endl;
    return kill.value_or(TableVerdict{StrCat(kNotKilled, " by ", effort), ""});
  }

  const ScoreboardOptions& options_;
  std::ostream& progress_;
  std::vector<std::string>& violations_;
  std::map<std::string, bool> passes_;  // Runs without a planted bug, by their command.
};

// Collects the rows of a table, and writes them below their summary.
class TableText {
 public:
  void Add(const std::string& name, const std::string& line, const TableVerdict& verdict) {
    ++bugs_;
    if (Survives(verdict)) alive_.push_back(name);
    StrAppend(&rows_, line, "\n");
  }

  std::string Between(std::string_view before, std::string_view after) const {
    std::string summary = StrCat("**Killed: ", bugs_ - alive_.size(), " of ", bugs_, ".**");
    if (!alive_.empty()) StrAppend(&summary, " Not killed: `", absl::StrJoin(alive_, "`, `"), "`.");
    return StrCat(before, "\n", summary, "\n\n", kTableHead, rows_, "\n", after);
  }

 private:
  size_t bugs_ = 0;
  std::vector<std::string> alive_;
  std::string rows_;
};

}  // namespace

StatusOr<Scoreboard> MakeScoreboard(std::string_view page, const ScoreboardOptions& options,
                                    std::ostream& progress) {
  const size_t marker = page.find(kScoreboardBegin);
  const size_t end = page.find(kScoreboardEnd);
  if (end == std::string_view::npos || marker > end) {
    return InvalidArgument("there is no table; it belongs between these two lines:\n",
                           kScoreboardBegin, kScoreboardEnd);
  }
  const size_t begin = marker + kScoreboardBegin.size();
  auto recorded = ParseRows(page.substr(begin, end - begin));
  std::vector<MutantRow> bugs = MutantTable();
  std::sort(bugs.begin(), bugs.end(),
            [](const MutantRow& a, const MutantRow& b) { return a.name < b.name; });

  Scoreboard board;
  TableHunter hunter(options, &progress, &board.violations);
  const std::vector<std::string>& only = options.mutants;
  TableText table, without_new_survivors;
  for (const MutantRow& bug : bugs) {
    const std::string name(bug.name);
    const RecordedRow old = recorded[name];
    recorded.erase(name);
    const bool wanted = only.empty() || std::find(only.begin(), only.end(), name) != only.end();
    TableVerdict verdict = wanted ? hunter.Judge(name, old.verdict) : old.verdict;
    if (verdict.killed_by.empty()) verdict.killed_by = kNotKilled;
    const std::string line = FormatRow(bug, verdict);
    if (wanted && line != old.line) board.stale.push_back(name);
    table.Add(name, line, verdict);
    if (!Survives(verdict) || Survives(old.verdict)) {
      without_new_survivors.Add(name, line, verdict);
      continue;
    }
    if (wanted) board.new_survivors.push_back(name);
    if (!old.line.empty()) without_new_survivors.Add(name, old.line, old.verdict);
  }
  for (const auto& [name, row] : recorded) board.stale.push_back(name);
  board.page = table.Between(page.substr(0, begin), page.substr(end));
  board.page_without_new_survivors =
      without_new_survivors.Between(page.substr(0, begin), page.substr(end));
  return board;
}

int ScoreboardCommand(const std::string& path, bool rewrite, const ScoreboardOptions& options) {
  const StatusOr<std::string> page = ReadWhole(path);
  const StatusOr<Scoreboard> board =
      page.ok() ? MakeScoreboard(*page, options, std::cout) : page.status();
  Status usable = board.status();
  const bool hunts = rewrite || options.hunt_cpu_us > 0;
  const bool accepts = rewrite && options.accepts_survivors;
  if (usable.ok() && rewrite) {
    usable = WriteWhole(path, accepts ? board->page : board->page_without_new_survivors);
  }
  if (!usable.ok()) {
    std::cerr << "quadraft-sim: " << path << ": " << Message(usable) << '\n';
    return 2;
  }
  for (const std::string& command : board->violations) {
    std::cout << "VIOLATION without any planted bug: " << command << '\n';
  }
  for (const std::string& name : board->stale) {
    const bool survives = std::ranges::count(board->new_survivors, name) > 0;
    const char* const verdict = rewrite ? "rewritten: " : "STALE: ";
    std::cout << (survives && hunts ? "NEW SURVIVOR: " : verdict) << name << '\n';
  }
  if (hunts && !accepts && !board->new_survivors.empty()) {
    std::cout << "No run killed the new survivors, and " << path << " does not list them as not "
              << "killed. Hunt longer with --cpu SECONDS, write a directed test for each, or list "
              << "them with --rewrite --accept-survivors.\n";
    return 1;
  }
  const bool stale = !rewrite && board->page != *page;
  if (stale) {
    std::cout << path << " does not match the runs. To bring it up to date, run: quadraft-sim "
              << "mutants --file " << path << " --rewrite --jobs 2\n";
  } else {
    std::cout << path << " is up to date\n";
  }
  return (stale && !hunts) || !board->violations.empty() ? 1 : 0;
}

}  // namespace quadraft::sim
