// Tests RDF4J's paths where they go beyond SPARQL: blank nodes as parameters, several contexts,
// windows of results, prefixes in exports, and the forms of errors.
#include "node/http/rdf4j.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "net/http/percent.h"
#include "node/testing/sim_cluster.h"
#include "node/update/update_dialect.h"

namespace quadraft::node {
namespace {

class Rdf4jTest : public testing::Test {
 protected:
  using Parameters = std::vector<std::pair<std::string, std::string>>;

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));  // The nodes agree on the formats that prefixes need.
  }

  // `path` is below the repository.
  http::Response Call(std::string method, std::string_view path, const Parameters& parameters,
                      std::string_view type = "", std::string_view body = "") {
    http::Request request{.method = std::move(method), .path = StrCat("/repositories/ds", path)};
    for (const auto& [name, value] : parameters) {
      StrAppend(&request.query, request.query.empty() ? "" : "&", http::PercentEncode(name), "=",
                http::PercentEncode(value));
    }
    request.headers.emplace_back("accept", accept_);
    if (!type.empty()) request.headers.emplace_back("content-type", type);
    request.body = body;
    return cluster_.Call(node_, std::move(request)).value_or(http::Response{.status = -1});
  }
  int Add(std::string_view trig, Parameters parameters = {}) {
    parameters.emplace_back("preserveNodeId", "true");
    return Call("POST", "/statements", parameters, "application/trig", trig).status;
  }
  http::Response Update(std::string_view text, const Parameters& parameters = {}) {
    return Call("POST", "/statements", parameters, "application/sparql-update", text);
  }
  // Returns the lines of the answer, separated by '|'.
  std::string Ask(std::string_view text, const Parameters& parameters) {
    std::string body = Call("POST", "", parameters, "application/sparql-query", text).body;
    std::erase(body, '\r');
    std::ranges::replace(body, '\n', '|');
    return body;
  }
  // Returns the matching quads in sorted order, without line ends.
  std::string Statements(const Parameters& parameters = {}) {
    std::vector<std::string> lines =
        absl::StrSplit(Call("GET", "/statements", parameters).body, '\n', absl::SkipEmpty());
    std::ranges::sort(lines);
    return absl::StrJoin(lines, "");
  }

  SimCluster cluster_{/*seed=*/1, /*nodes=*/3};
  NodeId node_{1};
  std::string accept_ = "text/csv, application/n-quads";
};

TEST_F(Rdf4jTest, StatementsSizeAndContextsReadThePast) {
  const http::Response first = Update("INSERT DATA { GRAPH <e:old> { <e:s> <e:p> <e:a> } }");
  const std::string at(http::Find(first.headers, "quadraft-timestamp"));
  ASSERT_FALSE(at.empty()) << first.body;
  ASSERT_EQ(Update("DELETE DATA { GRAPH <e:old> { <e:s> <e:p> <e:a> } }").status / 100, 2);
  ASSERT_EQ(Add("<e:new> { <e:s> <e:p> <e:b> . <e:t> <e:p> <e:c> }"), 204);
  for (const uint64_t id : {1, 2, 3}) {
    node_ = NodeId(id);
    EXPECT_EQ(Statements({{"at", at}}), "<e:s> <e:p> <e:a> <e:old> .");
    EXPECT_EQ(Call("GET", "/size", {{"at", at}}).body, "1");
    EXPECT_EQ(Call("GET", "/size", {{"at", at}, {"context", "<e:new>"}}).body, "0");
    EXPECT_EQ(Call("GET", "/contexts", {{"at", at}}).body, "contextID\r\ne:old\r\n");
  }
  for (const char* path : {"/statements", "/size", "/contexts"}) {
    EXPECT_EQ(Call("GET", path, {{"at", "yesterday"}}).status, 400) << path;
    EXPECT_EQ(Call("GET", path, {{"at", at}, {"at", at}}).status, 400) << path;
    EXPECT_EQ(Call("GET", path, {{"after", at}}).status, 400) << path;
  }
  EXPECT_EQ(Call("DELETE", "/statements", {{"at", at}}).status, 400);
  EXPECT_EQ(Call("GET", "/size", {}).body, "2");
}

