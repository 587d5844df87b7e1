#include "store/kv/table_merger.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

#include "core/env/random.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

class TableMergerTest : public testing::Test {
 protected:
  void SetUp() override { Open(); }
  void Open() {
    kv_ = nullptr;
    // Without compression, a search of the files finds every text.
    kv_ = *KvStore::Open(
        env_, "state",
        {.write_buffer_bytes = 128u << 10, .table_bytes = 1u << 20, .compress = false});
  }
  void Put(const std::string& key, const std::string& value) {
    KvBatch batch;
    batch.Put(key, value);
    ASSERT_EQ(kv_->Write(&batch, false), OkStatus());
    expected_[key] = value;
  }
  void Delete(const std::string& key) {
    KvBatch batch;
    batch.Delete(key);
    ASSERT_EQ(kv_->Write(&batch, false), OkStatus());
    expected_.erase(key);
  }
  void Flush() {
    env_.RunUntilIdle();
    ASSERT_TRUE(*kv_->BeginFlush());
    env_.RunUntilIdle();
  }
  static std::string Filled(std::string text) { return text.append(700, '.'); }
  bool FilesHold(std::string_view text) {
    const std::vector<std::string> names = *env_.disk().List("state");
    for (const std::string& name : names) {
      const std::string& bytes = *env_.memory_disk().MutableBytes("state/" + name);
      if (bytes.find(text) != std::string::npos) return true;
    }
    return false;
  }
  void ExpectContents() {
    std::map<std::string, std::string> found;
    const auto it = kv_->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) found.emplace(it->key(), it->value());
    EXPECT_EQ(it->status(), OkStatus());
    EXPECT_TRUE(found == expected_) << found.size() << " keys, expected " << expected_.size();
  }
  void Begin(TableMerger& merger) {
    result_.reset();
    merger.RewriteAll([this](Status status) { result_ = std::move(status); });
  }
  void RewriteAll() {
    TableMerger merger(*kv_);
    Begin(merger);
    env_.RunUntilIdle();
    EXPECT_EQ(result_, OkStatus());
  }

  MemoryEnv env_;
  std::unique_ptr<KvStore> kv_;
  std::map<std::string, std::string> expected_;
  std::optional<Status> result_;
};

