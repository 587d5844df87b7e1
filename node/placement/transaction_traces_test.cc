#include "node/placement/transaction_traces.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "core/txn/clear.h"
#include "core/txn/session.h"
#include "core/txn/transaction_table.h"
#include "node/txn/key_entries.h"

namespace quadraft::node {
namespace {

using enum txn::TransactionStatus;

// Three shards take part in one transaction. The first is the anchor, and is being recovered.
class TransactionTracesTest : public testing::Test {
 protected:
  static constexpr Timestamp kCommitAt{20};

  void Judge(std::array<txn::TransactionStatus, 3> statuses) {
    TransactionTraces sent, received;
    placement::Directory directory;
    for (size_t i = 0; i < statuses.size(); ++i) {
      const BucketRange buckets = head_.participants[i];
      directory.shards.push_back({.id = ShardId(i + 1), .buckets = buckets});
      TraceOf(head_, &sent).Note(buckets.begin, {statuses.at(i), kCommitAt});
    }
    EncodedTraces encoded;
    ASSERT_TRUE(EncodeTraces(sent, &encoded));
    ASSERT_TRUE(MergeTraces(encoded, &received).ok());
    report_.Clear();
    JudgeTraces(received, directory.shards.front(), directory, &report_);
  }

  // Returns the shards with and without the transaction, as in "23/1", or "whole".
  std::string Parts() const {
    if (report_.torn().empty()) return "whole";
    std::string present, missing;
    for (const uint64_t shard : report_.torn(0).present()) StrAppend(&present, shard);
    for (const uint64_t shard : report_.torn(0).missing()) StrAppend(&missing, shard);
    return StrCat(present, "/", missing);
  }

  // Returns what the endings make of the transaction in a shard that knows nothing of it.
  txn::TransactionStatus AfterEndings() const {
    txn::TransactionTable table;
    for (const std::string& ending : report_.endings())
      table.Apply(*txn::DecodeTransactionEntry(ending));
    return table.Find(head_.id).status;
  }

  const txn::TransactionHead head_{.id = {Timestamp(10), Timestamp(10), 1, 1},
                                   .mode = txn::CommitMode::kParallel,
                                   .anchor = {0, 10},
                                   .participants = {{0, 10}, {10, 20}, {20, kShardBucketCount}}};
  proto::RecoveryReport report_;
};

TEST_F(TransactionTracesTest, LostAnchorLetsThePreparedPartFollowTheCommittedOne) {
  Judge({kUnknown, kCommitted, kPrepared});
  EXPECT_EQ(Parts(), "23/1");
  EXPECT_EQ(AfterEndings(), kCommitted);
  Judge({kUnknown, kCommitted, kCommitted});
  EXPECT_EQ(AfterEndings(), kRefused);
}

TEST_F(TransactionTracesTest, AbridgedHeadsTogetherReplaceThatOfTheLostAnchor) {
  TransactionTraces traces;
  placement::Directory directory;
  directory.shards.push_back({.id = ShardId(1), .buckets = head_.anchor});
  for (const size_t i : {1, 2}) {
    const BucketRange own = head_.participants[i];
    directory.shards.push_back({.id = ShardId(i + 1), .buckets = own});
    const txn::TransactionHead head{.id = head_.id,
                                    .anchor = head_.anchor,
                                    .participants = {head_.anchor, own},
                                    .abridged = true};
    EXPECT_EQ(txn::HeadOfPrepare(EncodeHead(head)), head);
    TraceOf(head, &traces).Note(own.begin, {i == 1 ? kCommitted : kPrepared, kCommitAt});
  }
  JudgeTraces(traces, directory.shards.front(), directory, &report_);
  EXPECT_EQ(Parts(), "23/1");
  ASSERT_EQ(AfterEndings(), kCommitted);
  const txn::TransactionHead whole{
      .id = head_.id, .anchor = head_.anchor, .participants = head_.participants};
  EXPECT_EQ(txn::HeadOfPrepare(report_.endings(0)), whole);
}

TEST_F(TransactionTracesTest, CommitThatOnlyTheSurvivorHasIsTornToo) {
  Judge({kCommitted, kAborted, kRefused});
  EXPECT_EQ(Parts(), "1/23");
}

TEST_F(TransactionTracesTest, PrepareWhoseOutcomeIsForgottenIsNamedWithoutATimestamp) {
  Judge({kPrepared, kForgotten, kForgotten});
  ASSERT_EQ(Parts(), "23/1");
  EXPECT_EQ(report_.torn(0).committed_at(), 0u);
  Judge({kPrepared, kForgotten, kAborted});
  EXPECT_EQ(Parts(), "whole");
}

TEST_F(TransactionTracesTest, UndecidedTransactionIsOpenAndLeftToOrdinaryRecovery) {
  Judge({kUnknown, kPrepared, kPrepared});
  EXPECT_EQ(Parts(), "whole");
  EXPECT_EQ(report_.open_size(), 1);
  EXPECT_TRUE(report_.endings().empty());
}

TEST_F(TransactionTracesTest, EmptiedGraphsAndSessionsAreNamedBesideSubjects) {
  const auto named_by = [](const txn::Prepare& prepare) {
    std::vector<std::string> subjects;
    AddSubjectsOf(prepare, &subjects);
    return subjects;
  };
  using Names = std::vector<std::string>;
  const rdf::Term graph = rdf::Term::Iri("urn:g"), subject = rdf::Term::Iri("urn:s");
  const std::string writes = txn::EncodeWriteSet({.inserts = {{subject, graph, graph, graph}}});
  EXPECT_EQ(named_by({.writes = writes}), Names{"<urn:s>"});
  EXPECT_EQ(named_by({.writes = txn::EncodeClear({.graph = graph}, writes)}),
            Names({"CLEAR(<urn:g>)", "<urn:s>"}));
  EXPECT_EQ(named_by({.writes = txn::EncodeClear({.target = txn::GraphClear::Target::kAll}, "")}),
            Names{"CLEAR(ALL)"});
  const rdf::Quad entry{rdf::Term::Blank("k1"), graph, graph, GraphOfKeyBuild("1")};
  EXPECT_EQ(named_by({.writes = txn::EncodeWriteSet({.inserts = {entry, KeyFence()}})}),
            Names{"KEY-INDEX"});
  const rdf::Quad progress{subject, graph, graph, rdf::InternalGraph("batched")};
  EXPECT_EQ(named_by({.writes = txn::EncodeWriteSet({.inserts = {progress}})}),
            Names{"INTERNAL(batched)"});
  const std::string session = txn::EncodeSessionCommand(
      {.kind = txn::SessionCommand::Kind::kUpdate, .session = {LogIndex(17), 1}, .sequence = 4});
  EXPECT_EQ(named_by({.session = session}), Names{"SESSION(17-0000000000000001,4)"});
  EXPECT_EQ(named_by({}), Names());
}

TEST_F(TransactionTracesTest, MalformedTracesAreRefused) {
  const std::string head = EncodeHead(head_);
  EncodedTraces encoded;
  proto::TransactionTrace& trace = *encoded.Add();
  TransactionTraces traces;
  // The rest of the prepare follows the head, and is not needed.
  for (size_t size = 0; size < head.size() / 2; ++size) {
    trace.set_head(head.substr(0, size));
    EXPECT_TRUE(absl::IsInvalidArgument(MergeTraces(encoded, &traces))) << size;
  }
  trace.set_head(head);
  trace.add_facts()->set_status(6);
  EXPECT_TRUE(absl::IsInvalidArgument(MergeTraces(encoded, &traces)));
}

}  // namespace
}  // namespace quadraft::node