TEST_F(Rdf4jTest, BlankNodeParametersNameStoredNodes) {
  ASSERT_EQ(Add("_:a <e:p> _:b . _:b <e:p> <e:c> . _:g { _:b <e:q> <<( _:a <e:p> <e:c> )>> } "
                "<e:g> { _:a <e:q> <e:d> }"),
            204);
  const std::string in_blank_graph = "_:b <e:q> <<( _:a <e:p> <e:c> )>> _:g .";
  for (const uint64_t id : {1, 2, 3}) {
    node_ = NodeId(id);
    EXPECT_EQ(Statements({{"subj", "_:a"}}), "_:a <e:p> _:b ._:a <e:q> <e:d> <e:g> .");
    EXPECT_EQ(Statements({{"obj", "_:b"}}), "_:a <e:p> _:b .");
    EXPECT_EQ(Statements({{"subj", "_:a"}, {"pred", "<e:p>"}, {"obj", "_:b"}}), "_:a <e:p> _:b .");
    EXPECT_EQ(Statements({{"obj", "<<( _:a <e:p> <e:c> )>>"}}), in_blank_graph);
    EXPECT_EQ(Statements({{"context", "_:g"}, {"context", "<e:g>"}}),
              "_:a <e:q> <e:d> <e:g> ." + in_blank_graph);
    EXPECT_EQ(Statements({{"subj", "_:unknown"}}), "");
    EXPECT_EQ(Statements({{"pred", "_:a"}}), "");
    EXPECT_EQ(Call("GET", "/size", {{"context", "_:g"}}).body, "1");
    EXPECT_EQ(Call("GET", "/size", {{"context", "_:a"}}).body, "0");
  }
  EXPECT_EQ(Call("DELETE", "/statements", {{"subj", "_:a"}}).status, 200);
  EXPECT_EQ(Statements(), "_:b <e:p> <e:c> ." + in_blank_graph);
  EXPECT_EQ(Call("DELETE", "/statements", {{"context", "_:g"}}).status, 200);
  EXPECT_EQ(Statements(), "_:b <e:p> <e:c> .");
}

TEST_F(Rdf4jTest, BoundBlankNodesStayTheStoredNodesInTemplates) {
  ASSERT_EQ(Add("_:a <e:p> <e:c> . _:b <e:p> <e:d> ."), 204);
  const Parameters bound = {{"$s", "_:a"}};
  for (const uint64_t id : {1, 2, 3}) {
    node_ = NodeId(id);
    EXPECT_EQ(Ask("SELECT ?s ?o { ?s ?p ?o }", bound), "s,o|_:a,e:c|");
    EXPECT_EQ(Ask("SELECT ?o { ?x ?p ?o FILTER(?x != ?s) }", bound), "o|e:d|");
    EXPECT_EQ(Ask("CONSTRUCT { ?o <e:r> ?s } { ?s ?p ?o } ORDER BY ?o LIMIT 5", bound),
              "<e:c> <e:r> _:a .|");
    EXPECT_EQ(Ask("DESCRIBE ?s", bound), "_:a <e:p> <e:c> .|");
    ASSERT_EQ(Update("INSERT { ?s <e:q> <e:n> . <e:n> <e:q> ?s } WHERE {}", bound).status, 200);
    EXPECT_EQ(Statements({{"pred", "<e:q>"}}), "<e:n> <e:q> _:a ._:a <e:q> <e:n> .");
    ASSERT_EQ(
        Update("DELETE { <e:n> <e:q> ?s } WHERE {} ; DELETE WHERE { ?s <e:q> ?o }", bound).status,
        200);
    EXPECT_EQ(Statements({{"pred", "<e:q>"}}), "");
  }
}

TEST_F(Rdf4jTest, LabelsAreReadAsAnswersShowThem) {
  ASSERT_EQ(Add("_:a..b <e:p> <e:1> ."), 204);
  ASSERT_EQ(Statements(), "_:a._.b <e:p> <e:1> .");
  ASSERT_EQ(Add("_:a._.b <e:p> <e:2> ."), 204);
  EXPECT_EQ(Statements({{"subj", "_:a._.b"}}), "_:a._.b <e:p> <e:1> ._:a._.b <e:p> <e:2> .");
}

