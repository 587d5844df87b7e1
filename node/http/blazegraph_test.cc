#include "node/http/blazegraph.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "node/testing/compliance_bed.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

TEST(CountOperationsTest, OnlyOuterSemicolonsSeparateOperations) {
  EXPECT_EQ(CountOperations("PREFIX a: <urn:a;> # ; CLEAR ALL"), 0u);
  EXPECT_EQ(CountOperations("INSERT DATA { <a:;> a '};' ; a 1 {| a 2 ; a 3 |} ; a 4 } ;"), 1u);
  EXPECT_EQ(CountOperations("CLEAR ALL; PREFIX a: <a:> DELETE {} WHERE { FILTER(1 < 2) }; LOAD a:"),
            3u);
  std::string many;
  for (size_t i = 0; i <= kReportedOperationsMax; ++i) many += "CLEAR ALL;";
  EXPECT_EQ(CountOperations(many), kReportedOperationsMax);
}

TEST(CommitPageTest, HasTheLinesThatWikibasesUpdaterMatches) {
  EXPECT_EQ(CommitPage({2, milliseconds(3), WallTime{7000}, 5}).body,
            "<html><head><title>QuadRaft</title></head><body\n"
            "><p>totalElapsed=3ms</p\n"
            "><p>totalElapsed=3ms</p\n"
            "><hr><p>COMMIT: totalElapsed=3ms, commitTime=7, mutationCount=5</p\n"
            "></body></html>\n");
}

class BlazegraphTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }
  void Create(std::string_view dataset) {
    ASSERT_TRUE(Says(bed_.Ask("POST", StrCat("/$/datasets?dbName=", dataset)), 200));
  }
  http::Response UpdateAt(std::string_view path, std::string_view text) {
    return bed_.Ask("POST", path, StrCat(kPairPrologue, text),
                    {{"content-type", "application/sparql-update; charset=UTF-8"}});
  }
  std::string ObjectsAt(std::string_view path) {
    return bed_
        .Ask("POST", path, "SELECT ?o { ?s ?p ?o } ORDER BY ?o",
             {{"content-type", "application/sparql-query"}, {"accept", "text/csv"}})
        .body;
  }

  SimCluster cluster_{1};
  PrivacyBed bed_{&cluster_};
};

TEST_F(BlazegraphTest, MutationCountIsTheNumberOfChangedQuads) {
  const auto changes = [&](std::string_view text, int count) {
    return Says(UpdateAt("/bigdata/sparql", text), 200, StrCat(" mutationCount=", count, "</p\n"));
  };
  EXPECT_TRUE(changes("INSERT DATA { :a :p 1, 2 . :b :p 3 }", 3));
  EXPECT_TRUE(changes("INSERT DATA { :a :p 1 }; DELETE DATA { :a :p 9 }", 0));
  EXPECT_TRUE(changes("DELETE WHERE { :a :p ?o }; INSERT DATA { :c :p 4 }", 3));
  EXPECT_TRUE(Says(UpdateAt("/bigdata/sparql?dry-run=true", "CLEAR ALL"), 200, "\"deleted\": 2"));
  EXPECT_TRUE(Says(UpdateAt("/bigdata/sparql", "INSERT"), 400));
  EXPECT_EQ(ObjectsAt("/sparql"), "o\r\n3\r\n4\r\n");
}

TEST_F(BlazegraphTest, NamespaceIsTheDatasetOfThatName) {
  constexpr std::string_view kWdq = "/bigdata/namespace/wdq/sparql";
  EXPECT_TRUE(Says(UpdateAt(kWdq, "INSERT DATA { :a :p 0 }"), 404, "no dataset 'wdq'"));
  Create("other");
  EXPECT_TRUE(Says(UpdateAt(kWdq, "INSERT DATA { :a :p 0 }"), 404, "no dataset 'wdq'"));
  EXPECT_TRUE(Says(UpdateAt("/bigdata/namespace/%64s/sparql", "CLEAR ALL"), 404));
  EXPECT_TRUE(Says(UpdateAt("/other/bigdata/namespace/ds/sparql", "CLEAR ALL"), 404));
  Create("wdq");
  EXPECT_TRUE(Says(UpdateAt(kWdq, "INSERT DATA { :a :p 1 GRAPH :g { :a :p 2 } }"), 200, "COMMIT"));
  EXPECT_EQ(ObjectsAt("/blazegraph/namespace/wdq/sparql"), "o\r\n1\r\n");
  EXPECT_EQ(ObjectsAt(StrCat(kWdq, "?union-default-graph=true")), "o\r\n1\r\n2\r\n");
  EXPECT_EQ(ObjectsAt(StrCat(kWdq, "?$s=%3Curn:b%3E")), "o\r\n");
  EXPECT_EQ(ObjectsAt("/wdq/sparql"), "o\r\n1\r\n");
  for (const char* path : {"/bigdata/sparql", "/blazegraph/namespace/ds/sparql", "/sparql"})
    EXPECT_EQ(ObjectsAt(path), "o\r\n") << path;
  EXPECT_TRUE(Says(bed_.Ask("GET", kWdq), 200, StrCat(kWdq, "> .")));
}

