// Long proposals go into the log in pieces and come out whole, or not at all.
#include <string>
#include <vector>

#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

Options InPiecesOf(size_t bytes) {
  Options options;
  options.piece_bytes = bytes;
  return options;
}

TEST(Pieces, ProposalsKeepTheirOrderWhateverTheirLength) {
  TestCluster cluster(3, 1, InPiecesOf(10));
  const int leader = cluster.WaitForLeader();
  std::vector<std::string> sent;
  int answered = 0;
  for (int i = 0; i < 60; ++i) {
    sent.push_back(StrCat(i, " ", std::string(static_cast<size_t>(i * 37 % 200), 'x')));
    cluster.host(leader).Propose(kGroup, sent.back(), [&, i](const StatusOr<ProposalResult>& result) {
      ASSERT_TRUE(result.ok()) << result.status();
      EXPECT_EQ(result->result, StrCat(i + 1, ":", sent[static_cast<size_t>(i)]));
      EXPECT_EQ(answered++, i);
    });
  }
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return answered == 60; }, seconds(10)));
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(cluster.Follower()).lines(), sent);
  EXPECT_GT(cluster.host(leader).last_index(kGroup), LogIndex{300});
}

TEST(Pieces, ALeaderThatDiesOnTheWayLeavesNothing) {
  TestCluster cluster(3, 2, InPiecesOf(10));
  const int leader = cluster.WaitForLeader(), other = cluster.Follower();
  ASSERT_TRUE(cluster.Write(leader, "before").ok());
  const LogIndex before = cluster.host(other).last_index(kGroup);
  cluster.host(leader).Propose(kGroup, std::string(200'000, 'x'), [](const StatusOr<ProposalResult>&) {});
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.host(other).last_index(kGroup) > before; }, seconds(5)));
  ASSERT_LT(cluster.host(leader).last_index(kGroup), LogIndex{19'000}) << "all of it was in the log";
  cluster.process(leader).Crash(sim::CrashKind::kKill);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.leader() != 0; }, seconds(10)));
  ASSERT_TRUE(cluster.Write(cluster.leader(), "after").ok());
  cluster.Restart(leader);
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(leader).lines(), (std::vector<std::string>{"before", "after"}));
}

TEST(Pieces, RestartsAndCompactionFindThemTogether) {
  TestCluster cluster(3, 3, InPiecesOf(10));
  std::vector<std::string> sent;
  for (int round = 0; round < 12; ++round) {
    const int leader = cluster.WaitForLeader();
    sent.push_back(StrCat(round, std::string(300, 'y')));
    ASSERT_TRUE(cluster.Write(leader, sent.back()).ok()) << round;
    const int other = cluster.Follower();
    if (round % 3 == 0) cluster.host(leader).CompactNow(kGroup, false).IgnoreError();
    // Stopped while it has some of the pieces, and brought up to date by the log or by a snapshot.
    sent.push_back(StrCat(round, std::string(400, 'z')));
    bool done = false;
    cluster.host(leader).Propose(kGroup, sent.back(), [&](const StatusOr<ProposalResult>& result) { done = result.ok(); });
    cluster.world.RunFor(milliseconds(round % 4));
    cluster.process(other).Crash(sim::CrashKind::kKill);
    ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return done; }, seconds(5))) << round;
    if (round % 2 == 0) cluster.host(leader).CompactNow(kGroup, false).IgnoreError();
    cluster.Restart(other);
    ASSERT_TRUE(cluster.Converge()) << round;
  }
  for (int node = 1; node <= 3; ++node) EXPECT_EQ(cluster.machine(node).lines(), sent);
}

TEST(Pieces, LeadershipThatIsHandedOverMeanwhile) {
  TestCluster cluster(3, 4, InPiecesOf(10));
  const int leader = cluster.WaitForLeader(), other = cluster.Follower();
  cluster.world.RunFor(milliseconds(300));
  Status result = Internal("no answer");
  const LogIndex before = cluster.host(leader).last_index(kGroup);
  cluster.host(leader).Propose(kGroup, std::string(3000, 'x'), [&](const StatusOr<ProposalResult>& value) { result = value.status(); });
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.host(leader).last_index(kGroup).value() > before.value() + 20; }, seconds(5)));
  ASSERT_TRUE(cluster.host(leader).TransferLeadership(kGroup, NodeId(other)).ok());
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return !absl::IsInternal(result); }, seconds(10)));
  EXPECT_TRUE(absl::IsUnavailable(result)) << result;
  ASSERT_TRUE(cluster.Write(cluster.WaitForLeader(), "after").ok());
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(leader).lines(), std::vector<std::string>{"after"});
}

