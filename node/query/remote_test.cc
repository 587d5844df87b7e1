// SERVICE, LOAD, and what clients see of a node over HTTP beyond its answers, in a simulated cluster.
#include "node/query/remote.h"

#include <gtest/gtest.h>

#include "core/http/testing.h"
#include "net/http/server.h"
#include "node/http/cors.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/test_shards.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kAt2 = "http://node2:8000";

int HttpStatus(const StatusOr<http::Response>& response) { return response.ok() ? response->status : -1; }

// Somebody else's server, at https://web.
struct Web : sim::Program {
  explicit Web(Env& env) : server(env, {}) {
    const Status started = server.Start("tls://web:443", [](http::Request request, http::ResponseWriter writer) {
      http::Response response{.status = 303};
      if (request.path == "/id/a") response.headers = {{"location", "../data/a.ttl"}};
      if (request.path == "/id/away") response.headers = {{"location", "http://elsewhere/a.ttl"}};
      if (request.path == "/id/round") response.headers = {{"location", "https://web/id/round"}};
      if (request.path == "/old") response = {.status = 308, .headers = {{"location", "/packed"}}};
      if (request.path == "/away") response = {.status = 307, .headers = {{"location", "http://elsewhere/sparql"}}};
      if (request.path == "/packed" && request.method == "POST") {
        response = {.status = 200,
                    .headers = {{"content-type", "application/sparql-results+json"}, {"content-encoding", "gzip"}},
                    .body = http::Gzip("\xEF\xBB\xBF{\"head\":{\"vars\":[\"x\"]},\"results\":{\"bindings\":[{\"x\":{\"type\":\"literal\",\"value\":\"packed\"}}]}}")};
      }
      if (request.path == "/data/b.nt.gz") response = {.status = 200, .body = http::Gzip("<http://e/b> <urn:packed> \"1\" .")};
      if (request.path == "/data/a.ttl") response = {.status = 200, .headers = {{"content-type", "text/turtle"}}, .body = "<#it> <urn:host> '" +
                                                     std::string(http::Find(request.headers, "host")) + "' ."};
      writer.Respond(std::move(response)).IgnoreError();
    });
    EXPECT_TRUE(started.ok()) << ToString(started);
  }
  http::HttpServer server;
};

class RemoteTest : public testing::Test {
 protected:
  RemoteTest()
      : cluster_(31, 3, {}, 0, [](NodeId, NodeOptions* options) {
          options->remote.service_allow = {StrCat("http://e/graph=", kAt2, "/sparql?default-graph-uri=urn:g"), StrCat("http://e/gone=http://node9:8000/"),
                                           StrCat("http://e/odd=", kAt2, "/livez"), "https://web/"};
          options->remote.load_allow = {StrCat(kAt2, "/store/"), "https://web/id/", "https://web/data/"};
          options->remote.timeout = seconds(5);
          options->cors_origins = "*";
          options->remote.read_file = [](const std::string& path, size_t) -> StatusOr<std::string> {
            if (path != "/a.ttl") return NotFound("no ", path);
            return std::string("<#x> <http://e/p> [] .");
          };
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "INSERT DATA { <urn:a> <urn:p> 1 . <urn:b> <urn:p> 2 . "
                                                    "GRAPH <urn:g> { <urn:a> <urn:q> 10 . <urn:c> <urn:q> 30 } }")),
              200);
  }
  std::string Select(const std::string& text) { return cluster_.Select(NodeId{1}, text); }

  SimCluster cluster_;
};

TEST_F(RemoteTest, QueriesAskOtherNodes) {
  EXPECT_EQ(Select("SELECT ?s ?o { ?s <urn:p> ?n SERVICE <http://e/graph> { ?s <urn:q> ?o } }"), "urn:a,10\n");
  EXPECT_EQ(Select("SELECT ?s ?o { ?s <urn:p> ?n SERVICE SILENT <http://e/other> { ?s <urn:q> ?o } } ORDER BY ?s"), "urn:a,\nurn:b,\n");
  const std::string refused = Select("SELECT * { SERVICE <http://e/other> { ?s ?p ?o } }");
  EXPECT_EQ(refused.substr(0, 3), "403") << refused;
  EXPECT_NE(refused.find("--service-allow http://e/other"), std::string::npos) << refused;
  for (const char* bad : {"gone", "odd"}) {
    const std::string answer = Select(StrCat("SELECT * { SERVICE <http://e/", bad, "> { ?s ?p ?o } }"));
    EXPECT_EQ(answer.substr(0, 3), "502") << answer;
    EXPECT_NE(answer.find(StrCat("SERVICE <http://e/", bad, ">")), std::string::npos) << answer;
  }
}

