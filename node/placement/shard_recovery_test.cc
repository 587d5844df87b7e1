// POST /shards/ID/recover on a simulated elastic cluster. `quadraft-sim trial recovery` judges the
// same under load, with crashes at drawn moments.
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

testing::AssertionResult IsRefused(const http::Response& response, std::string_view text) {
  if (response.status == 412 && response.body.find(text) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << response.status << " " << response.body;
}

// Seven nodes, so that the system group outlives the loss of two. Shard 1 is the one that is lost.
class ShardRecoveryTest : public testing::Test {
 protected:
  // The leader of the system group takes a node for lost within this time.
  static constexpr Duration kSilence = seconds(8);

  void Found(uint32_t replicas = 3) {
    cluster_.emplace(/*seed=*/1,
                     ElasticCluster::Shape{.nodes = 7, .shards = 2, .replicas = replicas});
    ASSERT_TRUE(cluster().WaitUntilSettled());
    ASSERT_EQ(Post("/balance/pause", "kind=size&kind=load&kind=merge").status, 200);
    cluster().world().RunFor(seconds(3));
    ASSERT_TRUE(cluster().WaitUntilSettled());
    const raft::Configuration system =
        cluster().node(NodeId{1})->replicas().raft(kSystemGroup).configuration();
    // At most two of the three lost nodes may vote in the system group.
    row_ = cluster().directory().shards.front();
    const NodeId learner = *system.state().learners.begin();
    if (replicas == 5 && !row_.HasVoter(learner)) {
      const std::string route = StrCat("from=", row_.voters.front(), "&to=", learner);
      ASSERT_EQ(Post("/shards/1/move", route).status, 200);
      ASSERT_TRUE(cluster().WaitUntilSettled());
    }
    const placement::Directory directory = cluster().directory();
    row_ = directory.shards.front();
    here_ = cluster().SubjectIn(0);
    there_ = cluster().SubjectIn(1);
    // The voters that the system group and the other shard need least come first, and are lost.
    voters_ = row_.voters;
    std::ranges::stable_sort(voters_, {}, [&](NodeId node) {
      return std::pair(system.IsVoter(node), directory.shards.back().HasVoter(node));
    });
    while (row_.HasVoter(asked_)) asked_ = asked_.Next();
    ASSERT_TRUE(InsertInBoth(1));
    cluster().world().RunFor(seconds(1));
  }
  void TearDown() override { EXPECT_EQ(cluster().fatal_errors(), 0); }

  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): every test calls Found first.
  ElasticCluster& cluster() { return *cluster_; }
  NodeId survivor() const { return voters_.back(); }
  std::vector<NodeId> majority() const {
    return {voters_.begin(), voters_.begin() + std::ssize(voters_) / 2 + 1};
  }
  const store::GraphState& StateOn(NodeId node, GroupId group) {
    return cluster().node(node)->storage().state(group);
  }

  void Lose(const std::vector<NodeId>& nodes) {
    for (const NodeId node : nodes) cluster().process(node).Crash();
  }
  bool RunUntil(absl::AnyInvocable<bool()> condition) {
    return cluster().world().RunUntilTrue(std::move(condition), seconds(60));
  }
  http::Response Post(std::string path, std::string query = {}) {
    return cluster().Ask(asked_, "POST", std::move(path), std::move(query));
  }
  json Recover(std::string query = {}) {
    const http::Response response = Post("/shards/1/recover", std::move(query));
    EXPECT_EQ(response.status, 200) << response.body;
    return json::parse(response.body, nullptr, false);
  }
  // Returns the last recovery once it is done.
  json AwaitRecovery() {
    json last;
    for (int i = 0; i < 100 && !(last.is_object() && last["state"] == "done"); ++i) {
      cluster().world().RunFor(milliseconds(200));
      last = json::parse(cluster().Ask(asked_, "GET", "/shards/1/recover").body, nullptr, false);
    }
    EXPECT_TRUE(last.is_object() && last["state"] == "done") << last;
    return last;
  }

  std::string Insertion(int value) const {
    return StrCat("INSERT DATA { ", here_, " <urn:p> ", value, " . ", there_, " <urn:p> ", value,
                  " }");
  }
  // Returns the update's log_index, or zero if it has failed.
  uint64_t InsertInBoth(int value) {
    const auto response = cluster().Update(asked_, Insertion(value));
    if (!response.ok() || response->status != 200) return 0;
    return json::parse(response->body).value("log_index", uint64_t{0});
  }
  std::string ValuesOf(const std::string& subject, std::optional<NodeId> node = std::nullopt) {
    return cluster().Select(node.value_or(asked_),
                            StrCat("SELECT ?o { ", subject, " <urn:p> ?o } ORDER BY ?o"));
  }
  // Sends an update of both shards, and stops the world once `node` has logged the lost shard's
  // prepare.
  void InsertUntilLoggedOn(NodeId node, int value) {
    const raft::Log& log = cluster().node(node)->replicas().raft(row_.group).log();
    cluster().Send(asked_, SimCluster::UpdateRequest(Insertion(value)), [](const auto&) {});
    ASSERT_TRUE(RunUntil([&log, before = log.last_index()] {
      const raft::Entry& last = log.at(log.last_index());
      return last.index > before && log.stable_index() == last.index && last.payload != nullptr &&
             txn::HeadOfPrepare(*last.payload).has_value();
    }));
  }
  void LeadFrom(NodeId node) {
    for (const NodeId voter : voters_)
      cluster().node(voter)->replicas().TransferLeadership(row_.group, node).IgnoreError();
    ASSERT_TRUE(RunUntil([&] { return cluster().node(node)->replicas().is_leader(row_.group); }));
    cluster().world().RunFor(milliseconds(100));
  }

  std::optional<ElasticCluster> cluster_;
  placement::ShardRow row_;
  std::vector<NodeId> voters_;
  // This node has no replica of the lost shard.
  NodeId asked_{1};
  // These subjects lie in the lost shard and in the other one.
  std::string here_, there_;
};