// Its leader is cut off when the others have all of it, and hears of it in a snapshot: it cannot know, and must not say that nothing was done.
TEST(Pieces, WhatASnapshotMayHoldIsNotCalledUndone) {
  TestCluster cluster(3, 6, InPiecesOf(10));
  const int leader = cluster.WaitForLeader(), other = cluster.Follower();
  cluster.world.RunFor(milliseconds(300));
  const LogIndex all{cluster.host(leader).last_index(kGroup).value() + 99};
  Status result = Internal("no answer");
  cluster.host(leader).Propose(kGroup, std::string(1000, 'x'), [&](const StatusOr<ProposalResult>& value) { result = value.status(); });
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.host(other).last_index(kGroup) == all; }, seconds(5)));
  cluster.CutOff(leader, true);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.leader() != leader && cluster.host(leader).raft(kGroup).role() != raft::Role::kLeader; }, seconds(5)));
  ASSERT_TRUE(absl::IsInternal(result)) << result;
  ASSERT_TRUE(cluster.Write(cluster.leader(), "after").ok());
  ASSERT_TRUE(cluster.host(cluster.leader()).CompactNow(kGroup, false).ok());
  cluster.CutOff(leader, false);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return !absl::IsInternal(result); }, seconds(10)));
  EXPECT_TRUE(absl::IsDeadlineExceeded(result)) << result;
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(leader).lines(), (std::vector<std::string>{std::string(1000, 'x'), "after"}));
}

// docs/adr/0017-small-updates-pass.md
class Passing : public testing::Test {
 protected:
  explicit Passing(uint64_t seed = 7) : cluster_(3, seed, InPiecesOf(10)) {
    leader_ = cluster_.WaitForLeader();
    cluster_.world.RunFor(milliseconds(500));
  }
  void ProposeLong(const std::string& payload, Status* result) {
    cluster_.host(leader_).Propose(kGroup, payload, [result](const StatusOr<ProposalResult>& value) { *result = value.status(); },
                                   Place::kWhenReady);
  }
  bool WaitFor(std::function<bool()> condition) { return cluster_.world.RunUntilTrue(std::move(condition), seconds(10)); }

  TestCluster cluster_;
  int leader_;
  const std::string long_ = std::string(3000, 'x');
};

TEST_F(Passing, ShortOnesComeBeforeALongOneThatMayWait) {
  Status result = Internal("no answer");
  cluster_.machine(leader_).Hold(true);
  ProposeLong(long_, &result);
  std::vector<std::string> lines;
  while (absl::IsInternal(result)) {
    if (lines.size() == 10) cluster_.machine(leader_).Hold(false);
    lines.push_back(StrCat("short ", lines.size()));
    const Duration before = cluster_.world.now();
    ASSERT_TRUE(cluster_.Write(leader_, lines.back()).ok());
    EXPECT_LT(cluster_.world.now() - before, milliseconds(100));
    ASSERT_LT(lines.size(), 1000u);
  }
  ASSERT_TRUE(result.ok()) << result;
  EXPECT_GT(lines.size(), 10u);
  ASSERT_TRUE(cluster_.Converge());
  std::vector<std::string> held = cluster_.machine(cluster_.Follower()).lines();
  EXPECT_EQ(std::erase(held, long_), 1);
  EXPECT_EQ(held, lines);
}

TEST_F(Passing, ShortOnesPassOnceEveryVoterHasTheLogBeforeThePieces) {
  cluster_.machine(leader_).Hold(true);
  cluster_.host(leader_).Propose(kGroup, "unreplicated", [](const StatusOr<ProposalResult>&) {});
  Status result = Internal("no answer");
  ProposeLong(long_, &result);
  const LogIndex before = cluster_.host(leader_).last_index(kGroup);
  ASSERT_TRUE(WaitFor([&] { return cluster_.host(leader_).last_index(kGroup) > before; }));
  ASSERT_LT(cluster_.host(leader_).raft(kGroup).commit(), before);
  ASSERT_TRUE(cluster_.Write(leader_, "short").ok());
  cluster_.machine(leader_).Hold(false);
  ASSERT_TRUE(WaitFor([&] { return result.ok(); }));
  ASSERT_TRUE(cluster_.Converge());
  EXPECT_EQ(cluster_.machine(cluster_.Follower()).lines(),
            (std::vector<std::string>{"unreplicated", "short", long_}));
}

