#include "node/cluster/newcomers.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/codec.h"
#include "gtest/gtest.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNewcomer{9};

// Plays a released program by the methods that it knows.
class OlderProgram : public sim::Program {
 public:
  OlderProgram(Env& env, bool knows_shards, uint64_t applied) : rpc_(env, {}) {
    if (knows_shards) {
      rpc_.Handle(RpcMethod::kShardCount,
                  [](NodeId, std::string_view, RpcEndpoint::Reply reply) { reply(std::string()); });
    }
    rpc_.Handle(RpcMethod::kReport, [applied](NodeId, std::string_view, RpcEndpoint::Reply reply) {
      proto::NodeReport report;
      report.set_applied_index(applied);
      reply(report.SerializeAsString());
    });
  }

 private:
  RpcEndpoint rpc_;
};

class NewcomersTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
  }

  void StartOlderProgram(bool knows_shards, uint64_t applied) {
    const auto make = [=](Env& env) {
      return std::make_unique<OlderProgram>(env, knows_shards, applied);
    };
    cluster_.world().AddProcess(kNewcomer, "older", make).Start();
  }

  void StartNode(const std::vector<NodeId>& founders, uint32_t speaks = replica::kWireVersion) {
    newcomer_speaks_ = speaks;
    const auto make = [this, founders](Env& env) {
      NodeOptions options;
      options.id = kNewcomer;
      options.voters = founders;
      options.replica.wire_version = newcomer_speaks_;
      options.http_address = "newcomer:8000";
      options.kv = store::KvOptions::Small();
      auto program = std::make_unique<sim::ProgramOf<Node>>(env, std::move(options));
      EXPECT_TRUE(program->value.Start().ok());
      newcomer_ = &program->value;
      return program;
    };
    cluster_.world().AddProcess(kNewcomer, "newcomer", make).Start();
    cluster_.world().RunFor(seconds(1));
  }

  // Returns the refusal, or an empty string if the node has become a member.
  std::string Add() {
    const NodeId leader = cluster_.leader().value_or(NodeId{});
    const auto response =
        cluster_.Call(leader, {.method = "POST", .path = "/members", .query = "add=9"});
    const bool member =
        cluster_.node(leader)->replicas().raft(kSystemGroup).configuration().IsMember(kNewcomer);
    EXPECT_EQ(member, response.ok() && response->status == 200);
    if (!response.ok()) return ToString(response.status());
    return member ? "" : response->body;
  }

  // The cluster then writes the formats of release 3195bf9c.
  void UndoFinalization() {
    speaks_ = replica::kWireVersionElastic;
    for (const NodeId id : cluster_.all_nodes()) {
      cluster_.process(id).Crash();
      cluster_.process(id).Start();
    }
    SetUp();
  }

  uint32_t speaks_ = replica::kWireVersion, newcomer_speaks_ = replica::kWireVersion;
  Node* newcomer_ = nullptr;
  SimCluster cluster_{/*seed=*/1, 3, sim::WorldOptions{}, 0, [this](NodeId, NodeOptions* options) {
                        options->replica.wire_version = speaks_;
                      }};
};

TEST_F(NewcomersTest, ProgramWithoutTheClustersFormatsIsRefused) {
  UndoFinalization();
  StartOlderProgram(/*knows_shards=*/false, /*applied=*/0);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "too old to read what this cluster writes", Add());
}

TEST_F(NewcomersTest, NodeThatIsHeldBackToAnOlderVersionIsRefused) {
  StartNode({}, replica::kWireVersionRecords);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "too old to read what this cluster writes", Add());
}

TEST_F(NewcomersTest, PreviousReleaseIsAddedWithAnEmptyLog) {
  UndoFinalization();
  StartOlderProgram(/*knows_shards=*/true, /*applied=*/0);
  EXPECT_EQ(Add(), "");
}

TEST_F(NewcomersTest, PreviousReleaseIsRefusedAfterTheFinalization) {
  StartOlderProgram(/*knows_shards=*/true, /*applied=*/0);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "too old to read what this cluster writes", Add());
}

TEST_F(NewcomersTest, PreviousReleaseIsRefusedWithData) {
  UndoFinalization();
  StartOlderProgram(/*knows_shards=*/true, /*applied=*/5);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "it has data", Add());
}

TEST_F(NewcomersTest, FounderThatWaitsForOthersIsRefused) {
  StartNode({kNewcomer, NodeId{10}});
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "waits to found a cluster", Add());
}

TEST_F(NewcomersTest, ClusterWithoutAnIdIsToldApartByItsDisks) {
  StartNode({kNewcomer});
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "whose data it would lose", Add());
}

TEST_F(NewcomersTest, OlderProgramThatStartsAfterItWasAddedGetsNoEntriesUntilItIsUpgraded) {
  ASSERT_EQ(cluster_.Call(*cluster_.leader(), {.method = "POST", .path = "/upgrade"})->status, 200);
  ASSERT_EQ(Add(), "");
  const auto has_entries = [this] {
    cluster_.world().RunFor(seconds(5));
    return newcomer_->replicas().last_index(kSystemGroup) != LogIndex{};
  };
  StartNode({}, replica::kWireVersionElastic);
  EXPECT_FALSE(has_entries());
  newcomer_speaks_ = replica::kWireVersion;
  cluster_.world().process(kNewcomer).Crash();
  cluster_.world().process(kNewcomer).Start();
  EXPECT_TRUE(has_entries());
}

TEST_F(NewcomersTest, AddressWhereNothingAnswersYetIsAdded) { EXPECT_EQ(Add(), ""); }

}  // namespace
}  // namespace quadraft::node
