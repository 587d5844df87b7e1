// Tests /queries/shapes on whole nodes. node/auth/logins_test.cc tests its rights.
#include "node/query/cluster_shapes.h"

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

class ClusterShapesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
    Update("INSERT DATA { <urn:a> <urn:knows> <urn:b> . <urn:b> <urn:name> 'Bob' }");
  }
  void Update(std::string text) {
    ASSERT_EQ(cluster_.Update(NodeId{1}, std::move(text)).value().status, 200);
  }
  // Runs one shape on three nodes, in three spellings. Two of them find a row.
  void FindFriends() {
    EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT ?s { ?s <urn:knows> ?f . ?f <urn:name> 'Bob' }"),
              "urn:a\n");
    cluster_.Select(NodeId{2}, "SELECT ?x { ?x <urn:knows> ?y . ?y <urn:name> 'Eve' }");
    cluster_.Select(NodeId{3}, "PREFIX : <urn:> SELECT ?b { ?b :knows ?a . ?a :name 'Bob' }");
  }
  http::Response Call(std::string method, std::string path, std::string query = {}) {
    http::Request request{
        .method = std::move(method), .path = std::move(path), .query = std::move(query)};
    return cluster_.Call(NodeId{1}, std::move(request)).value();
  }
  json Report(std::string query = {}) {
    const http::Response response = Call("GET", "/queries/shapes", std::move(query));
    EXPECT_EQ(response.status, 200) << response.body;
    return json::parse(response.body);
  }

  SimCluster cluster_{/*seed=*/1};
};

TEST_F(ClusterShapesTest, AddsUpTheCallsOfAllNodes) {
  FindFriends();
  cluster_.Select(NodeId{2}, "SELECT ?o { <urn:b> <urn:name> ?o }");
  json report = Report("sort=calls&limit=1");
  EXPECT_EQ(report["nodes"], cluster_.all_nodes().size());
  EXPECT_EQ(report["missing"], json::array());
  EXPECT_EQ(report["total"]["calls"], 4);
  ASSERT_EQ(report["shapes"].size(), 1u) << report;
  json& shape = report["shapes"][0];
  EXPECT_EQ(shape["shape"], "SELECT ?v1 { ?v1 <urn:knows> ?v2 . ?v2 <urn:name> _ . }");
  EXPECT_EQ(shape["nodes"], 3);
  EXPECT_EQ(shape["patterns"][1]["predicate"], "<urn:name>");
  EXPECT_EQ(shape["joins"], json::parse(R"([{"left": 0, "left_position": "object",
                                             "right": 1, "right_position": "subject"}])"));
  json& counts = shape["counts"];
  EXPECT_EQ(counts["calls"], 3);
  EXPECT_EQ(counts["errors"], 0);
  EXPECT_EQ(counts["rows"], 2);
  EXPECT_GT(counts["time_us"], 0);
  EXPECT_EQ(counts["moved_bytes"] > 0, TestIsElastic()) << counts;
  EXPECT_EQ(counts["moved_rows"] > 0, TestIsElastic()) << counts;
  // Only node 2 has the text of this shape.
  EXPECT_EQ(Report("sort=calls")["shapes"][1]["shape"], "SELECT ?v1 { _ <urn:name> ?v1 . }");
}

TEST_F(ClusterShapesTest, CountsFailuresButNoEstimates) {
  cluster_.Select(NodeId{1}, "SELECT * { SERVICE <http://not-allowed/> { ?s ?p ?o } }");
  cluster_.Select(NodeId{1}, "SELECT * { ?s ?p ?o }", "estimate=true");
  json report = Report();
  EXPECT_EQ(report["total"]["calls"], 1);
  EXPECT_EQ(report["total"]["errors"], 1);
}

TEST_F(ClusterShapesTest, NamesDeadNodesEvenWithoutAQuorum) {
  FindFriends();
  for (const NodeId id : {NodeId{2}, NodeId{3}}) cluster_.process(id).Crash();
  json report = Report();
  EXPECT_EQ(report["total"]["calls"], 1);
  ASSERT_EQ(report["missing"].size(), 2u) << report;
  EXPECT_EQ(report["missing"][1]["node"], 3);
  EXPECT_EQ(report["missing"][1]["reason"], "unreachable");
}

TEST_F(ClusterShapesTest, LimitsTheSurveysThatRunAtOnce) {
  cluster_.process(NodeId{3}).Crash();
  std::map<int, size_t> statuses;
  for (size_t i = 0; i <= ClusterShapes::kSurveysMax; ++i) {
    cluster_.Send(NodeId{1}, {.method = "GET", .path = "/queries/shapes"},
                  [&](const StatusOr<http::Response>& response) { ++statuses[response->status]; });
  }
  cluster_.world().RunFor(2 * ClusterShapes::kTimeout);
  EXPECT_EQ(statuses[200], ClusterShapes::kSurveysMax);
  EXPECT_EQ(statuses[429], 1u);
  EXPECT_EQ(Report()["missing"].size(), 1u);
}

TEST_F(ClusterShapesTest, ResetClearsEveryNode) {
  FindFriends();
  EXPECT_EQ(Call("DELETE", "/queries/shapes", "limit=1").status, 400);
  EXPECT_EQ(Report()["total"]["calls"], 3);
  EXPECT_EQ(Call("DELETE", "/queries/shapes").status, 200);
  EXPECT_EQ(Report()["total"]["calls"], 0);
}

TEST_F(ClusterShapesTest, ErasureRemovesThePredicatesFromEveryNode) {
  FindFriends();
  Update("DELETE WHERE { ?s <urn:knows> ?o }");
  ASSERT_EQ(Report()["shapes"].size(), 1u);
  Call("POST", "/compact", "erase=true");
  const auto state = [&] { return json::parse(Call("GET", "/compact").body).value("state", ""); };
  for (int look = 0; look < 500 && state() == "running"; ++look)
    cluster_.world().RunFor(milliseconds(200));
  ASSERT_EQ(state(), "done");
  EXPECT_EQ(Report()["shapes"], json::array());
}

TEST_F(ClusterShapesTest, RefusesWrongParameters) {
  for (const char* query : {"limit=0", "limit=201", "limit=-1", "sort=", "sort=size", "top=1"})
    EXPECT_EQ(Call("GET", "/queries/shapes", query).status, 400) << query;
}

}  // namespace
}  // namespace quadraft::node
