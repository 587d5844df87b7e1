// Each case uses two features together, where one of them could forget the other.
#include "node/testing/feature_pairs.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "node/http/paths.h"
#include "node/testing/burst.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/feed_clients.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/transaction_client.h"
#include "node/testing/variants.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

size_t FilesWithText(SimCluster& cluster, std::string_view text) {
  size_t files = 0;
  for (const NodeId id : cluster.all_nodes())
    files += store::SearchFiles(cluster.process(id).env()->disk(), text).value().size();
  return files;
}

class FeaturePairsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }
  void Create(std::string_view dataset) {
    ASSERT_TRUE(Says(bed_.Ask("POST", StrCat("/$/datasets?dbName=", dataset)), 200));
  }
  http::Response InsertIn(std::string_view dataset, std::string_view data,
                          http::Headers headers = {}) {
    headers.emplace_back("content-type", "application/sparql-update");
    return bed_.Ask("POST", StrCat("/", dataset, "/update"), InsertionOf(data), std::move(headers));
  }
  // Raises a counter from many clients at once, and returns the number of distinct timestamps.
  size_t CommitsOfIncrements(size_t count) {
    const std::string text = StrCat(kPairPrologue,
                                    "DELETE { :c :n ?n } INSERT { :c :n ?m . :a :no ?m . :b :no ?m "
                                    ". :d :no ?m } WHERE { :c :n ?n BIND(?n + 1 AS ?m) }");
    std::set<std::string> timestamps;
    for (const http::Response& done :
         SendBurst(cluster_, NodeId{1}, std::vector(count, SimCluster::UpdateRequest(text)))) {
      EXPECT_TRUE(Says(done, 200));
      timestamps.insert(PrivacyBed::Field(done, "log_index"));
    }
    return timestamps.size();
  }

  SimCluster cluster_{1};
  PrivacyBed bed_{&cluster_};
};

// The dataset is missing, so a request that stays in it can only get 404.
TEST_F(FeaturePairsTest, EveryOperationStaysInTheNamedDatasetOrRefusesIt) {
  Create("b");
  bed_.headers = {{"quadraft-dataset", "missing"}};
  std::set<std::string> ignoring;
  for (const Path& path : Paths()) {
    const std::string target = absl::StrReplaceAll(
        Absl(path.pattern),
        {{"/repositories/ID", "/repositories/ds"}, {"/namespace/NAME", "/namespace/ds"}});
    for (const std::string method : {"GET", "PUT", "POST", "PATCH", "DELETE"}) {
      if (!Takes(path, method)) continue;
      SCOPED_TRACE(StrCat(method, " ", target));
      const DatasetScope scope = DatasetScopeOf(path, method);
      if (scope == DatasetScope::kIgnored) {
        if (method != "GET" || IsOnData(RightFor(path, method))) ignoring.emplace(path.pattern);
        continue;
      }
      const http::Response answer =
          bed_.Ask(method, target, method == "POST" ? "subject=urn:a" : "");
      const bool stays = scope == DatasetScope::kOne || scope == DatasetScope::kAllOrOne;
      EXPECT_TRUE(stays ? Says(answer, 404, "no dataset 'missing'")
                        : Says(answer, 400, "Quadraft-Dataset"));
    }
  }
  // No other path that changes something or reads quads may ignore the dataset.
  EXPECT_EQ(absl::StrJoin(ignoring, " "),
            "/$/datasets /$/datasets/NAME /login /logout /nodes/ID/queries/QUERY /queries/ID "
            "/repositories/ID /rest/login /rest/login/NAME /rest/repositories "
            "/rest/repositories/ID /whoami/code");
}

TEST_F(FeaturePairsTest, RefusalInATransactionNamesThePathInItsDataset) {
  Create("b");
  bed_.headers = {{"quadraft-transaction", "any"}};
  EXPECT_TRUE(Says(bed_.Ask("PUT", "/repositories/b/namespaces/a", "urn:a"), 400,
                   "PUT /repositories/b/namespaces/a cannot be part"));
}

