// Readiness, /stopz and the verdict, in clusters whose nodes stop and return.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "node/monitor/stop_check.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

using testing::HasSubstr;

class HealthTest : public testing::Test {
 protected:
  void Found(ElasticCluster::Shape shape, SimCluster::Configure more = {}) {
    cluster_ = std::make_unique<ElasticCluster>(1, shape, [more](NodeId id, NodeOptions* options) {
      options->replica.snapshot_chunk_bytes = 1000;
      options->replica.snapshot_bytes_per_second_max = 1000;
      if (more) more(id, options);
    });
    ASSERT_TRUE(shape.replicas == 0 ? cluster_->WaitForLeader() : cluster_->WaitUntilSettled());
    Pass(seconds(3));
  }
  void Pass(Duration time) { cluster_->world().RunFor(time); }
  http::Response Ready(uint64_t node) { return cluster_->Ask(NodeId(node), "GET", "/readyz"); }
  http::Response CanStop(uint64_t node, uint64_t asked = 1) {
    return cluster_->Ask(NodeId(asked), "GET", "/stopz", StrCat("node=", node));
  }
  nlohmann::json Page(const char* path, uint64_t node = 1) {
    return nlohmann::json::parse(cluster_->Ask(NodeId(node), "GET", path).body);
  }
  nlohmann::json Health(uint64_t node = 1) { return Page("/cluster", node).at("health"); }
  bool HasMetric(std::string_view row, uint64_t node = 1) {
    const std::string page = cluster_->Ask(NodeId(node), "GET", "/metrics").body;
    return page.find(StrCat("\nquadraft_cluster_", row, "\n")) != std::string::npos;
  }
  void AwaitReady(uint64_t node) {
    for (int i = 0; i < 600 && Ready(node).status != 200; ++i) Pass(milliseconds(200));
    ASSERT_EQ(Ready(node).status, 200) << Ready(node).body;
  }

  // Node 3 returns, and then needs about half a minute for a snapshot of each shard.
  void RestartNodeThreeBehind() {
    cluster_->process(NodeId{3}).Crash(sim::CrashKind::kKill);
    Pass(seconds(2));
    std::string quads;
    for (int i = 0; i < 800; ++i) {
      StrAppend(&quads, "<urn:s", i, "> <urn:p> \"", Fingerprint(StrCat(i)).ToHex(),
                Fingerprint(StrCat(-i)).ToHex(), "\" . ");
    }
    ASSERT_EQ(cluster_->Update(NodeId{1}, StrCat("INSERT DATA { ", quads, "}"))->status, 200);
    Pass(seconds(1));
    for (const NodeId id : cluster_->Running()) {
      Node& node = *cluster_->node(id);
      for (const Shards::Part& part : node.shards().all()) {
        const GroupId group = part.shard->group();
        ASSERT_EQ(node.replicas().CompactNow(group, /*keep_for_followers=*/false), OkStatus());
      }
    }
    cluster_->process(NodeId{3}).Start();
    Pass(seconds(4));
  }

  std::unique_ptr<ElasticCluster> cluster_;
};

TEST_F(HealthTest, VoterThatWaitsForSnapshotsIsNotReadyAndCountsAsMissing) {
  Found({.nodes = 3, .shards = 2});
  EXPECT_EQ(Health().at("state"), "well");
  EXPECT_EQ(CanStop(2).status, 200);
  RestartNodeThreeBehind();
  EXPECT_EQ(Ready(3).status, 503);
  EXPECT_THAT(Ready(3).body, HasSubstr("has not caught up with shards 1 and 2"));
  EXPECT_EQ(CanStop(2).body,
            "node 2 cannot stop now:\n"
            "shards 1 and 2 would have no majority: node 3 has not caught up\n");
  EXPECT_EQ(CanStop(3).status, 200);
  EXPECT_EQ(Health().at("state"), "degraded");
  EXPECT_TRUE(HasMetric("shards_under_replicated 2"));
  EXPECT_EQ(Page("/balance").at("under_replicated_shards"), 2);
  EXPECT_EQ(Page("/balance").at("balanced"), false);

  // An operator who stops node 2 all the same is told that the shards wait, not that they are lost.
  cluster_->process(NodeId{2}).Crash();
  Pass(seconds(8));
  const nlohmann::json health = Health();
  EXPECT_EQ(health.at("state"), "unavailable");
  EXPECT_EQ(health.at("stalled_shards"), nlohmann::json::array({1, 2}));
  EXPECT_EQ(health.at("lost_shards"), nlohmann::json::array());
  EXPECT_TRUE(HasMetric("shards_stalled 2"));
  EXPECT_TRUE(HasMetric("available 0"));

  cluster_->process(NodeId{2}).Start();
  AwaitReady(2);
  AwaitReady(3);
  Pass(seconds(3));
  EXPECT_EQ(CanStop(2).status, 200);
  EXPECT_EQ(Health().at("state"), "well");
  EXPECT_TRUE(HasMetric("available 1"));
}

