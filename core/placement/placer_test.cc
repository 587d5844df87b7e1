#include "core/placement/placer.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/env/random.h"
#include "core/placement/regions.h"
#include "gtest/gtest.h"

namespace quadraft::placement {
namespace {

constexpr uint64_t kMb = uint64_t{1} << 20;

// A cluster that carries out plans. Each move ends in a round with a chance of one half.
struct Model {
  Model(uint64_t nodes, uint64_t shards, uint64_t zone_count = 1, uint64_t seed = 1)
      : random(seed), zones(zone_count) {
    for (uint64_t i = 0; i < nodes; ++i) Join();
    for (uint64_t i = 1; i <= shards; ++i) directory.shards.push_back({.id = ShardId(i)});
    PlaceInitially(policy, &directory);
    for (const ShardRow& row : directory.shards) seen.shards[row.id].leader = row.voters.front();
  }

  NodeId Join(uint32_t weight = kDefaultWeight) {
    const NodeId node(directory.nodes.size() + 1);
    directory.nodes[node].locality = {StrCat("z", node.value() % zones), "", weight};
    seen.nodes[node] = {.liveness = Liveness::kLive, .priority = 100};
    return node;
  }
  ShardRow& Row(ShardId shard) { return directory.shards[shard.value() - 1]; }
  NodeState& State(uint64_t node) { return seen.nodes[NodeId(node)]; }
  Plan Look() const { return MakePlan(directory, seen, policy); }

  void Finish(ShardRow& row, const Move& move) {
    if (!move.cancelled) {
      std::erase(row.voters, move.from);
      std::erase(row.learners, move.from);
      if (move.to != NodeId()) row.voters.push_back(move.to);
    }
    if (!row.HasVoter(seen.shards[row.id].leader)) seen.shards[row.id].leader = row.voters.front();
    row.move.reset();
  }

  // Returns true if anything has happened.
  bool Round() {
    Observations noisy = seen;
    for (auto& [id, shard] : noisy.shards)
      shard.load *= 1 + static_cast<double>(random.Between(-10, 10)) / 100;
    const Plan plan = MakePlan(directory, noisy, policy);
    for (const PlannedMove& move : plan.moves) {
      ShardRow& row = Row(move.shard);
      EXPECT_FALSE(row.move.has_value());
      EXPECT_TRUE(move.to == NodeId() || (seen.IsLive(move.to) && !row.NeedsReplicaOn(move.to)));
      row.move = Move{.id = ++moves, .from = move.from, .to = move.to, .reason = move.reason};
    }
    for (const LeaderTransfer& transfer : plan.transfers) {
      EXPECT_TRUE(Row(transfer.shard).HasVoter(transfer.to));
      seen.shards[transfer.shard].leader = transfer.to;
    }
    bool active = !plan.transfers.empty();
    std::map<NodeId, size_t> incoming;
    for (ShardRow& row : directory.shards) {
      if (!row.move) continue;
      active = true;
      const Move move = *row.move;
      EXPECT_TRUE(move.to == NodeId() || ++incoming[move.to] <= policy.streams_max);
      if (random.OneIn(2)) Finish(row, move);
    }
    return active;
  }

  // Runs until 30 rounds in a row have changed nothing.
  void Settle() {
    int quiet = 0;
    for (int round = 0; round < 2000 && quiet < 30; ++round) quiet = Round() ? 0 : quiet + 1;
    EXPECT_EQ(quiet, 30);
  }

  uint64_t Count(NodeId node) const {
    return static_cast<uint64_t>(std::ranges::count_if(
        directory.shards, [node](const ShardRow& row) { return row.HasVoter(node); }));
  }
  uint64_t Leads(uint64_t node) const {
    return static_cast<uint64_t>(std::ranges::count_if(
        seen.shards, [node](const auto& entry) { return entry.second.leader == NodeId(node); }));
  }
  size_t ZonesOf(const std::vector<NodeId>& nodes) const {
    std::set<std::string> names;
    for (const NodeId node : nodes) names.insert(directory.nodes.at(node).locality.zone);
    return names.size();
  }