TEST_F(FeaturePairsTest, ASettingLetsAStoredPredicateSearch) {
  constexpr std::string_view kSearch = "<http://jena.apache.org/text#query> 'fox'";
  ASSERT_EQ(bed_.Insert(StrCat(":story :title 'a fox' . :saved ", kSearch)), 200);
  const auto count = [&] {
    return cluster_.Select(NodeId{1}, StrCat("SELECT (COUNT(*) AS ?n) { ?s ", kSearch, " }"));
  };
  EXPECT_EQ(count(), "1\n");
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/always-search", "true"), 200));
  EXPECT_EQ(count(), "2\n");
}

TEST_F(FeaturePairsTest, CommitInAFurtherDatasetIsRepeatedAfterARestart) {
  Create("b");
  const std::string session = PrivacyBed::Field(bed_.Ask("POST", "/sessions"), "session");
  const TransactionClient open(cluster_, NodeId{1}, "", {{"quadraft-dataset", "b"}});
  ASSERT_TRUE(Says(open.Update(InsertionOf(":a :p 1")), 204));
  const TransactionClient commit =
      open.With({{"quadraft-session", session}, {"quadraft-sequence", "1"}});
  const http::Response first = commit.Commit();
  cluster_.process(NodeId{1}).Crash();
  cluster_.process(NodeId{1}).Start();
  cluster_.world().RunFor(seconds(3));
  const http::Response again = commit.Commit();
  EXPECT_TRUE(Says(again, 200, first.body));
  EXPECT_EQ(http::Find(again.headers, "quadraft-outcome"), "repeated");
}

TEST_F_IN(kElasticVariant, FeaturePairsTest, IncrementsShareACommitOnlyIfNothingWouldMissOne) {
  ASSERT_EQ(bed_.Insert(":c :n 0"), 200);
  EXPECT_LT(CommitsOfIncrements(12), 12u);
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/feeds/all"), 201));
  EXPECT_EQ(CommitsOfIncrements(12), 12u);
  ASSERT_LT(bed_.Ask("DELETE", "/feeds/all").status, 300);
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/batch-updates", "false"), 200));
  EXPECT_EQ(CommitsOfIncrements(12), 12u);
}

TEST_F_IN(kElasticVariant, FeaturePairsTest, SagasOnOneCounterTakeTurns) {
  constexpr int kSagas = 150;
  ASSERT_EQ(bed_.Insert(":c :n 0"), 200);
  const std::string step =
      "DELETE { :c :n ?n } INSERT { :c :n ?m . $subject :no ?m } WHERE { :c :n ?n BIND(?n + 1 AS "
      "?m) }";
  ASSERT_LT(bed_.Ask("PUT", "/sagas/count",
                     StrCat(R"({"steps": [{"name": "a", "do": {"update": ")", kPairPrologue, step,
                            R"("}}]})"))
                .status,
            300);
  ASSERT_LT(bed_.Ask("PUT", "/triggers/t", R"({"saga": "count", "predicate": "<urn:go>"})").status,
            300);
  std::string matches;
  for (int i = 0; i < kSagas; ++i) StrAppend(&matches, ":s", i, " :go 1 . ");
  ASSERT_EQ(bed_.Insert(matches), 200);
  cluster_.world().RunFor(seconds(15));
  EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT ?n { <urn:c> <urn:n> ?n }"), StrCat(kSagas, "\n"));
  constexpr std::string_view kMetric = "\nquadraft_update_conflicts_total ";
  int conflicts = 0;
  for (const NodeId id : cluster_.all_nodes()) {
    bed_.node = id;
    const std::string metrics = bed_.Ask("GET", "/metrics").body;
    conflicts += std::stoi(metrics.substr(metrics.find(kMetric) + kMetric.size()));
  }
  EXPECT_LT(conflicts, 5 * kSagas);
}

