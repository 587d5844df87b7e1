// Undeclared prefixes and the extensions of SPARQL, where they meet the other parts of a cluster.
#include <gtest/gtest.h>

#include <string>

#include "net/http/percent.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/feed_clients.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/transaction_client.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

class SparqlExtensionsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }

  void Store(std::string_view prefix, std::string iri, std::string_view dataset = "ds") {
    ASSERT_TRUE(Says(bed_.Ask("PUT", StrCat("/repositories/", dataset, "/namespaces/", prefix),
                              std::move(iri), {{"content-type", "text/plain"}}),
                     204));
  }
  http::Response Query(std::string_view text, std::string_view path = "/sparql?",
                       std::string accept = "text/csv") {
    return bed_.Ask("GET", StrCat(path, "query=", http::PercentEncode(text)), {},
                    {{"accept", std::move(accept)}});
  }
  http::Response Update(std::string text, std::string_view path = "/update") {
    return bed_.Ask("POST", path, std::move(text), {{"content-type", "application/sparql-update"}});
  }

  SimCluster cluster_{1};
  PrivacyBed bed_{&cluster_};
};

TEST_F(SparqlExtensionsTest, EveryNodeFollowsAChangeOfAStoredPrefixAtOnce) {
  constexpr std::string_view kLookup = "SELECT ?o { <urn:s> foaf:p ?o }";
  ASSERT_TRUE(Says(Update("INSERT DATA { <urn:s> foaf:p 'known' }"), 200));
  for (const NodeId id : cluster_.all_nodes()) {
    bed_.node = id;
    EXPECT_TRUE(Says(Query(kLookup), 200, "known"));
  }
  for (const NodeId id : cluster_.all_nodes()) {
    bed_.node = cluster_.leader().value();
    Store("foaf", StrCat("urn:", id, ":"));
    Store("", StrCat("urn:empty", id, ":"));
    bed_.node = id;
    // The leader evaluates this text, and must get the receiving node's meaning.
    ASSERT_TRUE(Says(Update("INSERT { <urn:s> foaf:p :new } WHERE { FILTER NOT EXISTS { "
                            "<urn:s> foaf:p ?o } }"),
                     200, "\"inserted\": 1"));
    EXPECT_EQ(Query(kLookup).body, StrCat("o\r\nurn:empty", id, ":new\r\n"));
    EXPECT_TRUE(
        Says(Query(StrCat("PREFIX foaf: <http://xmlns.com/foaf/0.1/> ", kLookup)), 200, "known"));
  }
}

