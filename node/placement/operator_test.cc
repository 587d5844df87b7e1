// What an operator of an elastic cluster is told: sizes, progress, refusals and their advice.
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/base/hash.h"
#include "core/placement/placer.h"
#include "node/placement/retired_nodes.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

nlohmann::json PageOf(ElasticCluster& cluster, NodeId node, const std::string& path) {
  return nlohmann::json::parse(cluster.Ask(node, "GET", path).body, nullptr, false);
}

testing::AssertionResult Answers(const StatusOr<http::Response>& response, int status,
                                 std::string_view text) {
  if (!response.ok()) return testing::AssertionFailure() << ToString(response.status());
  if (response->status == status && response->body.find(text) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << response->status << " " << response->body;
}

bool HasLogged(ElasticCluster& cluster, NodeId node, std::string_view text) {
  return std::ranges::any_of(cluster.process(node).log(), [text](const std::string& line) {
    return line.find(text) != std::string::npos;
  });
}

// Gives one subject of the shard at `position` 64 literals of about `bytes`, which compress badly.
void InsertLiterals(ElasticCluster& cluster, size_t position, size_t bytes) {
  const std::string subject = cluster.SubjectIn(position);
  std::string insert = "INSERT DATA {";
  for (int i = 0; i < 64; ++i) {
    std::string text;
    while (text.size() < bytes)
      text += Fingerprint(StrCat(position, " ", i, " ", text.size())).ToHex();
    StrAppend(&insert, subject, " <urn:p> \"", text, "\" .");
  }
  ASSERT_TRUE(Answers(cluster.Update(NodeId{1}, insert + "}"), 200, "\"inserted\": 64"));
}

// The node with weight that lacks the first shard, in a cluster of four.
NodeId NodeWithoutFirstShard(ElasticCluster& cluster) {
  const placement::ShardRow row = cluster.directory().shards.front();
  NodeId node{1};
  while (row.HasVoter(node)) node = node.Next();
  return node;
}

TEST(PlacementOperatorTest, ShardWithLongLiteralsCountsWithThemAndItsMoveShowsProgress) {
  constexpr uint64_t kLiteralBytes = 48u << 10, kShardBytes = 64 * kLiteralBytes;
  ElasticCluster cluster(/*seed=*/1, {});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  ASSERT_EQ(cluster.Ask(NodeId{1}, "POST", "/balance/pause").status, 200);
  for (size_t position = 0; position < 4; ++position)
    InsertLiterals(cluster, position, position == 0 ? kLiteralBytes : 1);
  cluster.world().RunFor(seconds(1));

  // All shards have as many quads. Hexadecimal digits compress to a half at best.
  const NodeId from = cluster.directory().shards.front().voters.front();
  const NodeId to = NodeWithoutFirstShard(cluster);
  const nlohmann::json nodes = PageOf(cluster, to, "/nodes").at("nodes");
  EXPECT_GT(nodes.at(from.value() - 1).value("bytes", uint64_t{0}), kShardBytes / 3);
  EXPECT_LT(nodes.at(to.value() - 1).value("bytes", kShardBytes), kShardBytes / 30);

  const http::Request limit{.method = "PUT", .path = "/settings/move-mb", .body = "1"};
  ASSERT_TRUE(Answers(cluster.Call(to, limit), 200, ""));
  const std::string route = StrCat("from=", from, "&to=", to);
  ASSERT_TRUE(Answers(cluster.Ask(to, "POST", "/shards/1/move", route), 200, "id"));
  std::set<double> shares;
  while (cluster.directory().shards.front().move && cluster.world().now() < seconds(60)) {
    const nlohmann::json balance = PageOf(cluster, to, "/balance");
    for (const nlohmann::json& move : balance.at("moves")) shares.insert(move.value("share", 0.0));
    cluster.world().RunFor(milliseconds(100));
  }
  EXPECT_TRUE(std::ranges::any_of(shares, [](double share) { return share > 0 && share < 1; }))
      << testing::PrintToString(shares);
}

TEST(PlacementOperatorTest, NodesThatLeaveTogetherAreJudgedAndMarkedTogether) {
  ElasticCluster cluster(/*seed=*/1, {.replicas = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  ASSERT_EQ(cluster.Ask(NodeId{1}, "POST", "/balance/pause").status, 200);
  const auto ask = [&](const std::string& query) {
    return cluster.Ask(cluster.follower(), "POST", "/nodes/4/decommission", query);
  };
  EXPECT_TRUE(Answers(ask("dry-run=true&with=2&with=3"), 200, "only 1 nodes would remain"));
  EXPECT_TRUE(Answers(ask("with=2&with=3"), 412, "only 1 nodes would remain"));
  EXPECT_TRUE(Answers(ask("with=9"), 404, "node 9 is not a member"));
  EXPECT_EQ(placement::CountHolders(cluster.directory()), 4u);
  EXPECT_TRUE(Answers(ask("with=3"), 200, "\"decommissioning\": true"));
  EXPECT_EQ(placement::CountHolders(cluster.directory()), 2u);
}

TEST(PlacementOperatorTest, DryRunOfGrowingChecksAndChangesNothing) {
  ElasticCluster cluster(/*seed=*/2, {.nodes = 3, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const NodeId asked = cluster.follower();
  const auto check = [&](int replicas) {
    return cluster.Ask(asked, "POST", "/cluster/grow", StrCat("dry-run=true&replicas=", replicas));
  };
  EXPECT_TRUE(Answers(check(3), 200, "\"nodes\": 3"));
  EXPECT_TRUE(Answers(check(4), 412, "add nodes"));
  cluster.world().RunFor(seconds(2));
  EXPECT_TRUE(cluster.directory().shards.empty());
  ASSERT_EQ(cluster.Ask(asked, "POST", "/cluster/grow", "replicas=3").status, 200);
  EXPECT_TRUE(Answers(check(3), 412, "elastic already"));
  EXPECT_TRUE(Answers(cluster.Ask(asked, "DELETE", "/settings/replicas"), 412, "cannot be unset"));
  EXPECT_TRUE(Answers(cluster.Ask(asked, "PUT", "/settings/zone"), 412, "then restart it"));
}

TEST(PlacementOperatorTest, ReadOfAShardWithoutMajorityFailsAtOnceAndNamesIt) {
  ElasticCluster cluster(/*seed=*/3, {.nodes = 7, .shards = 7});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(10));
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const std::vector<NodeId> voters = cluster.directory().shards.front().voters;
  const std::string query = StrCat("ASK { ", cluster.SubjectIn(0), " ?p ?o }");
  for (const NodeId node : {voters[0], voters[1]})
    cluster.process(node).Crash(sim::CrashKind::kKill);
  cluster.world().RunFor(seconds(15));
  for (const NodeId node : cluster.Running()) {
    const Duration begun = cluster.world().now();
    EXPECT_TRUE(Answers(cluster.Call(node, SimCluster::QueryRequest(query, "", "text/csv")), 503,
                        "shard 1 has lost the majority"));
    EXPECT_LT(cluster.world().now() - begun, seconds(3)) << node;
  }
  cluster.process(voters[0]).Start();
  cluster.world().RunFor(seconds(5));
  EXPECT_TRUE(
      Answers(cluster.Call(voters[2], SimCluster::QueryRequest(query, "", "text/csv")), 200, ""));
}

TEST(PlacementOperatorTest, FounderWithAnotherNumberOfReplicasWarns) {
  ElasticCluster cluster(/*seed=*/4, {.nodes = 3}, [](NodeId id, NodeOptions* options) {
    options->placement.replicas = static_cast<uint32_t>(id.value());
  });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(2));
  const size_t replicas = cluster.directory().shards.front().voters.size();
  for (const NodeId node : cluster.Running())
    EXPECT_EQ(HasLogged(cluster, node, "was started with --replicas"), node.value() != replicas);
}

TEST(PlacementOperatorTest, StreamOfTheLogDoesNotHoldUpAShutdown) {
  ElasticCluster cluster(/*seed=*/7, {.nodes = 1, .shards = 1, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  int status = 0;
  bool stopped = false;
  cluster.Stream(
      NodeId{1}, {.method = "GET", .path = "/backup/log"}, [](std::string_view) {},
      [&status](const StatusOr<http::Response>& response) {
        status = response.ok() ? response->status : -1;
      });
  cluster.world().RunFor(seconds(1));
  cluster.node(NodeId{1})->Drain(seconds(60), [&stopped] { stopped = true; });
  cluster.world().RunFor(seconds(3));
  EXPECT_TRUE(stopped);
  EXPECT_EQ(status, 200);
}

// The node's log waits for space, so it applies nothing, while it still reaches the others.
class StuckNodeTest : public testing::Test {
 protected:
  static constexpr NodeId kStuck{4};

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(5));
    const std::string root = R"({"role": "admin", "password": "test-only-root"})";
    ASSERT_TRUE(Answers(
        cluster_.Call(Other(), {.method = "PUT", .path = "/users/root", .body = root}), 201, ""));
    ASSERT_TRUE(Answers(
        cluster_.Call(Other(), {.method = "PUT", .path = "/settings/auth", .body = "required"}),
        200, ""));
    cluster_.world().RunFor(seconds(1));
    cluster_.process(kStuck).disk().set_capacity_bytes(1000);
    ASSERT_TRUE(
        Answers(AsRoot(Other(), {.method = "PUT", .path = "/settings/dead-after", .body = "900"}),
                200, ""));
    cluster_.world().RunFor(seconds(2));
  }
  NodeId Other() { return cluster_.leader().value_or(NodeId{1}); }
  StatusOr<http::Response> AsRoot(NodeId node, http::Request request) {
    request.headers.emplace_back("authorization",
                                 "Basic " + absl::Base64Escape("root:test-only-root"));
    return cluster_.Call(node, std::move(request), seconds(120));
  }

  ElasticCluster cluster_{/*seed=*/6, {.empty_node = kStuck}};
};

TEST_F(StuckNodeTest, IsNotReadyAndPassesOnNoCommand) {
  EXPECT_TRUE(Answers(cluster_.Ask(kStuck, "GET", "/readyz"), 503, "the disk is full"));
  EXPECT_TRUE(Answers(AsRoot(kStuck, {.method = "POST", .path = "/balance/pause"}), 503,
                      "cannot be checked now"));
  EXPECT_TRUE(cluster_.directory().paused.empty());
}

TEST_F(StuckNodeTest, DoesNotFloodTheSystemLogWithKeys) {
  const auto last_index = [this] {
    return cluster_.node(Other())->replicas().last_index(kSystemGroup).value();
  };
  const uint64_t before = last_index();
  EXPECT_TRUE(Answers(
      AsRoot(kStuck, SimCluster::QueryRequest("ASK { ?s ?p ?o }", "consistency=local", "text/csv")),
      503, ""));
  EXPECT_LT(last_index(), before + 5);
}

// Three nodes hold all shards, and the disk of the system leader fills.
class FillingNodeTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().RunFor(seconds(5));
    full_ = cluster_.leader().value_or(NodeId{});
    other_ = NodeId(full_.value() % 3 + 1);
  }
  void WriteToEveryShard() {
    for (size_t i = 0; i < cluster_.directory().shards.size(); ++i) {
      const std::string insert =
          StrCat("INSERT DATA { ", cluster_.SubjectIn(i), " <urn:p> ", ++written_, " }");
      EXPECT_TRUE(Answers(cluster_.Update(other_, insert), 200, ""));
    }
  }

  ElasticCluster cluster_{/*seed=*/6, {.nodes = 3, .joiners = 1, .shards = 3}};
  NodeId full_, other_;
  int written_ = 0;
};

TEST_F(FillingNodeTest, NearlyFullNodeStopsNoWriteWhileShardsSplit) {
  cluster_.process(full_).disk().set_capacity_bytes(kReserveBytesMax * 3 / 2);
  WriteToEveryShard();
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(cluster_.Split(other_, cluster_.directory().shards.back().id).status / 100, 2);
    ASSERT_TRUE(cluster_.WaitUntilSettled()) << cluster_.Ask(other_, "GET", "/balance").body;
    WriteToEveryShard();
  }
  const replica::ReplicaHost& replicas = cluster_.node(full_)->replicas();
  for (const GroupId group : replicas.groups()) EXPECT_FALSE(replicas.is_leader(group));
}

