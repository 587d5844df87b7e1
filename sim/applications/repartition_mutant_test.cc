// The directed test for the planted bug of a change of the partitioner that needs a cut link.
#include <gtest/gtest.h>

#include <string>

#include "core/base/mutant.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

// The link from the new shard's leader to a follower is cut before the first import. Returns
// whether the follower learns of the decision while it lacks the copy.
bool AVoterLacksTheCopy(uint64_t seed) {
  ElasticCluster cluster(seed, {.nodes = 3, .shards = 1});
  EXPECT_TRUE(cluster.WaitUntilSettled());
  EXPECT_EQ(cluster.Update(NodeId{1}, "INSERT DATA { <urn:s> <urn:p> 7 }")->status, 200);
  const GroupId target = cluster.directory().NextGroup();
  const http::Request begin{.method = "POST", .path = "/partitioner/change", .body = "prefix:1"};
  EXPECT_EQ(cluster.Call(NodeId{1}, begin)->status, 200);
  NodeId leader, lagging;
  const auto finds_follower = [&] {
    for (const NodeId id : cluster.Running()) {
      const replica::ReplicaHost& replicas = cluster.node(id)->replicas();
      if (!replicas.HasGroup(target) || replicas.applied_index(target) != LogIndex(1)) continue;
      leader = replicas.leader(target).value_or(id);
      lagging = id;
      if (leader != id && !replicas.is_leader(kSystemGroup)) return true;
    }
    return false;
  };
  if (!cluster.world().RunUntilTrue(finds_follower, seconds(5))) return false;
  cluster.world().network().Cut(leader, lagging);
  const auto has_decision = [&] {
    return cluster.node(lagging)->shards().directory().generation != 0;
  };
  if (!cluster.world().RunUntilTrue(has_decision, seconds(20))) return false;
  Node& late = *cluster.node(lagging);
  return late.replicas().last_index(target) < late.shards().directory().shards.front().filled_at;
}

int CountIncompleteVoters() {
  int incomplete = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) incomplete += AVoterLacksTheCopy(seed) ? 1 : 0;
  return incomplete;
}

TEST(RepartitionMutantTest, AFollowerOfANewShardLagsBehindTheDecision) {
  EXPECT_EQ(CountIncompleteVoters(), 0);
  SetActiveMutants({"target-needs-only-a-majority"});
  EXPECT_GT(CountIncompleteVoters(), 0);
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::node