TEST_F(SparqlExtensionsTest, LongTextsUseStoredPrefixes) {
  Store("ex", "urn:ex:");
  const std::string comment = "#" + std::string(70'000, 'x') + "\n";
  ASSERT_TRUE(Says(Update(comment + "INSERT DATA { ex:s ex:p ex:o }"), 200));
  EXPECT_TRUE(Says(bed_.Ask("POST", "/sparql", comment + "SELECT * { ex:s ex:p ?o }",
                            {{"content-type", "application/sparql-query"}}),
                   200, "urn:ex:o"));
}

TEST_F(SparqlExtensionsTest, EachDatasetHasItsOwnPrefixes) {
  ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=books"), 200));
  Store("ex", "urn:books:", "books");
  EXPECT_TRUE(Says(Update("INSERT DATA { ex:s ex:p 1 }"), 400, "undeclared prefix 'ex:'"));
  ASSERT_TRUE(Says(Update("INSERT DATA { ex:s ex:p 1 }", "/books/update"), 200));
  EXPECT_TRUE(Says(Query("SELECT ?s { ?s ex:p 1 }", "/books/sparql?"), 200, "urn:books:s"));
  EXPECT_TRUE(Says(Query("SELECT ?s { ?s ex:p 1 }"), 400, "undeclared prefix 'ex:'"));
}

TEST_F(SparqlExtensionsTest, StrictRequestsKeepToTheStandard) {
  Store("ex", "urn:ex:");
  EXPECT_TRUE(Says(Query("ASK { ex:s ?p ?o }", "/sparql?strict=true&"), 400, "undeclared"));
  EXPECT_TRUE(
      Says(Update("INSERT DATA { ex:s ex:p 1 }", "/update?strict=true"), 400, "undeclared"));
  EXPECT_TRUE(Says(Query("ASK { LATERAL { } }", "/sparql?strict=true&"), 400, "is an extension"));
}

TEST_F(SparqlExtensionsTest, StaleReadNeedsNoQuorumForItsPrefixes) {
  Store("ex", "urn:ex:");
  cluster_.world().RunFor(seconds(1));
  bed_.node = cluster_.follower();
  cluster_.Isolate(bed_.node);
  cluster_.world().RunFor(seconds(5));
  EXPECT_TRUE(Says(Update("INSERT DATA { ex:s ex:p 1 }"), 503));
  EXPECT_TRUE(
      Says(Query("SELECT (ex:a AS ?x) { }", "/sparql?consistency=local&"), 200, "urn:ex:a"));
}

TEST_F(SparqlExtensionsTest, LiveQueryKeepsTheMeaningOfItsPrefixes) {
  FeedClients clients(cluster_);
  Store("ex", "urn:first:");
  FeedListener& live =
      clients.NewListener("/sparql", "query=" + http::PercentEncode("SELECT ?s { ?s ex:p ?o }"));
  live.Connect(cluster_.follower());
  clients.Settle();
  Store("ex", "urn:second:");
  // This makes the node parse the query again.
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/union-default-graph", "true"), 200));
  ASSERT_EQ(bed_.Insert("<urn:old> <urn:first:p> 1 . <urn:new> <urn:second:p> 1"), 200);
  cluster_.world().RunFor(seconds(2));
  EXPECT_NE(live.bytes.find("urn:old"), std::string::npos) << live.bytes;
  EXPECT_EQ(live.bytes.find("urn:new"), std::string::npos) << live.bytes;
}

TEST_F(SparqlExtensionsTest, SagaMustDeclareItsPrefixes) {
  const auto answer = bed_.Ask(
      "PUT", "/sagas/s",
      R"({"steps": [{"name": "a", "do": {"update": "INSERT DATA { <urn:s> rdfs:label 1 }"}}]})",
      {{"content-type", "application/json"}});
  EXPECT_TRUE(Says(answer, 400, "add PREFIX rdfs:"));
}

TEST_F(SparqlExtensionsTest, ConstructWritesQuadsOnlyInSyntaxesThatHaveGraphs) {
  ASSERT_EQ(bed_.Insert(":a :p :b . GRAPH :g { :a :p 'x' }"), 200);
  constexpr std::string_view kCopy =
      "CONSTRUCT { ?s ?p <urn:c> GRAPH ?o { ?s ?p ?g } GRAPH ?g { ?s ?p ?o } } { GRAPH ?g { ?s ?p "
      "?o } }";
  EXPECT_EQ(QuadLinesOf(Query(kCopy, "/sparql?", "*/*").body),
            QuadLines({"<urn:a> <urn:p> <urn:c> .", "<urn:a> <urn:p> \"x\" <urn:g> ."}));
  EXPECT_TRUE(Says(Query(kCopy, "/sparql?", "text/turtle, application/trig;q=0.5"), 200, "{"));
  EXPECT_TRUE(Says(Query(kCopy, "/sparql?", "text/turtle"), 406, "application/trig"));
  EXPECT_EQ(
      Query("CONSTRUCT WHERE { ?s ?p <urn:b> GRAPH ?g { ?s ?p ?o } }", "/sparql?", "*/*").body,
      "<urn:a> <urn:p> <urn:b> .\n<urn:a> <urn:p> \"x\" <urn:g> .\n");
}

TEST_F(SparqlExtensionsTest, Rdf4jBindingsReachLateralAndLabels) {
  ASSERT_EQ(bed_.Insert(":a :p 1, 2 ; rdfs:label 'A'@en . :b :p 3 ; rdfs:label 'B'@en"), 200);
  EXPECT_EQ(Query("SELECT ?v ?xLabel { ?x rdfs:label [] LATERAL { SELECT ?x ?v { ?x <urn:p> ?v } "
                  "ORDER BY DESC(?v) LIMIT 1 } SERVICE wikibase:label { bd:serviceParam "
                  "wikibase:language 'en' } } LIMIT 5",
                  "/repositories/ds?$x=%3Curn:a%3E&")
                .body,
            "v,xLabel\r\n2,A\r\n");
}

TEST_IN(kClassicVariants, SparqlExtensionsOfWitness, WitnessDoesNotGuessAPrefix) {
  SimCluster cluster(1, 2, {}, 1,
                     [](NodeId id, NodeOptions* options) { options->witness = id == NodeId{3}; });
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  PrivacyBed bed(&cluster);
  ASSERT_TRUE(Says(bed.Ask("POST", "/members?witness=3@h3:7000"), 200));
  cluster.world().RunFor(seconds(2));
  bed.node = NodeId{3};
  EXPECT_TRUE(Says(bed.Update("INSERT DATA { :s foaf:name 1 }"), 503, "declare foaf:"));
}

}  // namespace
}  // namespace quadraft::node