TEST_F(FeaturePairsTest, FollowerThatWasCutOffInfersByThePresentSettings) {
  Create("b");
  const NodeId behind = cluster_.follower();
  cluster_.world().RunFor(seconds(1));
  bed_.node = cluster_.leader().value_or(NodeId{1});
  cluster_.Isolate(behind);
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/$/datasets/b?entailment=rdfs"), 200));
  cluster_.world().RunFor(seconds(3));
  ASSERT_TRUE(Says(InsertIn("b", ":x a :A . :A rdfs:subClassOf :B"), 200));
  std::vector<http::Request> requests = {
      SimCluster::QueryRequest("ASK { <urn:x> a <urn:B> }", "", "application/json"),
      SimCluster::UpdateRequest("INSERT { <urn:x> <urn:seen> 1 } WHERE { <urn:x> a <urn:B> }")};
  for (http::Request& request : requests) request.path = "/b";
  cluster_.world().After(milliseconds(200), [&] { cluster_.Reconnect(behind); });
  const std::vector<http::Response> answers = SendBurst(cluster_, behind, requests);
  EXPECT_TRUE(Says(answers[0], 200, "true"));
  EXPECT_TRUE(Says(answers[1], 200, "\"inserted\": 1"));
}

TEST_F(FeaturePairsTest, TransactionDoesNotMixTwoRegimes) {
  const TransactionClient open(cluster_, NodeId{1});
  EXPECT_EQ(open.Select("SELECT ?s { ?s a <urn:B> }"), "");
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/entailment", "rdfs"), 200));
  EXPECT_TRUE(
      Says(open.Update("INSERT { ?s <urn:seen> 1 } WHERE { ?s a <urn:B> }"), 409, "entailment"));
}

TEST_IN(kClassicVariants, FeaturePairsOfWitness, UpdateFollowsTheSettingsOfTheCluster) {
  SimCluster cluster(1, 2, {}, 1,
                     [](NodeId id, NodeOptions* options) { options->witness = id == NodeId{3}; });
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  PrivacyBed bed(&cluster);
  ASSERT_TRUE(Says(bed.Ask("POST", "/members?witness=3@h3:7000"), 200));
  cluster.world().RunFor(seconds(2));
  for (const auto& [name, value] : {std::pair("entailment", "rdfs"),
                                    {"union-default-graph", "true"},
                                    {"union-in-updates", "true"}})
    ASSERT_TRUE(Says(bed.Ask("PUT", StrCat("/settings/", name), value), 200));
  ASSERT_TRUE(Says(bed.Update(InsertionOf("GRAPH :g { :x a :A . :A rdfs:subClassOf :B }")), 200));
  bed.node = NodeId{3};
  EXPECT_TRUE(Says(bed.Update("INSERT { ?s :seen 1 } WHERE { ?s a :B }"), 200, "\"inserted\": 1"));
}

TEST_F(FeaturePairsTest, LiveQueryFollowsARecreatedDatasetAndSurvivesAnOutage) {
  FeedClients clients(cluster_);
  Create("e");
  FeedListener& live = clients.NewListener(
      "/e/sparql", "query=" + http::PercentEncode("SELECT ?s { ?s <urn:p> ?o }"));
  const NodeId follower = cluster_.follower();
  live.Connect(follower);
  clients.Settle();
  // The follower hears of the drop and the creation at once.
  bed_.node = cluster_.leader().value_or(NodeId{1});
  cluster_.Isolate(follower);
  ASSERT_TRUE(Says(bed_.Ask("DELETE", "/$/datasets/e"), 200));
  Create("e");
  cluster_.Reconnect(follower);
  for (const char* subject : {"urn:a", "urn:b", "urn:c"}) {
    ASSERT_TRUE(Says(InsertIn("e", StrCat("<", subject, "> :p 1")), 200));
    cluster_.world().RunFor(seconds(2));
    EXPECT_NE(live.Last("delta").find(subject), std::string::npos) << live.bytes;
  }
  cluster_.Isolate(follower);
  live.Connect(follower);
  clients.Settle();
  EXPECT_EQ(live.status, 200);
  EXPECT_NE(live.Last("end").find("503"), std::string::npos) << live.bytes;
}

