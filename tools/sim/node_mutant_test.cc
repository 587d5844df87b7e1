// Directed tests for planted bugs of a node that random faults meet too rarely. Each runs one
// schedule without its bug and with it.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/txn/write_set.h"
#include "node/base/rpc.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/operations_cluster.h"
#include "node/testing/sim_cluster.h"
#include "node/txn/shard_leader.h"

namespace quadraft::node {
namespace {

template <typename Run>
auto WithPlantedBug(std::string name, const Run& run) {
  SetActiveMutants({std::move(name)});
  auto result = run();
  SetActiveMutants({});
  return result;
}

// The server executes a request, and restarts before its answer gets through. Returns how often
// the request was executed in the end.
int ExecutionsOfARequestAcrossARestart() {
  constexpr NodeId kCaller{1}, kServer{2};
  using Program = sim::ProgramOf<RpcEndpoint>;
  int executions = 0;
  sim::World world(/*seed=*/1);
  sim::Process& server = world.AddProcess(kServer, "server", [&](Env& env) {
    auto program = std::make_unique<Program>(env, std::vector{kCaller});
    program->value.Handle(RpcMethod::kMutate,
                          [&](NodeId, std::string_view, RpcEndpoint::Reply reply) {
                            ++executions;
                            reply(std::string("done"));
                          });
    return program;
  });
  sim::Process& caller = world.AddProcess(kCaller, "caller", [&](Env& env) {
    return std::make_unique<Program>(env, std::vector{kServer});
  });
  server.Start();
  caller.Start();
  world.RunFor(seconds(1));

  world.network().Cut(kServer, kCaller);
  static_cast<Program*>(caller.program())
      ->value.Call(kServer, RpcMethod::kMutate, "update", seconds(10),
                   [](const StatusOr<std::string>&) {});
  EXPECT_TRUE(world.RunUntilTrue([&] { return executions == 1; }, seconds(1)));
  server.Crash();
  server.Start();
  world.RunFor(milliseconds(10));
  world.network().Heal(kServer, kCaller);
  world.RunFor(seconds(11));
  return executions;
}

TEST(NodeMutantTest, RequestIsNotSentAgainToARestartedNode) {
  EXPECT_EQ(ExecutionsOfARequestAcrossARestart(), 1);
  EXPECT_EQ(WithPlantedBug("rpc-retried-after-restart", ExecutionsOfARequestAcrossARestart), 2);
}

// A node that does not answer is added and removed. Returns the status of a cancel of the addition.
int StatusOfCancellingAnOvertakenChange() {
  OperationsCluster cluster({.nodes = 3, .joiners = 1, .shards = 1, .replicas = 0});
  cluster.process(NodeId{4}).Crash();
  const NodeId leader = *cluster.leader();
  cluster.Page(leader, "/members", "add=4", "POST");
  const std::string id = cluster.Page(leader, "/tasks")["tasks"].at(0)["id"].dump();
  cluster.Page(leader, "/members", "remove=4", "POST");
  return cluster.Ask(leader, "DELETE", "/members/changes/" + id, "dry-run=true").status;
}

TEST(NodeMutantTest, OvertakenMemberChangeCannotBeCancelled) {
  EXPECT_EQ(StatusOfCancellingAnOvertakenChange(), 404);
  EXPECT_EQ(
      WithPlantedBug("overtaken-member-change-cancelled", StatusOfCancellingAnOvertakenChange),
      200);
}

// A follower forwards an update of a session and then hears from no other node, so all its retries
// fail. The update commits. Returns the outcome that the follower reports.
std::string OutcomeOfACommittedUpdateWithoutAnswer() {
  SimCluster cluster(/*seed=*/1);
  EXPECT_TRUE(cluster.WaitForLeader());
  const NodeId leader = cluster.leader().value(), follower = cluster.follower();
  const auto opened = cluster.Call(follower, {.method = "POST", .path = "/sessions"});
  http::Request update = SimCluster::UpdateRequest("INSERT DATA { <urn:s> <urn:p> 1 }");
  update.headers.emplace_back("quadraft-session",
                              nlohmann::json::parse(opened.value().body).value("session", ""));
  update.headers.emplace_back("quadraft-sequence", "1");

  std::optional<http::Response> answer;
  cluster.Send(follower, std::move(update),
               [&](StatusOr<http::Response> response) { answer = std::move(response).value(); });
  const replica::ReplicaHost& host = cluster.node(leader)->replicas();
  const LogIndex before = host.last_index(kSystemGroup);
  const auto proposed = [&] { return host.last_index(kSystemGroup) > before; };
  EXPECT_TRUE(cluster.world().RunUntilTrue(proposed, seconds(1)));
  cluster.Isolate(follower);
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return answer.has_value(); }, seconds(30)));
  EXPECT_EQ(cluster.Select(leader, "SELECT ?o { ?s ?p ?o }"), "1\n");
  return std::string(http::Find(answer.value().headers, "quadraft-outcome"));
}

