#include "node/txn/quiet_marks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr GroupId kQuietGroup{7}, kOtherGroup{8};

// One oracle, and the table of one node that asks it.
class QuietRegisterTest : public testing::Test {
 protected:
  QuietRegisterTest() { oracle_.Follow({kQuietGroup, kOtherGroup}); }

  // Returns the answer to a request, after its way through the codec.
  QuietChanges Grant(GroupId named = {}) {
    std::string bytes;
    PutQuietChanges(&bytes, oracle_.Grant(last_ = last_.Next(), named, table_.as_of()));
    QuietChanges changes;
    EXPECT_TRUE(GetQuietChanges(bytes, &changes));
    return changes;
  }
  bool Declare(GroupId group, uint64_t index) {
    const Timestamp named = Grant(group).as_of;
    return oracle_.Accept({group, LogIndex(index), named});
  }
  // Returns the mark that comes with a new timestamp.
  uint64_t MarkOf(GroupId group) {
    table_.Apply(Grant());
    return table_.IndexFor(group, last_).value();
  }

  Timestamp last_;
  QuietRegister oracle_;
  QuietTable table_;
};

TEST_F(QuietRegisterTest, GrantThatNamesGroupClearsOnlyItsMark) {
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  ASSERT_TRUE(Declare(kOtherGroup, 6));
  EXPECT_EQ(MarkOf(kQuietGroup), 5);
  EXPECT_EQ(table_.IndexFor(kQuietGroup, last_.Next()), LogIndex());
  table_.Apply(Grant(kQuietGroup));
  EXPECT_EQ(table_.IndexFor(kQuietGroup, last_), LogIndex());
  EXPECT_EQ(MarkOf(kOtherGroup), 6);
}

TEST_F(QuietRegisterTest, RefusesDeclarationThatLaterGrantHasOvertaken) {
  const Timestamp cited = Grant(kQuietGroup).as_of;
  Grant(kQuietGroup);
  EXPECT_FALSE(oracle_.Accept({kQuietGroup, LogIndex(5), cited}));
  EXPECT_EQ(MarkOf(kQuietGroup), 0);
}

TEST_F(QuietRegisterTest, NewLeadershipKnowsNoMarkAndNoGrant) {
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  const Timestamp cited = last_;
  ASSERT_EQ(MarkOf(kQuietGroup), 5);
  oracle_.Restart();
  EXPECT_FALSE(oracle_.Accept({kQuietGroup, LogIndex(5), cited}));
  EXPECT_EQ(MarkOf(kQuietGroup), 0);
}

TEST_F(QuietRegisterTest, RetiredGroupLosesItsMark) {
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  const Timestamp cited = last_;
  ASSERT_EQ(MarkOf(kQuietGroup), 5);
  oracle_.Follow({kOtherGroup});
  EXPECT_FALSE(oracle_.Serves(kQuietGroup));
  EXPECT_FALSE(oracle_.Accept({kQuietGroup, LogIndex(5), cited}));
  EXPECT_EQ(MarkOf(kQuietGroup), 0);
}

TEST_F(QuietRegisterTest, TableIgnoresOvertakenAnswer) {
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  const QuietChanges with_mark = Grant();
  table_.Apply(Grant(kQuietGroup));
  table_.Apply(with_mark);
  EXPECT_EQ(MarkOf(kQuietGroup), 0);
}

TEST_F(QuietRegisterTest, AnswersCarryOnlyWhatHasChanged) {
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  const Timestamp cited = last_;
  ASSERT_EQ(MarkOf(kQuietGroup), 5);
  ASSERT_TRUE(oracle_.Accept({kQuietGroup, LogIndex(5), cited}));
  EXPECT_TRUE(Grant().rows.empty());
}

