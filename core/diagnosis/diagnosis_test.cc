#include "core/diagnosis/diagnosis.h"

#include <cmath>
#include <vector>

#include "core/diagnosis/baseline.h"
#include "gtest/gtest.h"

namespace quadraft::diagnosis {
namespace {

proto::Sign Learned(double recent, double usual) {
  proto::Sign sign;
  sign.set_recent(recent);
  sign.set_usual(usual);
  return sign;
}

// Three healthy nodes that reach each other.
ClusterSigns Healthy() {
  ClusterSigns signs;
  for (uint64_t node = 1; node <= 3; ++node) {
    proto::NodeSigns& own = signs.nodes[NodeId(node)];
    *own.mutable_sync_time() = Learned(0.001, 0.001);
    *own.mutable_update_time() = Learned(0.005, 0.005);
    for (const uint64_t other : {node % 3 + 1, (node + 1) % 3 + 1}) {
      proto::NodeSigns::Peer& peer = *own.add_peers();
      peer.set_node(other);
      peer.set_answers(true);
    }
    proto::NodeSigns::ShardLoad& load = *own.add_shards();
    load.set_shard(node);
    *load.mutable_requests() = Learned(20, 20);
  }
  return signs;
}

std::vector<std::string_view> CausesOf(const ClusterSigns& signs) {
  std::vector<std::string_view> causes;
  for (const Finding& finding : Diagnose(signs)) causes.push_back(NameOf(finding.cause));
  return causes;
}

using Causes = std::vector<std::string_view>;

TEST(BaselineTest, OneSpikeIsNoAnomalyAndTwoAre) {
  std::vector<double> values(30, 1);
  values.back() = 100;
  EXPECT_FALSE(IsAbove(SignOf(values).value(), {.ratio = 4}));
  values.push_back(100);
  EXPECT_TRUE(IsAbove(SignOf(values).value(), {.ratio = 4}));
}

TEST(BaselineTest, ANoisyQuantityNeedsALargerChange) {
  std::vector<double> values(30);
  for (int i = 0; i < 30; ++i) values[i] = i % 3 * 10 + 1;
  values.insert(values.end(), 3, 50);
  EXPECT_FALSE(IsAbove(SignOf(values).value(), {.ratio = 4}));
}

TEST(BaselineTest, FewSamplesGiveNoBaseline) {
  EXPECT_FALSE(SignOf(std::vector<double>(5, 1)).value().has_usual());
  EXPECT_FALSE(SignOf(std::vector<double>(30, std::nan(""))));
}

TEST(DiagnosisTest, AHealthyClusterHasNoFindings) { EXPECT_EQ(CausesOf(Healthy()), Causes()); }

TEST(DiagnosisTest, ASymptomBecomesEvidenceOfItsCause) {
  ClusterSigns signs = Healthy();
  *signs.nodes[NodeId{1}].mutable_update_time() = Learned(0.2, 0.005);
  EXPECT_EQ(CausesOf(signs), Causes{"slow-requests"});
  *signs.nodes[NodeId{2}].mutable_sync_time() = Learned(0.1, 0.001);
  const std::vector<Finding> findings = Diagnose(signs);
  ASSERT_EQ(findings.size(), 1);
  EXPECT_EQ(findings[0].command, "quadraft node drain 2");
  EXPECT_EQ(findings[0].evidence,
            (std::vector<std::string>{"Node 2 syncs its log in 100 ms, and usually 1 ms.",
                                      "Node 1 answers an update in 200 ms, and usually 5 ms."}));
}

TEST(DiagnosisTest, ALoadExplainsSlowSyncs) {
  ClusterSigns signs = Healthy();
  *signs.nodes[NodeId{2}].mutable_sync_time() = Learned(0.05, 0.001);
  *signs.nodes[NodeId{2}].mutable_logged_bytes() = Learned(5e7, 1e4);
  EXPECT_EQ(CausesOf(signs), Causes{"surge"});
}

TEST(DiagnosisTest, ANodeThatOthersReachIsBehindACutLink) {
  ClusterSigns signs = Healthy();
  signs.nodes.erase(NodeId{3});
  signs.silent = {NodeId{3}};
  signs.nodes[NodeId{1}].mutable_peers(1)->set_answers(false);
  EXPECT_EQ(CausesOf(signs), Causes{"cut-link"});
  signs.nodes[NodeId{2}].mutable_peers(0)->set_answers(false);
  EXPECT_EQ(CausesOf(signs), Causes{"silent-node"});
}

TEST(DiagnosisTest, AClusterWithoutALeaderIsNeverHealthy) {
  ClusterSigns signs = Healthy();
  signs.has_leader = false;
  EXPECT_EQ(CausesOf(signs), Causes{"unavailable"});
  signs.silent = {NodeId{4}};
  EXPECT_EQ(CausesOf(signs), Causes{"silent-node"});
  EXPECT_EQ(Diagnose(signs).at(0).evidence.size(), 2);
}

TEST(DiagnosisTest, TheClockThatDiffersFromTheOthersIsWrong) {
  ClusterSigns signs = Healthy();
  for (auto& [node, own] : signs.nodes) {
    for (proto::NodeSigns::Peer& peer : *own.mutable_peers())
      peer.set_clock_ahead_us((peer.node() == 2 ? 5'000'000 : 0) -
                              (node == NodeId{2} ? 5'000'000 : 0));
  }
  const std::vector<Finding> findings = Diagnose(signs);
  ASSERT_EQ(findings.size(), 1);
  EXPECT_EQ(findings[0].nodes, std::vector{NodeId{2}});
}

TEST(DiagnosisTest, AShardIsHotOnlyIfItsShareHasGrownOrItIsOverloaded) {
  ClusterSigns signs = Healthy();
  *signs.nodes[NodeId{3}].mutable_shards(0)->mutable_requests() = Learned(500, 20);
  EXPECT_EQ(Diagnose(signs).at(0).shard, ShardId{3});
  *signs.nodes[NodeId{3}].mutable_shards(0)->mutable_requests() = Learned(500, 480);
  EXPECT_EQ(CausesOf(signs), Causes());
  signs.hot_load = 400;
  EXPECT_EQ(CausesOf(signs), Causes{"hot-shard"});
}

TEST(DiagnosisTest, ALongQueryIsNoRunawayWhereLongQueriesAreUsual) {
  ClusterSigns signs = Healthy();
  signs.nodes[NodeId{3}].mutable_query()->set_id(7);
  signs.nodes[NodeId{3}].mutable_query()->set_ms(40'000);
  EXPECT_EQ(Diagnose(signs).at(0).command, "quadraft queries cancel 7 --node 3");
  *signs.nodes[NodeId{3}].mutable_query_time() = Learned(10, 10);
  EXPECT_EQ(CausesOf(signs), Causes());
}

}  // namespace
}  // namespace quadraft::diagnosis