TEST_F(FillingNodeTest, FullNodeHandsOverRefusesClientsAndCanBeDecommissioned) {
  cluster_.process(full_).disk().set_capacity_bytes(1000);
  cluster_.world().RunFor(seconds(4));
  EXPECT_NE(cluster_.leader(), full_);
  WriteToEveryShard();
  EXPECT_TRUE(Answers(cluster_.Update(full_, "CLEAR ALL"), 503, "the disk of this node is full"));
  ASSERT_EQ(cluster_.Ask(other_, "POST", "/members", "add=4").status, 200);
  cluster_.world().RunFor(seconds(3));
  ASSERT_TRUE(
      Answers(cluster_.Ask(other_, "POST", StrCat("/nodes/", full_, "/decommission")), 200, ""));
  EXPECT_TRUE(cluster_.world().RunUntilTrue(
      [this] { return !cluster_.node(other_)->shards().directory().nodes.contains(full_); },
      seconds(60)));
}

TEST(MoveOfLeaderTest, PassesOverADeadVoterWithAHigherPriority) {
  constexpr NodeId kDead{1};
  ElasticCluster cluster(/*seed=*/1, {.shards = 1}, [kDead](NodeId id, NodeOptions* options) {
    if (id == kDead) options->replica.raft.priority = raft::kPriorityDefault + 1;
    options->replica.raft.quiesce_after = milliseconds(20);
  });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const placement::ShardRow row = cluster.directory().shards.front();
  ASSERT_TRUE(row.HasVoter(kDead));
  cluster.world().RunFor(seconds(5));
  cluster.process(kDead).Crash(sim::CrashKind::kKill);
  cluster.world().RunFor(seconds(10));
  const NodeId leader =
      cluster.node(row.voters.back())->replicas().leader(row.group).value_or(NodeId{});
  replica::ReplicaHost& replicas = cluster.node(leader)->replicas();
  // A read wakes the group.
  replicas.ReadBarrier(row.group, [](const Status&) {}, MonotonicTime::max());
  cluster.world().RunFor(milliseconds(1));
  EXPECT_NE(replicas.Successor(row.group, {}).value_or(kDead), kDead);
}

