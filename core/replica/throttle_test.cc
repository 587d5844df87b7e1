// Tests the bandwidth limit by itself, and with the snapshot streams that it slows down.
#include "core/replica/throttle.h"

#include <cstdint>
#include <memory>
#include <string>

#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

TEST(ThrottleTest, SendersQueueBehindEachOtherAndIdleTimeEarnsNothing) {
  const MonotonicTime now{seconds(100)};
  Throttle throttle;
  EXPECT_EQ(throttle.Reserve(1'000'000, now), now);
  throttle.SetRate(1000);
  EXPECT_EQ(throttle.Reserve(2000, now), now + seconds(2));
  EXPECT_EQ(throttle.Reserve(1000, now + seconds(1)), now + seconds(3));
  EXPECT_EQ(throttle.Reserve(1000, now + seconds(60)), now + seconds(61));
  throttle.SetRate(1);
  EXPECT_EQ(throttle.Reserve(1, now + seconds(70)), now + seconds(71));
  EXPECT_GT(throttle.Reserve(UINT64_MAX, now + seconds(70)), now + seconds(3600));
}

TEST(ThrottleTest, AWaitingSenderNoticesAHigherRate) {
  const MonotonicTime now{seconds(100)};
  Throttle throttle;
  throttle.SetRate(1000);
  Pacer pacer(&throttle);
  pacer.Sent(1'000'000, now);
  EXPECT_EQ(pacer.next_check(), now + Pacer::kCheckInterval);
  throttle.SetRate(1'000'000);
  EXPECT_FALSE(pacer.MaySend(now + milliseconds(250)));
  EXPECT_TRUE(pacer.MaySend(now + milliseconds(1250)));
}

// Node 1 votes alone and holds 200 kB. Nodes 2 and 3 are learners that need a snapshot.
class ThrottledStreamTest : public testing::Test {
 protected:
  void Begin(uint64_t rate) {
    Options options;
    options.snapshots_from_followers = false;
    cluster_ = std::make_unique<TestCluster>(3, 1, options, 1, sim::WorldOptions{}, 1);
    ASSERT_EQ(cluster_->WaitForLeader(), 1);
    for (int i = 0; i < 200; ++i) ASSERT_TRUE(cluster_->Write(1, std::string(999, 'x')).ok());
    sender().throttle().SetRate(rate);
    for (const uint64_t node : {2, 3}) {
      const raft::NodeChange add{raft::ChangeKind::kAddLearner, NodeId(node)};
      ASSERT_TRUE(cluster_->Change(1, {.changes = {add}, .from_snapshot = true}).ok());
    }
  }
  ReplicaHost& sender() { return cluster_->host(1); }
  double Staged(int node) { return static_cast<double>(cluster_->images[node - 1].staged_bytes); }

  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(ThrottledStreamTest, StreamsShareTheRateAndFollowAChange) {
  Begin(16'000);
  cluster_->world.RunFor(seconds(10));
  // Chunks are a little larger than asked for. A resend would take from the same rate.
  EXPECT_NEAR(Staged(2), 80'000, 5000);
  EXPECT_NEAR(Staged(3), 80'000, 5000);
  sender().throttle().SetRate(0);
  EXPECT_TRUE(cluster_->Converge(seconds(1)));
  EXPECT_EQ(sender().counters().snapshots_abandoned, 0u);
}

TEST_F(ThrottledStreamTest, AWaitLongerThanAllTimeoutsEndsNoStream) {
  Begin(16'000);
  cluster_->world.RunFor(seconds(1));
  // A backup takes the next 100 seconds.
  sender().throttle().Reserve(1'600'000,
                              sender().status(kGroup).snapshots.at(0).since + seconds(1));
  cluster_->world.RunFor(seconds(90));
  EXPECT_LT(Staged(2), 20'000);
  EXPECT_TRUE(cluster_->host(2).status(kGroup).snapshot_receiving);
  EXPECT_TRUE(cluster_->Converge(seconds(60)));
  EXPECT_EQ(sender().counters().snapshots_abandoned, 0u);
}

TEST_F(ThrottledStreamTest, AStreamToADeadNodeIsStillGivenUp) {
  Begin(2000);
  cluster_->world.RunFor(seconds(2));
  cluster_->process(3).Crash();
  cluster_->world.RunFor(seconds(45));
  EXPECT_EQ(sender().counters().snapshots_abandoned, 1u);
}

struct LastBatch : Network {
  void SetAddress(NodeId, std::string_view) override {}
  void Send(NodeId, Channel, std::string payload) override { bytes = std::move(payload); }
  void OnMessage(Channel, MessageHandler) override {}
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view, AcceptHandler) override {
    return Unavailable("");
  }
  void Connect(std::string_view, ConnectHandler) override {}
  std::string bytes;
};

TEST(ChunkCompressionTest, NeedsThePeersVersionAndTheAllowedFormats) {
  const auto data = std::make_shared<const std::string>(5000, 'q');
  for (const uint32_t peer : {kWireVersionRecords, kWireVersionElastic}) {
    for (const uint32_t formats : {kWireVersionRecords, kWireVersionElastic}) {
      LastBatch network;
      Outbox outbox(kWireVersion, nullptr, [peer](NodeId) { return peer; });
      outbox.set_formats(formats);
      outbox.Add(kGroup, {.to = NodeId(2), .body = raft::SnapshotChunk{.data = data}});
      outbox.Flush(network);
      EXPECT_EQ(network.bytes.size() < 1000, std::min(peer, formats) == kWireVersionElastic);
      proto::RaftBatch scratch;
      uint32_t version = 0;
      std::string received;
      const auto receive = [&](GroupId, const raft::Message& message) {
        received = *std::get<raft::SnapshotChunk>(message.body).data;
      };
      EXPECT_TRUE(
          DecodeBatch(NodeId(1), NodeId(2), network.bytes, peer, &scratch, &version, receive).ok());
      EXPECT_EQ(received, *data);
    }
  }
}

TEST(OrderedChunkTest, ANodeThatIsHeldBackDropsItInsteadOfFollowingItsSender) {
  for (const raft::SnapshotChunk& chunk :
       {raft::SnapshotChunk{.leader = NodeId(3)}, raft::SnapshotChunk{.send_to = NodeId(3)}}) {
    LastBatch network;
    Outbox outbox;
    outbox.Add(kGroup, {.to = NodeId(2), .body = chunk});
    outbox.Flush(network);
    for (const uint32_t own : {kWireVersionSnapshotBase, kWireVersionSnapshotOrder}) {
      proto::RaftBatch scratch;
      uint32_t version = 0;
      bool received = false;
      const auto receive = [&](GroupId, const raft::Message&) { received = true; };
      DecodeBatch(NodeId(1), NodeId(2), network.bytes, own, &scratch, &version, receive)
          .IgnoreError();
      EXPECT_EQ(received, own == kWireVersionSnapshotOrder);
    }
  }
}

}  // namespace
}  // namespace quadraft::replica