// Released programs refuse a vendor above kFuseki, and would write a new node for the binding.
TEST(Rdf4jDialectTest, OlderLeadersRefuseBoundBlankNodes) {
  sparql::Dialect dialect{.vendor = sparql::Vendor::kRdf4j,
                          .bindings = {{"s", rdf::Term::Iri("e:a")}}};
  EXPECT_EQ(EncodeDialect(dialect).vendor(), static_cast<uint32_t>(sparql::Vendor::kRdf4j));
  dialect.bindings["o"] = rdf::Term::Blank("b");
  EXPECT_GT(EncodeDialect(dialect).vendor(), static_cast<uint32_t>(sparql::Vendor::kFuseki));
  const StatusOr<sparql::Dialect> decoded = DecodeDialect(EncodeDialect(dialect));
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(decoded->vendor, sparql::Vendor::kRdf4j);
  EXPECT_EQ(decoded->bindings, dialect.bindings);
}

TEST_F(Rdf4jTest, BodyGoesToEveryContext) {
  const Parameters contexts = {{"context", "<e:g>"}, {"context", "null"}, {"context", "_:h"}};
  EXPECT_EQ(Add("<e:a> <e:p> <e:b> . <e:a> <e:p>", contexts), 400);
  EXPECT_EQ(Add("<e:a> <e:p> <e:b> .",
                {{"context", "<e:g>"}, {"context", "<http://www.ontotext.com/count>"}}),
            501);
  EXPECT_EQ(Call("PUT", "/statements", contexts, "text/turtle", "<e:a> <e:p> <e:b> .").status, 501);
  EXPECT_EQ(
      Add(std::string(kCopiedBodyBytesMax / 100 + 1, ' '), Parameters(100, {"context", "null"})),
      413);
  EXPECT_EQ(Statements(), "");
  EXPECT_EQ(Add("<e:other> { <e:a> <e:p> <e:b> }", contexts), 204);
  EXPECT_EQ(Statements(), "<e:a> <e:p> <e:b> .<e:a> <e:p> <e:b> <e:g> .<e:a> <e:p> <e:b> _:h .");
}

TEST_F(Rdf4jTest, WindowAppliesToTheRowsOfTheQuery) {
  ASSERT_EQ(Add("<e:a> <e:p> 1, 2, 3, 4 . <e:b> <e:p> 1, 2, 3, 4 ."), 204);
  const std::string text = "SELECT ?o { ?s ?p ?o } ORDER BY DESC(?o)";
  EXPECT_EQ(Ask(text, {{"limit", "3"}}), "o|4|4|3|");
  EXPECT_EQ(Ask(text, {{"offset", "5"}, {"limit", "0"}}), "o|2|1|1|");
  EXPECT_EQ(Ask(text, {{"distinct", "true"}, {"limit", "-1"}}), "o|4|3|2|1|");
  EXPECT_EQ(Ask(text, {{"distinct", "true"}, {"offset", "1"}, {"limit", "2"}}), "o|3|2|");
  const std::string sliced = text + " OFFSET 1 LIMIT 4";
  EXPECT_EQ(Ask(sliced, {{"offset", "1"}, {"limit", "9"}}), "o|3|3|2|");
  EXPECT_EQ(Ask(sliced, {{"limit", "2"}}), "o|4|3|");
  EXPECT_EQ(Ask(sliced, {{"offset", "5"}}), "o|");
  EXPECT_EQ(Ask(sliced, {{"distinct", "true"}, {"offset", "1"}}), "o|3|2|");
  EXPECT_EQ(Ask("SELECT ?s ?o { ?s ?p ?o } ORDER BY ?o", {{"$s", "<e:b>"}, {"limit", "1"}}),
            "s,o|e:b,1|");
  EXPECT_EQ(Ask("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }", {{"limit", "2"}, {"distinct", "true"}}),
            "n|8|");
  EXPECT_EQ(Ask("ASK { ?s ?p ?o }", {{"offset", "100"}}), Ask("ASK {}", {}));
}