  Random random;
  uint64_t zones, moves = 0;
  Policy policy;
  Directory directory;
  Observations seen;
};

// Returns how many copies of the first twelve shards lie beside a copy of the shard twelve above.
size_t CopiesBesidePartners(Model& model) {
  size_t copies = 0;
  for (uint64_t shard = 1; shard <= 12; ++shard) {
    for (const NodeId node : model.Row(ShardId(shard)).voters)
      copies += model.Row(ShardId(shard + 12)).HasVoter(node) ? 1 : 0;
  }
  return copies;
}

TEST(PlacerTest, ShardsThatAreOftenJoinedComeToShareTheirNodes) {
  Model model(9, 24, 3);
  std::map<std::pair<ShardId, ShardId>, double> joins;
  // The first placement repeats its sets of nodes, so the rows are mixed.
  for (size_t i = 13; i < 24; ++i)
    std::swap(model.directory.shards[12].voters, model.directory.shards[i].voters);
  for (ShardRow& row : model.directory.shards)
    model.seen.shards[row.id] = {.load = 300, .leader = row.voters.front()};
  for (uint64_t shard = 1; shard <= 12; ++shard) joins[{ShardId(shard), ShardId(shard + 12)}] = 5;
  model.seen.joins = joins;
  model.Settle();
  ASSERT_LE(CopiesBesidePartners(model), 18);
  EXPECT_EQ(model.moves, 0);

  for (auto& [pair, rate] : model.seen.joins) rate = 200;
  model.directory.paused.insert(Reason::kLoad);
  EXPECT_TRUE(model.Look().moves.empty());
  model.directory.paused.clear();
  model.Settle();
  EXPECT_GE(CopiesBesidePartners(model), 33);
  for (const ShardRow& row : model.directory.shards) EXPECT_EQ(model.ZonesOf(row.voters), 3);

  // New nodes still get their share.
  for (int i = 0; i < 3; ++i) model.Join();
  model.Settle();
  for (uint64_t node = 1; node <= 12; ++node) EXPECT_GE(model.Count(NodeId(node)), 4);
}

TEST(PlacerTest, AShardThatIsJoinedWithAllOthersHasNoPartner) {
  Model model(9, 24, 3);
  for (uint64_t shard = 2; shard <= 24; ++shard)
    model.seen.joins[{ShardId(1), ShardId(shard)}] = 200;
  model.Settle();
  EXPECT_EQ(model.moves, 0);
}

TEST(PlacerTest, NodesThatJoinAnEmptyClusterGetTheirShareWithFewMoves) {
  Model model(3, 12);
  for (int i = 0; i < 3; ++i) model.Join();
  model.Settle();
  for (uint64_t node = 1; node <= 6; ++node) {
    EXPECT_GE(model.Count(NodeId(node)), 5);
    EXPECT_LE(model.Count(NodeId(node)), 7);
    EXPECT_GE(model.Leads(node), 1);
  }
  EXPECT_LE(model.moves, 18);
}

// Returns how many nodes a greedy reader needs for all shards.
size_t CoverOf(const Model& model) {
  std::vector<ShardRow> left = model.directory.shards;
  size_t cover = 0;
  for (; !left.empty(); ++cover) {
    std::map<NodeId, size_t> held;
    for (const ShardRow& row : left) {
      for (const NodeId node : row.voters) ++held[node];
    }
    const NodeId best =
        std::ranges::max_element(held, {}, [](const auto& one) { return one.second; })->first;
    std::erase_if(left, [best](const ShardRow& row) { return row.HasVoter(best); });
  }
  return cover;
}

size_t CopysetsOf(const Model& model) {
  std::set<std::set<NodeId>> copysets;
  for (const ShardRow& row : model.directory.shards)
    copysets.emplace(row.voters.begin(), row.voters.end());
  return copysets.size();
}

// The halves stay on the nodes of their source.
void SplitAll(Model& model) {
  for (ShardRow row : std::vector(model.directory.shards)) {
    row.id = ShardId(model.directory.shards.size() + 1);
    model.seen.shards[row.id].leader = row.voters.front();
    model.directory.shards.push_back(row);
  }
}

// The best cover has a third of the nodes, and the best placement has as many copysets.
TEST(PlacerTest, ClusterThatDoublesKeepsFewCopysets) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Model model(3, 12, /*zone_count=*/seed % 2 == 0 ? 3 : 1, seed);
    for (size_t nodes = 6; nodes <= 48; nodes *= 2) {
      SplitAll(model);
      while (model.directory.nodes.size() < nodes) model.Join();
      model.Settle();
      EXPECT_LE(CoverOf(model), nodes * 2 / 5) << "seed " << seed << ", " << nodes << " nodes";
      EXPECT_LE(CopysetsOf(model), nodes) << "seed " << seed << ", " << nodes << " nodes";
    }
    for (const ShardRow& row : model.directory.shards)
      EXPECT_EQ(model.ZonesOf(row.voters), model.zones);
  }
}