TEST(NodeMutantTest, FailedRetryKeepsTheUnknownOutcomeOfTheFirstAttempt) {
  EXPECT_EQ(OutcomeOfACommittedUpdateWithoutAnswer(), "unknown");
  EXPECT_EQ(
      WithPlantedBug("session-retry-reported-as-failed", OutcomeOfACommittedUpdateWithoutAnswer),
      "none");
}

// How the updates ended that raced with the deletion of their writer's token.
struct RevocationRaces {
  int before_revocation = 0;
  int refused = 0;
  int after_revocation = 0;
};

class RevocationRace {
 public:
  RevocationRace() {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
    admin_ = NewToken("admin", "admin");
  }

  // Sends an update that needs an evaluation, and deletes its token `delay` later.
  void Run(Duration delay, RevocationRaces* races) {
    http::Request update = SimCluster::UpdateRequest(
        StrCat("INSERT { <urn:s> <urn:p> ", delay.count(), " } WHERE { OPTIONAL { ?s ?p 'x' } }"));
    update.headers.emplace_back("authorization", StrCat("Bearer ", NewToken("writer", "writer")));
    const uint64_t before = cluster_.node(kNode)->state().applied_index().value();
    std::optional<http::Response> answer;
    cluster_.Send(kNode, std::move(update),
                  [&](StatusOr<http::Response> response) { answer = std::move(response).value(); });
    cluster_.world().RunFor(delay);
    EXPECT_EQ(AsAdmin("DELETE", "/tokens/writer", "").status, 204);
    ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return answer.has_value(); }, seconds(5)));
    if (answer.value().status != 200) {
      ++races->refused;
      return;
    }
    // The update and the deletion are the only two entries.
    ASSERT_EQ(cluster_.node(kNode)->state().applied_index().value(), before + 2);
    const bool first = nlohmann::json::parse(answer.value().body).at("log_index") == before + 1;
    ++(first ? races->before_revocation : races->after_revocation);
  }

 private:
  static constexpr NodeId kNode{1};

  http::Response AsAdmin(std::string method, std::string path, std::string body) {
    http::Request request{.method = std::move(method),
                          .path = std::move(path),
                          .headers = {{"authorization", StrCat("Bearer ", admin_)}},
                          .body = std::move(body)};
    return cluster_.Call(kNode, std::move(request)).value();
  }
  std::string NewToken(std::string_view name, std::string_view role) {
    const http::Response made =
        AsAdmin("PUT", StrCat("/tokens/", name), StrCat(R"({"role":")", role, "\"}"));
    EXPECT_EQ(made.status, 201) << made.body;
    return nlohmann::json::parse(made.body).value("token", "");
  }

  std::string admin_ = "qr_first-admin_0123";
  SimCluster cluster_{/*seed=*/1, /*nodes=*/1, {}, 0, [first = admin_](NodeId, NodeOptions* node) {
                        node->auth_required = true;
                        node->logins.first_admin_token = first;
                      }};
};

// An evaluation takes up to half a millisecond. The delays move the revocation across all of it.
RevocationRaces RaceUpdatesWithRevocations() {
  RevocationRace race;
  RevocationRaces races;
  for (Duration delay{0}; delay < milliseconds(2); delay += microseconds(10))
    race.Run(delay, &races);
  return races;
}

TEST(NodeMutantTest, UpdateDoesNotCommitAfterItsRightWasRevoked) {
  const RevocationRaces races = RaceUpdatesWithRevocations();
  EXPECT_GT(races.before_revocation, 0);
  EXPECT_GT(races.refused, 0);
  EXPECT_EQ(races.after_revocation, 0);
  EXPECT_GT(
      WithPlantedBug("rights-changed-while-evaluated", RaceUpdatesWithRevocations).after_revocation,
      0);
}

