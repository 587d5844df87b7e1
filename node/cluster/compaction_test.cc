// Tests /compact on simulated clusters, by searching the decoded contents of their files.
#include "node/cluster/compaction.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>

#include "node/testing/elastic_cluster.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

using nlohmann::json;
using Forms = std::set<std::string>;

constexpr NodeId kFirst{1}, kSecond{2}, kThird{3};
// The first shares its beginning with its neighbours, so front coding takes it apart.
constexpr std::string_view kSecret = "a note on patient 17: confidential";
constexpr std::string_view kInlineSecret = "pin4711";
constexpr std::string_view kLateSecret = "this text is only in the log";
constexpr std::string_view kSecretGraph = "http://example/graph-of-a-witness";
constexpr std::string_view kKept = "a note on patient 18: ordinary";

class CompactionTest : public testing::Test {
 protected:
  void Begin(SimCluster::Configure configure = {}) {
    cluster_ = std::make_shared<SimCluster>(1, 3, sim::WorldOptions{}, 0, std::move(configure));
    ASSERT_TRUE(cluster_->WaitForLeader());
    cluster_->world().RunFor(seconds(2));
  }
  void Update(const std::string& text) {
    const auto response = cluster_->Update(kFirst, text);
    ASSERT_TRUE(response.ok());
    ASSERT_EQ(response->status, 200) << response->body;
  }
  void Load() {
    std::string quads = StrCat("<urn:s17> <urn:pin> '", kInlineSecret, "' . ");
    for (int i = 0; i < 200; ++i) {
      StrAppend(&quads, "<urn:s", i, "> <urn:note> 'a note on patient ", i, ": ",
                i == 17 ? "confidential" : "ordinary", "' . ");
    }
    Update(StrCat("INSERT DATA { ", quads, "}"));
  }
  void DeleteSecrets() { Update("DELETE WHERE { <urn:s17> ?p ?o }"); }

  json Ask(NodeId id, std::string method, std::string path, std::string query = {}) {
    http::Request request{
        .method = std::move(method), .path = std::move(path), .query = std::move(query)};
    const auto response = cluster_->Call(id, std::move(request));
    return json::parse(response.ok() ? response->body : "", nullptr, /*allow_exceptions=*/false);
  }
  // Returns the report once the compaction has ended. `meanwhile` runs between two looks.
  json Finish(const std::function<void()>& meanwhile = [] {}) {
    json report = Ask(kFirst, "GET", "/compact");
    for (int look = 0; look < 2000 && report["state"] == "running"; ++look) {
      meanwhile();
      cluster_->world().RunFor(milliseconds(50));
      report = Ask(kFirst, "GET", "/compact");
    }
    return report;
  }
  json Compact(std::string query) {
    Ask(kFirst, "POST", "/compact", std::move(query));
    return Finish();
  }
  void Erase() {
    const json report = Compact("erase=true");
    ASSERT_EQ(report["state"], "done") << report;
  }
  static void ExpectFailure(const json& report, std::string_view part) {
    EXPECT_EQ(report["state"], "failed") << report;
    EXPECT_NE(report.value("error", "").find(part), std::string::npos) << report;
  }

  std::vector<store::Occurrence> Search(NodeId id, std::string_view text) {
    auto found = store::SearchFiles(cluster_->process(id).disk(), text);
    EXPECT_TRUE(found.ok()) << ToString(found.status());
    return found.value_or(std::vector<store::Occurrence>());
  }
  Forms FormsOn(NodeId id, std::string_view text) {
    Forms forms;
    for (const store::Occurrence& found : Search(id, text)) forms.insert(found.form);
    return forms;
  }
  void ExpectNowhere(std::string_view text) {
    for (const NodeId id : cluster_->all_nodes()) {
      for (const store::Occurrence& found : Search(id, text))
        ADD_FAILURE() << "node " << id << " holds '" << text << "' in " << found;
    }
  }
  std::string CountNotes(NodeId id) {
    return cluster_->Select(id, "SELECT (COUNT(?o) AS ?n) { ?s <urn:note> ?o FILTER(STRLEN(?o)) }");
  }

  std::shared_ptr<SimCluster> cluster_;
};

class PlanErasureTest : public CompactionTest {
 protected:
  static constexpr std::string_view kPerson = "urn:patient-seventeen";

