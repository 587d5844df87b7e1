// Requests as the clients of Fuseki, RDF4J and GraphDB send them.
#include <gtest/gtest.h>

#include <algorithm>

#include "net/http/percent.h"
#include "node/http/rdf4j.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

class ForeignTest : public testing::Test {
 protected:
  ForeignTest() : cluster_(1, 1) { EXPECT_TRUE(cluster_.WaitForLeader()); }

  http::Response Call(std::string method, std::string_view target, std::string type = "",
                      std::string body = "", std::string accept = "text/csv, application/n-quads") {
    const size_t query = std::min(target.find('?'), target.size());
    http::Request request{.method = std::move(method),
                          .path = std::string(target.substr(0, query)),
                          .query = std::string(target.substr(std::min(query + 1, target.size()))),
                          .headers = {{"accept", std::move(accept)}},
                          .body = std::move(body)};
    if (!type.empty()) request.headers.emplace_back("content-type", std::move(type));
    return cluster_.Call(NodeId{1}, std::move(request)).value_or(http::Response{.status = -1});
  }
  // "default graph's quads, all quads".
  std::string Counts() {
    std::string counts =
        cluster_.Select(NodeId{1}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }") +
        cluster_.Select(NodeId{1},
                        "SELECT (COUNT(*) AS ?n) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }");
    std::replace(counts.begin(), counts.end(), '\n', ' ');
    return counts;
  }

  SimCluster cluster_;
};

constexpr const char* kTurtle = "text/turtle";
constexpr const char* kQuads = "application/n-quads";
constexpr const char* kForm = "application/x-www-form-urlencoded";

TEST_F(ForeignTest, Fuseki) {
  EXPECT_EQ(Call("POST", "/ds/data?default", kTurtle, "<http://e/a> <http://e/p> 1 .").status, 204);
  EXPECT_EQ(Call("PUT", "/ds?graph=http://e/g", kTurtle, "<http://e/a> <http://e/p> 2 .").status,
            201);
  EXPECT_EQ(Call("POST", "/ds", kTurtle, "<http://e/a> <http://e/p> 3 .").status, 204);
  EXPECT_EQ(Counts(), "2 3 ");
  EXPECT_EQ(
      Call("POST", "/ds", "application/sparql-query", "SELECT ?o { GRAPH ?g { ?s ?p ?o } }").body,
      "o\r\n2\r\n");
  EXPECT_EQ(Call("GET", "/ds/query?query=SELECT%20%2A%20%7B%20%3Fs%20%3Fp%202%20%7D").body,
            "s,p\r\n");
  EXPECT_EQ(
      Call("POST", "/ds/update", "application/sparql-update", "DELETE WHERE { ?s ?p 3 }").status,
      200);
  const std::string all = Call("GET", "/ds").body;
  EXPECT_EQ(std::count(all.begin(), all.end(), '\n'), 2) << all;
  EXPECT_EQ(Call("DELETE", "/ds").status, 400) << "nobody said that all is meant";
  EXPECT_EQ(Call("PUT", "/ds?grpah=http://e/g", kQuads, "").status, 400);
  EXPECT_EQ(
      Call("PUT", "/ds", kQuads, "<http://e/a> <http://e/p> <http://e/b> <http://e/h> .\n").status,
      204);
  EXPECT_EQ(Counts(), "0 1 ");
}

TEST_F(ForeignTest, StatementsOfRdf4jNeverSearch) {
  const std::string statements = "/repositories/ds/statements";
  const std::string predicate = "<http://jena.apache.org/text#query>";
  const std::string target =
      StrCat(statements, "?obj=%22fox%22&pred=", http::PercentEncode(predicate));
  const std::string saved = StrCat("<urn:saved> ", predicate, " \"fox\" .\n");
  EXPECT_EQ(Call("POST", statements, kTurtle, "<urn:story> <urn:title> 'a fox' .").status, 204);
  EXPECT_EQ(Call("GET", target, "", "", kQuads).body, "");
  EXPECT_EQ(Call("POST", statements, kTurtle, saved).status, 204);
  EXPECT_EQ(Call("GET", target, "", "", kQuads).body, saved);
  EXPECT_EQ(Call("DELETE", target).status, 200);
  EXPECT_EQ(Call("DELETE", statements + "?pred=%3Curn:quadraft:nearest%3E").status, 200);
  EXPECT_EQ(Counts(), "1 1 ");
}

TEST_F(ForeignTest, QueryThatCannotBeLiveGetsAnotherAcceptedType) {
  for (const char* const target :
       {"/sparql?query=ASK%7B%7D", "/sparql?query=DESCRIBE%3Curn:a%3E"}) {
    EXPECT_EQ(Call("GET", target, "", "", "text/event-stream, */*").status, 200);
    EXPECT_EQ(Call("GET", target, "", "", "text/event-stream").status, 400);
  }
}

