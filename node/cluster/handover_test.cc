// A node that ends on purpose leaves nobody in doubt.
#include "node/cluster/handover.h"

#include <gtest/gtest.h>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kNodes = 3;

TEST(HandoverTest, WhatALeaderHasUnderWayIsDoneBeforeItEnds) {
  SimCluster cluster(1);
  int sent = 0;
  for (int round = 0; round < 10; ++round) {
    ASSERT_TRUE(cluster.WaitForLeader());
    cluster.world().RunFor(milliseconds(500));
    const NodeId leader = *cluster.leader();
    const int all = sent + 64;
    int answered = sent;
    bool drained = false;
    while (sent < all) {
      const std::string text = StrCat("INSERT DATA { <http://e/a> <http://e/n> ", ++sent, " }");
      cluster.Send(leader, SimCluster::UpdateRequest(text),
                   [&](const StatusOr<http::Response>& answer) {
                     ++answered;
                     ASSERT_TRUE(answer.ok()) << answer.status();
                     EXPECT_EQ(answer->status, 200) << answer->body;
                   });
      cluster.world().RunFor(microseconds(50));
      if (sent == all - 32) cluster.node(leader)->Drain(seconds(5), [&] { drained = true; });
    }
    ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return drained; }, seconds(6)));
    EXPECT_EQ(answered, all);
    EXPECT_NE(cluster.leader(), leader);
    cluster.process(leader).Crash(sim::CrashKind::kKill);
    cluster.process(leader).Start();
  }
  ASSERT_TRUE(cluster.WaitForLeader());
  // The last round may have restarted node 1, which does not listen yet.
  cluster.world().RunFor(milliseconds(500));
  EXPECT_EQ(cluster.Select(NodeId{1}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), StrCat(sent, "\n"));
}

TEST(HandoverTest, EndsInTimeWhenNobodyCanTakeOver) {
  SimCluster cluster(4);
  ASSERT_TRUE(cluster.WaitForLeader());
  const NodeId leader = *cluster.leader();
  for (uint64_t node = 1; node <= kNodes; ++node) {
    if (NodeId{node} != leader) cluster.process(NodeId{node}).Crash(sim::CrashKind::kKill);
  }
  bool drained = false;
  cluster.node(leader)->Drain(seconds(5), [&] { drained = true; });
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return drained; }, seconds(6)));

  SimCluster alone(5, 1);
  ASSERT_TRUE(alone.WaitForLeader());
  drained = false;
  alone.node(NodeId{1})->Drain(seconds(5), [&] { drained = true; });
  EXPECT_TRUE(alone.world().RunUntilTrue([&] { return drained; }, seconds(1)));
}

}  // namespace
}  // namespace quadraft::node
