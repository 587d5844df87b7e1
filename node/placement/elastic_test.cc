// Whole nodes of an elastic cluster: requests on nodes that lack shards, moves, and growing.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kEmptyNode{5};
constexpr std::string_view kSum = "SELECT (SUM(?o) AS ?n) { ?s <urn:p> ?o }";

std::string InsertHundred() {
  std::string insert = "INSERT DATA {";
  for (int i = 0; i < 100; ++i) {
    StrAppend(&insert, " <urn:s", i, "> <urn:p> ", i, " ; <urn:next> <urn:s", i + 1, "> .");
  }
  return insert + " }";
}

// Returns the status and the body without its last line break.
std::string Shown(const StatusOr<http::Response>& response) {
  if (!response.ok()) return ToString(response.status());
  return StrCat(response->status, " ", response->body.substr(0, response->body.rfind('\n')));
}

nlohmann::json JsonOf(const StatusOr<http::Response>& response) {
  return nlohmann::json::parse(response.ok() ? response->body : "", nullptr, false);
}

std::string OpenSession(ElasticCluster& cluster, NodeId node) {
  const http::Response opened = cluster.Ask(node, "POST", "/sessions");
  EXPECT_EQ(opened.status, 201) << opened.body;
  return JsonOf(opened).value("session", "");
}

// Returns the outcome header: "done" the first time, and "repeated" for a copy.
std::string IncrementInSession(ElasticCluster& cluster, NodeId node, const std::string& session,
                               int sequence) {
  http::Request request = SimCluster::UpdateRequest(
      "DELETE { <urn:s0> <urn:p> ?o } INSERT { <urn:s0> <urn:p> ?n } "
      "WHERE { <urn:s0> <urn:p> ?o BIND(?o + 1 AS ?n) }");
  request.headers.emplace_back("quadraft-session", session);
  request.headers.emplace_back("quadraft-sequence", StrCat(sequence));
  const auto response = cluster.Call(node, std::move(request));
  if (!response.ok() || response->status != 200) return Shown(response);
  return std::string(http::Find(response->headers, "quadraft-outcome"));
}

// Returns the sum of the quads at GET /shards, or -1 if a shard has not reported.
int ListedQuads(ElasticCluster& cluster, NodeId node) {
  int quads = 0;
  for (const nlohmann::json& shard : JsonOf(cluster.Ask(node, "GET", "/shards"))) {
    if (!shard.value("reported", false)) return -1;
    quads += shard.value("quads", 0);
  }
  return quads;
}

class ElasticTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    const auto inserted = cluster_.Update(kEmptyNode, InsertHundred());
    ASSERT_EQ(JsonOf(inserted).value("inserted", 0), 200) << Shown(inserted);
  }

  // Moves the first shard from `from` to the one node with weight that lacks it, and returns that.
  NodeId MoveFirstShard(NodeId from) {
    const placement::ShardRow row = cluster_.directory().shards.front();
    NodeId to{1};
    while (row.HasVoter(to)) to = to.Next();
    const http::Response begun =
        cluster_.Ask(kEmptyNode, "POST", "/shards/1/move", StrCat("from=", from, "&to=", to));
    EXPECT_LT(begun.status, 300) << begun.body;
    return to;
  }

  ElasticCluster cluster_{/*seed=*/1, {.nodes = 5, .shards = 4, .empty_node = kEmptyNode}};
};

TEST_F(ElasticTest, EachShardLiesOnThreeNodes) {
  uint64_t quads = 0;
  for (const NodeId node : cluster_.Running()) {
    EXPECT_EQ(cluster_.node(node)->replicas().groups().size(), node == kEmptyNode ? 1 : 4) << node;
    EXPECT_EQ(cluster_.Select(node, std::string(kSum)), "4950\n") << node;
    EXPECT_EQ(cluster_.Ask(node, "GET", "/readyz").status, 200) << node;
    quads += cluster_.node(node)->shards().quad_count();
  }
  EXPECT_EQ(quads, 3 * 200);
}