// A commit is applied before its proposal's callback records its writes. The callbacks of earlier
// entries run in between, so a stream of empty writes lets the test validate a read at that moment.
class AppliedCommitRace {
 public:
  // Returns how often a read of the first shard was found valid although a commit had changed it.
  static int StaleValidations() {
    int stale = 0;
    for (uint64_t seed = 1; seed <= kSeeds; ++seed) stale += AppliedCommitRace(seed).Run();
    return stale;
  }

 private:
  static constexpr int kSeeds = 4, kCommits = 20, kWriters = 16;

  explicit AppliedCommitRace(uint64_t seed) : cluster_(seed, {.nodes = 3, .shards = 2}) {}

  int Run() {
    EXPECT_TRUE(cluster_.WaitUntilSettled());
    Node& node = *cluster_.node(cluster_.shard_leader(0));
    ShardLeader& leader = *node.transactions()->LeaderOf(cluster_.directory().shards.front().group);
    for (int i = 0; i < kWriters; ++i) tasks_.Spawn(WriteAndValidate(leader, node.shards()[0]));
    for (int i = 0; i < kCommits; ++i) {
      const std::string update = StrCat("INSERT DATA { ", cluster_.SubjectIn(0), " <urn:p> ", i,
                                        " . ", cluster_.SubjectIn(1), " <urn:p> ", i, " }");
      EXPECT_EQ(cluster_.Update(NodeId{1}, update)->status, 200);
    }
    stopped_ = true;
    cluster_.world().RunFor(seconds(1));
    return stale_;
  }

  Task<void> WriteAndValidate(ShardLeader& leader, Shard& shard) {
    const txn::Footprint reads_all{.reads = {{}}};
    const auto no_locks = std::make_shared<const txn::Footprint>();
    const std::string no_writes = txn::EncodeWriteSet({});
    while (!stopped_) {
      const auto since = co_await leader.Begin(MonotonicTime::max());
      const uint64_t quads = shard.state().quad_count();
      const auto written = co_await leader.Write(no_locks, no_writes, MonotonicTime::max());
      EXPECT_TRUE(since.ok() && written.ok());
      if (!since.ok() || !written.ok()) break;
      stale_ += shard.state().quad_count() != quads &&
                leader.Holds(*since, reads_all, /*gives_way=*/false);
    }
  }

  ElasticCluster cluster_;
  TaskScope tasks_;
  bool stopped_ = false;
  int stale_ = 0;
};

TEST(NodeMutantTest, ReadIsInvalidAsSoonAsACommitIsApplied) {
  EXPECT_EQ(AppliedCommitRace::StaleValidations(), 0);
  EXPECT_GT(WithPlantedBug("applied-commit-overlooked", AppliedCommitRace::StaleValidations), 0);
}

// Counts the two-step paths in a chain with a distributed join, whose first attempt includes a dead
// node. The LIMIT makes a long chain stream in small slices.
std::string CountPathsOfChain(int edges, const std::string& strategy) {
  constexpr NodeId kReader{4};
  ElasticCluster cluster(/*seed=*/1, {.empty_node = kReader});
  EXPECT_TRUE(cluster.WaitUntilSettled());
  std::string chain = "INSERT DATA { ";
  for (int i = 0; i < edges; ++i) StrAppend(&chain, "<urn:n", i, "> <urn:p> <urn:n", i + 1, "> . ");
  EXPECT_EQ(cluster.Update(kReader, chain + "}")->status, 200);
  const http::Request force{.method = "PUT", .path = "/settings/query-joins", .body = strategy};
  EXPECT_EQ(cluster.Call(kReader, force)->status, 200);
  // The reader asks only node 2 before the join, so it is the join that finds node 3 dead.
  cluster.process(NodeId{3}).Crash();
  cluster.world().RunFor(seconds(1));
  http::Request count = SimCluster::QueryRequest(
      "SELECT (COUNT(*) AS ?n) { SELECT * { ?a <urn:p>/<urn:p> ?c } LIMIT 9000 }", "", "text/csv");
  const http::Response answer =
      cluster.Call(kReader, std::move(count)).value_or(http::Response{.status = 0});
  EXPECT_EQ(answer.status, 200) << answer.body;
  return answer.body;
}

std::string PathsCountedBesideADeadNode() { return CountPathsOfChain(30, "hash"); }
std::string PathsCountedInSlices() { return CountPathsOfChain(3000, "owner"); }

