// Removing the whole log: Seal, PinsBefore and RemoveBefore.
#include <gtest/gtest.h>

#include "store/log/log_testing.h"

namespace quadraft::store {
namespace {

uint64_t SegmentBytesOnDisk(MemoryEnv& env) {
  uint64_t bytes = 0;
  const std::vector<std::string> names = *env.disk().List("log");
  for (const std::string& name : names) {
    if (name.ends_with(".log")) bytes += *env.disk().FileSize("log/" + name);
  }
  return bytes;
}

TEST(SealTest, TheOpenSegmentGoesOnceEveryGroupHasItsMark) {
  MemoryEnv env;
  auto log = OpenLog(env);
  const raft::HardState promised{.term = RaftTerm(1), .vote = NodeId(2)};
  ASSERT_EQ(log->SaveHardState(kA, promised), OkStatus());
  ASSERT_EQ(log->Append(kA, Entries(1, 50, 1, 500)), OkStatus());
  ASSERT_EQ(log->Append(kB, Entries(1, 3, 1)), OkStatus());
  const uint64_t segment = *log->Seal();
  EXPECT_EQ(*log->Seal(), segment) << "an empty segment is not sealed";
  EXPECT_EQ(log->size().bytes, SegmentBytesOnDisk(env));
  ASSERT_EQ(log->SaveSnapshotMark(kA, LogIndex(50), RaftTerm(1)), OkStatus());
  const auto pins = log->PinsBefore(segment);
  ASSERT_EQ(pins.size(), 1u);
  EXPECT_EQ(pins[0].group, kB);
  EXPECT_EQ(pins[0].mark, LogIndex(3));
  ASSERT_EQ(log->SaveSnapshotMark(kB, LogIndex(3), RaftTerm(1)), OkStatus());
  EXPECT_FALSE(*log->RemoveBefore(segment)) << "nothing goes before the marks are durable";
  ASSERT_EQ(SyncAndWait(env, *log), OkStatus());
  EXPECT_TRUE(*log->RemoveBefore(segment));
  EXPECT_LT(SegmentBytesOnDisk(env), 1000u);

  log = nullptr;
  log = OpenLog(env);
  EXPECT_EQ(log->size().bytes, SegmentBytesOnDisk(env));
  auto groups = log->TakeRecovered();
  EXPECT_EQ(groups[kA].hard_state, promised);
  EXPECT_EQ(groups[kA].snapshot_index, LogIndex(50));
  EXPECT_EQ(groups[kB].snapshot_index, LogIndex(3));
}

// A deposed leader's log may have reached further than its group ever will.
TEST(SealTest, ReplacedEntriesKeepNoSegment) {
  for (const bool restart : {false, true}) {
    MemoryEnv env;
    auto log = OpenLog(env);
    ASSERT_EQ(log->Append(kA, Entries(1, 8, 1)), OkStatus());
    ASSERT_EQ(log->Seal().status(), OkStatus());
    ASSERT_EQ(log->Append(kA, Entries(9, 20, 1)), OkStatus());
    ASSERT_EQ(log->Append(kA, Entries(4, 6, 2)), OkStatus());
    ASSERT_EQ(SyncAndWait(env, *log), OkStatus());
    if (restart) {
      log = nullptr;
      log = OpenLog(env);
    }
    const auto pins = log->PinsBefore(*log->Seal());
    ASSERT_EQ(pins.size(), 1u);
    EXPECT_EQ(pins[0].mark, LogIndex(6));
    ASSERT_EQ(log->SaveSnapshotMark(kA, LogIndex(4), RaftTerm(2)), OkStatus());
    ASSERT_EQ(SyncAndWait(env, *log), OkStatus());
    EXPECT_EQ(log->stats().oldest_segment, 2u);
    log = nullptr;
    EXPECT_EQ(OpenLog(env)->TakeRecovered()[kA].entries, Entries(5, 6, 2));
  }
}

}  // namespace
}  // namespace quadraft::store
