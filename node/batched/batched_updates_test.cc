#include <gtest/gtest.h>

#include <string>

#include "core/env/disk_room.h"
#include "node/batched/state.h"
#include "node/testing/batched_bed.h"
#include "node/testing/erased_restores.h"

namespace quadraft::node {
namespace {

constexpr ElasticCluster::Shape kOneShard = {.nodes = 1, .shards = 1, .replicas = 0};

void ExpectEffectsOfOrdinaryUpdates(BatchedBed& test) {
  constexpr std::string_view kReset =
      "DROP ALL ; INSERT DATA { :a :old 1, 'x'@en--rtl, 01.50, <<( :a :b 2 )>> . :b :old :a, 2 . "
      "GRAPH :g { :a :p :b } GRAPH :h { :c :p 'd' } }";
  for (const std::string_view text : std::initializer_list<std::string_view>{
           kBatchedRename, "DELETE { ?s ?p ?o } INSERT { ?o ?p ?s } WHERE { ?s ?p ?o }",
           "DELETE { ?s ?p ?o } INSERT { ?s ?p ?n } WHERE { ?s ?p ?o BIND(?o + 1 AS ?n) }",
           "INSERT { GRAPH ?g { :x :says <<( ?s ?p ?o )>> } } WHERE { GRAPH ?g { ?s ?p ?o } }",
           "WITH :g DELETE { ?s ?p ?o } INSERT { ?s :q ?o, ?unbound } USING :h WHERE { ?s ?p ?o }",
           "INSERT { :x :y :z } WHERE { ?s :old 2 }", "MOVE :g TO :h", "COPY DEFAULT TO :g",
           "ADD :g TO DEFAULT", "MOVE :g TO :g", "COPY SILENT :none TO :g",
           "CLEAR DEFAULT ; MOVE :h TO DEFAULT ; DROP GRAPH :g"}) {
    SCOPED_TRACE(text);
    ASSERT_TRUE(Says(test.bed.Update(kReset), 200));
    ASSERT_TRUE(Says(test.bed.Update(text), 200));
    const QuadLines expected = test.bed.Quads();
    ASSERT_TRUE(Says(test.bed.Update(kReset), 200));
    ASSERT_TRUE(Says(test.Start(text), 202));
    EXPECT_EQ(test.Await(), "done") << test.Ask("GET").body;
    EXPECT_EQ(test.bed.Quads(), expected);
    ASSERT_TRUE(Says(test.Ask("DELETE"), 204));
  }
}

TEST(BatchedUpdatesTest, HaveTheEffectOfOrdinaryUpdates) {
  {
    BatchedBed remote;
    ExpectEffectsOfOrdinaryUpdates(remote);
  }
  BatchedBed local(kOneShard);
  ExpectEffectsOfOrdinaryUpdates(local);
}

TEST(BatchedUpdatesTest, KeepStoredBlankNodesAndMakeNewOnes) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert("_:a..b :old 1 ; :kept 2 . [] :old 3 ; :kept 4"), 200);
  ASSERT_TRUE(Says(
      test.Start("DELETE { ?s :old ?o } INSERT { ?s :v [ :is ?o ] } WHERE { ?s :old ?o }"), 202));
  ASSERT_EQ(test.Await(), "done");
  ASSERT_TRUE(
      Says(test.bed.Update(
               "INSERT { :pair :sum ?n } WHERE { ?s :kept ?k ; :v/:is ?o BIND(?k + ?o AS ?n) }"),
           200, "\"inserted\": 2"));
  EXPECT_EQ(test.bed.Quads().size(), 8);
}

TEST(BatchedUpdatesTest, ARepeatedRequestRunsOnceUntilItIsForgotten) {
  BatchedBed test(kOneShard);
  for (int copy = 0; copy < 2; ++copy) {
    ASSERT_TRUE(Says(test.Start("INSERT { [] :p 1 } WHERE {}"), 202));
    ASSERT_EQ(test.Await(), "done");
  }
  EXPECT_EQ(test.bed.Quads().size(), 1);
  EXPECT_TRUE(Says(test.Start(kBatchedRename), 409, "another batched update"));
  ASSERT_TRUE(Says(test.Ask("DELETE"), 204));
  test.cluster.world().RunFor(seconds(1));
  EXPECT_EQ(test.cluster.node(test.bed.node)->state().records().SummaryOf(batched::kRecords).count,
            0);
}

