// Whole nodes cut their logs when they are idle, or when they are asked to.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>

#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kLongLogBytes = 32u << 10;
constexpr uint64_t kCutLogBytes = 4096;
constexpr Duration kIdleAfter = milliseconds(500);
constexpr Duration kAbsentPatience = seconds(6);

class LogCutTest : public testing::Test {
 protected:
  explicit LogCutTest(NodeId witness = {})
      : cluster_(/*seed=*/1, /*nodes=*/3, {}, 0, [witness](NodeId id, NodeOptions* options) {
          options->replica.idle_after = kIdleAfter;
          options->replica.idle_log_bytes_min = kLongLogBytes;
          options->replica.idle_written_bytes_max = 4096;
          options->replica.absent_member_patience = kAbsentPatience;
          options->replica.founding_witness = witness;
          options->witness = id == witness;
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
  }

  NodeId Leader() { return cluster_.leader().value_or(NodeId{}); }
  // Each update is too short to be compressed, and takes about a kilobyte of the log.
  void Write(NodeId at, int updates) {
    for (int i = 0; i < updates; ++i) {
      const std::string text =
          StrCat("INSERT DATA { <urn:s", written_++, "> <urn:p> '", std::string(800, 'x'), "' }");
      ASSERT_EQ(cluster_.Update(at, text)->status, 200);
    }
  }
  void Restart(NodeId id) {
    cluster_.process(id).Start();
    cluster_.world().RunFor(seconds(1));
  }
  uint64_t LogBytes(NodeId id) { return cluster_.node(id)->storage().log().size().bytes; }
  const replica::HostCounters& Counters(NodeId id) {
    return cluster_.node(id)->replicas().counters();
  }
  bool WaitUntilCut(NodeId id, Duration limit = 6 * kIdleAfter) {
    return cluster_.world().RunUntilTrue([&] { return LogBytes(id) < kCutLogBytes; }, limit);
  }
  bool WaitUntilHoldersCut(Duration limit = 6 * kIdleAfter) {
    return std::ranges::all_of(cluster_.holders(), [&](NodeId id) {
      return cluster_.node(id) == nullptr || WaitUntilCut(id, limit);
    });
  }
  void ExpectAllQuads(NodeId id) {
    EXPECT_EQ(cluster_.Select(id, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), StrCat(written_, "\n"));
  }
  Status CutLog(NodeId id) {
    std::optional<Status> result;
    cluster_.node(id)->replicas().CutLog(seconds(4),
                                         [&](Status status) { result = std::move(status); });
    cluster_.world().RunUntilTrue([&] { return result.has_value(); }, seconds(10));
    return result.value_or(Internal("no answer"));
  }

  SimCluster cluster_;
  int written_ = 0;
};

TEST_F(LogCutTest, AnIdleNodeCutsItsLogOnceAndThenRests) {
  Write(NodeId{1}, 50);
  for (const NodeId id : cluster_.all_nodes()) ASSERT_TRUE(WaitUntilCut(id)) << id;
  cluster_.world().RunFor(kIdleAfter);
  const NodeId holder = cluster_.holders().front();
  const uint64_t syncs = Counters(holder).syncs;
  cluster_.world().RunFor(4 * kIdleAfter);
  EXPECT_EQ(Counters(holder).syncs, syncs);
  for (const NodeId id : cluster_.all_nodes()) cluster_.process(id).Crash();
  for (const NodeId id : cluster_.all_nodes()) cluster_.process(id).Start();
  ASSERT_TRUE(cluster_.WaitForLeader());
  for (const NodeId id : cluster_.all_nodes()) {
    ExpectAllQuads(id);
    EXPECT_EQ(Counters(id).snapshots_installed, 0u);
  }
}

TEST_F(LogCutTest, ATrickleOfWritesCausesNoCut) {
  for (int i = 0; i < 4; ++i) {
    Write(NodeId{1}, 1);
    cluster_.world().RunFor(2 * kIdleAfter);
  }
  for (const NodeId id : cluster_.all_nodes())
    EXPECT_EQ(cluster_.node(id)->storage().log().stats().current_segment, 1u) << id;
}

TEST_F(LogCutTest, ALeaderKeepsWhatAnAbsentFollowerLacksForAWhile) {
  const NodeId absent = cluster_.follower_with_shards(), leader = Leader();
  cluster_.process(absent).Crash();
  cluster_.world().RunFor(seconds(1));
  Write(leader, 50);
  cluster_.world().RunFor(4 * kIdleAfter);
  Restart(absent);
  ASSERT_TRUE(WaitUntilHoldersCut());
  ExpectAllQuads(absent);
  EXPECT_EQ(Counters(absent).snapshots_installed, 0u);

  cluster_.process(absent).Crash();
  cluster_.world().RunFor(seconds(1));
  Write(leader, 50);
  ASSERT_TRUE(WaitUntilHoldersCut(2 * kAbsentPatience));
  Restart(absent);
  ExpectAllQuads(absent);
  EXPECT_GT(Counters(absent).snapshots_installed, 0u);
}

// Only the log of a classic cluster with one shard is archived.
TEST_F_IN(kOneShardVariant, LogCutTest, AnArchiveOfTheLogCanResumeAfterAPause) {
  const NodeId source = cluster_.follower();
  const http::Request archive{.method = "GET", .path = "/backup/log", .query = "from=1"};
  ASSERT_FALSE(cluster_.Call(source, archive, milliseconds(200)).ok()) << "the client gives up";
  Write(NodeId{1}, 50);
  ASSERT_TRUE(WaitUntilCut(Leader()));
  cluster_.world().RunFor(4 * kIdleAfter);
  EXPECT_EQ(cluster_.node(source)->replicas().status(kSystemGroup).snapshot, LogIndex{});
  EXPECT_EQ(CutLog(source), OkStatus());
  EXPECT_LT(LogBytes(source), kCutLogBytes);
}

TEST_F(LogCutTest, ARequestedCutDoesNotWaitForAnAbsentFollower) {
  const NodeId absent = cluster_.follower_with_shards(), leader = Leader();
  cluster_.process(absent).Crash();
  cluster_.world().RunFor(seconds(1));
  Write(leader, 10);
  const NodeId shard_leader = cluster_.shard_leader(0);
  EXPECT_EQ(CutLog(shard_leader), OkStatus());
  EXPECT_LT(LogBytes(shard_leader), kCutLogBytes);
  Restart(absent);
  ExpectAllQuads(absent);
}

TEST_F(LogCutTest, ARequestedCutFailsWhileAnEntryCannotCommit) {
  const NodeId leader = Leader();
  Write(leader, 1);
  // The node must learn of that commit, even if it only follows in the write's shard.
  cluster_.world().RunFor(2 * replica::ReplicaHost::kCommitDelayMax);
  for (const uint64_t id : {1, 2, 3}) {
    if (NodeId{id} != leader) cluster_.process(NodeId{id}).Crash();
  }
  replica::ReplicaHost& host = cluster_.node(leader)->replicas();
  host.Propose(kSystemGroup, "never committed", [](const StatusOr<replica::ProposalResult>&) {});
  cluster_.world().RunFor(milliseconds(10));
  const Status status = CutLog(leader);
  EXPECT_TRUE(absl::IsUnavailable(status));
  EXPECT_NE(Message(status).find("group 1 still needs entry"), std::string::npos) << status;
}

class WitnessLogCutTest : public LogCutTest {
 protected:
  WitnessLogCutTest() : LogCutTest(/*witness=*/NodeId{3}) {}
};

// An elastic cluster has no witnesses.
TEST_F_IN(kClassicVariants, WitnessLogCutTest, AWitnessCutsItsLogOnlyOnRequest) {
  Write(NodeId{1}, 50);
  ASSERT_TRUE(WaitUntilCut(NodeId{1}));
  cluster_.world().RunFor(4 * kIdleAfter);
  EXPECT_GT(LogBytes(NodeId{3}), kLongLogBytes);
  EXPECT_EQ(CutLog(NodeId{3}), OkStatus());
  EXPECT_LT(LogBytes(NodeId{3}), kCutLogBytes);
}

}  // namespace
}  // namespace quadraft::node
