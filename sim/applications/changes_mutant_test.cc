// Directed tests for the planted bugs of the reader of changes. Each runs one schedule without its
// bug and with it, and a schedule returns what its mirror finds wrong.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "node/testing/change_mirror.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

// This node holds no shard of an elastic cluster.
constexpr NodeId kGateway{4};

void ExpectKilled(const std::vector<std::string>& bugs, std::string (*schedule)()) {
  EXPECT_EQ(schedule(), "");
  for (const std::string& bug : bugs) {
    SetActiveMutants({bug});
    EXPECT_NE(schedule(), "") << bug;
    SetActiveMutants({});
  }
}

void Change(SimCluster& cluster, NodeId node, std::string_view verb, int first, int count) {
  std::string text = StrCat(verb, " DATA {");
  for (int i = first; i < first + count; ++i) StrAppend(&text, " <urn:s", i, "> <urn:p> ", i, " .");
  EXPECT_EQ(cluster.Update(node, text + " }")->status, 200);
}

std::string AfterCatchingUp(ChangeMirror& mirror) {
  const Status status = mirror.CatchUp();
  return status.ok() ? mirror.Difference() : Message(status);
}

// Sends one update after the other, of one subject or of several, until `left` is zero.
void KeepWriting(SimCluster* cluster, NodeId node, int* left, int* running) {
  if (*left == 0) {
    --*running;
    return;
  }
  const int number = --*left;
  std::string text = "INSERT DATA {";
  for (int i = 0; i < (number % 3 == 0 ? 3 : 1); ++i)
    StrAppend(&text, " <urn:s", number, "-", i, "> <urn:p> ", number, " .");
  cluster->Send(node, SimCluster::UpdateRequest(text + " }"), [=](const StatusOr<http::Response>&) {
    KeepWriting(cluster, node, left, running);
  });
}

// A mirror follows four writers over a network with much jitter, while a shard splits.
std::string FollowWriters() {
  sim::WorldOptions world;
  world.network.base.jitter = milliseconds(4);
  ElasticCluster cluster(1, {.nodes = 4, .shards = 2, .empty_node = kGateway}, {}, world);
  if (!cluster.WaitUntilSettled()) return "the cluster has not settled";
  ChangeMirror mirror(&cluster, kGateway);
  mirror.Follow();
  int left = 400, running = 4;
  for (const NodeId node : cluster.Running()) KeepWriting(&cluster, node, &left, &running);
  cluster.world().RunUntilTrue([&] { return left <= 200; }, seconds(60));
  EXPECT_EQ(cluster.Split(kGateway, cluster.directory().shards[0].id).status, 200);
  cluster.world().RunUntilTrue([&] { return running == 0; }, seconds(60));
  mirror.Stop();
  return AfterCatchingUp(mirror);
}

TEST(ChangesMutantTest, EndOfARoundIsClosed) {
  ExpectKilled({"changes-without-promise", "changes-ignore-proposed", "changes-ignore-prepared",
                "round-emits-by-shard"},
               FollowWriters);
}

// The leader of a shard does not learn that its split was decided. The successors write, and the
// node then reads from the frozen source, which it still takes for current.
std::string ReadFromAFrozenSource() {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 3, .empty_node = kGateway},
                         [](NodeId, NodeOptions* options) { options->detours = false; });
  if (!cluster.WaitUntilSettled()) return "the cluster has not settled";
  const NodeId decider = cluster.leader().value_or(NodeId());
  const size_t position = cluster.shard_leader(0) == decider ? 1 : 0;
  const NodeId stale = cluster.shard_leader(position);
  const std::string subject = cluster.SubjectIn(position);
  const ChangesRequest of_shard{
      .patterns = {{.subject = rdf::Term::Iri(subject.substr(1, subject.size() - 2))}}};
  EXPECT_EQ(cluster.Split(kGateway, cluster.directory().shards[position].id).status, 200);
  cluster.world().RunUntilTrue([&] { return cluster.directory().shards.size() == 4; }, seconds(9));
  cluster.world().network().Cut(decider, stale);
  // An update that went to the frozen source would wait until its leader has handed it over.
  cluster.world().RunUntilTrue([&] { return cluster.node(kGateway)->shards().size() == 4; },
                               seconds(1));
  EXPECT_EQ(cluster.Update(kGateway, StrCat("INSERT DATA { ", subject, " <urn:p> 1 }"))->status,
            200);
  EXPECT_EQ(cluster.node(stale)->shards().size(), 3u);
  ChangesRequest request = of_shard;
  request.until = ChangeMirror(&cluster, kGateway).Now();
  request.shard_timeout = milliseconds(100);
  const auto toggles = ChangeMirror(&cluster, stale).Read(request);
  return toggles.ok() && toggles->empty() ? "the update is missing" : "";
}

