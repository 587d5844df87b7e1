// Groups of one node beside each other: one with much to do, or a peer that takes nothing, holds up none of the others.
#include <algorithm>

#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

struct Fairness : testing::Test {
  void Make(int groups, uint64_t seed, const Options& options) {
    count = groups;
    cluster = std::make_unique<TestCluster>(3, seed, options, groups);
    ASSERT_TRUE(cluster->world.RunUntilTrue([this] { return AllLed(); }, seconds(20)));
  }
  int LeaderOf(int group) {
    for (int i = 1; i <= 3; ++i) {
      if (cluster->up(i) && cluster->host(i).raft(GroupId(group)).role() == raft::Role::kLeader) return i;
    }
    return 0;
  }
  bool AllLed() {
    for (int group = 1; group <= count; ++group) {
      if (LeaderOf(group) == 0) return false;
    }
    return true;
  }
  void Propose(int group, std::string payload, uint64_t* done) {
    const int leader = LeaderOf(group);
    if (leader == 0) return;
    cluster->host(leader).Propose(GroupId(group), std::move(payload),
                                  [done](const StatusOr<ProposalResult>& result) { *done += result.ok(); });
  }
  uint64_t Campaigns() {
    uint64_t sum = 0;
    for (int i = 1; i <= 3; ++i) {
      for (int group = 1; cluster->up(i) && group <= count; ++group)
        sum += cluster->host(i).raft(GroupId(group)).counters().campaigns;
    }
    return sum;
  }
  std::unique_ptr<TestCluster> cluster;
  int count = 0;
};

TEST_F(Fairness, ARestartedNodeShortensALongLogWithoutFurtherWrites) {
  Make(2, 1, Options());
  uint64_t written = 0;
  Propose(1, "a line", &written);
  cluster->world.RunFor(seconds(3));
  ASSERT_EQ(written, 1u);
  int idle = 1;
  while (idle == LeaderOf(1) || idle == LeaderOf(2)) ++idle;
  cluster->process(idle).Crash(sim::CrashKind::kKill);
  cluster->images[idle - 1].pins = {.bytes = 3 * Options().log_bytes_max,
                                    .groups = {{GroupId(1), LogIndex(1)}}};
  cluster->Restart(idle);
  cluster->world.RunFor(seconds(3));
  const raft::Log& log = cluster->host(idle).raft(GroupId(1)).log();
  EXPECT_EQ(log.snapshot_index(), log.last_index());
}

TEST_F(Fairness, AHugeBacklogOfOneGroupLeavesAThousandOthersQuick) {
  Options options;
  options.placement_interval = Duration(0);
  Make(1001, 1, options);
  const uint64_t campaigns = Campaigns();
  uint64_t heavy = 0, light = 0;
  for (int i = 0; i < 6000; ++i) Propose(1, std::string(10'000, 'x'), &heavy);
  for (int group = 2; group <= count; ++group) Propose(group, "a line", &light);
  ASSERT_TRUE(cluster->world.RunUntilTrue([&] { return light == 1000; }, milliseconds(50)))
      << light << " of 1000, and " << heavy << " of the backlog";
  EXPECT_LT(heavy, 6000u) << "there was no backlog";
  ASSERT_TRUE(cluster->world.RunUntilTrue([&] { return heavy == 6000; }, seconds(20))) << heavy;
  EXPECT_EQ(Campaigns(), campaigns);
}

// A node that comes back has something to apply in each of its groups. Between two moments at which it can say that it
// lives there is a bounded amount of that, and no group waits for ever.
TEST_F(Fairness, ATurnAppliesABoundedAmountOfAllGroupsTogether) {
  constexpr size_t kBytes = 10'000;
  Options options;
  options.placement_interval = Duration(0);
  Make(60, 2, options);
  const int behind = LeaderOf(1) == 1 ? 2 : 1;
  cluster->process(behind).Crash();
  ASSERT_TRUE(cluster->world.RunUntilTrue([this] { return AllLed(); }, seconds(20)));
  uint64_t done = 0;
  for (int i = 0; i < 40; ++i) {
    for (int group = 1; group <= count; ++group) Propose(group, std::string(kBytes, 'x'), &done);
    cluster->world.RunFor(milliseconds(5));
  }
  ASSERT_TRUE(cluster->world.RunUntilTrue([&] { return done == 40u * 60; }, seconds(10)));
  cluster->Restart(behind);
  uint64_t before = 0, most = 0;
  cluster->world.AddHook([&, this](const sim::EventRecord&) {
    if (!cluster->up(behind)) return;
    uint64_t applied = 0;
    for (int group = 1; group <= count; ++group) applied += cluster->machine(behind, group).lines().size();
    most = std::max(most, applied - std::min(applied, before));
    before = applied;
  });
  ASSERT_TRUE(cluster->world.RunUntilTrue([&] { return before == 40u * 60; }, seconds(20))) << before;
  EXPECT_LE(most * kBytes, options.turn_apply_bytes_max + options.apply_bytes_max);
  EXPECT_GT(most, 1u);
}

TEST_F(Fairness, APeerThatTakesNothingHoldsUpNobody) {
  Options options;
  options.placement_interval = Duration(0);
  options.retained_entries_max = 200;
  Make(100, 3, options);
  for (int other = 1; other <= 2; ++other) cluster->world.network().Cut(NodeId(other), NodeId(3));
  cluster->world.RunFor(seconds(5));  // Where it led, others do now.
  ASSERT_TRUE(AllLed());
  const uint64_t sent = cluster->world.network().counters().sent;
  for (int i = 0; i < 500; ++i) {
    uint64_t done = 0;
    int asked = 0;
    for (int group = 1 + i % 10; group <= count; group += 10, ++asked) Propose(group, "a line", &done);
    ASSERT_TRUE(cluster->world.RunUntilTrue([&] { return done == static_cast<uint64_t>(asked); }, milliseconds(100)))
        << "round " << i << ": " << done << " of " << asked;
  }
  EXPECT_LT(cluster->world.network().counters().sent - sent, 100'000u);
  for (int group = 1; group <= count; ++group) {
    const int leader = LeaderOf(group);
    EXPECT_LE(cluster->host(leader).status(GroupId(group)).retained_entries, 400u);
  }
  for (int other = 1; other <= 2; ++other) cluster->world.network().Heal(NodeId(other), NodeId(3));
  EXPECT_TRUE(cluster->world.RunUntilTrue(
      [this] {
        for (int group = 1; group <= count; ++group) {
          if (cluster->machine(3, group).lines() != cluster->machine(1, group).lines()) return false;
        }
        return true;
      },
      seconds(30)));
}

}  // namespace
}  // namespace quadraft::replica
