// A change of the partitioner together with the features that it must leave intact.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "node/testing/elastic_cluster.h"
#include "node/testing/past_client.h"

namespace quadraft::node {
namespace {

class RepartitionTest : public testing::Test {
 protected:
  static constexpr NodeId kAsked{1};

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    std::string quads;
    for (int i = 0; i < 100; ++i)
      StrAppend(&quads, "<urn:s:", i, "> <urn:a> ", i, " ; <urn:b> 1 . ");
    filled_at_ = client_.Update(kAsked, StrCat("INSERT DATA { ", quads, "}"));
    ASSERT_NE(filled_at_, 0);
  }

  http::Response Begin(std::string plan, std::string query = "") {
    return client_.Send(kAsked, "POST", "/partitioner/change", std::move(query), std::move(plan));
  }
  // Returns the outcome of the change, once it has ended.
  std::string AwaitOutcome() {
    nlohmann::json status;
    for (int look = 0; look < 300; ++look) {
      status = nlohmann::json::parse(client_.Send(kAsked, "GET", "/partitioner/change").body,
                                     nullptr, false);
      if (status.contains("last") && !status.contains("running")) return status["last"]["outcome"];
      cluster_.world().RunFor(milliseconds(100));
    }
    return status.dump();
  }
  void ExpectAllQuadsEverywhere() {
    for (const NodeId id : cluster_.Running()) {
      EXPECT_EQ(cluster_.Select(id, "SELECT (SUM(?a) AS ?n) { ?s <urn:a> ?a ; <urn:b> 1 }"),
                "4950\n");
      EXPECT_EQ(client_.Objects(id, "", "<urn:s:7> ?p ?o"), "1 7");
    }
  }

