// Tests that the tombstone of a removed group outlives trims, crashes and damage.
#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "core/env/random.h"
#include "store/log/log_testing.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kSmallSegment = 1024;
constexpr replica::Tombstone kGone{
    .term = RaftTerm{3}, .vote = NodeId{2}, .removed_at = LogIndex{30}};

// Writes entries 1 to 20 of group A, with a mark at 2, over several segments.
Status WriteFirstLife(MemoryEnv& env, WriteAheadLog& log) {
  QR_RETURN_IF_ERROR(log.SaveHardState(kA, {kGone.term, kGone.vote, LogIndex{2}}));
  for (uint64_t i = 1; i <= 20; ++i) QR_RETURN_IF_ERROR(log.Append(kA, Entries(i, i, 3, 100)));
  QR_RETURN_IF_ERROR(log.SaveSnapshotMark(kA, LogIndex{2}, RaftTerm{3}));
  return SyncAndWait(env, log);
}

// Writes and compacts group B until all segments that exist now can go.
Status RollSegments(MemoryEnv& env, WriteAheadLog& log) {
  QR_RETURN_IF_ERROR(log.SaveHardState(kB, {.term = RaftTerm{1}}));
  for (uint64_t i = 1; i <= 20; ++i) QR_RETURN_IF_ERROR(log.Append(kB, Entries(i, i, 1, 100)));
  QR_RETURN_IF_ERROR(log.SaveSnapshotMark(kB, LogIndex{20}, RaftTerm{1}));
  return SyncAndWait(env, log);
}

void ExpectOnlyTombstone(const replica::RecoveredGroup& group) {
  EXPECT_EQ(group.hard_state, (raft::HardState{kGone.term, kGone.vote, LogIndex{}}));
  EXPECT_EQ(group.removed_at, kGone.removed_at);
  EXPECT_EQ(group.snapshot_index, LogIndex{});
  EXPECT_TRUE(group.entries.empty());
}

TEST(TombstoneTest, PinsNoSegmentAndOutlivesTheSegmentThatHeldIt) {
  MemoryEnv env;
  auto log = OpenLog(env, kSmallSegment);
  ASSERT_TRUE(WriteFirstLife(env, *log).ok());
  EXPECT_EQ(log->live_groups(), std::vector{kA});
  ASSERT_TRUE(log->RemoveGroup(kA, kGone).ok());
  ASSERT_TRUE(SyncAndWait(env, *log).ok());
  EXPECT_TRUE(log->Pins().groups.empty());
  EXPECT_GT(log->stats().oldest_segment, 2u);
  const uint64_t held_it = log->stats().current_segment;
  ASSERT_TRUE(RollSegments(env, *log).ok());
  EXPECT_GT(log->stats().oldest_segment, held_it);
  log.reset();
  ASSERT_TRUE(env.disk().Remove("log/promises").ok());  // The segments alone must know it.
  log = OpenLog(env, kSmallSegment);
  EXPECT_EQ(log->live_groups(), std::vector{kB});
  ExpectOnlyTombstone(log->TakeRecovered().at(kA));
}

TEST(TombstoneTest, AGroupThatReturnsKeepsItsNewEntriesAndTheIndexOfItsRemoval) {
  MemoryEnv env;
  auto log = OpenLog(env, kSmallSegment);
  ASSERT_TRUE(WriteFirstLife(env, *log).ok());
  ASSERT_TRUE(log->RemoveGroup(kA, kGone).ok());
  const uint64_t held_it = log->stats().current_segment;
  ASSERT_TRUE(SyncAndWait(env, *log).ok());
  ASSERT_TRUE(log->Append(kB, Entries(1, 1, 1, 2 * kSmallSegment / 3)).ok());
  ASSERT_TRUE(log->Append(kB, Entries(2, 2, 1, 2 * kSmallSegment / 3)).ok());
  ASSERT_TRUE(log->Append(kA, Entries(1, 1, 3)).ok());  // Below the mark of its first life.
  ASSERT_TRUE(log->SaveSnapshotMark(kB, LogIndex{2}, RaftTerm{1}).ok());
  ASSERT_TRUE(SyncAndWait(env, *log).ok());
  EXPECT_GT(log->stats().oldest_segment, held_it);
  log.reset();
  log = OpenLog(env, kSmallSegment);
  EXPECT_EQ(log->live_groups(), (std::vector{kA, kB}));
  const auto groups = log->TakeRecovered();
  EXPECT_EQ(groups.at(kA).entries, Entries(1, 1, 3));
  EXPECT_EQ(groups.at(kA).removed_at, kGone.removed_at);
}