TEST_F(ShardRecoveryTest, DryRunChangesNothingAndTheRecoveryRestoresAllCopies) {
  ASSERT_NO_FATAL_FAILURE(Found());
  const uint64_t before = InsertInBoth(2);
  EXPECT_TRUE(IsRefused(Post("/shards/1/recover"), "has a live majority"));
  EXPECT_EQ(Post("/shards/9/recover").status, 404);
  EXPECT_EQ(cluster().Ask(asked_, "GET", "/shards/1/recover").status, 404);
  cluster().world().RunFor(seconds(1));
  Lose(majority());
  cluster().world().RunFor(kSilence);

  const placement::Directory directory = cluster().directory();
  EXPECT_TRUE(IsRefused(Post("/shards/1/recover", "empty=true"), "leave out --empty"));
  const json plan = Recover("dry-run=true");
  EXPECT_EQ(plan["state"], "planned");
  EXPECT_EQ(plan["node"], survivor().value());
  EXPECT_EQ(plan["barred"].size(), 2u);
  EXPECT_EQ(plan["replicas"][0]["quads"], 2);
  EXPECT_EQ(plan["torn"], json::array());
  EXPECT_EQ(plan["complete"], true);
  EXPECT_EQ(cluster().directory(), directory);

  Recover();
  AwaitRecovery();
  EXPECT_GT(InsertInBoth(3), before);
  EXPECT_EQ(ValuesOf(here_), "1\n2\n3\n");
  // A backup from before the recovery cannot be continued.
  const std::string resumed = StrCat("bucket=1&until=", before);
  EXPECT_EQ(cluster().Ask(asked_, "GET", "/backup/ranges", resumed).status, 404);
  ASSERT_TRUE(RunUntil([&] {
    const placement::Directory now = cluster().directory();
    return now.nodes.size() == 5 && now.shards.front().voters.size() == 3;
  }));
  ASSERT_TRUE(cluster().WaitUntilSettled());
  EXPECT_FALSE(cluster().node(survivor())->storage().Holds(row_.group));
}

