// The reader of changes, on every kind of cluster. In the elastic variant the reading node holds no
// shard. sim/applications/changes_mutant_test.cc reads under faults and cuts.
#include "node/txn/changes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "node/testing/change_mirror.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/sim_cluster.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr NodeId kReader{1};

class ChangesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.WaitForLeader()); }

  // Returns the timestamp of the update.
  Timestamp Update(const std::string& text) {
    const auto response = cluster_.Update(NodeId{2}, "PREFIX : <urn:> " + text);
    EXPECT_EQ(response->status, 200) << response->body;
    return Timestamp(nlohmann::json::parse(response->body).value("log_index", uint64_t{0}));
  }
  Timestamp Change(std::string_view verb, int first, int count) {
    std::string text = StrCat(verb, " DATA {");
    for (int i = first; i < first + count; ++i) StrAppend(&text, " :s", i, " :p ", i, " .");
    return Update(text + " }");
  }

  // Returns "+urn:a 1" for each toggle, sorted unless the request has an order.
  std::vector<std::string> Toggles(const ChangesRequest& request) {
    const auto toggles = mirror_.Read(request);
    if (!toggles.ok()) return {Message(toggles.status())};
    std::vector<std::string> lines;
    for (const Toggle& one : *toggles) {
      lines.push_back(
          StrCat(one.added ? "+" : "-", one.quad.subject.value, " ", one.quad.object.value));
    }
    if (request.order != ChangeOrder::kByTimestamp) std::ranges::sort(lines);
    return lines;
  }
  using Lines = std::vector<std::string>;

  SimCluster cluster_{1, 3, {}, 0, [](NodeId, NodeOptions* options) {
                        options->state.index.recent_rows_max = 64;
                        options->state.retention = options->state.retention_of_few = 1;
                        options->queries_memory_bytes_max = 1u << 20;
                      }};
  ChangeMirror mirror_{&cluster_, kReader};
};

TEST_F(ChangesTest, ReturnsTheTogglesOfAnIntervalInEachOrder) {
  const Timestamp first = Update("INSERT DATA { :a :p 1 }");
  Update("INSERT DATA { :b :p 2 }");
  Update("DELETE DATA { :a :p 1 }");
  const Timestamp fourth = Update("DELETE DATA { :b :p 2 }");
  const Timestamp fifth = Update("INSERT DATA { :b :p 2 }");
  const Timestamp now = mirror_.Now();
  ASSERT_GE(now, fifth);
  EXPECT_EQ(Toggles({.since = first, .until = now, .order = ChangeOrder::kByTimestamp}),
            (Lines{"+urn:b 2", "-urn:a 1", "-urn:b 2", "+urn:b 2"}));
  EXPECT_EQ(Toggles({.until = first}), Lines{"+urn:a 1"});
  EXPECT_EQ(Toggles({.since = first, .until = now, .order = ChangeOrder::kNet}),
            (Lines{"+urn:b 2", "-urn:a 1"}));
  EXPECT_EQ(Toggles({.until = fourth, .order = ChangeOrder::kNet}), Lines{});
  EXPECT_EQ(Toggles({.until = first, .from_nothing = true}), Lines{"+urn:a 1"});
  EXPECT_EQ(Toggles({.since = now, .until = now}), Lines{});
  EXPECT_EQ(mirror_.Read({.since = fourth, .until = now})->front().at, fifth);
}

// The reader begins to wait in the cluster's only group, which has handed its quads to another one
// by the end of the wait.
TEST(ChangesAcrossGrowthTest, ALaggingReplicaMissesNoQuad) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    ElasticCluster cluster(seed, {.nodes = 3, .shards = 1, .replicas = 0});
    ASSERT_TRUE(cluster.WaitForLeader());
    cluster.world().RunFor(seconds(2));
    const NodeId behind = cluster.follower(), leader = cluster.leader().value_or(kReader);
    // The growth begins only while all members answer.
    const store::GraphState& first = cluster.node(leader)->shards().system().state();
    const LogIndex before = first.applied_index();
    cluster.Send(leader, {.method = "POST", .path = "/cluster/grow", .query = "replicas=3"},
                 [](const StatusOr<http::Response>&) {});
    cluster.world().RunUntilTrue([&] { return first.applied_index() > before; }, seconds(5));
    cluster.Isolate(behind);
    cluster.world().RunFor(seconds(1));
    ASSERT_TRUE(first.growth().has_value());
    const auto inserted = cluster.Update(leader, "INSERT DATA { <urn:a> <urn:p> 1 }");
    ASSERT_EQ(inserted->status, 200);
    const Timestamp at(nlohmann::json::parse(inserted->body).value("log_index", uint64_t{0}));
    // These entries take the first group's log beyond that timestamp.
    for (int i = 0; i < 20; ++i) {
      http::Request change{.method = "PUT", .path = "/settings/slow-query", .body = StrCat(i + 1)};
      ASSERT_EQ(cluster.Call(leader, std::move(change))->status, 200);
    }
    cluster.world().After(milliseconds(7 * seed), [&] { cluster.Reconnect(behind); });
    const auto toggles = ChangeMirror(&cluster, behind).Read({.until = at, .from_nothing = true});
    ASSERT_TRUE(toggles.ok()) << toggles.status();
    EXPECT_EQ(toggles->size(), 1u) << "seed " << seed;
  }
}