TEST_F(ElasticTest, ListsAreCurrentAfterAnUpdateAndAChangeOfLeader) {
  cluster_.world().RunFor(seconds(2));
  for (int i = 1; i <= 3; ++i) {
    const auto inserted =
        cluster_.Update(kEmptyNode, StrCat("INSERT DATA { <urn:a> <urn:b> ", i, " }"));
    ASSERT_EQ(JsonOf(inserted).value("inserted", 0), 1);
    EXPECT_EQ(ListedQuads(cluster_, kEmptyNode), 200 + i);
  }
  const NodeId leader = cluster_.leader().value_or(NodeId{1});
  std::vector<NodeId> voters =
      cluster_.node(leader)->replicas().raft(kSystemGroup).configuration().voters();
  std::erase(voters, leader);
  ASSERT_EQ(cluster_.Ask(leader, "POST", "/members", StrCat("transfer=", voters.front())).status,
            200);
  const nlohmann::json page = JsonOf(cluster_.Ask(kEmptyNode, "GET", "/nodes"));
  for (const nlohmann::json& node : page.at("nodes")) EXPECT_EQ(node.value("state", ""), "live");
  EXPECT_EQ(ListedQuads(cluster_, kEmptyNode), 203);
}

TEST_F(ElasticTest, NodeWithoutShardsFollowsPathsAndEvaluatesUpdates) {
  EXPECT_EQ(cluster_.Select(kEmptyNode, "SELECT (COUNT(*) AS ?n) { <urn:s40> <urn:next>+ ?o }"),
            "60\n");
  const std::string metrics = cluster_.Ask(kEmptyNode, "GET", "/metrics").body;
  for (const char* name : {"gather_rounds", "gathered_bytes", "fragment_rows"}) {
    EXPECT_NE(metrics.find(StrCat("\nquadraft_", name, "_total ")), std::string::npos) << name;
    EXPECT_EQ(metrics.find(StrCat("\nquadraft_", name, "_total 0\n")), std::string::npos) << name;
  }
  const auto deleted = cluster_.Update(
      kEmptyNode, "DELETE { ?s <urn:p> ?o } WHERE { ?s <urn:p> ?o FILTER(?o >= 10) }");
  EXPECT_EQ(JsonOf(deleted).value("deleted", 0), 90) << Shown(deleted);
  for (const std::string parameters : {"", "consistency=local", "max-staleness=1000"}) {
    cluster_.world().RunFor(seconds(1));
    EXPECT_EQ(cluster_.Select(kEmptyNode, std::string(kSum), parameters), "45\n") << parameters;
  }
  EXPECT_EQ(JsonOf(cluster_.Update(kEmptyNode, "DROP ALL")).value("deleted", 0), 110);
}

TEST_F(ElasticTest, EveryNodeGivesTheSameEntityTag) {
  const http::Response first = cluster_.Ask(NodeId{1}, "GET", "/store", "default");
  const http::Response other = cluster_.Ask(kEmptyNode, "GET", "/store", "default");
  ASSERT_EQ(other.status, 200) << other.body;
  EXPECT_NE(http::Find(first.headers, "etag"), "");
  EXPECT_EQ(http::Find(first.headers, "etag"), http::Find(other.headers, "etag"));
}

TEST_F(ElasticTest, SessionsSpreadOverTheShardsAndApplyEachUpdateOnce) {
  constexpr int kSessions = 12;
  for (int i = 0; i < kSessions; ++i) {
    const std::string session = OpenSession(cluster_, kEmptyNode);
    EXPECT_EQ(IncrementInSession(cluster_, kEmptyNode, session, 1), "done");
    EXPECT_EQ(IncrementInSession(cluster_, NodeId{2}, session, 1), "repeated");
    if (i > 0) continue;
    EXPECT_EQ(cluster_.Ask(NodeId{3}, "DELETE", "/sessions/" + session).status, 204);
    EXPECT_TRUE(IncrementInSession(cluster_, kEmptyNode, session, 2).starts_with("410"));
  }
  EXPECT_EQ(cluster_.Select(kEmptyNode, std::string(kSum)), StrCat(4950 + kSessions, "\n"));
  int homes = 0;
  for (const Shards::Part& part : cluster_.node(NodeId{1})->shards().all())
    homes += part.shard->is_local() && part.shard->state().sessions().summary().count > 0 ? 1 : 0;
  EXPECT_GT(homes, 1);
}