TEST_F(ShardRecoveryTest, NamesATornTransactionLongAfterTheLogsWereCut) {
  ASSERT_NO_FATAL_FAILURE(Found());
  Lose({survivor()});
  cluster().world().RunFor(seconds(2));
  const uint64_t torn = InsertInBoth(2);
  cluster().world().RunFor(seconds(2));
  Lose(majority());
  cluster().process(survivor()).Start();
  cluster().world().RunFor(seconds(150));
  for (const NodeId node : cluster().Running()) {
    const GroupId other = cluster().directory().shards.back().group;
    cluster().node(node)->replicas().CompactNow(other, false).IgnoreError();
  }

  Recover();
  const json done = AwaitRecovery();
  ASSERT_EQ(done["torn"].size(), 1u) << done;
  EXPECT_EQ(done["torn"][0]["log_index"], torn);
  EXPECT_EQ(done["torn"][0]["present"], json({2}));
  EXPECT_EQ(done["torn"][0]["missing"], json({1}));
  EXPECT_EQ(done["torn"][0]["subjects"], json({there_}));
  EXPECT_LE(done["whole_below"], torn);
  EXPECT_EQ(ValuesOf(here_), "1\n");
  EXPECT_EQ(ValuesOf(there_), "1\n2\n");
}

TEST_F(ShardRecoveryTest, ErasureRemovesTheSubjectsFromTheReport) {
  ASSERT_NO_FATAL_FAILURE(Found());
  Lose({survivor()});
  cluster().world().RunFor(seconds(2));
  const uint64_t torn = InsertInBoth(2);
  cluster().world().RunFor(seconds(2));
  Lose(majority());
  cluster().process(survivor()).Start();
  cluster().world().RunFor(seconds(150));
  Recover();
  ASSERT_EQ(AwaitRecovery()["torn"][0]["subjects"], json({there_}));
  ASSERT_TRUE(RunUntil([&] { return cluster().directory().nodes.size() == 5; }));
  ASSERT_TRUE(cluster().WaitUntilSettled());

  Post("/compact", "erase=true");
  cluster().world().RunFor(seconds(30));
  const json erasure = json::parse(cluster().Ask(asked_, "GET", "/compact").body);
  ASSERT_EQ(erasure["state"], "done") << erasure;
  const json report = AwaitRecovery();
  EXPECT_EQ(report["torn"][0]["log_index"], torn);
  EXPECT_EQ(report["torn"][0]["subjects"], json::array());
}

// The lost shard is the anchor, and the other one has forgotten the outcome. So ordinary recovery
// would abort this part.
TEST_F(ShardRecoveryTest, CommitsAPartThatIsOnlyInTheSurvivorsLog) {
  ASSERT_NO_FATAL_FAILURE(Found());
  ASSERT_NO_FATAL_FAILURE(LeadFrom(voters_.front()));
  ASSERT_NO_FATAL_FAILURE(InsertUntilLoggedOn(survivor(), 2));
  Lose({survivor()});
  cluster().world().RunFor(seconds(2));
  ASSERT_EQ(ValuesOf(here_), "1\n2\n");
  Lose(majority());
  cluster().process(survivor()).Start();
  cluster().world().RunFor(seconds(150));

  const json begun = Recover();
  EXPECT_LT(begun["replicas"][0]["applied"], begun["replicas"][0]["last"]);
  EXPECT_EQ(AwaitRecovery()["torn"], json::array());
  EXPECT_EQ(ValuesOf(here_), "1\n2\n");
}

TEST_F(ShardRecoveryTest, EndsATransactionThatHoldsLocksInAnotherShard) {
  ASSERT_NO_FATAL_FAILURE(Found());
  ASSERT_NO_FATAL_FAILURE(LeadFrom(voters_.front()));
  Lose({survivor()});
  cluster().world().RunFor(seconds(2));
  ASSERT_NO_FATAL_FAILURE(InsertUntilLoggedOn(voters_.front(), 2));
  Lose(majority());
  cluster().process(survivor()).Start();
  cluster().world().RunFor(seconds(70));

  EXPECT_EQ(Recover("dry-run=true")["open_transactions"], 1);
  Recover();
  const json done = AwaitRecovery();
  EXPECT_EQ(done["open_transactions"], 0);
  EXPECT_EQ(done["torn"], json::array());
  EXPECT_EQ(ValuesOf(there_), "1\n");
  EXPECT_TRUE(InsertInBoth(2));
}

