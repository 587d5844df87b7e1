// Tests what the states of one store share, and their sizes.
#include <gtest/gtest.h>

#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

TEST(BudgetTest, FiftyStatesKeepTheRecentRowsOfEight) {
  constexpr size_t kRowsMax = 200;
  TestMachine machine({.index = {.recent_rows_max = kRowsMax}});
  for (uint64_t group = 2; group <= 51; ++group) machine.OpenStamped(GroupId(group));
  TestLog log;
  size_t most = 0;
  for (uint64_t round = 1; round <= 9; ++round) {  // No state reaches its own limit.
    log.WriteAt(round, {.inserts = NumberedQuads(10 * round, 10)});
    for (const auto& [group, state] : machine.others) {
      ASSERT_TRUE(log.Result(*state).ok());
      size_t rows = 0;
      for (const auto& other : machine.others) rows += other.second->stats().recent_rows;
      most = std::max(most, rows);
      for (int i = 0; i < 4; ++i) machine.env.RunOne();
    }
  }
  EXPECT_LE(most, 9 * kRowsMax);
  for (const auto& [group, state] : machine.others) {
    EXPECT_EQ(*ReadAll(*state->LatestView()), SetOfQuads(NumberedQuads(10, 90)));
    EXPECT_EQ(state->stats().quad_blocks.misses, 0u);
  }
  EXPECT_GT(machine.state->stats().quad_blocks.misses, 0u) << "it reports the shared cache";
}

TEST(BudgetTest, StoredBytesAddUpToTheStore) {
  TestMachine machine({.stamped = true, .index = {.recent_rows_max = 1000}});
  GraphState& small = machine.OpenStamped(GroupId{3});
  TestLog large_log, small_log;
  large_log.WriteAt(1, {.inserts = NumberedQuads(0, 9000)});
  small_log.WriteAt(1, {.inserts = NumberedQuads(9000, 3000)});
  ASSERT_TRUE(large_log.Result(*machine.state).ok());
  ASSERT_TRUE(small_log.Result(small).ok());
  machine.env.RunUntilIdle();
  ASSERT_TRUE(machine.kv->BeginFlush().ok());
  machine.env.RunUntilIdle();
  const auto store = static_cast<double>(machine.kv->stats().size_bytes);
  EXPECT_NEAR(static_cast<double>(machine.state->stored_bytes()) / store, 0.75, 0.12);
  EXPECT_NEAR(static_cast<double>(small.stored_bytes()) / store, 0.25, 0.06);
  const uint64_t before = small.stored_bytes();
  small_log.WriteAt(2, {.inserts = NumberedQuads(0, 100)});
  ASSERT_TRUE(small_log.Result(small).ok());
  EXPECT_GT(small.stored_bytes(), before) << "recent rows count";
}

TEST(BudgetTest, ASnapshotUnderCommitsPausesAndHasShorterChunksWithTheSameQuads) {
  TestMachine sender({}), receiver({});
  TestLog log;
  log.Write({.inserts = NumberedQuads(0, 3000)});
  ASSERT_TRUE(log.Result(*sender.state).ok());
  const auto reader = *sender.state->OpenSnapshot(*receiver.state->SnapshotBase());
  EXPECT_EQ(reader->Pause(), Duration(0));
  WorkBudget& budget = *sender.kv->budget();
  budget.SetLimits({.percent = 10});
  budget.NoteCommit();
  for (int i = 0; i < 3; ++i)
    budget.Charge({WorkKind::kSnapshot, sender.state->group()}, milliseconds(10));
  EXPECT_GT(reader->Pause(), Duration(0));
  EXPECT_EQ((*sender.state->OpenBackup({}))->Pause(), Duration(0))
      << "a backup has its own account";

  const auto writer = *receiver.state->BeginSnapshot(reader->index(), reader->term(), {});
  constexpr size_t kChunkBytes = 256u << 10;
  for (std::string chunk; !(chunk = *reader->NextChunk(kChunkBytes)).empty();) {
    EXPECT_LT(chunk.size(), kChunkBytes / 16);
    ASSERT_TRUE(writer->AddChunk(chunk).ok());
  }
  EXPECT_TRUE(reader->shortens_chunks());
  ASSERT_TRUE(writer->Commit().ok());
  EXPECT_EQ(*ReadAll(*receiver.state->LatestView()), SetOfQuads(NumberedQuads(0, 3000)));
}

}  // namespace
}  // namespace quadraft::store