TEST_F(BlazegraphTest, DatasetWithTheNameOfTheFirstSegmentKeepsItsPaths) {
  ASSERT_EQ(bed_.Insert(":a :p 1"), 200);
  EXPECT_EQ(ObjectsAt("/blazegraph/sparql"), "o\r\n1\r\n");
  Create("blazegraph");
  // Another node must know at once that the path has changed its meaning.
  bed_.node = NodeId{3};
  EXPECT_TRUE(Says(UpdateAt("/blazegraph/sparql", "INSERT DATA { :a :p 2 }"), 200, "\"inserted\""));
  for (const char* path : {"/blazegraph/sparql", "/blazegraph/query", "/repositories/blazegraph",
                           "/blazegraph/namespace/blazegraph/sparql"})
    EXPECT_EQ(ObjectsAt(path), "o\r\n2\r\n") << path;
  for (const char* path : {"/bigdata/sparql", "/blazegraph/namespace/ds/sparql"})
    EXPECT_EQ(ObjectsAt(path), "o\r\n1\r\n") << path;
}

TEST_F(BlazegraphTest, PostedDocumentIsAdded) {
  Create("kb");
  const auto upload = [&](std::string_view query, const char* type, std::string body) {
    return bed_.Ask("POST", StrCat("/blazegraph/namespace/kb/sparql", query), std::move(body),
                    {{"content-type", type}});
  };
  EXPECT_TRUE(Says(upload("", "application/x-turtle", "<urn:a> <urn:p> 1, 2 ."), 200,
                   R"(<data modified="2" )"));
  EXPECT_TRUE(Says(upload("?context-uri=urn:g", "text/turtle", "<urn:a> <urn:p> 3 ."), 200,
                   R"(modified="1")"));
  EXPECT_TRUE(Says(upload("", "text/x-nquads", R"(<urn:a> <urn:p> "4" <urn:h> .)"), 200));
  EXPECT_TRUE(Says(upload("?context-uri=urn:i", "text/plain", "<urn:a> <urn:p> <urn:b> ."), 200));
  EXPECT_TRUE(Says(upload("?context-uri=%3Curn:g%3E", "text/turtle", " "), 400, "context-uri"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/bigdata/sparql?GETSTMTS"), 501, "in SPARQL"));
  EXPECT_TRUE(Says(upload("?delete", "text/turtle", "<urn:a> <urn:p> 5 ."), 400));
  EXPECT_TRUE(
      Says(upload("?context-uri=urn:g", "application/trig", "<urn:h> { <urn:a> <urn:p> 5 }"), 400));
  EXPECT_EQ(ObjectsAt("/kb/sparql"), "o\r\n1\r\n2\r\n");
  EXPECT_EQ(ObjectsAt("/kb/sparql?default-graph-uri=urn:g"), "o\r\n3\r\n");
  EXPECT_EQ(ObjectsAt("/kb/sparql?default-graph-uri=urn:h"), "o\r\n4\r\n");
  EXPECT_EQ(ObjectsAt("/repositories/ds"), "o\r\n");
}

TEST_F(BlazegraphTest, UpdateMayBePartOfATransaction) {
  const std::string id = PrivacyBed::Field(bed_.Ask("POST", "/transactions"), "transaction");
  bed_.node = NodeId{2};
  bed_.headers = {{"quadraft-transaction", id}};
  EXPECT_TRUE(Says(UpdateAt("/bigdata/sparql", "INSERT DATA { :a :p 1 }"), 204));
  EXPECT_EQ(ObjectsAt("/bigdata/namespace/ds/sparql"), "o\r\n1\r\n");
  EXPECT_TRUE(Says(
      bed_.Ask("POST", "/bigdata/sparql", "<urn:a> <urn:p> 2 .", {{"content-type", "text/turtle"}}),
      204));
  bed_.headers.clear();
  EXPECT_EQ(ObjectsAt("/bigdata/sparql"), "o\r\n");
}

TEST(BlazegraphRightsTest, CountDoesNotRevealUnreadableQuads) {
  ComplianceBed bed;
  http::Headers alice = bed.AddUser("alice", "none");
  bed.Grant("alice", "allow insert graph urn:a");
  alice.emplace_back("content-type", "application/sparql-update");
  EXPECT_TRUE(Says(bed.Ask(alice, "POST", "/bigdata/sparql", InsertionOf("GRAPH :a { :s :p 1 }")),
                   200, "mutationCount=-1<"));
  alice.back().second = "text/turtle";
  EXPECT_TRUE(
      Says(bed.Ask(alice, "POST", "/bigdata/sparql?context-uri=urn:a", "<urn:s> <urn:p> 2 ."), 200,
           R"(modified="-1")"));
  http::Headers reader = bed.AddUser("bob", "reader");
  reader.push_back(alice.back());
  for (const http::Headers& login : {alice, reader})
    EXPECT_TRUE(Says(bed.Ask(login, "POST", "/bigdata/sparql", "<urn:s> <urn:p> 2 ."), 403));
}

}  // namespace
}  // namespace quadraft::node
