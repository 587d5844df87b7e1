// Undeclared prefixes and the extensions of SPARQL, where they meet the other parts of a cluster.
#include <gtest/gtest.h>

#include <map>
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

TEST_F(SparqlExtensionsTest, OnlyOneOfConcurrentAdditionsOfAPrefixSucceeds) {
  const std::string path = "/repositories/ds/namespaces/ex";
  std::multimap<int, std::string> spaces;
  for (const NodeId id : cluster_.all_nodes()) {
    const std::string space = StrCat("urn:", id, ":");
    cluster_.Send(id, {.method = "PUT", .path = path, .query = "if-absent=true", .body = space},
                  [&spaces, space](const auto& answer) { spaces.emplace(answer->status, space); });
  }
  cluster_.world().RunFor(seconds(5));
  ASSERT_EQ(spaces.count(204), 1u);
  EXPECT_EQ(spaces.count(409), cluster_.all_nodes().size() - 1);
  EXPECT_EQ(bed_.Ask("GET", path).body, spaces.find(204)->second);
}

TEST_F(SparqlExtensionsTest, ErasureNamesThePrefixesThatShowItsIri) {
  ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=books"), 200));
  Store("all", "urn:");
  Store("other", "urn:anna");
  Store("ann", "urn:ann#", "books");
  for (const char* body : {"subject=urn:ann", "subject=urn:ann%23me"})
    EXPECT_TRUE(Says(bed_.Erase(body), 200, R"(["/repositories/books/namespaces/ann"])"));
  EXPECT_EQ(bed_.Erase("subject=urn:ann%23car").body.find("prefixes"), std::string::npos);
}

TEST_F(SparqlExtensionsTest, LateralDrawsRandomValuesForEachSolution) {
  for (const char* part : {"BIND(UUID() AS ?u)", "BIND(?x AS ?y) { BIND(UUID() AS ?u) }",
                           "BIND(?x AS ?y) OPTIONAL { SELECT (UUID() AS ?u) {} }"}) {
    EXPECT_EQ(Query(StrCat("SELECT (COUNT(DISTINCT ?u) AS ?n) { VALUES ?x { 1 2 2 } LATERAL { ",
                           part, " } }"))
                  .body,
              "n\r\n3\r\n")
        << part;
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

TEST(SparqlExtensionsUpgradeTest, WritesThatOlderProgramsWouldMisreadAwaitTheFinalization) {
  for (const uint32_t formats : {replica::kWireVersionReleased, kFormatsWithApplications}) {
    uint32_t speaks = kFormatsWithApplications;
    SimCluster cluster(1, 2, {}, 0, [&](NodeId id, NodeOptions* options) {
      options->shards = 1;
      options->formats_before_upgrade = formats;
      if (id == NodeId{2}) options->replica.wire_version = speaks;
    });
    cluster.world().RunFor(seconds(5));
    const auto status_of = [&](const char* text) {
      return cluster.Update(NodeId{1}, text)->status;
    };
    const auto new_texts = {"INSERT DATA { wd:Q1 rdfs:label 'x'@zh-classical }",
                            "INSERT { ?s ?p 1 } WHERE { SERVICE SILENT bd:sample { ?s ?p ?o } }"};
    for (const char* text : new_texts) EXPECT_EQ(status_of(text), 412) << text;
    EXPECT_EQ(status_of("INSERT DATA { wd:Q1 rdfs:label 'neo-classical'@en-GB }"), 200);
    EXPECT_EQ(status_of("DELETE WHERE { ?s wikibase:rank ?o }"), 200);
    speaks = replica::kWireVersion;
    cluster.process(NodeId{2}).Crash();
    cluster.process(NodeId{2}).Start();
    cluster.world().RunFor(seconds(5));
    ASSERT_TRUE(Says(*cluster.Call(NodeId{1}, {.method = "POST", .path = "/upgrade"}), 200));
    for (const char* text : new_texts) EXPECT_EQ(status_of(text), 200) << text;
  }
}

}  // namespace
}  // namespace quadraft::node
