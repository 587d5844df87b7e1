// Nodes agree on the number of shards before they take part (joining.h, shard_agreement.h).
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "core/base/bytes.h"
#include "core/txn/stamp.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

class JoiningTest : public testing::Test {
 protected:
  static constexpr NodeId kFirst{1}, kThird{3}, kJoiner{4};
  static constexpr char kCount[] = "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }";

  // Each node is started with its entry of `flags_` as --shards, and without the flag otherwise.
  void Start(int founders, int joiners) {
    cluster_.reset();
    cluster_ = std::make_unique<SimCluster>(5, founders, sim::WorldOptions(), joiners,
                                            [this](NodeId id, NodeOptions* options) {
                                              options->shards = flags_[id.value()];
                                              options->witness = witness_ && id == kJoiner;
                                              options->audit.of = audit_;
                                            });
  }
  void StartWithData(uint32_t shards) {
    flags_[1] = flags_[2] = flags_[3] = shards;
    Start(3, 1);
    ASSERT_TRUE(BecomesReady(kFirst));
    std::string text = "INSERT DATA {";
    for (int i = 0; i < 40; ++i) StrAppend(&text, " <urn:s", i, "> <urn:p> ", i, " .");
    ASSERT_EQ(StatusOf(cluster_->Update(kFirst, text + " }")), 200);
  }

  static int StatusOf(const StatusOr<http::Response>& response) {
    return response.ok() ? response->status : 0;
  }
  int Get(NodeId node, const std::string& path) {
    return StatusOf(cluster_->Call(node, {.method = "GET", .path = path}));
  }
  bool BecomesReady(NodeId node) {
    for (int i = 0; i < 100; ++i) {
      cluster_->world().RunFor(milliseconds(100));
      if (Get(node, "/readyz") == 200) return true;
    }
    return false;
  }
  // Repeats the change while the cluster says to ask again, as `quadraft member` does.
  int ChangeMembers(const std::string& query) {
    for (int i = 0; i < 10 && cluster_->WaitForLeader(); ++i) {
      const auto response = cluster_->Call(*cluster_->leader(),
                                           {.method = "POST", .path = "/members", .query = query});
      const bool again = StatusOf(response) == 503 ||
                         (response.ok() && response->body.find("ask again") != std::string::npos);
      if (!again) return StatusOf(response);
      cluster_->world().RunFor(milliseconds(300));
    }
    return 0;
  }
  void Restart(NodeId node) {
    cluster_->process(node).Crash(sim::CrashKind::kPower);
    cluster_->process(node).Start();
    cluster_->world().RunFor(milliseconds(10));
  }
  void ExpectNoAnswers(NodeId node) {
    EXPECT_EQ(Get(node, "/livez"), 200);
    EXPECT_EQ(Get(node, "/readyz"), 503);
    for (const char* parameters : {"", "consistency=local", "max-staleness=1000"}) {
      EXPECT_EQ(cluster_->Select(node, kCount, parameters).substr(0, 3), "503") << parameters;
    }
  }

  std::map<uint64_t, uint32_t> flags_;
  bool witness_ = false;
  AuditTrailOptions::Of audit_ = AuditTrailOptions::Of::kNothing;
  std::unique_ptr<SimCluster> cluster_;
};

TEST_F(JoiningTest, JoinerLearnsTheNumberOfShards) {
  for (const uint32_t shards : {1, 7}) {
    SCOPED_TRACE(shards);
    ASSERT_NO_FATAL_FAILURE(StartWithData(shards));
    ExpectNoAnswers(kJoiner);
    Restart(kJoiner);
    ASSERT_EQ(ChangeMembers("add=4"), 200);
    ASSERT_TRUE(BecomesReady(kJoiner));
    EXPECT_EQ(cluster_->node(kJoiner)->shards().size(), shards);
    EXPECT_EQ(cluster_->Select(kJoiner, kCount), "40\n");
    EXPECT_EQ(cluster_->Select(kJoiner, kCount, "consistency=local"), "40\n");

    Restart(kJoiner);
    ASSERT_TRUE(BecomesReady(kJoiner));
    ASSERT_EQ(ChangeMembers("promote=4"), 200);
    ASSERT_EQ(ChangeMembers("transfer=4"), 200);
    for (int i = 0; i < 20; ++i) {
      const std::string subject = StrCat("<urn:w", i, ">");
      ASSERT_EQ(
          StatusOf(cluster_->Update(kJoiner, StrCat("INSERT DATA { ", subject, " <urn:p> 1 }"))),
          200);
      EXPECT_EQ(cluster_->Select(kFirst, StrCat("SELECT ?o { ", subject, " ?p ?o }")), "1\n");
    }
    EXPECT_EQ(cluster_->Select(kFirst, kCount), "60\n");
    EXPECT_EQ(cluster_->fatal_errors(), 0);
  }
}