TEST_F(HealthTest, MovesSplitsAndMergesLeaveEveryNodeReady) {
  Found({.nodes = 4, .shards = 1});
  const auto stays_ready = [&](const http::Response& begun) {
    ASSERT_EQ(begun.status / 100, 2) << begun.body;
    for (uint64_t i = 0; i < 400; ++i) ASSERT_EQ(Ready(1 + i % 4).status, 200);
    ASSERT_TRUE(cluster_->WaitUntilSettled());
  };
  for (uint64_t node = 1; node <= 4; ++node) AwaitReady(node);
  ASSERT_EQ(cluster_->Ask(NodeId{1}, "POST", "/balance/pause").status, 200);
  const placement::ShardRow row = cluster_->directory().shards.front();
  NodeId empty{1};
  while (row.HasVoter(empty)) empty = empty.Next();
  const std::string route = StrCat("from=", row.voters.front(), "&to=", empty);
  stays_ready(cluster_->Ask(NodeId{1}, "POST", "/shards/1/move", route));
  stays_ready(cluster_->Split(NodeId{1}, row.id));
  stays_ready(cluster_->Merge(NodeId{1}, row.id, cluster_->directory().shards.back().id));
}

TEST_F(HealthTest, LostShardIsNamedAndDoesNotKeepItsSurvivorUnready) {
  Found({.nodes = 5, .shards = 1, .replicas = 2});
  const std::vector<NodeId> voters = cluster_->directory().shards.front().voters;
  const uint64_t survivor = voters.back().value();
  cluster_->process(voters.front()).Crash();
  Pass(seconds(8));
  const nlohmann::json health = Health(survivor);
  EXPECT_EQ(health.at("state"), "unavailable");
  EXPECT_EQ(health.at("lost_shards"), nlohmann::json::array({1}));
  EXPECT_EQ(health.at("problems").at(0).at("what"), "Shard 1 has no majority of live replicas.");
  cluster_->process(voters.back()).Crash(sim::CrashKind::kKill);
  cluster_->process(voters.back()).Start();
  AwaitReady(survivor);
}

TEST_F(HealthTest, NodeThatStoppedAMomentAgoCountsInEveryKindOfCluster) {
  for (const auto& [shards, replicas] : {std::pair(1U, 0U), std::pair(3U, 0U), std::pair(3U, 3U)}) {
    Found({.nodes = 3, .shards = shards, .replicas = replicas});
    EXPECT_EQ(cluster_->Ask(NodeId{2}, "GET", "/stopz").body,
              "node 2 can stop: every group keeps a majority without it\n");
    EXPECT_EQ(Health().at("state"), "well");
    cluster_->process(NodeId{3}).Crash();
    const http::Response refusal = CanStop(2);
    EXPECT_EQ(refusal.status, 503);
    EXPECT_THAT(refusal.body, HasSubstr("the system group would have no majority"));
    EXPECT_THAT(refusal.body, HasSubstr("node 3 does not answer"));
    EXPECT_THAT(refusal.body, HasSubstr(shards == 1 ? "shard 1 would" : "shards 1, 2 and 3 would"));
    Pass(seconds(3));
    EXPECT_EQ(CanStop(3).status, 200);
    EXPECT_EQ(Health().at("state"), "degraded");
    cluster_->process(NodeId{2}).Crash();
    Pass(seconds(3));
    EXPECT_THAT(CanStop(1).body, HasSubstr("node 1 cannot tell"));
    EXPECT_EQ(Health().at("problems").at(0).at("kind"), "no_leader");
  }
}