TEST(BatchedUpdatesTest, RefusalsChangeNothing) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert(":a :old 'no iri' . GRAPH :g { :a :p 1 }"), 200);
  for (const char* name : {"", "true", "a/b", "u&dry-run=true"})
    EXPECT_TRUE(Says(test.Start(kBatchedRename, name), 400));
  for (const char* text : {"INSERT DATA { :a :b 1 }", "CLEAR DEFAULT ; DROP ALL"})
    EXPECT_TRUE(Says(test.Start(text), 400, "ordinary update"));
  for (const char* text : {"COPY :none TO :g", "MOVE :g TO <urn:quadraft:internal:x>",
                           "MOVE :g TO <urn:quadraft:merge:none>"}) {
    ASSERT_TRUE(Says(test.Start(text), 202));
    EXPECT_EQ(test.Await(), "stopped");
    EXPECT_FALSE(test.Ask("GET").body.contains("stay committed"));
    ASSERT_TRUE(Says(test.Ask("DELETE"), 204));
    EXPECT_EQ(test.Await(), "");
  }
  EXPECT_EQ(test.bed.Quads().size(), 2);
}

TEST(BatchedUpdatesTest, AnUpdateThatStopsInALaterOperationIsHalfDone) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert(":a :old 1"), 200);
  ASSERT_TRUE(Says(test.Start(StrCat(kBatchedRename, " ; COPY :none TO :g")), 202));
  ASSERT_EQ(test.Await(), "stopped");
  EXPECT_TRUE(Says(test.Ask("GET"), 200, "its earlier batches stay committed"));
  test.cluster.world().RunFor(seconds(5));
  EXPECT_TRUE(Says(test.bed.Ask("GET", "/tasks?jobs=all"), 200, "stopped half done"));
}

TEST(BatchedUpdatesTest, StagedInsertionsSurviveTheLossOfTheLeader) {
  BatchedBed test;
  test.StopHalfway();
  EXPECT_TRUE(test.bed.Quads().empty());
  const NodeId leader = test.cluster.leader().value_or(NodeId());
  test.cluster.process(leader).Crash();
  test.bed.node = NodeId{leader.value() % 5 + 1};
  test.cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(test.Start(kBatchedRename), 202));
  EXPECT_EQ(test.Await(), "done");
  EXPECT_EQ(test.bed.Quads().size(), 3);
}

TEST(BatchedUpdatesTest, AnUpdateSaysThatItAwaitsRoomAndGoesOnByItself) {
  BatchedBed test(kOneShard);
  test.StopHalfway();
  sim::SimDisk& disk = test.cluster.process(test.bed.node).disk();
  const uint64_t ample = disk.capacity_bytes();
  disk.set_capacity_bytes(disk.used_bytes() + (64u << 10));
  test.cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(test.Ask("POST"), 200));
  test.cluster.world().RunFor(seconds(10));
  EXPECT_EQ(PrivacyBed::Field(test.Ask("GET"), "state"), "committing");
  EXPECT_TRUE(Says(test.Ask("GET"), 200, StrCat(batched::kWaits, "the disk of node 1")));

  disk.set_capacity_bytes(ample);
  EXPECT_EQ(test.Await(), "done");
  EXPECT_EQ(PrivacyBed::Field(test.Ask("GET"), "error"), "");
  EXPECT_EQ(test.bed.Quads().size(), 3);
}

std::string OldNumbers(int count) {
  std::string triples = ":a :old 0";
  for (int i = 1; i < count; ++i) StrAppend(&triples, ", ", i);
  return triples;
}

TEST(BatchedUpdatesTest, AnUpdateThatCannotFitStopsBeforeItChangesAnything) {
  for (const uint32_t replicas : {0u, 1u}) {
    BatchedBed test({.nodes = 1, .shards = 1, .replicas = replicas});
    ASSERT_EQ(test.bed.Insert(OldNumbers(200)), 200);
    // The 40,000 insertions need 800 KB.
    sim::SimDisk& disk = test.cluster.process(test.bed.node).disk();
    const uint64_t ample = disk.capacity_bytes(), reserve = ReserveFor(disk.Space()->total_bytes);
    disk.set_capacity_bytes(disk.used_bytes() + 2 * reserve + (400u << 10));
    test.cluster.world().RunFor(seconds(20));
    ASSERT_TRUE(
        Says(test.Start("DELETE { :a :old ?x } INSERT { :a ?p ?y } "
                        "WHERE { :a :old ?x, ?y BIND(IRI(CONCAT('urn:p', STR(?x))) AS ?p) }"),
             202));
    EXPECT_EQ(test.Await(), "stopped");
    EXPECT_TRUE(Says(test.Ask("GET"), 200, "provide more space"));
    EXPECT_EQ(test.bed.Quads().size(), 200);

    disk.set_capacity_bytes(ample);
    test.cluster.world().RunFor(seconds(20));
    ASSERT_TRUE(Says(test.Ask("POST"), 200));
    EXPECT_EQ(test.Await(), "done");
    EXPECT_EQ(PrivacyBed::Field(test.Ask("GET"), "insertions"), "40000");
  }
}