TEST_F(ShardRecoveryTest, ReturningMajorityServesNothingFromItsOldGroup) {
  ASSERT_NO_FATAL_FAILURE(Found());
  const std::vector<NodeId> lost = majority();
  const auto each_link = [&](void (sim::SimNetwork::*change)(NodeId, NodeId)) {
    for (const NodeId other : cluster().Running()) {
      if (std::ranges::count(lost, other) > 0) continue;
      for (const NodeId node : lost) {
        (cluster().world().network().*change)(node, other);
        (cluster().world().network().*change)(other, node);
      }
    }
  };
  each_link(&sim::SimNetwork::Cut);
  cluster().world().RunFor(kSilence);
  // The lost nodes stay members, so that the cluster answers them when they return.
  ASSERT_EQ(Post("/balance/pause").status, 200);
  Recover();
  for (const NodeId node : lost)
    ASSERT_EQ(cluster().Ask(asked_, "DELETE", StrCat("/nodes/", node, "/decommission")).status,
              200);
  AwaitRecovery();
  ASSERT_TRUE(InsertInBoth(2));
  ASSERT_TRUE(cluster().node(lost.front())->replicas().leader(row_.group));

  // With a stalled disk they hear from the others, and still cannot apply the recovery.
  for (const NodeId node : lost)
    cluster().process(node).disk().StallUntil(cluster().world().now() + seconds(3));
  each_link(&sim::SimNetwork::Heal);
  EXPECT_EQ(ValuesOf(here_, lost.front()), "1\n2\n");
  ASSERT_TRUE(RunUntil([&] { return !cluster().node(lost.back())->storage().Holds(row_.group); }));
}

TEST_F(ShardRecoveryTest, TakesTheBestOfSeveralSurvivors) {
  ASSERT_NO_FATAL_FAILURE(Found(/*replicas=*/5));
  const NodeId behind = voters_[4], ahead = voters_[3];
  Lose({behind});
  cluster().world().RunFor(seconds(2));
  ASSERT_TRUE(InsertInBoth(2));
  cluster().world().RunFor(seconds(1));
  Lose(majority());
  cluster().process(behind).Start();
  cluster().world().RunFor(kSilence);
  const json plan = Recover("dry-run=true");
  ASSERT_EQ(plan["replicas"].size(), 2u);
  EXPECT_EQ(plan["node"], ahead.value());
  EXPECT_EQ(plan["barred"].size(), 3u);
  Recover();
  AwaitRecovery();
  EXPECT_EQ(ValuesOf(here_), "1\n2\n");
}

TEST_F(ShardRecoveryTest, CanBeRepeatedFromALearnerIfTheChosenNodeIsLostAtOnce) {
  ASSERT_NO_FATAL_FAILURE(Found(/*replicas=*/2));
  ASSERT_EQ(Post("/shards/1/move", StrCat("from=", voters_.front(), "&to=", asked_)).status, 200);
  ASSERT_TRUE(RunUntil([&] {
    return cluster().node(asked_)->storage().Holds(row_.group) &&
           StateOn(asked_, row_.group).quad_count() == 1;
  }));
  Lose({voters_.front()});
  cluster().world().RunFor(kSilence);
  // The survivor must not lead the system group, which would stop with its disk.
  cluster().node(survivor())->replicas().TransferLeadership(kSystemGroup, NodeId{5}).IgnoreError();
  cluster().world().RunFor(seconds(1));
  cluster().process(survivor()).disk().StallUntil(cluster().world().now() + seconds(5));
  const json first = Recover();
  EXPECT_EQ(first["node"], survivor().value());
  EXPECT_EQ(first["cancelled"], json({"move 1"}));
  EXPECT_TRUE(IsRefused(Post("/shards/1/recover"), "already"));
  Lose({survivor()});
  cluster().world().RunFor(kSilence);

  EXPECT_EQ(Recover()["node"], asked_.value());
  AwaitRecovery();
  EXPECT_EQ(ValuesOf(here_), "1\n");
}

