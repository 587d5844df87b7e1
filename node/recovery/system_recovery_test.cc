#include "node/recovery/system_recovery.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/recovery/quorum_loss_recovery.h"
#include "node/testing/elastic_cluster.h"
#include "sim/world/scratch_env.h"

namespace quadraft::node {
namespace {

// Five nodes, which all vote in the system group, with one shard on three of them.
class SystemRecoveryTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ASSERT_EQ(Post(NodeId{1}, "/balance/pause", "kind=size&kind=load&kind=merge"), 200);
    cluster_.world().RunFor(seconds(3));
    row_ = cluster_.directory().shards.front();
    for (const NodeId node : cluster_.Running()) {
      if (!row_.HasVoter(node)) others_.push_back(node);
    }
    ASSERT_NE(Insert(NodeId{1}, 1), 0u);
    cluster_.world().RunFor(seconds(1));
  }
  void TearDown() override { EXPECT_EQ(cluster_.fatal_errors(), 0); }

  int Post(NodeId node, std::string path, std::string query = {}) {
    return cluster_.Ask(node, "POST", std::move(path), std::move(query)).status;
  }
  // Returns the update's log_index, or zero if it has failed.
  uint64_t Insert(NodeId node, int value) {
    const auto response =
        cluster_.Update(node, StrCat("INSERT DATA { <urn:s", value, "> <urn:p> ", value, " }"));
    if (!response.ok() || response->status != 200) return 0;
    return nlohmann::json::parse(response->body).value("log_index", uint64_t{0});
  }
  std::string Values(NodeId node) {
    return cluster_.Select(node, "SELECT ?o { ?s <urn:p> ?o } ORDER BY ?o");
  }

  // Stops all nodes, and returns the reports of `survivors`.
  std::vector<proto::SurvivorReport> StopAndReport(const std::vector<NodeId>& survivors) {
    for (const NodeId node : cluster_.Running()) cluster_.process(node).Crash();
    std::vector<proto::SurvivorReport> reports;
    for (const NodeId node : survivors) {
      sim::ScratchEnv env(1);
      env.sim_disk().Restore(cluster_.process(node).disk().TakeImage());
      const std::string file =
          EncodeSurvivorReport(*(*QuorumLossRecovery::Open(env, node))->Report());
      reports.push_back(*DecodeSurvivorReport(file));
    }
    return reports;
  }

  // Changes the folder of the chosen leader, and starts no node.
  SystemRecoveryPlan PrepareLeader(const std::vector<NodeId>& survivors) {
    const StatusOr<SystemRecoveryPlan> plan = PlanSystemRecovery(StopAndReport(survivors));
    QR_CHECK(plan.ok()) << ToString(plan.status());
    sim::SimDisk& disk = cluster_.process(plan->leader).disk();
    sim::ScratchEnv env(1);
    env.sim_disk().Restore(disk.TakeImage());
    const std::unique_ptr<QuorumLossRecovery> leader = *QuorumLossRecovery::Open(env, plan->leader);
    Status led = Internal("the recovery has not ended");
    Spawn([](Task<Status> work, Status* result) -> Task<void> {
      *result = co_await std::move(work);
    }(leader->LeadSystemGroup(*plan), &led));
    env.RunUntilIdle();
    EXPECT_TRUE(led.ok()) << ToString(led);
    disk.Restore(env.sim_disk().TakeImage());
    return *plan;
  }

  SystemRecoveryPlan RecoverWith(const std::vector<NodeId>& survivors) {
    SystemRecoveryPlan plan = PrepareLeader(survivors);
    name_ = plan.cluster_name;
    for (const NodeId node : survivors) cluster_.process(node).Start();
    cluster_.world().RunFor(seconds(8));
    return plan;
  }

  // A recovery gives the survivors a new name.
  std::string name_ = "quadraft";
  ElasticCluster cluster_{/*seed=*/1,
                          {.nodes = 5, .shards = 1},
                          [this](NodeId, NodeOptions* options) { options->cluster_name = name_; }};
  placement::ShardRow row_;
  // The two nodes without a replica of the shard.
  std::vector<NodeId> others_;
};

TEST_F(SystemRecoveryTest, BestLogLeadsAndAShardWithItsMajorityGoesOnAboveAllTimestamps) {
  const NodeId behind = row_.voters[0], ahead = row_.voters[1];
  cluster_.process(behind).Crash();
  cluster_.world().RunFor(seconds(2));
  const uint64_t before = Insert(ahead, 2);
  ASSERT_NE(before, 0u);
  ASSERT_EQ(Post(ahead, "/balance/pause", "kind=zone"), 200);
  cluster_.world().RunFor(seconds(1));

  const SystemRecoveryPlan plan = RecoverWith({behind, ahead});
  EXPECT_EQ(plan.leader, ahead);
  EXPECT_EQ(plan.lost.size(), 3u);
  EXPECT_TRUE(plan.without_majority.empty());
  EXPECT_GE(Insert(behind, 3), before + kTimestampsSkipped);
  EXPECT_EQ(Values(behind), "1\n2\n3\n");
  EXPECT_TRUE(cluster_.directory().paused.contains(placement::Reason::kZone));
  // The lost nodes without a replica have left, and the other survivor votes again.
  EXPECT_EQ(cluster_.directory().nodes.size(), 3u);
  EXPECT_TRUE(cluster_.node(ahead)->replicas().raft(kSystemGroup).configuration().IsVoter(behind));
}

