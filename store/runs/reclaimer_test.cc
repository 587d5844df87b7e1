#include "store/runs/reclaimer.h"

#include <gtest/gtest.h>

#include "core/env/random.h"
#include "store/runs/run_writer.h"
#include "store/runs/sweeper.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

constexpr GroupId kGroup{1};
constexpr SpaceId kSpace = 3;
constexpr uint64_t kRows = 200'000;  // Some 4 MB: LevelDB has several tables on several levels.

struct ReclaimerTest : testing::Test {
  void Open() {
    kv = nullptr;
    kv = std::move(
        *KvStore::Open(env, "state", {.write_buffer_bytes = 256u << 10, .table_bytes = 1u << 20}));
  }
  void SetUp() override { Open(); }
  void WriteRun(RunId id, uint64_t rows = kRows) {
    Random random(id, "rows");
    RunWriter writer(*kv, {.group = kGroup, .space = kSpace, .id = id, .level = 0, .horizon = {}},
                     {}, rows, 512);
    ASSERT_TRUE(writer.Begin().ok());
    for (uint64_t i = 0; i < rows; ++i) ASSERT_TRUE(writer.Add({{i, random.Next(), 0, 0}, 1}).ok());
    ASSERT_TRUE(writer.EndPermutation().ok());
    KvBatch batch;
    extent = EncodeRunExtent(*writer.Finish(&batch));
    ASSERT_TRUE(kv->Write(&batch, false).ok());
    env.RunUntilIdle();
  }
  void Delete(RunId id) {  // As a merge does that replaces it.
    KvBatch batch;
    batch.Delete(RunKey(kSpace, id));
    batch.Put(OldRunKey(kGroup, kSpace, id), extent);
    ASSERT_TRUE(kv->Write(&batch, false).ok());
    Sweeper sweeper(*kv, kGroup);
    sweeper.AddRun(kSpace, id);
    env.RunUntilIdle();
  }
  uint64_t BytesOf(RunId id) const {
    return kv->ApproximateBytes(RunPrefix(kBlockKind, kSpace, id),
                                RunPrefix(kBlockKind, kSpace, id + 1));
  }
  size_t BlocksOf(RunId id) const {
    const std::string prefix = RunPrefix(kBlockKind, kSpace, id);
    size_t count = 0;
    const auto it = kv->NewIterator();
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) ++count;
    return count;
  }

  MemoryEnv env;
  std::string extent;
  std::unique_ptr<KvStore> kv;
};

TEST_F(ReclaimerTest, WhatDeletedRunsTookComesBackAndOthersStay) {
  for (const RunId id : {4, 5, 6, 7}) WriteRun(id);
  const uint64_t before = env.memory_disk().total_bytes();
  for (const RunId id : {4, 6, 7}) Delete(id);
  ASSERT_GT(env.memory_disk().total_bytes(), before * 9 / 10) << "it would be needless";
  Reclaimer reclaimer(*kv);
  reclaimer.Look();
  env.RunUntilIdle();
  EXPECT_LT(env.memory_disk().total_bytes(), before * 3 / 10);
  EXPECT_LT(reclaimer.dead_bytes(), before / 20);
  EXPECT_EQ(BlocksOf(5), (kRows + 511) / 512);
}

TEST_F(ReclaimerTest, WaitsForWhoStillReadsIt) {
  for (const RunId id : {4, 5}) WriteRun(id);
  const uint64_t one = BytesOf(4);
  auto reader = kv->Snapshot();
  Delete(4);
  Reclaimer reclaimer(*kv);
  reclaimer.Look();
  env.RunUntilIdle();
  EXPECT_GT(BytesOf(4), one * 9 / 10);
  reader = nullptr;
  env.RunUntilIdle();
  EXPECT_LT(BytesOf(4), one / 5);
}

TEST_F(ReclaimerTest, ReclaimersOfSeveralGroupsAllSurviveAWaitForTheSameReader) {
  for (const RunId id : {4, 5}) WriteRun(id);
  const uint64_t one = BytesOf(5);
  auto reader = kv->Snapshot();
  Delete(4);
  Reclaimer first(*kv), second(*kv);
  for (Reclaimer* reclaimer : {&first, &second}) {
    reclaimer->Look();
    env.RunUntilIdle();
  }
  reader = nullptr;
  env.RunUntilIdle();
  Delete(5);
  first.Look();
  env.RunUntilIdle();
  EXPECT_LT(BytesOf(5), one / 5);
}

// LevelDB has merged the deletions with what they delete while somebody still read that: no level
// above covers it any more.
TEST_F(ReclaimerTest, FindsWhatAnEarlierProcessLeft) {
  WriteRun(4);
  const uint64_t one = BytesOf(4);
  {
    const auto reader = kv->Snapshot();
    Delete(4);
    Reclaimer reclaimer(*kv);
    KvBatch marks;
    KvStore::MarkForMerge(RunPrefix(kBlockKind, kSpace, 4), &marks);
    ASSERT_TRUE(kv->Write(&marks, false).ok());
    ASSERT_TRUE(*kv->BeginFlush());
    env.RunUntilIdle();
    while (kv->AskForMerge(RunPrefix(kBlockKind, kSpace, 4))) env.RunUntilIdle();
  }
  Open();
  ASSERT_GT(BytesOf(4), one / 2);
  Reclaimer reclaimer(*kv);
  reclaimer.Look();
  env.RunUntilIdle();
  EXPECT_LT(BytesOf(4), one / 5);
}

// Little is left where it is: a merge would write more than it gives back.
TEST_F(ReclaimerTest, LeavesALittle) {
  WriteRun(4, 3 * kRows);
  WriteRun(6, kRows);
  WriteRun(5, kRows / 10);
  const uint64_t one = BytesOf(5);
  Delete(5);
  Reclaimer reclaimer(*kv);
  reclaimer.Look();
  env.RunUntilIdle();
  EXPECT_GT(BytesOf(5), one * 9 / 10);
  EXPECT_GT(reclaimer.dead_bytes(), one * 9 / 10);
}

TEST_F(ReclaimerTest, AnIdleStoreDropsOverwrittenTermsAndItsLog) {
  Reclaimer reclaimer(*kv);
  reclaimer.Look();
  env.RunUntilIdle();
  Random random(1, "terms");
  const auto write_terms = [&](size_t words) {
    for (uint64_t block = 0; block < 2000; ++block) {
      std::string value;
      for (size_t i = 0; i < words; ++i) PutFixed<uint64_t>(&value, random.Next());
      KvBatch batch;
      batch.Put(PackedTermsKey(block), value);
      ASSERT_TRUE(kv->Write(&batch, false).ok());
    }
    env.RunUntilIdle();
  };
  write_terms(128);
  const uint64_t before = env.memory_disk().total_bytes();
  write_terms(1);
  EXPECT_LT(env.memory_disk().total_bytes(), before / 20);
  EXPECT_EQ(kv->unflushed_bytes(), 0u);
}

}  // namespace
}  // namespace quadraft::store
