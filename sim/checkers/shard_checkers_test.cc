// What is known of a run with several shards, from logs that the test writes; and that each of its
// checkers can fail.
#include <map>
#include <memory>

#include "core/env/random.h"
#include "core/raft/raft.h"
#include "core/txn/stamp.h"
#include "core/txn/write_set.h"
#include "gtest/gtest.h"
#include "sim/checkers/invariants.h"
#include "sim/checkers/replica_checker.h"
#include "sim/checkers/shard_history.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kNode{1};
constexpr GroupId kFirst{1}, kSecond{3};
constexpr BucketRange kLower{0, kShardBucketCount / 2},
    kUpper{kShardBucketCount / 2, kShardBucketCount};

std::string Named(const Status& status) {
  if (status.ok()) return "nothing";
  const InvariantRow* row = FindInvariant(Message(status));
  return row == nullptr ? "no row: " + Message(status) : std::string(row->name);
}

rdf::Quad QuadOf(const std::string& value) {
  return {rdf::Term::Iri("s:1"), rdf::Term::Iri("p:1"), rdf::Term::Literal(value), {}};
}

std::string InsertOf(const std::string& value) {
  return txn::EncodeWriteSet({.deletes = {}, .inserts = {QuadOf(value)}});
}

EventRecord EventOf(NodeId node) {
  EventRecord event;
  event.node = node;
  return event;
}

class ShardHistoryTest : public testing::Test {
 protected:
  ShardHistoryTest()
      : history_([this](NodeId, GroupId group) { return rafts_[group].get(); }, {kFirst, kSecond}) {
  }

  // Committed at once.
  Status Log(GroupId group, std::string payload) {
    std::vector<raft::Entry>& entries = entries_[group];
    entries.push_back({.term = RaftTerm{1},
                       .index = LogIndex{entries.size() + 1},
                       .payload = std::make_shared<const std::string>(std::move(payload))});
    raft::Raft::Initial initial;
    initial.hard_state = {RaftTerm{1}, NodeId{}, entries.back().index};
    initial.entries = entries;
    rafts_[group] = std::make_unique<raft::Raft>(
        kNode, raft::Configuration(std::vector<NodeId>{kNode}), raft::Options{}, std::move(initial),
        MonotonicTime{}, &random_);
    return history_.AfterEvent(EventOf(kNode));
  }
  static txn::Prepare PrepareOf(txn::CommitMode mode, BucketRange range, uint64_t at) {
    txn::Prepare prepare;
    prepare.head = {{Timestamp{2}, Timestamp{2}, 1, 1}, mode, kLower, {kLower, kUpper}};
    prepare.range = range;
    prepare.timestamp = Timestamp{at};
    prepare.writes = InsertOf(range == kLower ? "lower" : "upper");
    EXPECT_TRUE(prepare.SetLocks().ok());
    return prepare;
  }
  Status Prepare(GroupId group, const txn::Prepare& prepare) {
    return Log(group, txn::EncodeTransactionEntry(prepare));
  }

  Random random_{7};
  std::map<GroupId, std::vector<raft::Entry>> entries_;
  std::map<GroupId, std::unique_ptr<raft::Raft>> rafts_;
  ShardHistory history_;
};

TEST_F(ShardHistoryTest, ATransactionIsThereWithItsLastPrepareAtTheHighestTimestamp) {
  ASSERT_TRUE(Log(kFirst, txn::EncodeStamped(Timestamp{9}, InsertOf("nine"))).ok());
  ASSERT_TRUE(Prepare(kFirst, PrepareOf(txn::CommitMode::kParallel, kLower, 5)).ok());
  EXPECT_EQ(history_.data().size(), 1u);
  ASSERT_TRUE(Prepare(kSecond, PrepareOf(txn::CommitMode::kParallel, kUpper, 7)).ok());
  EXPECT_EQ(history_.data().size(), 3u);
  // Below what was there before.
  const LogIndex version = history_.Before(history_.commit());
  EXPECT_EQ(history_.at(version).inserted.size(), 2u);
  EXPECT_EQ(history_.DataAt(version).size(), 2u);
  EXPECT_EQ(history_.Contradiction(7, 2, 0), "");
  EXPECT_NE(history_.Contradiction(7, 1, 0), "");
  EXPECT_NE(history_.Contradiction(8, 2, 0), "");
}

TEST_F(ShardHistoryTest, WithADecisionItIsThereWithThat) {
  const txn::Prepare lower = PrepareOf(txn::CommitMode::kByDecision, kLower, 5);
  ASSERT_TRUE(Prepare(kFirst, lower).ok());
  ASSERT_TRUE(Prepare(kSecond, PrepareOf(txn::CommitMode::kByDecision, kUpper, 7)).ok());
  EXPECT_EQ(history_.data().size(), 0u);
  const txn::Decide commit{lower.head.id, true, Timestamp{7}};
  EXPECT_EQ(Named(Log(kFirst, txn::EncodeTransactionEntry(commit))), "nothing");
  EXPECT_EQ(history_.data().size(), 2u);
}

TEST_F(ShardHistoryTest, ADecisionForAnotherTimestamp) {
  const txn::Prepare lower = PrepareOf(txn::CommitMode::kByDecision, kLower, 5);
  ASSERT_TRUE(Prepare(kFirst, lower).ok());
  ASSERT_TRUE(Prepare(kSecond, PrepareOf(txn::CommitMode::kByDecision, kUpper, 7)).ok());
  const txn::Decide commit{lower.head.id, true, Timestamp{8}};
  EXPECT_EQ(Named(Log(kFirst, txn::EncodeTransactionEntry(commit))), "commit timestamps");
}

TEST(ReplicaCheckerTest, OneReplicaHasOtherQuads) {
  World world(3);
  ClusterOptions options;
  options.shards = 2;
  Cluster cluster(&world, options);
  cluster.StartAll();
  world.RunFor(seconds(5));
  ReplicaChecker checker(&cluster);
  const std::vector<NodeId> nodes = cluster.ids();
  const auto write = [&](NodeId node, const std::string& value) {
    store::GraphState& state = cluster.node(node)->state();
    const raft::Entry entry{.term = state.applied_term(),
                            .index = state.applied_index().Next(),
                            .payload = std::make_shared<const std::string>(
                                txn::EncodeStamped(Timestamp{1'000'000}, InsertOf(value)))};
    EXPECT_TRUE(state.Apply({&entry, 1}).ok());
    return checker.AfterEvent(EventOf(node));
  };
  ASSERT_EQ(cluster.node(nodes[0])->state().applied_index(),
            cluster.node(nodes[1])->state().applied_index());
  EXPECT_EQ(Named(write(nodes[0], "one")), "nothing");
  EXPECT_EQ(Named(write(nodes[1], "one")), "nothing");
  EXPECT_EQ(Named(write(nodes[2], "two")), "replicas");
}

}  // namespace
}  // namespace quadraft::sim