// Unlike above, the dead voter has all entries, and would win the tie by its number.
TEST(MoveOfLeaderTest, PassesOverAVoterThatHasDiedWhileItsGroupSlept) {
  ElasticCluster cluster(/*seed=*/1, {.shards = 1}, [](NodeId, NodeOptions* options) {
    options->replica.raft.quiesce_after = milliseconds(20);
  });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(5));
  const GroupId group = cluster.directory().shards.front().group;
  replica::ReplicaHost& replicas = cluster.node(cluster.shard_leader(0))->replicas();
  const NodeId dead = replicas.Successor(group, {}).value();
  cluster.process(dead).Crash(sim::CrashKind::kKill);
  cluster.world().RunFor(seconds(10));
  replicas.ReadBarrier(group, [](const Status&) {}, MonotonicTime::max());
  cluster.world().RunFor(milliseconds(1));
  EXPECT_NE(replicas.Successor(group, {}).value_or(dead), dead);
}

TEST(MoveOfLeaderTest, ANodeGivesUpItsPriorityWhileItIsDecommissioned) {
  constexpr NodeId kPreferred{1};
  constexpr uint32_t kPriority = raft::kPriorityDefault + 1;
  ElasticCluster cluster(/*seed=*/1, {}, [kPreferred](NodeId id, NodeOptions* options) {
    options->replica.raft.priority = id == kPreferred ? kPriority : 0;
  });
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const replica::ReplicaHost& replicas = cluster.node(kPreferred)->replicas();
  EXPECT_EQ(replicas.priority(), kPriority);
  ASSERT_EQ(cluster.Ask(NodeId{2}, "POST", "/nodes/1/decommission").status, 200);
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return replicas.priority() == 0; }, seconds(5)));
  const auto has_left = [&] {
    return !cluster.node(NodeId{2})->shards().directory().nodes.contains(kPreferred);
  };
  EXPECT_TRUE(cluster.world().RunUntilTrue(has_left, seconds(60)));
}

