// How queries end and what their answers say, over HTTP.
#include "gtest/gtest.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1};
constexpr int kRows = 20'000;

int HttpStatus(const StatusOr<http::Response>& response) {
  return response.ok() ? response->status : -1;
}

class QueriesTest : public testing::Test {
 protected:
  QueriesTest()
      : cluster_(/*seed=*/1, /*nodes=*/1, {}, 0, [](NodeId, NodeOptions* options) {
          options->query_memory_bytes_max = 4'000'000;
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    for (int i = 0; i < kRows;) {
      std::string text = "INSERT DATA {";
      for (const int end = i + 5000; i < end; ++i)
        StrAppend(&text, " <urn:", i, "> <urn:p> \"text ", i, "\" .");
      EXPECT_EQ(HttpStatus(cluster_.Update(kNode, text + " GRAPH <urn:g> { <urn:s> <urn:p> 1 } }")),
                200);
    }
  }

  StatusOr<http::Response> Graph(std::string method, std::string query, std::string accept) {
    return cluster_.Call(kNode, {.method = std::move(method),
                                 .path = "/store",
                                 .query = std::move(query),
                                 .headers = {{"accept", std::move(accept)}}});
  }
  StatusOr<http::Response> Ask(const std::string& text) {
    return cluster_.Call(kNode, SimCluster::QueryRequest(text, "consistency=local", "text/csv"));
  }

  SimCluster cluster_;
};

TEST_F(QueriesTest, AMissingGraphIsMissingInEveryFormat) {
  for (const char* format : {"text/turtle", "application/n-triples", "application/rdf+xml",
                             "application/ld+json", "application/trig", "application/n-quads"}) {
    for (const char* method : {"GET", "HEAD"}) {
      EXPECT_EQ(HttpStatus(Graph(method, "graph=urn:none", format)), 404)
          << method << " " << format;
      EXPECT_EQ(HttpStatus(Graph(method, "graph=urn:g", format)), 200) << method << " " << format;
      EXPECT_EQ(HttpStatus(Graph(method, "default", format)), 200) << method << " " << format;
    }
  }
}

TEST_F(QueriesTest, HeadTellsNoLengthThatGetWouldNotHave) {
  const auto length = [this](std::string method, std::string query) {
    const auto answer = Graph(std::move(method), std::move(query), "application/n-triples");
    EXPECT_EQ(HttpStatus(answer), 200);
    return std::string(http::Find(answer->headers, "content-length"));
  };
  EXPECT_EQ(length("HEAD", "default"), length("GET", "default")) << "a long answer";
  EXPECT_EQ(length("HEAD", "graph=urn:g"), length("GET", "graph=urn:g")) << "a short one";
}

TEST_F(QueriesTest, AQueryOverItsOwnLimitIsNotToBeRepeated) {
  const auto refused =
      Ask(StrCat("SELECT (STRLEN(?z) AS ?n) { BIND('0123456789' AS ?a) "
                 "BIND(CONCAT(?a,?a,?a,?a,?a,?a,?a,?a,?a,?a) AS ?b) "
                 "BIND(CONCAT(?b,?b,?b,?b,?b,?b,?b,?b,?b,?b) AS ?c) "
                 "BIND(CONCAT(?c,?c,?c,?c,?c,?c,?c,?c,?c,?c) AS ?d) "
                 "BIND(CONCAT(?d,?d,?d,?d,?d,?d,?d,?d,?d,?d) AS ?e) "
                 "BIND(CONCAT(?e,?e,?e,?e,?e,?e,?e,?e,?e,?e) AS ?f) "
                 "BIND(CONCAT(?f,?f,?f,?f,?f,?f,?f,?f,?f,?f) AS ?z) }"));
  EXPECT_EQ(HttpStatus(refused), 422) << refused->body;
  EXPECT_NE(refused->body.find("--query-memory-mb"), std::string::npos) << refused->body;
  EXPECT_EQ(http::Find(refused->headers, "retry-after"), "");
}

}  // namespace
}  // namespace quadraft::node
