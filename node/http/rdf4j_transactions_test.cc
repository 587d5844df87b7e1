// RDF4J's transactions, with the requests that its Java client, rdflib and graphdb.js send.
#include "node/http/rdf4j_transactions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "net/http/percent.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

using ::testing::HasSubstr;

class Rdf4jTransactionsTest : public testing::Test {
 protected:
  static constexpr const char* kForm = "application/x-www-form-urlencoded";
  static constexpr const char* kQuads = "application/n-quads";

  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }

  void Begin(std::string_view query = {}, std::string form = {}) {
    const http::Response begun =
        cluster_
            .Call(NodeId{1}, RequestTo("POST", StrCat("/repositories/ds/transactions?", query),
                                       std::move(form), kForm))
            .value();
    ASSERT_EQ(begun.status, 201) << begun.body;
    const std::string location(http::Find(begun.headers, "location"));
    ASSERT_THAT(location, testing::StartsWith("http://node1:8000/repositories/ds/transactions/"));
    url_ = location.substr(location.find("/repositories"));
  }
  http::Response Act(std::string_view action, std::string body = {}, std::string type = {}) {
    http::Request request =
        RequestTo("PUT", StrCat(url_, "?action=", action), std::move(body), std::move(type));
    request.headers.emplace_back("accept", "text/csv, application/n-quads");
    return cluster_.Call(NodeId{2}, std::move(request)).value();
  }
  int RollBack() { return cluster_.Call(NodeId{2}, RequestTo("DELETE", url_)).value().status; }
  void Update(std::string text) {
    ASSERT_EQ(cluster_.Update(NodeId{3}, std::move(text))->status, 200);
  }

  SimCluster cluster_{1};
  std::string url_;
};

TEST_F(Rdf4jTransactionsTest, EveryActionSeesTheEarlierOnes) {
  Begin();
  EXPECT_EQ(
      Act("ADD&context=%3Curn:g%3E&baseURI=%3Chttp://example/%3E", "<a> <urn:p> 1 .", "text/turtle")
          .status,
      200);
  EXPECT_EQ(Act("UPDATE&update=&infer=true", "INSERT { ?s <urn:q> 2 } WHERE { ?s <urn:p> 1 }",
                "application/sparql-update")
                .status,
            200);
  EXPECT_EQ(Act(StrCat("UPDATE&update=", http::PercentEncode("INSERT DATA { <urn:b> <urn:q> 3 }")))
                .status,
            200);
  const std::string query = "SELECT ?o { ?s ?p ?o } ORDER BY ?o";
  EXPECT_EQ(Act("QUERY&query=&queryLn=SPARQL", query, "application/sparql-query").body,
            "o\r\n1\r\n2\r\n3\r\n");
  EXPECT_EQ(Act(StrCat("QUERY&%24s=%3Curn:b%3E&query=", http::PercentEncode(query))).body,
            "o\r\n3\r\n");
  EXPECT_THAT(Act("GET&pred=%3Curn:p%3E").body, testing::StartsWith("<http://example/a> <urn:p>"));
  EXPECT_EQ(Act("SIZE").body, "3");
  EXPECT_EQ(Act("SIZE&context=null").body, "2");
  EXPECT_EQ(Act("PING").body, "60000");
  EXPECT_EQ(Act("JUMP").status, 400);
  EXPECT_EQ(Act("PREPARE").status, 200);
  EXPECT_EQ(cluster_.Select(NodeId{3}, "SELECT * { ?s ?p ?o }"), "");
  EXPECT_THAT(Act("COMMIT").body, HasSubstr("\"inserted\": 3"));
  EXPECT_EQ(Act("COMMIT").status, 200);
  EXPECT_EQ(Act("SIZE").status, 400);
}

TEST_F(Rdf4jTransactionsTest, DeleteKnowsWildcardsAndAllGraphs) {
  Update(
      "INSERT DATA { <urn:a> <urn:p> <urn:1>, <urn:2> GRAPH <urn:g> { <urn:a> <urn:p> <urn:1>, "
      "<urn:2> } "
      "GRAPH <urn:h> { <urn:a> <urn:p> <urn:1> . <urn:b> <urn:p> <urn:1> } }");
  const std::string any = "<http://www.openrdf.org/schema/sesame#wildcard> ";
  const std::pair<std::string, const char*> removals[] = {
      {"<urn:a> <urn:p> <urn:1> .", "3"},
      {"<urn:a> <urn:p> <urn:1> <urn:g> .", "5"},
      {"<urn:a> <urn:p> <urn:1> <http://rdf4j.org/schema/rdf4j#nil> .", "5"},
      {StrCat("<urn:a> ", any, any, "."), "1"},
      {StrCat(any, any, any, "<urn:h> .\n<urn:a> <urn:p> <urn:2> ."), "2"},
      {StrCat(any, any, any, "."), "0"},
  };
  for (const auto& [statements, left] : removals) {
    Begin();
    EXPECT_EQ(Act("DELETE", statements + "\n", kQuads).status, 200);
    EXPECT_EQ(Act("SIZE").body, left) << statements;
  }
  Begin();
  EXPECT_EQ(Act("DELETE", "<urn:a> <urn:p>", kQuads).status, 400);
  Act("DELETE", StrCat(any, any, any, ".\n"), kQuads);
  Act("ADD&preserveNodeId=true", "_:kept <urn:p> <urn:1> .\n_:gone <urn:p> <urn:1> .\n", kQuads);
  EXPECT_THAT(Act("COMMIT").body, HasSubstr(R"("inserted": 2, "deleted": 6)"));
  Begin();
  Act("DELETE", "_:gone <urn:p> <urn:1> .\n", kQuads);
  EXPECT_THAT(Act("COMMIT").body, HasSubstr(R"("inserted": 0, "deleted": 1)"));
}

TEST_F(Rdf4jTransactionsTest, QueriesConflictOnlyIfSerializable) {
  const std::string level = "isolation-level=";
  const std::string iri = http::PercentEncode("http://www.openrdf.org/schema/sesame#");
  const std::tuple<std::string, std::string, int> cases[] = {
      {"", "", 409},
      {"", StrCat(level, iri, "SERIALIZABLE"), 409},
      {"", StrCat(level, iri, "SNAPSHOT_READ"), 200},
      {StrCat(level, "READ_COMMITTED"), "", 200}};
  for (const auto& [query, form, status] : cases) {
    Begin(query, form);
    Act("ADD", "[] <urn:p> 1 .", "text/turtle");
    EXPECT_EQ(Act("SIZE").status, 200);
    Update("INSERT DATA { [] <urn:p> 2 }");
    EXPECT_EQ(Act("PREPARE").status, status);
    EXPECT_EQ(Act("COMMIT").status, status) << query << form;
    EXPECT_EQ(RollBack(), 204);
  }
  EXPECT_FALSE(AsksForSerializable({.query = "isolation-level=CHAOS"}).ok());
}

TEST_F(Rdf4jTransactionsTest, EveryRollbackSucceeds) {
  Begin();
  EXPECT_EQ(RollBack(), 204);
  EXPECT_EQ(RollBack(), 204);
  EXPECT_EQ(Act("COMMIT").status, 400);
  Begin();
  cluster_.Isolate(NodeId{1});
  EXPECT_EQ(RollBack(), 204);
  url_ = "/repositories/ds/transactions/64a5937f-c112-d014-a044-f0123b93";
  EXPECT_EQ(RollBack(), 204);
  EXPECT_EQ(Act("PING").status, 400);
}

}  // namespace
}  // namespace quadraft::node
