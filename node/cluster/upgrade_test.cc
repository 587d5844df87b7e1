// When a cluster finalizes its formats by itself (upgrade.h). Clusters with several shards always
// use the newest formats, so these tests have one.
#include <gtest/gtest.h>

#include <memory>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

class UpgradeTest : public testing::Test {
 protected:
  static constexpr NodeId kThird{3};

  void Found(int nodes, const sim::WorldOptions& world = {}) {
    cluster_ =
        std::make_unique<SimCluster>(1, nodes, world, 0, [this](NodeId id, NodeOptions* options) {
          options->shards = 1;
          options->formats_before_upgrade = replica::kWireVersionReleased;
          if (id == held_back_) options->replica.wire_version = held_back_speaks_;
        });
  }
  // The update waits at the node for the first leader, so no earlier one is possible.
  void Write() {
    for (int tries = 0; tries < 1000; ++tries) {
      const auto answer = cluster_->Update(NodeId{1}, "INSERT DATA { <urn:s> <urn:p> 1 }");
      if (answer.ok() && answer->status == 200) return;
      cluster_->world().RunFor(milliseconds(1));
    }
    FAIL() << "the cluster takes no update";
  }
  bool FinalizedAfter(Duration duration) {
    cluster_->world().RunFor(duration);
    return cluster_->node(NodeId{1})->replicas().formats() == replica::kWireVersion;
  }

  NodeId held_back_ = kThird;
  uint32_t held_back_speaks_ = replica::kWireVersion;
  std::unique_ptr<SimCluster> cluster_;
};

TEST_F(UpgradeTest, NewClusterIsFinalizedAlthoughItGetsDataAtOnce) {
  for (const int nodes : {1, 3}) {
    Found(nodes);
    Write();
    EXPECT_TRUE(FinalizedAfter(milliseconds(100))) << nodes << " nodes";
  }
}

TEST_F(UpgradeTest, ClusterFoundedWithAnOlderProgramWaitsForTheOperator) {
  held_back_speaks_ = replica::kWireVersionReleased;
  Found(3);
  Write();
  EXPECT_FALSE(FinalizedAfter(seconds(1)));
  held_back_speaks_ = replica::kWireVersion;
  cluster_->process(kThird).Crash();
  cluster_->process(kThird).Start();
  EXPECT_FALSE(FinalizedAfter(seconds(10)));
}

TEST_F(UpgradeTest, FinalizationCanBeRepeatedWhileAMemberIsDown) {
  Found(3);
  ASSERT_TRUE(FinalizedAfter(seconds(3)));
  for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Crash();
  cluster_->world().RunFor(seconds(1));
  for (const NodeId id : {NodeId{1}, NodeId{2}}) cluster_->process(id).Start();
  Write();
  EXPECT_EQ(cluster_->Call(NodeId{1}, {.method = "POST", .path = "/upgrade"}).value().status, 200);
}

TEST_F(UpgradeTest, NewNodeIsReadyOnlyOnceItIsFinalized) {
  Found(1, {.disk = {.sync_latency = milliseconds(20)}});
  const http::Request ready{.method = "GET", .path = "/readyz"};
  while (cluster_->Call(NodeId{1}, ready).value_or(http::Response{.status = 0}).status != 200)
    ASSERT_LT(cluster_->world().now(), seconds(5));
  EXPECT_TRUE(FinalizedAfter(Duration(0)));
}

TEST_F(UpgradeTest, UpgradedClusterKeepsItsShapesGraphAndItsDistinctIndexes) {
  held_back_speaks_ = replica::kWireVersionReleased;
  Found(3);
  Write();
  cluster_->world().RunFor(seconds(1));
  held_back_speaks_ = replica::kWireVersion;
  cluster_->process(kThird).Crash();
  cluster_->process(kThird).Start();
  cluster_->world().RunFor(seconds(3));
  // Release 3195bf9c has named its formats.
  cluster_->node(cluster_->leader().value_or(kThird))
      ->shards()
      .system()
      .Propose(txn::EncodeRecordChanges({{"formats", "15"}}), [](const auto&) {});
  cluster_->world().RunFor(seconds(1));
  const auto ask = [this](std::string method, std::string path, std::string body = {}) {
    return cluster_
        ->Call(NodeId{1},
               {.method = std::move(method), .path = std::move(path), .body = std::move(body)})
        .value();
  };
  const std::string ill_formed =
      "INSERT DATA { GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> { [] "
      "<http://www.w3.org/ns/shacl#targetNode> 1 ; <http://www.w3.org/ns/shacl#minLength> 'x' } }";
  EXPECT_EQ(cluster_->Update(NodeId{1}, ill_formed)->status, 200);
  EXPECT_NE(ask("POST", "/upgrade").body.find("enforce-shapes"), std::string::npos);
  ASSERT_EQ(ask("PUT", "/settings/enforce-shapes", "false").status, 200);
  ASSERT_EQ(ask("POST", "/upgrade").status, 200);
  EXPECT_EQ(cluster_->Update(NodeId{1}, ill_formed)->status, 200);
  EXPECT_NE(ask("GET", "/settings").body.find(R"("batch-updates", "value": false)"),
            std::string::npos);
}

// The node leads as soon as it starts, and applies its log only after a slow sync. Until then it
// has neither quads nor sessions, like a new cluster.
TEST_F(UpgradeTest, RestartedNodeThatHasNotReplayedItsLogIsNotNew) {
  held_back_ = NodeId{1};
  held_back_speaks_ = replica::kWireVersionReleased;
  Found(1, {.disk = {.sync_latency = milliseconds(50)}});
  Write();
  held_back_speaks_ = replica::kWireVersion;
  cluster_->process(held_back_).Crash(sim::CrashKind::kPower);
  cluster_->process(held_back_).Start();
  ASSERT_TRUE(cluster_->WaitForLeader());
  ASSERT_EQ(cluster_->node(held_back_)->shards().quad_count(), 0u);
  EXPECT_FALSE(FinalizedAfter(seconds(10)));
  EXPECT_EQ(cluster_->node(held_back_)->shards().quad_count(), 1u);
}

}  // namespace
}  // namespace quadraft::node
