// Compaction, and snapshots to followers that the log no longer reaches.
#include "core/base/crc32c.h"
#include "core/replica/codec.h"
#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

Options SmallLog() {
  Options options;
  options.retained_entries_max = 100;
  options.snapshot_chunk_bytes = 200;
  return options;
}

// `count` proposals, in steps, all to be acknowledged.
void Write(TestCluster& cluster, int count) {
  int done = 0;
  for (int i = 0; i < count; ++i) {
    const int leader = cluster.WaitForLeader();
    cluster.host(leader).Propose(kGroup, StrCat("line ", i),
                                 [&](StatusOr<ProposalResult> result) { done += result.ok(); });
    if (i % 10 == 9) cluster.world.RunFor(milliseconds(5));
  }
  EXPECT_TRUE(cluster.world.RunUntilTrue([&] { return done == count; }, seconds(5)))
      << done << " of " << count;
}

TEST(ReplicaSnapshot, TheLogStaysBounded) {
  TestCluster cluster(3, 1, SmallLog());
  Write(cluster, 2000);
  ASSERT_TRUE(cluster.Converge());
  for (int i = 1; i <= 3; ++i) {
    const GroupStatus status = cluster.host(i).status(kGroup);
    EXPECT_LE(status.retained_entries, 200u);
    EXPECT_GT(status.counters.compactions, 5u);
    EXPECT_LE(cluster.images[i - 1].log[kGroup].entries.size(), 220u);
  }
  // And the state comes back after a crash of all.
  for (int i = 1; i <= 3; ++i) cluster.process(i).Crash();
  for (int i = 1; i <= 3; ++i) cluster.Restart(i);
  ASSERT_TRUE(cluster.Converge());
  EXPECT_EQ(cluster.machine(1).lines().size(), 2000u);
}

TEST(ReplicaSnapshot, ALaggingFollowerGetsASnapshot) {
  TestCluster cluster(3, 2, SmallLog());
  cluster.WaitForLeader();
  const int follower = cluster.Follower();
  cluster.process(follower).Crash();
  Write(cluster, 1000);
  cluster.Restart(follower);
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  EXPECT_EQ(cluster.machine(follower).lines().size(), 1000u);
  EXPECT_EQ(cluster.host(follower).counters().snapshots_installed, 1u);
  cluster.world.RunFor(milliseconds(10));  // The leader hears of it.
  EXPECT_EQ(cluster.host(cluster.leader()).counters().snapshots_sent, 1u);
  // What was installed is durable.
  cluster.process(follower).Crash();
  cluster.Restart(follower);
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  EXPECT_EQ(cluster.host(follower).counters().snapshots_installed, 0u);
}

// Another one has sent it nearly all, and is gone for good. Who leads now has all of that in its log, and does not know that it
// is committed: for that it needs the very follower that waits for a snapshot.
TEST(ReplicaSnapshot, AFollowerWithPartsOfALaterStateIsNotWaitedForForEver) {
  TestCluster cluster(3, 7, SmallLog());
  const int first = cluster.WaitForLeader(), follower = cluster.Follower(), next = 6 - first - follower;
  const auto has_all = [&](int node) {
    return cluster.up(node) && cluster.machine(node).lines().size() == 1050;
  };
  cluster.process(follower).Crash();
  Write(cluster, 1050);
  ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return has_all(next); }, seconds(5)));
  cluster.images[follower - 1].staged[kGroup] = cluster.machine(next).lines();
  cluster.process(first).Crash();
  cluster.process(next).Crash();
  ASSERT_LT(cluster.images[next - 1].states[kGroup].lines.size(), 1050u);
  cluster.Restart(next);
  cluster.Restart(follower);
  EXPECT_TRUE(cluster.world.RunUntilTrue([&] { return has_all(follower) && has_all(next); }, seconds(10)));
}

TEST(ReplicaSnapshot, SurvivesLossReorderingAndDuplication) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    TestCluster cluster(3, seed, SmallLog());
    cluster.WaitForLeader();
    const int follower = cluster.Follower();
    cluster.process(follower).Crash();
    Write(cluster, 1000);
    cluster.world.network().AddConditions(
        {.jitter = milliseconds(5), .loss_ppm = 100'000, .duplicate_ppm = 50'000});
    cluster.Restart(follower);
    ASSERT_TRUE(cluster.Converge(seconds(60)));
    EXPECT_GE(cluster.host(follower).counters().snapshots_installed, 1u);
  }
}

