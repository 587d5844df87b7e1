// Six nodes in three regions place their copies and leaders by region, and survive the loss of one.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

constexpr int kRegionalNodes = 6;

std::string RegionOf(NodeId id) { return StrCat("r", (id.value() + 1) / 2); }

class RegionsTest : public testing::Test {
 protected:
  RegionsTest()
      : cluster_({.nodes = kRegionalNodes, .shards = 6}, [](NodeId id, NodeOptions* options) {
          options->placement.locality.region = RegionOf(id);
        }) {
    Prefer("r2\nr3");
    for (size_t position = 0; position < 6; ++position)
      StrAppend(&insertion_, cluster_.SubjectIn(position), " <urn:p> 1 . ");
    insertion_ = StrCat("INSERT DATA { ", insertion_, "}");
    EXPECT_EQ(cluster_.Update(NodeId{1}, insertion_)->status, 200);
  }

  void Prefer(std::string regions) {
    const auto set = cluster_.Call(
        NodeId{1},
        {.method = "PUT", .path = "/settings/preferred-regions", .body = std::move(regions)});
    EXPECT_EQ(set->status, 200) << set->body;
    cluster_.Run(seconds(30));
  }

  std::set<std::string> RegionsThatLead() {
    std::set<std::string> regions = {RegionOf(cluster_.leader().value())};
    for (size_t position = 0; position < 6; ++position)
      regions.insert(RegionOf(cluster_.shard_leader(position)));
    return regions;
  }

  OperationsCluster cluster_;
  std::string insertion_;
};

TEST_F(RegionsTest, EachRegionHasACopyOfEachShardAndLeadersFollowTheSetting) {
  const placement::Directory directory = cluster_.directory();
  for (const placement::ShardRow& row : directory.shards) {
    std::set<std::string> regions;
    for (const NodeId voter : row.voters) regions.insert(RegionOf(voter));
    EXPECT_EQ(regions.size(), 3);
  }
  EXPECT_EQ(RegionsThatLead(), std::set<std::string>{"r2"});
  Prefer("r1");
  EXPECT_EQ(RegionsThatLead(), std::set<std::string>{"r1"});
}

TEST_F(RegionsTest, TheSecondRegionLeadsWhileTheFirstIsLost) {
  for (const NodeId id : {NodeId{3}, NodeId{4}}) cluster_.process(id).Crash();
  const Duration lost_at = cluster_.world().now();
  EXPECT_EQ(cluster_.Update(NodeId{1}, "DELETE WHERE { ?s ?p ?o }")->status, 200);
  EXPECT_LT(cluster_.world().now() - lost_at, seconds(5));
  cluster_.Run(seconds(30));
  EXPECT_EQ(RegionsThatLead(), std::set<std::string>{"r3"});
  for (const NodeId id : {NodeId{3}, NodeId{4}}) cluster_.process(id).Start();
  cluster_.Run(seconds(60));
  EXPECT_EQ(RegionsThatLead(), std::set<std::string>{"r2"});
}

TEST_F(RegionsTest, StaleReadsNeedNoOtherRegion) {
  // The first stale read gets a timestamp from the leader, which serves until its bound has passed.
  cluster_.Select(NodeId{1}, "SELECT * { ?s ?p ?o }", "max-staleness=60000");
  cluster_.Run(seconds(3));
  for (const NodeId near : {NodeId{1}, NodeId{2}}) {
    for (NodeId far{3}; far.value() <= kRegionalNodes; far = far.Next()) {
      cluster_.world().network().Cut(near, far);
      cluster_.world().network().Cut(far, near);
    }
  }
  const Duration cut_at = cluster_.world().now();
  for (const char* how : {"max-staleness=60000", "consistency=local"}) {
    EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }", how), "6\n");
    for (size_t position = 0; position < 6; ++position) {
      const std::string query = StrCat("SELECT ?o { ", cluster_.SubjectIn(position), " ?p ?o }");
      EXPECT_EQ(cluster_.Select(NodeId{1}, query, how), "1\n");
    }
    // A request to another region would have waited for its timeout.
    EXPECT_LT(cluster_.world().now() - cut_at, milliseconds(100)) << how;
  }
}

}  // namespace
}  // namespace quadraft::node
