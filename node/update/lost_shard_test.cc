// Updates and queries while one shard of an elastic cluster has no majority.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

testing::AssertionResult IsUnavailableWith(const http::Response& response, std::string_view text) {
  if (response.status == 503 && response.body.find(text) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << response.status << " " << response.body;
}

// Shard 1 is lost and shard 2 stays healthy. They share no node, and `kAsked` holds neither.
class LostShardTest : public testing::Test {
 protected:
  static constexpr NodeId kAsked{7};
  static constexpr std::string_view kShardIsLost = "shard 1 has lost the majority";
  // Every node has heard of a loss within this time.
  static constexpr Duration kNoticedAfter = seconds(8);

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(3));
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    const placement::Directory directory = cluster_.directory();
    lost_voters_ = directory.shards[0].voters;
    healthy_voters_ = directory.shards[1].voters;
    ASSERT_FALSE(raft::Intersect(raft::NodeSet(lost_voters_), raft::NodeSet(healthy_voters_)));
    lost_ = cluster_.SubjectIn(0);
    healthy_ = cluster_.SubjectIn(1);
  }
  void TearDown() override { EXPECT_EQ(cluster_.fatal_errors(), 0); }

  void LoseShard() {
    for (const NodeId node : {lost_voters_[0], lost_voters_[1]}) cluster_.process(node).Crash();
  }
  http::Response Call(NodeId node, http::Request request) {
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = 0});
  }
  http::Response Update(std::string text, int timeout_ms = 3000, NodeId node = kAsked) {
    http::Request request = SimCluster::UpdateRequest(std::move(text));
    request.query = StrCat("timeout=", timeout_ms);
    return Call(node, std::move(request));
  }
  http::Response Query(NodeId node, std::string text, std::string parameters = {}) {
    return Call(node, SimCluster::QueryRequest(std::move(text), std::move(parameters), "text/csv"));
  }
  std::string CountOfHealthySubject() {
    return cluster_.Select(kAsked, StrCat("SELECT (COUNT(*) AS ?n) { ", healthy_, " ?p ?o }"));
  }
  bool HealthyShardHasLocks() {
    return std::ranges::any_of(healthy_voters_, [this](NodeId node) {
      return cluster_.node(node)->shards()[1].state().transactions().has_prepared();
    });
  }
  std::string DeletionOfNeighbours() const {
    return StrCat("DELETE { ", healthy_, " ?p ?o . ?o ?q ?r } WHERE { ", healthy_,
                  " ?p ?o OPTIONAL { ?o ?q ?r } }");
  }

  ElasticCluster cluster_{/*seed=*/1, {.nodes = 7, .shards = 2, .empty_node = kAsked}};
  std::vector<NodeId> lost_voters_, healthy_voters_;
  // Each of these is a subject in that shard.
  std::string lost_, healthy_;
};

TEST_F(LostShardTest, ScansOfLiteralsDoNotInvolveTheLostShard) {
  std::string text = StrCat("INSERT DATA { ", healthy_, " <urn:p> 0");
  for (size_t i = 0; i < 40; ++i) StrAppend(&text, ", \"text ", i, "\"");
  ASSERT_EQ(Update(text + " }").status, 200);
  LoseShard();
  cluster_.world().RunFor(kNoticedAfter);
  const http::Response response = Update(DeletionOfNeighbours(), 3000, healthy_voters_[0]);
  EXPECT_EQ(response.status, 200) << response.body;
  EXPECT_EQ(CountOfHealthySubject(), "0\n");
}

// With too many scans to list, the update locks the patterns of its text, which concern all shards.
TEST_F(LostShardTest, UpdateThatLocksTheLostShardWithoutReadingItIsRefused) {
  const ShardMap map = cluster_.node(kAsked)->shards().map();
  std::string text = StrCat("INSERT DATA { ", healthy_, " <urn:p> 0");
  size_t count = 1;
  for (int i = 0; count <= sparql::kReadPatternsMax + 1; ++i) {
    const std::string iri = StrCat("urn:neighbour", i);
    if (map.Of(rdf::Term::Iri(iri)) != 1) continue;
    StrAppend(&text, ", <", iri, ">");
    ++count;
  }
  ASSERT_EQ(Update(text + " }").status, 200);
  LoseShard();
  cluster_.world().RunFor(kNoticedAfter);
  EXPECT_TRUE(
      IsUnavailableWith(Update(DeletionOfNeighbours(), 1000, healthy_voters_[0]), kShardIsLost));
  EXPECT_FALSE(HealthyShardHasLocks());
  EXPECT_EQ(CountOfHealthySubject(), StrCat(count, "\n"));
}

