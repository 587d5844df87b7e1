// Compares /.well-known/void with summaries that the tests count themselves.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/syntax.h"
#include "node/http/void_document.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

// Each key leads from the dataset through partitions to a value. For example, "C p C triples"
// counts the triples with the property p from instances of C to instances of C.
using VoidValues = std::map<std::string, std::string>;

std::string LocalNameOf(std::string_view iri) {
  return std::string(iri.substr(iri.find_last_of("#:") + 1));
}

void CollectVoid(const std::vector<rdf::Quad>& quads, const rdf::Term& node, std::string path,
                 VoidValues* values) {
  const std::set<std::string> keys = {"class", "property", "datatype", "prefix"};
  for (const rdf::Quad& quad : quads) {
    if (quad.subject == node && keys.contains(LocalNameOf(quad.predicate.value)))
      StrAppend(&path, LocalNameOf(quad.object.value), " ");
  }
  for (const rdf::Quad& quad : quads) {
    const std::string name = LocalNameOf(quad.predicate.value);
    if (quad.subject != node || keys.contains(name) || quad.object.is_iri()) continue;
    if (quad.object.is_blank()) {
      CollectVoid(quads, quad.object, path, values);
    } else {
      EXPECT_TRUE(values->emplace(path + name, quad.object.value).second) << path << name;
    }
  }
}

VoidValues ValuesOfVoid(std::string_view turtle) {
  std::vector<rdf::Quad> quads;
  const auto reader = rdf::NewReader(rdf::Syntax::kTurtle, {});
  reader->OnQuad([&quads](rdf::Quad&& quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  });
  EXPECT_TRUE(reader->Feed(turtle).ok() && reader->Finish().ok()) << turtle;
  VoidValues values;
  const auto root = std::ranges::find_if(
      quads, [](const rdf::Quad& quad) { return quad.object.value.ends_with("#Dataset"); });
  if (root != quads.end()) CollectVoid(quads, root->subject, "", &values);
  return values;
}

TEST(VoidDocumentTest, IncompleteListHasNoTotalsAndSaysSo) {
  const std::vector<std::string> answers = {
      "?p\t?n\n<urn:p>\t3\n<urn:q>\t2\n", "?c\t?n\n<urn:C>\t1\n", "?c\t?p\t?n\n",
      "?c\t?p\t?t\t?n\n<urn:C>\t<urn:q>\t<urn:C>\t1\n", "?c\t?p\t?t\t?n\n"};
  const auto text = WriteVoid(answers, {.partitions_max = 1}, sparql::ResultFormat::kTurtle);
  ASSERT_TRUE(text.ok()) << ToString(text.status());
  VoidValues values = ValuesOfVoid(*text);
  EXPECT_EQ(values.erase("comment"), 1u);
  const VoidValues expected = {
      {"classes", "1"}, {"p triples", "3"}, {"C entities", "1"}, {"C q C triples", "1"}};
  EXPECT_EQ(values, expected);
}

class VoidTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }
  VoidValues Summary(std::string_view target = "/.well-known/void") {
    const http::Response response = bed_.Ask("GET", target);
    EXPECT_EQ(response.status, 200) << response.body;
    return ValuesOfVoid(response.body);
  }
  std::string QueriesSoFar() {
    const std::string page = bed_.Ask("GET", "/metrics").body;
    const size_t at = page.find("\nquadraft_queries_total ");
    return page.substr(at, page.find('\n', at + 1) - at);
  }

  SimCluster cluster_{1};
  PrivacyBed bed_{&cluster_};
};

TEST_F(VoidTest, CountsTheMergeOfAllGraphs) {
  const VoidValues nothing = {{"classes", "0"}, {"properties", "0"}, {"triples", "0"}};
  EXPECT_EQ(Summary(), nothing);
  ASSERT_EQ(bed_.Insert(":a a :C, [] ; :p :b, :x, 1 . :x :p 2 "
                        "GRAPH :g { :a :p :b, 'x'@en . :b a :C, :D ; :p 3 }"),
            200);
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/repositories/ds/namespaces/ex", "urn:ex:"), 204));
  const VoidValues expected = {{"triples", "10"},
                               {"properties", "2"},
                               {"classes", "2"},
                               {"ex namespace", "urn:ex:"},
                               {"p triples", "6"},
                               {"type triples", "4"},
                               {"C entities", "2"},
                               {"C type triples", "4"},
                               {"C p triples", "5"},
                               {"C p C triples", "1"},
                               {"C p D triples", "1"},
                               {"C p integer triples", "2"},
                               {"C p langString triples", "1"},
                               {"D entities", "1"},
                               {"D type triples", "2"},
                               {"D p triples", "1"},
                               {"D p integer triples", "1"}};
  EXPECT_EQ(Summary(), expected);
}

