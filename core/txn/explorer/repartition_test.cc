// Searches the model of ADR 0050 in small scopes, with and without each of its planted bugs.
#include "core/txn/explorer/repartition.h"

#include <gtest/gtest.h>

#include "core/txn/explorer/planted_bugs.h"

namespace quadraft::txn {
namespace {

using enum RepartitionBug;

constexpr std::string_view kWrongRows = "has other rows than were committed";

std::vector<PlantedBugIn<RepartitionScope>> PlantedBugs() {
  const std::string write = "X:P:w=a", both = "X:P:w=ab", write_and_read = "X:P:w=a S:S:r=a";
  const std::string session = "X:P:w=a:s=a Y:P:w=a:s=a";
  return {
      {"shard-ignores-generation",
       {.operations = write, .bug = kShardIgnoresGeneration},
       kWrongRows},
      {"base-ignores-holds",
       {.operations = write, .feed = true, .bug = kBaseIgnoresHolds},
       "lost its versions"},
      {"copy-holds-nothing",
       {.operations = write, .collects = true, .bug = kCopyHoldsNothing},
       "versions that are gone"},
      {"copy-without-promise",
       {.operations = write_and_read, .rounds = 1, .bug = kCopyWithoutPromise},
       kWrongRows},
      {"copy-ignores-prepared",
       {.operations = write, .rounds = 1, .bug = kCopyIgnoresPrepared},
       kWrongRows},
      {"copy-skips-internal-graphs",
       {.operations = "X:P:w=c", .bug = kCopySkipsInternalGraphs},
       kWrongRows},
      {"import-restamps-rows",
       {.operations = "X:P:w=a Y:P:w=c", .bug = kImportRestampsRows},
       kWrongRows},
      {"import-ignores-cursor",
       {.operations = write, .duplicates = 1, .bug = kImportIgnoresCursor},
       kWrongRows},
      {"import-after-activation",
       {.operations = write, .rounds = 1, .duplicates = 1, .bug = kImportAfterActivation},
       "told that it failed"},
      {"freeze-with-prepared", {.operations = write, .bug = kFreezeWithPrepared}, kWrongRows},
      {"freeze-before-all-drain",
       {.operations = both, .bug = kFreezeBeforeAllDrain},
       "cannot end without a timeout"},
      {"frozen-source-promises",
       {.operations = write_and_read, .bug = kFrozenSourcePromises},
       "a read misses a row"},
      {"seal-drops-outcomes",
       {.operations = both, .bug = kSealDropsOutcomes},
       "told that it failed"},
      {"seal-drops-sessions", {.operations = session, .bug = kSealDropsSessions}, "two copies"},
      {"seal-keeps-first-tables",
       {.operations = write, .timeouts = 1, .bug = kSealKeepsFirstTables},
       "told that it failed"},
      {"decision-lacks-a-seal", {.operations = write, .bug = kDecisionLacksASeal}, kWrongRows},
      {"decision-trusts-old-seal",
       {.operations = write, .timeouts = 1, .bug = kDecisionTrustsOldSeal},
       kWrongRows},
      {"decision-is-unconditional",
       {.operations = write, .cancels = true, .bug = kDecisionIsUnconditional},
       kWrongRows},
      {"source-thaws-by-timeout", {.operations = write, .bug = kSourceThawsByTimeout}, kWrongRows},
      {"late-freeze-counts",
       {.operations = write, .cancels = true, .bug = kLateFreezeCounts},
       "never serves again"},
      {"target-serves-before-decision",
       {.operations = write, .cancels = true, .bug = kTargetServesBeforeDecision},
       kWrongRows},
      {"target-trusts-cursors",
       {.operations = write_and_read, .bug = kTargetTrustsCursors},
       "written below a read"},
      {"target-validates-old-snapshot",
       {.operations = "X:P:r=a:w=a Y:P:r=a:w=a", .bug = kTargetValidatesOldSnapshot},
       "no serial order"},
      {"walk-resumes-in-new-generation",
       {.operations = write, .feed = true, .bug = kWalkResumesInNewGeneration},
       "the feed has missed a change"},
      {"source-deleted-before-decision",
       {.operations = write, .cancels = true, .bug = kSourceDeletedBeforeDecision},
       kWrongRows},
  };
}

ExploreResult Explore(const RepartitionScope& scope) { return ExploreRepartition(scope).value(); }

void ExpectNoViolation(const RepartitionScope& scope) { ExpectWholeSearch(Explore(scope)); }

TEST(RepartitionTest, EachPlantedBugIsKilledInAScopeThatPassesWithoutIt) {
  ExpectAllKilled(PlantedBugs(), Explore);
}

TEST(RepartitionTest, TransactionOverBothShardsSurvivesEachFault) {
  const std::string both = "X:P:r=a:w=ab";
  ExpectNoViolation({.operations = both, .collects = true, .rounds = 1});
  ExpectNoViolation({.operations = both, .cancels = true, .timeouts = 1});
  ExpectNoViolation({.operations = both, .feed = true, .duplicates = 1});
}

TEST(RepartitionTest, RefusesScopesThatTheModelLacks) {
  for (const char* text :
       {"", "W:W:w=a", "X:P:w=a:s=c", "X:P:w=a0 quads=2", "A:S:r=a B:S:r=a C:S:r=a D:S:r=a"})
    EXPECT_TRUE(absl::IsInvalidArgument(ExploreRepartition({.operations = text}).status())) << text;
  EXPECT_FALSE(ExploreRepartition({.operations = "X:P:w=a", .timeouts = 3}).ok());
}

}  // namespace
}  // namespace quadraft::txn
