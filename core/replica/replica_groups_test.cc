// Tests groups that are founded on, removed from and returned to nodes that run.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

constexpr GroupId kSecond{2};

class GroupsTest : public testing::Test {
 protected:
  void Begin(int size, int founders, const Options& options = {}, int groups = 1,
             uint64_t seed = 1) {
    cluster_ =
        std::make_unique<TestCluster>(size, seed, options, groups, sim::WorldOptions{}, founders);
    lead_ = cluster_->WaitForLeader();
    other_ = cluster_->Follower();
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster_->Write(lead_, StrCat("line ", i)).ok());
  }
  ReplicaHost& host(int node) { return cluster_->host(node); }
  void RunFor(Duration time) { cluster_->world.RunFor(time); }
  Status Change(raft::ChangeKind kind, int node) {
    return cluster_->Change(lead_, {.changes = {{kind, NodeId(node)}}, .from_snapshot = true});
  }
  // Takes the node out of the configuration, and returns the index of that entry.
  LogIndex Expel(int node) {
    EXPECT_TRUE(Change(raft::ChangeKind::kRemove, node).ok());
    return host(lead_).raft(kGroup).configuration_index();
  }
  void Remove(int node, LogIndex removed_at, GroupId group = kGroup) {
    Status done = Internal("not called");
    host(node).RemoveGroup(group, removed_at, [&](Status status) { done = std::move(status); });
    EXPECT_FALSE(host(node).HasGroup(group));
    EXPECT_FALSE(done.ok());
    if (group == kGroup) cluster_->invariants.Removed(NodeId(node));
    RunFor(milliseconds(10));
    ASSERT_TRUE(done.ok()) << ToString(done);
  }
  StateMachine* NewMachine(int node, GroupId group) {
    auto& machines = cluster_->node(node).machines;
    return machines
        .emplace_back(std::make_unique<MemoryStateMachine>(&cluster_->images[node - 1], group))
        .get();
  }
  // Waits until a write to the second group is applied, whichever of the nodes leads it.
  bool SecondGroupWrites(const std::vector<int>& nodes, Duration limit) {
    int leader = 0;
    const auto serves = [&] {
      for (const int node : nodes) {
        if (host(node).is_leader(kSecond)) leader = node;
      }
      return leader != 0 && host(leader).applied_index(kSecond) == host(leader).last_index(kSecond);
    };
    if (!cluster_->world.RunUntilTrue(serves, limit)) return false;
    return cluster_
        ->Await(
            [&](ProposalCallback done) { host(leader).Propose(kSecond, "new", std::move(done)); })
        .ok();
  }

  std::unique_ptr<TestCluster> cluster_;
  int lead_ = 0, other_ = 0;
};

TEST_F(GroupsTest, RemovalAnswersPendingCallsLaterAndLeavesATombstone) {
  Begin(3, 3);
  const RaftTerm term = host(lead_).raft(kGroup).term();
  std::vector<Status> answers;
  host(lead_).Propose(kGroup, "x", [&](const StatusOr<ProposalResult>& result) {
    answers.push_back(result.status());
  });
  RunFor(microseconds(10));  // Its sync is under way.
  host(lead_).ReadBarrier(kGroup, [&](const Status& status) { answers.push_back(status); });
  host(lead_).RemoveGroup(kGroup, LogIndex{9},
                          [&](const Status& status) { answers.push_back(status); });
  EXPECT_TRUE(answers.empty());
  EXPECT_EQ(host(lead_).leading_groups(), 0u);
  EXPECT_TRUE(absl::IsUnavailable(host(lead_).AddGroup(kGroup, {}, &cluster_->machine(lead_))));
  RunFor(seconds(3));
  ASSERT_EQ(answers.size(), 3u);
  EXPECT_TRUE(absl::IsDeadlineExceeded(answers[0]));
  EXPECT_TRUE(absl::IsUnavailable(answers[1]));
  EXPECT_TRUE(answers[2].ok());
  const RecoveredGroup& left = cluster_->images[lead_ - 1].log.at(kGroup);
  EXPECT_TRUE(left.entries.empty());
  EXPECT_EQ(left.hard_state, (raft::HardState{.term = term, .vote = NodeId(lead_)}));
  EXPECT_EQ(left.removed_at, LogIndex{9});
}

