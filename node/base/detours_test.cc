#include "node/base/detours.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/proto/rpc.pb.h"
#include "node/base/detour_frame.h"
#include "node/base/rpc.h"
#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr NodeId kCaller{1}, kServer{2};
using RelayMap = std::map<NodeId, NodeId>;

class DetoursTest : public testing::Test {
 protected:
  struct Peer : sim::Program {
    Peer(Env& plain, NodeId self, DetoursTest& test)
        : env(plain, self,
              {.contains = [&test](NodeId node) { return test.members_.contains(node); },
               .list =
                   [&test] { return std::vector(test.members_.begin(), test.members_.end()); }}),
          rpc(test.older_.contains(self) ? plain : env, {}) {
      rpc.Handle(RpcMethod::kMutate,
                 [&test](NodeId from, std::string_view request, RpcEndpoint::Reply reply) {
                   ++test.done_[std::string(request)];
                   reply(StrCat("for node ", from));
                 });
    }
    DetourEnv env;
    RpcEndpoint rpc;
  };

  void Start(uint64_t nodes, const sim::WorldOptions& options = {}) {
    world_ = std::make_unique<sim::World>(/*seed=*/1, options);
    for (NodeId id{1}; id <= NodeId(nodes); id = id.Next()) {
      members_.insert(id);
      const auto start = [this, id](Env& env) { return std::make_unique<Peer>(env, id, *this); };
      world_->AddProcess(id, StrCat("node", id), start).Start();
    }
    world_->network().AddTap([this](NodeId, NodeId, Channel, std::string_view bytes) {
      frames_ += DecodeDetourFrame(bytes).has_value() ? 1 : 0;
    });
    world_->RunFor(seconds(2));
  }
  Peer& peer(NodeId node) { return *static_cast<Peer*>(world_->process(node).program()); }
  RelayMap RelaysOf(NodeId node) { return peer(node).env.network().Relays(); }
  void Break(NodeId a, NodeId b) {
    world_->network().Cut(a, b);
    world_->network().Cut(b, a);
  }

  // Makes ten calls a second for `time`, and returns true if the last one was answered.
  bool CallFor(Duration time, NodeId from = kCaller, NodeId to = kServer) {
    auto answered = std::make_shared<bool>(false);
    for (; time > Duration(0); time -= milliseconds(100)) {
      answered = std::make_shared<bool>(false);
      peer(from).rpc.Call(to, RpcMethod::kMutate, StrCat(++calls_), seconds(5),
                          [answered, from](const StatusOr<std::string>& answer) {
                            *answered = answer.value_or("") == StrCat("for node ", from);
                          });
      world_->RunFor(milliseconds(100));
    }
    return *answered;
  }

  std::set<NodeId> members_;
  // These nodes stand for an older program.
  std::set<NodeId> older_;
  std::map<std::string, int> done_;
  uint64_t calls_ = 0, frames_ = 0;
  std::unique_ptr<sim::World> world_;
};

TEST_F(DetoursTest, HealthyLinkCostsNoMessage) {
  Start(3);
  for (int turn = 0; turn < 3; ++turn) {
    EXPECT_TRUE(CallFor(seconds(1)));
    world_->RunFor(seconds(10));
    EXPECT_TRUE(CallFor(seconds(1), kServer, kCaller));
    world_->RunFor(seconds(10));
  }
  EXPECT_EQ(frames_, 0u);
}

TEST_F(DetoursTest, BrokenLinkIsBypassedUntilItHeals) {
  Start(3);
  Break(kCaller, kServer);
  EXPECT_TRUE(CallFor(seconds(1)));
  EXPECT_EQ(RelaysOf(kCaller), (RelayMap{{kServer, NodeId{3}}}));
  world_->RunFor(seconds(60));
  EXPECT_TRUE(CallFor(milliseconds(100)));

  world_->network().Heal(kCaller, kServer);
  world_->network().Heal(kServer, kCaller);
  world_->RunFor(seconds(2));
  frames_ = 0;
  EXPECT_TRUE(CallFor(seconds(5)));
  EXPECT_EQ(frames_, 0u);
}

