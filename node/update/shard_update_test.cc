// The guards around an update hold with any number of shards: sessions, the disk and size limits.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/sharded_cluster.h"

namespace quadraft::node {
namespace {

http::Request IncrementInSession(const std::string& session) {
  http::Request request = SimCluster::UpdateRequest(
      "DELETE { ?s <urn:v> ?o } INSERT { ?s <urn:v> ?n } WHERE { ?s <urn:v> ?o BIND(?o + 1 AS ?n) "
      "}");
  request.headers.emplace_back("quadraft-session", session);
  request.headers.emplace_back("quadraft-sequence", "1");
  return request;
}

class SessionGuardTest : public testing::TestWithParam<uint32_t> {
 protected:
  static constexpr Duration kSessionTimeout = seconds(5);

  void SetUp() override {
    ASSERT_TRUE(cluster.WaitForAllLeaders());
    const std::string insert = "INSERT DATA { <urn:a> <urn:v> 0 . <urn:b> <urn:v> 0 }";
    ASSERT_EQ(ShardedCluster::StatusOf(cluster.Update(NodeId{1}, insert)), 200);
  }
  std::string Register() {
    const auto response =
        cluster.Call(cluster.LeaderOf(0), {.method = "POST", .path = "/sessions"});
    EXPECT_EQ(ShardedCluster::StatusOf(response), 201);
    if (!response.ok()) return {};
    const std::string_view before = R"("session": ")";
    const size_t begin = response->body.find(before) + before.size();
    return response->body.substr(begin, response->body.find('"', begin) - begin);
  }
  void ExpectGoneOnEveryNode(const std::string& session) {
    for (const NodeId node : ShardedCluster::kNodes) {
      const auto response = cluster.Call(node, IncrementInSession(session));
      ASSERT_EQ(ShardedCluster::StatusOf(response), 410) << session << " at node " << node;
      EXPECT_EQ(http::Find(response->headers, "quadraft-outcome"), "none");
    }
    EXPECT_EQ(Sum(), "0\n");
  }
  std::string Sum() {
    return cluster.Select(NodeId{2}, "SELECT (SUM(?o) AS ?n) { ?s <urn:v> ?o }");
  }

  ShardedCluster cluster{/*seed=*/1, GetParam(), [](NodeId, NodeOptions* options) {
                           options->sessions.timeout = kSessionTimeout;
                         }};
};

TEST_P(SessionGuardTest, UnknownSessionGets410AndChangesNothing) {
  ExpectGoneOnEveryNode("999999-0123456789abcdef");  // The number lies beyond the log.
  ExpectGoneOnEveryNode("1-0123456789abcdef");
}

TEST_P(SessionGuardTest, ExpiredSessionGets410AndChangesNothing) {
  const std::string session = Register();
  // No entry tells the state of the time that passes, so it still has the session.
  cluster.world().RunFor(kSessionTimeout + seconds(1));
  ExpectGoneOnEveryNode(session);
}

TEST_P(SessionGuardTest, NewSessionIsKnownToALaggingNode) {
  Register();  // The first session of a cluster needs an answer from every node.
  // In an elastic cluster any shard may get the session, so each node lags in turn.
  int sum = 0;
  for (const NodeId lagging : cluster.all_nodes()) {
    if (lagging == cluster.LeaderOf(0)) continue;
    sim::SimNetwork& network = cluster.world().network();
    for (const NodeId other : cluster.all_nodes()) {
      if (other == lagging) continue;
      network.Clog(other, lagging);
      cluster.world().After(milliseconds(20),
                            [&network, other, lagging] { network.Unclog(other, lagging); });
    }
    const std::string session = Register();
    EXPECT_EQ(ShardedCluster::StatusOf(cluster.Call(lagging, IncrementInSession(session))), 200);
    EXPECT_EQ(Sum(), StrCat(sum += 2, "\n"));
  }
}

INSTANTIATE_TEST_SUITE_P(Shards, SessionGuardTest, testing::Values(1, 2, 7));

class ShardUpdatesTest : public testing::Test {
 protected:
  static constexpr size_t kPartBytesMax = 100'000;