TEST_F(Passing, RestartsFindThePiecesBeforeWhatWasApplied) {
  for (int round = 0; round < 8; ++round) {
    leader_ = cluster_.WaitForLeader();
    cluster_.world.RunFor(milliseconds(500));
    Status result = Internal("no answer");
    cluster_.machine(leader_).Hold(true);
    ProposeLong(StrCat(round, long_), &result);
    const int other = cluster_.Follower();
    for (int i = 0; i <= round; ++i) ASSERT_TRUE(cluster_.Write(leader_, StrCat(round, "/", i)).ok());
    ASSERT_TRUE(absl::IsInternal(result)) << result;
    cluster_.host(other).CompactNow(kGroup, false).IgnoreError();
    cluster_.process(other).Crash(sim::CrashKind::kKill);
    cluster_.Restart(other);
    cluster_.machine(leader_).Hold(false);
    ASSERT_TRUE(WaitFor([&] { return !absl::IsInternal(result); })) << round;
    ASSERT_TRUE(result.ok()) << result;
    ASSERT_TRUE(cluster_.Converge()) << round;
    EXPECT_EQ(cluster_.machine(other).lines().size(), static_cast<size_t>((round + 1) * (round + 4) / 2));
  }
}

// `quadraft-sim run --scenario bank --seed 19`: the state was stored between the last two pieces, and the log began there.
TEST(Pieces, TheLogKeepsAllOfThemUntilTheLastIsStored) {
  Options options = InPiecesOf(10);
  options.retained_entries_max = 320;
  TestCluster cluster(3, 8, options);
  const int leader = cluster.WaitForLeader(), other = cluster.Follower();
  cluster.world.RunFor(milliseconds(500));
  ASSERT_TRUE(cluster.Write(leader, "before").ok());
  cluster.machine(leader).Hold(true);
  Status result = Internal("no answer");
  cluster.host(leader).Propose(kGroup, std::string(3000, 'x'), [&](const StatusOr<ProposalResult>& value) { result = value.status(); },
                               Place::kWhenReady);
  std::vector<std::string> lines = {"before"};
  const auto write = [&] {
    lines.push_back(StrCat("short ", lines.size()));
    ASSERT_TRUE(cluster.Write(leader, lines.back()).ok());
  };
  write();
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.host(leader).status(kGroup).applied.value() > 300; }, seconds(5)));
  write();
  ASSERT_TRUE(cluster.Converge());
  ASSERT_TRUE(cluster.host(other).CompactNow(kGroup, false).ok());
  cluster.machine(leader).Hold(false);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return !absl::IsInternal(result); }, seconds(5)));
  ASSERT_TRUE(result.ok()) << result;
  for (int i = 0; i < 40; ++i) write();
  ASSERT_TRUE(cluster.Converge());
  cluster.process(other).Crash(sim::CrashKind::kKill);
  cluster.Restart(other);
  ASSERT_TRUE(cluster.Converge());
  std::vector<std::string> held = cluster.machine(other).lines();
  EXPECT_EQ(std::erase(held, std::string(3000, 'x')), 1);
  EXPECT_EQ(held, lines);
}