TEST_F(TableMergerTest, RemovesDeadValuesFromAllLevelsWhileWritesGoOn) {
  constexpr uint64_t kKeys = 18'000;  // These fill more than LevelDB's first level.
  Random random(1, "keys");
  for (uint64_t i = 0; i < kKeys; ++i) {
    Put(StrCat("k", 100'000 + i), Filled(i % 50 == 0 ? "secret" : "kept"));
    if (i % 200 == 0) env_.RunUntilIdle();
  }
  for (uint64_t i = 0; i < kKeys; i += 50) {
    const std::string key = StrCat("k", 100'000 + i);
    random.OneIn(2) ? Delete(key) : Put(key, "overwritten");
  }
  Flush();
  ASSERT_TRUE(FilesHold("secret"));
  TableMerger merger(*kv_);
  Begin(merger);
  while (!result_ && env_.RunOne()) Put(StrCat("k", 100'000 + random.Below(kKeys)), Filled("new"));
  EXPECT_EQ(result_, OkStatus());
  EXPECT_FALSE(FilesHold("secret"));
  ExpectContents();
  Open();
  ExpectContents();
}

TEST_F(TableMergerTest, MergesTablesThatHoldOneKey) {
  Put("k", "secret");
  Flush();
  Delete("k");
  Flush();
  RewriteAll();
  EXPECT_FALSE(FilesHold("secret"));
  EXPECT_TRUE(kv_->tables()->tables.empty());
}

TEST_F(TableMergerTest, RewritesALowestTableThatHoldsBothVersions) {
  Put("k", "secret");
  Put("k", "public");
  Flush();
  ASSERT_EQ(kv_->tables()->tables.size(), 1u);
  ASSERT_TRUE(FilesHold("secret"));
  RewriteAll();
  EXPECT_FALSE(FilesHold("secret"));
  ExpectContents();
}

TEST_F(TableMergerTest, WaitsForOlderSnapshotsOnly) {
  Put("k", "secret");
  auto older = kv_->Snapshot();
  Delete("k");
  TableMerger merger(*kv_);
  Begin(merger);
  env_.RunUntilIdle();
  EXPECT_EQ(result_, std::nullopt);
  std::string value;
  EXPECT_TRUE(*older->Get("k", &value));
  const auto newer = kv_->Snapshot();
  older = nullptr;
  env_.RunUntilIdle();
  EXPECT_EQ(result_, OkStatus());
  EXPECT_FALSE(FilesHold("secret"));
}

TEST_F(TableMergerTest, FailsWhileAnIteratorKeepsAReplacedFile) {
  Put("k", "secret");
  Flush();
  auto reader = kv_->NewIterator();
  Delete("k");
  TableMerger merger(*kv_);
  Begin(merger);
  env_.RunUntilIdle();
  EXPECT_TRUE(absl::IsUnavailable(result_.value_or(OkStatus())));
  EXPECT_TRUE(FilesHold("secret"));
  reader = nullptr;
  RewriteAll();
  EXPECT_FALSE(FilesHold("secret"));
}

TEST_F(TableMergerTest, ScrubsAManifestOfSeveralBlocksThatLevelDbThenAppendsTo) {
  for (int i = 0; i < 20; ++i) {
    const std::string key = StrCat("account/secret", i, std::string(1000, 'x'));
    Put(key, "");
    Flush();
    Delete(key);
  }
  Put("kept", "before");
  ASSERT_GT(kv_->tables()->manifest_bytes, 32'768u);
  RewriteAll();
  EXPECT_FALSE(FilesHold("secret"));
  for (int i = 0; i < 20; ++i) {
    Put(StrCat("later", i, std::string(1000, 'x')), "after");
    Flush();
  }
  Open();
  ExpectContents();
}

TEST_F(TableMergerTest, MergesOnlyTheTablesInItsRanges) {
  for (const std::string key : {"a", "z"}) {
    Put(key, "old " + key);
    Flush();
    Put(key, "new");
    Flush();
  }
  TableMerger merger(*kv_);
  merger.Merge({{"y", "zz"}}, [this](Status status) { result_ = std::move(status); });
  env_.RunUntilIdle();
  EXPECT_EQ(result_, OkStatus());
  EXPECT_TRUE(FilesHold("old a"));
  EXPECT_FALSE(FilesHold("old z"));
  ExpectContents();
}

TEST(TableMergerCrashTest, AFailureAtAnyCallAndACrashLoseNothing) {
  for (uint64_t at = 1;; ++at) {
    SCOPED_TRACE(StrCat("call ", at));
    MemoryEnv env(at);
    auto kv = *KvStore::Open(env, "state", KvOptions::Small());
    for (const std::string_view value : {"first", "second"}) {
      KvBatch batch;
      batch.Put("k", value);
      ASSERT_EQ(kv->Write(&batch, true), OkStatus());
    }
    env.memory_disk().FailFrom(at);
    std::optional<Status> result;
    {
      TableMerger merger(*kv);
      merger.RewriteAll([&](Status status) { result = std::move(status); });
      env.RunUntilIdle();
    }
    ASSERT_TRUE(result.has_value());
    const bool failed = env.memory_disk().fault_hit();
    kv = nullptr;
    Random random(at, "crash");
    env.Crash(random);
    env.memory_disk().ClearFault();
    const auto again = KvStore::Open(env, "state", KvOptions::Small());
    ASSERT_EQ(again.status(), OkStatus());
    std::string value;
    ASSERT_TRUE(*(*again)->Get("k", &value));
    EXPECT_EQ(value, "second");
    EXPECT_EQ(result == OkStatus(), !failed);
    if (!failed) break;
  }
}

}  // namespace
}  // namespace quadraft::store