TEST(NodeMutantTest, StreamedStepDeliversEachSliceOnce) {
  constexpr std::string_view kRight = "n\r\n2999\r\n";
  EXPECT_EQ(PathsCountedInSlices(), kRight);
  EXPECT_NE(WithPlantedBug("paused-step-taken-for-finished", PathsCountedInSlices), kRight);
  EXPECT_NE(WithPlantedBug("slice-read-twice", PathsCountedInSlices), kRight);
}

// Joins links with the values of their targets, changes the ids of the targets, and joins again.
// Each shard has one replica, so the four nodes must exchange rows.
class RepeatedJoin {
 public:
  // Each node has so many rows that they travel as ids.
  static constexpr int kLinks = 8000;

  static std::string AfterRestart() {
    RepeatedJoin join;
    // The crash loses the newest ids, and the replay of several groups gives them in another order.
    join.cluster_.process(NodeId{3}).Crash();
    join.cluster_.process(NodeId{3}).Start();
    EXPECT_TRUE(join.cluster_.WaitUntilSettled());
    return join.Count();
  }

  static std::string AfterErasure() {
    RepeatedJoin join;
    EXPECT_EQ(join.cluster_.Update(kReader, "DELETE WHERE { ?b <urn:q> ?y }")->status, 200);
    join.cluster_.Ask(kReader, "POST", "/compact", "erase=true");
    const auto state = [&join] {
      return nlohmann::json::parse(join.cluster_.Ask(kReader, "GET", "/compact").body)["state"];
    };
    for (int look = 0; look < 600 && state() == "running"; ++look)
      join.cluster_.world().RunFor(milliseconds(100));
    EXPECT_EQ(state(), "done");
    join.Insert(ValueOfTarget);
    return join.Count();
  }

 private:
  static constexpr NodeId kReader{1};

  RepeatedJoin() : cluster_(/*seed=*/1, {.shards = 8, .replicas = 1}) {
    EXPECT_TRUE(cluster_.WaitUntilSettled());
    const http::Request force{.method = "PUT", .path = "/settings/query-joins", .body = "owner"};
    EXPECT_EQ(cluster_.Call(kReader, force)->status, 200);
    Insert([](int i) {
      return StrCat("<urn:a", i, "> <urn:v> ", i, " ; <urn:p> <urn:b", i, "> . ", ValueOfTarget(i));
    });
    EXPECT_EQ(Count(), StrCat("n\r\n", kLinks, "\r\n"));
  }

  static std::string ValueOfTarget(int i) { return StrCat("<urn:b", i, "> <urn:q> ", i, " . "); }

  void Insert(std::string (*triples_of)(int)) {
    for (int i = 0; i < kLinks;) {
      std::string update = "INSERT DATA { ";
      for (const int end = i + kLinks / 10; i < end; ++i) update += triples_of(i);
      EXPECT_EQ(cluster_.Update(kReader, update + "}")->status, 200);
    }
  }

  std::string Count() {
    const http::Request count = SimCluster::QueryRequest(
        "SELECT (COUNT(*) AS ?n) { ?a <urn:v> ?x ; <urn:p> ?b . ?b <urn:q> ?y FILTER(?x - ?y = 0) "
        "}",
        "", "text/csv");
    return cluster_.Call(kReader, count).value_or(http::Response()).body;
  }

  ElasticCluster cluster_;
};

TEST(NodeMutantTest, TranslatedIdsEndWithARestartOrAnErasure) {
  constexpr std::string_view kRight = "n\r\n8000\r\n";
  EXPECT_EQ(RepeatedJoin::AfterRestart(), kRight);
  EXPECT_NE(WithPlantedBug("translation-survives-restart", RepeatedJoin::AfterRestart), kRight);
  EXPECT_EQ(RepeatedJoin::AfterErasure(), kRight);
  EXPECT_NE(WithPlantedBug("erased-term-cached", RepeatedJoin::AfterErasure), kRight);
}

TEST(NodeMutantTest, DistributedJoinCountsEachRowOnce) {
  constexpr std::string_view kRight = "n\r\n29\r\n";
  EXPECT_EQ(PathsCountedBesideADeadNode(), kRight);
  EXPECT_NE(WithPlantedBug("failed-join-site-ignored", PathsCountedBesideADeadNode), kRight);
  EXPECT_NE(WithPlantedBug("partition-read-by-all-sites", PathsCountedBesideADeadNode), kRight);
}

}  // namespace
}  // namespace quadraft::node
