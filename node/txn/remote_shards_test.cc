#include "node/txn/remote_shards.h"

#include <gtest/gtest.h>

#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

// The reader holds no shard and prefers the only replica in its zone. All times are virtual.
TEST(RemoteShardsTest, StoppedReplicaIsAskedLastUntilItIsBack) {
  const NodeId reader{4}, nearest{2};
  ElasticCluster cluster(/*seed=*/1, {.empty_node = reader}, [=](NodeId id, NodeOptions* options) {
    options->placement.locality.zone = StrCat("zone", id == reader ? nearest : id);
  });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const auto next_query_is_delayed = [&] {
    cluster.world().RunFor(RemoteShards::kAvoidedFor + seconds(1));
    const Duration start = cluster.world().now();
    EXPECT_EQ(cluster.Select(reader, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), "0\n");
    return cluster.world().now() - start >= RemoteShards::kFirstAttemptTimeout;
  };
  // The first delay of the second round shows that the reader had returned to the replica.
  for (int round = 0; round < 2; ++round) {
    cluster.world().process(nearest).Crash();
    EXPECT_TRUE(next_query_is_delayed());
    EXPECT_FALSE(next_query_is_delayed());
    EXPECT_FALSE(next_query_is_delayed());
    cluster.world().process(nearest).Start();
    EXPECT_FALSE(next_query_is_delayed());
    EXPECT_FALSE(next_query_is_delayed());
  }
}

}  // namespace
}  // namespace quadraft::node
