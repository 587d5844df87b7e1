// An elastic cluster in which single links stay broken. The simulator's scenario `links` judges the
// same under load, with drawn links.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

class BrokenLinksTest : public testing::Test {
 protected:
  static constexpr uint32_t kShards = 5;

  // Afterwards `row_` is a shard whose voters do not include `oracle_`, the system group's leader.
  void Found(bool detours) {
    cluster_ = std::make_unique<ElasticCluster>(
        /*seed=*/1, ElasticCluster::Shape{.nodes = 5, .shards = kShards},
        [detours](NodeId, NodeOptions* options) { options->detours = detours; });
    ASSERT_TRUE(cluster_->WaitUntilSettled());
    ASSERT_EQ(
        cluster_->Ask(NodeId{1}, "POST", "/balance/pause", "kind=size&kind=load&kind=merge").status,
        200);
    cluster_->world().RunFor(seconds(8));
    ASSERT_TRUE(cluster_->WaitUntilSettled());
    oracle_ = cluster_->leader().value_or(NodeId());
    const placement::Directory directory = cluster_->directory();
    while (directory.shards.at(position_).HasVoter(oracle_)) ++position_;
    row_ = directory.shards[position_];
    leader_ = LeaderOfShard();
    for (const NodeId node : cluster_->Running()) {
      if (node != oracle_ && !row_.HasVoter(node)) outsider_ = node;
    }
  }
  void TearDown() override { EXPECT_EQ(cluster_->fatal_errors(), 0); }

  NodeId LeaderOfShard() {
    for (const NodeId node : cluster_->Running()) {
      if (cluster_->node(node)->replicas().is_leader(row_.group)) return node;
    }
    return {};
  }
  void Break(NodeId a, NodeId b) {
    cluster_->world().network().Cut(a, b);
    cluster_->world().network().Cut(b, a);
  }
  std::string Insertion(size_t position) {
    return StrCat(cluster_->SubjectIn(position), " <urn:p> ", ++values_, " . ");
  }
  testing::AssertionResult Inserts(NodeId node, const std::string& quads) {
    const auto response = cluster_->Call(
        node, SimCluster::UpdateRequest(StrCat("INSERT DATA { ", quads, "}")), seconds(5));
    if (response.ok() && response->status == 200) return testing::AssertionSuccess();
    return testing::AssertionFailure()
           << "node " << node << ": "
           << (response.ok() ? response->body : ToString(response.status()));
  }
  void BeginMoveTo(NodeId target) {
    const NodeId from = row_.voters[row_.voters[0] == leader_ ? 1 : 0];
    const http::Response response =
        cluster_->Ask(oracle_, "POST", StrCat("/shards/", row_.id, "/move"),
                      StrCat("from=", from, "&to=", target));
    ASSERT_EQ(response.status, 200) << response.body;
  }

  std::unique_ptr<ElasticCluster> cluster_;
  size_t position_ = 0;
  placement::ShardRow row_;
  // `outsider_` neither leads the system group nor holds the shard.
  NodeId oracle_, leader_, outsider_;
  int values_ = 0;
};