TEST(PlacerTest, ClusterThatGrowsNodeByNodeKeepsFewCopysets) {
  for (const uint64_t zones : {1, 3}) {
    Model model(3, 12, zones);
    for (size_t nodes = 4; nodes <= 24; ++nodes) {
      if (nodes == 5 || nodes == 9 || nodes == 17) SplitAll(model);
      model.Join();
      model.Settle();
    }
    EXPECT_LE(CoverOf(model), zones == 3 ? 8 : 10);
    EXPECT_LE(CopysetsOf(model), zones == 3 ? 8 : 36);
  }
}

TEST(PlacerTest, NewNodeTakesThePlaceOfALostOneInItsCopyset) {
  Model model(12, 96, 3);
  ASSERT_EQ(CopysetsOf(model), 4);
  model.State(3).liveness = Liveness::kDead;
  model.Settle();
  model.directory.nodes[model.Join()].locality = model.directory.nodes[NodeId(3)].locality;
  model.Settle();
  EXPECT_EQ(CoverOf(model), 4);
  EXPECT_LE(CopysetsOf(model), 6);
}

std::set<std::string> RegionsOf(const Model& model, const ShardRow& row) {
  std::set<std::string> regions;
  for (const NodeId node : row.voters)
    regions.insert(model.directory.nodes.at(node).locality.region);
  return regions;
}

TEST(PlacerTest, CopiesGoToDifferentRegionsBeforeDifferentZones) {
  // The first region has three zones, and the zones of the others have the same names.
  Model model(7, 20, /*zone_count=*/3);
  for (auto& [id, row] : model.directory.nodes)
    row.locality.region = id.value() <= 3 ? "a" : (id.value() <= 5 ? "b" : "c");
  model.Settle();
  for (const ShardRow& row : model.directory.shards) EXPECT_EQ(RegionsOf(model, row).size(), 3);
}

TEST(PlacerTest, EveryShardHasACopyAndItsLeaderInThePreferredRegion) {
  Model model(10, 20);
  const std::vector<std::string> preferred = {"r2"};
  for (auto& [id, row] : model.directory.nodes) {
    row.locality.region = StrCat("r", id.value() % 5);
    model.seen.nodes[id].preferred = row.locality.region == "r2";
    model.seen.nodes[id].priority = PriorityInRegion(100, row.locality.region, preferred);
  }
  model.Settle();
  for (const ShardRow& row : model.directory.shards) EXPECT_EQ(RegionsOf(model, row).size(), 3);
  EXPECT_EQ(model.Leads(2) + model.Leads(7), 20);
}

TEST(PlacerTest, TheNodesWantedFollowTheLoad) {
  Model model(4, 8);
  EXPECT_EQ(model.Look().nodes_wanted, 3);
  for (auto& [id, state] : model.seen.nodes) state.processor_share = 0.8;
  EXPECT_EQ(model.Look().nodes_wanted, 6);
  model.policy.target_processor_share = 0;
  EXPECT_EQ(model.Look().nodes_wanted, 3);
}