TEST(MoveOfLeaderTest, APreferredNodeKeepsTheSystemGroupWhenVotersAreReduced) {
  for (NodeId preferred{1}; preferred <= NodeId{4}; preferred = preferred.Next()) {
    ElasticCluster cluster(/*seed=*/1, {}, [preferred](NodeId id, NodeOptions* options) {
      if (id == preferred) options->replica.raft.priority = raft::kPriorityDefault + 1;
    });
    ASSERT_TRUE(cluster.WaitUntilSettled());
    cluster.world().RunFor(seconds(10));
    const Shard& system = cluster.node(preferred)->shards().system();
    const RaftTerm term = system.term();
    cluster.world().RunFor(seconds(10));
    EXPECT_EQ(system.term(), term) << "the system group changes hands around node " << preferred;
  }
}

class DepartedNodeTest : public testing::Test {
 protected:
  static constexpr NodeId kStays{1}, kLeaves{4};

  void SetUp() override { ASSERT_TRUE(cluster_.WaitUntilSettled()); }
  void Decommission(http::Headers login = {}) {
    const http::Request request{
        .method = "POST", .path = "/nodes/4/decommission", .headers = std::move(login)};
    ASSERT_TRUE(Answers(cluster_.Call(kStays, request), 200, ""));
    const auto has_left = [this] {
      const placement::Directory directory = cluster_.directory();
      return !directory.nodes.empty() && !directory.nodes.contains(kLeaves);
    };
    ASSERT_TRUE(cluster_.world().RunUntilTrue(has_left, seconds(60)));
  }
  void ExpectRefusals() {
    constexpr std::string_view kLeft = "has left the cluster";
    for (const char* parameters : {"", "consistency=local"}) {
      const http::Request query =
          SimCluster::QueryRequest("ASK { ?s ?p ?o }", parameters, "text/csv");
      EXPECT_TRUE(Answers(cluster_.Call(kLeaves, query), 503, kLeft)) << parameters;
    }
    EXPECT_TRUE(Answers(cluster_.Update(kLeaves, "INSERT DATA { <urn:a> <urn:b> 1 }"), 503, kLeft));
    EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "POST", "/balance/pause"), 503, kLeft));
    EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "GET", "/backup"), 503, kLeft));
    EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "GET", "/doctor"), 503, kLeft));
    EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "GET", "/readyz"), 503, "is decommissioned"));
    EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "GET", "/status"), 200, R"("left": true)"));
    EXPECT_FALSE(cluster_.Ask(kStays, "GET", "/status").body.contains(R"("left")"));
  }

  ElasticCluster cluster_{/*seed=*/5, {.empty_node = kLeaves}};
};