TEST_F(JoiningTest, WitnessLearnsTheNumberOfShards) {
  witness_ = true;
  ASSERT_NO_FATAL_FAILURE(StartWithData(3));
  ASSERT_EQ(ChangeMembers("witness=4@h4:7000"), 200);
  ASSERT_EQ(ChangeMembers("promote=4"), 200);
  // Three of the four voters are left, so every group needs the witness.
  cluster_->process(kThird).Crash();
  Restart(kJoiner);
  cluster_->world().RunFor(seconds(5));
  EXPECT_EQ(StatusOf(cluster_->Update(kFirst, "DELETE WHERE { ?s ?p ?o }")), 200);
  EXPECT_EQ(cluster_->Select(kFirst, kCount), "0\n");
}

TEST_F(JoiningTest, WitnessRefusesChangesThatItCannotAudit) {
  witness_ = true;
  audit_ = AuditTrailOptions::Of::kChanges;
  ASSERT_NO_FATAL_FAILURE(StartWithData(1));
  ASSERT_EQ(ChangeMembers("witness=4@h4:7000"), 200);
  cluster_->world().RunFor(seconds(2));
  const auto set =
      cluster_->Call(kJoiner, {.method = "PUT", .path = "/settings/slow-query", .body = "2345"});
  ASSERT_EQ(StatusOf(set), 503);
  EXPECT_NE(set->body.find("keeps no audit log"), std::string::npos) << set->body;
  EXPECT_TRUE(set->body.contains("Send the request to another node.")) << set->body;
  EXPECT_EQ(StatusOf(cluster_->Update(kJoiner, "DELETE WHERE { ?s ?p ?o }")), 503);
  EXPECT_EQ(cluster_->Select(kFirst, kCount), "40\n");
  EXPECT_EQ(StatusOf(cluster_->Call(kJoiner, {.method = "POST", .path = "/drain"})), 200);
}

TEST_F(JoiningTest, RemovedFollowerHandsOverTheShardsThatItLeads) {
  ASSERT_NO_FATAL_FAILURE(StartWithData(7));
  const NodeId leader = *cluster_->leader(), removed = cluster_->follower();
  const GroupId group = cluster_->node(leader)->shards()[3].group();
  const NodeId leads = *cluster_->node(leader)->replicas().leader(group);
  if (leads != removed) {
    ASSERT_TRUE(cluster_->node(leads)->replicas().TransferLeadership(group, removed).ok());
  }
  ASSERT_TRUE(cluster_->world().RunUntilTrue(
      [&] { return cluster_->node(removed)->replicas().is_leader(group); }, seconds(5)));
  EXPECT_EQ(ChangeMembers(StrCat("remove=", removed)), 200);
  EXPECT_FALSE(cluster_->node(leader)->replicas().raft(group).configuration().IsMember(removed));
  EXPECT_EQ(cluster_->Select(leader, kCount), "40\n");
}

TEST_F(JoiningTest, JoinerWithAnotherNumberStops) {
  for (const auto& [shards, flag] : {std::pair(3u, 1u), std::pair(1u, 3u), std::pair(3u, 7u)}) {
    SCOPED_TRACE(StrCat(shards, " shards, --shards=", flag));
    flags_[4] = flag;
    ASSERT_NO_FATAL_FAILURE(StartWithData(shards));
    ExpectNoAnswers(kJoiner);
    ASSERT_EQ(ChangeMembers("add=4"), 200);
    cluster_->world().RunFor(seconds(2));
    EXPECT_FALSE(cluster_->process(kJoiner).running());
    EXPECT_EQ(cluster_->fatal_errors(), 1);
    EXPECT_EQ(cluster_->Select(kFirst, kCount), "40\n");
  }
}

