// Queries on a node without shards, in a cluster whose other nodes hold all of them.
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <sstream>
#include <string>

#include "net/http/percent.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

class QueryRelayTest : public testing::Test {
 protected:
  static constexpr NodeId kWithoutShards{4};
  static constexpr char kJoin[] = "SELECT (SUM(?v) AS ?n) { ?s <urn:next> ?t . ?t <urn:v> ?v }";

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    std::string quads;
    for (int i = 0; i < 100; ++i)
      StrAppend(&quads, "<urn:s", i, "> <urn:v> ", i, " ; <urn:next> <urn:s", i + 1, "> . ");
    ASSERT_EQ(cluster_.Update(kWithoutShards, StrCat("INSERT DATA { ", quads, "}"))->status, 200);
  }

  uint64_t Relayed() { return Metric("quadraft_queries_relayed_total"); }
  uint64_t Metric(std::string_view metric) {
    const std::string page = cluster_.Ask(kWithoutShards, "GET", "/metrics").body;
    const std::string name = StrCat("\n", metric, " ");
    return std::stoull(page.substr(page.find(name) + name.size()));
  }

  ElasticCluster cluster_{1,
                          {.nodes = 4, .shards = 3, .empty_node = kWithoutShards},
                          [](NodeId, NodeOptions* options) { options->relays_queries = true; }};
};

TEST_F(QueryRelayTest, OnlyAFreshQueryThatIsNotSelectiveIsRelayed) {
  EXPECT_EQ(cluster_.Select(kWithoutShards, kJoin), "4950\n");
  EXPECT_EQ(Relayed(), 1);
  EXPECT_EQ(cluster_.Select(kWithoutShards, "SELECT ?v { <urn:s7> <urn:v> ?v }"), "7\n");
  const http::Request stale = SimCluster::QueryRequest(kJoin, "consistency=local", "text/csv");
  EXPECT_EQ(cluster_.Call(kWithoutShards, stale)->status, 200);
  EXPECT_EQ(Relayed(), 1);
}

TEST_F(QueryRelayTest, NeitherAHeadRequestNorADrainedHolderIsUsed) {
  const http::Request head{
      .method = "HEAD", .path = "/sparql", .query = StrCat("query=", http::PercentEncode(kJoin))};
  EXPECT_EQ(cluster_.Call(kWithoutShards, head)->status, 200);
  EXPECT_EQ(Relayed(), 0);
  ASSERT_LT(cluster_.Ask(NodeId{2}, "POST", "/drain").status, 300);
  for (int i = 0; i < 20; ++i) {
    const auto answer =
        cluster_.Call(kWithoutShards, SimCluster::QueryRequest(kJoin, "", "text/csv"));
    EXPECT_EQ(answer->body, "n\r\n4950\r\n");
    EXPECT_NE(http::Find(answer->headers, "quadraft-served-by"), "2");
  }
  EXPECT_GT(Relayed(), 0);
}

TEST_F(QueryRelayTest, AllPagesOfAQueryGoToOneHolder) {
  std::set<std::string> holders_of_any;
  for (int bound = 100; bound < 112; ++bound) {
    std::set<std::string> holders, rows;
    for (int offset = 0; offset < 99; offset += 33) {
      const std::string page = StrCat("SELECT ?s { ?s <urn:next> ?t . ?t <urn:v> ?v FILTER(?v < ",
                                      bound, ") } LIMIT 33 OFFSET ", offset);
      const auto answer =
          cluster_.Call(kWithoutShards, SimCluster::QueryRequest(page, "", "text/csv"));
      holders.emplace(http::Find(answer->headers, "quadraft-served-by"));
      std::istringstream lines(answer->body);
      for (std::string line; std::getline(lines, line);) rows.insert(line);
    }
    EXPECT_EQ(rows.size(), 1 + 99);
    EXPECT_EQ(holders.size(), 1);
    holders_of_any.merge(holders);
  }
  EXPECT_EQ(holders_of_any, (std::set<std::string>{"1", "2", "3"}));
}

// With three shards, three nodes hold all of them. With one replica of each, no node does.
TEST(PagesTest, FitTogetherThroughAllNodesInTurn) {
  for (const uint32_t replicas : {3, 1}) {
    ElasticCluster cluster{1,
                           {.nodes = 4, .shards = 3, .replicas = replicas},
                           [](NodeId, NodeOptions* options) { options->relays_queries = true; }};
    ASSERT_TRUE(cluster.WaitUntilSettled());
    std::string data;
    for (int i = 1; i <= 120; ++i)
      StrAppend(&data, "<urn:s", i, "> <urn:up> <urn:s", i / 3, ">; <urn:v> ", i % 2, ".");
    ASSERT_EQ(cluster.Update(NodeId{1}, StrCat("INSERT DATA { ", data, " }"))->status, 200);
    for (const char* const text :
         {"SELECT ?s { ?s <urn:up> ?t }", "SELECT ?s { ?s <urn:up> ?t; <urn:v> ?v }",
          "SELECT ?s { ?s <urn:v> ?v } ORDER BY ?v", "SELECT ?s { ?s <urn:up>+ <urn:s0> }",
          "SELECT ?s { ?s <urn:v> ?v OPTIONAL { ?t <urn:up> ?s; <urn:v> 7 } }",
          "SELECT ?s (COUNT(*) AS ?n) { ?s ?p ?o } GROUP BY ?s"}) {
      std::set<std::string> rows;
      for (uint64_t page = 0; page < 8; ++page) {
        std::istringstream lines(
            cluster.Select(NodeId{1 + page % 4}, StrCat(text, " LIMIT 15 OFFSET ", 15 * page)));
        for (std::string line; std::getline(lines, line);) rows.insert(line);
      }
      EXPECT_EQ(rows.size(), 120) << replicas << " replicas: " << text;
    }
  }
}

