#include "gtest/gtest.h"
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

}  // namespace
}  // namespace quadraft::node
