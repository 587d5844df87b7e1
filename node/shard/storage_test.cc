// What a node's folder is worth when a part of it is lost: the state and the log must fit together.
#include "node/shard/storage.h"

#include <gtest/gtest.h>

#include "core/env/replace_file.h"
#include "core/replica/codec.h"
#include "core/txn/write_set.h"
#include "node/shard/format_guard.h"
#include "store/testing/memory_env.h"

namespace quadraft::node {
namespace {

constexpr GroupId kGroup{1};

class StorageTest : public testing::Test {
 protected:
  void Open(uint32_t shards = 0) {
    storage_.reset();
    auto storage = Storage::Open(env_, {.id = NodeId{1},
                                        .shards = shards,
                                        .voters = {NodeId{1}, NodeId{2}, NodeId{3}},
                                        .log = {},
                                        .kv = {},
                                        .state = {}});
    ASSERT_TRUE(storage.ok()) << ToString(storage.status());
    storage_ = *std::move(storage);
  }
  // Into the log, if it is to be there, and the state; durable in both.
  void Do(raft::EntryKind kind, std::string payload, bool in_log) {
    raft::Entry entry{.term = RaftTerm{1},
                      .index = storage_->state(kGroup).applied_index().Next(),
                      .kind = kind,
                      .payload = std::make_shared<const std::string>(std::move(payload))};
    if (in_log) {
      ASSERT_TRUE(storage_->log().Append(kGroup, {&entry, 1}).ok());
      bool synced = false;
      storage_->log().Sync([&](const Status& status) { synced = status.ok(); });
      env_.RunUntilIdle();
      ASSERT_TRUE(synced);
    }
    if (kind == raft::EntryKind::kPiece) entry.payload = nullptr;  // The replica keeps them.
    ASSERT_TRUE(storage_->state(kGroup).Apply({&entry, 1}).ok());
    ASSERT_TRUE(storage_->state(kGroup).MakeDurable(entry.index).ok());
  }
  void Write(const std::string& value, bool in_log) {
    const rdf::Quad quad{rdf::Term::Iri("s:1"), rdf::Term::Iri("p:1"), rdf::Term::Literal(value),
                         rdf::Term::DefaultGraph()};
    Do(raft::EntryKind::kNormal, txn::EncodeWriteSet({.deletes = {}, .inserts = {quad}}), in_log);
  }

  store::MemoryEnv env_;
  std::unique_ptr<Storage> storage_;
};

TEST_F(StorageTest, AStateMayBeAheadOfItsLog) {
  Open();
  Write("one", true);
  Write("two", false);
  Open();
  EXPECT_EQ(storage_->state(kGroup).quad_count(), 2u);
}

// The state does not have them, and the rest is to come.
TEST_F(StorageTest, PiecesOfAProposalThatTheLogHasLost) {
  Open();
  Write("one", true);
  Do(raft::EntryKind::kPiece, "the first half", true);
  Write("passes it", true);
  Open();
  EXPECT_EQ(storage_->state(kGroup).applied_index(), LogIndex{3});
  EXPECT_EQ(storage_->state(kGroup).open_pieces(), LogIndex{2});
  Write("is lost", false);
  Open();
  EXPECT_EQ(storage_->state(kGroup).applied_index(), LogIndex{});
  EXPECT_NE(env_.lines().back().find("begins at 2"), std::string::npos) << env_.lines().back();
}

TEST_F(StorageTest, PiecesOfAProposalThatIsOverAreNotMissed) {
  Open();
  Do(raft::EntryKind::kPiece, "the first half", true);
  Do(raft::EntryKind::kLastPiece, txn::EncodeWriteSet({}), true);
  Write("one", false);
  Open();
  EXPECT_EQ(storage_->state(kGroup).quad_count(), 1u);
}

// tools/e2e/older_programs_test.sh shows that the released programs stop at this file's folder.
TEST_F(StorageTest, DenseFolderAlwaysHasItsGuard) {
  const std::string guard = "state/DO-NOT-REMOVE-this-data-needs-a-newer-quadraft.copy/dense";
  Disk& disk = env_.disk();
  Open();
  Write("one", true);
  EXPECT_TRUE(disk.Exists(guard));
  for (const bool loses_mark : {false, true}) {
    ASSERT_TRUE(disk.Remove(guard).ok());
    if (loses_mark) {
      ASSERT_TRUE(disk.Remove(kDenseFile).ok());
    }
    Open();
    EXPECT_TRUE(storage_->is_dense());
    EXPECT_TRUE(disk.Exists(guard)) << loses_mark;
  }
}

TEST_F(StorageTest, FolderOfNewerFormatsIsRefused) {
  Open();
  Write("one", true);
  ASSERT_EQ(GuardFormats(env_.disk(), replica::kWireVersion), OkStatus());
  Open();
  EXPECT_EQ(storage_->state(kGroup).quad_count(), 1u);
  ASSERT_EQ(GuardFormats(env_.disk(), replica::kWireVersion + 1), OkStatus());
  const Status opened = Storage::Open(env_, {.id = NodeId{1}, .voters = {NodeId{1}}}).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(opened));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "start the newer program again", ToString(opened));
}

TEST_F(StorageTest, ElasticMarkWithTheContentOfAnotherFileIsDamage) {
  ASSERT_TRUE(WriteNumberFile(env_.disk(), kElasticFile, kShardsOfElasticFolder).ok());
  const Status opened = Storage::Open(env_, {.id = NodeId{1}, .voters = {NodeId{1}}}).status();
  EXPECT_TRUE(absl::IsDataLoss(opened)) << ToString(opened);
}

TEST_F(StorageTest, DenseMarkDoesNotPassForANumberOfShards) {
  Open(3);
  ASSERT_TRUE(env_.disk().Rename(std::string(kDenseFile), std::string(kShardsFile)).ok());
  Open(3);
  EXPECT_EQ(storage_->shards().size(), 3u);
}

// The others have it.
TEST_F(StorageTest, ADamagedMapOfTheShards) {
  Open(3);
  ASSERT_TRUE(ReplaceFile(env_.disk(), "log", "log/meta", "not a map").ok());
  Open();
  EXPECT_EQ(storage_->shards().size(), 3u);
  Open();
}

}  // namespace
}  // namespace quadraft::node
