// Queries that need more than their memory, on a whole node: its disk is theirs to use, never to fill, and is tidy afterwards.
#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1};
// Over remote shards each different term stays in memory (docs/distributed-queries.md). The elastic
// variant therefore has more rows, which are made of few terms.
const int kRows = TestIsElastic() ? 24'000 : 6000;
const int kSubjects = TestIsElastic() ? 200 : kRows;
const int kObjects = TestIsElastic() ? 199 : kRows;

class SpillTest : public testing::Test {
 protected:
  SpillTest() : cluster_(/*seed=*/1, /*nodes=*/1, {}, 0, [](NodeId, NodeOptions* options) { options->query_memory_bytes_max = 300'000; }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    for (int i = 0; i < kRows;) {
      std::string text = "INSERT DATA {";
      for (const int end = i + 1000; i < end; ++i) StrAppend(&text, " <urn:", i % kSubjects, "> <urn:p> \"text ", i * 7919 % kObjects, "\" .");
      EXPECT_EQ(cluster_.Update(kNode, text + " }")->status, 200);
    }
    cluster_.world().RunFor(milliseconds(100));  // Every shard applies the last commit, so local reads see it.
  }

  static http::Request Sorted() {
    return SimCluster::QueryRequest("SELECT ?s ?o { ?s <urn:p> ?o } ORDER BY DESC(?o)", "consistency=local", "text/csv");
  }
  sim::SimDisk& disk() { return cluster_.process(kNode).disk(); }
  size_t Files() { return disk().Exists("spill") ? disk().List("spill")->size() : 0; }

  SimCluster cluster_;
};

TEST_F(SpillTest, AFullDiskEndsTheQueryAlone) {
  const auto answer = cluster_.Call(kNode, Sorted());
  ASSERT_EQ(answer->status, 200) << answer->body;
  EXPECT_EQ(std::count(answer->body.begin(), answer->body.end(), '\n'), kRows + 1);
  EXPECT_TRUE(disk().Exists("spill")) << "it fitted into memory";
  EXPECT_EQ(Files(), 0u);

  const uint64_t capacity = disk().capacity_bytes();
  disk().set_capacity_bytes(disk().used_bytes() + 50'000);
  const auto refused = cluster_.Call(kNode, Sorted());
  EXPECT_EQ(refused->status, 429) << refused->body;
  EXPECT_NE(refused->body.find("the disk is nearly full"), std::string::npos) << refused->body;
  EXPECT_EQ(Files(), 0u);
  disk().set_capacity_bytes(capacity);
  EXPECT_EQ(cluster_.Call(kNode, Sorted())->status, 200);
  EXPECT_EQ(cluster_.fatal_errors(), 0);
}

TEST_F(SpillTest, WhatACrashLeavesGoesAtTheStart) {
  cluster_.Send(kNode, Sorted(), [](StatusOr<http::Response>) {});
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return Files() > 0; }, seconds(5)));
  cluster_.process(kNode).Crash(sim::CrashKind::kKill);
  EXPECT_GT(Files(), 0u);
  cluster_.process(kNode).Start();
  ASSERT_TRUE(cluster_.WaitForLeader());
  EXPECT_EQ(Files(), 0u);
}

}  // namespace
}  // namespace quadraft::node
