#include "store/kv/run_table.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/kv/run_table_testing.h"

namespace quadraft::store {
namespace {

class RunTableTest : public testing::Test, public RunTableStore {
 protected:
  void SetUp() override { ASSERT_EQ(Open(), OkStatus()); }

  StatusOr<uint64_t> VerifyInSlices() const {
    uint64_t bytes = 0;
    std::string from;
    do {
      QR_ASSIGN_OR_RETURN(const uint64_t more, kv->Verify(&from, 7 * kBlockBytes));
      bytes += more;
    } while (!from.empty());
    return bytes;
  }
};

TEST_F(RunTableTest, TheValuesComeWithTheBatchAndOutlastARestart) {
  KvBatch batch;
  batch.AddRunTable(Fill(2));
  EXPECT_FALSE(*Has(2));
  ASSERT_EQ(kv->Write(&batch, /*sync=*/false), OkStatus());
  ASSERT_EQ(Add(1), OkStatus());
  ASSERT_EQ(Open(), OkStatus());
  EXPECT_TRUE(*Has(1));
  EXPECT_TRUE(*Has(2));
  std::string value;
  EXPECT_TRUE(*kv->Get(FilterPieceKey(kSpace, 2, 0), &value));
  EXPECT_EQ(value, "filter");
  EXPECT_FALSE(*kv->Get(KeyOf(2, kBlocks), &value));
  EXPECT_FALSE(*kv->Get(FilterPieceKey(kSpace, 2, 1), &value));
}

TEST_F(RunTableTest, EachByteIsWrittenOnce) {
  const uint64_t before = env.memory_disk().total_bytes();
  ASSERT_EQ(Add(1), OkStatus());
  EXPECT_EQ(Files(), (std::vector<std::string>{"3-1-0.run", "3-1-1.run", "3-1-2.run"}));
  EXPECT_LT(env.memory_disk().total_bytes() - before, kBlocks * kBlockBytes * 21 / 20);
  EXPECT_LT(kv->unflushed_bytes(), 10 * kBlockBytes);
}

TEST_F(RunTableTest, OnlyAStoreThatHasATableNeedsNoPermission) {
  kv.reset();
  kv = *KvStore::Open(env, "state", KvOptions::Small());
  EXPECT_EQ(kv->NewRunTable(kSpace, 1), nullptr);
  kv->AllowRunTables();
  ASSERT_EQ(Add(1), OkStatus());
  kv.reset();
  kv = *KvStore::Open(env, "state", KvOptions::Small());
  EXPECT_NE(kv->NewRunTable(kSpace, 2), nullptr);
}

TEST_F(RunTableTest, ASnapshotKeepsReadingARemovedTable) {
  ASSERT_EQ(Add(1), OkStatus());
  const auto snapshot = kv->Snapshot();
  ASSERT_EQ(Remove(1), OkStatus());
  env.RunUntilIdle();
  EXPECT_TRUE(Files().empty());
  EXPECT_FALSE(*Has(1));
  std::string value;
  EXPECT_TRUE(*snapshot->Get(KeyOf(1, 99), &value));
  EXPECT_EQ(value, ValueOf(1, 99));
  const auto it = snapshot->NewBlockIterator(KeyOf(1, 5));
  it->Seek(KeyOf(1, 5));
  it->Next();
  ASSERT_TRUE(it->Valid());
  EXPECT_EQ(it->value(), ValueOf(1, 6));
}

TEST_F(RunTableTest, AnAbandonedWriterLeavesNoFile) {
  std::shared_ptr<RunTableWriter> table = Fill(1);
  EXPECT_FALSE(Files().empty());
  table.reset();
  EXPECT_TRUE(Files().empty());
}

TEST_F(RunTableTest, OpeningRemovesTheFilesThatNoListNames) {
  ASSERT_EQ(Add(1), OkStatus());
  const std::vector<std::string> listed = Files();
  for (const char* path : {"state/3-1-3.run", "state/3-2-0.run"})
    ASSERT_TRUE(env.disk().Open(path, OpenMode::kCreate).ok());
  ASSERT_EQ(Open(), OkStatus());
  EXPECT_EQ(Files(), listed);
}

TEST_F(RunTableTest, AMissingOrShortFileIsDataLoss) {
  ASSERT_EQ(Add(1), OkStatus());
  kv.reset();
  ASSERT_EQ(env.disk().Truncate("state/3-1-1.run", kBlockBytes), OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(Open()));
  ASSERT_EQ(env.disk().Remove("state/3-1-1.run"), OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(Open()));
  EXPECT_EQ(Files().size(), 2u) << "a store that does not open removes nothing";
}

TEST_F(RunTableTest, VerifyReadsEveryValueOnceAndFindsDamage) {
  KvBatch others;
  for (const std::string& key : {std::string("a"), KeyOf(2, 0), std::string("z")})
    others.Put(key, std::string(kBlockBytes, 'v'));
  ASSERT_EQ(kv->Write(&others, /*sync=*/false), OkStatus());
  ASSERT_EQ(Add(1), OkStatus());
  ASSERT_EQ(Add(3), OkStatus());
  const uint64_t value_bytes = (2 * kBlocks + 3) * kBlockBytes;
  const uint64_t key_bytes = KeyOf(1, 0).size() * kBlocks * 2;
  EXPECT_NEAR(*VerifyInSlices(), value_bytes + key_bytes, 0.5 * kBlockBytes);

  (*env.memory_disk().MutableBytes("state/3-3-2.run"))[kBlockBytes] ^= 1;
  EXPECT_TRUE(absl::IsDataLoss(VerifyInSlices().status()));
  EXPECT_TRUE(absl::IsDataLoss(Has(3).status()));
}

TEST_F(RunTableTest, SizesOfKeyRangesIncludeTheTables) {
  ASSERT_EQ(Add(1), OkStatus());
  ASSERT_EQ(Add(2), OkStatus());
  constexpr uint64_t kBytes = kBlocks * kBlockBytes, kError = kBytes / 10;
  EXPECT_NEAR(kv->stats().size_bytes, 2 * kBytes, kError);
  EXPECT_NEAR(kv->ApproximateBytes(RunTableKey(kSpace, 2), RunTableKey(kSpace, 3)), kBytes, kError);
  EXPECT_NEAR(kv->ApproximateBytes({}, KeyOf(1, kBlocks / 2)), 0.5 * kBytes, kError);
  EXPECT_EQ(kv->ApproximateBytes(RunTableKey(kSpace, 3), "\xff"), 0u);
}

// The table merger rewrites the keys that it finds in LevelDB's tables, even deleted ones.
TEST_F(RunTableTest, RewritingAKeyCopiesNoBlockIntoLevelDb) {
  ASSERT_EQ(Add(1), OkStatus());
  ASSERT_EQ(kv->Rewrite(KeyOf(1, 0)), OkStatus());
  ASSERT_EQ(kv->Rewrite(RunTableKey(kSpace, 1)), OkStatus());
  EXPECT_TRUE(*Has(1));
  ASSERT_EQ(Remove(1), OkStatus());
  EXPECT_FALSE(Has(1).value_or(true));
}

TEST_F(RunTableTest, PrefetchReadsNothing) {
  ASSERT_EQ(Add(1), OkStatus());
  const std::string keys[] = {KeyOf(1, 7), KeyOf(1, kBlocks), FilterPieceKey(kSpace, 1, 9)};
  env.memory_disk().ClearFault();
  kv->Snapshot()->Prefetch(keys);
  EXPECT_EQ(env.memory_disk().calls(), 0u);
}

// The disk fails from each of its calls on in turn, and then loses power.
TEST(RunTableCrashTest, EveryCrashLeavesATableWholeOrWithoutFiles) {
  for (uint64_t call = 1;; ++call) {
    RunTableStore store(call);
    ASSERT_EQ(store.Open(), OkStatus());
    store.env.memory_disk().FailFrom(call);
    const bool done = store.Add(1).ok() && store.Add(2).ok() && store.Remove(1).ok();
    store.CutPower();
    ASSERT_EQ(store.Open(), OkStatus()) << call;
    const StatusOr<bool> first = store.Has(1), second = store.Has(2);
    ASSERT_TRUE(first.ok() && second.ok()) << call;
    EXPECT_EQ(store.Files().size(), (*first ? 3u : 0u) + (*second ? 3u : 0u)) << call;
    if (!done) continue;
    EXPECT_TRUE(!*first && *second);
    return;
  }
}

}  // namespace
}  // namespace quadraft::store
