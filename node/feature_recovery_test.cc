// Each case loses the state that a feature keeps in a shard, or closes the cluster for a restore.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/merge_bed.h"
#include "node/testing/privacy_bed.h"

namespace quadraft::node {
namespace {

TEST(FeaturePairsOfRecovery, ShapesOutliveTheShardOfTheirVersion) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  const size_t position =
      cluster.node(NodeId{1})->shards().map().Of(rdf::Term::Iri("urn:quadraft:schema"));
  const placement::ShardRow lost = cluster.directory().shards[position];
  PrivacyBed bed(&cluster);
  bed.node = NodeId(lost.voters.front().value() % 4 + 1);
  const std::string shape = cluster.SubjectIn((position + 1) % 4);
  ASSERT_TRUE(Says(
      bed.Update(InsertionOf(StrCat("GRAPH shapes: { ", shape,
                                    " sh:targetSubjectsOf :v ; sh:path :v ; sh:maxCount 1 }"))),
      200));
  cluster.process(lost.voters.front()).Crash();
  cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(bed.Ask("POST", StrCat("/shards/", lost.id, "/recover?empty=true")), 200));
  cluster.world().RunFor(seconds(15));
  EXPECT_TRUE(Says(bed.Update(InsertionOf(":a :v 1, 2")), 409));
  EXPECT_TRUE(Says(bed.Update(InsertionOf(":a :v 1")), 200));
}

// Loses the only replica of the shard at `position`, and lets `bed` ask another node.
void RecoverAsEmpty(ElasticCluster& cluster, size_t position, PrivacyBed* bed) {
  const placement::ShardRow lost = cluster.directory().shards[position];
  bed->node = NodeId(lost.voters.front().value() % 4 + 1);
  cluster.process(lost.voters.front()).Crash();
  cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(bed->Ask("POST", StrCat("/shards/", lost.id, "/recover?empty=true")), 200));
  cluster.world().RunFor(seconds(15));
}

TEST(FeaturePairsOfRecovery, LostShapesStopUpdatesUntilTheyAreRepaired) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  PrivacyBed bed(&cluster);
  const auto update = [&bed](const char* dataset, const std::string& text) {
    return bed.Ask("POST", StrCat("/", dataset, "/update"), text,
                   {{"content-type", "application/sparql-update"}});
  };
  for (const char* const name : {"b", "c"})
    ASSERT_TRUE(Says(bed.Ask("POST", StrCat("/$/datasets?dbName=", name)), 200));
  for (const char* const name : {"ds", "b"})
    ASSERT_TRUE(Says(update(name, InsertionOf(kOneValueShape)), 200));
  RecoverAsEmpty(cluster, cluster.node(bed.node)->shards().map().Of(rdf::Term::Iri("urn:S")), &bed);

  const std::string violation = InsertionOf(":a :v 1, 2");
  EXPECT_TRUE(Says(bed.Ask("GET", "/doctor"), 200, "has lost shapes"));
  EXPECT_TRUE(Says(update("c", violation), 200));
  EXPECT_TRUE(Says(update("ds", violation), 412, "store them again"));
  EXPECT_TRUE(Says(update("ds", InsertionOf(kOneValueShape)), 200));
  EXPECT_TRUE(Says(update("ds", violation), 409));
  EXPECT_TRUE(Says(update("b", violation), 412, "store them again"));
  for (const char* const name : {"ds", "b"}) {
    EXPECT_TRUE(Says(update(name, StrCat(kPairPrologue, "DROP GRAPH shapes:")), 200));
    EXPECT_TRUE(Says(update(name, violation), 200));
  }
  cluster.world().RunFor(seconds(2));
  EXPECT_FALSE(Says(bed.Ask("GET", "/doctor"), 200, "stopped-feature"));
}

