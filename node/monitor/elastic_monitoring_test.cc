// What the nodes of an elastic cluster report in /status, /cluster and /metrics, and to alerts.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "core/alerts/standard_rules.h"
#include "node/alerts/config.h"
#include "node/monitor/holdings.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNodeWithoutShards{5};

class ElasticMonitoringTest : public testing::Test {
 protected:
  void Found(uint32_t replicas, const SimCluster::Configure& configure = {}) {
    FoundEmpty(replicas, configure);
    Insert(40);
  }
  void FoundEmpty(uint32_t replicas, const SimCluster::Configure& configure = {}) {
    const ElasticCluster::Shape shape{
        .nodes = 5, .shards = 6, .replicas = replicas, .empty_node = kNodeWithoutShards};
    cluster_ = std::make_unique<ElasticCluster>(1, shape, configure);
    ASSERT_TRUE(cluster_->WaitUntilSettled());
  }
  void Insert(int count) {
    std::string quads;
    for (int i = 0; i < count; ++i) StrAppend(&quads, "<urn:s", ++inserted_, "> <urn:p> 1 . ");
    const auto answer = cluster_->Update(kNodeWithoutShards, StrCat("INSERT DATA { ", quads, "}"));
    ASSERT_TRUE(answer.ok() && answer->status == 200);
  }
  nlohmann::json Page(NodeId node, const char* path) {
    const http::Response response = cluster_->Ask(node, "GET", path);
    EXPECT_EQ(response.status, 200) << response.body;
    return nlohmann::json::parse(response.body);
  }
  void Post(const char* path, const char* query = "") {
    const http::Response response = cluster_->Ask(kNodeWithoutShards, "POST", path, query);
    ASSERT_EQ(response.status / 100, 2) << response.body;
  }

  // Cuts the link between the two voters of a shard for a while. Both go on reporting.
  void StallAShard() {
    const std::vector<placement::ShardRow> rows = cluster_->directory().shards;
    const auto row = std::ranges::find_if(rows, [&](const placement::ShardRow& one) {
      return one.voters.size() == 2 && !one.HasVoter(*cluster_->leader());
    });
    ASSERT_NE(row, rows.end());
    sim::SimNetwork& network = cluster_->world().network();
    for (const size_t i : {0, 1}) network.Cut(row->voters[i], row->voters[1 - i]);
    Watch(6);
    for (const size_t i : {0, 1}) network.Heal(row->voters[i], row->voters[1 - i]);
    Watch(3);
  }

  // Reads the metrics of all nodes once a second, and checks that no counter falls.
  void Watch(int for_seconds) {
    for (int i = 0; i < for_seconds; ++i) {
      for (const NodeId node : cluster_->Running()) ReadMetrics(node);
      cluster_->world().RunFor(seconds(1));
    }
  }
  void ReadMetrics(NodeId node) {
    std::istringstream lines(cluster_->Ask(node, "GET", "/metrics").body);
    std::string name;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("# HELP ")) {
        name = line.substr(7, line.find(' ', 7) - 7);
        metrics_[name].help = line.substr(8 + name.size());
        continue;
      }
      Metric& metric = metrics_[name];
      const std::string last_word = line.substr(line.rfind(' ') + 1);
      if (line.starts_with("# TYPE ")) {
        metric.type = last_word;
        continue;
      }
      const double value = std::stod(last_word);
      metric.values.insert(value);
      if (const size_t open = line.find('{'); open != std::string::npos)
        metric.label = line.substr(open + 1, line.find('=') - open - 1);
      double& last = last_[{node, line.substr(0, line.rfind(' '))}];
      // The counters of a shard begin anew when it is split or merged.
      EXPECT_TRUE(metric.type != "counter" || value >= last || metric.label == "shard")
          << line << " after " << last;
      last = value;
    }
  }

  struct Metric {
    std::string type, help, label;
    std::set<double> values;
  };
  std::unique_ptr<ElasticCluster> cluster_;
  int inserted_ = 0;
  std::map<std::string, Metric> metrics_;
  std::map<std::pair<NodeId, std::string>, double> last_;
};

TEST_F(ElasticMonitoringTest, StatusDescribesTheWholeDatasetOrLeavesItOut) {
  Found(/*replicas=*/1);
  for (int i = 0; i < 8; ++i) Post("/sessions");
  cluster_->world().RunFor(seconds(1));
  Hash128 digest;
  for (const NodeId node : cluster_->Running())
    digest.Add(cluster_->node(node)->shards().content_digest());
  uint64_t held_quads = 0, held_sessions = 0;
  for (const NodeId node : cluster_->Running()) {
    const nlohmann::json status = Page(node, "/status");
    EXPECT_EQ(status["quads"], 40);
    EXPECT_EQ(status["digest"], digest.ToHex());
    EXPECT_EQ(status["sessions"]["open"], 8);
    held_quads += status["local"]["held_quads"].get<uint64_t>();
    held_sessions += status["local"]["held_sessions"].get<uint64_t>();
  }
  EXPECT_EQ(held_quads, 40u);
  EXPECT_EQ(held_sessions, 8u);
  const nlohmann::json all = Page(NodeId{1}, "/cluster");
  EXPECT_EQ(all["elastic"], true);
  for (const nlohmann::json& row : all["nodes"])
    EXPECT_TRUE(row.contains("held_quads") && !row.contains("quads") && !row.contains("digest"));

  cluster_->process(cluster_->directory().shards.front().voters.front()).Crash();
  cluster_->world().RunFor(seconds(3));
  const Duration begun = cluster_->world().now();
  const nlohmann::json status = Page(kNodeWithoutShards, "/status");
  EXPECT_LT(cluster_->world().now() - begun, kTotalsTimeout + milliseconds(100));
  for (const char* total : {"quads", "digest", "sessions"}) EXPECT_FALSE(status.contains(total));
  EXPECT_EQ(status["local"]["replicas"], 0);
}