TEST_F(RemoteTest, UpdatesAskAndLoadInOneTransaction) {
  EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{2}, "INSERT { ?s <urn:got> ?o } WHERE { SERVICE <http://e/graph> { ?s <urn:q> ?o } }")), 200);
  EXPECT_EQ(Select("SELECT ?s ?o { ?s <urn:got> ?o } ORDER BY ?s"), "urn:a,10\nurn:c,30\n");
  // A document of another node, which is a graph of this very store.
  ASSERT_EQ(HttpStatus(cluster_.Call(NodeId{2}, {.method = "PUT",
                                                 .path = "/store/doc.ttl",
                                                 .headers = {{"content-type", "text/turtle"}},
                                                 .body = "<#a> <urn:is> _:b . _:b <urn:is> <#a> ."})),
            201);
  const std::string load = StrCat("LOAD <", kAt2, "/store/doc.ttl> INTO GRAPH <urn:copy>");
  const auto loaded = cluster_.Update(NodeId{3}, StrCat(load, "; INSERT { ?s <urn:seen> 1 } WHERE { GRAPH <urn:copy> { ?s <urn:is> ?o } FILTER isIRI(?s) }"));
  ASSERT_EQ(HttpStatus(loaded), 200) << (loaded.ok() ? loaded->body : ToString(loaded.status()));
  EXPECT_EQ(Select("SELECT ?s { ?s <urn:seen> 1 }"), StrCat(kAt2, "/store/doc.ttl#a\n"));
  // One that fails takes the rest with it; SILENT does not.
  const std::string missing = StrCat("LOAD ", "<", kAt2, "/store/none>");
  const auto failed = cluster_.Update(NodeId{1}, StrCat("INSERT DATA { <urn:x> <urn:x> 1 } ; ", missing));
  EXPECT_EQ(HttpStatus(failed), 502);
  EXPECT_NE(failed->body.find("it answered 404"), std::string::npos) << failed->body;
  EXPECT_EQ(Select("SELECT * { <urn:x> ?p ?o }"), "");
  EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{1}, StrCat("INSERT DATA { <urn:x> <urn:x> 1 } ; LOAD SILENT ", missing.substr(5)))), 200);
  EXPECT_EQ(Select("SELECT ?o { <urn:x> ?p ?o }"), "1\n");
  EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "LOAD <http://elsewhere/a.ttl>")), 403);
}

TEST_F(RemoteTest, UpdateWithTooManyDocumentsIsNotToldToRetry) {
  std::string loads = "LOAD <file:///a.ttl>";
  for (int i = 0; i < 64; ++i) loads += "; LOAD <file:///a.ttl>";
  EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{1}, loads)), 422);
}

// Linked data: the name of a thing leads to a document about it.
TEST_F(RemoteTest, DocumentsAreFollowedWhereTheyWent) {
  cluster_.world().AddProcess(NodeId{500}, "web", [](Env& env) { return std::make_unique<Web>(env); }).Start();
  ASSERT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "LOAD <https://web/id/a>")), 200);
  EXPECT_EQ(Select("SELECT ?s ?o { ?s <urn:host> ?o }"), "https://web/data/a.ttl#it,web\n");
  const auto away = cluster_.Update(NodeId{1}, "LOAD <https://web/id/away>");
  EXPECT_EQ(HttpStatus(away), 403);
  EXPECT_NE(away->body.find("--load-allow http://elsewhere/a.ttl"), std::string::npos) << away->body;
  EXPECT_EQ(away->body.find("Ask an administrator for the right"), std::string::npos) << away->body;
  const auto round = cluster_.Update(NodeId{1}, "LOAD <https://web/id/round>");
  EXPECT_EQ(HttpStatus(round), 502);
  EXPECT_NE(round->body.find("more than 5 times"), std::string::npos) << round->body;
}

