// The rules that hold for all paths, and the settings that handlers read by name.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/build_info.h"
#include "gtest/gtest.h"
#include "net/http/percent.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1};

TEST(RoutesTest, PathWithoutDryRunRefusesItAndChangesNothing) {
  SimCluster cluster(/*seed=*/1, /*nodes=*/1);
  ASSERT_TRUE(cluster.WaitForLeader());
  const auto drain = [&](std::string method, std::string query) {
    return *cluster.Call(
        kNode, {.method = std::move(method), .path = "/drain", .query = std::move(query)});
  };
  for (const char* query : {"dry-run", "dry-run=true", "x=1&dry%2Drun=yes", "dry-run=true&x=%zz",
                            "%&dry-run=true", "dry-run=%"}) {
    const http::Response refused = drain("POST", query);
    EXPECT_EQ(refused.status, 400) << query;
    EXPECT_NE(refused.body.find("/drain has no dry run"), std::string::npos) << refused.body;
  }
  const http::Request form{.method = "POST",
                           .path = "/drain",
                           .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                           .body = "dry-run=true"};
  EXPECT_EQ(cluster.Call(kNode, form)->status, 400);
  EXPECT_NE(drain("GET", "dry-run").body.find("\"draining\": false"), std::string::npos);
  EXPECT_NE(drain("POST", "dry-run=false").body.find("\"draining\": true"), std::string::npos);
}

TEST(RoutesTest, MalformedQueryStringDoesNotTurnADryRunIntoTheChange) {
  SimCluster cluster(/*seed=*/1, /*nodes=*/1);
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const auto get = [&](std::string path) {
    return cluster.Call(kNode, {.method = "GET", .path = std::move(path)})->body;
  };
  const std::string before = get("/settings") + get("/drain");
  std::string crowded = "dry-run=true";
  for (size_t i = 0; i < http::kFormFieldsMax; ++i) crowded += "&x";
  for (const std::string& query : {std::string("dry-run=true&x=%zz"), crowded}) {
    const http::Request set{
        .method = "PUT", .path = "/settings/history", .query = query, .body = "77"};
    EXPECT_TRUE(cluster.Call(kNode, set)->body.starts_with("{\"dry_run\": true"));
    EXPECT_EQ(cluster.Call(kNode, {.method = "POST", .path = "/drain", .query = query})->status,
              400);
  }
  const http::Request escaped{.method = "PUT", .path = "/settings/%68istory", .body = "77"};
  EXPECT_EQ(cluster.Call(kNode, escaped)->status, 404);
  EXPECT_EQ(get("/settings") + get("/drain"), before);
}

TEST(RoutesTest, RequestsEndAtTheirTimeoutWithoutAQuorum) {
  http::Request insert = SimCluster::UpdateRequest("INSERT DATA { <urn:s> <urn:p> 1 }");
  insert.query = "timeout=1000";
  const std::vector<http::Request> requests = {
      insert,
      {.method = "DELETE",
       .path = "/store",
       .query = "graph=urn:g&timeout=1000",
       .headers = {{"if-match", "*"}}},
      {.method = "DELETE", .path = "/repositories/ds/statements", .query = "timeout=1"},
      {.method = "GET", .path = "/repositories/ds/statements", .query = "timeout=1"},
      {.method = "GET", .path = "/repositories/ds/size", .query = "timeout=1"}};
  for (const http::Request& request : requests) {
    SCOPED_TRACE(StrCat(request.method, " ", request.path));
    SimCluster cluster(/*seed=*/1);
    ASSERT_TRUE(cluster.WaitForLeader());
    cluster.world().RunFor(seconds(2));
    const NodeId leader = cluster.leader().value_or(kNode);
    for (const uint64_t id : {1, 2, 3}) {
      if (NodeId(id) != leader) cluster.process(NodeId(id)).Crash();
    }
    const auto answer = cluster.Call(leader, request, milliseconds(1200));
    ASSERT_TRUE(answer.ok()) << ToString(answer.status());
    EXPECT_TRUE(answer->status == 503 || answer->status == 504) << answer->body;
    EXPECT_EQ(answer->body.find("nothing was done: nothing"), std::string::npos) << answer->body;
  }
}

TEST(RoutesTest, VersionNamesTheRelease) {
  SimCluster cluster(/*seed=*/1, /*nodes=*/1);
  ASSERT_TRUE(cluster.WaitForLeader());
  EXPECT_EQ(cluster.Call(kNode, {.method = "GET", .path = "/version"})->body,
            StrCat(ThisBuild().version, "\n"));
}

// Sends three queries to a node without a quorum, and returns the answers that come at once.
std::vector<http::Response> RefusalsOfThreeQueries(const SettingsInForce& settings) {
  std::vector<http::Response> refusals;
  SimCluster cluster(/*seed=*/1, /*nodes=*/3, {}, 0,
                     [&](NodeId, NodeOptions* options) { options->settings = settings; });
  EXPECT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(1));
  cluster.process(NodeId{2}).Pause();
  cluster.process(NodeId{3}).Pause();
  for (int i = 0; i < 3; ++i) {
    cluster.Send(kNode, SimCluster::QueryRequest("SELECT * { ?s ?p ?o }", "", "text/csv"),
                 [&](StatusOr<http::Response> answer) {
                   if (answer.ok()) refusals.push_back(*std::move(answer));
                 });
  }
  cluster.world().RunFor(milliseconds(20));
  return refusals;
}

TEST(RoutesTest, MaxQueriesLimitsTheQueriesThatWait) {
  EXPECT_TRUE(RefusalsOfThreeQueries({}).empty());
  const auto refusals = RefusalsOfThreeQueries({{"max-queries", {{"2"}, "--max-queries"}}});
  ASSERT_EQ(refusals.size(), size_t{1});
  EXPECT_EQ(refusals[0].status, 429);
  EXPECT_NE(refusals[0].body.find("max-queries allows (2)"), std::string::npos) << refusals[0].body;
}

}  // namespace
}  // namespace quadraft::node