TEST(BatchedUpdatesTest, ANewLeaderChecksTheRoomAlthoughANodeDoesNotReport) {
  BatchedBed test({.nodes = 3, .shards = 1});
  ASSERT_EQ(test.bed.Insert(OldNumbers(200)), 200);
  for (const NodeId id : test.cluster.Running()) {
    sim::SimDisk& disk = test.cluster.process(id).disk();
    const uint64_t reserve = ReserveFor(disk.Space()->total_bytes);
    disk.set_capacity_bytes(disk.used_bytes() + 2 * reserve + (400u << 10));
  }
  test.cluster.world().RunFor(seconds(20));
  const NodeId old_leader = test.cluster.leader().value_or(NodeId());
  test.cluster.process(old_leader).Crash();
  test.bed.node = NodeId{old_leader.value() % 3 + 1};
  // The new leader has the reports of the two survivors by now, and still waits for the third.
  test.cluster.world().RunFor(seconds(4));
  ASSERT_TRUE(Says(test.Start("INSERT { :a ?p ?y } "
                              "WHERE { :a :old ?x, ?y BIND(IRI(CONCAT('urn:p', STR(?x))) AS ?p) }"),
                   202));
  EXPECT_EQ(test.Await(), "stopped");
  EXPECT_TRUE(Says(test.Ask("GET"), 200, "provide more space"));
}

TEST(BatchedUpdatesTest, TheRoomCheckCountsTheBytesOfNewTerms) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert(OldNumbers(100)), 200);
  sim::SimDisk& disk = test.cluster.process(test.bed.node).disk();
  const uint64_t reserve = ReserveFor(disk.Space()->total_bytes);
  // The rows of the 10,000 insertions would fit, but not their terms.
  disk.set_capacity_bytes(disk.used_bytes() + 2 * reserve + (600u << 10));
  test.cluster.world().RunFor(seconds(20));
  ASSERT_TRUE(Says(test.Start("INSERT { :a :hash ?h } WHERE { :a :old ?x, ?y "
                              "BIND(SHA256(CONCAT(STR(?x), ' ', STR(?y))) AS ?h) }"),
                   202));
  EXPECT_EQ(test.Await(), "stopped");
  EXPECT_TRUE(Says(test.Ask("GET"), 200, "provide more space"));
  EXPECT_EQ(PrivacyBed::Field(test.Ask("GET"), "staged"), "0");
  EXPECT_EQ(test.bed.Insert(":b :old 1"), 200);
}

TEST(BatchedUpdatesTest, AFullDiskRefusesABatchedDeletionAndSaysWhy) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert(":a :old 1"), 200);
  sim::SimDisk& disk = test.cluster.process(test.bed.node).disk();
  disk.set_capacity_bytes(disk.used_bytes() + (64u << 10));
  test.cluster.world().RunFor(seconds(10));
  EXPECT_TRUE(Says(test.Start("CLEAR DEFAULT"), 507, "Use an ordinary DELETE or DROP"));
}