TEST(TombstoneTest, APowerCutAtEveryCallLeavesTheWholeGroupOrItsTombstone) {
  int whole = 0, removed = 0;
  bool finished = false;
  for (uint64_t stop = 1; !finished; ++stop) {
    for (uint64_t seed = 1; seed <= 4; ++seed) {
      SCOPED_TRACE(StrCat("stop ", stop, " seed ", seed));
      MemoryEnv env(seed);
      auto log = OpenLog(env, kSmallSegment);
      ASSERT_TRUE(WriteFirstLife(env, *log).ok());
      env.memory_disk().FailFrom(stop);
      const bool durable = log->RemoveGroup(kA, kGone).ok() && SyncAndWait(env, *log).ok();
      finished = durable && RollSegments(env, *log).ok() && !env.memory_disk().fault_hit();
      Random random(seed * 1000 + stop, "crash");
      for (int life = 0; life < 2; ++life) {  // What recovery writes may be lost too.
        log.reset();
        env.Crash(random);
        log = OpenLog(env, kSmallSegment);
        ASSERT_NE(log, nullptr);
        const auto groups = log->TakeRecovered();
        if (durable || groups.at(kA).removed_at != LogIndex{}) {
          ExpectOnlyTombstone(groups.at(kA));
          ++removed;
        } else {
          EXPECT_EQ(groups.at(kA).entries, Entries(3, 20, 3, 100));
          ++whole;
        }
      }
    }
  }
  EXPECT_GT(whole, 0);
  EXPECT_GT(removed, 100);
}

TEST(TombstoneTest, ARebuiltLogDoesNotReviveAGroupWhoseTombstoneWasDamaged) {
  MemoryEnv env;
  auto log = OpenLog(env);
  // The group is removed twice at one index, as after a crash before its state was emptied.
  ASSERT_TRUE(log->RemoveGroup(kA, kGone).ok());
  ASSERT_TRUE(WriteFirstLife(env, *log).ok());
  const uint64_t offset = log->stats().current_segment_bytes;
  ASSERT_TRUE(log->RemoveGroup(kA, kGone).ok());
  ASSERT_TRUE(SyncAndWait(env, *log).ok());
  log.reset();
  (*env.memory_disk().MutableBytes("log/" + SegmentName(1)))[offset + kRecordHeaderBytes] ^= 1;
  for (int life = 0; life < 2; ++life) {
    const auto rebuilt = WriteAheadLog::Open(env, "log", {.rebuild_damaged = true});
    ASSERT_TRUE(rebuilt.ok()) << ToString(rebuilt.status());
    EXPECT_TRUE((*rebuilt)->live_groups().empty());
    const auto groups = (*rebuilt)->TakeRecovered();
    EXPECT_TRUE(groups.at(kA).entries.empty());
    EXPECT_EQ(groups.at(kA).snapshot_index, LogIndex{});
    EXPECT_EQ(groups.at(kA).removed_at, kGone.removed_at);
    // It may have returned and acknowledged entries in the part that was lost.
    EXPECT_EQ(groups.at(kA).repair_floor, kGone.term);
    EXPECT_GT(groups.at(kA).hard_state.term, kGone.term);
  }
}

}  // namespace
}  // namespace quadraft::store