TEST_F(GroupsTest, NodesFallSilentOnceTheirSleepingGroupIsRemoved) {
  Begin(3, 3);
  RunFor(seconds(2));
  for (int node = 1; node <= 3; ++node) ASSERT_EQ(host(node).sleeping_groups(), 1u);
  for (int node = 1; node <= 3; ++node) {
    Remove(node, LogIndex{9});
    EXPECT_EQ(host(node).sleeping_groups(), 0u);
  }
  RunFor(seconds(2));
  const uint64_t sent = cluster_->world.network().counters().sent;
  RunFor(seconds(10));
  EXPECT_EQ(cluster_->world.network().counters().sent, sent);
}

TEST_F(GroupsTest, StopAnswersARemovalThatIsNotDurable) {
  Begin(3, 3);
  Status done;
  host(other_).RemoveGroup(kGroup, LogIndex{9}, [&](Status status) { done = std::move(status); });
  host(other_).Stop();
  EXPECT_TRUE(absl::IsUnavailable(done));
}

TEST_F(GroupsTest, AReplicaReturnsWithAnEmptyAnOldOrAnUndeletedState) {
  enum class Left { kNothing, kState, kReplica };
  for (const Left left : {Left::kNothing, Left::kState, Left::kReplica}) {
    SCOPED_TRACE(static_cast<int>(left));
    Begin(3, 3);
    ASSERT_TRUE(cluster_->Converge());
    const LogIndex removed_at = Expel(other_);
    if (left != Left::kReplica) {
      Remove(other_, removed_at);
      if (left == Left::kNothing) cluster_->machine(other_).Replace({});
      ASSERT_TRUE(host(other_).AddGroup(kGroup, {}, &cluster_->machine(other_)).ok());
      EXPECT_EQ(host(other_).raft(kGroup).term(), host(lead_).raft(kGroup).term());
      RunFor(milliseconds(10));
      // After the restart the founding configuration names it as a voter.
      cluster_->process(other_).Crash();
      cluster_->Restart(other_);
      RunFor(seconds(3));
      EXPECT_TRUE(host(other_).raft(kGroup).IsVoter());
      EXPECT_FALSE(host(other_).raft(kGroup).MayCampaign());
      EXPECT_TRUE(host(other_).raft(kGroup).rejoining());
    }
    ASSERT_TRUE(Change(raft::ChangeKind::kAddLearner, other_).ok());
    const LogIndex added_at = host(lead_).raft(kGroup).configuration_index();
    EXPECT_NE(Message(Change(raft::ChangeKind::kAddVoter, other_)).find("snapshot"),
              std::string::npos);
    ASSERT_TRUE(cluster_->Converge());
    EXPECT_GE(host(other_).status(kGroup).snapshot, added_at);
    RunFor(milliseconds(200));
    ASSERT_TRUE(Change(raft::ChangeKind::kAddVoter, other_).ok());
    ASSERT_TRUE(host(lead_).TransferLeadership(kGroup, NodeId(other_)).ok());
    EXPECT_TRUE(
        cluster_->world.RunUntilTrue([&] { return cluster_->leader() == other_; }, seconds(2)));
  }
}

TEST_F(GroupsTest, AFollowerSendsANewLearnerNoSnapshotBelowItsEntry) {
  Begin(4, 3);
  ASSERT_TRUE(Change(raft::ChangeKind::kAddLearner, 4).ok());
  const LogIndex added_at = host(lead_).raft(kGroup).configuration_index();
  for (int i = 0; i < 500; ++i) {  // A busy leader has a follower send.
    host(lead_).Propose(kGroup, "more", [](const StatusOr<ProposalResult>&) {});
    RunFor(milliseconds(1));
  }
  ASSERT_TRUE(cluster_->Converge());
  EXPECT_EQ(host(lead_).counters().snapshots_ordered, 1u);
  EXPECT_EQ(host(4).counters().snapshots_installed, 1u);
  EXPECT_GE(host(4).status(kGroup).snapshot, added_at);
}

TEST_F(GroupsTest, AGroupThatIsAddedLateStillKnowsThatItsLogWasDamaged) {
  Begin(3, 3);
  cluster_->process(other_).Crash();
  cluster_->images[other_ - 1].log[kSecond] = {.hard_state = {.term = RaftTerm{5}},
                                               .repair_floor = RaftTerm{4}};
  cluster_->Restart(other_);
  RunFor(seconds(1));
  StateMachine* const machine = NewMachine(other_, kSecond);
  const raft::Configuration alone({NodeId(other_)});
  EXPECT_TRUE(absl::IsDataLoss(host(other_).FoundGroup(kSecond, alone, machine)));
  ASSERT_TRUE(host(other_).AddGroup(kSecond, {}, machine).ok());
  EXPECT_TRUE(host(other_).status(kSecond).repairing);
  Remove(other_, LogIndex{3}, kSecond);
  ASSERT_TRUE(host(other_).AddGroup(kSecond, {}, machine).ok());
  EXPECT_TRUE(host(other_).status(kSecond).repairing);
}