TEST(BatchedUpdatesTest, LostBatchesStopAnUpdateOnceAndAreCounted) {
  constexpr size_t kShards = 2, kBatches = 5;
  BatchedBed test({.nodes = 4, .shards = kShards, .replicas = 1});
  ASSERT_TRUE(
      Says(test.bed.Update(InsertionOf(StrCat(OldNumbers(400), ". ", kOneValueShape))), 200));
  ASSERT_TRUE(Says(test.Start("INSERT { ?s :v ?y } WHERE { :a :old ?x, ?y "
                              "BIND(IRI(CONCAT('urn:s', STR(?x))) AS ?s) }"),
                   202));
  ASSERT_EQ(test.Await(), "stopped");
  ASSERT_TRUE(Says(test.bed.Update(StrCat(kPairPrologue, "DROP GRAPH shapes:")), 200));
  const auto position_of = [&test](const std::string& iri) {
    return test.cluster.node(test.bed.node)->shards().map().Of(rdf::Term::Iri(iri));
  };
  const size_t position = (position_of("urn:u") + 1) % kShards;
  size_t lost_batches = 0;
  for (size_t i = 0; i < kBatches; ++i)
    if (position_of(StrCat("urn:u/insert/", i)) == position) ++lost_batches;
  ASSERT_GE(lost_batches, 2);
  const placement::ShardRow lost = test.cluster.directory().shards[position];
  test.bed.node = NodeId(lost.voters.front().value() % 4 + 1);
  test.cluster.process(lost.voters.front()).Crash();
  test.cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(test.bed.Ask("POST", StrCat("/shards/", lost.id, "/recover?empty=true")), 200));
  test.cluster.world().RunFor(seconds(15));

  ASSERT_TRUE(Says(test.Ask("POST"), 200));
  EXPECT_EQ(test.Await(), "stopped");
  EXPECT_TRUE(Says(test.Ask("GET"), 200, "has lost a batch of insertions"));
  ASSERT_TRUE(Says(test.Ask("POST"), 200));
  EXPECT_EQ(test.Await(), "done");
  EXPECT_EQ(PrivacyBed::Field(test.Ask("GET"), "lost_batches"), StrCat(lost_batches));
}

TEST(BatchedUpdatesTest, AnErasureRemovesAStoppedUpdateThatHasChangedNothing) {
  BatchedBed test(kOneShard);
  ASSERT_EQ(test.bed.Insert(":a :old 1"), 200);
  ASSERT_TRUE(Says(test.Start("COPY :a TO :g"), 202));
  ASSERT_EQ(test.Await(), "stopped");
  EXPECT_TRUE(Says(test.bed.Erase("subject=urn:a"), 200));
  EXPECT_EQ(test.bed.Compact(), "done");
  EXPECT_TRUE(Says(test.Ask("GET"), 404));
}

constexpr std::string_view kLossOfUpdate =
    R"("losses": ["the batched update u, with its staged insertions"])";

TEST(BatchedUpdatesTest, AForcedCompactionNamesTheUpdateThatItDiscards) {
  BatchedBed test;
  test.StopHalfway();
  EXPECT_EQ(test.bed.Compact("force=true"), "done");
  EXPECT_TRUE(Says(test.bed.Ask("GET", "/compact"), 200, kLossOfUpdate));
  EXPECT_TRUE(Says(test.Ask("GET"), 404));
}

TEST(BatchedUpdatesTest, AnErasureReachesStagedBatchesAndTheirBackups) {
  BatchedBed test;
  test.StopHalfway();
  ErasedChain backup;
  ASSERT_EQ(ExtendChain(test.bed, &backup), OkStatus());
  EXPECT_TRUE(Says(test.bed.Erase("subject=urn:other"), 200));
  EXPECT_NE(test.bed.Compact().find("batched update u"), std::string::npos);
  EXPECT_TRUE(Says(test.bed.Erase("subject=urn:a"), 409, "batched update u"));
  EXPECT_TRUE(Says(test.bed.Erase("subject=urn:a", "force=true&dry-run=true"), 200, kLossOfUpdate));
  EXPECT_TRUE(Says(test.Ask("GET"), 200));
  EXPECT_TRUE(Says(test.bed.Erase("subject=urn:a", "force=true"), 200, kLossOfUpdate));
  EXPECT_TRUE(Says(test.Ask("GET"), 404));
  EXPECT_EQ(test.bed.Compact(), "done");

  const RestoredContents restored =
      RestoreErasedStream(backup, UINT64_MAX, {.newest = test.bed.List()}).value();
  std::string staged;
  for (const rdf::Quad& quad : restored.quads) {
    EXPECT_FALSE(batched::IsTextQuad(quad));
    if (!batched::IsBatchQuad(quad)) continue;
    const txn::WriteSet batch = batched::UnpackBatch(quad).value();
    for (const rdf::Quad& insert : batch.inserts) staged += insert.subject.value;
  }
  EXPECT_EQ(staged, "urn:b");
}

}  // namespace
}  // namespace quadraft::node