TEST_F(Rdf4jTest, WindowThatCannotApplyIsRefused) {
  ASSERT_EQ(Add("<e:a> <e:p> 1, 2 ."), 204);
  for (const Parameters& wrong : std::vector<Parameters>{{{"limit", "2x"}},
                                                         {{"offset", "99999999999999999999"}},
                                                         {{"distinct", "perhaps"}},
                                                         {{"limit", "1"}, {"limit", "2"}}}) {
    EXPECT_EQ(Ask("SELECT * {}", wrong).substr(0, 3), "400") << wrong[0].second;
  }
  EXPECT_EQ(Ask("CONSTRUCT WHERE { ?s ?p ?o }", {{"limit", "1"}}).substr(0, 3), "501");
  EXPECT_EQ(Update("DELETE WHERE { ?s ?p ?o }", {{"limit", "1"}}).status, 501);
  EXPECT_EQ(Call("GET", "/size", {}).body, "2");
}

TEST_F(Rdf4jTest, ExportDeclaresTheStoredPrefixes) {
  ASSERT_EQ(Add("<e:a> <e:p> <e:b> ."), 204);
  ASSERT_EQ(Call("PUT", "/namespaces/ex", {}, "text/plain", "http://example/").status, 204);
  EXPECT_EQ(Statements(), "<e:a> <e:p> <e:b> .");
  for (const char* type : {"text/turtle", "application/x-trig"}) {
    accept_ = type;
    EXPECT_EQ(Call("GET", "/statements", {}).body,
              "@prefix ex: <http://example/> .\n<e:a> <e:p> <e:b> .\n");
  }
}

TEST_F(Rdf4jTest, SyntaxErrorsBeginWithTheLabelOfTheirKind) {
  accept_ = "application/sparql-results+json";
  const std::pair<http::Response, std::string_view> answers[] = {
      {Call("GET", "", {{"query", "SELECT * { ?s ?p }"}}), "MALFORMED QUERY: line 1"},
      {Update("INSERT DATA {"), "MALFORMED QUERY: line 1"},
      {Call("POST", "/statements", {}, "text/turtle", "<e:a> ."), "MALFORMED DATA: line 1"},
      {Call("PUT", "/rdf-graphs/service", {{"graph", "e:g"}}, "text/turtle", "<e:a> ."),
       "MALFORMED DATA: line 1"}};
  for (const auto& [answer, beginning] : answers) {
    EXPECT_EQ(answer.status, 400);
    EXPECT_EQ(http::Find(answer.headers, "content-type"), "text/plain; charset=utf-8");
    EXPECT_TRUE(answer.body.starts_with(beginning)) << answer.body;
  }
  EXPECT_TRUE(Call("GET", "/statements", {{"subj", "a"}}).body.starts_with("{\"status\":400"));
  const auto standard = cluster_.Call(node_, SimCluster::QueryRequest("SELECT", "", accept_));
  ASSERT_TRUE(standard.ok());
  EXPECT_TRUE(standard->body.starts_with("{\"status\":400")) << standard->body;
}

TEST_F(Rdf4jTest, OnlyAnUpdateWithUnknownOutcomeGets504) {
  ASSERT_EQ(Add("<e:a> <e:p> <e:b> ."), 204);
  node_ = cluster_.leader().value_or(node_);
  for (const uint64_t id : {1, 2, 3}) {
    if (NodeId(id) != node_) cluster_.process(NodeId(id)).Pause();
  }
  const http::Response update = Update("INSERT DATA { <e:a> <e:p> <e:c> }", {{"timeout", "1"}});
  EXPECT_EQ(update.status, http::Find(update.headers, "quadraft-outcome") == "unknown" ? 504 : 503);
  for (const char* path : {"/statements", "/size"}) {
    EXPECT_EQ(Call("GET", path, {{"timeout", "1"}}).status, 503) << path;
  }
}

}  // namespace
}  // namespace quadraft::node