TEST_F(ElasticTest, RequestsGoOnWithoutTheLeaderOfARemoteShard) {
  const placement::ShardRow row = cluster_.directory().shards.front();
  const std::string insert = StrCat("INSERT DATA { ", cluster_.SubjectIn(0), " <urn:p> 1000 }");
  for (const NodeId node : row.voters) {
    if (cluster_.node(node)->replicas().is_leader(row.group))
      cluster_.process(node).Crash(sim::CrashKind::kKill);
  }
  cluster_.world().RunFor(seconds(1));
  EXPECT_EQ(JsonOf(cluster_.Update(kEmptyNode, insert)).value("inserted", 0), 1);
  EXPECT_EQ(cluster_.Select(kEmptyNode, std::string(kSum)), "5950\n");
}

TEST_F(ElasticTest, ReplicaLeavesANodeAndReturns) {
  ASSERT_EQ(cluster_.Ask(NodeId{1}, "POST", "/balance/pause").status, 200);
  const NodeId first = cluster_.directory().shards.front().voters.front();
  const NodeId second = MoveFirstShard(first);
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  EXPECT_FALSE(cluster_.node(first)->shards()[0].is_local());
  EXPECT_TRUE(cluster_.node(second)->shards()[0].serves_own_reads());

  cluster_.process(first).Crash(sim::CrashKind::kKill);
  cluster_.process(first).Start();
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  ASSERT_EQ(MoveFirstShard(second), first);
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  EXPECT_TRUE(cluster_.node(first)->shards()[0].serves_own_reads());
  for (const NodeId node : cluster_.Running())
    EXPECT_EQ(cluster_.Select(node, std::string(kSum)), "4950\n") << node;
  EXPECT_EQ(cluster_.fatal_errors(), 0);
}

TEST(DecommissionTest, EmptiedNodeIsNotReady) {
  ElasticCluster cluster(/*seed=*/4, {});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(2));
  EXPECT_EQ(cluster.Ask(NodeId{1}, "GET", "/readyz").status, 200);
  ASSERT_EQ(cluster.Ask(NodeId{2}, "POST", "/nodes/1/decommission").status, 200);
  cluster.world().RunFor(seconds(30));
  const http::Response ready = cluster.Ask(NodeId{1}, "GET", "/readyz");
  EXPECT_EQ(ready.status, 503);
  EXPECT_NE(ready.body.find("is decommissioned"), std::string::npos) << ready.body;
}

