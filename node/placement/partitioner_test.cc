// Clusters that are founded with another partitioner than the hash of the subject.
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

class ClusterPartitionerTest : public testing::Test {
 protected:
  static constexpr NodeId kAsked{1};

  // The nodes read `plans_` at each start.
  void Start(uint32_t shards) {
    const ElasticCluster::Shape shape{.nodes = 4, .shards = shards};
    cluster_ = std::make_unique<ElasticCluster>(1, shape, [this](NodeId id, NodeOptions* options) {
      options->placement.partitioner = *Partitioner::Parse(plans_[id.value() - 1]);
      options->placement.partitioner_is_unreadable = unreadable_.contains(id.value());
      options->state.index.recent_rows_max = 64;
    });
  }
  void RestartAll() {
    const std::vector<NodeId> nodes = cluster_->Running();
    for (const NodeId id : nodes) cluster_->process(id).Crash();
    for (const NodeId id : nodes) cluster_->process(id).Start();
    ASSERT_TRUE(cluster_->WaitUntilSettled());
  }
  void InsertItems() {
    std::string quads;
    for (int i = 0; i < 100; ++i)
      StrAppend(&quads, "<urn:s", i, "> <urn:a> ", i, " ; <urn:b> 1, 2 . ");
    ASSERT_EQ(cluster_->Update(kAsked, StrCat("INSERT DATA { ", quads, "}"))->status, 200);
  }
  const store::GraphState& StateOf(size_t position) {
    cluster_->world().RunFor(seconds(1));
    return cluster_->node(cluster_->directory().shards.at(position).voters.front())
        ->shards()[position]
        .state();
  }

  std::vector<std::string> plans_ = std::vector<std::string>(4, R"({"by": "hybrid", "families": [
      {"buckets": 8192, "predicates": ["urn:a"]}, {"buckets": 8192}]})");
  // These nodes could not read their plans.
  std::set<uint64_t> unreadable_;
  std::unique_ptr<ElasticCluster> cluster_;
};

TEST_F(ClusterPartitionerTest, SplitDividesStoredRunsByFamilyAlsoAfterARestartWithoutThePlan) {
  Start(1);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  InsertItems();
  ASSERT_EQ(cluster_->Split(kAsked, ShardId(1)).status, 200);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  plans_.assign(4, "hash");
  RestartAll();
  EXPECT_EQ(StateOf(0).quad_count(), 100u);
  EXPECT_EQ(StateOf(1).quad_count(), 200u);
  EXPECT_EQ(StateOf(1).CheckConsistency(), OkStatus());
  for (const NodeId id : cluster_->Running()) {
    EXPECT_EQ(cluster_->Select(id, "SELECT (COUNT(*) AS ?n) { <urn:s7> ?p ?o }"), "3\n");
    EXPECT_EQ(cluster_->Select(id, "SELECT (SUM(?a) AS ?n) { ?s <urn:a> ?a ; <urn:b> 2 }"),
              "4950\n");
  }
  EXPECT_EQ(cluster_->Select(
                kAsked, "SELECT (<urn:quadraft:shardOf>(TRIPLE(<urn:s>, <urn:a>, 1)) AS ?n) {}"),
            "1\n");
  EXPECT_EQ(
      cluster_->Select(kAsked,
                       "SELECT ?n FROM <urn:quadraft:system> { ?c <urn:quadraft:partitioner> ?n }"),
      "hybrid\n");
}

TEST_F(ClusterPartitionerTest, BalanceNamesAShardThatOneBucketOverfills) {
  plans_.assign(4, R"({"by": "hybrid", "families": [
      {"buckets": 1, "predicates": ["urn:b"]}, {"buckets": 16383}]})");
  Start(1);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  InsertItems();
  const auto oversized = [this] {
    return nlohmann::json::parse(cluster_->Ask(kAsked, "GET", "/balance").body)["oversized_shards"]
        .dump();
  };
  EXPECT_EQ(oversized(), "[]");
  ASSERT_EQ(
      cluster_->Call(kAsked, {.method = "PUT", .path = "/settings/shard-quads", .body = "150"})
              ->status /
          100,
      2);
  for (int i = 0; i < 100 && oversized() == "[]"; ++i) cluster_->world().RunFor(seconds(2));
  EXPECT_EQ(oversized(), "[1]");
}

TEST_F(ClusterPartitionerTest, UpdateWithinAFamilyNeedsNoTransaction) {
  Start(2);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  ASSERT_EQ(cluster_->Update(kAsked, "INSERT DATA { <urn:s> <urn:b> 1 ; <urn:c> 2 }")->status, 200);
  EXPECT_EQ(StateOf(1).transactions().records().size(), 0u);
  ASSERT_EQ(
      cluster_->Update(kAsked, "INSERT { <urn:s> <urn:a> ?o } WHERE { <urn:s> ?p ?o }")->status,
      200);
  EXPECT_EQ(StateOf(0).transactions().records().size(), 1u);
  EXPECT_EQ(StateOf(0).quad_count(), 2u);
}

TEST_F(ClusterPartitionerTest, FoundersWaitUntilTheyAgree) {
  plans_ = {"prefix:1", "prefix:1", "prefix:2", "prefix:1"};
  Start(2);
  EXPECT_FALSE(cluster_->WaitUntilSettled(seconds(10)));
  plans_[2] = plans_[0];
  RestartAll();
  EXPECT_NE(
      cluster_->Ask(kAsked, "GET", "/partitioner").body.find(R"({"by":"prefix","segments":1})"),
      std::string::npos);
}

TEST_F(ClusterPartitionerTest, UnreadablePlanStopsOnlyTheFounding) {
  plans_.assign(4, "hash");
  unreadable_ = {1, 2, 3, 4};
  Start(2);
  EXPECT_FALSE(cluster_->WaitUntilSettled(seconds(10)));
  unreadable_.clear();
  RestartAll();
  unreadable_ = {1, 2, 3, 4};
  RestartAll();
  InsertItems();
}

TEST_F(ClusterPartitionerTest, PlanMayBeLargerThanARecord) {
  PartitionPlan plan{.kind = PartitionPlan::Kind::kLocality};
  for (int i = 0; i < 20'000; ++i) plan.prefixes[StrCat("urn:s", i)] = {0, 1};
  plans_.assign(4, EncodePartitionPlan(plan));
  Start(2);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  InsertItems();
  EXPECT_EQ(StateOf(0).quad_count(), 300u);
}

}  // namespace
}  // namespace quadraft::node
