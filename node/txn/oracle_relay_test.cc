#include "node/txn/oracle_relay.h"

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kRelayNodes = 9;
constexpr Duration kLeaderDelay = milliseconds(5);

// The leader allocates a timestamp at once, and its answer takes kLeaderDelay.
struct RelayNode : sim::Program {
  RelayNode(Env& env, NodeId id, uint64_t* last)
      : rpc(env, {}),
        relay(env, id, rpc, tasks,
              {.ask = [&env, last](Duration) { return Deliver(env, Timestamp(++*last)); },
               .epoch = [this] { return epoch; }}) {}
  ~RelayNode() override { tasks.DestroyAll(); }

  static Task<StatusOr<Timestamp>> Deliver(Env& env, Timestamp granted) {
    co_await Sleep(env.executor(), kLeaderDelay);
    co_return granted;
  }
  Task<void> Ask(NodeId to, StatusOr<Timestamp>* answer) {
    *answer = co_await relay.Ask(to, OracleRelay::kTimeout);
  }

  std::string epoch;
  RpcEndpoint rpc;
  TaskScope tasks;
  OracleRelay relay;
};

class OracleRelayTest : public testing::Test {
 protected:
  OracleRelayTest() {
    std::vector<NodeId> ids;
    for (NodeId id{1}; id.value() <= kRelayNodes; id = id.Next()) {
      auto make = [this, id](Env& env) { return std::make_unique<RelayNode>(env, id, &last_); };
      world_.AddProcess(id, StrCat("node", id), make).Start();
      ids.push_back(id);
    }
    members_ = raft::Configuration(ids);
    world_.RunFor(milliseconds(1));
  }

  RelayNode& At(uint64_t id) {
    return static_cast<RelayNode&>(*world_.process(NodeId(id)).program());
  }
  // Asks node 1. The result is filled in when the answer comes.
  const StatusOr<Timestamp>& AskFrom(uint64_t id) {
    At(id).tasks.Spawn(At(id).Ask(NodeId{1}, &answers_.emplace_back()));
    return answers_.back();
  }
  // Returns the relays that the node chooses in several turns.
  std::set<uint64_t> RelaysOf(uint64_t id) {
    std::set<uint64_t> relays;
    for (uint64_t turn = 0; turn < kRelayNodes; ++turn) {
      relays.insert(At(id).relay.Choose(members_).value_or(NodeId{}).value());
      world_.RunFor(OracleRelay::kTurn);
    }
    return relays;
  }

  uint64_t last_ = 0;
  std::deque<StatusOr<Timestamp>> answers_;
  raft::Configuration members_;
  sim::World world_{1};
};

TEST_F(OracleRelayTest, LateRequestsShareTheNextTimestamp) {
  const auto& early = AskFrom(1);
  world_.RunFor(milliseconds(1));
  const auto& late = AskFrom(4);
  const auto& later = AskFrom(7);
  world_.RunFor(seconds(1));
  EXPECT_EQ(early.value_or(Timestamp{}), Timestamp(1));
  EXPECT_EQ(late.value_or(Timestamp{}), Timestamp(2));
  EXPECT_EQ(later.value_or(Timestamp{}), Timestamp(2));
}

TEST_F(OracleRelayTest, NodeOfAnotherEpochGetsNoTimestamp) {
  At(1).epoch = "after a recovery";
  const auto& behind = AskFrom(4);
  world_.RunFor(seconds(1));
  EXPECT_TRUE(absl::IsUnavailable(behind.status()));
}

TEST_F(OracleRelayTest, DeadRelayLosesItsTurnsUntilItIsBack) {
  const std::set<uint64_t> circle = {1, 4, 7}, survivors = {4, 7};
  EXPECT_EQ(RelaysOf(4), circle);
  world_.process(NodeId{1}).Crash();
  AskFrom(4);
  world_.RunFor(2 * OracleRelay::kProbeInterval);
  EXPECT_EQ(RelaysOf(4), survivors);
  world_.process(NodeId{1}).Start();
  world_.RunFor(2 * OracleRelay::kProbeInterval);
  EXPECT_EQ(RelaysOf(4), circle);
}

}  // namespace
}  // namespace quadraft::node