TEST_F(ShardRecoveryTest, ShardWithoutASurvivorComesBackEmptyOnlyOnRequest) {
  ASSERT_NO_FATAL_FAILURE(Found(/*replicas=*/2));
  Lose(voters_);
  cluster().world().RunFor(kSilence);
  EXPECT_TRUE(IsRefused(Post("/shards/1/recover"), "restore a backup"));
  EXPECT_EQ(Recover("empty=true")["replicas"], json::array());
  const json done = AwaitRecovery();
  ASSERT_EQ(done["torn"].size(), 1u) << done;
  EXPECT_EQ(done["torn"][0]["subjects"], json({there_}));
  EXPECT_TRUE(InsertInBoth(2));
  EXPECT_EQ(ValuesOf(here_), "2\n");
}

// The journals still know the update, but a later recovery must not store its subjects again.
TEST_F(ShardRecoveryTest, ErasureRemovesTheSubjectsFromTheJournals) {
  ASSERT_NO_FATAL_FAILURE(Found(/*replicas=*/2));
  Post("/compact", "erase=true");
  cluster().world().RunFor(seconds(15));
  const json erasure = json::parse(cluster().Ask(asked_, "GET", "/compact").body);
  ASSERT_EQ(erasure["state"], "done") << erasure;
  Lose(voters_);
  cluster().world().RunFor(kSilence);
  Recover("empty=true");
  const json done = AwaitRecovery();
  ASSERT_EQ(done["torn"].size(), 1u) << done;
  EXPECT_EQ(done["torn"][0]["subjects"], json::array());
}

TEST_F(ShardRecoveryTest, ThawsBothSourcesOfAMergeThatWasUnderWay) {
  ASSERT_NO_FATAL_FAILURE(Found());
  const http::Request merge{.method = "POST", .path = "/shards/2/merge", .query = "with=1"};
  cluster().Send(asked_, merge, [](const auto&) {});
  // The survivor has logged the Freeze, and no voter has confirmed it yet.
  const raft::Log& log = cluster().node(survivor())->replicas().raft(row_.group).log();
  ASSERT_TRUE(RunUntil([&log] {
    if (log.size() == 0) return false;
    const raft::Entry& last = log.at(log.last_index());
    return last.kind == raft::EntryKind::kNormal && txn::IsRecordChanges(*last.payload);
  }));
  Lose(majority());
  cluster().world().RunFor(kSilence);
  ASSERT_EQ(cluster().directory().shards.size(), 2u);

  // The shards of a merge have the same voters, so both are lost.
  EXPECT_EQ(Recover()["cancelled"].size(), 1u);
  ASSERT_EQ(Post("/shards/2/recover").status, 200);
  AwaitRecovery();
  EXPECT_TRUE(InsertInBoth(2));
  EXPECT_EQ(ValuesOf(there_), "1\n2\n");
  EXPECT_TRUE(RunUntil([&] { return !cluster().directory().shards.back().cut; }));
}

TEST_F(ShardRecoveryTest, NeedsTheAdminRight) {
  ASSERT_NO_FATAL_FAILURE(Found());
  const auto status_of = [&](http::Request request, const std::string& user) {
    if (!user.empty()) {
      request.headers.emplace_back("authorization",
                                   "Basic " + absl::Base64Escape(user + ":test-only-secret"));
    }
    return cluster().Call(asked_, std::move(request)).value_or(http::Response{.status = 0}).status;
  };
  for (const std::string role : {"admin", "operator"}) {
    const std::string body = StrCat(R"({"password": "test-only-secret", "role": ")", role, "\"}");
    ASSERT_EQ(status_of({.method = "PUT", .path = "/users/an-" + role, .body = body}, ""), 201);
  }
  ASSERT_EQ(status_of({.method = "PUT", .path = "/settings/auth", .body = "required"}, ""), 200);
  for (const char* const method : {"GET", "POST"})
    EXPECT_EQ(status_of({.method = method, .path = "/shards/1/recover"}, "an-operator"), 403);
  EXPECT_EQ(status_of({.method = "POST", .path = "/shards/1/recover"}, "an-admin"), 412);
}

TEST(ClassicShardRecoveryTest, PointsToTheOfflineRecovery) {
  ElasticCluster cluster(/*seed=*/1, {.nodes = 3, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.process(NodeId{2}).Crash();
  cluster.process(NodeId{3}).Crash();
  EXPECT_TRUE(IsRefused(cluster.Ask(NodeId{1}, "POST", "/shards/1/recover"), "quadraft recover"));
}

}  // namespace
}  // namespace quadraft::node
