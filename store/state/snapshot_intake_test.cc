// Tests snapshots that are large enough for the receiver to gather their chunks for its workers.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/txn/write_set_builder.h"
#include "store/state/replica_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kIntakeQuads = 4 * kBulkRunRows, kQuadsOfChunk = kBulkRunRows / 4;

// The objects recur in all chunks, so a batch needs the terms that the ones before it have added.
std::vector<Quad> LinkedQuads(uint64_t first, uint64_t count) {
  std::vector<Quad> quads = NumberedQuads(first, count);
  for (uint64_t i = 0; i < count; ++i)
    quads[i].object = NumberedQuad((first + i) * 7919 % kIntakeQuads).subject;
  return quads;
}

struct SnapshotIntakeTest : testing::Test {
  void SetUp() override {
    // With the machine's tiny cache, nearly every term would cost a block of the index.
    receiver.Stop();
    receiver.kv = *KvStore::Open(receiver.env, "state", KvOptions());
    receiver.kv->AllowRunTables();
    receiver.state = *GraphState::Open(*receiver.kv, kGroup, receiver.options);
    receiver.state->AllowTimestampedSnapshots(true);
    writer = *receiver.state->BeginSnapshot(LogIndex{9}, RaftTerm{1}, {});
    ASSERT_TRUE(writer->AddChunk(EncodeSnapshotChunk({number++, SnapshotStart{NoBase()}})).ok());
  }

  Status Send(const std::string& writes) {
    ++through;
    return writer->AddChunk(
        EncodeQuadChunk({.number = number++, .through = through, .writes = writes}));
  }

  // The workers get `events` turns after each chunk.
  Status SendQuads(uint64_t first, uint64_t end, int events = 0) {
    for (; first < end; first += kQuadsOfChunk) {
      const txn::WriteSet writes{.inserts = LinkedQuads(first, kQuadsOfChunk)};
      QR_RETURN_IF_ERROR(Send(txn::EncodeWriteSet(writes)));
      for (int i = 0; i < events; ++i) receiver.env.RunOne();
    }
    return OkStatus();
  }

  Status Finish() {
    SnapshotEnd end{.index = LogIndex{9}, .term = RaftTerm{1}, .quad_count = kIntakeQuads};
    for (const Quad& quad : LinkedQuads(0, kIntakeQuads))
      end.digest.Add(rdf::QuadFingerprint(quad));
    QR_RETURN_IF_ERROR(writer->AddChunk(EncodeSnapshotChunk({number++, end})));
    QR_RETURN_IF_ERROR(writer->Commit());
    return receiver.state->CheckConsistency();
  }

  TestMachine receiver{GraphState::Options()};
  std::unique_ptr<replica::SnapshotWriter> writer;
  uint64_t number = 0;
  Place through = 0;
};

TEST_F(SnapshotIntakeTest, QuadsThatALaterBatchRepeatsCountOnce) {
  ASSERT_TRUE(SendQuads(0, 2 * kBulkRunRows, /*events=*/3).ok());
  // The first of these batches is searched before the quads that it repeats are written.
  ASSERT_TRUE(SendQuads(kBulkRunRows, 3 * kBulkRunRows).ok());
  ASSERT_TRUE(SendQuads(3 * kBulkRunRows - kQuadsOfChunk, kIntakeQuads, /*events=*/500).ok());
  const Status finished = Finish();
  EXPECT_TRUE(finished.ok()) << ToString(finished);
}

TEST_F(SnapshotIntakeTest, BrokenStreamKeepsTheChunksThatWereUnderWay) {
  ASSERT_TRUE(SendQuads(0, kIntakeQuads - kQuadsOfChunk).ok());
  writer.reset();
  const BaseParts base = *DecodeSnapshotBase(*receiver.state->SnapshotBase());
  ASSERT_EQ(base.back().from, through);
  writer = *receiver.state->BeginSnapshot(LogIndex{9}, RaftTerm{1}, {});
  number = 0;
  ASSERT_TRUE(writer->AddChunk(EncodeSnapshotChunk({number++, SnapshotStart{base}})).ok());
  ASSERT_TRUE(SendQuads(kIntakeQuads - kQuadsOfChunk, kIntakeQuads).ok());
  const Status finished = Finish();
  EXPECT_TRUE(finished.ok()) << ToString(finished);
}

TEST_F(SnapshotIntakeTest, MalformedTermOfAGatheredChunkFailsTheSnapshot) {
  ASSERT_TRUE(SendQuads(0, kBulkRunRows).ok());
  txn::WriteSetBuilder bad;
  const uint32_t term = bad.AddEncodedTerm("\x7f is no kind of term");
  bad.Insert({term, term, term, term});
  ASSERT_TRUE(Send(bad.Encode()).ok());
  const Status status = SendQuads(kBulkRunRows, kIntakeQuads, /*events=*/500);
  EXPECT_TRUE(absl::IsDataLoss(status)) << ToString(status);
  EXPECT_TRUE(absl::IsDataLoss(writer->Commit()));
  writer.reset();
  EXPECT_EQ(*DecodeSnapshotBase(*receiver.state->SnapshotBase()), NoBase());
}

TEST_F(SnapshotIntakeTest, JobsOfAReplacedStreamEndWithoutEffect) {
  ASSERT_TRUE(SendQuads(0, 3 * kBulkRunRows).ok());
  const auto other = *receiver.state->BeginSnapshot(LogIndex{10}, RaftTerm{1}, {});
  ASSERT_TRUE(other->AddChunk(EncodeSnapshotChunk({0, SnapshotStart{NoBase()}})).ok());
  for (int i = 0; i < 500; ++i) receiver.env.RunOne();
  EXPECT_TRUE(absl::IsAborted(SendQuads(3 * kBulkRunRows, kIntakeQuads)));
  const SnapshotEnd empty{.index = LogIndex{10}, .term = RaftTerm{1}};
  ASSERT_TRUE(other->AddChunk(EncodeSnapshotChunk({1, empty})).ok());
  ASSERT_TRUE(other->Commit().ok());
  EXPECT_TRUE(CheckedQuads(*receiver.state).empty());
}

}  // namespace
}  // namespace quadraft::store