TEST_F(GroupsTest, ANodeThatJoinedLaterFoundsAGroupWithoutWaiting) {
  Options options;
  options.identity_path = "identity";
  Begin(4, 3, options);
  const raft::Configuration founding({NodeId{2}, NodeId{3}, NodeId{4}});
  EXPECT_TRUE(absl::IsInvalidArgument(host(4).FoundGroup(kSecond, {}, NewMachine(4, kSecond))));
  for (const int node : {4, 3}) {  // Node 2 never comes.
    RunFor(milliseconds(70));
    ASSERT_TRUE(host(node).FoundGroup(kSecond, founding, NewMachine(node, kSecond)).ok());
    EXPECT_FALSE(host(node).waiting());
  }
  EXPECT_TRUE(SecondGroupWrites({3, 4}, milliseconds(150)));
}

TEST_F(GroupsTest, AStateAheadOfAnEmptyLogServesQuickly) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Begin(3, 3, {}, 1, seed);
    for (int node = 1; node <= 3; ++node) {
      cluster_->images[node - 1].states[kSecond] = {
          .index = LogIndex{70},
          .term = RaftTerm{9},
          .configuration = cluster_->machine(lead_).configuration()};
      ASSERT_TRUE(host(node).AddGroup(kSecond, {}, NewMachine(node, kSecond)).ok());
      RunFor(milliseconds(static_cast<int64_t>(seed % 4)));
    }
    EXPECT_TRUE(SecondGroupWrites({1, 2, 3}, milliseconds(100)));
  }
}

TEST_F(GroupsTest, ManyLearnersNeedTheElasticFormats) {
  Begin(3, 3);
  raft::ConfigurationChange change;
  for (uint64_t i = 0; i < raft::kLearnersMax; ++i) {
    change.changes.push_back({raft::ChangeKind::kAddLearner, NodeId(100 + i)});
  }
  host(lead_).AllowFormats(kWireVersionRecords);
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster_->Change(lead_, change)));
  host(lead_).AllowFormats(kWireVersionElastic);
  ASSERT_TRUE(cluster_->Change(lead_, change).ok());
  ASSERT_TRUE(cluster_->Converge());
  EXPECT_EQ(host(other_).raft(kGroup).configuration().state().learners.size(), raft::kLearnersMax);
}

TEST_F(GroupsTest, LeadersStayWhenTheyAreNotBalancedByCount) {
  Begin(3, 3, {}, 9);
  for (int node = 1; node <= 3; ++node) host(node).BalanceLeadersByCount(false);
  RunFor(seconds(2));
  for (const GroupId group : host(1).groups()) {
    for (const int node : {2, 3}) host(node).TransferLeadership(group, NodeId{1}).IgnoreError();
  }
  RunFor(seconds(30));
  EXPECT_EQ(host(1).leading_groups(), 9u);
  host(1).BalanceLeadersByCount(true);
  RunFor(seconds(30));
  EXPECT_EQ(host(1).leading_groups(), 3u);
}

TEST_F(GroupsTest, TheLogsOfAllGroupsShareOneBudget) {
  Options options;
  options.retained_bytes_max = 50'000;
  options.retained_bytes_per_node_max = 100'000;
  Begin(1, 1, options, 10);
  for (uint64_t group = 2; group <= 10; ++group) {
    for (int i = 0; i < 40; ++i) {
      host(1).Propose(GroupId(group), std::string(1000, 'x'),
                      [](const StatusOr<ProposalResult>&) {});
    }
  }
  RunFor(seconds(3));
  size_t retained = 0;
  for (const GroupId group : host(1).groups()) retained += host(1).status(group).retained_bytes;
  EXPECT_LE(retained, 100'000u);
  EXPECT_GT(retained, 40'000u);
  EXPECT_EQ(host(1).status(kGroup).counters.compactions, 0u);  // It is small.
}

}  // namespace
}  // namespace quadraft::replica