TEST(ReplicaSnapshot, SurvivesCrashesOfBothEnds) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    Options options = SmallLog();
    options.snapshot_bytes_per_second_max = 100'000;  // About 100 ms for the whole.
    TestCluster cluster(3, seed, options);
    cluster.WaitForLeader();
    const int follower = cluster.Follower();
    cluster.process(follower).Crash();
    Write(cluster, 1000);
    cluster.Restart(follower);
    Random random(seed, "crashes");
    for (int round = 0; round < 5; ++round) {
      cluster.world.RunFor(milliseconds(random.Between(50, 700)));
      const int victim = random.OneIn(2) ? follower : cluster.leader();
      if (victim == 0 || !cluster.up(victim)) continue;
      cluster.process(victim).Crash();
      cluster.world.RunFor(milliseconds(random.Between(1, 100)));
      cluster.Restart(victim);
    }
    ASSERT_TRUE(cluster.Converge(seconds(60)));
    EXPECT_EQ(cluster.machine(follower).lines().size(), 1000u);
  }
}

TEST(ReplicaSnapshot, AStreamThatGoesSilentIsForgotten) {
  Options options = SmallLog();
  options.snapshot_bytes_per_second_max = 1000;
  options.snapshot_idle_timeout = seconds(2);
  TestCluster cluster(3, 4, options);
  cluster.WaitForLeader();
  const int follower = cluster.Follower();
  cluster.process(follower).Crash();
  Write(cluster, 1000);
  cluster.Restart(follower);
  cluster.world.RunFor(seconds(1));
  cluster.CutOff(follower, true);
  const uint64_t events = cluster.world.events();
  cluster.world.RunFor(seconds(10));
  EXPECT_LT(cluster.world.events() - events, 10'000u) << "a timer spins";
  cluster.CutOff(follower, false);
  ASSERT_TRUE(cluster.Converge(seconds(60)));
}

TEST(ReplicaSnapshot, ProgressShowsAtBothEnds) {
  Options options = SmallLog();
  options.snapshot_bytes_per_second_max = 10'000;  // About a second for the whole.
  TestCluster cluster(3, 7, options);
  cluster.WaitForLeader();
  const int follower = cluster.Follower();
  cluster.process(follower).Crash();
  Write(cluster, 1000);
  cluster.Restart(follower);
  uint64_t sent = 0, received = 0;
  int steps = 0;
  const auto look = [&] {
    if (!cluster.up(follower) || cluster.leader() == 0) return false;
    const GroupStatus in = cluster.host(follower).status(kGroup);
    const GroupStatus out = cluster.host(cluster.leader()).status(kGroup);
    if (in.snapshot_receiving && in.snapshot_received_bytes > received) ++steps;
    EXPECT_EQ(in.snapshot_receiving || in.snapshot_received_bytes == 0, true);
    EXPECT_LE(out.snapshot_sent_bytes, std::max(received, in.snapshot_received_bytes));
    received = std::max(received, in.snapshot_received_bytes);
    sent = std::max(sent, out.snapshot_sent_bytes);
    return cluster.host(follower).counters().snapshots_installed > 0;
  };
  for (int i = 0; i < 1000 && !look(); ++i) cluster.world.RunFor(milliseconds(20));
  EXPECT_GT(steps, 10);
  EXPECT_GT(sent, received / 2);
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  cluster.world.RunFor(milliseconds(10));
  EXPECT_FALSE(cluster.host(follower).status(kGroup).snapshot_receiving);
  EXPECT_EQ(cluster.host(cluster.leader()).status(kGroup).snapshots_sending, 0u);
}

TEST(ReplicaSnapshot, RecoversBetweenInstallAndMark) {
  TestCluster cluster(3, 3, SmallLog());
  cluster.WaitForLeader();
  const int follower = cluster.Follower();
  cluster.process(follower).Crash();
  const RecoveredGroup old_log = cluster.images[follower - 1].log[kGroup];
  Write(cluster, 1000);
  cluster.Restart(follower);
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  cluster.process(follower).Crash();
  // As if the crash had come after the state was replaced and before the log heard of it.
  cluster.images[follower - 1].log[kGroup] = old_log;
  cluster.Restart(follower);
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  EXPECT_EQ(cluster.machine(follower).lines().size(), 1000u);
}

// Half of a snapshot is there when its sender dies, or its receiver.
TEST(ReplicaSnapshot, WhatWasTransferredIsNotSentAgain) {
  for (const bool sender_dies : {true, false}) {
    SCOPED_TRACE(sender_dies);
    Options options = SmallLog();
    options.snapshot_bytes_per_second_max = 20'000;  // Half a second for the whole.
    TestCluster cluster(3, 8, options);
    cluster.WaitForLeader();
    const int follower = cluster.Follower();
    cluster.process(follower).Crash();
    Write(cluster, 1000);
    uint64_t whole = 0;
    for (const std::string& line : cluster.machine(cluster.leader()).lines()) whole += line.size() + 1;
    const uint64_t& staged = cluster.images[follower - 1].staged_bytes;
    cluster.Restart(follower);
    ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return staged > whole / 2; }, seconds(5)));
    const int victim = sender_dies ? cluster.leader() : follower;
    cluster.process(victim).Crash();
    cluster.world.RunFor(milliseconds(200));
    cluster.Restart(victim);
    ASSERT_TRUE(cluster.Converge(seconds(20)));
    EXPECT_EQ(cluster.machine(follower).lines().size(), 1000u);
    EXPECT_LT(staged, whole + whole / 8);
  }
}

