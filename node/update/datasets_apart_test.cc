// Further datasets beside lost shapes, in stale reads, and through a witness.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "node/cluster/dataset_records.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/privacy_bed.h"
#include "node/txn/marks.h"

namespace quadraft::node {
namespace {

http::Response UpdateInDataset(PrivacyBed& bed, std::string_view dataset, const std::string& text) {
  return bed.Ask("POST", StrCat("/", dataset, "/update?timeout=4000"), text,
                 {{"content-type", "application/sparql-update"}});
}

// The dataset `shaped` has shapes, and `plain` and `ds` have none.
class ShapedDatasetsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(3));
    const size_t position =
        cluster_.node(NodeId{1})->shards().map().Of(rdf::Term::Iri("urn:quadraft:schema"));
    lost_ = cluster_.directory().shards[position].voters.front();
    subject_ = cluster_.SubjectIn((position + 1) % 4);
    other_ = cluster_.SubjectIn((position + 2) % 4);
    bed_.node = NodeId(lost_.value() % 4 + 1);
    for (const char* const name : {"shaped", "plain"})
      ASSERT_TRUE(Says(bed_.Ask("POST", StrCat("/$/datasets?dbName=", name)), 200));
    ASSERT_TRUE(Says(Insert("shaped", kOneValueShape), 200));
  }
  void TearDown() override { EXPECT_EQ(cluster_.fatal_errors(), 0); }

  http::Response Insert(std::string_view dataset, std::string_view data) {
    return UpdateInDataset(bed_, dataset, InsertionOf(data));
  }
  // The nodes forget their schemas, and the shard of the version does not come back.
  void RestartWithout(NodeId lost) {
    const std::vector<NodeId> all = cluster_.Running();
    for (const NodeId node : all) cluster_.process(node).Crash();
    for (const NodeId node : all) {
      if (node != lost) cluster_.process(node).Start();
    }
    cluster_.world().RunFor(seconds(10));
  }
  void ExpectThatOnlyShapedStops() {
    RestartWithout(lost_);
    for (const char* const name : {"plain", "ds"}) {
      EXPECT_TRUE(Says(Insert(name, subject_ + " :v 1, 2"), 200)) << name;
      EXPECT_TRUE(Says(Insert(name, StrCat(subject_, " :v 3 . ", other_, " :v 3")), 200)) << name;
    }
    EXPECT_TRUE(Says(Insert("shaped", subject_ + " :v 1, 2"), 503));
  }

  ElasticCluster cluster_{1, {.nodes = 4, .shards = 4, .replicas = 1}};
  PrivacyBed bed_{&cluster_};
  NodeId lost_;
  // These lie in two shards that stay.
  std::string subject_, other_;
};

TEST_F(ShapedDatasetsTest, ALostShardStopsOnlyDatasetsWithShapes) { ExpectThatOnlyShapedStops(); }

TEST_F(ShapedDatasetsTest, EveryNodeNoticesTheFirstShapesOfADataset) {
  const std::string both = StrCat(subject_, " :v 1 . ", other_, " :v 1");
  for (const NodeId node : cluster_.Running()) {
    bed_.node = node;
    ASSERT_TRUE(Says(Insert("plain", both), 200));
  }
  ASSERT_TRUE(Says(Insert("plain", kOneValueShape), 200));
  for (const NodeId node : cluster_.Running()) {
    bed_.node = node;
    EXPECT_TRUE(Says(Insert("plain", subject_ + " :v 2"), 409)) << node;
    EXPECT_TRUE(Says(Insert("plain", both + ", 2"), 409)) << node;
  }
}

// A restore into this cluster leaves such records, with the survey of the earlier lineage.
TEST_F(ShapedDatasetsTest, ASurveyFindsShapesThatNoUpdateHasListed) {
  Shard& system = cluster_.node(*cluster_.leader())->shards().system();
  std::vector<txn::RecordChange> changes = {{std::string(kRestoredAtRecord), "1"}};
  for (const auto& [name, value] : system.state().records().records()) {
    if (name.starts_with("shapes/used/") || name.starts_with("shapes/digest/"))
      changes.push_back({name, std::nullopt});
  }
  ASSERT_EQ(changes.size(), 3u);
  system.Propose(txn::EncodeRecordChanges(changes),
                 [](const auto& done) { EXPECT_TRUE(done.ok()); });
  cluster_.world().RunFor(seconds(1));
  ASSERT_TRUE(Says(Insert("plain", subject_ + " :v 1"), 200));
  ExpectThatOnlyShapedStops();
}

