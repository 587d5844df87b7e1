// Searches the model of ADR 0062 in small scopes, with and without each of its planted bugs.
#include "core/txn/explorer/quiet_marks.h"

#include <gtest/gtest.h>

#include "core/txn/explorer/planted_bugs.h"

namespace quadraft::txn {
namespace {

using enum QuietBug;
constexpr auto kElected = QuietScope::Successor::kElected;
constexpr auto kOfNewGroup = QuietScope::Successor::kOfNewGroup;

TEST(QuietMarksTest, EachPlantedBugIsKilledInAScopeThatPassesWithoutIt) {
  constexpr std::string_view kMiss = "the read misses a write";
  ExpectAllKilled<QuietScope>(
      {
          {"quiet-with-proposal", {.bug = kQuietWithProposal}, kMiss},
          {"deposed-leader-quiet", {.successor = kElected, .bug = kDeposedLeaderQuiet}, kMiss},
          {"late-quiet", {.bug = kLateQuiet}, kMiss},
          {"quiet-across-oracles", {.oracle_changes = true, .bug = kQuietAcrossOracles}, kMiss},
          {"prepare-while-quiet", {.bug = kPrepareWhileQuiet}, kMiss},
          {"new-leader-stays-quiet", {.successor = kElected, .bug = kNewLeaderStaysQuiet}, kMiss},
          {"grant-keeps-mark", {.bug = kGrantKeepsMark}, kMiss},
          {"marks-sent-before-clearing", {.bug = kMarksSentBeforeClearing}, kMiss},
          {"quiet-survives-cut", {.successor = kOfNewGroup, .bug = kQuietSurvivesCut}, kMiss},
          {"unknown-group-named", {.successor = kOfNewGroup, .bug = kUnknownGroupNamed}, kMiss},
          {"retired-group-named", {.successor = kOfNewGroup, .bug = kRetiredGroupNamed}, kMiss},
          {"older-answer-applied", {.timestamps = 2, .bug = kOlderAnswerApplied}, kMiss},
          {"marks-survive-oracle",
           {.oracle_changes = true, .timestamps = 2, .bug = kMarksSurviveOracle},
           kMiss},
          {"marks-serve-newer-timestamp",
           {.timestamps = 2, .bug = kMarksServeNewerTimestamp},
           kMiss},
          {"quiet-before-finalize",
           {.successor = kElected, .upgrades = true, .bug = kQuietBeforeFinalize},
           kMiss},
          {"unaware-leader-writes",
           {.successor = kElected, .upgrades = true, .bug = kUnawareLeaderWrites},
           kMiss},
          {"confirmation-before-grant",
           {.successor = kElected,
            .asks_leader = true,
            .declarations = 0,
            .bug = kConfirmationBeforeGrant},
           kMiss},
      },
      ExploreQuietMarks);
}

}  // namespace
}  // namespace quadraft::txn
