// /cluster and /tasks in a simulated cluster whose nodes die.
#include "node/monitor/cluster_view.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr uint64_t kMemory = 12'345'678;

class ClusterViewTest : public testing::Test {
 protected:
  explicit ClusterViewTest(int joiners = 0)
      : cluster_(/*seed=*/1, /*nodes=*/3, {}, joiners, [](NodeId, NodeOptions* options) {
          options->process_memory_bytes = [] { return kMemory; };
          options->scrub = {.every = seconds(60), .bytes_per_second_max = 1000};
          options->state.index.recent_rows_max = 64;
          options->replica.snapshot_chunk_bytes = 1000;
          // A shard's snapshot must take several seconds, because /tasks changes once a second.
          options->replica.snapshot_bytes_per_second_max = TestShards() == 1 ? 20'000 : 4000;
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
  }

  json Get(NodeId node, std::string path) {
    const auto answer = cluster_.Call(node, {.method = "GET", .path = std::move(path)});
    EXPECT_TRUE(answer.ok() && answer->status == 200) << ToString(answer.status());
    return answer.ok() ? json::parse(answer->body) : json();
  }
  static json RowOf(const json& view, NodeId node) {
    for (const json& row : view["nodes"]) {
      if (row["node"] == node.value()) return row;
    }
    return {};
  }

  SimCluster cluster_;
};

TEST_F(ClusterViewTest, EveryNodeShowsWhatAllSayOfThemselves) {
  ASSERT_EQ(cluster_.Update(NodeId{1}, "INSERT DATA { <urn:a> <urn:p> 1, 2 }")->status, 200);
  cluster_.world().RunFor(seconds(5));
  const NodeId leader = *cluster_.leader();
  for (const NodeId asked : cluster_.all_nodes()) {
    const json view = Get(asked, "/cluster");
    EXPECT_EQ(view["node"], asked.value());
    EXPECT_EQ(view["leader"], leader.value());
    EXPECT_EQ(view["quorum"], true);
    EXPECT_EQ(view.value("elastic", false), TestIsElastic());
    ASSERT_EQ(view["nodes"].size(), cluster_.all_nodes().size()) << view;
    for (const json& row : view["nodes"]) {
      EXPECT_EQ(row["answers"], true) << row;
      const bool votes = row["node"] != kExtraFounder.value();
      EXPECT_EQ(row["votes"], votes) << row;
      EXPECT_EQ(row["role"], row["node"] == leader.value() ? "leader" : "follower") << row;
      EXPECT_EQ(row["http"], StrCat("http://node", row["node"].get<int>(), ":8000")) << row;
      EXPECT_EQ(row["lag"], 0) << row;
      if (TestIsElastic()) {
        EXPECT_EQ(row["held_quads"], row["node"] == kShardlessNode.value() ? 0 : 2) << row;
      } else {
        EXPECT_EQ(row["quads"], 2) << row;
        EXPECT_EQ(row["digest"], view["nodes"][0]["digest"]) << row;
      }
      EXPECT_EQ(row["memory_bytes"], kMemory) << row;
      EXPECT_GE(row["uptime_s"], 5) << row;
      EXPECT_EQ(row["draining"], false) << row;
    }
  }
}

TEST_F(ClusterViewTest, ADeadNodeIsShownAndSoIsTheLossOfTheQuorum) {
  const NodeId leader = *cluster_.leader(), follower = cluster_.follower();
  const NodeId last{6 - leader.value() - follower.value()};
  cluster_.process(follower).Crash();
  cluster_.world().RunFor(seconds(4));
  json view = Get(leader, "/cluster");
  EXPECT_EQ(view["quorum"], true);
  EXPECT_EQ(RowOf(view, follower)["answers"], false) << view;
  EXPECT_EQ(RowOf(view, follower)["votes"], true) << view;
  EXPECT_FALSE(RowOf(view, follower).contains("role")) << view;
  EXPECT_EQ(RowOf(view, follower)["error"], "has not answered for 5 s")
      << "four, and the question's time";
  EXPECT_EQ(RowOf(view, last)["answers"], true) << view;

  cluster_.process(leader).Crash();
  cluster_.world().RunFor(seconds(5));
  const Duration asked = cluster_.world().now();
  view = Get(last, "/cluster");
  EXPECT_LT(cluster_.world().now() - asked, ClusterView::kAskTimeout + milliseconds(100));
  EXPECT_EQ(view["quorum"], false) << view;
  EXPECT_FALSE(view.contains("leader")) << view;
  EXPECT_EQ(RowOf(view, last)["answers"], true) << view;
  EXPECT_EQ(RowOf(view, leader)["error"], "has not answered for 1 s or longer") << view;

  cluster_.process(leader).Start();
  ASSERT_TRUE(cluster_.WaitForLeader());
  cluster_.world().RunFor(seconds(1));
  view = Get(last, "/cluster");
  EXPECT_EQ(view["quorum"], true) << view;
  EXPECT_EQ(view["leader"], cluster_.leader()->value()) << view;
}

TEST_F(ClusterViewTest, ManyWhoLookShareTheAnswers) {
  const NodeId asked = cluster_.follower(), dead{asked == NodeId{1} ? 2u : 1u};
  cluster_.process(dead).Crash();
  cluster_.world().RunFor(seconds(2));
  constexpr int kRequests = 50;
  std::vector<std::string> answers;
  for (int i = 0; i < kRequests; ++i) {
    cluster_.Send(asked, {.method = "GET", .path = i % 2 == 0 ? "/cluster" : "/tasks"},
                  [&](StatusOr<http::Response> answer) {
                    answers.push_back(answer.ok() ? answer->body : "");
                  });
  }
  cluster_.world().RunFor(milliseconds(200));
  const auto metrics = cluster_.Call(asked, {.method = "GET", .path = "/metrics"});
  EXPECT_NE(metrics->body.find("\nquadraft_rpc_calls_pending 2\n"), std::string::npos)
      << "the dead node is asked once for its report, and once for its health";
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return answers.size() == kRequests; },
                                            ClusterView::kAskTimeout));
  const Duration begun = cluster_.world().now();
  Get(asked, "/cluster");
  EXPECT_LT(cluster_.world().now() - begun, milliseconds(100)) << "the same answers serve";
}