TEST(StaleReadsOfDatasets, ANodeThatKnowsOfNoDatasetShowsNone) {
  // Node 1 holds all shards of the classic cluster, and none of the elastic one.
  for (const uint32_t replicas : {0u, 1u}) {
    ElasticCluster cluster(
        1, {.nodes = 3, .shards = 2, .replicas = replicas, .empty_node = NodeId(replicas)});
    ASSERT_TRUE(replicas == 0 ? cluster.WaitForLeader() : cluster.WaitUntilSettled());
    cluster.world().RunFor(seconds(3));
    PrivacyBed bed(&cluster);
    ASSERT_TRUE(Says(bed.Ask("POST", "/$/datasets?dbName=books"), 200));
    ASSERT_TRUE(Says(UpdateInDataset(bed, "books", InsertionOf(":a :p 'secret'")), 200));
    ASSERT_EQ(bed.Insert("GRAPH :g { :a :p 'shown' }"), 200);
    // A node whose system group lags behind the other shards lacks this record.
    Shard& system = cluster.node(*cluster.leader())->shards().system();
    system.Propose(txn::EncodeRecordChanges({{std::string(kHasDatasetsRecord), std::nullopt}}),
                   [](const auto& done) { EXPECT_TRUE(done.ok()); });
    cluster.world().RunFor(seconds(1));
    if (replicas == 0) cluster.Isolate(NodeId{1});
    cluster.world().RunFor(2 * Shard::kOpenAccessLease);
    const std::string rows =
        cluster.Select(NodeId{1}, "SELECT ?o { GRAPH ?g { ?s ?p ?o } }", "consistency=local");
    EXPECT_NE(rows.find("shown"), std::string::npos) << rows;
    EXPECT_EQ(rows.find("secret"), std::string::npos) << rows;
  }
}

TEST(WitnessOfDatasets, ForwardsWritesUntilLoginsAreRequired) {
  SimCluster cluster(1, 2, {}, 1,
                     [](NodeId id, NodeOptions* options) { options->witness = id == NodeId{3}; });
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  PrivacyBed voter(&cluster), witness(&cluster);
  witness.node = NodeId{3};
  ASSERT_TRUE(Says(voter.Ask("POST", "/members?witness=3@h3:7000"), 200));
  // The leader changes no record until the new member has told its version.
  cluster.world().RunFor(seconds(2));
  ASSERT_TRUE(Says(voter.Ask("POST", "/$/datasets?dbName=books"), 200));
  const std::string one = InsertionOf(":a :p 1");
  EXPECT_TRUE(Says(UpdateInDataset(witness, "books", one), 200, "\"inserted\": 1"));
  EXPECT_TRUE(Says(UpdateInDataset(voter, "books", one), 200, "\"inserted\": 0"));
  EXPECT_TRUE(Says(UpdateInDataset(witness, "ds", one), 200, "\"inserted\": 1"));
  EXPECT_TRUE(Says(witness.Ask("PUT", "/books/data?graph=urn:g", "<urn:a> <urn:p> 2 .",
                               {{"content-type", "text/turtle"}}),
                   201));
  EXPECT_TRUE(Says(
      witness.Ask("POST", "/books", "DROP ALL", {{"content-type", "application/sparql-update"}}),
      200, "\"deleted\": 2"));
  EXPECT_TRUE(Says(witness.Ask("POST", "/books/sessions"), 201));
  EXPECT_TRUE(Says(UpdateInDataset(witness, "films", one), 404, "no dataset 'films'"));
  EXPECT_TRUE(Says(witness.Ask("GET", "/films"), 404));
  for (const char* const path :
       {"/books/query?query=ASK%7B%7D", "/books/data?default", "/books/indexes", "/books/feeds",
        "/repositories/books/namespaces"})
    EXPECT_TRUE(Says(witness.Ask("GET", path), 503, "witness")) << path;

  // The witness does not hear of this, so the leader must refuse.
  std::string required;
  PutLengthPrefixed(&required, "required");
  cluster.node(*cluster.leader())
      ->shards()
      .system()
      .Propose(txn::EncodeRecordChanges({{"setting/auth", required}}), [](const auto&) {});
  cluster.world().RunFor(seconds(3));
  ASSERT_TRUE(Says(UpdateInDataset(voter, "books", one), 401));
  const Duration asked = cluster.world().now();
  EXPECT_TRUE(Says(UpdateInDataset(witness, "books", one), 503, "ask another node"));
  EXPECT_LT(cluster.world().now() - asked, seconds(1));
}

}  // namespace
}  // namespace quadraft::node