TEST_F(ElasticMonitoringTest, DocumentedRowsAreThereAndMove) {
  // With detours, the one link that StallAShard cuts would stall nothing.
  FoundEmpty(/*replicas=*/3, [](NodeId, NodeOptions* options) { options->detours = false; });
  Post("/restore", StrCat("step=begin&digest=", Hash128().ToHex()).c_str());
  Watch(1);
  ASSERT_EQ(cluster_->Ask(kNodeWithoutShards, "DELETE", "/restore").status, 204);
  Insert(40);
  const auto set = [&](const char* name, const char* value) {
    const auto answer = cluster_->Call(
        kNodeWithoutShards, {.method = "PUT", .path = StrCat("/settings/", name), .body = value});
    ASSERT_TRUE(answer.ok() && answer->status / 100 == 2) << name;
  };
  set("shard-load", "1");
  for (int i = 0; i < 100; ++i) {
    cluster_->Select(kNodeWithoutShards, "SELECT * { <urn:s1> ?p ?o }");
    if (i % 50 == 49) Watch(3);
  }
  set("shard-load", "0");
  for (int i = 0; i < 5; ++i) {
    Insert(2000);
    cluster_->Select(kNodeWithoutShards, "SELECT * { ?s ?p ?o } LIMIT 1");
    Watch(3);
  }
  Post("/balance/pause");
  Post("/shards/6/split");
  Post("/nodes/4/decommission");
  Watch(3);
  Post("/balance/resume");
  Watch(10);
  set("replicas", "2");
  set("dead-after", "8");
  Watch(10);
  StallAShard();
  // The first shard loses its majority, so its move stays under way.
  const placement::ShardRow first = cluster_->directory().shards.front();
  ASSERT_EQ(first.voters.size(), 2u);
  cluster_->process(first.voters[0]).Crash();
  cluster_->world().RunFor(seconds(3));
  NodeId third{1};
  while (first.HasVoter(third)) third = third.Next();
  // The node is not silent yet, so this split begins, and cannot end.
  for (const placement::ShardRow& row : cluster_->directory().shards) {
    if (row.id == first.id || !row.HasVoter(first.voters[0])) continue;
    Post(StrCat("/shards/", row.id, "/split").c_str());
    break;
  }
  Post("/shards/1/move", StrCat("from=", first.voters[1], "&to=", third).c_str());
  Watch(15);

  std::ifstream file("docs/metrics.md");
  std::stringstream read;
  read << file.rdbuf();
  const std::string docs = read.str();
  const std::string classic = docs.substr(0, docs.find("## In an elastic cluster"));
  std::string table;
  for (const auto& [name, metric] : metrics_) {
    if (classic.find(StrCat("| `", name, "` |")) != std::string::npos) continue;
    StrAppend(&table, "| `", name, "` | ", metric.type, " | ", metric.label, " | ", metric.help,
              " |\n");
    EXPECT_GT(metric.values.size(), 1u) << name << " never moved";
  }
  EXPECT_NE(docs.find(StrCat("| --- |\n", table, "\n"), classic.size()), std::string::npos)
      << "docs/metrics.md should have just this table for elastic clusters:\n"
      << table;
}

TEST_F(ElasticMonitoringTest, NodeThatIsCutOffStopsDescribingTheCluster) {
  Found(/*replicas=*/3);
  const auto describes = [&] {
    const std::string page = cluster_->Ask(kNodeWithoutShards, "GET", "/metrics").body;
    return page.find("quadraft_cluster_nodes_wanted") != std::string::npos;
  };
  cluster_->world().RunFor(seconds(3));
  EXPECT_TRUE(describes());
  for (const uint64_t node : {1, 2, 3, 4}) cluster_->process(NodeId{node}).Crash();
  cluster_->world().RunFor(seconds(15));
  EXPECT_FALSE(describes());
}

TEST_F(ElasticMonitoringTest, NoStandardAlertIsEvenPendingWhileANodeIsEmptied) {
  const auto config = std::make_shared<alerts::Config>();
  ASSERT_EQ(config->AddRules(alerts::StandardRules("")), OkStatus());
  Found(/*replicas=*/3, [config](NodeId, NodeOptions* options) { options->alerts = config; });
  const auto active = [&] {
    const nlohmann::json page = Page(kNodeWithoutShards, "/alerts");
    std::set<std::string> names;
    for (const nlohmann::json& alert : page["alerts"]) names.insert(alert.value("name", ""));
    return names;
  };
  cluster_->world().RunFor(seconds(30));
  Post("/nodes/4/decommission");
  for (int round = 0; round < 6; ++round) {
    cluster_->world().RunFor(seconds(10));
    EXPECT_EQ(active(), std::set<std::string>());
  }
  ASSERT_EQ(cluster_->directory().nodes.size(), 4u);
  cluster_->process(NodeId{3}).Crash();
  cluster_->world().RunFor(seconds(40));
  EXPECT_TRUE(active().contains("QuadraftShardsUnderReplicated"));
}

}  // namespace
}  // namespace quadraft::node