TEST_F(RemoteTest, AnswersAreFollowedAndUnpacked) {
  cluster_.world().AddProcess(NodeId{500}, "web", [](Env& env) { return std::make_unique<Web>(env); }).Start();
  EXPECT_EQ(Select("SELECT ?x { SERVICE <https://web/old> { ?s ?p ?x } }"), "packed\n");
  const std::string away = Select("SELECT ?x { SERVICE <https://web/away> { ?s ?p ?x } }");
  EXPECT_EQ(away.substr(0, 3), "403") << away;
  EXPECT_NE(away.find("--service-allow http://elsewhere/sparql"), std::string::npos) << away;
  ASSERT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "LOAD <https://web/data/b.nt.gz>")), 200);
  EXPECT_EQ(Select("SELECT ?s { ?s <urn:packed> ?o }"), "http://e/b\n");
}

TEST_F(RemoteTest, FilesAreLoadedWhereAnOperatorAllowsIt) {
  ASSERT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "LOAD <file:///a.ttl>")), 200);
  EXPECT_EQ(Select("SELECT ?s { ?s <http://e/p> ?o }"), "file:///a.ttl#x\n");
  EXPECT_EQ(HttpStatus(cluster_.Update(NodeId{1}, "LOAD <file:///b.ttl>")), 404);
}

TEST_F(RemoteTest, RunningQueriesAreListedAndCancelled) {
  cluster_.process(NodeId{2}).Pause();
  std::optional<StatusOr<http::Response>> answer;
  cluster_.Send(NodeId{1}, SimCluster::QueryRequest("SELECT * { SERVICE <http://e/graph> { ?s ?p ?o } }", "consistency=local", "text/csv"),
                [&](StatusOr<http::Response> response) { answer = std::move(response); });
  cluster_.world().RunFor(milliseconds(200));
  const auto list = cluster_.Call(NodeId{1}, {.method = "GET", .path = "/queries"});
  ASSERT_EQ(HttpStatus(list), 200);
  EXPECT_NE(list->body.find("SERVICE <http://e/graph>"), std::string::npos) << list->body;
  const size_t at = list->body.find("\"id\": ") + 6;
  const std::string id = list->body.substr(at, list->body.find(',', at) - at);
  EXPECT_EQ(HttpStatus(cluster_.Call(NodeId{1}, {.method = "DELETE", .path = StrCat("/queries/", id)})), 204);
  EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return answer.has_value(); }, milliseconds(100)));
  EXPECT_EQ(HttpStatus(*answer), 499);
  EXPECT_NE((*answer)->body.find("cancelled by an operator"), std::string::npos) << (*answer)->body;
  EXPECT_EQ(cluster_.Call(NodeId{1}, {.method = "GET", .path = "/queries"})->body, "[]\n");
  EXPECT_EQ(HttpStatus(cluster_.Call(NodeId{1}, {.method = "DELETE", .path = StrCat("/queries/", id)})), 404);
}