TEST(ChangesMutantTest, FrozenSourceClosesNoTimestamp) {
  ExpectKilled({"frozen-source-promises"}, ReadFromAFrozenSource);
}

// One subject has several chunks of quads, and the replica that sends them dies after the first.
std::string LoseAReplicaInsideABucket() {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 1, .empty_node = kGateway});
  if (!cluster.WaitUntilSettled()) return "the cluster has not settled";
  std::string text = "INSERT DATA {";
  for (int i = 0; i < 200; ++i)
    StrAppend(&text, " <urn:s> <urn:p> '", std::string(999, 'x'), i, "' .");
  EXPECT_EQ(cluster.Update(kGateway, text + " }")->status, 200);
  ChangeMirror mirror(&cluster, kGateway);
  const std::unique_ptr<ChangeStream> stream = mirror.changes().Read({.until = mirror.Now()});
  for (int batches = 0;; ++batches) {
    const auto batch = mirror.Await(stream->Next());
    if (!batch.ok()) return Message(batch.status());
    if (batch->empty()) return batches < 2 ? "one chunk had everything" : mirror.Difference();
    for (const Toggle& toggle : *batch) mirror.Apply(toggle);
    if (batches == 0) cluster.process(cluster.shard_leader(0)).Crash();
  }
}

TEST(ChangesMutantTest, AnotherReplicaGoesOnInsideABucket) {
  ExpectKilled({"bucket-read-twice"}, LoseAReplicaInsideABucket);
}

// A stored block gets rows from before the mirror's position and from after it.
std::string ReadABlockWithOldAndNewRows() {
  SimCluster cluster(
      1, 1, {}, 0, [](NodeId, NodeOptions* options) { options->state.index.recent_rows_max = 64; });
  if (!cluster.WaitForLeader()) return "the cluster has no leader";
  ChangeMirror mirror(&cluster, NodeId{1});
  Change(cluster, NodeId{1}, "INSERT", 0, 10);
  EXPECT_EQ(mirror.CatchUp(), OkStatus());
  Change(cluster, NodeId{1}, "INSERT", 10, 100);
  cluster.world().RunFor(seconds(1));
  return AfterCatchingUp(mirror);
}

TEST(ChangesMutantTest, BlockIsSkippedOnlyIfAllItsRowsAreOld) {
  ExpectKilled({"block-skipped-by-oldest"}, ReadABlockWithOldAndNewRows);
}

// A follower that has missed many updates begins to read, and then gets a snapshot that lacks their
// versions. The right answer is that the history is gone.
std::string LoseTheHistoryDuringTheWait() {
  SimCluster cluster(1, 3, {}, 0, [](NodeId, NodeOptions* options) {
    options->state.index.recent_rows_max = 64;
    options->state.retention = options->state.retention_of_few = 1;
    options->replica.retained_entries_max = 8;
    options->log.segment_bytes = 4096;
  });
  if (!cluster.WaitForLeader()) return "the cluster has no leader";
  const NodeId leader = cluster.leader().value_or(NodeId()), follower = cluster.follower();
  cluster.Call(leader, {.method = "PUT", .path = "/settings/history", .body = "0"}).IgnoreError();
  Change(cluster, leader, "INSERT", 0, 200);
  ChangeMirror mirror(&cluster, follower);
  EXPECT_EQ(mirror.CatchUp(), OkStatus());
  cluster.Isolate(follower);
  Change(cluster, leader, "DELETE", 0, 190);
  const Timestamp deleted = cluster.node(leader)->state().newest();
  for (int i = 0; i < 40 || cluster.node(leader)->state().OldestKept() < deleted; ++i) {
    if (i == 400) return "the leader keeps its history";
    Change(cluster, leader, i % 2 == 0 ? "INSERT" : "DELETE", 500, 50);
  }
  const Timestamp until = cluster.node(leader)->state().newest();
  cluster.Reconnect(follower);
  const Status status = mirror.CatchUp(until);
  return OldestLeft(status) ? "" : status.ok() ? mirror.Difference() : Message(status);
}

TEST(ChangesMutantTest, HorizonIsCheckedAfterTheWait) {
  ExpectKilled({"horizon-checked-too-early"}, LoseTheHistoryDuringTheWait);
}

}  // namespace
}  // namespace quadraft::node