TEST_F(FeaturePairsTest, CompactionErasesADatasetThatWasJustDropped) {
  Create("b");
  std::string triples;
  for (int i = 0; i < 300; ++i)
    StrAppend(&triples, "GRAPH :g", i, " { :s :p 'the tenant has left' } ");
  ASSERT_TRUE(Says(InsertIn("b", triples), 200));
  ASSERT_TRUE(Says(bed_.Ask("DELETE", "/$/datasets/b"), 200));
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(FilesWithText(cluster_, "the tenant has left"), 0u);
}

TEST_F(FeaturePairsTest, CompactionErasesTheSlowQueries) {
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/slow-query", "0"), 200));
  cluster_.Select(NodeId{1}, "SELECT * { <urn:ann> ?p ?o }");
  ASSERT_TRUE(Says(bed_.Ask("GET", "/queries/slow"), 200, "urn:ann"));
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_FALSE(Says(bed_.Ask("GET", "/queries/slow"), 200, "urn:ann"));
}

TEST_F_IN(kElasticVariant, FeaturePairsTest, CompactionRemovesTheCopiesOfErasures) {
  const auto copies = [&] {
    return cluster_.node(bed_.node)
        ->shards()
        .system()
        .state()
        .records()
        .SummaryOf("erasure/")
        .count;
  };
  ASSERT_TRUE(Says(bed_.Erase("subject=urn:ann"), 200));
  EXPECT_EQ(copies(), 1u);
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(copies(), 0u);
}

TEST_F(FeaturePairsTest, ForcedErasurePrevailsOverTheShapesOfATenant) {
  Create("a");
  ASSERT_TRUE(Says(InsertIn("a",
                            ":order :for :ann GRAPH shapes: { :S sh:targetNode :order ; sh:path "
                            ":for ; sh:minCount 1 }"),
                   200));
  ASSERT_EQ(bed_.Insert(":ann :age 30"), 200);
  EXPECT_TRUE(Says(bed_.Erase("subject=urn:ann"), 409, "the dataset a "));
  EXPECT_TRUE(Says(bed_.Erase("subject=urn:ann", "dry-run=true"), 200, "\"dataset\": \"a\""));
  EXPECT_EQ(bed_.Quads().size(), 1u);
  EXPECT_TRUE(Says(bed_.Erase("subject=urn:ann", "force=true"), 200, "<urn:order>"));
  EXPECT_EQ(bed_.Quads().size(), 0u);
  EXPECT_TRUE(Says(InsertIn("a", ":order :for :bob"), 200));
}

TEST_F(FeaturePairsTest, ShapesOfAnotherDatasetLeaveOlderQuadsOfTheFirstAlone) {
  ASSERT_TRUE(Says(bed_.Ask("PUT", "/settings/enforce-shapes", "false"), 200));
  ASSERT_TRUE(Says(InsertIn("ds", StrCat(":a :v 1, 2 ", kOneValueShape)), 200));
  ASSERT_TRUE(Says(bed_.Ask("DELETE", "/settings/enforce-shapes"), 200));
  Create("b");
  ASSERT_TRUE(Says(InsertIn("b", kOneValueShape), 200));
  ASSERT_TRUE(Says(InsertIn("b", "GRAPH shapes: { :S sh:minCount 1 }"), 200));
  EXPECT_TRUE(Says(InsertIn("b", ":a :v 1, 2"), 409));
  EXPECT_TRUE(Says(InsertIn("ds", ":a :v 3"), 200));
  EXPECT_TRUE(Says(InsertIn("ds", kOneValueShape), 409));
  ASSERT_TRUE(Says(bed_.Update("CLEAR DEFAULT"), 200));
  ASSERT_TRUE(Says(InsertIn("ds", kOneValueShape), 200));
  EXPECT_TRUE(Says(InsertIn("ds", ":a :v 1, 2"), 409));
  EXPECT_TRUE(Says(bed_.Ask("PUT", "/settings/enforce-shapes", "false"), 412));
}

