#include "node/shard/scrub.h"

#include <gtest/gtest.h>

#include "core/env/replace_file.h"
#include "node/testing/sim_cluster.h"
#include "sim/world/disk.h"

namespace quadraft::node {
namespace {

constexpr Duration kEvery = seconds(60);

class ScrubTest : public testing::Test {
 protected:
  explicit ScrubTest(int nodes = 3)
      : cluster_(1, nodes, {}, 0, [](NodeId, NodeOptions* options) {
          options->scrub = {.every = kEvery, .bytes_per_second_max = 1u << 20};
          options->state.index.recent_rows_max = 64;
        }) {}

  void Fill() {
    ASSERT_TRUE(cluster_.WaitForLeader());
    for (int i = 0; i < 40; ++i) {
      std::string text = "INSERT DATA {";
      for (int j = 0; j < 50; ++j)
        StrAppend(&text, " <http://e/s", i, "/", j, "> <http://e/p> \"", i * j,
                  " and some text\" .");
      ASSERT_EQ(cluster_.Update(NodeId{1}, text + " }")->status, 200);
    }
  }
  // What was in LevelDB's memory alone goes to its tables.
  void RestartProcess(NodeId node) {
    cluster_.process(node).Crash(sim::CrashKind::kKill);
    cluster_.process(node).Start();
  }
  // A bit in the midst of every table of LevelDB.
  void DamageTables(NodeId node) {
    sim::SimDisk& disk = cluster_.process(node).disk();
    int damaged = 0;
    const std::vector<std::string> names = *disk.List("state");
    for (const std::string& name : names) {
      if (!name.ends_with(".ldb")) continue;
      const std::string path = StrCat("state/", name);
      ASSERT_TRUE(disk.FlipBit(path, *disk.FileSize(path) / 2, 3).ok());
      ++damaged;
    }
    ASSERT_GT(damaged, 0);
  }

  SimCluster cluster_;
};

class ScrubAloneTest : public ScrubTest {
 protected:
  ScrubAloneTest() : ScrubTest(1) {}
};

TEST_F(ScrubTest, DamageIsFoundAndBroughtBackByTheOthers) {
  Fill();
  const NodeId node = cluster_.follower_with_shards();
  RestartProcess(node);
  cluster_.world().RunFor(seconds(5));
  DamageTables(node);
  ASSERT_TRUE(
      cluster_.world().RunUntilTrue([&] { return cluster_.fatal_errors() > 0; }, 10 * kEvery));
  cluster_.process(node).Start();
  cluster_.world().RunFor(milliseconds(1));
  ASSERT_TRUE(cluster_.world().RunUntilTrue(
      [&] {
        return cluster_.node(node) != nullptr && cluster_.node(node)->shards().quad_count() == 2000;
      },
      seconds(60)));
  Shards& shards = cluster_.node(node)->shards();
  for (size_t i = 0; i < shards.size(); ++i) {
    const Status sound = shards[i].state().CheckConsistency();
    EXPECT_TRUE(sound.ok()) << ToString(sound);
  }
  cluster_.world().RunFor(3 * kEvery);
  EXPECT_EQ(cluster_.fatal_errors(), 1) << "it is given up once";
}

// `quadraft-sim run --scenario register --seed 75`: with two other nodes gone for good, the vote of
// one that had read wrongly once was missed.
TEST_F(ScrubTest, WhatIsSoundWhenReadAgainIsKept) {
  Fill();
  const NodeId node = cluster_.follower_with_shards();
  cluster_.process(node).Crash(sim::CrashKind::kKill);
  sim::SimDisk& disk = cluster_.process(node).disk();
  ASSERT_TRUE(ReplaceFile(disk, "log", "log/state-suspected", "a bit flipped on its way").ok());
  cluster_.process(node).Start();
  cluster_.world().RunFor(seconds(5));
  ASSERT_NE(cluster_.node(node), nullptr);
  EXPECT_EQ(cluster_.node(node)->shards().quad_count(), 2000u);
  EXPECT_FALSE(disk.Exists("log/state-suspected"));
  EXPECT_FALSE(disk.Exists("state-damaged"));
}

TEST_F(ScrubAloneTest, WithoutOthersTheNodeGoesOn) {
  Fill();
  const NodeId only_holder = cluster_.holders().front();
  RestartProcess(only_holder);
  cluster_.world().RunFor(seconds(5));
  DamageTables(only_holder);
  cluster_.world().RunFor(3 * kEvery);
  EXPECT_EQ(cluster_.fatal_errors(), 0);
  EXPECT_NE(cluster_.node(only_holder), nullptr);
}

}  // namespace
}  // namespace quadraft::node