TEST_F(SystemRecoveryTest, SurvivorThatMissedTheDecisionOfASplitRecoversTheWholeShard) {
  const NodeId survivor = row_.voters[0];
  const store::GraphState& state = cluster_.node(survivor)->storage().state(row_.group);
  cluster_.process(others_[0]).Crash();
  cluster_.world().RunFor(seconds(1));
  cluster_.Send(others_[1], {.method = "POST", .path = "/shards/1/split"}, [](const auto&) {});
  ASSERT_TRUE(
      cluster_.world().RunUntilTrue([&] { return state.frozen().has_value(); }, seconds(9)));
  // The survivor has answered the cutter by the time that another node logs the decision.
  const raft::Log& log = cluster_.node(others_[1])->replicas().raft(kSystemGroup).log();
  ASSERT_TRUE(cluster_.world().RunUntilTrue(
      [&log, before = log.last_index()] { return log.last_index() > before; }, seconds(9)));
  cluster_.process(survivor).Crash();
  cluster_.world().RunFor(seconds(2));
  ASSERT_EQ(cluster_.directory().shards.size(), 2u);
  ASSERT_NE(Insert(others_[1], 2), 0u);

  const SystemRecoveryPlan plan = RecoverWith({survivor, others_[0]});
  EXPECT_EQ(plan.without_majority, std::vector{ShardId{1}});
  ASSERT_EQ(cluster_.directory().shards.size(), 1u);
  ASSERT_EQ(Post(survivor, "/shards/1/recover"), 200);
  EXPECT_NE(Insert(survivor, 3), 0u);
  EXPECT_EQ(Values(others_[0]), "1\n3\n");
  cluster_.world().RunFor(seconds(3));
  EXPECT_FALSE(cluster_.directory().shards.front().cut);
}

TEST_F(SystemRecoveryTest, InterruptedRecoveryIsRepeatedWithNewReports) {
  const std::vector<NodeId> survivors = {row_.voters[0], row_.voters[1]};
  const SystemRecoveryPlan first = PrepareLeader(survivors);
  EXPECT_EQ(PrepareLeader(survivors).leader, first.leader);
  const SystemRecoveryPlan last = RecoverWith(survivors);
  EXPECT_EQ(last.leader, first.leader);
  EXPECT_EQ(last.lost, first.lost);
  EXPECT_NE(Insert(survivors[0], 2), 0u);
  EXPECT_EQ(Values(survivors[1]), "1\n2\n");

  // Once the recovered cluster has run, a lost node is foreign to it.
  const auto reports = StopAndReport({last.leader, row_.voters[2]});
  EXPECT_NE(reports[0].cluster(), reports[1].cluster());
  EXPECT_TRUE(absl::IsInvalidArgument(PlanSystemRecovery(reports).status()));
}

TEST_F(SystemRecoveryTest, ThawsAShardWhoseCutNoSurvivorKnows) {
  for (const NodeId node : row_.voters) {
    cluster_.node(node)->replicas().Propose(
        row_.group, store::EncodeFreeze({.attempt = 500, .bucket = 9}), [](const auto&) {});
  }
  cluster_.world().RunFor(seconds(1));
  ASSERT_TRUE(cluster_.node(row_.voters[0])->storage().state(row_.group).frozen());
  RecoverWith({row_.voters[0], row_.voters[1]});
  EXPECT_NE(Insert(row_.voters[0], 2), 0u);
  EXPECT_FALSE(cluster_.directory().shards.front().cut);
}

TEST_F(SystemRecoveryTest, PlanRefusesWhatDoesNotFitAndForetellsLostShards) {
  std::vector<proto::SurvivorReport> reports =
      StopAndReport({others_[0], others_[1], row_.voters[0]});
  EXPECT_TRUE(absl::IsFailedPrecondition(PlanSystemRecovery(reports).status()));
  reports.pop_back();
  const StatusOr<SystemRecoveryPlan> plan = PlanSystemRecovery(reports);
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->without_replica, std::vector{ShardId{1}});
  EXPECT_EQ(PlanSystemRecovery({reports[1], reports[0]})->cluster_name, plan->cluster_name);
  EXPECT_NE(PlanSystemRecovery({reports[0]})->cluster_name, plan->cluster_name);
  EXPECT_TRUE(absl::IsInvalidArgument(PlanSystemRecovery({reports[0], reports[0]}).status()));
  reports[1].set_cluster("another");
  EXPECT_TRUE(absl::IsInvalidArgument(PlanSystemRecovery(reports).status()));

  const std::string file = EncodeSurvivorReport(reports[0]);
  for (size_t i = 0; i < file.size(); ++i) {
    std::string damaged = file;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT_TRUE(absl::IsDataLoss(DecodeSurvivorReport(damaged).status())) << i;
    EXPECT_TRUE(absl::IsDataLoss(DecodeSurvivorReport(file.substr(0, i)).status())) << i;
  }
}

}  // namespace
}  // namespace quadraft::node