TEST_F(ForeignTest, StatementsOfRdf4j) {
  const std::string statements = "/repositories/ds/statements";
  const std::string g = "context=%3Chttp%3A%2F%2Fe%2Fg%3E", h = "context=%3Chttp%3A%2F%2Fe%2Fh%3E",
                    a = "subj=%3Chttp%3A%2F%2Fe%2Fa%3E";
  EXPECT_EQ(Call("POST", statements, kTurtle, "<http://e/a> <http://e/p> 1, 2 .").status, 204);
  EXPECT_EQ(Call("POST", StrCat(statements, "?", g, "&baseURI=%3Chttp%3A%2F%2Fe%2F%3E"),
                 "application/trig", "GRAPH <http://e/other> { <a> <p> 3 . <b> <p> 4 }")
                .status,
            204);
  EXPECT_EQ(
      Call("PUT", StrCat(statements, "?", h), kTurtle, "<http://e/a> <http://e/p> 5 .").status,
      201);
  EXPECT_EQ(Counts(), "2 5 ");
  const auto count = [&](std::string_view query, std::string accept = kQuads) {
    const std::string body =
        Call("GET", StrCat(statements, "?", query), "", "", std::move(accept)).body;
    return std::count(body.begin(), body.end(), '\n');
  };
  EXPECT_EQ(count(""), 5);
  EXPECT_EQ(count(a), 4);
  EXPECT_EQ(count(StrCat(a, "&", g)), 1);
  EXPECT_EQ(count(StrCat(g, "&", h, "&infer=true")), 3);
  EXPECT_EQ(count("context=null"), 2);
  EXPECT_EQ(count("", "application/n-triples"), 5);
  EXPECT_EQ(count("", "application/x-trigstar;q=0.5, text/x-nquads"), 5);
  EXPECT_NE(Call("GET", StrCat(statements, "?", h)).body.find("<http://e/h> ."), std::string::npos);
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "5");
  EXPECT_EQ(Call("GET", StrCat("/repositories/ds/size?", g)).body, "2");
  EXPECT_EQ(Call("GET", "/repositories/ds/size?context=null").body, "2");
  const std::string contexts = Call("GET", "/repositories/ds/contexts").body;
  EXPECT_EQ(std::count(contexts.begin(), contexts.end(), '\n'), 3) << contexts;
  EXPECT_EQ(Call("DELETE", StrCat(statements, "?", a, "&context=null")).status, 200);
  EXPECT_EQ(Counts(), "0 3 ");
  EXPECT_EQ(Call("DELETE", StrCat(statements, "?", a)).status, 200);
  EXPECT_EQ(Counts(), "0 1 ");
  for (const char* wrong : {"graph=http://e/g", "context=", "subj=http://e/a", "context=%22g%22",
                            "subject=%3Ca%3A%3E"}) {
    EXPECT_EQ(Call("DELETE", StrCat(statements, "?", wrong)).status, 400) << wrong;
  }
  EXPECT_EQ(Counts(), "0 1 ");
  EXPECT_EQ(Call("DELETE", statements).status, 200) << "clear() of its clients";
  EXPECT_EQ(Counts(), "0 0 ");
}

TEST_F(ForeignTest, QueriesAndUpdatesOfRdf4j) {
  EXPECT_EQ(Call("POST", "/repositories/ds/statements", kForm,
                 "update=INSERT+DATA+%7B+GRAPH+%3Cg%3E+%7B+%3Ca%3E+%3Cp%3E+1+%7D+%7D&infer=true&"
                 "baseURI=http%3A%2F%2Fe%2F&timeout=5")
                .status,
            200);
  const std::string query =
      StrCat("query=", http::PercentEncode("SELECT ?s { ?s <http://e/p> ?o }"));
  EXPECT_EQ(
      Call("GET", StrCat("/repositories/ds?", query, "&infer=true&queryLn=sparql&distinct=false"))
          .body,
      "s\r\nhttp://e/a\r\n")
      << "of any graph";
  for (const std::string& target :
       {std::string("/repositories/ds"), StrCat("/repositories/ds?", query)}) {
    EXPECT_EQ(Call("POST", target, kForm, query).body, "s\r\nhttp://e/a\r\n");
  }
  const http::Response bound =
      Call("POST", "/repositories/ds", kForm, StrCat(query, "&%24s=%3Chttp%3A%2F%2Fe%2Fb%3E"));
  EXPECT_EQ(bound.body, "s\r\n");
  EXPECT_EQ(Call("GET", StrCat("/repositories/other?", query)).status, 404);
  EXPECT_EQ(Call("GET", "/protocol").body, "12");
  EXPECT_NE(Call("GET", "/repositories").body.find(",ds,QuadRaft,true,true"), std::string::npos);
  EXPECT_EQ(Call("GET", "/repositories/ds/namespaces").body, "prefix,namespace\r\n");
  EXPECT_EQ(Call("POST", "/repositories/other/transactions").status, 404);
  EXPECT_EQ(Call("DELETE", "/repositories/ds").status, 405);
}

}  // namespace
}  // namespace quadraft::node
