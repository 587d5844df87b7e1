// What a cluster with many nodes and shards does differently (docs/scaling.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "node/testing/elastic_cluster.h"
#include "node/update/cross_shard_update.h"

namespace quadraft::node {
namespace {

class LargeClusterTest : public testing::Test {
 protected:
  static constexpr int kFounders = 12, kNodes = Shards::kManyNodes;
  static constexpr uint32_t kShards = 72;
  static constexpr Duration kHeadInterval = seconds(20);

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ASSERT_EQ(cluster_.Ask(NodeId{1}, "POST", "/balance/pause").status, 200);
    // The founders beyond the wanted voters become learners first.
    cluster_.world().RunFor(seconds(2));
    for (int id = kFounders + 1; id <= kNodes; ++id) {
      const http::Response added = cluster_.Ask(NodeId{1}, "POST", "/members", StrCat("add=", id));
      ASSERT_EQ(added.status, 200) << added.body;
    }
    cluster_.world().RunFor(seconds(2));
    ASSERT_TRUE(cluster_.WaitUntilSettled());
  }
  std::string InsertIntoShards(size_t count) {
    std::string text = "INSERT DATA {";
    for (size_t i = 0; i < count; ++i) StrAppend(&text, cluster_.SubjectIn(i), " <urn:p> 1 . ");
    return text + "}";
  }
  // Returns how many participants each shard lists that has an unfinished transaction.
  std::map<ShardId, size_t> Unfinished() {
    std::map<ShardId, size_t> listed;
    for (const NodeId id : cluster_.Running()) {
      for (const Shards::Part& part : cluster_.node(id)->shards().all()) {
        if (!part.shard->is_local()) continue;
        for (const auto& head : part.shard->state().transactions().Unfinished())
          listed[part.id] = head.participants.size();
      }
    }
    return listed;
  }
  int64_t Answering() {
    const auto page = nlohmann::json::parse(cluster_.Ask(NodeId{20}, "GET", "/cluster").body);
    return std::ranges::count_if(page.at("nodes"), [](const auto& row) {
      return row.at("answers") == true && row.contains("version");
    });
  }

  const NodeId learner_{kNodes};
  ElasticCluster cluster_{/*seed=*/1,
                          {.nodes = kFounders, .joiners = kNodes - kFounders, .shards = kShards},
                          [](NodeId, NodeOptions* options) {
                            options->audit.of = AuditTrailOptions::Of::kChanges;
                            options->audit.log.head_interval = kHeadInterval;
                          }};
};

TEST_F(LargeClusterTest, OnlyTheAnchorListsAllParticipantsAndADeadCoordinatorLeavesNothing) {
  cluster_.Send(learner_, SimCluster::UpdateRequest(InsertIntoShards(kShards)),
                [](const StatusOr<http::Response>&) {});
  ASSERT_TRUE(
      cluster_.world().RunUntilTrue([&] { return Unfinished().size() == kShards; }, seconds(1)));
  const ShardId anchor = cluster_.directory().shards.front().id;
  for (const auto& [shard, listed] : Unfinished())
    EXPECT_EQ(listed, shard == anchor ? kShards : CrossShardUpdate::kListedParticipantsMax);
  cluster_.process(learner_).Crash(sim::CrashKind::kKill);
  cluster_.world().RunFor(seconds(3));
  EXPECT_TRUE(Unfinished().empty());
  const std::string count = "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }";
  EXPECT_EQ(cluster_.Select(NodeId{1}, count), "0\n");

  // An update of more than 64 subjects reads only their shards.
  const NodeId holder = cluster_.directory().shards.back().voters.front();
  const Shard& unnamed = cluster_.node(holder)->shards()[kShards - 1];
  const uint64_t reads = unnamed.reads();
  EXPECT_EQ(cluster_.Update(holder, InsertIntoShards(kShards - 1))->status, 200);
  EXPECT_EQ(unnamed.reads(), reads);
  EXPECT_EQ(cluster_.Select(NodeId{1}, count), StrCat(kShards - 1, "\n"));
}

TEST_F(LargeClusterTest, ClusterPageReadsTheReportsAndWorksWithoutTheLeader) {
  cluster_.world().RunFor(seconds(2));
  cluster_.process(learner_).Crash(sim::CrashKind::kKill);
  EXPECT_EQ(Answering(), kNodes) << "the last report counts for two intervals";
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(Answering(), kNodes - 1);
  cluster_.world().RunFor(seconds(1));
  cluster_.process(cluster_.leader().value()).Crash(sim::CrashKind::kKill);
  EXPECT_EQ(Answering(), kNodes - 2);
}

TEST_F(LargeClusterTest, HeadsOfAuditLogsShareEntries) {
  const store::GraphState& system = cluster_.node(learner_)->shards().system().state();
  ASSERT_EQ(cluster_.Ask(learner_, "GET", "/audit/heads").body, "");
  for (const NodeId id : cluster_.Running())
    ASSERT_EQ(cluster_.Update(id, InsertIntoShards(1))->status, 200);
  const LogIndex before = system.applied_index();
  cluster_.world().RunFor(kHeadInterval + 2 * MetadataBatch::kOpenFor);
  EXPECT_EQ(std::ranges::count(cluster_.Ask(learner_, "GET", "/audit/heads").body, '\n'), kNodes);
  EXPECT_LT(system.applied_index().value() - before.value(), kNodes / 2U);
}

}  // namespace
}  // namespace quadraft::node