TEST_F(LostShardTest, RefusalsNameTheShardBeforeAndAfterTheLossIsNoticed) {
  const std::string both =
      StrCat("INSERT DATA { ", lost_, " <urn:p> 1 . ", healthy_, " <urn:p> 1 }");
  const std::string copy =
      StrCat("INSERT { ", healthy_, " <urn:p> ?o } WHERE { ", lost_, " ?p ?o }");
  const std::string one = StrCat("INSERT DATA { ", lost_, " <urn:p> 1 }");
  LoseShard();
  // By then the system group has a leader again, and the shard has none.
  cluster_.world().RunFor(seconds(2));
  ASSERT_TRUE(cluster_.node(kAsked)->shards().CheckMajority(ShardId{1}).ok());
  for (const std::string& text : {both, copy, one})
    EXPECT_TRUE(IsUnavailableWith(Update(text, 500), "shard 1")) << text;
  const http::Response late =
      Query(kAsked, StrCat("SELECT * { ", lost_, " ?p ?o }"), "timeout=500");
  EXPECT_NE(late.body.find("shard 1"), std::string::npos) << late.body;

  cluster_.world().RunFor(kNoticedAfter);
  for (const std::string& text : {both, copy, one})
    EXPECT_TRUE(IsUnavailableWith(Update(text), kShardIsLost)) << text;
  EXPECT_FALSE(HealthyShardHasLocks());
}

TEST_F(LostShardTest, LocksOfAnUpdateThatWasUnderWayNameTheAwaitedShard) {
  const std::string both =
      StrCat("INSERT DATA { ", lost_, " <urn:p> 1 . ", healthy_, " <urn:p> 1 }");
  cluster_.Send(kAsked, SimCluster::UpdateRequest(both), [](const StatusOr<http::Response>&) {});
  ASSERT_TRUE(cluster_.world().RunUntilTrue([this] { return HealthyShardHasLocks(); }, seconds(5)));
  LoseShard();
  cluster_.world().RunFor(kNoticedAfter);
  ASSERT_TRUE(HealthyShardHasLocks());

  const std::string query = StrCat("SELECT * { ", healthy_, " ?p ?o }");
  for (const NodeId node : {kAsked, healthy_voters_[0]})
    EXPECT_TRUE(IsUnavailableWith(Query(node, query), kShardIsLost)) << node;
  EXPECT_TRUE(
      IsUnavailableWith(Update(StrCat("DELETE WHERE { ", healthy_, " ?p ?o }")), kShardIsLost));
  EXPECT_EQ(Update(StrCat("INSERT DATA { ", healthy_, " <urn:other> 1 }")).status, 200);

  cluster_.process(lost_voters_[0]).Start();
  EXPECT_TRUE(
      cluster_.world().RunUntilTrue([this] { return !HealthyShardHasLocks(); }, seconds(30)));
}

TEST(LostQuorumTest, LocalScanOfARestartedNodeDoesNotWaitForItsTimeout) {
  ElasticCluster cluster(/*seed=*/1, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  // The system group's state reaches the disk, and that of the shards does not.
  const NodeId survivor{1};
  ASSERT_TRUE(cluster.node(survivor)->replicas().CompactNow(kSystemGroup, false).ok());
  cluster.world().RunFor(seconds(1));
  for (const NodeId node : cluster.Running()) cluster.process(node).Crash();
  cluster.process(survivor).Start();
  cluster.world().RunFor(seconds(2));
  const auto response = cluster.Call(
      survivor, SimCluster::QueryRequest("SELECT * { ?s ?p ?o }", "consistency=local", "text/csv"),
      seconds(10));
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_TRUE(IsUnavailableWith(*response, "could be read"));
}

}  // namespace
}  // namespace quadraft::node