TEST(PlacerTest, RandomClustersConvergeAndRestUnderNoisyLoad) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const uint64_t nodes = 4 + random.Below(6);
    const uint64_t shards = 4 + random.Below(40);
    Model model(nodes, shards, 1 + random.Below(4), seed);
    for (auto& [id, shard] : model.seen.shards) {
      shard.bytes = random.Below(100 * kMb);
      shard.load = static_cast<double>(random.Below(random.OneIn(4) ? 5000 : 50));
    }
    for (uint64_t left = 1 + random.Below(5); left > 0; --left) model.Join();
    model.State(1).liveness = Liveness::kDead;
    model.directory.nodes[NodeId(2)].decommissioning = true;
    model.Settle();
    EXPECT_EQ(model.Count(NodeId(1)) + model.Count(NodeId(2)), 0);
    std::map<NodeId, uint64_t> bytes;
    std::vector<NodeId> staying;
    for (uint64_t node = 3; node <= model.seen.nodes.size(); ++node) staying.emplace_back(node);
    for (const ShardRow& row : model.directory.shards) {
      EXPECT_EQ(row.voters.size(), 3);
      EXPECT_EQ(model.ZonesOf(row.voters), std::min<size_t>(3, model.ZonesOf(staying)));
      for (const NodeId node : row.voters) bytes[node] += model.seen.Of(row.id).bytes;
    }
    for (const NodeId a : staying) {
      for (const NodeId b : staying)
        EXPECT_TRUE(model.ZonesOf({a, b}) == 2 || bytes[a] <= bytes[b] + 200 * kMb);
    }
  }
}

TEST(PlacerTest, FollowsWeightsAndRacks) {
  Model model(6, 60);
  const NodeId heavy = model.Join(200), none = model.Join(0);
  model.directory.nodes[NodeId(1)].locality.weight = 0;
  model.Settle();
  EXPECT_EQ(model.Count(none) + model.Count(NodeId(1)), 0);
  EXPECT_NEAR(static_cast<double>(model.Count(heavy)), 180.0 * 2 / 7, 4);

  Model racks(6, 12);
  for (auto& [node, row] : racks.directory.nodes)
    row.locality.rack = StrCat((node.value() - 1) / 2);
  racks.Settle();
  for (const ShardRow& row : racks.directory.shards) {
    std::set<std::string> names;
    for (const NodeId node : row.voters) names.insert(racks.directory.nodes[node].locality.rack);
    EXPECT_EQ(names.size(), 3);
  }
}

TEST(PlacerTest, FollowsTheNumberOfCopiesAndRemovesStrayLearners) {
  Model model(6, 10, 3);
  model.directory.shards[0].learners = {model.Join()};
  for (const uint32_t replicas : {5u, 3u, 1u}) {
    model.policy.replicas = replicas;
    model.Settle();
    for (const ShardRow& row : model.directory.shards) {
      EXPECT_EQ(row.voters.size(), replicas);
      EXPECT_TRUE(row.learners.empty());
    }
  }
}

TEST(PlacerTest, KeepsCopiesThatItCannotReplaceAndSaysWhy) {
  Model model(3, 4);
  model.State(3).liveness = Liveness::kDead;
  Plan plan = model.Look();
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_EQ(plan.waits.size(), 4);
  EXPECT_EQ(plan.under_replicated_shards, 4);
  EXPECT_EQ(plan.dead_nodes, 1);

  model.Join();
  EXPECT_FALSE(model.Look().moves.empty());
  model.directory.paused = {Reason::kCopies};
  plan = model.Look();
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_NE(plan.waits.at(0).why.find("paused"), std::string::npos);
  model.directory.paused.clear();
  model.State(3).liveness = Liveness::kSilent;
  EXPECT_TRUE(model.Look().moves.empty());
}

TEST(PlacerTest, OnlyReportsWhileOverAThirdIsSilent) {
  Model model(7, 14);
  for (const uint64_t node : {1u, 4u, 7u}) model.State(node).liveness = Liveness::kDead;
  EXPECT_TRUE(model.Look().moves.empty());
  EXPECT_NE(model.Look().waits.back().why.find("a third"), std::string::npos);
  model.directory.nodes[NodeId(1)].decommissioning = true;
  EXPECT_FALSE(model.Look().moves.empty());
}