TEST(ReplicaSnapshot, FollowerThatCatchesUpByTheLogDropsAnUnfinishedSnapshot) {
  Options options = SmallLog();
  options.snapshot_bytes_per_second_max = 2'000;  // The whole snapshot would take five seconds.
  TestCluster cluster(3, 8, options);
  const int leader = cluster.WaitForLeader(), follower = cluster.Follower();
  const int keeps_log = 6 - leader - follower;
  cluster.options_of[keeps_log].retained_entries_max = 10'000;
  cluster.process(keeps_log).Crash();
  cluster.Restart(keeps_log);
  cluster.process(follower).Crash();
  Write(cluster, 1000);
  cluster.Restart(follower);
  const auto receives = [&] { return cluster.up(follower) && cluster.host(follower).status(kGroup).snapshot_receiving; };
  ASSERT_TRUE(cluster.world.RunUntilTrue(receives, seconds(5)));
  ASSERT_TRUE(cluster.host(leader).TransferLeadership(kGroup, NodeId(keeps_log)).ok());
  ASSERT_TRUE(cluster.Converge(seconds(5)));
  cluster.world.RunFor(seconds(1));
  EXPECT_EQ(cluster.host(follower).counters().snapshots_installed, 0u);
  EXPECT_FALSE(receives());
  EXPECT_TRUE(cluster.host(follower).status(kGroup).caught_up);
}

TEST(ReplicaSnapshot, OlderMembersSendAndGetWholeSnapshots) {
  for (const bool receiver_is_old : {true, false}) {
    SCOPED_TRACE(receiver_is_old);
    TestCluster cluster(3, 9, SmallLog());
    for (int i = 1; i <= 3; ++i) {
      if ((i == 3) == receiver_is_old) cluster.options_of[i].wire_version = kWireVersionSnapshotBase - 1;
      cluster.process(i).Crash();
      cluster.Restart(i);
    }
    cluster.WaitForLeader();
    if (cluster.leader() == 3) {
      ASSERT_TRUE(cluster.host(3).TransferLeadership(kGroup, NodeId{1}).ok());
      ASSERT_TRUE(cluster.world.RunUntilTrue([&] { return cluster.leader() == 1; }, seconds(5)));
    }
    Write(cluster, 300);
    ASSERT_TRUE(cluster.Converge());
    cluster.process(3).Crash();
    Write(cluster, 500);
    cluster.Restart(3);
    ASSERT_TRUE(cluster.Converge(seconds(10)));
    EXPECT_EQ(cluster.machine(3).lines().size(), 800u);
    uint64_t whole = 0;
    for (const std::string& line : cluster.machine(3).lines()) whole += line.size() + 1;
    EXPECT_EQ(cluster.images[2].staged_bytes, whole);
  }
}

