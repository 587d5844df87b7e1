#include "tools/sim/scoreboard.h"

#include <sstream>

#include "core/base/mutant.h"
#include "core/base/mutant_table.h"
#include "core/base/strings.h"
#include "gtest/gtest.h"
#include "tools/sim/arguments.h"

namespace quadraft::sim {
namespace {

using Names = std::vector<std::string>;

constexpr std::string_view kQuickBug = "apply-before-commit";
constexpr int64_t kAmpleCpuUs = 600'000'000;

Scoreboard ScoreboardOf(std::string_view page, int64_t hunt_cpu_us) {
  std::ostringstream progress;
  auto board = MakeScoreboard(
      page, {.mutants = {std::string(kQuickBug)}, .hunt_cpu_us = hunt_cpu_us}, progress);
  EXPECT_TRUE(board.ok()) << board.status();
  return board.value_or(Scoreboard{});
}

std::string RowOfQuickBug(const std::string& page) {
  const size_t begin = page.find(StrCat("| ", kQuickBug, " |"));
  return page.substr(begin, page.find('\n', begin) - begin);
}

std::string EmptyPage() { return StrCat("Before\n", kScoreboardBegin, kScoreboardEnd, "After\n"); }

TEST(ScoreboardTest, HuntRecordsARunThatReplays) {
  const Scoreboard hunted = ScoreboardOf(EmptyPage(), kAmpleCpuUs);
  EXPECT_EQ(hunted.stale, Names{std::string(kQuickBug)});
  EXPECT_EQ(RowOfQuickBug(hunted.page).find("not killed"), std::string::npos);
  EXPECT_NE(hunted.page.find("**Killed: 1 of "), std::string::npos);
  EXPECT_TRUE(hunted.page.starts_with("Before\n") && hunted.page.ends_with("After\n"));

  const Scoreboard replayed = ScoreboardOf(hunted.page, 0);
  EXPECT_EQ(replayed.stale, Names{});
  EXPECT_EQ(replayed.violations, Names{});
  EXPECT_EQ(replayed.page, hunted.page);
}

TEST(ScoreboardTest, RowThatItsRunDoesNotConfirmIsStale) {
  std::string page = ScoreboardOf(EmptyPage(), kAmpleCpuUs).page;
  const std::string row = RowOfQuickBug(page);
  page.insert(page.find(row) + row.size() - 2, " and more");
  EXPECT_EQ(ScoreboardOf(page, 0).stale, Names{std::string(kQuickBug)});
}

TEST(ScoreboardTest, BugWithoutARunIsListedAsNotKilled) {
  const Scoreboard board = ScoreboardOf(EmptyPage(), 0);
  EXPECT_NE(RowOfQuickBug(board.page).find("**not killed**"), std::string::npos);
  EXPECT_NE(board.page.find("**Killed: 0 of "), std::string::npos);
}

TEST(ScoreboardTest, BugWithADirectedTestNeedsNoRun) {
  std::ostringstream progress;
  const auto board = MakeScoreboard(EmptyPage(), {.mutants = {"kv-checksum-ignored"}}, progress);
  ASSERT_TRUE(board.ok()) << board.status();
  EXPECT_NE(board->page.find("| directed test | `//store/state:damage_mutant_test` |"),
            std::string::npos);
  EXPECT_EQ(board->new_survivors, Names{});
}

// Holds a file with one row, whose recorded run does not kill its bug.
class ScoreboardFileTest : public testing::Test {
 protected:
  void Record(std::string_view bug) {
    bug_ = bug;
    row_ = StrCat("| ", bug, " | a bug | log | no longer | progress |\n");
    ASSERT_EQ(WriteWhole(path_, StrCat(kScoreboardBegin, row_, kScoreboardEnd)), OkStatus());
  }
  int Command(bool rewrite, int64_t hunt_cpu_us, bool accepts_survivors = false) {
    return ScoreboardCommand(
        path_, rewrite,
        {.mutants = {bug_}, .hunt_cpu_us = hunt_cpu_us, .accepts_survivors = accepts_survivors});
  }
  bool Has(std::string_view text) { return ReadWhole(path_)->find(text) != std::string::npos; }

  const std::string path_ = testing::TempDir() + "/mutants.md";
  std::string bug_, row_;
};

TEST_F(ScoreboardFileTest, StaleRowPassesOnlyIfAHuntKillsItsBugAgain) {
  Record(kQuickBug);
  EXPECT_EQ(Command(/*rewrite=*/false, 0), 1);
  EXPECT_EQ(Command(/*rewrite=*/false, kAmpleCpuUs), 0);
  EXPECT_TRUE(Has(row_));
}

TEST_F(ScoreboardFileTest, NewSurvivorFailsUntilItIsAccepted) {
  // Without time for a hunt, the bug survives.
  Record(kQuickBug);
  EXPECT_EQ(Command(/*rewrite=*/true, 0), 1);
  EXPECT_TRUE(Has(row_));
  EXPECT_FALSE(Has("not killed"));
  EXPECT_EQ(Command(/*rewrite=*/true, 0, /*accepts_survivors=*/true), 0);
  EXPECT_FALSE(Has(row_));
  EXPECT_EQ(Command(/*rewrite=*/true, 0), 0);
}

TEST(ScoreboardTest, RowOfARemovedBugIsStale) {
  std::string page = ScoreboardOf(EmptyPage(), kAmpleCpuUs).page;
  page.insert(page.find(kScoreboardEnd), "| removed | a bug | log | seed 1 | progress |\n");
  EXPECT_EQ(ScoreboardOf(page, 0).stale, Names{"removed"});
}

TEST(ScoreboardTest, ManualHasARowForEveryPlantedBug) {
  const StatusOr<std::string> page = ReadWhole("docs/mutants.md");
  ASSERT_TRUE(page.ok()) << page.status();
  std::ostringstream progress;
  const auto board = MakeScoreboard(*page, {.mutants = {"replay none of them"}}, progress);
  ASSERT_TRUE(board.ok()) << board.status();
  EXPECT_EQ(board->page, *page) << "run: quadraft-sim mutants --file docs/mutants.md --rewrite";
}

// A hunt with an unknown fault runs for minutes without finding anything.
TEST(ScoreboardTest, PlantedBugsNameOnlyKnownFaults) {
  for (const MutantRow& bug : MutantTable())
    EXPECT_EQ(CheckOptions({.faults = FaultsOfMutant(bug.name)}), OkStatus()) << bug.name;
}

TEST(ScoreboardTest, PageWithoutMarkersIsRefused) {
  std::ostringstream progress;
  EXPECT_TRUE(absl::IsInvalidArgument(MakeScoreboard("# Title\n", {}, progress).status()));
}

}  // namespace
}  // namespace quadraft::sim