TEST_F(BrokenLinksTest, EveryNodeServesEveryShardWhileALeaderIsCutOffFromTheOracle) {
  Found(/*detours=*/true);
  Break(oracle_, leader_);
  for (const NodeId node : cluster_->Running()) {
    std::string all;
    for (size_t position = 0; position < kShards; ++position) {
      EXPECT_TRUE(Inserts(node, Insertion(position)));
      all += Insertion(position);
    }
    EXPECT_TRUE(Inserts(node, all));
    EXPECT_EQ(cluster_->Select(node, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"),
              StrCat(values_, "\n"));
  }
  cluster_->world().RunFor(seconds(10));
  EXPECT_EQ(cluster_->Ask(leader_, "GET", "/readyz").status, 200);
  EXPECT_EQ(cluster_->Ask(oracle_, "GET", "/nodes").body.find("\"silent\""), std::string::npos);
  EXPECT_NE(cluster_->Ask(leader_, "GET", "/metrics").body.find("\nquadraft_peer_detours 1\n"),
            std::string::npos);
}

TEST_F(BrokenLinksTest, MoveEndsAlthoughItsLeaderReachesNeitherTheOracleNorTheTarget) {
  Found(/*detours=*/true);
  ASSERT_TRUE(Inserts(oracle_, Insertion(position_)));
  Break(oracle_, leader_);
  Break(outsider_, leader_);
  BeginMoveTo(outsider_);
  ASSERT_TRUE(cluster_->WaitUntilSettled(seconds(20)));
  EXPECT_TRUE(cluster_->directory().shards[position_].HasVoter(outsider_));
}

TEST_F(BrokenLinksTest, LeaderWithoutTimestampsHandsOver) {
  Found(/*detours=*/false);
  Break(oracle_, leader_);
  EXPECT_TRUE(Inserts(outsider_, Insertion(position_)));
  EXPECT_NE(LeaderOfShard(), leader_);
}

TEST_F(BrokenLinksTest, LeaderStaysWhileNoNodeGetsTimestamps) {
  Found(/*detours=*/true);
  // The shard keeps a majority, and the system group loses its own.
  for (const NodeId node : {oracle_, outsider_, row_.voters[row_.voters[0] == leader_ ? 1 : 0]})
    cluster_->process(node).Crash();
  const RaftTerm term = cluster_->node(leader_)->replicas().raft(row_.group).term();
  EXPECT_FALSE(Inserts(leader_, Insertion(position_)));
  cluster_->world().RunFor(seconds(5));
  EXPECT_EQ(cluster_->node(leader_)->replicas().raft(row_.group).term(), term);

  const auto nodes = cluster_->Call(leader_, {.method = "GET", .path = "/nodes"}, seconds(6));
  ASSERT_TRUE(nodes.ok()) << nodes.status();
  EXPECT_EQ(nodes->status, 503);
  EXPECT_NE(nodes->body.find("a majority of the voters"), std::string::npos) << nodes->body;
  EXPECT_NE(nodes->body.find("recovery.md"), std::string::npos) << nodes->body;
}

TEST_F(BrokenLinksTest, StalledMoveSaysWhy) {
  Found(/*detours=*/false);
  Break(outsider_, leader_);
  BeginMoveTo(outsider_);
  cluster_->world().RunFor(seconds(15));
  const std::string balance = cluster_->Ask(oracle_, "GET", "/balance").body;
  EXPECT_NE(balance.find(StrCat("node ", outsider_, " has not heard from node ", leader_)),
            std::string::npos)
      << balance;
}

TEST_F(BrokenLinksTest, ShardWithALeaderIsNotCalledLost) {
  Found(/*detours=*/false);
  for (const NodeId node : row_.voters) {
    if (node != leader_) Break(oracle_, node);
  }
  cluster_->world().RunFor(seconds(8));
  ASSERT_EQ(cluster_->leader(), oracle_);
  ASSERT_TRUE(Inserts(leader_, Insertion(position_)));
  EXPECT_TRUE(cluster_->node(leader_)->shards().CheckMajority(row_.id).ok());
  const nlohmann::json balance =
      nlohmann::json::parse(cluster_->Ask(oracle_, "GET", "/balance").body);
  for (const nlohmann::json& wait : balance.at("waiting")) {
    if (wait.value("shard", uint64_t{0}) != row_.id.value()) continue;
    EXPECT_EQ(wait.dump().find("shard recover"), std::string::npos) << wait;
  }
  for (const char* const query : {"dry-run=true", ""}) {
    const http::Response refusal =
        cluster_->Ask(oracle_, "POST", StrCat("/shards/", row_.id, "/recover"), query);
    EXPECT_EQ(refusal.status, 412);
    EXPECT_NE(refusal.body.find(StrCat("has a leader, node ", leader_)), std::string::npos)
        << refusal.body;
  }
}

}  // namespace
}  // namespace quadraft::node
