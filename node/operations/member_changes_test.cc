#include "node/operations/member_changes.h"

#include <gtest/gtest.h>

#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr NodeId kJoiner{4};

// The parameter is the number of shards of a classic cluster.
class MemberChangesTest : public testing::TestWithParam<uint32_t> {
 protected:
  MemberChangesTest() : cluster_({.nodes = 3, .joiners = 1, .shards = GetParam(), .replicas = 0}) {}

  json Changes() {
    json changes = json::array();
    const json page = cluster_.Page(cluster_.follower(), "/tasks");
    for (const json& task : page["tasks"]) {
      if (task["kind"] == "members") changes.push_back(task);
    }
    return changes;
  }

  void AddJoiner() {
    cluster_.Page(*cluster_.leader(), "/members", "add=4", "POST");
    cluster_.Run(seconds(5));
  }

  int GroupsWithJoiner() {
    const replica::ReplicaHost& replicas = cluster_.node(*cluster_.leader())->replicas();
    return static_cast<int>(std::ranges::count_if(replicas.groups(), [&replicas](GroupId group) {
      return replicas.raft(group).configuration().Members().Contains(kJoiner);
    }));
  }

  OperationsCluster cluster_;
};

TEST_P(MemberChangesTest, ACancelRestoresTheMembersEvenUnderANewLeader) {
  cluster_.process(kJoiner).Crash();
  AddJoiner();
  EXPECT_GE(GroupsWithJoiner(), GetParam());
  cluster_.Restart(*cluster_.leader());
  const json changes = Changes();
  ASSERT_EQ(changes.size(), 1);
  EXPECT_EQ(changes[0]["what"], "adds node 4; node 4 does not answer");
  const std::string path = "/members/changes/" + changes[0]["id"].dump();
  EXPECT_EQ(cluster_.Page(cluster_.follower(), path, "dry-run=true", "DELETE")["effects"][0],
            "The cluster removes node 4.");
  EXPECT_GE(GroupsWithJoiner(), GetParam());
  EXPECT_EQ(cluster_.Page(cluster_.follower(), path, "", "DELETE")["members"].size(), 3);
  cluster_.Run(seconds(5));
  EXPECT_EQ(GroupsWithJoiner(), 0);
  EXPECT_EQ(Changes().size(), 0);
  EXPECT_EQ(cluster_.Ask(cluster_.follower(), "DELETE", path).status, 404);
}

TEST_P(MemberChangesTest, AChangeLeavesTheListOnceItIsComplete) {
  cluster_.process(kJoiner).Crash();
  AddJoiner();
  EXPECT_EQ(Changes().size(), 1);
  cluster_.process(kJoiner).Start();
  cluster_.Run(seconds(15));
  EXPECT_EQ(Changes().size(), 0);
  EXPECT_GE(GroupsWithJoiner(), GetParam());
}

INSTANTIATE_TEST_SUITE_P(Shards, MemberChangesTest, testing::Values(1, 3));

}  // namespace
}  // namespace quadraft::node
