// Updates of several shards make progress while other clients keep changing what they read. All
// times are virtual.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>

#include "node/testing/sharded_cluster.h"

namespace quadraft::node {
namespace {

// The parameter is the seed.
class ContentionTest : public testing::TestWithParam<uint64_t> {
 protected:
  static constexpr uint32_t kShards = 24;

  void SetUp() override { ASSERT_TRUE(cluster_.WaitForAllLeaders()); }

  // Starts a client that sends one update after another, with a random pause of up to `pause_max`.
  void KeepSending(size_t client, const std::function<std::string()>& text, Duration pause_max) {
    sim::World& world = cluster_.world();
    const auto sent = world.now();
    const auto answered = [=, this, &world](const StatusOr<http::Response>& response) {
      if (stopped_) return;
      EXPECT_EQ(ShardedCluster::StatusOf(response), 200);
      ++answers_;
      slowest_ = std::max<Duration>(slowest_, world.now() - sent);
      world.After(Duration(world.random("test/pause").Between(0, pause_max.count())),
                  [=, this] { KeepSending(client, text, pause_max); });
    };
    cluster_.Send(ShardedCluster::kNodes[client % ShardedCluster::kNodes.size()],
                  SimCluster::UpdateRequest(text()), answered);
  }
  void TearDown() override { stopped_ = true; }

  void ExpectThatACountOfAllShardsCommits(Duration writers_pause_max) {
    for (size_t shard = 0; shard < kShards; ++shard) {
      const auto insert = [this, subject = cluster_.SubjectIn(shard)] {
        return StrCat("INSERT DATA { ", subject, " <urn:p> ", answers_, " }");
      };
      KeepSending(shard, insert, writers_pause_max);
    }
    cluster_.world().RunFor(milliseconds(100));
    const http::Request count = SimCluster::UpdateRequest(
        "INSERT { <urn:total> <urn:is> ?n } WHERE { SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o } }");
    int status = 0;
    cluster_.Send(NodeId{1}, count, [&](const StatusOr<http::Response>& response) {
      if (!stopped_) status = ShardedCluster::StatusOf(response);
    });
    cluster_.world().RunUntilTrue([&] { return status != 0; }, milliseconds(500));
    EXPECT_EQ(status, 200);
  }

  bool stopped_ = false;
  size_t answers_ = 0;
  Duration slowest_{0};
  ShardedCluster cluster_{GetParam(), kShards};
};

TEST_P(ContentionTest, UpdateThatReadsManyBusyShardsCommits) {
  ExpectThatACountOfAllShardsCommits(milliseconds(2));
}

TEST_P(ContentionTest, UpdateCommitsIfOtherShardsRejectEachAttempt) {
  ExpectThatACountOfAllShardsCommits(milliseconds(40));
}

TEST_P(ContentionTest, UpdatesThatCannotShareATransactionTakeTurns) {
  const auto counters = [this](const char* value) {
    std::string quads;
    for (size_t shard = 0; shard < 5; ++shard)
      StrAppend(&quads, cluster_.SubjectIn(shard), " <urn:n> ", value, " . ");
    return quads;
  };
  ASSERT_EQ(cluster_.Update(NodeId{1}, StrCat("INSERT DATA { ", counters("0"), " }"))->status, 200);
  for (size_t client = 0; client < 27; ++client) {
    // Each client also names a subject of its own, so no other can take its update along.
    const auto increment = [=] {
      return StrCat("DELETE { ", counters("?a"), " } INSERT { ", counters("?b"), "<urn:client",
                    client, "> <urn:saw> ?a } WHERE { ", counters("?a"), " BIND(?a + 1 AS ?b) }");
    };
    KeepSending(client, increment, Duration(0));
  }
  cluster_.world().RunFor(seconds(3));
  EXPECT_GT(answers_, 180u);
  EXPECT_LT(slowest_, seconds(2));
}

TEST_P(ContentionTest, DifferentUpdatesThatReadTheSamePatternTakeTurns) {
  constexpr size_t kUpdates = 60;
  for (size_t i = 0; i < kUpdates; ++i) {
    const std::string text = StrCat(
        "INSERT { <urn:ticket", i, "> <urn:n> ?n } WHERE { SELECT (COUNT(*) AS ?n) { ?s ?p ?o } }");
    cluster_.Send(ShardedCluster::kNodes[i % ShardedCluster::kNodes.size()],
                  SimCluster::UpdateRequest(text), [this](const auto&) { ++answers_; });
  }
  ASSERT_TRUE(cluster_.world().RunUntilTrue([this] { return answers_ == kUpdates; }, seconds(5)));
  EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT (COUNT(DISTINCT ?n) AS ?c) { ?s ?p ?n }"), "60\n");
  EXPECT_LT(cluster_.Metric("quadraft_update_conflicts_total"), 2 * kUpdates);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ContentionTest, testing::Values(1, 2, 3));

}  // namespace
}  // namespace quadraft::node