class OneLargeItem : public SnapshotReader {
 public:
  LogIndex index() const override { return LogIndex{9}; }
  RaftTerm term() const override { return RaftTerm{1}; }
  raft::AppliedConfiguration configuration() const override { return {}; }
  StatusOr<std::string> NextChunk(size_t) override { return std::string(std::exchange(left_, 0), 'x'); }

 private:
  size_t left_ = 30u << 20;
};

TEST(ReplicaSnapshot, LargeChunkIsSentAgainOnlyAfterASlowLinkCouldHaveCarriedIt) {
  const Options options;
  const MonotonicTime start(seconds(1));
  SnapshotSender sender(LogIndex{9}, RaftTerm{1}, /*stream=*/1, options, start);
  sender.Start(std::make_unique<OneLargeItem>(), start);
  std::vector<int64_t> sent_in_second;
  for (MonotonicTime now = start; now < start + seconds(40); now += milliseconds(10)) {
    ASSERT_FALSE(sender.stalled(now));
    const auto chunk = sender.Next(now);
    ASSERT_TRUE(chunk.ok());
    if (chunk->has_value() && !(*chunk)->done) sent_in_second.push_back((now - start) / seconds(1));
  }
  EXPECT_EQ(sent_in_second, (std::vector<int64_t>{0, 30}));
}

class PacedItems : public OneLargeItem {
 public:
  StatusOr<std::string> NextChunk(size_t) override { return std::string("x"); }
  Duration Pause() override { return pause; }
  bool shortens_chunks() const override { return shortens; }

  Duration pause{0};
  bool shortens = false;
};

TEST(ReplicaSnapshot, SenderWaitsForItsReaderAndWidensTheWindowForShortChunks) {
  const Options options;
  MonotonicTime now(seconds(1));
  SnapshotSender sender(LogIndex{9}, RaftTerm{1}, /*stream=*/1, options, now);
  auto owned = std::make_unique<PacedItems>();
  PacedItems& reader = *owned;
  sender.Start(std::move(owned), now);
  const auto send_for_40_ms = [&] {
    size_t sent = 0;
    for (int i = 0; i < 40; ++i) sent += sender.Next(now += milliseconds(1))->has_value();
    return sent;
  };
  reader.pause = milliseconds(3);
  EXPECT_EQ(send_for_40_ms(), 0u);
  EXPECT_EQ(sender.next_deadline(), now + milliseconds(3));
  reader.pause = Duration(0);
  EXPECT_EQ(send_for_40_ms(), options.snapshot_window_chunks);
  reader.shortens = true;
  EXPECT_EQ(send_for_40_ms(), kEarlyChunksMax - options.snapshot_window_chunks);
}

// Asks for a pause of 3 ms after each chunk.
struct PacedWriter : SnapshotWriter {
  Status AddChunk(std::string_view chunk) override {
    staged += chunk;
    pause = milliseconds(3);
    return OkStatus();
  }
  Duration Pause() override { return std::exchange(pause, Duration(0)); }
  Status Commit() override { return OkStatus(); }

  std::string staged;
  Duration pause{0};
};

TEST(ReplicaSnapshot, ReceiverAcknowledgesOnlyWhatItsWriterHasTaken) {
  const auto chunk = [](uint64_t offset, const std::string& data) {
    return raft::SnapshotChunk{.offset = offset,
                               .done = data == "end",
                               .crc32c = Crc32c(data),
                               .data = std::make_shared<std::string>(data)};
  };
  const MonotonicTime now(seconds(1));
  auto owned = std::make_unique<PacedWriter>();
  const PacedWriter& writer = *owned;
  SnapshotReceiver receiver({.chunk = chunk(0, "one ")}, std::move(owned), now);
  for (const auto& next : {chunk(0, "one "), chunk(4, "two "), chunk(8, "end"), chunk(4, "two ")})
    EXPECT_FALSE(*receiver.Add(next, now));
  EXPECT_EQ(receiver.next_offset(), 4u);
  ASSERT_EQ(receiver.resumes_at(), now + milliseconds(3));

  EXPECT_FALSE(*receiver.Resume(receiver.resumes_at()));
  EXPECT_EQ(writer.staged, "one two ");
  EXPECT_TRUE(*receiver.Resume(receiver.resumes_at()));
  EXPECT_EQ(writer.staged, "one two end");
}

}  // namespace
}  // namespace quadraft::replica