TEST_F(FeaturePairsTest, ConditionsHoldBesideOtherDatasets) {
  Create("b");
  ASSERT_EQ(bed_.Insert(":a :p 1"), 200);
  EXPECT_TRUE(Says(InsertIn("b", ":a :p 1", {{"if-match", "*"}}), 412));
  EXPECT_TRUE(Says(InsertIn("b", ":a :p 1", {{"if-none-match", "*"}}), 200));
  const std::string tag(http::Find(bed_.Ask("GET", "/b/store?all").headers, "etag"));
  cluster_.world().RunFor(seconds(3));
  EXPECT_TRUE(Says(InsertIn("b", ":a :p 2", {{"if-match", tag}}), 200));
  EXPECT_TRUE(Says(InsertIn("b", ":a :p 3", {{"if-match", tag}}), 412));
  cluster_.Isolate(bed_.node);
  EXPECT_TRUE(Says(bed_.Ask("GET", "/$/datasets/new"), 503));
}

TEST(FeaturePairsOfRights, TokenEndsWithItsUser) {
  ComplianceBed bed;
  const http::Headers kim = bed.AddUser("kim", "reader");
  ASSERT_EQ(bed.Graphs(kim), "urn:a urn:b");
  bed.Must("DELETE", "/users/kim");
  bed.Must("PUT", "/users/kim", R"({"role": "reader"})");
  EXPECT_EQ(bed.Graphs(kim), "401");
}

TEST(FeaturePairsOfRights, TheNextUserOfANameInheritsNothing) {
  ComplianceBed bed;
  bed.Must(
      "PUT", "/sagas/note",
      R"({"steps": [{"name": "a", "do": {"update": "INSERT DATA { GRAPH <urn:c> { <urn:a> <urn:b> 1 } }"}}]})");
  const http::Headers first = bed.AddUser("kim", "writer");
  ASSERT_TRUE(Says(bed.Ask(first, "PUT", "/feeds/mine"), 201));
  ASSERT_TRUE(Says(
      bed.Ask(first, "PUT", "/triggers/mine", R"({"saga": "note", "predicate": "<urn:p>"})"), 201));
  const std::string id = PrivacyBed::Field(bed.Ask(first, "POST", "/transactions"), "transaction");
  bed.Must("DELETE", "/users/kim");

  const http::Headers second = bed.AddUser("kim", "writer");
  EXPECT_TRUE(Says(bed.Ask(second, "POST", StrCat("/transactions/", id, "/commit")), 403));
  EXPECT_TRUE(Says(bed.Ask(second, "DELETE", "/feeds/mine"), 404));
  ASSERT_EQ(bed.Update(second, "INSERT DATA { <urn:u> <urn:p> 3 }"), 200);
  bed.cluster.world().RunFor(seconds(5));
  EXPECT_EQ(bed.Graphs(bed.root), "urn:a urn:b");
  bed.Must("DELETE", "/feeds/mine");
  bed.Must("DELETE", "/triggers/mine");
}