  ElasticCluster cluster_{1, {.nodes = 4, .shards = 3}};
  PastClient client_{&cluster_};
  uint64_t filled_at_ = 0;
};

TEST_F(RepartitionTest, DataSurvivesTwoChangesASplitAndARestart) {
  ASSERT_EQ(Begin("predicate:2", "shards=2").status, 200);
  ASSERT_EQ(AwaitOutcome(), "done");
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  ASSERT_EQ(cluster_.directory().shards.size(), 2);
  ExpectAllQuadsEverywhere();
  ASSERT_EQ(cluster_.Split(kAsked, cluster_.directory().shards[0].id).status, 200);
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  ASSERT_EQ(Begin("prefix:2").status, 200);
  ASSERT_EQ(AwaitOutcome(), "done");
  const std::vector<NodeId> nodes = cluster_.Running();
  for (const NodeId id : nodes) cluster_.process(id).Crash();
  for (const NodeId id : nodes) cluster_.process(id).Start();
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  EXPECT_EQ(cluster_.directory().shards.size(), 3);
  ExpectAllQuadsEverywhere();
}

TEST_F(RepartitionTest, ThePastStaysReadable) {
  const uint64_t deleted_at = client_.Update(kAsked, "DELETE DATA { <urn:s:7> <urn:a> 7 }");
  ASSERT_EQ(Begin("predicate:2").status, 200);
  ASSERT_EQ(AwaitOutcome(), "done");
  const uint64_t inserted_at = client_.Update(kAsked, "INSERT DATA { <urn:s:7> <urn:a> 8 }");
  EXPECT_EQ(client_.Objects(kAsked, StrCat("at=", filled_at_), "<urn:s:7> ?p ?o"), "1 7");
  EXPECT_EQ(client_.Objects(kAsked, StrCat("at=", deleted_at), "<urn:s:7> ?p ?o"), "1");
  const std::string rows =
      client_.DiffRows(kAsked, StrCat("from=", filled_at_, "&to=", inserted_at));
  EXPECT_EQ(std::ranges::count(rows, '\n'), 1) << rows;
}

TEST_F(RepartitionTest, ARepeatedUpdateOfASessionTakesEffectOnce) {
  const std::string session =
      nlohmann::json::parse(client_.Send(kAsked, "POST", "/sessions").body)["session"];
  http::Request update = SimCluster::UpdateRequest(
      "DELETE { <urn:s:7> <urn:a> ?n } INSERT { <urn:s:7> <urn:a> ?m } "
      "WHERE { <urn:s:7> <urn:a> ?n BIND(?n + 1 AS ?m) }");
  update.headers.emplace_back("quadraft-session", session);
  update.headers.emplace_back("quadraft-sequence", "1");
  ASSERT_EQ(client_.Send(kAsked, update).status, 200);
  ASSERT_EQ(Begin("predicate:2", "shards=4").status, 200);
  ASSERT_EQ(AwaitOutcome(), "done");
  ASSERT_EQ(client_.Send(kAsked, update).status, 200);
  EXPECT_EQ(client_.Objects(kAsked, "", "<urn:s:7> <urn:a> ?o"), "8");
}

TEST_F(RepartitionTest, ACancelledChangeLeavesNoReplicaBehind) {
  ASSERT_EQ(Begin("predicate:2").status, 200);
  EXPECT_EQ(Begin("prefix:1").status, 412);
  EXPECT_EQ(cluster_.Split(kAsked, ShardId(1)).status, 412);
  ASSERT_EQ(client_.Send(kAsked, "DELETE", "/partitioner/change").status, 200);
  ASSERT_EQ(AwaitOutcome(), "cancelled");
  cluster_.world().RunFor(seconds(5));
  size_t replicas = 0;
  for (const NodeId id : cluster_.Running())
    replicas += cluster_.node(id)->replicas().groups().size() - 1;
  EXPECT_EQ(replicas, 9);
  ExpectAllQuadsEverywhere();
}

// An erasure cancels the change by an edit of the directory, and the second erasure ends the first.
TEST_F(RepartitionTest, AnErasureThatIsReplacedDuringItsEditLeavesTheDirectoryOpen) {
  const NodeId leader = cluster_.leader().value_or(kAsked);
  ASSERT_EQ(Begin("predicate:2", "shards=4").status, 200);
  for (int i = 0; i < 40; ++i) {
    cluster_.Send(leader, {.method = "POST", .path = "/compact", .query = "erase=true"},
                  [](auto) {});
    cluster_.world().RunFor(microseconds(300) * i);
  }
  EXPECT_EQ(AwaitOutcome().find("running"), std::string::npos);
  EXPECT_TRUE(cluster_.WaitUntilSettled());
  EXPECT_EQ(cluster_.Split(kAsked, cluster_.directory().shards[0].id).status, 200);
}

TEST_F(RepartitionTest, TheChangeWaitsForASilentNodeAndSaysSo) {
  ASSERT_EQ(Begin("predicate:2", "shards=4").status, 200);
  cluster_.process(NodeId{4}).Crash();
  cluster_.world().RunFor(seconds(15));
  const std::string status = client_.Send(kAsked, "GET", "/partitioner/change").body;
  EXPECT_NE(status.find("waits_for"), std::string::npos) << status;
  EXPECT_NE(client_.Send(kAsked, "GET", "/status").body.find("partitioner_change"),
            std::string::npos);
  EXPECT_NE(client_.Send(kAsked, "GET", "/tasks").body.find("partitioner"), std::string::npos);
  cluster_.process(NodeId{4}).Start();
  ASSERT_EQ(AwaitOutcome(), "done");
  ExpectAllQuadsEverywhere();
  const std::string events = client_.Send(kAsked, "GET", "/events").body;
  EXPECT_EQ(events.find("split off"), std::string::npos) << events;
}

TEST_F(RepartitionTest, BadRequestsChangeNothing) {
  EXPECT_EQ(Begin("").status, 400);
  EXPECT_EQ(Begin(R"({"by": "colour"})").status, 400);
  EXPECT_EQ(Begin("hash", "shards=0").status, 400);
  EXPECT_EQ(Begin("hash", "shards=100000").status, 400);
  EXPECT_EQ(Begin("prefix:1", "dry-run=true").status, 200);
  EXPECT_EQ(cluster_.directory().next_group, 0);
}

}  // namespace
}  // namespace quadraft::node
