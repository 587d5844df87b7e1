#include <optional>

#include "gtest/gtest.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

// Returns how long an update takes that a follower forwards to a leader which has just failed. The
// leader's process ends if `dies` is set, and stands still otherwise.
Duration TimeToUnknownOutcome(bool dies) {
  SimCluster cluster(/*seed=*/1);
  EXPECT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const NodeId follower = cluster.follower();
  sim::Process& leader = cluster.process(cluster.leader().value_or(NodeId{}));
  dies ? leader.Crash(sim::CrashKind::kKill) : leader.Pause();
  const Duration began = cluster.world().now();
  const auto response = cluster.Update(follower, "INSERT DATA { <urn:a> <urn:p> 1 }");
  EXPECT_EQ(response.value_or(http::Response{.status = 0}).status, 504);
  return cluster.world().now() - began;
}

TEST(UpdateForwardingTest, UpdateDoesNotWaitForALeaderWhoseConnectionHasEnded) {
  EXPECT_LT(TimeToUnknownOutcome(/*dies=*/true), milliseconds(500));
}

TEST(UpdateForwardingTest, UpdateWaitsForAFormerLeaderThatMayStillAnswer) {
  EXPECT_GE(TimeToUnknownOutcome(/*dies=*/false), seconds(1));
}

// Node 1 holds no replica of the only shard, so it finds the shard's leader by a hint.
class LeaderHandoverTest : public testing::Test {
 protected:
  static constexpr NodeId kSender{1};

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(5));
    leader_ = cluster_.shard_leader(0);
    group_ = cluster_.node(kSender)->shards()[0].group();
    ExpectInsertSucceeds();
  }

  void ExpectInsertSucceeds() {
    const auto response = cluster_.Update(kSender, "INSERT DATA { <urn:a> <urn:p> 1 }");
    ASSERT_TRUE(response.ok()) << response.status();
    EXPECT_EQ(response->status, 200) << response->body;
  }

  void BeginStop() {
    cluster_.node(leader_)->Drain(seconds(60), [this] { stopped_ = true; });
  }

  void EndProcessOnceStopped() {
    ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return stopped_; }, seconds(3)));
    cluster_.process(leader_).Crash(sim::CrashKind::kKill);
  }

  void TransferLeadership(NodeId to) {
    replica::ReplicaHost& from = cluster_.node(cluster_.shard_leader(0))->replicas();
    ASSERT_EQ(from.TransferLeadership(group_, to), OkStatus());
    ASSERT_TRUE(
        cluster_.world().RunUntilTrue([&] { return cluster_.shard_leader(0) == to; }, seconds(1)));
  }

  // Sends an update that occupies the leader for `duration`, and moves the leadership meanwhile.
  void HandOverDuringUpdate(Duration duration) {
    cluster_.process(leader_).SetWorkerDelay(duration);
    cluster_.Send(kSender, SimCluster::UpdateRequest("DELETE WHERE { <urn:a> <urn:p> ?o }"),
                  [this](StatusOr<http::Response> response) { response_ = *std::move(response); });
    cluster_.world().RunFor(milliseconds(50));
    cluster_.process(leader_).SetWorkerDelay(Duration(0));
    TransferLeadership(cluster_.node(leader_)->replicas().Successor(group_, {}).value());
  }

  bool AwaitResponse(Duration limit) {
    return cluster_.world().RunUntilTrue([&] { return response_.has_value(); }, limit);
  }

  ElasticCluster cluster_{/*seed=*/1, {.nodes = 4, .shards = 1, .empty_node = kSender}};
  NodeId leader_;
  GroupId group_;
  bool stopped_ = false;
  std::optional<http::Response> response_;
};

TEST_F(LeaderHandoverTest, StoppingLeaderOutlivesTheHintsThatNameIt) {
  BeginStop();
  EndProcessOnceStopped();
  ExpectInsertSucceeds();
}

TEST_F(LeaderHandoverTest, StoppingNodeThatLeadsAgainOutlivesTheNewHints) {
  BeginStop();
  cluster_.world().RunFor(milliseconds(700));
  ASSERT_FALSE(stopped_);
  TransferLeadership(leader_);
  ExpectInsertSucceeds();
  EndProcessOnceStopped();
  ExpectInsertSucceeds();
}

TEST_F(LeaderHandoverTest, UpdateWaitsForAFormerLeaderThatIsStillWorking) {
  HandOverDuringUpdate(seconds(4));
  EXPECT_FALSE(AwaitResponse(seconds(3)));
  ASSERT_TRUE(AwaitResponse(seconds(2)));
  EXPECT_EQ(response_->status, 200) << response_->body;
}

TEST_F(LeaderHandoverTest, UpdateGivesUpAFormerLeaderThatIsCutOffLater) {
  HandOverDuringUpdate(seconds(20));
  ASSERT_FALSE(AwaitResponse(seconds(2)));
  cluster_.Isolate(leader_);
  ASSERT_TRUE(AwaitResponse(milliseconds(1100)));
  EXPECT_EQ(response_->status, 504);
}

TEST(StoppingNodeTest, BalancerGivesItNoLeadership) {
  ElasticCluster cluster(/*seed=*/1, {.nodes = 3, .shards = 6});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(10));
  const NodeId stopping = cluster.follower();
  // An update that is still running keeps the node from ending.
  cluster.process(stopping).SetWorkerDelay(seconds(20));
  cluster.Send(stopping, SimCluster::UpdateRequest("DELETE WHERE { ?s ?p ?o }"),
               [](const StatusOr<http::Response>&) {});
  cluster.world().RunFor(milliseconds(50));
  cluster.process(stopping).SetWorkerDelay(Duration(0));
  bool stopped = false;
  cluster.node(stopping)->Drain(seconds(60), [&] { stopped = true; });
  cluster.world().RunFor(seconds(10));
  EXPECT_FALSE(stopped);
  EXPECT_EQ(cluster.node(stopping)->replicas().leading_groups(), 0u);
}

}  // namespace
}  // namespace quadraft::node
