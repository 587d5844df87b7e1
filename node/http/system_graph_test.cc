#include <string>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

class SystemGraphTest : public testing::Test {
 protected:
  static constexpr NodeId kAsked{1};

  void Found(ElasticCluster::Shape shape) {
    cluster_.emplace(1, shape);
    ASSERT_TRUE(shape.replicas == 0 ? cluster_->WaitForLeader() : cluster_->WaitUntilSettled());
    ASSERT_EQ(
        Update("INSERT DATA { <urn:a> <urn:p> 1 . <urn:b> <urn:p> 2 . <urn:c> <urn:p> 3 }") / 100,
        2);
    // The shards of an elastic cluster report their sizes every few seconds.
    cluster_->world().RunFor(seconds(12));
  }

  http::Response Call(http::Request request) {
    if (!user_.empty())
      request.headers.emplace_back("authorization",
                                   "Basic " + absl::Base64Escape(user_ + ":correct horse"));
    return cluster_->Call(kAsked, std::move(request)).value_or(http::Response{.status = 0});
  }
  int Update(const std::string& text) {
    return Call(SimCluster::UpdateRequest("PREFIX qr: <urn:quadraft:> " + text)).status;
  }
  // Returns the number of solutions of `where`, or the HTTP status with its message.
  std::string Count(const std::string& where) {
    const std::string text = "PREFIX qr: <urn:quadraft:> SELECT (COUNT(*) AS ?n) " + where;
    const http::Response answer = Call(SimCluster::QueryRequest(text, "", "text/csv"));
    if (answer.status != 200) return StrCat(answer.status, " ", answer.body);
    return answer.body.substr(3, answer.body.size() - 5);
  }

  std::optional<ElasticCluster> cluster_;
  std::string user_;
};

TEST_F(SystemGraphTest, AgreesWithTheFunctionsInEveryKindOfCluster) {
  for (const ElasticCluster::Shape shape :
       {ElasticCluster::Shape{.nodes = 3, .shards = 1, .replicas = 0},
        {.nodes = 3, .replicas = 0},
        {.empty_node = kAsked}}) {
    Found(shape);
    EXPECT_EQ(Count("FROM qr:system { ?node a qr:Node ; qr:answers true }"), StrCat(shape.nodes));
    EXPECT_EQ(Count("{ GRAPH qr:system { ?shard a qr:Shard ; qr:leader/qr:http ?url } }"),
              StrCat(shape.shards));
    EXPECT_EQ(Count("FROM qr:system { SELECT (SUM(?q) AS ?all) { [] a qr:Shard ; qr:quads ?q } "
                    "HAVING (SUM(?q) = 3) }"),
              "1");
    EXPECT_EQ(
        Count("{ ?s <urn:p> ?o BIND(qr:shardOf(?s) AS ?number) BIND(qr:bucketOf(?s) AS ?bucket) "
              "GRAPH qr:system { [] qr:shard ?number ; qr:first_bucket ?first ; qr:last_bucket "
              "?last ; qr:members/qr:node ?node } "
              "FILTER(?first <= ?bucket && ?bucket <= ?last && CONTAINS(qr:nodesOf(?s), "
              "STR(?node))) }"),
        "9");
    EXPECT_EQ(Count("{ GRAPH ?g { ?s ?p ?o } }"), "0");
    EXPECT_EQ(Count("FROM qr:system { ?node qr:answers true ; qr:state 'live' ; qr:zone ?zone ; "
                    "qr:rack ?rack ; qr:weight ?weight }"),
              StrCat(shape.replicas == 0 ? 0 : shape.nodes));
  }
}

TEST_F(SystemGraphTest, RefusesUpdatesAndAnswersWithoutAQuorum) {
  Found({.nodes = 3, .shards = 1, .replicas = 0});
  EXPECT_EQ(Update("INSERT DATA { GRAPH qr:system { <urn:a> <urn:p> 1 } }"), 400);
  EXPECT_EQ(Update("INSERT { ?s ?p ?o } WHERE { GRAPH qr:system { ?s ?p ?o } }"), 400);
  EXPECT_EQ(Update("INSERT { ?s <urn:in> ?n } WHERE { ?s ?p ?o BIND(qr:shardOf(?s) AS ?n) }"), 501);
  const http::Response loaded = Call({.method = "POST",
                                      .path = "/store",
                                      .headers = {{"content-type", "application/n-quads"}},
                                      .body = "<urn:a> <urn:p> <urn:o> <urn:quadraft:system> .\n"});
  EXPECT_EQ(loaded.status / 100, 2) << loaded.body;
  EXPECT_EQ(Update("MOVE qr:system TO <urn:g>") / 100, 2);
  EXPECT_EQ(Count("FROM <urn:g> { ?s ?p ?o }"), "1");
  EXPECT_TRUE(Count("FROM qr:system FROM <urn:g> { ?s ?p ?o }").starts_with("400"));
  for (const NodeId node : {NodeId{2}, NodeId{3}})
    cluster_->process(node).Crash(sim::CrashKind::kKill);
  cluster_->world().RunFor(seconds(2));
  EXPECT_EQ(Count("FROM qr:system { qr:cluster qr:quorum false . ?node qr:answers false }"), "2");
}

TEST_F(SystemGraphTest, ShowsEachUserOnlyWhatTheRightsAllow) {
  Found({.nodes = 3, .shards = 1, .replicas = 0});
  const auto put = [this](const std::string& method, const std::string& path,
                          const std::string& body) {
    const http::Response answer = Call(
        {.method = method,
         .path = path,
         .headers = {{"content-type", body.starts_with("{") ? "application/json" : "text/plain"}},
         .body = body});
    ASSERT_EQ(answer.status / 100, 2) << answer.body;
  };
  put("PUT", "/users/root", R"({"password": "correct horse", "role": "admin"})");
  for (const std::string user : {"watcher", "other"})
    put("PUT", "/users/" + user, R"({"password": "correct horse", "role": "none"})");
  put("POST", "/users/watcher/grants", "allow read graph urn:quadraft:system");
  put("POST", "/users/other/grants", "allow read default");
  put("PUT", "/settings/auth", "required");
  cluster_->world().RunFor(seconds(1));
  const auto seen_by = [this](const std::string& user) {
    user_ = user;
    return std::vector{Count("FROM qr:system { ?s a qr:Shard }"),
                       Count("FROM qr:system { ?s qr:quads ?q }"),
                       Count("FROM qr:system { qr:setting:auth qr:value 'required' }")};
  };
  EXPECT_EQ(seen_by("root"), (std::vector<std::string>{"1", "4", "1"}));
  EXPECT_EQ(seen_by("watcher"), (std::vector<std::string>{"1", "0", "0"}));
  EXPECT_EQ(seen_by("other"), (std::vector<std::string>{"0", "0", "0"}));
}

}  // namespace
}  // namespace quadraft::node
