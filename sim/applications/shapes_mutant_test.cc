// The directed tests for the planted bugs of the validation at commit that need whole nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "node/testing/burst.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/elastic_cluster.h"
#include "node/txn/schema_guard.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kOneValueShape =
    "PREFIX sh: <http://www.w3.org/ns/shacl#> INSERT DATA { "
    "GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> { "
    "<urn:S> sh:targetSubjectsOf <urn:p> ; sh:path <urn:p> ; sh:maxCount 1 } }";
constexpr std::string_view kUnrelatedShape =
    "PREFIX sh: <http://www.w3.org/ns/shacl#> INSERT DATA { "
    "GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> { "
    "<urn:T> sh:targetSubjectsOf <urn:other> ; sh:nodeKind sh:IRI } }";

void ExpectOnlyWith(const char* bug, const std::function<bool()>& goes_wrong) {
  EXPECT_FALSE(goes_wrong()) << bug;
  SetActiveMutants({bug});
  EXPECT_TRUE(goes_wrong()) << bug;
  SetActiveMutants({});
}

class ShapedCluster : public ElasticCluster {
 public:
  ShapedCluster(uint64_t seed, std::string_view shapes)
      : ElasticCluster(seed, {.nodes = 3, .shards = 2}) {
    EXPECT_TRUE(WaitUntilSettled());
    world().RunFor(seconds(2));
    EXPECT_EQ(Update(NodeId{1}, std::string(shapes))->status, 200);
  }

  // Returns a transaction of both shards, which gives one subject the values.
  std::string Insertion(std::string_view values) {
    return StrCat("INSERT DATA { ", SubjectIn(0), " <urn:p> ", values, " . ", SubjectIn(1),
                  " <urn:q> 1 }");
  }
  bool HasTwoValues() {
    return !Select(NodeId{1}, "SELECT ?s { ?s <urn:p> ?a , ?b FILTER(?a != ?b) }").empty();
  }
};

// Node 2 knows the first shapes, and writes after node 1 has changed them.
bool AnOutdatedNodeWrites(bool splits) {
  ShapedCluster cluster(1, kUnrelatedShape);
  const std::string invalid = cluster.Insertion("1 , 2");
  EXPECT_EQ(cluster.Update(NodeId{2}, cluster.Insertion("1"))->status, 200);
  // A change of one shard would go to its leader, which then reads the new shapes.
  EXPECT_EQ(cluster.Update(NodeId{1}, StrCat(kOneValueShape, ";", cluster.Insertion("1")))->status,
            200);
  for (const placement::ShardRow& row : cluster.directory().shards) {
    if (!splits) break;
    EXPECT_EQ(cluster.Split(NodeId{1}, row.id).status / 100, 2);
    EXPECT_TRUE(cluster.WaitUntilSettled());
  }
  cluster.world().RunFor(seconds(1));
  EXPECT_TRUE(cluster.Update(NodeId{2}, invalid).ok());
  return cluster.HasTwoValues();
}

TEST(ShapesMutantTest, ANodeWritesWithOutdatedShapes) {
  ExpectOnlyWith("write-passes-new-shapes", [] { return AnOutdatedNodeWrites(false); });
  ExpectOnlyWith("cut-forgets-schema-version", [] { return AnOutdatedNodeWrites(true); });
}

TEST(ShapesMutantTest, AWriteArrivesWhileNewShapesArePrepared) {
  ExpectOnlyWith("write-passes-prepared-shapes", [] {
    txn::Prepare change{.writes = txn::EncodeWriteSet({.deletes = {SchemaFence()}}),
                        .reads = {PatternOfClaim({Timestamp(5), /*changes=*/true})}};
    EXPECT_EQ(change.SetLocks(), OkStatus());
    SchemaGuard guard(Timestamp(5), nullptr);
    guard.OnPrepare(ClaimOf(change));
    txn::TransactionTable table;
    EXPECT_TRUE(guard.Admits({Timestamp(6)}, txn::Participant(), table));
    table.Apply(change);
    return guard.Admits({Timestamp(6)}, txn::Participant(), table);
  });
}

TEST(ShapesMutantTest, ALargeWriteSetIsInvalid) {
  ExpectOnlyWith("bulk-write-not-validated", [] {
    ShapedCluster cluster(1, kOneValueShape);
    std::string values = "0";
    for (int i = 1; i < 2000; ++i) StrAppend(&values, " , ", i);
    const std::string text = StrCat("INSERT DATA { <urn:s> <urn:p> ", values, " }");
    return cluster.Update(NodeId{1}, text)->status != 409;
  });
}

// All updates change the same two counters, so they queue behind each other. Few touch the shapes.
bool AQueueBreaksTheShapes(uint64_t seed) {
  ShapedCluster cluster(seed, kOneValueShape);
  const std::string one = cluster.SubjectIn(0), other = cluster.SubjectIn(1);
  std::vector<http::Request> requests;
  requests.reserve(40);
  for (int i = 0; i < 40; ++i) {
    requests.push_back(SimCluster::UpdateRequest(
        StrCat("DELETE { ", one, " <urn:n> ?n } INSERT { ", one, " <urn:n> ", i, " . ", other,
               " <urn:p> ", i % 4 == 3 ? i : 0, " } WHERE { OPTIONAL { ", one, " <urn:n> ?n } }")));
  }
  SendBurst(cluster, NodeId{1}, std::move(requests));
  return cluster.HasTwoValues();
}

// Which updates share a commit depends on the schedule.
TEST(ShapesMutantTest, InvalidUpdatesQueueOnAHotSubject) {
  ExpectOnlyWith("group-member-not-validated", [] {
    return std::ranges::any_of(std::array{1u, 2u, 3u, 4u, 5u, 6u}, AQueueBreaksTheShapes);
  });
}

TEST(ShapesMutantTest, AHiddenGraphHasTheOffendingValue) {
  ExpectOnlyWith("report-shows-hidden-value", [] {
    ComplianceBed bed;
    EXPECT_EQ(bed.Update(bed.root,
                         "PREFIX sh: <http://www.w3.org/ns/shacl#> INSERT DATA { "
                         "GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> { "
                         "<urn:S> sh:targetClass <urn:C> ; sh:path <urn:x> ; sh:nodeKind sh:IRI } "
                         "GRAPH <urn:b> { <urn:s> <urn:x> 'secret' } }"),
              200);
    const http::Headers alice = bed.AddUser("alice", "writer");
    bed.Grant("alice", "deny read graph urn:b");
    const auto refusal = bed.cluster.Call(
        bed.node, UpdateAs(alice, "INSERT DATA { <urn:s> a <urn:C> ; <urn:x> 'open' }"));
    EXPECT_EQ(refusal->status, 409);
    EXPECT_NE(refusal->body.find("\"open\""), std::string::npos) << refusal->body;
    return refusal->body.find("secret") != std::string::npos;
  });
}

}  // namespace

}  // namespace quadraft::node