TEST_F(ChangesTest, PatternsSelectEachQuadOnce) {
  Change("INSERT", 0, 200);
  const Timestamp since = Update("INSERT DATA { :a :p 1 . :b :q 2 . GRAPH :g { :a :q 3 } }");
  const Timestamp until =
      Update("DELETE DATA { :a :p 1 } ; INSERT DATA { :c :q 4 . GRAPH :g { :b :p 5 } }");
  const auto iri = [](const char* name) { return rdf::Term::Iri(StrCat("urn:", name)); };
  const txn::ReadPattern a{.subject = iri("a")}, b{.subject = iri("b")}, q{.predicate = iri("q")},
      g{.graph = iri("g")}, unknown{.object = iri("unknown")};
  const auto changed = [&](std::vector<txn::ReadPattern> patterns) {
    return Toggles({.since = since, .until = until, .patterns = std::move(patterns)});
  };
  const auto present = [&](std::vector<txn::ReadPattern> patterns) {
    return Toggles({.until = until, .from_nothing = true, .patterns = std::move(patterns)});
  };
  EXPECT_EQ(changed({a}), Lines{"-urn:a 1"});
  EXPECT_EQ(changed({a, b, a}), (Lines{"+urn:b 5", "-urn:a 1"}));
  EXPECT_EQ(changed({b, g, q}), (Lines{"+urn:b 5", "+urn:c 4"}));
  EXPECT_EQ(changed({unknown}), Lines{});
  EXPECT_EQ(changed({}), Lines{});
  EXPECT_EQ(present({q}), (Lines{"+urn:a 3", "+urn:b 2", "+urn:c 4"}));
  EXPECT_EQ(present({{.predicate = iri("q"), .graph = iri("g")}}), Lines{"+urn:a 3"});
  EXPECT_EQ(present({a, g}), (Lines{"+urn:a 3", "+urn:b 5"}));
}

TEST_F(ChangesTest, RangesOfBucketsDivideTheChanges) {
  const Timestamp until = Change("INSERT", 0, 100);
  const Lines low = Toggles({.until = until, .end_bucket = 1000});
  Lines all = Toggles({.until = until, .first_bucket = 1000, .end_bucket = kShardBucketCount});
  all.insert(all.end(), low.begin(), low.end());
  std::ranges::sort(all);
  EXPECT_FALSE(low.empty());
  EXPECT_EQ(all, Toggles({.until = until}));
  EXPECT_EQ(all.size(), 100u);
}

TEST_F(ChangesTest, SortsMoreChangesThanFitInMemory) {
  for (int round = 0; round < 4; ++round) {
    Change("INSERT", 1000 * round, 1000);
    Change("DELETE", 1000 * round, 300);
  }
  ASSERT_EQ(mirror_.CatchUp(), OkStatus());
  EXPECT_EQ(mirror_.Difference(), "");
  EXPECT_EQ(mirror_.quads(), 2800u);
  const ChangesRequest all{.until = mirror_.position(), .from_nothing = true};
  const auto too_many = mirror_.Await(mirror_.changes().ReadAll(all, 10));
  EXPECT_TRUE(absl::IsResourceExhausted(too_many.status()));
}

TEST_F(ChangesTest, HistoryThatIsGoneIsAnErrorThatNamesWhatIsLeft) {
  const http::Request no_history{.method = "PUT", .path = "/settings/history", .body = "0"};
  ASSERT_EQ(cluster_.Call(kReader, no_history)->status, 200);
  const Timestamp since = Change("INSERT", 0, 400);
  for (int i = 0; i < 60; ++i) Change(i % 2 == 0 ? "DELETE" : "INSERT", 0, 100);
  cluster_.world().RunFor(seconds(2));
  const Timestamp now = mirror_.Now();
  const Status gone = mirror_.Read({.since = since, .until = now}).status();
  EXPECT_EQ(sparql::HttpStatusFor(gone), 410) << gone;
  const Timestamp oldest = OldestLeft(gone).value_or(Timestamp());
  EXPECT_GT(oldest, since);
  EXPECT_TRUE(mirror_.Read({.since = oldest, .until = now}).ok());
}

// The reader holds no shard and sends no update, so nothing else tells it of the new leader.
TEST(RemoteChangesTest, DeadLeaderDelaysAtMostOneReading) {
  const NodeId reader{4};
  ElasticCluster cluster(/*seed=*/1, {.shards = 1, .empty_node = reader});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  ASSERT_EQ(cluster.Update(reader, "INSERT DATA { <urn:a> <urn:p> 1 }")->status, 200);
  ChangeMirror mirror(&cluster, reader);
  const Timestamp until = mirror.Now();
  const auto next_reading_is_delayed = [&] {
    cluster.world().RunFor(seconds(3));
    const Duration start = cluster.world().now();
    EXPECT_EQ(mirror.Read({.until = until}).status(), OkStatus());
    return cluster.world().now() - start >= seconds(1);
  };
  const NodeId first = cluster.shard_leader(0);
  cluster.Isolate(first);
  EXPECT_TRUE(next_reading_is_delayed());
  EXPECT_FALSE(next_reading_is_delayed());
  cluster.Reconnect(first);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().process(cluster.shard_leader(0)).Crash();
  EXPECT_FALSE(next_reading_is_delayed());
}

}  // namespace
}  // namespace quadraft::node
