// A cluster with several shards, as its clients see it: like one with one.
#include <gtest/gtest.h>

#include <functional>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kOne{1}, kTwo{2}, kThree{3};

SimCluster::Configure WithShards(uint32_t shards) {
  return [shards](NodeId, NodeOptions* options) { options->shards = shards; };
}

std::string Inserts(int from, int to) {
  std::string text = "INSERT DATA {";
  for (int i = from; i < to; ++i) StrAppend(&text, " <http://s/", i, "> <http://p> ", i, " .");
  return text + " }";
}

class ShardsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster.WaitForLeader());
    // Of every shard, and of the group that gives timestamps.
    ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return Ready(); }, seconds(10)));
  }
  bool Ready() {
    for (const NodeId id : {kOne, kTwo, kThree}) {
      if (cluster.node(id) == nullptr) return false;
      for (const GroupId group : cluster.node(id)->replicas().groups()) {
        if (!cluster.node(id)->replicas().leader(group)) return false;
      }
    }
    return true;
  }
  void Update(NodeId node, const std::string& text, int status = 200) {
    const auto response = cluster.Update(node, text);
    ASSERT_TRUE(response.ok()) << ToString(response.status());
    EXPECT_EQ(response->status, status) << response->body;
    last = response->body;
  }
  SimCluster cluster{7, 3, {}, 0, WithShards(5)};
  std::string last;
};

TEST_F(ShardsTest, QuadsOfAnySubjectAreFoundOnEveryNode) {
  Update(kOne, Inserts(0, 40));
  EXPECT_NE(last.find("\"inserted\": 40"), last.npos) << last;
  for (const NodeId node : {kOne, kTwo, kThree}) {
    EXPECT_EQ(cluster.Select(node, "SELECT (COUNT(*) AS ?n) (SUM(?o) AS ?sum) { ?s ?p ?o }"),
              "40,780\n");
    EXPECT_EQ(cluster.Select(node, "SELECT ?o { <http://s/17> ?p ?o }"), "17\n");
  }
  size_t used = 0;
  for (size_t i = 0; i < 5; ++i) used += cluster.node(kOne)->shards()[i].state().quad_count() > 0;
  EXPECT_GT(used, 3u);
}

TEST_F(ShardsTest, AnUpdateOverSeveralShardsIsOne) {
  Update(kOne, Inserts(0, 20));
  Update(kTwo,
         "DELETE { ?s <http://p> ?o } INSERT { ?s <http://p> ?more } WHERE { ?s <http://p> ?o "
         "BIND(?o + 100 AS ?more) }");
  EXPECT_NE(last.find("\"inserted\": 20"), last.npos) << last;
  EXPECT_NE(last.find("\"deleted\": 20"), last.npos) << last;
  EXPECT_EQ(cluster.Select(kThree, "SELECT (SUM(?o) AS ?sum) { ?s ?p ?o }"), "2190\n");
  Update(kThree, "DROP ALL");
  EXPECT_NE(last.find("\"deleted\": 20"), last.npos) << last;
  EXPECT_EQ(cluster.Select(kOne, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), "0\n");
}

// Each moves money from one account to another; nobody ever sees another sum.
TEST_F(ShardsTest, TransfersBesideEachOtherKeepTheSum) {
  Update(kOne, Inserts(0, 10));
  int open = 0, done = 0;
  for (int i = 0; i < 60; ++i) {
    const std::string from = StrCat("<http://s/", i % 10, ">"),
                      to = StrCat("<http://s/", (i * 7 + 3) % 10, ">");
    if (from == to) continue;
    ++open;
    cluster.Send(
        NodeId(static_cast<uint64_t>(1 + i % 3)),
        SimCluster::UpdateRequest(
            StrCat("DELETE { ", from, " <http://p> ?a . ", to, " <http://p> ?b } INSERT { ", from,
                   " <http://p> ?x . ", to, " <http://p> ?y } WHERE { ", from, " <http://p> ?a . ",
                   to, " <http://p> ?b BIND(?a - 1 AS ?x) BIND(?b + 1 AS ?y) }")),
        [&](const StatusOr<http::Response>& response) {
          --open;
          done += response.ok() && response->status == 200;
        });
    if (i % 10 == 0) {
      EXPECT_EQ(cluster.Select(kTwo, "SELECT (SUM(?o) AS ?sum) (COUNT(*) AS ?n) { ?s ?p ?o }"),
                "45,10\n");
    }
  }
  ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return open == 0; }, seconds(60)));
  EXPECT_GT(done, 40);
  EXPECT_EQ(cluster.Select(kTwo, "SELECT (SUM(?o) AS ?sum) (COUNT(*) AS ?n) { ?s ?p ?o }"),
            "45,10\n");
}

