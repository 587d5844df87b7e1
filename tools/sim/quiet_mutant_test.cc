// Directed tests for the planted bugs of quiet marks (docs/adr/0062-quiet-marks.md) that clients
// notice only in rare schedules. Each runs one schedule without its bug and with it.
#include <gtest/gtest.h>

#include <string>

#include "core/base/mutant.h"
#include "node/testing/elastic_cluster.h"
#include "node/txn/quiet_marks.h"

namespace quadraft::node {
namespace {

// A leader declares after a shorter pause, and the oracle has accepted by the end of this one.
constexpr Duration kQuietPause = milliseconds(300);

// `schedule` returns how often a read has missed an acknowledged write, or could have.
void ExpectKilledBy(const std::string& bug, int (*schedule)()) {
  EXPECT_EQ(schedule(), 0);
  SetActiveMutants({bug});
  EXPECT_GT(schedule(), 0);
  SetActiveMutants({});
}

class QuietShard {
 public:
  QuietShard() {
    EXPECT_TRUE(cluster.WaitUntilSettled());
    cluster.world().RunFor(seconds(30));
    while (follower == cluster.leader() || follower == cluster.shard_leader(0))
      follower = NodeId(follower.value() + 1);
  }

  http::Request NextInsertion() {
    return SimCluster::UpdateRequest(StrCat("INSERT DATA { <urn:s> <urn:p> ", ++written_, " }"));
  }
  void Insert(NodeId node) { EXPECT_EQ(cluster.Call(node, NextInsertion())->status, 200); }
  bool MissesWrite(NodeId node) {
    const std::string count = cluster.Select(node, kCount);
    EXPECT_EQ(count.find(' '), std::string::npos) << count;
    return count != StrCat(written_, "\n");
  }

  static constexpr char kCount[] = "SELECT (COUNT(*) AS ?n) { <urn:s> <urn:p> ?o }";
  ElasticCluster cluster{/*seed=*/1, {.nodes = 3, .shards = 1}, [](NodeId, NodeOptions* options) {
                           options->detours = false;
                         }};
  // It leads neither the shard nor the system group.
  NodeId follower{1};

 private:
  int written_ = 0;
};

// The first read after a pause makes the leader declare. The delays move it across a write.
int ReadWhileAWriteAwaitsItsTimestamp() {
  QuietShard shard;
  SimCluster& cluster = shard.cluster;
  const auto ignore = [](const StatusOr<http::Response>&) {};
  int missed = 0;
  for (Duration delay{0}; delay < milliseconds(2); delay += microseconds(50)) {
    shard.Insert(shard.follower);
    cluster.world().RunFor(2 * kQuietPause);
    cluster.Send(shard.follower, SimCluster::QueryRequest(QuietShard::kCount, "", "text/csv"),
                 ignore);
    cluster.world().RunFor(delay);
    cluster.Send(shard.cluster.shard_leader(0), shard.NextInsertion(), ignore);
    cluster.world().RunFor(kQuietPause);
    // The follower has applied the write by now, but a replica that lags would stop at the mark.
    EXPECT_FALSE(shard.MissesWrite(shard.follower));
    Node& node = *cluster.node(shard.follower);
    const LogIndex mark = node.transactions()->QuietIndex(node.shards()[0].group(), Timestamp(1));
    missed += mark != LogIndex() && mark < node.shards()[0].state().applied_index() ? 1 : 0;
  }
  return missed;
}

TEST(QuietMutantTest, LeaderDoesNotDeclareWhileAWriteIsLatched) {
  ExpectKilledBy("quiet-with-proposal", ReadWhileAWriteAwaitsItsTimestamp);
}

// A follower misses the news of a split, and asks for a timestamp before the next heartbeat.
int ReadARetiredGroup() {
  QuietShard shard;
  ElasticCluster& cluster = shard.cluster;
  const NodeId decider = cluster.leader().value_or(NodeId());
  shard.Insert(decider);
  cluster.world().RunFor(kQuietPause);
  EXPECT_FALSE(shard.MissesWrite(shard.follower));
  cluster.world().RunFor(kQuietPause);
  EXPECT_EQ(cluster.Split(decider, cluster.directory().shards.front().id).status, 200);
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return cluster.directory().shards.size() == 2; },
                                           seconds(20)));
  cluster.world().network().Cut(decider, shard.follower);
  shard.Insert(decider);
  cluster.world().network().Heal(decider, shard.follower);
  EXPECT_EQ(cluster.node(shard.follower)->shards().size(), 1u);
  return shard.MissesWrite(shard.follower) ? 1 : 0;
}

TEST(QuietMutantTest, SplitDropsTheMarkOfItsSource) {
  ExpectKilledBy("quiet-survives-cut", ReadARetiredGroup);
}

// A timestamp that came without marks may follow a grant that has cleared this one.
int AskForALaterTimestamp() {
  constexpr GroupId kGroup{7};
  QuietTable table;
  table.Apply({.as_of = Timestamp(10), .rows = {{kGroup, LogIndex(5)}}});
  return table.IndexFor(kGroup, Timestamp(11)) == LogIndex() ? 0 : 1;
}

TEST(QuietMutantTest, TableServesNoLaterTimestamp) {
  ExpectKilledBy("marks-serve-newer-timestamp", AskForALaterTimestamp);
}

}  // namespace
}  // namespace quadraft::node
