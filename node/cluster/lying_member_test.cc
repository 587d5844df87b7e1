// One member of three lies. Each test is a row of docs/testing/lying-members.md, and shows either
// how the lie is noticed or the harm that it does unnoticed.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "core/alerts/standard_rules.h"
#include "core/proto/raft.pb.h"
#include "node/alerts/config.h"
#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

constexpr char kHonestWrite[] = "INSERT DATA { <urn:s> <urn:p> 'honest' }";
constexpr char kReadBack[] = "SELECT ?o { <urn:s> <urn:p> ?o }";

void ForgeText(std::string* bytes) {
  if (const size_t at = bytes->find("honest"); at != std::string::npos)
    bytes->replace(at, 6, "forged");
}

class LyingMemberTest : public testing::Test {
 protected:
  LyingMemberTest()
      : cluster_({.nodes = 3, .shards = 1, .replicas = 0}, WithStandardRules),
        leader_(*cluster_.leader()),
        liar_(leader_.value() % 3 + 1),
        third_(liar_.value() % 3 + 1) {}

  static void WithStandardRules(NodeId /*id*/, NodeOptions* options) {
    const auto config = std::make_shared<alerts::Config>();
    EXPECT_TRUE(config->AddRules(alerts::StandardRules("")).ok());
    options->alerts = config;
  }

  // From now on `forge` changes each Raft message from one node to another.
  void Forge(NodeId from, NodeId to, const std::function<void(proto::RaftMessage*)>& forge) {
    cluster_.process(from).SetForger(
        [to, forge](NodeId receiver, Channel channel, std::string* bytes) {
          proto::RaftBatch batch;
          if (receiver != to || channel != Channel::kRaft || !batch.ParseFromString(*bytes))
            return true;
          for (proto::RaftMessage& message : *batch.mutable_messages()) forge(&message);
          *bytes = batch.SerializeAsString();
          return true;
        });
  }

  bool DigestsAlertFires() {
    cluster_.Run(seconds(150));
    const nlohmann::json page = cluster_.Page(third_, "/alerts");
    return page["alerts"].dump().find("DigestsDiffer") != std::string::npos;
  }

  OperationsCluster cluster_;
  const NodeId leader_, liar_, third_;
};

TEST_F(LyingMemberTest, GarbageIsCountedAndDropped) {
  cluster_.process(liar_).SetForger([](NodeId, Channel, std::string* bytes) {
    bytes->assign(bytes->size(), '\xff');
    return true;
  });
  EXPECT_EQ(cluster_.Update(leader_, kHonestWrite)->status, 200);
  EXPECT_EQ(cluster_.Select(third_, kReadBack), "honest\n");
  EXPECT_GT(cluster_.Metric(leader_, "quadraft_peer_batches_invalid_total"), 0);
  EXPECT_EQ(cluster_.fatal_errors(), 0);
}

TEST_F(LyingMemberTest, AnAcknowledgementBeyondTheLogIsCountedAndDropped) {
  Forge(liar_, leader_, [](proto::RaftMessage* message) {
    if (message->has_append_reply()) message->mutable_append_reply()->set_index(1'000'000);
  });
  EXPECT_EQ(cluster_.Update(leader_, kHonestWrite)->status, 200);
  cluster_.Run(seconds(1));
  EXPECT_GT(cluster_.Metric(leader_, "quadraft_raft_messages_invalid_total"), 0);
  EXPECT_EQ(cluster_.fatal_errors(), 0);
}

TEST_F(LyingMemberTest, ASecondLeaderOfTheSameTermStopsTheTrueOne) {
  Forge(liar_, leader_, [](proto::RaftMessage* message) { message->mutable_heartbeat(); });
  cluster_.Update(leader_, kHonestWrite).IgnoreError();
  cluster_.Run(seconds(5));
  EXPECT_EQ(cluster_.fatal_errors(), 1);
  EXPECT_EQ(cluster_.node(leader_), nullptr);
  EXPECT_EQ(cluster_.Update(third_, kHonestWrite)->status, 200);
}

TEST_F(LyingMemberTest, AnInventedTermDeposesTheLeaderAndLosesNothing) {
  EXPECT_EQ(cluster_.Update(leader_, kHonestWrite)->status, 200);
  Forge(liar_, leader_,
        [](proto::RaftMessage* message) { message->set_term(message->term() + 9); });
  cluster_.Update(leader_, "INSERT DATA { <urn:other> <urn:p> 1 }").IgnoreError();
  cluster_.Run(seconds(5));
  EXPECT_GT(cluster_.Metric(leader_, "quadraft_raft_step_downs_total"), 0);
  cluster_.process(liar_).SetForger(nullptr);
  EXPECT_EQ(cluster_.Select(third_, kReadBack), "honest\n");
}

TEST_F(LyingMemberTest, ALeaderThatTellsOneFollowerOtherDataRaisesAnAlert) {
  Forge(leader_, third_, [](proto::RaftMessage* message) {
    if (!message->has_append()) return;
    for (proto::RaftEntry& entry : *message->mutable_append()->mutable_entries())
      ForgeText(entry.mutable_payload());
  });
  EXPECT_EQ(cluster_.Update(leader_, kHonestWrite)->status, 200);
  EXPECT_EQ(cluster_.Select(third_, kReadBack), "forged\n");
  EXPECT_TRUE(DigestsAlertFires());
}

TEST_F(LyingMemberTest, ANodeThatAltersItsClientsUpdateIsNotNoticed) {
  cluster_.process(liar_).SetForger([](NodeId, Channel, std::string* bytes) {
    ForgeText(bytes);
    return true;
  });
  EXPECT_EQ(cluster_.Update(liar_, kHonestWrite)->status, 200);
  EXPECT_EQ(cluster_.Select(third_, kReadBack), "forged\n");
  EXPECT_FALSE(DigestsAlertFires());
}

TEST_F(LyingMemberTest, AFalseAcknowledgementLosesAWriteUnnoticed) {
  // No follower gets the entry, but the liar says that it has all that the leader has.
  cluster_.world().network().Cut(leader_, third_);
  Forge(leader_, liar_, [](proto::RaftMessage* message) {
    if (message->has_append()) message->mutable_append()->clear_entries();
  });
  Forge(liar_, leader_, [this](proto::RaftMessage* message) {
    if (!message->has_append_reply()) return;
    message->mutable_append_reply()->Clear();
    message->mutable_append_reply()->set_index(
        cluster_.node(leader_)->replicas().status(kSystemGroup).last.value());
  });
  EXPECT_EQ(cluster_.Update(leader_, kHonestWrite)->status, 200);
  cluster_.process(liar_).SetForger(nullptr);
  cluster_.process(leader_).Crash();
  cluster_.Run(seconds(5));
  EXPECT_EQ(cluster_.Select(third_, kReadBack), "");
}

}  // namespace
}  // namespace quadraft::node