TEST_F(QueryRelayTest, ALongAnswerArrivesWhole) {
  const std::string rows = cluster_.Select(
      kWithoutShards, "SELECT ?a ?b ?p { ?a <urn:v> ?x . ?b ?p ?y } ORDER BY ?a ?b ?p");
  EXPECT_EQ(std::ranges::count(rows, '\n'), 20'000);
  EXPECT_GT(rows.size(), 256u << 10);
  EXPECT_EQ(Relayed(), 1);
}

TEST_F(QueryRelayTest, QueriesGoOnWhileAnyOneHolderIsSilent) {
  for (NodeId silent{1}; silent < kWithoutShards; silent = silent.Next()) {
    cluster_.process(silent).Crash();
    cluster_.world().RunFor(seconds(5));
    const uint64_t before = Relayed();
    for (int i = 0; i < 10; ++i)
      EXPECT_EQ(cluster_.Select(kWithoutShards, kJoin, "timeout=1000"), "4950\n");
    EXPECT_GE(Relayed() - before, 9) << silent;
    cluster_.process(silent).Start();
    ASSERT_TRUE(cluster_.WaitUntilSettled());
  }
  EXPECT_LT(Relayed(), 30);
  EXPECT_EQ(Relayed() + Metric("quadraft_query_relay_failures_total"), 30);
}

TEST_F(QueryRelayTest, AHolderThatStopsFinishesItsAnswerFirst) {
  // Each of the answer's pieces then takes a while.
  cluster_.world().network().AddConditions({.delay = milliseconds(40)});
  std::optional<StatusOr<http::Response>> answer;
  cluster_.Send(
      kWithoutShards,
      SimCluster::QueryRequest("SELECT * { ?a ?p ?x . ?b ?q ?y . ?c <urn:v> ?z FILTER(?z < 10) }",
                               "", "text/csv"),
      [&answer](StatusOr<http::Response> got) { answer = std::move(got); });
  NodeId holder;
  cluster_.world().RunFor(milliseconds(300));
  for (NodeId id{1}; id < kWithoutShards; id = id.Next()) {
    if (cluster_.Ask(id, "GET", "/queries").body.find("urn:v") != std::string::npos) holder = id;
  }
  ASSERT_NE(holder, NodeId());
  cluster_.node(holder)->Drain(seconds(60), [&] {
    // The process ends with the grace period, after the last piece has left.
    cluster_.world().After(milliseconds(100), [&] { cluster_.process(holder).Crash(); });
  });
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return answer.has_value(); }, seconds(60)));
  ASSERT_TRUE(answer->ok()) << answer->status();
  EXPECT_EQ(std::ranges::count((*answer)->body, '\n'), 400'001);
  EXPECT_EQ(http::Find((*answer)->headers, "quadraft-served-by"), StrCat(holder));
}

TEST_F(QueryRelayTest, EitherNodeListsAndCancelsAQuery) {
  cluster_.world().network().AddConditions({.delay = milliseconds(40)});
  for (const bool at_holder : {false, true}) {
    std::optional<StatusOr<http::Response>> answer;
    cluster_.Send(kWithoutShards,
                  SimCluster::QueryRequest("SELECT * { ?a ?p ?x . ?b ?q ?y . ?c <urn:v> ?z }", "",
                                           "text/csv"),
                  [&answer](StatusOr<http::Response> got) { answer = std::move(got); });
    cluster_.world().RunFor(milliseconds(300));
    int cancelled = 0;
    for (const NodeId id : cluster_.Running()) {
      if ((id != kWithoutShards) != at_holder) continue;
      for (const auto& query : nlohmann::json::parse(cluster_.Ask(id, "GET", "/queries").body)) {
        const std::string path = StrCat("/queries/", query.at("id").get<uint64_t>());
        cancelled += cluster_.Ask(id, "DELETE", path).status == 204;
      }
    }
    EXPECT_EQ(cancelled, 1);
    ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return answer.has_value(); }, seconds(3)));
    EXPECT_FALSE(answer->ok() && (*answer)->status == 200);
    cluster_.world().RunFor(seconds(1));
    for (const NodeId id : cluster_.Running())
      EXPECT_TRUE(nlohmann::json::parse(cluster_.Ask(id, "GET", "/queries").body).empty());
  }
}

TEST_F(QueryRelayTest, AQueryKeepsItsDataset) {
  ASSERT_EQ(cluster_.Ask(NodeId{1}, "POST", "/$/datasets", "dbName=other").status, 200);
  http::Request request = SimCluster::QueryRequest(kJoin, "", "text/csv");
  request.path = "/other/sparql";
  EXPECT_EQ(cluster_.Call(kWithoutShards, request)->body, "n\r\n0\r\n");
  EXPECT_EQ(Relayed(), 1);
}

}  // namespace
}  // namespace quadraft::node