TEST_F(RemoteTest, PlansWithTrueRows) {
  const auto text = cluster_.Call(NodeId{1}, SimCluster::QueryRequest("SELECT * { ?s <urn:p> ?o }", "explain=text", "*/*"));
  ASSERT_EQ(HttpStatus(text), 200);
  // A node that lacks the shards streams these quads without an estimate.
  EXPECT_NE(text->body.find(TestIsElastic() ? "rows 2 (not estimated)" : "rows 2 (expected"), std::string::npos) << text->body;
  EXPECT_NE(text->body.find("<urn:p>"), std::string::npos) << text->body;
  const auto json = cluster_.Call(NodeId{1}, SimCluster::QueryRequest("SELECT * { ?s <urn:p> ?o }", "explain=json", "*/*"));
  EXPECT_NE(json->body.find("\"rows\": 2"), std::string::npos) << json->body;
  const auto page = cluster_.Call(NodeId{1}, SimCluster::QueryRequest("SELECT * { ?s <urn:p> ?o }", "explain=html", "*/*"));
  EXPECT_EQ(http::Find(page->headers, "content-type"), "text/html; charset=utf-8");
  EXPECT_NE(page->body.find("&lt;urn:p&gt;"), std::string::npos) << page->body;
  const auto picture = cluster_.Call(NodeId{1}, SimCluster::QueryRequest("SELECT * { ?s <urn:p> ?o }", "explain=svg", "*/*"));
  EXPECT_EQ(http::Find(picture->headers, "content-type"), "image/svg+xml");
  EXPECT_EQ(HttpStatus(cluster_.Call(NodeId{1}, SimCluster::QueryRequest("ASK {}", "explain=maybe", "*/*"))), 400);
}

TEST_F(RemoteTest, EstimatesWithoutRunning) {
  const auto estimate = [this](std::string text, std::string parameters) {
    const auto answer = cluster_.Call(NodeId{1}, SimCluster::QueryRequest(std::move(text), std::move(parameters), "*/*"));
    return answer.ok() ? StrCat(answer->status, " ", answer->body) : ToString(answer.status());
  };
  const std::string text = "SELECT * { ?s <urn:p> ?o . ?t <urn:p> ?o }";
  EXPECT_PRED_FORMAT2(testing::IsSubstring, ", cost ", estimate(text, "estimate=true"));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "\"expected_cost\"", estimate(text, "estimate&explain=json"));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "\"bindings\"", estimate(text, "estimate=false"));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "expected true or false", estimate(text, "estimate=json"));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "SERVICE cannot be estimated",
                      estimate("SELECT * { SERVICE <http://e/graph> { ?s ?p ?o } }", "estimate=true"));
}

TEST_F(RemoteTest, BrowsersAskFirst) {
  http::Request preflight{.method = "OPTIONS",
                          .path = "/sparql",
                          .headers = {{"origin", "http://page"}, {"access-control-request-method", "POST"}, {"access-control-request-headers", "content-type"}}};
  const auto allowed = cluster_.Call(NodeId{1}, preflight);
  ASSERT_EQ(HttpStatus(allowed), 204);
  EXPECT_EQ(http::Find(allowed->headers, "access-control-allow-origin"), "*");
  EXPECT_EQ(http::Find(allowed->headers, "access-control-allow-methods"), "GET, HEAD, POST, OPTIONS");
  EXPECT_EQ(http::Find(allowed->headers, "access-control-allow-headers"), "content-type");
  const auto bad = cluster_.Call(NodeId{1}, {.method = "GET", .path = "/sparql", .query = "query=x", .headers = {{"origin", "http://page"}}});
  EXPECT_EQ(HttpStatus(bad), 400);
  EXPECT_EQ(http::Find(bad->headers, "access-control-allow-origin"), "*") << "a page must be able to read why";
  const auto plain = cluster_.Call(NodeId{1}, {.method = "OPTIONS", .path = "/store"});
  EXPECT_EQ(http::Find(plain->headers, "allow"), "GET, HEAD, PUT, POST, PATCH, DELETE, OPTIONS");
  EXPECT_EQ(http::Find(plain->headers, "access-control-allow-origin"), "");
}

TEST(CorsTest, OnlyOriginsThatAreNamed) {
  const http::Request request{.method = "GET", .path = "/sparql", .headers = {{"origin", "https://a"}}};
  EXPECT_EQ(http::Find(CorsHeaders(request, "https://b, https://a"), "access-control-allow-origin"), "https://a");
  EXPECT_EQ(http::Find(CorsHeaders(request, "https://b, https://a"), "vary"), "origin");
  EXPECT_TRUE(CorsHeaders(request, "https://b").empty());
  EXPECT_TRUE(CorsHeaders(request, "").empty());
  EXPECT_TRUE(CorsHeaders({.method = "GET", .path = "/sparql"}, "*").empty()) << "no browser asks";
}

}  // namespace
}  // namespace quadraft::node
