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

  void Found(int nodes) {
    cluster_ = std::make_unique<SimCluster>(
        1, nodes, sim::WorldOptions(), 0, [this](NodeId id, NodeOptions* options) {
          options->shards = 1;
          options->formats_before_upgrade = replica::kWireVersionReleased;
          if (id == kThird) options->replica.wire_version = third_speaks_;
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

  uint32_t third_speaks_ = replica::kWireVersion;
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
  third_speaks_ = replica::kWireVersionReleased;
  Found(3);
  Write();
  EXPECT_FALSE(FinalizedAfter(seconds(1)));
  third_speaks_ = replica::kWireVersion;
  cluster_->process(kThird).Crash();
  cluster_->process(kThird).Start();
  EXPECT_FALSE(FinalizedAfter(seconds(10)));
}

}  // namespace
}  // namespace quadraft::node