TEST(FeaturePairsOfRights, TheNextUserOfANameNeitherSeesNorEmpowersItsSagas) {
  ComplianceBed bed;
  // The undo fails until the shape is gone.
  ASSERT_EQ(bed.Update(bed.root, InsertionOf(kOneValueShape)), 200);
  bed.Must("PUT", "/sagas/s", R"({"steps": [
      {"name": "a", "do": {"update": "INSERT DATA { <urn:x> <urn:p> 1 }"},
       "undo": {"update": "INSERT DATA { GRAPH <urn:c> { <urn:x> <urn:v> 1, 2 } }"}},
      {"name": "b", "after": ["a"], "do": {"update": "INSERT DATA { <urn:x> <urn:p> 2 }"},
       "require": "ASK { <urn:never> ?p ?o }"}]})");
  const http::Headers first = bed.AddUser("kim", "writer");
  ASSERT_TRUE(Says(bed.Ask(first, "PUT", "/sagas/s/old?wait=1", "{}"), 201, "undoing"));
  bed.Must("DELETE", "/users/kim");
  const http::Headers second = bed.AddUser("kim", "writer");
  ASSERT_EQ(bed.Update(bed.root, StrCat(kPairPrologue, "DROP GRAPH shapes:")), 200);
  bed.cluster.world().RunFor(seconds(20));
  EXPECT_EQ(bed.Graphs(bed.root), "urn:a urn:b");
  EXPECT_TRUE(Says(bed.Ask(second, "GET", "/sagas/s/old"), 403));
  EXPECT_TRUE(Says(bed.Ask(second, "POST", "/sagas/s/old/retry"), 403));
  EXPECT_TRUE(Says(bed.Ask(second, "PUT", "/sagas/s/old", "{}"), 409));
  EXPECT_TRUE(Says(bed.Ask(second, "PUT", "/sagas/s/new?wait=2", "{}"), 201));
  EXPECT_TRUE(Says(bed.Ask(second, "GET", "/sagas/s/new"), 200));
  EXPECT_EQ(bed.Graphs(bed.root), "urn:a urn:b urn:c");
}

TEST(FeaturePairsOfRights, BackupsAndExportsCountInTheReportsOfTheirDatasets) {
  ComplianceBed bed;
  bed.Must("POST", "/$/datasets?dbName=b");
  const auto reads = [&bed](const std::string& dataset) {
    http::Headers login = bed.root;
    login.emplace_back(auth::kDatasetHeader, dataset);
    const auto report = nlohmann::json::parse(
        bed.Ask(login, "GET", "/audit/report?graph=urn:c&since=1970-01-02").body);
    int count = 0;
    for (const auto& use : report["uses"])
      count += use["action"] == "read" ? use.value("requests", 0) : 0;
    return count;
  };
  bed.Must("GET", "/backup");
  bed.Must("POST", "/export", "subject=urn:s");
  bed.Must("POST", "/export?dataset=b", "subject=urn:s");
  EXPECT_EQ(reads("b"), 3);
  EXPECT_EQ(reads("ds"), 2);
}

TEST(FeaturePairsOfRights, ShapesStayWithinTheRightsOfTheWriter) {
  ComplianceBed bed;
  http::Headers kim = bed.AddUser("kim", "none");
  for (const char* grant : {"manage graph urn:a", "read graph urn:b",
                            "read,insert graph http://rdf4j.org/schema/rdf4j#SHACLShapeGraph"})
    bed.Grant("kim", StrCat("allow ", grant));
  kim.emplace_back("content-type", "application/sparql-update");
  EXPECT_TRUE(
      Says(bed.Ask(kim, "POST", "/update", InsertionOf("GRAPH shapes: { :a sh:shapesGraph :b }")),
           403, "manage in <urn:b>"));
  ASSERT_EQ(
      bed.Update(bed.root,
                 InsertionOf("GRAPH :hidden { :patient :doctor :d } GRAPH shapes: { :S "
                             "sh:targetSubjectsOf :doctor ; sh:sparql [ sh:select 'SELECT $this "
                             "?failure { $this <urn:doctor> ?d . ?d <urn:gone> ?failure }' ] }")),
      200);
  for (const char* target : {"/update", "/update?dry-run=true"}) {
    const http::Response refusal =
        bed.Ask(kim, "POST", target, InsertionOf("GRAPH :a { :d :gone true }"));
    EXPECT_TRUE(Says(refusal, 400, "further graphs"));
    EXPECT_FALSE(Says(refusal, 400, "patient"));
  }
}

