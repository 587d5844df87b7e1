#include "node/txn/remote_shards.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/txn/cover_with_nodes.h"
#include "node/txn/spread_over_nodes.h"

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

TEST(SpreadOverNodesTest, MovesEarlierShardsToMakeRoom) {
  const NodeId a{1}, b{2}, c{3};
  std::vector<std::vector<NodeId>> candidates = {{a, b}, {b, c}, {a}, {}, {a, b}, {a, b, c}, {a}};
  SpreadOverNodes(&candidates);
  std::map<NodeId, int> shards;
  for (const auto& nodes : candidates) {
    if (!nodes.empty()) ++shards[nodes.front()];
  }
  EXPECT_EQ(shards, (std::map<NodeId, int>{{a, 2}, {b, 2}, {c, 2}}));
}

// Returns the chosen node of each shard, or zero. Node `busy` has a backlog of 2.
std::vector<uint64_t> CoverOf(const std::vector<std::vector<uint32_t>>& holders, uint32_t asker,
                              uint32_t busy = 0) {
  std::vector<std::vector<NodeId>> candidates;
  candidates.reserve(holders.size());
  for (const auto& nodes : holders) candidates.emplace_back(nodes.begin(), nodes.end());
  const auto backlog = [busy](NodeId node) -> size_t { return node == NodeId(busy) ? 2 : 0; };
  CoverWithNodes(NodeId(asker), backlog, &candidates);
  std::vector<uint64_t> chosen;
  chosen.reserve(holders.size());
  for (const auto& nodes : candidates) chosen.push_back(nodes.empty() ? 0 : nodes.front().value());
  return chosen;
}

TEST(CoverWithNodesTest, TakesTheNodeWithTheMostShardsUnlessItIsBusy) {
  const std::vector<std::vector<uint32_t>> holders = {{1, 3}, {2, 3}, {}, {1, 3}, {4, 5}};
  EXPECT_EQ(CoverOf(holders, 7), (std::vector<uint64_t>{3, 3, 0, 3, 4}));
  EXPECT_EQ(CoverOf(holders, 7, /*busy=*/3), (std::vector<uint64_t>{1, 2, 0, 1, 4}));
}

TEST(CoverWithNodesTest, AskersShareEqualNodesUnlessOneLeadsAllShards) {
  std::set<std::vector<uint64_t>> covers;
  for (const uint32_t asker : {1, 2, 3}) {
    covers.insert(CoverOf({{4, 5, 6}, {5, 4, 6}}, asker));
    EXPECT_EQ(CoverOf({{5, 4, 6}, {5, 4, 6}}, asker), (std::vector<uint64_t>{5, 5}));
  }
  EXPECT_EQ(covers, (std::set<std::vector<uint64_t>>{{4, 4}, {5, 5}, {6, 6}}));
}

TEST(RemoteShardsTest, DistributedJoinReplacesADeadNode) {
  const NodeId reader{4};
  ElasticCluster cluster(/*seed=*/1, {.empty_node = reader});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  std::string chain = "INSERT DATA { ";
  for (int i = 0; i < 100; ++i)
    StrAppend(&chain, "<urn:n", i, "> <urn:next> <urn:n", i + 1, "> . ");
  ASSERT_EQ(cluster.Update(reader, chain + "}")->status, 200);
  const http::Request force{.method = "PUT", .path = "/settings/query-joins", .body = "owner"};
  ASSERT_EQ(cluster.Call(reader, force)->status, 200);
  const auto expect_counts = [&](int joins, int failures) {
    EXPECT_EQ(cluster.Select(reader, "SELECT (COUNT(*) AS ?n) { ?a <urn:next>/<urn:next> ?c }"),
              "99\n");
    const std::string page = cluster.Ask(reader, "GET", "/metrics").body;
    EXPECT_NE(page.find(StrCat("distributed_joins_total ", joins, "\n")), std::string::npos);
    EXPECT_NE(page.find(StrCat("distributed_join_failures_total ", failures, "\n")),
              std::string::npos);
  };
  expect_counts(1, 0);
  // The reader asks only node 2 before the join, so it is the join that finds node 3 dead.
  cluster.process(NodeId{3}).Crash();
  cluster.world().RunFor(seconds(1));
  expect_counts(2, 1);
  expect_counts(3, 1);
}

// The reader holds no shard, and prefers node 2.
// The reader has half of the shards, by which it plans the join before it has asked any node.
// Every site of the other half fails while one of its shards has no leader.
TEST(RemoteShardsTest, JoinThatFitsNoSingleNodeOutlastsAnElection) {
  constexpr int kItems = 6000;
  const NodeId reader{1};
  ElasticCluster cluster(/*seed=*/1, {.nodes = 6, .shards = 6},
                         [reader](NodeId id, NodeOptions* options) {
                           options->eager_fast_paths = false;
                           if (id != reader) return;
                           options->query_memory_bytes_max = 2u << 20;
                           options->query_spill_bytes_max = 0;
                         });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  std::string pairs = "INSERT DATA { ";
  for (int i = 0; i < kItems; ++i)
    StrAppend(&pairs, "<urn:n", i, "> <urn:tag> <urn:", i / 2, std::string(600, 'x'), "> . ");
  ASSERT_EQ(cluster.Update(NodeId{2}, pairs + "}")->status, 200);
  for (int round = 0; round < 12; ++round) {
    const NodeId stopped(4 + round % 3);
    std::string touch = "INSERT DATA { ";
    for (size_t shard = 0; shard < 6; ++shard)
      StrAppend(&touch, cluster.SubjectIn(shard), " <urn:round> ", round, " . ");
    ASSERT_EQ(cluster.Update(reader, touch + "}")->status, 200);
    cluster.process(stopped).Pause();
    cluster.world().After(milliseconds(1000), [&] { cluster.process(stopped).Resume(); });
    cluster.world().RunFor(milliseconds(200 + 50 * round));
    EXPECT_EQ(
        cluster.Select(reader, "SELECT (COUNT(*) AS ?n) { ?x <urn:tag> ?t . ?y <urn:tag> ?t }"),
        StrCat(2 * kItems, "\n"))
        << round;
    cluster.world().RunFor(seconds(5));
  }
}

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