  // The plan takes three records because of its long prefixes, and its redacted form takes one.
  static PartitionPlan LocalityPlan() {
    PartitionPlan plan{.kind = PartitionPlan::Kind::kLocality};
    for (int i = 0; i < 200; ++i) {
      plan.prefixes[StrCat("urn:s", i)] = {0, 1};
      plan.prefixes[StrCat("urn:", std::string(400, 'a'), i)] = {1, 2};
    }
    plan.prefixes[std::string(kPerson)] = {9000, 9001};
    return plan;
  }

  void Found(const PartitionPlan& plan, uint32_t speaks = replica::kWireVersion) {
    const auto configure = [text = EncodePartitionPlan(plan), speaks](NodeId,
                                                                      NodeOptions* options) {
      options->placement.partitioner = *Partitioner::Parse(text);
      options->replica.wire_version = speaks;
    };
    const ElasticCluster::Shape shape{.shards = 2, .empty_node = kFirst};
    cluster_ = elastic_ = nullptr;
    cluster_ = elastic_ = std::make_shared<ElasticCluster>(1, shape, configure);
    ASSERT_TRUE(elastic_->WaitUntilSettled());
    Load();
    ASSERT_FALSE(Search(kFirst, kPerson).empty());
  }
  void RestartAll() {
    for (const NodeId id : cluster_->all_nodes())
      cluster_->process(id).Crash(sim::CrashKind::kPower);
    for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Start();
    ASSERT_TRUE(elastic_->WaitUntilSettled());
  }
  void ExpectRedacted() {
    ExpectNowhere(kPerson);
    for (const NodeId id : cluster_->all_nodes()) {
      EXPECT_EQ(Ask(id, "GET", "/partitioner")["redacted"], true);
      EXPECT_EQ(CountNotes(id), "200\n");
      EXPECT_EQ(cluster_->Select(id, "SELECT ?o { <urn:s18> <urn:note> ?o }"), StrCat(kKept, "\n"));
    }
  }

  std::shared_ptr<ElasticCluster> elastic_;
};

TEST_F_IN(kElasticVariant, PlanErasureTest, PrefixesAndPredicatesLeaveEveryFileForGood) {
  const PartitionPlan hybrid{.kind = PartitionPlan::Kind::kHybrid,
                             .families = {{8192, {"urn:note", std::string(kPerson)}}, {8192, {}}}};
  for (const PartitionPlan& plan : {LocalityPlan(), hybrid}) {
    Found(plan);
    Erase();
    ExpectRedacted();
    ASSERT_EQ(elastic_->Split(kFirst, ShardId(1)).status, 200);
    // The nodes still have the original plan in their options.
    RestartAll();
    ExpectRedacted();
  }
}

TEST_F_IN(kElasticVariant, PlanErasureTest, ErasureThatACrashHasEndedCanBeRepeated) {
  for (const int crash_ms : {20, 220, 300, 500}) {
    Found(LocalityPlan());
    Ask(kFirst, "POST", "/compact", "erase=true");
    cluster_->world().RunFor(milliseconds(crash_ms));
    RestartAll();
    Erase();
    ExpectRedacted();
  }
}

TEST_F_IN(kElasticVariant, PlanErasureTest, PlanStaysReadableForThePreviousRelease) {
  Found(LocalityPlan(), replica::kWireVersionElastic);
  Erase();
  EXPECT_EQ(Ask(kSecond, "GET", "/partitioner").dump(), EncodePartitionPlan(LocalityPlan()));
}

