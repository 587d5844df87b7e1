// Whole nodes on disks without a free byte: none ends, reads go on, and what was asked for happens
// once there is space.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

constexpr int kQuads = 400;  // Of a batch.

struct FullDiskTest : testing::Test {
  FullDiskTest()
      : cluster(/*seed=*/1, /*nodes=*/3, {}, 0, [](NodeId, NodeOptions* options) {
          options->kv.write_buffer_bytes = 64u << 10;  // So that LevelDB has work all the time.
          options->state.index.recent_rows_max = 256;
        }) {
    EXPECT_TRUE(cluster.WaitForLeader());
  }
  static std::string Batch(int number) {
    std::string text = "INSERT DATA {";
    for (int i = 0; i < kQuads; ++i)
      StrAppend(&text, " <urn:", number, ":", i, "> <urn:p", number, "> \"text ", i * 7919 % kQuads,
                "\" .");
    return text + " }";
  }
  int Status(StatusOr<http::Response> response) { return response.ok() ? response->status : 0; }
  std::string Count(uint64_t node, int number, std::string parameters = {}) {
    return cluster.Select(NodeId{node},
                          StrCat("SELECT (COUNT(*) AS ?n) { ?s <urn:p", number, "> ?o }"),
                          std::move(parameters));
  }
  // Somebody else leaves so much, and takes what the node had in reserve.
  void LeaveOnly(uint64_t bytes) {
    for (const NodeId id : cluster.all_nodes()) {
      sim::SimDisk& disk = cluster.process(id).disk();
      disk.set_capacity_bytes(disk.used_bytes() + bytes);
    }
  }
  void MakeRoom() {
    for (const NodeId id : cluster.all_nodes())
      cluster.process(id).disk().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes);
  }
  uint64_t Refused(NodeId id) { return cluster.process(id).disk().refused_for_space(); }

  SimCluster cluster;
};

TEST_F(FullDiskTest, NoNodeEndsAndAllGoesOnWithoutARestart) {
  int next = 0;
  std::string expected = StrCat(kQuads, "\n");
  for (int round = 0; round < 6; ++round) {
    const int first = next;
    for (int i = 0; i < 6; ++i)
      ASSERT_EQ(Status(cluster.Update(NodeId{1}, Batch(next++))), 200) << next;
    // Every member gets it all: one that lacks the last entries cannot say that it reads the
    // latest.
    cluster.world().RunFor(milliseconds(50));
    LeaveOnly(static_cast<uint64_t>(round) * 1000);  // Merges and compactions are under way.
    EXPECT_EQ(Status(cluster.Update(NodeId{2}, Batch(1000))), 507);
    for (const uint64_t id : {1, 2, 3}) EXPECT_EQ(Count(id, next - 1), expected) << id;
    int deleted = 0;
    cluster.Send(
        NodeId{3}, SimCluster::UpdateRequest(StrCat("DELETE WHERE { ?s <urn:p", first, "> ?o }")),
        [&](StatusOr<http::Response> response) { deleted = Status(std::move(response)); },
        seconds(60));
    cluster.world().RunFor(seconds(5));
    // With several shards the deletion has its timestamp before it is durable, and linearizable
    // reads wait for it (docs/operations.md).
    const std::string freshness = TestShards() > 1 ? "consistency=local" : "";
    for (const uint64_t id : {1, 2, 3}) EXPECT_EQ(Count(id, next - 1, freshness), expected) << id;
    MakeRoom();
    ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return deleted != 0; }, seconds(20)));
    EXPECT_EQ(deleted, 200);
    // Each node tells the others at its next poll, so the next round's inserts are accepted.
    cluster.world().RunFor(seconds(2));
    for (const uint64_t id : {1, 2, 3}) {
      EXPECT_EQ(Count(id, first), "0\n");
      for (int i = first + 1; i < next; ++i) EXPECT_EQ(Count(id, i), expected) << id << " " << i;
    }
  }
  for (const NodeId id : cluster.holders()) EXPECT_GT(Refused(id), 10u);
  EXPECT_EQ(cluster.fatal_errors(), 0);
}

}  // namespace
}  // namespace quadraft::node