TEST_F(HealthTest, WitnessCountsAsAVoter) {
  Found({.nodes = 2, .joiners = 1, .shards = 1, .replicas = 0},
        [](NodeId id, NodeOptions* options) { options->witness = id == NodeId{3}; });
  EXPECT_THAT(CanStop(2).body, HasSubstr("there are too few other voters"));
  for (const char* const change : {"witness=3@h3:7000", "promote=3"}) {
    ASSERT_EQ(cluster_->Ask(*cluster_->leader(), "POST", "/members", change).status, 200);
    Pass(seconds(2));
  }
  for (uint64_t node = 1; node <= 3; ++node) EXPECT_EQ(CanStop(node, /*asked=*/3).status, 200);
  EXPECT_EQ(Health().at("state"), "well");
  cluster_->process(NodeId{2}).Crash();
  EXPECT_EQ(CanStop(1).status, 503);
}

TEST_F(HealthTest, BrokenLinkToTheAskedNodeLosesNoShard) {
  // With detours, the asked node would hear the voters anyway.
  Found({.nodes = 5, .shards = 1}, [](NodeId, NodeOptions* options) { options->detours = false; });
  const placement::ShardRow row = cluster_->directory().shards.front();
  NodeId asked{1};
  while (row.HasVoter(asked)) asked = asked.Next();
  for (const NodeId voter : row.voters) {
    if (!cluster_->node(voter)->replicas().is_leader(row.group))
      cluster_->world().network().Cut(voter, asked);
  }
  Pass(seconds(8));
  EXPECT_EQ(Health(asked.value()).at("lost_shards"), nlohmann::json::array());
}

TEST_F(HealthTest, OnlyRelayOfABrokenLinkCannotStop) {
  Found({.nodes = 3, .shards = 1, .replicas = 0});
  cluster_->world().network().Cut(NodeId{2}, NodeId{3});
  cluster_->world().network().Cut(NodeId{3}, NodeId{2});
  // A node notices a broken link when it uses it.
  Page("/cluster", 2);
  Pass(seconds(5));
  EXPECT_EQ(CanStop(1).status, 503);
  EXPECT_THAT(CanStop(1).body, HasSubstr("the link between nodes 2 and 3 is broken"));
  EXPECT_EQ(CanStop(2).status, 200);
}

TEST_F(HealthTest, LearnerThatIsTheOnlyRelayOfAMajorityCannotStop) {
  Found({.nodes = 3, .joiners = 1, .shards = 1, .replicas = 0});
  ASSERT_EQ(cluster_->Ask(*cluster_->leader(), "POST", "/members", "add=4").status, 200);
  AwaitReady(4);
  cluster_->world().network().Cut(NodeId{1}, NodeId{2});
  cluster_->world().network().Cut(NodeId{2}, NodeId{1});
  Page("/cluster");
  Pass(seconds(5));
  EXPECT_EQ(CanStop(4).status, 200);
  cluster_->process(NodeId{3}).Crash();
  Pass(seconds(20));
  const http::Response refusal = CanStop(4);
  EXPECT_EQ(refusal.status, 503);
  EXPECT_THAT(refusal.body, HasSubstr("the link between nodes 1 and 2 is broken"));
}

TEST_F(HealthTest, LearnerNoticesThatTheSystemGroupHasLostItsLeader) {
  Found({.nodes = 3, .joiners = 1, .shards = 1, .replicas = 0});
  ASSERT_EQ(cluster_->Ask(*cluster_->leader(), "POST", "/members", "add=4").status, 200);
  AwaitReady(4);
  for (const uint64_t voter : {1, 2, 3}) cluster_->process(NodeId(voter)).Crash();
  Pass(seconds(8));
  EXPECT_THAT(Ready(4).body, HasSubstr("[-]leader failed"));
  EXPECT_THAT(cluster_->Ask(NodeId{4}, "GET", "/metrics").body,
              HasSubstr("\nquadraft_raft_has_leader 0\n"));
}