TEST_F(CompactionTest, ErasureRemovesDeletedTextFromEveryFile) {
  Begin();
  Load();
  const std::string all_notes = CountNotes(kFirst);
  EXPECT_TRUE(FormsOn(cluster_->holders().front(), kSecret).contains("entry"));
  ASSERT_EQ(Compact("")["state"], "done");
  Update(StrCat("INSERT DATA { <urn:s17> <urn:late> '", kLateSecret, "' }"));
  DeleteSecrets();
  cluster_->world().RunFor(milliseconds(200));
  for (const NodeId id : cluster_->holders()) {
    EXPECT_TRUE(FormsOn(id, kSecret).contains("term"));
    EXPECT_TRUE(FormsOn(id, kInlineSecret).contains("row"));
    EXPECT_TRUE(FormsOn(id, kLateSecret).contains("entry"));
  }
  const std::string notes = CountNotes(kFirst);
  EXPECT_NE(notes, all_notes);

  const json report = Compact("erase=true");
  ASSERT_EQ(report["state"], "done") << report;
  EXPECT_EQ(Ask(kThird, "GET", "/compact"), report);
  for (const json& node : report["nodes"]) {
    // The subject, two predicates and two literals are unused.
    const bool holds = !TestIsElastic() || node["node"] != kShardlessNode.value();
    EXPECT_EQ(node["terms_forgotten"], holds ? 5 : 0) << report;
    EXPECT_GT(node["bytes_after"], 0);
  }
  for (const std::string_view text : {kSecret, kInlineSecret, kLateSecret}) ExpectNowhere(text);

  for (const NodeId id : cluster_->holders()) EXPECT_TRUE(FormsOn(id, kKept).contains("term"));
  for (const NodeId id : cluster_->all_nodes()) {
    cluster_->process(id).Crash();
    cluster_->process(id).Start();
  }
  cluster_->world().RunFor(seconds(3));
  for (const NodeId id : cluster_->all_nodes()) EXPECT_EQ(CountNotes(id), notes);
  for (const NodeId id : cluster_->holders()) {
    for (const Shards::Part& part : cluster_->node(id)->shards().all())
      EXPECT_EQ(part.shard->state().CheckConsistency(), OkStatus());
  }
  ExpectNowhere(kSecret);
  Load();
  EXPECT_EQ(CountNotes(kSecond), all_notes);
}

TEST_F(CompactionTest, CompactionWithoutErasureKeepsRecentVersions) {
  Begin();
  Load();
  DeleteSecrets();
  const json report = Compact("");
  ASSERT_EQ(report["state"], "done") << report;
  EXPECT_EQ(FormsOn(kSecond, kSecret), Forms{"term"});
}

TEST_F(CompactionTest, QueriesAndWritesGoOnAndDoNotKeepTheText) {
  Begin();
  Load();
  DeleteSecrets();
  Ask(kFirst, "POST", "/compact", "erase=true");
  int writes = 0;
  const json report = Finish([&] {
    Update(StrCat("INSERT DATA { <urn:new", ++writes, "> <urn:p> 'written meanwhile' }"));
    for (const NodeId id : {kFirst, kSecond, kThird})
      EXPECT_EQ(cluster_->Select(id, StrCat("SELECT ?s { ?s ?p '", kSecret, "' }")), "");
  });
  ASSERT_EQ(report["state"], "done") << report;
  ExpectNowhere(kSecret);
  const std::string count = cluster_->Select(kThird, "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }");
  EXPECT_EQ(std::stoi(count), writes);
}

TEST_F(CompactionTest, ErasureCoversWitnessesAndTheOutcomesOfSessions) {
  Begin([](NodeId id, NodeOptions* options) {
    // An elastic cluster has no witnesses, so the third node is a full member there.
    options->replica.founding_witness = TestIsElastic() ? NodeId{} : kThird;
    options->witness = id == options->replica.founding_witness;
  });
  Load();
  Update(StrCat("INSERT DATA { GRAPH <", kSecretGraph, "> { <urn:s1> <urn:p> 1 } }"));
  http::Request create = SimCluster::UpdateRequest(StrCat("CREATE GRAPH <", kSecretGraph, ">"));
  create.headers.emplace_back("quadraft-session", Ask(kFirst, "POST", "/sessions")["session"]);
  create.headers.emplace_back("quadraft-sequence", "1");
  const auto refused = cluster_->Call(kFirst, create);
  ASSERT_TRUE(refused.ok());
  ASSERT_NE(refused->body.find(kSecretGraph), std::string::npos) << refused->body;
  Update(StrCat("DROP GRAPH <", kSecretGraph, ">"));
  DeleteSecrets();
  EXPECT_TRUE(FormsOn(kThird, kSecret).contains("entry"));

  Erase();
  ExpectNowhere(kSecret);
  ExpectNowhere(kSecretGraph);
  const auto repeated = cluster_->Call(kSecond, create);
  ASSERT_TRUE(repeated.ok());
  EXPECT_EQ(repeated->status, refused->status);
  EXPECT_NE(repeated->body.find("removed its message"), std::string::npos) << repeated->body;
}

TEST_F(CompactionTest, UnreachableMemberFailsItUntilItIsBack) {
  Begin();
  Load();
  cluster_->process(kThird).Crash();
  cluster_->world().RunFor(seconds(3));
  DeleteSecrets();
  ExpectFailure(Compact("erase=true"), "node 3: it has not answered");
  cluster_->process(kThird).Start();
  Erase();
  ExpectNowhere(kSecret);
}