TEST(FeaturePairsOfRights, ExportOfASubjectObeysDenialsInFurtherAndDroppedDatasets) {
  ComplianceBed bed;
  bed.Must("POST", "/$/datasets?dbName=b");
  http::Headers in_b = bed.root;
  in_b.emplace_back("quadraft-dataset", "b");
  // The sweep of so many graphs outlasts the last export.
  std::string graphs = "GRAPH :hidden { :s :p :secret }";
  for (int i = 0; i < 100; ++i) StrAppend(&graphs, " GRAPH :g", i, " { :s :p :secret }");
  ASSERT_EQ(bed.Update(in_b, InsertionOf(graphs)), 200);
  const http::Headers kim = bed.AddUser("kim", "admin");
  const auto exported = [&] { return bed.Ask(kim, "POST", "/export", "subject=urn:s"); };
  EXPECT_TRUE(Says(exported(), 200, "secret"));
  bed.Grant("kim", "deny read in b graph urn:hidden");
  EXPECT_TRUE(Says(exported(), 403, "incomplete"));
  bed.Must("DELETE", "/$/datasets/b");
  const http::Response after_drop = exported();
  EXPECT_TRUE(Says(after_drop, 200, "<urn:a>"));
  EXPECT_FALSE(Says(after_drop, 200, "secret"));
}

TEST(FeaturePairsOfRights, ExportOfASubjectDoesNotTakeADamagedDatasetForADroppedOne) {
  ComplianceBed bed;
  bed.Must("POST", "/$/datasets?dbName=b");
  http::Headers in_b = bed.root;
  in_b.emplace_back("quadraft-dataset", "b");
  ASSERT_EQ(bed.Update(in_b, InsertionOf(":s :p :secret")), 200);
  Shard& system = bed.cluster.node(*bed.cluster.leader())->shards().system();
  system.Propose(txn::EncodeRecordChanges({{"dataset/named/b", "?"}}), [](const auto&) {});
  bed.cluster.world().RunFor(seconds(1));
  EXPECT_TRUE(Says(bed.Ask(bed.root, "POST", "/export", "subject=urn:s"), 500, "is damaged"));
}

TEST(FeaturePairsOfRights, AuditHasReadsUnderInference) {
  ComplianceBed bed;
  bed.Select(bed.AddUser("kim", "reader"),
             "SELECT * { GRAPH <http://www.ontotext.com/explicit> { ?s ?p ?o } }",
             "entailment=rdfs&union-default-graph=true");
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:a")), "kim read 1\nroot changed 1\n");
}

TEST(FeaturePairsOfRights, AuditHasRefusalsButNoTermsOfTheData) {
  ComplianceBed bed(
      [](NodeId, NodeOptions* options) { options->audit.of = AuditTrailOptions::Of::kChanges; });
  bed.Must("POST", "/$/datasets?dbName=b");
  EXPECT_TRUE(Says(bed.Ask(bed.AddUser("kim", "reader"), "GET", "/b/store?graph=urn:a"), 404));
  ASSERT_EQ(bed.Update(bed.root, InsertionOf(kOneValueShape)), 200);
  ASSERT_EQ(bed.Update(bed.root, InsertionOf(":annabel :v 1, 2")), 409);
  bed.root.emplace_back("quadraft-dataset", "b");
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:a")), "kim refused 1\n");
  EXPECT_EQ(FilesWithText(bed.cluster, "would violate the shapes"), 1u);
  EXPECT_EQ(FilesWithText(bed.cluster, "annabel"), 0u);
}

}  // namespace
}  // namespace quadraft::node