// The same when a follower that lags has only some of them: the log may not begin where that one is.
TEST(Pieces, AFollowerThatHasSomeOfThemDoesNotPartThem) {
  Options options = InPiecesOf(10);
  options.raft.check_quorum_timeout_min = seconds(60);  // It counts as alive.
  options.raft.append_entries_max = 20;
  options.raft.inflight_messages_max = 1;
  TestCluster cluster(3, 8, options);
  const int leader = cluster.WaitForLeader();
  const int lags = leader == 3 ? 2 : 3;
  cluster.world.RunFor(milliseconds(500));
  ASSERT_TRUE(cluster.Write(leader, "before").ok());
  cluster.machine(leader).Hold(true);
  Status result = Internal("no answer");
  cluster.host(leader).Propose(kGroup, std::string(3000, 'x'), [&](const StatusOr<ProposalResult>& value) { result = value.status(); },
                               Place::kWhenReady);
  const auto applied = [&] { return cluster.host(leader).status(kGroup).applied.value(); };
  const auto match = [&] {
    for (const PeerStatus& peer : cluster.host(leader).status(kGroup).peers) {
      if (peer.node == NodeId(lags)) return peer.match.value();
    }
    return uint64_t{0};
  };
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return match() > 100; }, seconds(5)));
  ASSERT_LT(match(), 200u);
  cluster.CutOff(lags, true);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return applied() > 300; }, seconds(5)));
  ASSERT_TRUE(cluster.machine(leader).MakeDurable(LogIndex(applied())).ok());
  cluster.machine(leader).Hold(false);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return !absl::IsInternal(result); }, seconds(5)));
  ASSERT_TRUE(result.ok()) << result;
  const Status compacted = cluster.host(leader).CompactNow(kGroup, /*keep_for_followers=*/true);
  EXPECT_TRUE(compacted.ok()) << compacted;
  ASSERT_TRUE(cluster.Write(leader, "after").ok());  // With whose sync the log is cut.
  cluster.process(leader).Crash(sim::CrashKind::kKill);
  cluster.CutOff(lags, false);
  cluster.Restart(leader);
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(leader).lines(), (std::vector<std::string>{"before", std::string(3000, 'x'), "after"}));
}

TEST_F(Passing, ALeaderThatDiesBeforeThePlaceIsTakenLeavesNothing) {
  Status result = Internal("no answer");
  cluster_.machine(leader_).Hold(true);
  ProposeLong(long_, &result);
  const int other = cluster_.Follower();
  ASSERT_TRUE(cluster_.Write(leader_, "short").ok());
  ASSERT_TRUE(absl::IsInternal(result)) << result;
  cluster_.process(leader_).Crash(sim::CrashKind::kKill);
  ASSERT_TRUE(WaitFor([&] { return cluster_.leader() != 0 && cluster_.leader() != leader_; }));
  ASSERT_TRUE(cluster_.Write(cluster_.leader(), "after").ok());
  cluster_.Restart(leader_);
  ASSERT_TRUE(cluster_.Converge());
  EXPECT_EQ(cluster_.machine(other).lines(), (std::vector<std::string>{"short", "after"}));
  // And the next one finds no piece of it.
  leader_ = cluster_.leader();
  cluster_.world.RunFor(milliseconds(500));
  ProposeLong("next" + long_, &result);
  ASSERT_TRUE(WaitFor([&] { return result.ok(); }));
  EXPECT_EQ(cluster_.machine(leader_).lines().back(), "next" + long_);
}

// A snapshot between the pieces would leave its receiver without some.
TEST_F(Passing, WhoNeedsASnapshotGetsItAfterwards) {
  const int other = cluster_.Follower();
  cluster_.CutOff(other, true);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster_.Write(leader_, StrCat(i)).ok());
  ASSERT_TRUE(cluster_.host(leader_).CompactNow(kGroup, false).ok());
  Status result = Internal("no answer");
  ProposeLong(long_, &result);
  ASSERT_TRUE(cluster_.Write(leader_, "short").ok());
  cluster_.CutOff(other, false);
  ASSERT_TRUE(WaitFor([&] { return result.ok(); }));
  ASSERT_TRUE(cluster_.Converge());
  EXPECT_EQ(cluster_.machine(other).lines(), cluster_.machine(leader_).lines());
  EXPECT_EQ(cluster_.machine(other).lines().size(), 22u);
}

TEST(Pieces, NotForWhoDoesNotKnowThem) {
  TestCluster cluster(3, 5, InPiecesOf(10));
  cluster.options_of[3].wire_version = kWireVersionPieces - 1;
  cluster.process(3).Crash(sim::CrashKind::kKill);
  cluster.Restart(3);
  const int leader = cluster.WaitForLeader();
  cluster.world.RunFor(milliseconds(500));
  const LogIndex before = cluster.host(leader).last_index(kGroup);
  ASSERT_TRUE(cluster.Write(leader, std::string(3000, 'x')).ok());
  EXPECT_EQ(cluster.host(leader).last_index(kGroup), before.Next());
  EXPECT_TRUE(absl::IsInvalidArgument(cluster.Write(leader, std::string(kProposalBytesLimit + 1, 'x'))));
}

}  // namespace
}  // namespace quadraft::replica
