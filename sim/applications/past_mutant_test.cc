// Directed tests for the planted bugs of reads of the past. Each runs one schedule without its bug
// and with it.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "node/testing/past_client.h"

namespace quadraft::node {
namespace {

constexpr NodeId kPastReader{1}, kPastWriter{2};

std::string WithPastBug(std::string bug, std::string (*schedule)()) {
  SetActiveMutants({std::move(bug)});
  std::string result = schedule();
  SetActiveMutants({});
  return result;
}

// The reader leads nothing, so the other two nodes go on without it.
void ThreeShards(NodeId node, NodeOptions* options) {
  options->shards = 3;
  if (node == kPastReader) options->replica.raft.priority = 0;
}

std::string Insertion(int value) { return StrCat("INSERT DATA { <urn:a> <urn:p> ", value, " }"); }

// Returns an IRI in angle brackets whose quads lie in the shard at `position`.
std::string SubjectOfShard(SimCluster& cluster, size_t position, int from = 0) {
  for (int i = from;; ++i) {
    const std::string iri = StrCat("urn:s", i);
    if (cluster.node(kPastReader)->shards().map().Of(rdf::Term::Iri(iri)) == position)
      return StrCat("<", iri, ">");
  }
}

std::string ReadAfterOwnWrite() {
  SimCluster cluster(1, 3, {}, 0, ThreeShards);
  EXPECT_TRUE(cluster.WaitForLeader());
  PastClient client(&cluster);
  client.Update(kPastWriter, Insertion(1));
  EXPECT_EQ(client.Objects(kPastReader, "max-staleness=60000"), "1");
  const uint64_t written = client.Update(kPastWriter, Insertion(2));
  return client.Objects(kPastReader, StrCat("max-staleness=60000&after=", written));
}

TEST(PastMutantTest, ReusedSnapshotCoversAfter) {
  EXPECT_EQ(ReadAfterOwnWrite(), "1 2");
  EXPECT_EQ(WithPastBug("after-ignored-by-reused-snapshot", ReadAfterOwnWrite), "1");
}

std::string WriteAfterAReadOfTheFuture() {
  SimCluster cluster(1, 3, {}, 0, ThreeShards);
  EXPECT_TRUE(cluster.WaitForLeader());
  PastClient client(&cluster);
  const uint64_t written = client.Update(kPastWriter, Insertion(1));
  client.Objects(kPastReader, StrCat("at=", written + 5000));
  client.Update(kPastWriter, Insertion(2));
  return client.Objects(kPastWriter, "");
}

TEST(PastMutantTest, FutureTimestampIsNotClosed) {
  EXPECT_EQ(WriteAfterAReadOfTheFuture(), "1 2");
  EXPECT_EQ(WithPastBug("future-timestamp-closed", WriteAfterAReadOfTheFuture), "1");
}

std::string ReadBetweenTwoMarks() {
  SimCluster cluster(1, 1);
  EXPECT_TRUE(cluster.WaitForLeader());
  PastClient client(&cluster);
  cluster.world().RunFor(seconds(1));
  client.Update(kPastReader, Insertion(1));
  cluster.world().RunFor(seconds(2));
  const std::string between = client.Time(kPastReader);
  client.Update(kPastReader, Insertion(2));
  cluster.world().RunFor(seconds(2));
  return client.Objects(kPastReader, "at=" + between);
}

TEST(PastMutantTest, TimeResolvesToAnEarlierMark) {
  EXPECT_EQ(ReadBetweenTwoMarks(), "1");
  EXPECT_EQ(WithPastBug("mark-after-the-time", ReadBetweenTwoMarks), "1 2");
}

// A follower has the data of a moment, and does not hear that its reader has since lost the right.
std::string ReadThePastAfterARevocation() {
  SimCluster cluster(1, 3, {}, 0, PastClient::RequireLogins);
  EXPECT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const NodeId leader = cluster.leader().value_or(NodeId()), follower = cluster.follower();
  PastClient admin(&cluster), rita(&cluster);
  EXPECT_EQ(admin.AddUser(leader, "root", "admin"), 201);
  EXPECT_EQ(admin.AddUser(leader, "rita", "reader"), 201);
  rita.LogIn("rita");
  const std::string at = StrCat("at=", admin.Update(leader, Insertion(1)));
  EXPECT_EQ(rita.Objects(follower, at), "1");
  cluster.Isolate(follower);
  EXPECT_EQ(admin.Send(leader, "POST", "/users/rita/grants", "", "deny read default").status, 200);
  return rita.Objects(follower, at);
}

TEST(PastMutantTest, PastIsReadWithThePresentRights) {
  EXPECT_EQ(ReadThePastAfterARevocation(), "503");
  EXPECT_EQ(WithPastBug("past-uses-old-rights", ReadThePastAfterARevocation), "1");
}

// The coordinator of a transaction dies once its prepares, which commit it, are on their way. A
// reader of other quads closes a later timestamp, at which the transaction's subject is then read.
std::string ReadAClosedTimestampWithAPreparedWrite() {
  SimCluster cluster(1, 3, {}, 0, ThreeShards);
  EXPECT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(30));
  PastClient client(&cluster);
  const std::string first = SubjectOfShard(cluster, 1), second = SubjectOfShard(cluster, 2);
  const std::string other = SubjectOfShard(cluster, 1, /*from=*/1000);
  const auto prepared_shards = [&] {
    int count = 0;
    for (const size_t position : {1, 2}) {
      Shard& shard = cluster.node(cluster.shard_leader(position))->shards()[position];
      count += shard.state().transactions().has_prepared() ? 1 : 0;
    }
    return count;
  };
  const std::string both = StrCat("INSERT DATA { ", first, " a 1 . ", second, " a 1 }");
  cluster.Send(kPastReader, SimCluster::UpdateRequest(both), [](const auto&) {});
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return prepared_shards() > 0; }, seconds(1)));
  cluster.process(kPastReader).Crash();
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return prepared_shards() == 2; }, seconds(1)));
  const uint64_t closed = PastClient::TimestampOf(
      client.Query(kPastWriter, StrCat("ASK { ", other, " ?p ?o }"), "after=1"));
  EXPECT_EQ(prepared_shards(), 2);
  return client.Objects(kPastWriter, StrCat("at=", closed), first + " ?p ?o");
}

TEST(PastMutantTest, ClosedTimestampStillWaitsForPreparedWrites) {
  EXPECT_EQ(ReadAClosedTimestampWithAPreparedWrite(), "1");
  EXPECT_EQ(WithPastBug("complete-despite-prepared", ReadAClosedTimestampWithAPreparedWrite), "");
}

}  // namespace
}  // namespace quadraft::node