TEST_F(QuietRegisterTest, RelayBringsTableOfAnyAgeUpToDate) {
  QuietTable member;
  ASSERT_TRUE(Declare(kQuietGroup, 5));
  ASSERT_EQ(MarkOf(kQuietGroup), 5);
  member.Apply(table_.ChangesSince(member.as_of()));
  EXPECT_EQ(member.IndexFor(kQuietGroup, last_), LogIndex(5));

  // So many groups come and go that the relay forgets which marks were cleared.
  table_.Apply(Grant(kQuietGroup));
  for (uint64_t group = 100; group < 100 + 2 * QuietTable::kClearedSurplusMax; ++group)
    table_.Apply(Grant(GroupId(group)));
  const QuietChanges changes = table_.ChangesSince(member.as_of());
  EXPECT_TRUE(changes.whole);
  EXPECT_TRUE(changes.rows.empty());
  member.Apply(changes);
  EXPECT_EQ(member.IndexFor(kQuietGroup, last_), LogIndex());
}

// The parameter says whether timestamps go through relays.
class QuietShardTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(30));
    ASSERT_TRUE(cluster_.WaitUntilSettled());
  }

  int Insert(NodeId node, int value) {
    const auto response =
        cluster_.Update(node, StrCat("INSERT DATA { <urn:s", value, "> <urn:p> ", value, " }"));
    return response.ok() ? response->status : 0;
  }
  std::string Count(NodeId node) {
    return cluster_.Select(node, "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }");
  }
  // The first read after a pause makes the leaders declare.
  void AwaitQuiet() {
    cluster_.world().RunFor(ShardLeader::kRedeclareInterval);
    Count(cluster_.Running().front());
    cluster_.world().RunFor(milliseconds(200));
  }

  ElasticCluster cluster_{/*seed=*/1, {.nodes = 7, .shards = 1}, [](NodeId, NodeOptions* options) {
                            if (GetParam()) options->transactions.relays_from_nodes = 1;
                          }};
};

TEST_P(QuietShardTest, EveryNodeSeesWriteThatEndsTheQuiet) {
  int written = 0;
  for (const NodeId node : cluster_.Running()) {
    AwaitQuiet();
    EXPECT_EQ(Count(node), StrCat(written, "\n"));
    ASSERT_EQ(Insert(NodeId{1}, ++written), 200);
    EXPECT_EQ(Count(node), StrCat(written, "\n"));
  }
}

TEST_P(QuietShardTest, LastReplicaServesReadsButNoWrites) {
  ASSERT_EQ(Insert(NodeId{1}, 1), 200);
  AwaitQuiet();
  // The marks live in the oracle, which must therefore survive.
  std::vector<NodeId> lost = cluster_.directory().shards.front().voters;
  const bool holds_oracle = std::ranges::count(lost, *cluster_.leader()) > 0;
  const NodeId last = holds_oracle ? *cluster_.leader() : lost.back();
  std::erase(lost, last);
  for (const NodeId node : lost) cluster_.process(node).Crash();
  cluster_.world().RunFor(seconds(1));
  EXPECT_EQ(Count(last), "1\n");
  EXPECT_EQ(cluster_.Select(last, "SELECT ?o { <urn:s1> <urn:p> ?o }"), "1\n");
  EXPECT_EQ(Insert(cluster_.Running().front(), 2), 503);
}

TEST_P(QuietShardTest, ReadsFollowSplit) {
  ASSERT_EQ(Insert(NodeId{1}, 1), 200);
  AwaitQuiet();
  ASSERT_LT(cluster_.Split(NodeId{1}, cluster_.directory().shards.front().id).status, 300);
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  for (int value = 2; value <= 9; ++value) ASSERT_EQ(Insert(NodeId{1}, value), 200);
  for (const NodeId node : cluster_.Running()) EXPECT_EQ(Count(node), "9\n") << "node " << node;
}

INSTANTIATE_TEST_SUITE_P(Relays, QuietShardTest, testing::Bool());

}  // namespace
}  // namespace quadraft::node