TEST(PlacerTest, ShardWithoutMajorityStopsNoOtherAndDeadTargetsAreCancelled) {
  Model model(9, 3);
  for (const uint64_t node : {1u, 2u, 4u}) model.State(node).liveness = Liveness::kDead;
  model.Row(ShardId(3)).move = Move{.id = 1, .from = NodeId(7), .to = NodeId(4)};
  const Plan plan = model.Look();
  EXPECT_EQ(plan.shards_without_majority, 1);
  ASSERT_EQ(plan.moves.size(), 1);
  EXPECT_EQ(plan.moves[0].from, NodeId(4));
  EXPECT_EQ(plan.cancellations, std::vector{ShardId(3)});
}

TEST(PlacerTest, ShardWithLiveLeaderIsNotLostAlthoughItsFollowersAreSilent) {
  Model model(9, 3);
  const ShardRow& row = model.Row(ShardId(1));
  for (const NodeId node : {row.voters[1], row.voters[2]})
    model.seen.nodes[node].liveness = Liveness::kSilent;
  model.seen.shards[row.id].leader = row.voters[0];
  EXPECT_EQ(model.Look().shards_without_majority, 0);
  model.seen.shards[row.id].leader = NodeId();
  EXPECT_EQ(model.Look().shards_without_majority, 1);
}

TEST(PlacerTest, LeavesFullDisksAndAvoidsNearlyFullOnes) {
  Model model(3, 2);
  for (auto& [id, shard] : model.seen.shards) shard.bytes = 400 * kMb;
  model.Join();
  model.Join();
  const uint64_t free_mb[] = {10, 200, 200, 450, 900};
  for (uint64_t node = 1; node <= 5; ++node) {
    model.State(node).disk_total_bytes = 1000 * kMb;
    model.State(node).disk_free_bytes = free_mb[node - 1] * kMb;
  }
  const Plan plan = model.Look();
  ASSERT_EQ(plan.moves.size(), 1);
  EXPECT_EQ(plan.moves[0].reason, Reason::kDisk);
  EXPECT_EQ(plan.moves[0].from, NodeId(1));
  EXPECT_EQ(plan.moves[0].to, NodeId(5));
  EXPECT_EQ(plan.nodes_wanted, 5);
}

TEST(PlacerTest, LeadersFollowPriorityThenLoadThenCount) {
  Model model(3, 9);
  model.Settle();
  for (uint64_t node = 1; node <= 3; ++node) EXPECT_EQ(model.Leads(node), 3);
  for (auto& [id, shard] : model.seen.shards) shard.load = shard.leader == NodeId(1) ? 5000 : 0;
  model.Settle();
  std::set<NodeId> hot;
  for (const auto& [id, shard] : model.seen.shards) {
    if (shard.load > 0) hot.insert(shard.leader);
  }
  EXPECT_EQ(hot.size(), 3);
  model.State(1).priority = model.State(2).priority = 200;
  model.State(1).draining = true;
  model.Settle();
  EXPECT_EQ(model.Leads(2), 9);
}

TEST(PlacerTest, MovesReplicasAwayFromHotNodes) {
  Model model(6, 12);
  for (const ShardRow& row : model.directory.shards)
    model.seen.shards[row.id].load = row.HasVoter(NodeId(1)) ? 1000 : 0;
  ASSERT_EQ(model.Look().moves.size(), 1);
  EXPECT_EQ(model.Look().moves[0].reason, Reason::kLoad);
  model.Settle();
}

