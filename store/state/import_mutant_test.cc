// Directed tests of the rules for imports. Each runs one schedule without its planted bug and with
// it.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "store/state/import.h"
#include "store/state/range_counter.h"
#include "store/state/replica_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

constexpr GroupId kTargetGroup{20};

// Returns a whole round of `source`, in which each quad of `writes` changes at `until`.
Import RoundOf(uint64_t source, uint64_t since, uint64_t until, const txn::WriteSet& writes) {
  Import round{.source = GroupId(source),
               .since = Timestamp(since),
               .until = Timestamp(until),
               .through = kShardBucketCount,
               .ends_round = true,
               .writes = txn::EncodeWriteSet(writes),
               .newest = Timestamp(until)};
  const uint64_t toggles[] = {until};
  for (size_t i = 0; i < writes.inserts.size() + writes.deletes.size(); ++i)
    PutToggles(&round.toggles, round.since, toggles);
  return round;
}

struct ImportBed {
  Status Take(const Import& import) {
    log.Add(EncodeImport(import));
    return log.Result(state).status();
  }

  TestMachine machine{{}};
  GraphState& state = machine.OpenStamped(kTargetGroup);
  TestLog log;
};

void ExpectOnlyWithBug(bool (*goes_wrong)(), const char* bug) {
  EXPECT_FALSE(goes_wrong());
  SetActiveMutants({bug});
  EXPECT_TRUE(goes_wrong());
  SetActiveMutants({});
}

TEST(ImportMutantTest, ARoundThatLeavesAGapIsRefused) {
  ExpectOnlyWithBug(
      [] {
        ImportBed bed;
        EXPECT_EQ(bed.Take(RoundOf(3, 0, 10, {.inserts = NumberedQuads(0, 1)})), OkStatus());
        return bed.Take(RoundOf(3, 20, 30, {.inserts = NumberedQuads(2, 1)})).ok();
      },
      "import-ignores-cursor");
}

TEST(ImportMutantTest, ARepeatedImportChangesNothing) {
  ImportBed bed;
  EXPECT_EQ(bed.Take(RoundOf(3, 0, 10, {.inserts = NumberedQuads(0, 5)})), OkStatus());
  const Import second = RoundOf(3, 10, 20, {.deletes = NumberedQuads(0, 2)});
  EXPECT_EQ(bed.Take(second), OkStatus());
  EXPECT_EQ(bed.Take(second), OkStatus());
  EXPECT_EQ(CheckedQuads(bed.state), SetOfQuads(NumberedQuads(2, 3)));
  EXPECT_EQ(*ReadAll(**bed.state.ViewAt(Timestamp(15))), SetOfQuads(NumberedQuads(0, 5)));
}

TEST(ImportMutantTest, ACountThatHasBegunIncludesLaterImports) {
  ImportBed bed;
  const RangeCounter counter(bed.state, /*first_bucket=*/0);
  EXPECT_EQ(bed.Take(RoundOf(3, 0, 10, {.inserts = NumberedQuads(0, 5)})), OkStatus());
  EXPECT_EQ(bed.Take(RoundOf(3, 10, 20, {.deletes = NumberedQuads(0, 2)})), OkStatus());
  bed.machine.env.RunUntilIdle();
  EXPECT_EQ(counter.sum().value_or(RangeSum()).quads, 3);
}

TEST(ImportMutantTest, ALateImportDoesNotUndoTheWriteOfAClient) {
  ExpectOnlyWithBug(
      [] {
        ImportBed bed;
        const Import round = RoundOf(3, 0, 10, {.inserts = NumberedQuads(0, 1)});
        EXPECT_EQ(bed.Take(round), OkStatus());
        bed.log.WriteAt(20, {.deletes = NumberedQuads(0, 1)});
        return bed.Take(round).ok();
      },
      "import-after-activation");
}

TEST(ImportMutantTest, ASessionThatEndsBetweenTwoSealsIsGone) {
  ExpectOnlyWithBug(
      [] {
        TestMachine source({});
        TestLog log;
        log.Add(RegistrationWithKey(7));
        EXPECT_EQ(log.Result(*source.state).status(), OkStatus());
        ImportBed bed;
        Import first = RoundOf(3, 0, 10, {}), second = RoundOf(3, 10, 20, {});
        first.attempt = 1;
        first.sessions = {source.state->sessions().Encode(LogIndex(1))};
        second.attempt = 2;
        EXPECT_EQ(bed.Take(first), OkStatus());
        EXPECT_EQ(bed.state.sessions().summary().count, 1);
        EXPECT_EQ(bed.Take(second), OkStatus());
        return bed.state.sessions().summary().count != 0;
      },
      "seal-keeps-first-tables");
}

TEST(ImportMutantTest, ASnapshotBringsTheOlderRowsOfALaterImport) {
  ExpectOnlyWithBug(
      [] {
        ImportBed leader, follower;
        for (ImportBed* bed : {&leader, &follower}) {
          EXPECT_EQ(bed->Take(RoundOf(3, 0, 40, {.inserts = NumberedQuads(1, 99)})), OkStatus());
          EXPECT_EQ(bed->Take(RoundOf(3, 40, 50, {.inserts = NumberedQuads(0, 1)})), OkStatus());
        }
        EXPECT_EQ(leader.Take(RoundOf(4, 0, 10, {.inserts = NumberedQuads(100, 1)})), OkStatus());
        leader.state.AllowTimestampedSnapshots(true);
        follower.state.AllowTimestampedSnapshots(true);
        size_t sent = 0;
        return !SendSnapshot(leader.state, follower.state, &sent).value_or(false) ||
               ReadAll(*follower.state.LatestView())->size() != 101;
      },
      "snapshot-misses-imports");
}

}  // namespace
}  // namespace quadraft::store
