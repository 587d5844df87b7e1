#include "node/txn/remote_shards.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>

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

// The reader holds no shard, and prefers node 2.
class OlderReplicaTest : public testing::Test {
 protected:
  static constexpr NodeId kReader{4}, kNearest{2};

  void Found(uint32_t formats) {
    const auto configure = [this, formats](NodeId id, NodeOptions* options) {
      options->placement.locality.zone = StrCat("zone", id == kReader ? kNearest : id);
      options->formats_before_upgrade = formats;
      if (older_.contains(id)) options->replica.wire_version = replica::kWireVersionElastic;
    };
    cluster_ = std::make_unique<ElasticCluster>(1, ElasticCluster::Shape{.empty_node = kReader},
                                                configure);
    ASSERT_TRUE(cluster_->WaitUntilSettled());
    ASSERT_EQ(cluster_->Update(kReader, "INSERT DATA { <urn:a> <urn:p> 1, 2 . <urn:b> <urn:p> 3 }")
                  ->status,
              200);
  }
  std::string Sum() {
    return cluster_->Select(kReader, "SELECT (SUM(?o) AS ?n) { ?s <urn:p> ?o FILTER(?o > 1) }");
  }
  uint64_t FragmentRows() {
    constexpr std::string_view kName = "\nquadraft_fragment_rows_total ";
    const std::string page = cluster_->Ask(kReader, "GET", "/metrics").body;
    return std::stoull(page.substr(page.find(kName) + kName.size()));
  }
  void UpgradeNode(NodeId id) {
    older_.erase(id);
    cluster_->process(id).Crash();
    cluster_->process(id).Start();
    ASSERT_TRUE(cluster_->WaitUntilSettled());
  }

  std::set<NodeId> older_ = {NodeId{1}, kNearest, NodeId{3}};
  std::unique_ptr<ElasticCluster> cluster_;
};

TEST_F(OlderReplicaTest, QueryGathersQuadsUntilItsReplicasAreUpgraded) {
  Found(replica::kWireVersionElastic);
  EXPECT_EQ(Sum(), "5\n");
  EXPECT_EQ(FragmentRows(), 0u);
  while (!older_.empty()) UpgradeNode(*older_.begin());
  ASSERT_EQ(cluster_->node(kReader)->replicas().formats(), replica::kWireVersionElastic);
  EXPECT_EQ(Sum(), "5\n");
  EXPECT_GT(FragmentRows(), 0u);
}

TEST_F(OlderReplicaTest, RowsOfAnUnexpectedOlderReplicaAreRefused) {
  Found(replica::kWireVersion);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "runs an older program", Sum());
  UpgradeNode(NodeId{3});
  EXPECT_EQ(Sum(), "5\n");
}

}  // namespace
}  // namespace quadraft::node