TEST_F(CompactionTest, LongReaderHoldsItUpForABoundedTime) {
  Begin();
  Load();
  auto view = cluster_->node(kSecond)->shards()[0].state().LatestView();
  DeleteSecrets();
  Ask(kFirst, "POST", "/compact", "erase=true&blocked-timeout=5");
  cluster_->world().RunFor(seconds(4));
  const json tasks = Ask(kFirst, "GET", "/tasks")["tasks"];
  ASSERT_EQ(tasks.size(), 1u) << tasks;
  EXPECT_EQ(tasks[0]["kind"], "erase");
  EXPECT_EQ(tasks[0]["node"], 2);
  ExpectFailure(Finish(), "node 2: it was held up for 5 s by a long query");
  view.reset();
  Erase();
  ExpectNowhere(kSecret);
}

TEST_F(CompactionTest, NamesANodeThatIsNotConverted) {
  Begin([](NodeId id, NodeOptions* options) {
    options->state.dictionary.dense_if_empty = id != kSecond;
  });
  ExpectFailure(Compact(""), "node 2: its store has the layout of an earlier release");
  ASSERT_TRUE(cluster_->node(kSecond)->storage().AllowDense().ok());
  ExpectFailure(Compact(""), "must be converted first: restart the node");
}

TEST_F(CompactionTest, NamesANodeWithAFullDisk) {
  Begin();
  Load();
  sim::SimDisk& disk = cluster_->process(kThird).disk();
  disk.set_capacity_bytes(disk.used_bytes());
  ExpectFailure(Compact("erase=true"), "node 3: its disk is full");
}

TEST_F(CompactionTest, RefusesBadParameters) {
  Begin();
  for (const char* query : {"erase=yes", "blocked-timeout=0", "blocked-timeout=1s", "other=1"}) {
    http::Request request{.method = "POST", .path = "/compact", .query = query};
    const auto response = cluster_->Call(kFirst, std::move(request));
    ASSERT_TRUE(response.ok());
    EXPECT_EQ(response->status, 400) << query;
  }
  EXPECT_EQ(Ask(kFirst, "GET", "/compact")["state"], "none");
}

TEST_F_IN(kElasticVariant, CompactionTest, ErasureCoversAnElasticClusterWhileAReplicaMoves) {
  const auto elastic = std::make_shared<ElasticCluster>(1, ElasticCluster::Shape{});
  cluster_ = elastic;
  ASSERT_TRUE(elastic->WaitUntilSettled());
  Load();
  ASSERT_EQ(Compact("")["state"], "done");
  DeleteSecrets();
  const std::string notes = CountNotes(kFirst);

  const size_t position = elastic->node(kFirst)->shards().map().Of(rdf::Term::Iri("urn:s17"));
  const placement::ShardRow row = elastic->directory().shards[position];
  NodeId from, to;
  for (const NodeId id : elastic->Running()) (row.HasVoter(id) ? from : to) = id;
  EXPECT_TRUE(FormsOn(from, kSecret).contains("term"));
  const http::Response moved = elastic->Ask(kFirst, "POST", StrCat("/shards/", row.id, "/move"),
                                            StrCat("from=", from, "&to=", to));
  ASSERT_EQ(moved.status / 100, 2) << moved.body;
  Erase();
  ASSERT_TRUE(elastic->WaitUntilSettled());
  ExpectNowhere(kSecret);
  ExpectNowhere(kInlineSecret);
  EXPECT_EQ(CountNotes(to), notes);
}

TEST_F_IN(kElasticVariant, CompactionTest, ErasureCoversBothHalvesAndTheSourceOfASplit) {
  const auto elastic =
      std::make_shared<ElasticCluster>(1, ElasticCluster::Shape{.nodes = 3, .shards = 1});
  cluster_ = elastic;
  ASSERT_TRUE(elastic->WaitUntilSettled());
  Load();
  ASSERT_EQ(Compact("")["state"], "done");
  DeleteSecrets();
  const std::string notes = CountNotes(kFirst);
  ASSERT_EQ(elastic->Ask(kFirst, "POST", "/shards/1/split").status / 100, 2);
  Erase();
  ASSERT_EQ(elastic->directory().shards.size(), 2);
  ExpectNowhere(kSecret);
  ExpectNowhere(kInlineSecret);
  EXPECT_EQ(CountNotes(kThird), notes);
}

}  // namespace
}  // namespace quadraft::node