void RejoinAfterLosingSomeErasures(bool in_further_dataset) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  MergeBed site(&cluster), peer = AddLoneSite(cluster, NodeId{51});
  PrivacyBed admin(&cluster);
  if (in_further_dataset) {
    ASSERT_EQ(site.UseNewDataset("books"), 200);
  }
  ASSERT_EQ(peer.Create(), 201);
  ASSERT_EQ(site.Join(peer), 200);
  ASSERT_EQ(peer.Add(":kept :p 1"), 200);
  for (int i = 0; i < 12; ++i) {
    ASSERT_EQ(peer.Add(StrCat(":s", i, " :p 1")), 200);
    ASSERT_EQ(peer.Erase(StrCat("subject=urn:s", i)).status, 200);
  }
  ASSERT_EQ(site.Sync(), "ok");
  RecoverAsEmpty(cluster, 0, &admin);
  site.node = admin.node;
  EXPECT_EQ(MergeBed::Field(site.Command("rejoin"), "ok"), "true");
  EXPECT_EQ(site.Shown(), peer.Shown());
}

TEST(FeaturePairsOfRecovery, ASiteRejoinsAfterItHasLostSomeErasures) {
  RejoinAfterLosingSomeErasures(/*in_further_dataset=*/false);
}

TEST(FeaturePairsOfRecovery, ASiteInAFurtherDatasetRejoins) {
  RejoinAfterLosingSomeErasures(/*in_further_dataset=*/true);
}

TEST(FeaturePairsOfRecovery, UnfinishedErasuresOutliveTheShardOfTheirEntries) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  PrivacyBed bed(&cluster);
  std::vector<std::string> hashes(32);
  for (size_t i = 0; i < hashes.size(); ++i)
    hashes[i] = PrivacyBed::Field(bed.Erase(StrCat("subject=urn:s", i)), "hash");
  // The cluster cannot tell these quads from those that a lagging replica brings back.
  for (size_t i = 0; i < hashes.size(); i += 2)
    ASSERT_EQ(bed.Insert(StrCat(cluster.SubjectIn(1), " :p :s", i)), 200);
  RecoverAsEmpty(cluster, 0, &bed);
  EXPECT_EQ(bed.Quads().size(), 0u);
  const http::Response list = bed.Ask("GET", "/erasures");
  EXPECT_GT(std::stoi(PrivacyBed::Field(list, "lost")), 1);
  for (const std::string& hash : hashes) EXPECT_TRUE(Says(list, 200, hash));
}

TEST(FeaturePairsOfRecovery, ACommitIsNeverReportedAsRefused) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  PrivacyBed bed(&cluster);
  bed.node = cluster.directory().shards[0].voters.front();
  std::map<std::string, http::Headers> commits;
  for (int i = 0; i < 16; ++i) {
    const std::string id = PrivacyBed::Field(bed.Ask("POST", "/transactions"), "transaction");
    const std::string path = StrCat("/transactions/", id, "/commit");
    commits[path] = {
        {"quadraft-session", PrivacyBed::Field(bed.Ask("POST", "/sessions"), "session")},
        {"quadraft-sequence", "1"}};
    // A session without an outcome is what a lagging replica leaves.
    if (i % 2 == 0) continue;
    ASSERT_TRUE(Says(bed.Ask("POST", path, "", commits[path]), 200));
  }
  RecoverAsEmpty(cluster, 0, &bed);
  std::set<int> statuses;
  for (const auto& [path, session] : commits)
    statuses.insert(bed.Ask("POST", path, "", session).status);
  EXPECT_EQ(statuses, (std::set{200, 504}));
}

TEST(FeaturePairsOfRecovery, TheDoctorNamesAClosedCluster) {
  ElasticCluster cluster(1, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  PrivacyBed bed(&cluster);
  ASSERT_EQ(
      bed.Ask("POST", "/restore?step=begin&index=5&quads=1&digest=" + Fingerprint("a").ToHex())
              .status /
          100,
      2);
  EXPECT_TRUE(Says(bed.Ask("GET", "/doctor"), 200, "A restore has closed the cluster"));
}

}  // namespace
}  // namespace quadraft::node