TEST_F(DetoursTest, LinkThatLosesRequestsIsBypassed) {
  Start(3);
  world_->network().Cut(kCaller, kServer);
  EXPECT_TRUE(CallFor(seconds(1)));
}

TEST_F(DetoursTest, LinkThatLosesAnswersIsBypassed) {
  Start(3);
  world_->network().Cut(kServer, kCaller);
  EXPECT_TRUE(CallFor(seconds(1)));
}

// A link that is cut in one direction stands for one that is busy with the large message.
TEST_F(DetoursTest, LargeMessageGetsTimeWhileThePeerIsHeard) {
  Start(3);
  world_->network().Cut(kCaller, kServer);
  const std::string for_three_seconds(3000 * Detours::kSlowLinkBytesPerMs, 'x');
  peer(kCaller).env.network().Send(kServer, Channel::kRpc, for_three_seconds);
  CallFor(milliseconds(2500));
  EXPECT_EQ(RelaysOf(kCaller), RelayMap());
  EXPECT_TRUE(CallFor(seconds(2)));
}

TEST_F(DetoursTest, LargeMessageDoesNotHideASilentLink) {
  Start(3);
  Break(kCaller, kServer);
  const std::string for_ten_seconds(10'000 * Detours::kSlowLinkBytesPerMs, 'x');
  peer(kCaller).env.network().Send(kServer, Channel::kRpc, for_ten_seconds);
  EXPECT_TRUE(CallFor(seconds(3)));
}

TEST_F(DetoursTest, RelayThatDiesIsReplaced) {
  Start(4);
  Break(kCaller, kServer);
  ASSERT_TRUE(CallFor(seconds(1)));
  world_->process(RelaysOf(kCaller).at(kServer)).Crash();
  EXPECT_TRUE(CallFor(seconds(3)));
}

TEST_F(DetoursTest, SearchReachesTheOnlyRelayThatWorks) {
  Start(9);
  for (const NodeId node : members_) {
    if (node != kServer && node != NodeId{3}) Break(node, kServer);
  }
  EXPECT_TRUE(CallFor(seconds(4)));
  EXPECT_EQ(RelaysOf(kCaller), (RelayMap{{kServer, NodeId{3}}}));
}

TEST_F(DetoursTest, RequestsRunAtMostOnceWhileTheirWayChanges) {
  sim::WorldOptions options;
  options.network.base.duplicate_ppm = 200'000;
  options.network.base.spike_ppm = 50'000;
  options.network.base.spike_max = seconds(1);
  Start(4, options);
  for (int turn = 0; turn < 10; ++turn) {
    world_->network().Cut(kServer, kCaller);
    CallFor(seconds(2));
    world_->network().Heal(kServer, kCaller);
    CallFor(seconds(1));
  }
  EXPECT_GT(done_.size(), calls_ * 9 / 10);
  for (const auto& [request, times] : done_) EXPECT_EQ(times, 1) << request;
}

TEST_F(DetoursTest, DeadNodeCostsFewPingsInALargeCluster) {
  Start(100);
  world_->process(kServer).Crash();
  EXPECT_FALSE(CallFor(seconds(5)));
  frames_ = 0;
  EXPECT_FALSE(CallFor(10 * Detours::kSearchPauseMax));
  // A search has one direct ping, and two hops for each relay.
  EXPECT_LE(frames_, 11 * (1 + 2 * Detours::kRelaysPerSearch));
  world_->RunFor(seconds(10));
  frames_ = 0;
  world_->RunFor(seconds(60));
  EXPECT_EQ(frames_, 0u) << "nothing is sent to the node any more";
}

TEST_F(DetoursTest, RelayServesOnlyMembers) {
  Start(3);
  Break(kCaller, kServer);
  members_.erase(kCaller);
  EXPECT_FALSE(CallFor(seconds(3)));
  EXPECT_TRUE(done_.empty());
}

TEST_F(DetoursTest, NodeOfAnotherClusterIsNotReachedThroughARelayWithoutAnId) {
  Start(3);
  peer(kCaller).env.network().SetClusterId("one");
  peer(kServer).env.network().SetClusterId("other");
  EXPECT_FALSE(CallFor(seconds(3)));
  EXPECT_TRUE(done_.empty());
  EXPECT_TRUE(absl::IsFailedPrecondition(peer(kCaller).env.network().CheckPeer(kServer)));
}

TEST_F(DetoursTest, FrameFromAStrangerIsNotDelivered) {
  Start(3);
  int delivered = 0;
  peer(kServer).env.network().OnMessage(Channel::kRaft, [&](NodeId from, std::string_view bytes) {
    delivered += from == kCaller && bytes == "vote" ? 1 : 0;
  });
  const std::string frame =
      EncodeDetourFrame({DetourFrame::Kind::kMessage, kCaller, kServer, "vote"});
  for (const bool member : {true, false}) {
    if (!member) members_.erase(NodeId{3});
    ASSERT_TRUE(world_->network().Replay(NodeId{3}, kServer, Channel::kRaft, frame));
    world_->RunFor(seconds(1));
    EXPECT_EQ(delivered, 1) << member;
  }
}

TEST_F(DetoursTest, OlderProgramIsNeverUsedAsARelay) {
  older_ = {NodeId{4}};
  Start(4);
  Break(kCaller, kServer);
  EXPECT_TRUE(CallFor(seconds(1)));
  EXPECT_EQ(RelaysOf(kCaller), (RelayMap{{kServer, NodeId{3}}}));
}

TEST_F(DetoursTest, OlderProgramIsReachedDirectlyOnceItsLinkHeals) {
  older_ = {kServer};
  Start(3);
  world_->network().Cut(kCaller, kServer);
  EXPECT_FALSE(CallFor(seconds(3)));
  world_->network().Heal(kCaller, kServer);
  EXPECT_TRUE(CallFor(milliseconds(100)));
}

TEST(DetourFrameTest, OlderProgramReadsAFrameAsAnEmptyMessage) {
  proto::RpcFrame request, read;
  request.set_kind(proto::RpcFrame::REQUEST);
  const std::string payload = request.SerializeAsString();
  EXPECT_FALSE(DecodeDetourFrame(payload).has_value());
  ASSERT_TRUE(read.ParseFromString(
      EncodeDetourFrame({DetourFrame::Kind::kMessage, kCaller, kServer, payload})));
  EXPECT_EQ(read.kind(), proto::RpcFrame::UNKNOWN);
}

TEST(DetourFrameTest, MalformedFramesAreRefused) {
  const NodeId last(UINT64_MAX);
  const std::string bytes = EncodeDetourFrame({DetourFrame::Kind::kMessage, last, kServer, "abc"});
  const DetourFrame frame = DecodeDetourFrame(bytes).value_or(DetourFrame());
  EXPECT_EQ(frame.origin, last);
  EXPECT_EQ(frame.target, kServer);
  EXPECT_EQ(frame.payload, "abc");
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(DecodeDetourFrame(std::string_view(bytes).substr(0, size)).has_value()) << size;
  EXPECT_FALSE(DecodeDetourFrame(bytes + "x").has_value());
  for (const DetourFrame& bad : {DetourFrame{static_cast<DetourFrame::Kind>(4), kCaller, kServer},
                                 DetourFrame{DetourFrame::Kind::kPing, kCaller, kCaller},
                                 DetourFrame{DetourFrame::Kind::kPing, NodeId{}, kServer}}) {
    EXPECT_FALSE(DecodeDetourFrame(EncodeDetourFrame(bad)).has_value());
  }
}

}  // namespace
}  // namespace quadraft::node