class LongTasksTest : public ClusterViewTest {
 protected:
  LongTasksTest() : ClusterViewTest(/*joiners=*/1) {}

  json Find(const json& view, std::string_view kind) {
    for (const json& task : view["tasks"]) {
      if (task["kind"] == kind) return task;
    }
    return {};
  }

  void ExpectArchivingIsShown(NodeId leader, NodeId other) {
    // The stream goes on after this function has returned.
    const auto read = std::make_shared<uint64_t>(0);
    cluster_.Stream(
        leader, {.method = "GET", .path = "/backup/log"},
        [read](std::string_view bytes) { *read += bytes.size(); }, [](StatusOr<http::Response>) {});
    ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return *read > 10'000; }, seconds(5)));
    cluster_.world().RunFor(seconds(2));
    const json task = Find(Get(other, "/tasks"), "backup");
    EXPECT_EQ(task["node"], leader.value()) << task;
    EXPECT_EQ(task["what"], "sends the log to an archive, as it grows") << task;
    EXPECT_GT(task["done"], 10'000) << task;
    EXPECT_GT(task["started"], 0) << task;
    EXPECT_FALSE(task.contains("total")) << task;
  }
};

TEST_F(LongTasksTest, BackupsScrubsAndSnapshotsAreShownByEveryNode) {
  const NodeId leader = *cluster_.leader(), other = cluster_.follower();
  EXPECT_EQ(Get(other, "/tasks"), json::parse(R"({"tasks": []})"));
  std::string text = "INSERT DATA {";
  for (int i = 0; i < 2000; ++i)
    StrAppend(&text, " <urn:", i, "> <urn:p> \"", i, " and some text\" .");
  ASSERT_EQ(cluster_.Update(leader, text + " }")->status, 200);

  if (TestShards() == 1) {
    ExpectArchivingIsShown(leader, other);
  } else {
    EXPECT_EQ(cluster_.Call(leader, {.method = "GET", .path = "/backup/log"})->status, 501);
  }

  for (const NodeId node : cluster_.holders()) {
    Node& holder = *cluster_.node(node);
    ASSERT_EQ(
        holder.replicas().CompactNow(holder.shards()[0].group(), /*keep_for_followers=*/false),
        OkStatus());
  }
  cluster_.Send(leader, {.method = "POST", .path = "/members", .query = "add=4"},
                [](StatusOr<http::Response>) {});
  std::set<std::string> seen;
  std::vector<double> totals;
  double sent = 0;
  for (int i = 0; i < 100; ++i) {
    const json view = Get(other, "/tasks");
    for (const json& shown : view["tasks"]) {
      if (shown["kind"] != "snapshot") continue;
      seen.insert(shown["what"]);
      sent = std::max<double>(sent, shown["done"]);
      if (shown.contains("total")) totals.push_back(shown["total"]);
    }
    cluster_.world().RunFor(milliseconds(100));
  }
  EXPECT_EQ(seen.size(), 2u) << "one end sends and the other gets it";
  ASSERT_FALSE(totals.empty());
  EXPECT_NEAR(totals.front(), sent, sent / 4) << "the first estimate is of use already";

  cluster_.world().RunFor(seconds(65));
  const json task = Find(Get(other, "/tasks"), "scrub");
  EXPECT_EQ(task["unit"], "bytes") << task;
  cluster_.process(leader).Crash();
  cluster_.world().RunFor(seconds(2));  // An answer is shared for a while.
  EXPECT_EQ(Get(other, "/tasks")["unknown"], json::array({leader.value()}));
}

TEST_F(LongTasksTest, AScrubSaysHowMuchThereIs) {
  constexpr int kUpdates = 20, kQuads = 100, kTextBytes = 500;
  const NodeId node = cluster_.follower_with_shards();
  for (int i = 0; i < kUpdates; ++i) {
    std::string text = "INSERT DATA {";
    for (int j = 0; j < kQuads; ++j) {
      std::string literal;  // It compresses to about half.
      while (literal.size() < kTextBytes)
        literal += Fingerprint(StrCat(i, " ", j, literal)).ToHex();
      StrAppend(&text, " <urn:", i, "> <urn:p> \"", literal, "\" .");
    }
    ASSERT_EQ(cluster_.Update(node, text + " }")->status, 200);
  }
  // What was in LevelDB's memory alone goes to its tables.
  cluster_.process(node).Crash(sim::CrashKind::kKill);
  cluster_.process(node).Start();
  cluster_.world().RunFor(seconds(65 + 300));  // Until it has read its second slice.
  const json view = Get(node, "/tasks");
  const auto task = std::find_if(view["tasks"].begin(), view["tasks"].end(), [&](const json& one) {
    return one["kind"] == "scrub" && one["node"] == node.value();
  });
  ASSERT_NE(task, view["tasks"].end()) << view;
  ASSERT_TRUE(task->contains("total")) << view;
  EXPECT_GT((*task)["total"], (*task)["done"]);
  constexpr double kBytes = kUpdates * kQuads * kTextBytes;
  EXPECT_GT((*task)["total"], kBytes / 4);
  EXPECT_LT((*task)["total"], kBytes * 4);
}

}  // namespace
}  // namespace quadraft::node