TEST_F(VoidTest, CacheLastsUntilTheDataChanges) {
  ASSERT_EQ(bed_.Insert(":a a :C"), 200);
  const VoidValues first = Summary();
  const std::string queries = QueriesSoFar();
  cluster_.world().RunFor(seconds(5));
  EXPECT_EQ(Summary(), first);
  ASSERT_EQ(bed_.Insert(":b a :C"), 200);
  EXPECT_EQ(Summary("/.well-known/void?max-staleness=60000"), first);
  EXPECT_EQ(QueriesSoFar(), queries);
  EXPECT_EQ(Summary("/.well-known/void?max-staleness=1000")["C entities"], "2");
  ASSERT_EQ(bed_.Insert(":c a :C"), 200);
  EXPECT_EQ(Summary()["C entities"], "3");
}

TEST_F(VoidTest, ServiceDescriptionHasTheSummaryAndThePrefixes) {
  ASSERT_EQ(bed_.Insert(":a a :C ; :p 1"), 200);
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/repositories/ds/namespaces/ex", "urn:ex:"), 204));
  const VoidValues described = Summary("/sparql");
  EXPECT_EQ(described, Summary());
  EXPECT_EQ(described, Summary("/repositories/ds"));
  EXPECT_EQ(described.at("C p integer triples"), "1");
}

TEST_F(VoidTest, ServiceDescriptionNeitherAwaitsNorRepeatsASlowSummary) {
  ASSERT_EQ(bed_.Insert(":a a :C"), 200);
  cluster_.process(bed_.node).SetWorkerDelay(milliseconds(400));
  EXPECT_EQ(Summary("/sparql"), VoidValues());
  cluster_.world().RunFor(seconds(20));
  cluster_.process(bed_.node).SetWorkerDelay({});
  ASSERT_EQ(bed_.Insert(":b a :C"), 200);
  const std::string queries = QueriesSoFar();
  EXPECT_EQ(Summary("/sparql")["C entities"], "1");
  EXPECT_EQ(QueriesSoFar(), queries);
  cluster_.world().RunFor(seconds(400));
  EXPECT_EQ(Summary("/sparql")["C entities"], "2");
}

TEST_F(VoidTest, ServiceDescriptionNeedsNoQuorum) {
  for (const NodeId id : cluster_.all_nodes()) {
    if (id != bed_.node) cluster_.process(id).Crash();
  }
  EXPECT_TRUE(Says(bed_.Ask("GET", "/sparql"), 200, "#SPARQL11Query"));
}

TEST_F(VoidTest, ErasedTermsDoNotStayInTheCache) {
  ASSERT_EQ(bed_.Insert(":a a :C, :Secret"), 200);
  EXPECT_TRUE(Summary().contains("Secret entities"));
  ASSERT_TRUE(Says(bed_.Erase("subject=urn:a"), 200));
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(Summary("/.well-known/void?max-staleness=86400000")["triples"], "0");
}

TEST_F(VoidTest, EachDatasetHasItsOwn) {
  EXPECT_TRUE(Says(bed_.Ask("GET", "/b/.well-known/void"), 404));
  ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=b"), 200));
  ASSERT_EQ(bed_.Insert(":a a :C"), 200);
  bed_.headers = {{"quadraft-dataset", "b"}};
  ASSERT_EQ(bed_.Insert(":a a :D"), 200);
  const VoidValues of_b = Summary();
  bed_.headers.clear();
  EXPECT_TRUE(of_b.contains("D entities") && !of_b.contains("C entities"));
  EXPECT_EQ(Summary("/b/.well-known/void"), of_b);
  EXPECT_TRUE(Summary().contains("C entities") && !Summary().contains("D entities"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/b/.well-known/void"), 200, "/b/sparql>"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/.well-known/void?dataset=b"), 400, "no parameter 'dataset'"));
}

TEST(VoidRightsTest, HiddenGraphsAreNotCounted) {
  ComplianceBed bed;
  ASSERT_EQ(bed.Update(bed.root, InsertionOf("GRAPH :a { :s a :C } GRAPH :b { :s a :Secret }")),
            200);
  const http::Headers alice = bed.AddUser("alice", "none");
  const auto summary = [&bed](const http::Headers& login) {
    return ValuesOfVoid(bed.Ask(login, "GET", "/.well-known/void?max-staleness=86400000").body);
  };
  EXPECT_EQ(summary(bed.root)["triples"], "4");
  EXPECT_EQ(bed.Ask(alice, "GET", "/.well-known/void").status, 403);
  bed.Grant("alice", "allow read prefix urn:");
  EXPECT_TRUE(summary(alice).contains("Secret entities"));
  bed.Grant("alice", "deny read graph urn:b");
  VoidValues of_alice = summary(alice);
  EXPECT_EQ(of_alice["triples"], "2");
  EXPECT_FALSE(of_alice.contains("Secret entities"));
  EXPECT_EQ(ValuesOfVoid(bed.Ask(alice, "GET", "/sparql").body), of_alice);
  EXPECT_EQ(summary(bed.root)["triples"], "4");
}

}  // namespace
}  // namespace quadraft::node
