// Requests made to hurt, to one real node over HTTP: each is refused with a status that says whose fault it is, in bounded time, and the node answers the
// next one. What the refusals say in detail is tested where they are made (sparql/hostile_test.cc, sparql/parser/limits_test.cc, core/rdf).
#include <chrono>
#include <string>

#include "core/base/strings.h"
#include "core/http/testing.h"
#include "gtest/gtest.h"
#include "sparql/w3c/live_node.h"

namespace quadraft {
namespace {

using sparql::w3c::LiveNode;

constexpr int kDeep = 10'000;

std::string Repeat(std::string_view text, int times) {
  std::string out;
  for (int i = 0; i < times; ++i) out += text;
  return out;
}

class HostileTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    auto node = LiveNode::Start();
    ASSERT_TRUE(node.ok()) << ToString(node.status());
    node_ = node->release();
  }
  static void TearDownTestSuite() {
    delete node_;
    node_ = nullptr;
  }

  // The status, and that the node lives.
  int Send(std::string method, std::string path, std::string query, std::string type, std::string body, std::string coding = "") {
    http::Request request{.method = std::move(method), .path = std::move(path), .query = std::move(query), .headers = {{"content-type", std::move(type)}}, .body = std::move(body)};
    if (!coding.empty()) request.headers.emplace_back("content-encoding", std::move(coding));
    const auto response = node_->Call(std::move(request));
    last_ = response.ok() ? response->body.substr(0, 300) : ToString(response.status());
    const auto alive = node_->Call({.method = "POST", .path = "/sparql", .headers = {{"content-type", "application/sparql-query"}, {"accept", "text/csv"}}, .body = "ASK {}"});
    EXPECT_TRUE(alive.ok() && alive->body.starts_with("true")) << "the node does not answer after " << last_;
    return response.ok() ? response->status : 0;
  }
  int Put(std::string type, std::string body) { return Send("PUT", "/store", "default", std::move(type), std::move(body)); }
  int Query(std::string text, std::string parameters = "") { return Send("POST", "/sparql", std::move(parameters), "application/sparql-query", std::move(text)); }
  int Update(std::string text) { return Send("POST", "/sparql", "", "application/sparql-update", std::move(text)); }

  static LiveNode* node_;
  std::string last_;
};
LiveNode* HostileTest::node_ = nullptr;

TEST_F(HostileTest, WhatNestsTenThousandDeep) {
  EXPECT_EQ(Query("ASK " + Repeat("{", kDeep) + Repeat("}", kDeep)), 400) << last_;
  EXPECT_EQ(Query("ASK { FILTER(" + Repeat("(", kDeep) + "1" + Repeat(")", kDeep) + ") }"), 400) << last_;
  EXPECT_EQ(Query("ASK { ?s " + Repeat("(", kDeep) + "<p:p>" + Repeat(")*", kDeep) + " ?o }"), 400) << last_;
  EXPECT_EQ(Update("INSERT DATA { <s:s> <p:p> " + Repeat("(", kDeep) + Repeat(")", kDeep) + " }"), 400) << last_;
  EXPECT_EQ(Put("text/turtle", "<s:s> <p:p> " + Repeat("(", kDeep) + Repeat(")", kDeep) + " ."), 422) << last_;
  EXPECT_EQ(Put("text/turtle", "<s:s> <p:p> " + Repeat("[ <p:p> ", kDeep) + Repeat("]", kDeep) + " ."), 422) << last_;
  EXPECT_EQ(Put("application/ld+json", Repeat("[", kDeep) + Repeat("]", kDeep)), 422) << last_;
  const std::string head = "<r:RDF xmlns:r='http://www.w3.org/1999/02/22-rdf-syntax-ns#' xmlns:e='http://e/'>";
  EXPECT_EQ(Put("application/rdf+xml", head + Repeat("<e:A><e:p>", kDeep) + Repeat("</e:p></e:A>", kDeep) + "</r:RDF>"), 422) << last_;
}