TEST_F(HealthTest, QuestionsShareSurveysAndBadOnesAreRefused) {
  Found({.nodes = 3, .shards = 1});
  for (const char* const query : {"node=0", "node=x", "node=", "shard=1", "node=1&node=2"})
    EXPECT_EQ(cluster_->Ask(NodeId{1}, "GET", "/stopz", query).status, 400) << query;
  EXPECT_EQ(CanStop(9).body, "node 9 can stop: it is not a member of this cluster\n");

  cluster_->process(NodeId{3}).Crash();
  Pass(seconds(3));
  constexpr int kQuestions = 40;
  int answers = 0;
  for (int i = 0; i < kQuestions; ++i) {
    cluster_->Send(NodeId{1}, {.method = "GET", .path = "/stopz"},
                   [&answers](const StatusOr<http::Response>& answer) {
                     answers += answer.ok() && answer->status == 503;
                   });
  }
  Pass(milliseconds(500));
  EXPECT_THAT(cluster_->Ask(NodeId{1}, "GET", "/metrics").body,
              testing::ContainsRegex("\nquadraft_rpc_calls_pending [1-4]\n"))
      << "one survey waits for the dead node, beside the node's own background calls";
  Pass(2 * HealthSurvey::kTimeout);
  EXPECT_EQ(answers, kQuestions);
}

TEST_F(HealthTest, ClusterThatARestoreHasClosedSaysSo) {
  Found({.nodes = 3, .shards = 2});
  const std::string begin = StrCat("step=begin&digest=", Hash128().ToHex());
  ASSERT_EQ(cluster_->Ask(NodeId{2}, "POST", "/restore", begin).status, 200);
  Pass(seconds(1));
  const nlohmann::json health = Health();
  EXPECT_EQ(health.at("state"), "unavailable");
  EXPECT_EQ(health.at("problems").at(0).at("kind"), "restoring");
  EXPECT_EQ(Page("/tasks").at("tasks").at(0).at("kind"), "restore");
  EXPECT_TRUE(HasMetric("restoring 1"));
  EXPECT_TRUE(HasMetric("available 0"));

  ASSERT_EQ(cluster_->Ask(NodeId{2}, "DELETE", "/restore").status, 204);
  Pass(seconds(1));
  EXPECT_EQ(Health().at("state"), "well");
  EXPECT_EQ(Page("/tasks").at("tasks"), nlohmann::json::array());
  EXPECT_TRUE(HasMetric("restoring 0"));
}

TEST_F(HealthTest, LeaderThatCannotCommitDoesNotKeepTheClusterAvailable) {
  Found({.nodes = 3, .shards = 2});
  const NodeId next = cluster_->follower();
  cluster_->ElectBesideFullDisks(next);
  Pass(seconds(20));
  EXPECT_TRUE(HasMetric("available 0", next.value()));
  EXPECT_EQ(Health(next.value()).at("state"), "unavailable");
  EXPECT_EQ(Health(next.value()).at("problems").at(0).at("kind"), "full_disks");
  cluster_->FreeAllDisks();
  Pass(seconds(10));
  EXPECT_TRUE(HasMetric("available 1", next.value()));
  EXPECT_EQ(Health().at("state"), "well");
}

TEST_F(HealthTest, LostShardIsForgottenTogetherWithTheSummary) {
  Found({.nodes = 3, .shards = 1, .replicas = 2});
  const placement::ShardRow row = cluster_->directory().shards.front();
  cluster_->process(row.voters.front()).Crash();
  Pass(seconds(12));
  const NodeId next = cluster_->follower();
  const Shards& shards = cluster_->node(next)->shards();
  ASSERT_FALSE(shards.CheckMajority(row.id).ok());
  cluster_->ElectBesideFullDisks(next);
  Pass(seconds(20));
  EXPECT_EQ(shards.CheckMajority(row.id), OkStatus());
}

TEST_F(HealthTest, FullDiskIsNamedAndItsFollowerIsReadyOnlyWhileItHasItsReserve) {
  for (const uint32_t replicas : {0, 3}) {
    Found({.nodes = 3, .shards = 1, .replicas = replicas});
    const NodeId full = cluster_->follower();
    sim::SimDisk& disk = cluster_->process(full).disk();
    disk.set_capacity_bytes(disk.used_bytes() + disk.reserve_bytes());
    Pass(seconds(5));
    EXPECT_EQ(Health().at("state"), "degraded");
    EXPECT_EQ(Health().at("problems").at(0).at("what"),
              StrCat("The disk of node ", full, " is full or nearly so."));
    EXPECT_EQ(Ready(full.value()).status, 200);
    disk.set_capacity_bytes(disk.used_bytes());
    EXPECT_THAT(Ready(full.value()).body, HasSubstr("the disk is full"));
  }
}