TEST(PlacerTest, SystemVotersSurviveAZoneAndAreStable) {
  for (uint64_t nodes = 3; nodes <= 12; ++nodes) {
    Model model(nodes, 1, 3);
    const auto voters = WantedSystemVoters(model.directory, model.seen, {NodeId(nodes)});
    EXPECT_EQ(voters.size(), nodes < 5 ? 3 : 5);
    EXPECT_EQ(model.ZonesOf(voters), 3);
    model.seen.nodes[voters[0]].liveness = Liveness::kSilent;
    EXPECT_EQ(WantedSystemVoters(model.directory, model.seen, voters), voters);
    model.seen.nodes[voters[0]].liveness = Liveness::kDead;
    const auto replaced = WantedSystemVoters(model.directory, model.seen, voters);
    EXPECT_GE(replaced.size(), 3);
    EXPECT_EQ(replaced[0] == voters[0], nodes == 3)
        << "only a replacement takes a dead node's vote";
  }
  // Five voters would put a majority into one zone.
  Model lopsided(5, 1);
  lopsided.directory.nodes[NodeId(4)].locality.zone = "b";
  lopsided.directory.nodes[NodeId(5)].locality.zone = "c";
  EXPECT_EQ(WantedSystemVoters(lopsided.directory, lopsided.seen, {NodeId(2)}),
            (std::vector{NodeId(2), NodeId(4), NodeId(5)}));
}

TEST(PlacerTest, LeavingSystemVoterWaitsForASuccessorThatIsDown) {
  Model model(4, 1);
  const std::vector<NodeId> voters = {NodeId(1), NodeId(2), NodeId(3)};
  model.directory.nodes[NodeId(1)].decommissioning = true;
  const auto wanted_if = [&](Liveness of_successor) {
    model.State(4).liveness = of_successor;
    return WantedSystemVoters(model.directory, model.seen, voters);
  };
  EXPECT_EQ(wanted_if(Liveness::kSilent), voters);
  EXPECT_EQ(wanted_if(Liveness::kLive), (std::vector{NodeId(2), NodeId(3), NodeId(4)}));
  EXPECT_EQ(wanted_if(Liveness::kDead), voters);
  model.directory.shards[0].voters = {NodeId(2), NodeId(3)};
  EXPECT_EQ(wanted_if(Liveness::kDead), (std::vector{NodeId(2), NodeId(3)}));
}

TEST(PlacerTest, NamesWhatBlocksADecommission) {
  Model model(3, 2);
  const auto blockers = [&] {
    return DecommissionBlockers(model.directory, model.seen, model.policy, NodeId(1));
  };
  EXPECT_TRUE(blockers().at(0).starts_with("only 2 nodes would remain"));
  model.Join();
  EXPECT_TRUE(blockers().empty());
  model.State(4).disk_total_bytes = 100 * kMb;
  EXPECT_EQ(blockers().at(1), "shard 2 fits on no other live node");
}

TEST(PlacerTest, NodesThatLeaveTogetherCompeteForRoom) {
  Model model(3, 1);
  model.Join();
  model.Join();
  model.State(5).disk_total_bytes = 100 * kMb;
  const auto blockers = [&] {
    return DecommissionBlockers(model.directory, model.seen, model.policy, NodeId(1));
  };
  EXPECT_TRUE(blockers().empty());
  model.directory.nodes[NodeId(2)].decommissioning = true;
  EXPECT_EQ(blockers(), std::vector<std::string>{"shard 1 fits on no other live node"});
}

// The test's own time is the measure: it makes an initial placement and five plans.
TEST(PlacerTest, PlansForAThousandNodes) {
  Model model(1000, 4096, 3);
  std::map<NodeId, std::set<NodeId>> partners;
  for (const ShardRow& row : model.directory.shards) {
    for (const NodeId node : row.voters)
      partners[node].insert(row.voters.begin(), row.voters.end());
  }
  for (const auto& [node, others] : partners) EXPECT_LE(others.size(), 2 * model.policy.partners);
  EXPECT_TRUE(model.Look().moves.empty());
  for (int i = 0; i < 50; ++i) model.Join();
  EXPECT_EQ(model.Look().moves.size(), model.policy.operations_max);
  model.policy.replicas = 5;
  for (int round = 0; round < 3; ++round) EXPECT_TRUE(model.Round());
}

}  // namespace
}  // namespace quadraft::placement
