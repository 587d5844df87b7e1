// How queries end and what their answers say, over HTTP.
#include "core/http/content_coding.h"
#include "gtest/gtest.h"
#include "node/query/answer_encoder.h"
#include "node/query/queries_json.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"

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

  // Returns the response to `request` with that Accept-Encoding, with its body decoded.
  http::Response Decoded(http::Request request, const char* codings) {
    request.headers.emplace_back("accept-encoding", codings);
    http::Response response = cluster_.Call(kNode, std::move(request)).value_or(http::Response{0});
    const auto coding = http::ContentCodingByName(http::Find(response.headers, "content-encoding"));
    if (!coding || response.body.empty()) return response;
    response.body = http::DecodeContent(response.body, *coding, {}).value_or("undecodable");
    return response;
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

TEST_F_IN(kClassicVariants, QueriesTest, AQueryCorrectsTheEstimatesOfTheNextOne) {
  const auto text = [](int number) {
    return StrCat("SELECT * { ?s <urn:p> ?o FILTER (CONCAT(STR(?s), ?o) != '", number, "') }");
  };
  const auto expects_all_rows = [&] {
    const auto plan =
        cluster_.Call(kNode, SimCluster::QueryRequest(text(2), "estimate=true", "*/*"));
    const std::string root = plan.value().body.substr(0, plan->body.find('\n'));
    return root.find(StrCat("rows expected ", kRows, ",")) != std::string::npos;
  };
  EXPECT_FALSE(expects_all_rows());
  ASSERT_EQ(HttpStatus(Ask(text(1))), 200);
  EXPECT_TRUE(expects_all_rows());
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

TEST_F(QueriesTest, CompressesAllButShortAnswers) {
  const std::string long_lookup = StrCat("<urn:long> <urn:q> '", std::string(5000, 'x'), "'");
  ASSERT_EQ(HttpStatus(cluster_.Update(kNode, StrCat("INSERT DATA { ", long_lookup, " }"))), 200);
  const struct {
    const char *text, *accepted, *coding;
  } cases[] = {
      {"SELECT * { ?s <urn:p> ?o } ORDER BY ?o", "gzip, zstd", "zstd"},
      {"SELECT * { ?s <urn:p> ?o } ORDER BY ?o", "gzip, deflate", "gzip"},
      {"SELECT * { ?s <urn:p> ?o } ORDER BY ?o LIMIT 500", "zstd", "zstd"},
      {"SELECT * { ?s <urn:p> ?o } ORDER BY ?o LIMIT 500", "br", ""},
      {"SELECT * { <urn:long> <urn:q> ?o }", "gzip", "gzip"},
      {"SELECT * { <urn:1> <urn:p> ?o }", "gzip", ""},
      {"SELECT * { <urn:1> <urn:p> ?o }", "gzip, identity;q=0", "gzip"},
  };
  for (const auto& [text, accepted, coding] : cases) {
    SCOPED_TRACE(StrCat(text, " with ", accepted));
    const http::Response answer = Decoded(SimCluster::QueryRequest(text, "", "text/csv"), accepted);
    EXPECT_EQ(http::Find(answer.headers, "content-encoding"), coding);
    EXPECT_EQ(http::Find(answer.headers, "vary"), "accept-encoding, accept");
    const http::Response plain = Ask(text).value_or(http::Response());
    EXPECT_EQ(http::Find(plain.headers, "vary"), "accept-encoding, accept");
    EXPECT_TRUE(answer.body == plain.body);
  }
}

TEST_F(QueriesTest, CompressedGraphHasItsOwnTagThatConditionsAccept) {
  const auto call = [this](std::string method, const char* codings, http::Headers headers = {}) {
    return Decoded({std::move(method), "/store", "default", std::move(headers)}, codings);
  };
  const http::Response plain = call("GET", "identity"), packed = call("GET", "gzip");
  EXPECT_EQ(packed.body.size(), plain.body.size());
  const std::string plain_tag(http::Find(plain.headers, "etag"));
  const std::string packed_tag(http::Find(packed.headers, "etag"));
  EXPECT_NE(packed_tag, plain_tag);
  const http::Response head = call("HEAD", "gzip");
  EXPECT_EQ(http::Find(head.headers, "content-encoding"), "gzip");
  EXPECT_EQ(http::Find(head.headers, "etag"), packed_tag);
  for (const std::string& tag : {plain_tag, packed_tag}) {
    const http::Response unchanged = call("GET", "gzip", {{"if-none-match", tag}});
    EXPECT_EQ(unchanged.status, 304);
    EXPECT_EQ(http::Find(unchanged.headers, "etag"), tag);
  }
  EXPECT_EQ(call("HEAD", "identity", {{"if-none-match", packed_tag}}).status, 200);
  EXPECT_EQ(call("DELETE", "gzip", {{"if-match", packed_tag}}).status, 204);
}

TEST(AnswerEncoderTest, CompressesOnlyWhileThePoolHasRoom) {
  const http::CodingChoice gzip{.coding = http::ContentCoding::kGzip};
  const size_t bytes = http::ContentEncoder::MemoryBytes(gzip.coding);
  const auto pool = std::make_shared<sparql::MemoryPool>(bytes);
  {
    AnswerEncoder first(gzip, pool), second(gzip, pool);
    std::string packed = "a row", plain = packed;
    first.Encode(&packed, /*last=*/false);
    second.Encode(&plain, /*last=*/false);
    EXPECT_EQ(pool->used_bytes(), bytes);
    EXPECT_NE(packed, "a row");
    EXPECT_EQ(plain, "a row");
    http::Headers headers;
    second.AddHeaders(&headers);
    EXPECT_EQ(headers, (http::Headers{{"vary", "accept-encoding"}}));
  }
  EXPECT_EQ(pool->used_bytes(), 0u);
}

TEST(ShareDoneTest, StaysBelowOneAndNeedsExpectedRows) {
  sparql::QueryProgress progress;
  progress.scan_rows_done = 70;
  EXPECT_FALSE(ShareDone(progress).has_value());
  progress.scan_rows_expected = 1000;
  EXPECT_EQ(ShareDone(progress), "0.07");
  progress.scan_rows_done = UINT64_MAX;
  EXPECT_EQ(ShareDone(progress), "0.99");
}

}  // namespace
}  // namespace quadraft::node