// A group whose voters 1 to 3 have caught up, and follow node 1.
class GroupFactsTest : public testing::Test {
 protected:
  GroupFactsTest() {
    for (const NodeId node : group_.voters.incoming) {
      Replica(node.value()) = {
          .standing = Standing::kCaughtUp, .leader = NodeId{1}, .voters = group_.voters};
    }
  }
  ReplicaFacts& Replica(uint64_t node) { return facts_[NodeId(node)].replicas[group_.group]; }
  std::string Why(uint64_t node) {
    return WhyGroupNeeds(NodeId(node), group_, facts_).value_or("");
  }

  KnownGroup group_{.group = GroupId{5},
                    .shard = ShardId{1},
                    .voters = {.incoming = raft::NodeSet({NodeId{1}, NodeId{2}, NodeId{3}})}};
  HealthFacts facts_;
};

TEST_F(GroupFactsTest, OlderProgramCountsUnlessItsLeaderObjects) {
  facts_[NodeId{3}] = {.older_program = true};
  EXPECT_EQ(Why(2), "");
  Replica(1).lagging.Insert(NodeId{3});
  EXPECT_EQ(Why(2), "node 3 has not caught up");
}

TEST_F(GroupFactsTest, OlderProgramThatIsIgnoredIsNoReplica) {
  facts_[NodeId{3}] = {.older_program = true};
  EXPECT_EQ(JudgeGroup(group_, facts_).intact, 3u);
  Replica(1).silent.Insert(NodeId{3});
  EXPECT_EQ(JudgeGroup(group_, facts_).intact, 2u);
  facts_.erase(NodeId{2});
  Replica(1).leader = NodeId();
  EXPECT_TRUE(JudgeGroup(group_, facts_).stalled);
  facts_[NodeId{2}] = {.older_program = true};
  EXPECT_FALSE(JudgeGroup(group_, facts_).stalled);
}

TEST_F(GroupFactsTest, VoterThatIsEndingOrCutOffDoesNotCount) {
  Replica(1).silent.Insert(NodeId{3});
  EXPECT_EQ(Why(2), "node 3 has no contact with a leader");
  facts_[NodeId{3}].out_of_service = true;
  EXPECT_EQ(Why(2), "node 3 is stopping or cannot write");
}

TEST_F(GroupFactsTest, RelayCanStopIfAnotherNodeCanTakeItsPlace) {
  facts_[NodeId{3}].detoured.Insert(NodeId{2});
  facts_[NodeId{4}].detoured.Insert(NodeId{3});
  EXPECT_EQ(Why(1), "the link between nodes 2 and 3 is broken");
  facts_[NodeId{4}] = {};
  EXPECT_EQ(Why(1), "");
}

TEST_F(GroupFactsTest, NodeThatDoesNotVoteIsNeededOnlyAsTheLastRelayOfAMajority) {
  facts_[NodeId{4}] = {};
  facts_[NodeId{2}].detoured.Insert(NodeId{1});
  EXPECT_EQ(Why(4), "");
  facts_.erase(NodeId{3});
  EXPECT_EQ(Why(4), "the link between nodes 1 and 2 is broken, and node 3 does not answer");
  facts_[NodeId{5}] = {};
  EXPECT_EQ(Why(4), "");
  facts_.erase(NodeId{2});
  EXPECT_EQ(Why(4), "") << "the group has no majority anyway";
}

TEST_F(GroupFactsTest, BothHalvesOfAJointConfigurationNeedTheirMajority) {
  group_.arriving = NodeId{4};
  Replica(1).voters = {.incoming = raft::NodeSet({NodeId{1}, NodeId{2}, NodeId{4}}),
                       .outgoing = group_.voters.incoming};
  EXPECT_EQ(Why(3), "");
  EXPECT_EQ(Why(2), "node 4 does not answer");
}

TEST(NameShardsTest, CountsWhatItDoesNotName) {
  EXPECT_EQ(NameShards({ShardId{7}, ShardId{2}, ShardId{4}}), "shards 2, 4 and 7");
  EXPECT_EQ(NameShards({ShardId{2}, ShardId{4}}, 9), "shards 2, 4 and 7 more");
  EXPECT_EQ(NameShards({}, 3), "3 shards");
}

}  // namespace
}  // namespace quadraft::node