TEST_F(JoiningTest, FounderWithAnotherNumberStopsBeforeTheClusterIsFounded) {
  for (const uint32_t flag : {0, 3}) {
    SCOPED_TRACE(flag);
    flags_ = {{1, 7}, {2, 7}, {3, flag}};
    Start(3, 0);
    EXPECT_FALSE(cluster_->WaitForLeader(seconds(5)));
    EXPECT_FALSE(cluster_->process(kThird).running());
    EXPECT_EQ(cluster_->fatal_errors(), 1);

    flags_[3] = 7;
    cluster_->process(kThird).LoseDisk();
    cluster_->process(kThird).Start();
    EXPECT_TRUE(BecomesReady(kThird));
  }
}

TEST_F(JoiningTest, FoundersWithoutAMajorityForOneNumberWait) {
  flags_ = {{1, 7}, {2, 0}};
  Start(2, 0);
  EXPECT_FALSE(cluster_->WaitForLeader(seconds(5)));
  EXPECT_EQ(cluster_->fatal_errors(), 0);
  EXPECT_EQ(Get(NodeId{2}, "/readyz"), 503);
}

// Stands for a program that knows no RpcMethod::kShardCount, and answers updates of a shard.
class OlderShardedPeer : public sim::Program {
 public:
  OlderShardedPeer(Env& env, uint64_t shards, NodeId joiner) : rpc_(env, {}) {
    rpc_.Handle(RpcMethod::kMutateShard,
                [shards](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                  uint64_t shard = 0;
                  const bool exists = GetVarint(&request, &shard) && shard < shards;
                  reply(exists ? InvalidArgument("syntax error") : DataLoss("no such shard"));
                });
    env.network().Send(joiner, Channel::kRaft, std::string());
  }

 private:
  RpcEndpoint rpc_;
};

TEST_F(JoiningTest, JoinerLearnsTheNumberFromAnOlderProgram) {
  for (const uint64_t shards : {2, 37, 64}) {
    Start(3, 1);
    cluster_->world().RunFor(seconds(1));
    cluster_->world()
        .AddProcess(
            NodeId{9}, "older",
            [shards](Env& env) { return std::make_unique<OlderShardedPeer>(env, shards, kJoiner); })
        .Start();
    ASSERT_TRUE(cluster_->world().RunUntilTrue([&] { return cluster_->node(kJoiner) != nullptr; },
                                               seconds(5)));
    EXPECT_EQ(cluster_->node(kJoiner)->shards().size(), shards);
  }
}

TEST_F(JoiningTest, RemovingTheFirstShardsLeaderSucceedsOnceAllGroupsHaveFollowed) {
  ASSERT_NO_FATAL_FAILURE(StartWithData(7));
  const NodeId removed = *cluster_->leader(), other = cluster_->follower();
  ASSERT_EQ(ChangeMembers(StrCat("remove=", removed)), 200);
  cluster_->world().RunFor(milliseconds(50));
  const replica::ReplicaHost& replicas = cluster_->node(other)->replicas();
  for (const GroupId group : replicas.groups()) {
    EXPECT_FALSE(replicas.raft(group).configuration().IsMember(removed)) << group.value();
  }
}

// A leader without --shards used log indexes as timestamps, which may lie above all granted ones.
// The backup that repairs such a cluster must hold these quads.
TEST_F(JoiningTest, ReadsAfterARestartSeeQuadsAboveAllGrantedTimestamps) {
  ASSERT_NO_FATAL_FAILURE(StartWithData(3));
  const rdf::Quad quad{rdf::Term::Iri("urn:late"), rdf::Term::Iri("urn:p"), rdf::Term::Iri("urn:o"),
                       rdf::Term::DefaultGraph()};
  cluster_->node(*cluster_->leader())
      ->replicas()
      .Propose(kSystemGroup,
               txn::EncodeStamped(Timestamp{100 * Oracle::kWindow},
                                  txn::EncodeWriteSet({.deletes = {}, .inserts = {quad}})),
               [](const StatusOr<replica::ProposalResult>&) {});
  cluster_->world().RunFor(seconds(1));
  for (const uint64_t node : {1, 2, 3}) Restart(NodeId{node});
  ASSERT_TRUE(BecomesReady(kFirst));
  EXPECT_EQ(cluster_->Select(kFirst, kCount), "41\n");
}

}  // namespace
}  // namespace quadraft::node