TEST_F(ShardsTest, ANodeThatIsStartedAgainHasTheSame) {
  Update(kOne, Inserts(0, 30));
  for (const NodeId node : {kOne, kTwo, kThree})
    cluster.process(node).Crash(sim::CrashKind::kPower);
  for (const NodeId node : {kOne, kTwo, kThree}) cluster.process(node).Start();
  ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return Ready(); }, seconds(20)));
  EXPECT_EQ(cluster.Select(kThree, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), "30\n");
  Update(kTwo, Inserts(25, 50));
  EXPECT_EQ(cluster.Select(kOne, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), "50\n");
}

// Somebody always writes in some shard while it is evaluated.
TEST_F(ShardsTest, AnUpdateOfAllShardsGetsItsTurn) {
  Update(kOne, Inserts(0, 40));
  bool stop = false;
  int written = 0, open = 0;
  std::function<void(int)> write = [&](int i) {
    if (stop) return;
    ++open;
    const std::string subject = StrCat("<http://s/", i % 40, ">");
    cluster.Send(
        NodeId(static_cast<uint64_t>(1 + i % 3)),
        SimCluster::UpdateRequest(StrCat("DELETE { ", subject, " ?p ?o } INSERT { ", subject,
                                         " ?p ", i, " } WHERE { ", subject, " ?p ?o }")),
        [&, i](const StatusOr<http::Response>& response) {
          --open;
          written += response.ok() && response->status == 200;
          write(i + 7);
        });
  };
  for (int i = 0; i < 12; ++i) write(i);
  for (int i = 0; i < 3; ++i) {
    Update(kTwo,
           "DELETE { ?s <http://p> ?o } INSERT { ?s <http://p> 0 } WHERE { ?s <http://p> ?o }");
  }
  EXPECT_GT(written, 100);
  stop = true;
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return open == 0; }, seconds(20)));
}

// It has no data to evaluate an update with: whoever has it does that.
TEST(ShardsWithAWitnessTest, UpdatesMayBeSentToIt) {
  SimCluster cluster(15, 2, {}, /*joiners=*/1, [](NodeId id, NodeOptions* options) {
    options->shards = 3;
    options->witness = id == kThree;
  });
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  for (const char* change : {"add", "promote"}) {
    const bool adds = std::string_view(change) == "add";
    const std::string query = adds ? "witness=3@h3:7000" : "promote=3";
    const auto changed =
        cluster.Call(*cluster.leader(), {.method = "POST", .path = "/members", .query = query});
    ASSERT_TRUE(changed.ok());
    ASSERT_EQ(changed->status, 200) << changed->body;
    cluster.world().RunFor(seconds(5));
  }
  const auto update = [&](const std::string& text) {
    const auto response = cluster.Update(kThree, text);
    ASSERT_TRUE(response.ok()) << ToString(response.status());
    EXPECT_EQ(response->status, 200) << response->body;
  };
  update(Inserts(0, 20));
  update("DELETE { ?s ?p ?o } INSERT { ?s ?p 1 } WHERE { ?s ?p ?o }");
  update("DELETE { <http://s/3> ?p ?o } INSERT { <http://s/3> ?p 5 } WHERE { <http://s/3> ?p ?o }");
  EXPECT_EQ(cluster.Select(kOne, "SELECT (SUM(?o) AS ?sum) { ?s ?p ?o }"), "24\n");
  const std::string refused = cluster.Select(kThree, "SELECT ?o { ?s ?p ?o }");
  EXPECT_NE(refused.find("node 3 is a witness and holds no data"), refused.npos) << refused;
  EXPECT_EQ(cluster.Call(kThree, {.method = "GET", .path = "/audit/heads"})->status, 503);
}

}  // namespace
}  // namespace quadraft::node