  void SetUp() override { ASSERT_TRUE(cluster.WaitForAllLeaders()); }
  int Update(NodeId node, std::string text) {
    return ShardedCluster::StatusOf(cluster.Update(node, std::move(text)));
  }
  std::string Count() { return cluster.Select(NodeId{1}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"); }

  ShardedCluster cluster{/*seed=*/2, /*shards=*/3, [](NodeId, NodeOptions* options) {
                           options->transactions.part_bytes_max = kPartBytesMax;
                         }};
};

TEST_F(ShardUpdatesTest, NearlyFullDiskRefusesInsertsAndAllowsDeletes) {
  const std::string subject = cluster.SubjectIn(1);
  ASSERT_EQ(Update(NodeId{1}, StrCat("INSERT DATA { ", subject, " <urn:p> 1, 2 }")), 200);
  cluster.world().RunFor(seconds(1));
  // Another process takes all space except for the node's reserve.
  for (const NodeId node : cluster.all_nodes()) {
    sim::SimDisk& disk = cluster.process(node).disk();
    disk.set_capacity_bytes(disk.used_bytes() + disk.reserve_bytes());
  }
  for (const NodeId node : ShardedCluster::kNodes) {
    EXPECT_EQ(Update(node, StrCat("INSERT DATA { ", subject, " <urn:p> 3 }")), 507) << node;
    EXPECT_EQ(
        Update(node, StrCat("INSERT { ", subject, " <urn:q> ?o } WHERE { ", subject, " ?p ?o }")),
        507);
  }
  EXPECT_EQ(Update(NodeId{2}, StrCat("DELETE DATA { ", subject, " <urn:p> 1 }")), 200);
  EXPECT_EQ(Count(), "1\n");
}

TEST_F(ShardUpdatesTest, CommitsAreTimed) {
  const std::string_view name = "quadraft_raft_commit_duration_seconds_count";
  const uint64_t before = cluster.Metric(name);
  for (const NodeId node : ShardedCluster::kNodes)
    ASSERT_EQ(Update(node, StrCat("INSERT DATA { <urn:s> <urn:p> ", node, " }")), 200);
  EXPECT_EQ(cluster.Metric(name) - before, ShardedCluster::kNodes.size());
}

TEST_F(ShardUpdatesTest, FailedProposalsAreCounted) {
  const std::string_view name = "quadraft_raft_proposals_failed_total{";
  ASSERT_EQ(cluster.Metric(name), 0u);
  const NodeId leader = cluster.LeaderOf(1);
  const std::string insert = StrCat("INSERT DATA { ", cluster.SubjectIn(1), " <urn:p> 1 }");
  for (const NodeId node : cluster.all_nodes()) {
    if (node != leader) cluster.world().network().Cut(leader, node);
  }
  EXPECT_GE(Update(leader, insert), 503);
  EXPECT_EQ(cluster.Metric(name), 1u);
}

TEST_F(ShardUpdatesTest, TooMuchForOneShardGets413) {
  const std::string subject = cluster.SubjectIn(1), other = cluster.SubjectIn(2);
  const std::string half = StrCat("\"", std::string(kPartBytesMax * 6 / 10, 'x'), "\"");
  const std::string whole = StrCat("\"", std::string(kPartBytesMax, 'x'), "\"");
  ASSERT_EQ(Update(NodeId{1}, StrCat("INSERT DATA { ", subject, " <urn:p> ", half, " . ", other,
                                     " <urn:p> ", half, " }")),
            200);
  for (const NodeId node : ShardedCluster::kNodes) {
    for (const std::string& text : {
             StrCat("INSERT DATA { ", subject, " <urn:q> ", whole, " }"),
             StrCat("INSERT DATA { ", subject, " <urn:q> ", whole, " . ", other, " <urn:q> 1 }"),
             StrCat("INSERT { ", subject, " <urn:q> ?twice } WHERE { ", subject,
                    " <urn:p> ?o BIND(CONCAT(?o, ?o) AS ?twice) }"),
         }) {
      const auto response = cluster.Update(node, text);
      ASSERT_EQ(ShardedCluster::StatusOf(response), 413) << text.substr(0, 60);
      EXPECT_EQ(http::Find(response->headers, "quadraft-outcome"), "none");
      EXPECT_EQ(http::Find(response->headers, "retry-after"), "");
      EXPECT_NE(response->body.find("Split the update"), std::string::npos) << response->body;
    }
  }
  EXPECT_EQ(Count(), "2\n");
}

}  // namespace
}  // namespace quadraft::node