TEST(LivenessTest, SilenceOfANewMemberCountsFromItsAddition) {
  ElasticCluster cluster(/*seed=*/5, {.nodes = 3, .joiners = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.process(NodeId{4}).Crash(sim::CrashKind::kKill);
  const NodeId leader = cluster.leader().value_or(NodeId{1});
  ASSERT_EQ(cluster.Call(leader, {.method = "PUT", .path = "/settings/dead-after", .body = "20"})
                .value_or(http::Response{.status = 0})
                .status,
            200);
  cluster.world().RunFor(seconds(30));
  ASSERT_EQ(cluster.Ask(leader, "POST", "/members", "add=4").status, 200);
  const auto state_of_new_member = [&] {
    return JsonOf(cluster.Ask(leader, "GET", "/nodes"))["nodes"][3].value("state", "");
  };
  cluster.world().RunFor(seconds(3));
  EXPECT_EQ(state_of_new_member(), "silent");
  cluster.world().RunFor(seconds(20));
  EXPECT_EQ(state_of_new_member(), "dead");
}

// The node was down when logins became required, so it starts with the old setting.
TEST(RestartTest, NodeThatHasNotCaughtUpHeedsLoginsAndPassesOnNoCommand) {
  ElasticCluster cluster(/*seed=*/3, {.nodes = 3});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const NodeId down = cluster.follower(), up = cluster.leader().value_or(NodeId{1});
  cluster.process(down).Crash(sim::CrashKind::kKill);
  const auto status_of = [&cluster](NodeId node, const http::Request& request) {
    return cluster.Call(node, request).value_or(http::Response{.status = 0}).status;
  };
  const std::string root = R"({"role": "admin", "password": "test-only-root"})";
  ASSERT_EQ(status_of(up, {.method = "PUT", .path = "/users/root", .body = root}), 201);
  ASSERT_EQ(status_of(up, {.method = "PUT", .path = "/settings/auth", .body = "required"}), 200);

  cluster.process(down).Start();
  ASSERT_TRUE(
      cluster.world().RunUntilTrue([&] { return cluster.node(down) != nullptr; }, seconds(5)));
  const int anonymous = status_of(down, {.method = "POST", .path = "/balance/pause"});
  EXPECT_TRUE(anonymous == 503 || anonymous == 401) << anonymous;
  http::Request update = SimCluster::UpdateRequest("INSERT DATA { <urn:a> <urn:b> 1 }");
  update.headers.emplace_back("authorization",
                              "Basic " + absl::Base64Escape("root:test-only-root"));
  EXPECT_EQ(status_of(down, update), 200);
  EXPECT_TRUE(cluster.directory().paused.empty());
}

TEST(GrowTest, ClassicClusterKeepsItsQuadsAndSessionsAndTakesANewNode) {
  for (const uint32_t shards : {1, 4}) {
    SCOPED_TRACE(shards);
    ElasticCluster cluster(/*seed=*/2, {.nodes = 3, .joiners = 1, .shards = shards, .replicas = 0});
    ASSERT_TRUE(cluster.WaitForLeader());
    ASSERT_EQ(JsonOf(cluster.Update(NodeId{1}, InsertHundred())).value("inserted", 0), 200);
    const std::string session = OpenSession(cluster, NodeId{2});
    ASSERT_EQ(IncrementInSession(cluster, NodeId{2}, session, 1), "done");

    const http::Response grown = cluster.Ask(NodeId{3}, "POST", "/cluster/grow", "replicas=3");
    ASSERT_EQ(grown.status, 200) << grown.body;
    EXPECT_EQ(ListedQuads(cluster, cluster.leader().value_or(NodeId{1})), 200);
    EXPECT_EQ(IncrementInSession(cluster, NodeId{1}, session, 1), "repeated");
    EXPECT_EQ(IncrementInSession(cluster, NodeId{1}, session, 2), "done");
    ASSERT_TRUE(cluster.WaitUntilSettled());

    const NodeId leader = cluster.leader().value_or(NodeId{1});
    ASSERT_EQ(cluster.Ask(leader, "POST", "/members", "add=4").status, 200);
    cluster.world().RunFor(seconds(20));
    ASSERT_TRUE(cluster.WaitUntilSettled());
    for (const NodeId node : cluster.Running()) {
      cluster.process(node).Crash(sim::CrashKind::kKill);
      cluster.process(node).Start();
    }
    ASSERT_TRUE(cluster.WaitUntilSettled());
    EXPECT_EQ(IncrementInSession(cluster, NodeId{4}, session, 2), "repeated");
    for (const NodeId node : cluster.Running()) {
      EXPECT_EQ(cluster.Select(node, std::string(kSum)), "4952\n") << node;
      EXPECT_FALSE(cluster.node(node)->replicas().HasGroup(meta::MetaData::kMetaGroup)) << node;
    }
    EXPECT_EQ(cluster.fatal_errors(), 0);
  }
}

}  // namespace
}  // namespace quadraft::node