TEST_F(HostileTest, WhatStandsForMuchMore) {
  std::string laughs = "<!DOCTYPE r [<!ENTITY a0 'ha'>";
  for (int i = 1; i <= 60; ++i) StrAppend(&laughs, "<!ENTITY a", i, " '", Repeat(StrCat("&a", i - 1, ";"), 10), "'>");
  laughs += "]><r:RDF xmlns:r='http://www.w3.org/1999/02/22-rdf-syntax-ns#' xmlns:e='http://e/'><e:A><e:p>&a60;</e:p></e:A></r:RDF>";
  EXPECT_EQ(Put("application/rdf+xml", laughs), 422) << last_;
  EXPECT_EQ(Send("PUT", "/store", "default", "text/turtle", http::Gzip(std::string(100u << 20, '\n')), "gzip"), 413) << last_;
  const std::string prefix = StrCat("PREFIX p: <http://", std::string(1 << 20, 'x'), "> ");
  EXPECT_EQ(Query(prefix + "ASK { ?s p:a ?o" + Repeat(" . ?s p:a ?o", 100'000) + " }"), 422) << last_;
  const std::string many(100, 'a');
  std::string replaced = "'a'";
  for (int i = 0; i < 8; ++i) replaced = StrCat("REPLACE(", replaced, ", 'a', '", many, "')");
  EXPECT_EQ(Query(StrCat("SELECT (STRLEN(", replaced, ") AS ?n) {}")), 422) << last_;
}

TEST_F(HostileTest, WhatDoesNotEnd) {
  // A literal without an end, as far as a request may go, and further.
  EXPECT_EQ(Put("application/n-triples", StrCat("<s:s> <p:p> \"", std::string(60u << 20, 'x'))), 400) << last_;
  EXPECT_EQ(Put("application/n-triples", StrCat("<s:s> <p:p> \"", std::string(200u << 20, 'x'))), 413) << last_;
  EXPECT_EQ(Query(StrCat("ASK { ?s ?p \"", std::string(10u << 20, 'x'))), 400) << last_;
  EXPECT_EQ(Send("GET", "/sparql", StrCat("query=", std::string(10u << 20, 'x')), "", ""), 414) << last_;
}

TEST_F(HostileTest, WhatIsNoText) {
  for (const std::string bytes : {"\xFF\xFE", "\xC3", "\xED\xA0\x80", "\xF5\x80\x80\x80", "\xC0\x80"}) {
    EXPECT_EQ(Query(StrCat("ASK { ?s ?p '", bytes, "' }")), 400) << last_;
    EXPECT_EQ(Update(StrCat("INSERT DATA { <s:s> <p:p> '", bytes, "' }")), 400) << last_;
    EXPECT_EQ(Put("text/turtle", StrCat("<s:s> <p:p> '", bytes, "' .")), 400) << last_;
    EXPECT_EQ(Put("application/ld+json", StrCat("{\"http://e/p\": \"", bytes, "\"}")), 400) << last_;
    EXPECT_EQ(Put("application/rdf+xml", StrCat("<e:A xmlns:e='http://e/' e:p='", bytes, "'/>")), 400) << last_;
  }
}

TEST_F(HostileTest, WhatTakesForEver) {
  std::string graph;
  for (int i = 0; i < 60; ++i) {
    for (int j = 0; j < 60; ++j) StrAppend(&graph, "<n:", i, "> <p:p> <n:", j, "> .\n");
  }
  ASSERT_EQ(Put("text/turtle", graph) / 100, 2) << last_;
  std::string nested = "<p:p>";
  for (int i = 0; i < 60; ++i) nested = StrCat("(", nested, "/<p:p>*)*");
  for (const std::string& text : {StrCat("SELECT * { <n:1> ", nested, " ?b }"), std::string("SELECT (COUNT(*) AS ?n) { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i . ?j ?k ?l }"),
                                  StrCat("SELECT * { ?a (", Repeat("<p:p>/", 450), "<p:p>) ?b . ?c <p:p>* ?d FILTER(STR(?a) = 'never') }")}) {
    const auto start = std::chrono::steady_clock::now();
    const int status = Query(text, "timeout=500");
    EXPECT_TRUE(status == 503 || status == 504 || status == 0) << status << " " << last_;
    // Thirty times what it may take: machines are busy.
    EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(15)) << text.substr(0, 100);
  }
}

}  // namespace
}  // namespace quadraft