TEST_F(DepartedNodeTest, RefusesClientsAndItsNumberIsNotAddedAgain) {
  Decommission();
  cluster_.world().RunFor(milliseconds(200));
  ExpectRefusals();
  EXPECT_TRUE(
      Answers(cluster_.Ask(cluster_.follower(), "POST", "/members", "add=4"), 412, "a new number"));
}

TEST_F(DepartedNodeTest, LearnsThatItHasLeftAlthoughItWasDown) {
  cluster_.process(kLeaves).Crash(sim::CrashKind::kKill);
  Decommission();
  cluster_.process(kLeaves).Start();
  cluster_.world().RunFor(seconds(10));
  ExpectRefusals();
}

TEST_F(DepartedNodeTest, EndsRequestsThatCameBeforeItHadHeardSo) {
  cluster_.process(kLeaves).Crash(sim::CrashKind::kKill);
  Decommission();
  cluster_.process(kLeaves).Start();
  cluster_.world().RunFor(milliseconds(100));
  ASSERT_FALSE(cluster_.node(kLeaves)->shards().has_left());
  const http::Request query = SimCluster::QueryRequest("ASK { ?s ?p ?o }", "", "text/csv");
  const auto refused = cluster_.Call(kLeaves, query);
  EXPECT_TRUE(Answers(refused, 503, "has left the cluster"));
  EXPECT_TRUE(Answers(refused, 503, "Send the request to another node."));
}

TEST_F(DepartedNodeTest, AdvisesAnotherNodeWhenItCannotCheckRights) {
  const std::string root = R"({"role": "admin", "password": "test-only-root"})";
  ASSERT_TRUE(Answers(cluster_.Call(kStays, {.method = "PUT", .path = "/users/root", .body = root}),
                      201, ""));
  const http::Request setting{.method = "PUT", .path = "/settings/auth", .body = "required"};
  ASSERT_TRUE(Answers(cluster_.Call(kStays, setting), 200, ""));
  const http::Headers login = {
      {"authorization", "Basic " + absl::Base64Escape("root:test-only-root")}};
  Decommission(login);
  cluster_.world().RunFor(seconds(1));
  const auto refused =
      cluster_.Call(kLeaves, {.method = "GET", .path = "/users", .headers = login});
  EXPECT_TRUE(Answers(refused, 503, "has left the cluster"));
  EXPECT_TRUE(Answers(refused, 503, "Send the request to another node."));
}

// The node's own refusal is switched off, as it is until the node has heard that it has left.
TEST_F(DepartedNodeTest, IsRefusedByTheOtherNodes) {
  Decommission();
  cluster_.world().RunFor(milliseconds(200));
  cluster_.node(kLeaves)->shards().SetLeft(false);
  EXPECT_TRUE(Answers(cluster_.Ask(kLeaves, "POST", "/balance/pause"), 412, "is not a member"));
  EXPECT_TRUE(cluster_.directory().paused.empty());
  cluster_.node(kLeaves)->shards().SetLeft(false);
  const http::Request local =
      SimCluster::QueryRequest("ASK { ?s ?p ?o }", "consistency=local", "text/csv");
  EXPECT_TRUE(Answers(cluster_.Call(kLeaves, local), 503, "as a member"));
}

TEST(RetiredNodesTest, OldestNumberIsForgotten) {
  txn::RecordTable records;
  for (uint64_t node = 1; node <= kRetiredNodesMax + 1; ++node)
    ASSERT_EQ(records.Apply({Retirement(records, NodeId(node))}), OkStatus());
  EXPECT_FALSE(IsRetired(records, NodeId{1}));
  EXPECT_TRUE(IsRetired(records, NodeId{2}));
  EXPECT_TRUE(IsRetired(records, NodeId(kRetiredNodesMax + 1)));
}

}  // namespace
}  // namespace quadraft::node
