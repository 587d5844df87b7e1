// One node shows and controls all members: their queries, charts, events, forecasts and drains.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr NodeId kAsked{1}, kOther{4};

void InsertSubjects(OperationsCluster& cluster, int count) {
  std::string text = "INSERT DATA {";
  for (int i = 0; i < count; ++i) StrAppend(&text, " <urn:s", i, "> <urn:p> ", i, " .");
  ASSERT_EQ(cluster.Update(kAsked, text + "}")->status, 200);
}

int CountEvents(OperationsCluster& cluster, std::string_view part) {
  const json page = cluster.Page(kAsked, "/events", "limit=1000");
  return static_cast<int>(std::ranges::count_if(page["events"], [part](const json& event) {
    return event["text"].get<std::string>().find(part) != std::string::npos;
  }));
}

void ReportTwoCores(NodeId, NodeOptions* options) {
  options->machine = [] { return MachineStats{.cores = 2}; };
}

TEST(OperationsTest, AQueryOfAnotherNodeIsListedAndCancelled) {
  OperationsCluster cluster({});
  InsertSubjects(cluster, 300);
  cluster.process(kOther).SetWorkerDelay(milliseconds(200));
  bool ended = false;
  cluster.Stream(
      kOther,
      SimCluster::QueryRequest("SELECT * { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i }", "", "text/csv"),
      [](std::string_view) {}, [&ended](const StatusOr<http::Response>&) { ended = true; });
  cluster.Run(seconds(2));
  const json running = cluster.Page(kAsked, "/cluster/queries")["queries"];
  ASSERT_EQ(running.size(), 1);
  EXPECT_EQ(running[0]["node"], kOther.value());
  const std::string query = "/queries/" + running[0]["id"].dump();
  EXPECT_EQ(cluster.Ask(kAsked, "DELETE", "/nodes/2" + query).status, 404);
  EXPECT_FALSE(ended);
  EXPECT_EQ(cluster.Ask(kAsked, "DELETE", "/nodes/4" + query).status, 204);
  cluster.Run(seconds(2));
  EXPECT_TRUE(ended);
  EXPECT_EQ(cluster.Page(kAsked, "/cluster/queries/slow")["queries"].at(0)["node"], kOther.value());
}

TEST(OperationsTest, ASilentNodeIsNamedOnEveryPage) {
  OperationsCluster cluster({});
  cluster.process(kOther).Crash();
  for (const char* path : {"/cluster/queries", "/events", "/forecast", "/doctor"})
    EXPECT_EQ(cluster.Page(kAsked, path)["unknown"].at(0)["node"], kOther.value()) << path;
  EXPECT_EQ(cluster.Page(kAsked, "/doctor")["findings"].at(0)["cause"], "silent-node");
  EXPECT_EQ(cluster.Ask(kAsked, "POST", "/nodes/4/drain").status, 504);
  EXPECT_EQ(cluster.Ask(kAsked, "POST", "/nodes/9/drain").status, 404);
}

TEST(OperationsTest, AnotherNodeIsDrainedAfterADryRun) {
  OperationsCluster cluster({});
  EXPECT_EQ(cluster.Page(kAsked, "/nodes/4/drain", "dry-run=true", "POST")["effects"].size(), 2);
  EXPECT_EQ(cluster.Ask(kOther, "GET", "/readyz").status, 200);
  cluster.Page(kAsked, "/nodes/4/drain", "", "POST");
  cluster.Run(seconds(5));
  EXPECT_EQ(cluster.Ask(kOther, "GET", "/readyz").status, 503);
  EXPECT_EQ(cluster.Page(kAsked, "/nodes/4/drain")["leads"], 0);
  cluster.Page(kAsked, "/nodes/4/drain", "", "DELETE");
  EXPECT_EQ(cluster.Ask(kOther, "GET", "/readyz").status, 200);
}

TEST(OperationsTest, DrainingEveryNodeIsWarnedOfAndEndsTheHandovers) {
  OperationsCluster cluster({.nodes = 3, .shards = 1, .replicas = 0});
  for (const char* path : {"/nodes/1/drain", "/nodes/2/drain"})
    cluster.Page(kAsked, path, "", "POST");
  EXPECT_EQ(cluster.Page(kAsked, "/nodes/3/drain", "dry-run=true", "POST")["warnings"].at(0),
            "Some node must lead, and nodes 1 and 2 are drained already.");
  cluster.Page(kAsked, "/nodes/3/drain", "", "POST");
  cluster.Run(seconds(20));
  EXPECT_LT(cluster.Metric(kAsked, "quadraft_raft_term"), 30);
}

TEST(OperationsTest, AnOutageIsAnEventAndAFindingOfTheSurvivor) {
  OperationsCluster cluster({.nodes = 3});
  for (const NodeId id : {NodeId{2}, NodeId{3}}) cluster.process(id).Crash();
  cluster.Run(seconds(15));
  EXPECT_EQ(CountEvents(cluster, "Node 1 knows no leader"), 1);
  EXPECT_NE(cluster.Page(kAsked, "/doctor").dump().find("No leader is known"), std::string::npos);
  cluster.Restart(NodeId{2});
  EXPECT_EQ(CountEvents(cluster, "Node 1 knows a leader again."), 1);
}

TEST(OperationsTest, DryRunsChangeNothingAndFailLikeTheRealRequests) {
  OperationsCluster cluster({});
  const placement::Directory before = cluster.directory();
  const placement::ShardRow& row = before.shards.front();
  NodeId to{1};
  while (row.HasVoter(to)) to = to.Next();
  const std::string move = StrCat("dry-run=true&from=", row.voters.front(), "&to=");
  EXPECT_EQ(cluster.Page(kAsked, "/shards/1/move", StrCat(move, to), "POST")["dry_run"], true);
  EXPECT_EQ(cluster.Ask(kAsked, "POST", "/shards/1/move", StrCat(move, row.voters.back())).status,
            412);
  EXPECT_EQ(cluster.Page(kAsked, "/shards/1/split", "dry-run=true", "POST")["dry_run"], true);
  EXPECT_EQ(cluster.Page(kAsked, "/shards/1/merge", "dry-run=true&with=2", "POST")["dry_run"],
            true);
  EXPECT_EQ(cluster.Ask(kAsked, "POST", "/shards/1/merge", "dry-run=true&with=99").status, 404);
  const auto setting = cluster.Call(
      kAsked,
      {.method = "PUT", .path = "/settings/replicas", .query = "dry-run=true", .body = "2"});
  EXPECT_EQ(json::parse(setting->body)["warnings"].size(), 1) << setting->body;
  cluster.Run(seconds(10));
  EXPECT_EQ(cluster.directory(), before);
}

TEST(OperationsTest, ChartsAddUpAllNodesAndHavePercentiles) {
  OperationsCluster cluster({});
  cluster.process(kOther).SetWorkerDelay(milliseconds(300));
  for (int second = 0; second < 45; ++second) {
    for (const NodeId id : cluster.all_nodes())
      cluster.Send(id, SimCluster::QueryRequest("SELECT * { ?s ?p ?o }", "", "text/csv"),
                   [](auto) {});
    cluster.Run(seconds(1));
  }
  const json page =
      cluster.Page(kAsked, "/cluster/history",
                   "seconds=60&names=quadraft_queries_total,quadraft_query_duration_seconds");
  const auto value = [&page](std::string_view name, std::string_view statistic) {
    for (const json& series : page["series"]) {
      if (series["name"] == name && series["statistic"] == statistic)
        return series["values"].at(series["values"].size() - 2).get<double>();
    }
    return -1.0;
  };
  EXPECT_NEAR(value("quadraft_queries_total", "rate"), 4, 0.5);
  EXPECT_LT(value("quadraft_query_duration_seconds", "p50"), 0.1);
  EXPECT_GT(value("quadraft_query_duration_seconds", "p99"), 0.25);
}

TEST(OperationsTest, AnExplainedPlanIsTimedByTheClassesOfItsOperators) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 0});
  InsertSubjects(cluster, 10);
  const std::string query =
      "SELECT ?p (COUNT(DISTINCT ?o) AS ?n) { ?s ?p ?o } GROUP BY ?p ORDER BY ?n";
  ASSERT_EQ(cluster.Call(kAsked, SimCluster::QueryRequest(query, "explain=text", "*/*"))->status,
            200);
  const auto plans_with = [&cluster](std::string_view name) {
    return cluster.Metric(
        kAsked, StrCat("quadraft_query_operator_duration_seconds_count{operator=\"", name));
  };
  for (const char* name : {"scan", "aggregate", "sort"}) EXPECT_EQ(plans_with(name), 1) << name;
  EXPECT_EQ(plans_with("path"), 0);
}

TEST(OperationsTest, EachEventIsListedOnceAndSurvivesARestartOfAllNodes) {
  OperationsCluster cluster({});
  ASSERT_EQ(cluster.Split(kAsked, ShardId{1}).status, 200);
  cluster.Call(kAsked, {.method = "PUT", .path = "/settings/dead-after", .body = "77"})
      .IgnoreError();
  cluster.Run(seconds(30));
  for (const NodeId id : cluster.all_nodes()) cluster.process(id).Crash();
  for (const NodeId id : cluster.all_nodes()) cluster.process(id).Start();
  cluster.Run(seconds(10));
  EXPECT_EQ(CountEvents(cluster, "has been split off shard 1"), 1);
  EXPECT_EQ(CountEvents(cluster, "The setting dead-after is now 77."), 1);
  EXPECT_EQ(CountEvents(cluster, "Node 4 has started"), 2);

  size_t paged = 0;
  for (std::string query = "limit=3"; !query.empty();) {
    const json page = cluster.Page(kAsked, "/events", query);
    paged += page["events"].size();
    query = page.contains("next_before") ? "limit=3&before=" + page["next_before"].dump() : "";
  }
  EXPECT_EQ(paged, CountEvents(cluster, ""));
}

TEST(OperationsTest, ASilenceIsOneEventEvenIfTheSystemGroupWakesAndSleeps) {
  OperationsCluster cluster({});
  cluster.process(kOther).Crash();
  for (int i = 0; i < 5; ++i) {
    cluster.Run(seconds(8));
    InsertSubjects(cluster, 1);
  }
  EXPECT_EQ(CountEvents(cluster, "Node 4 is silent."), 1);
  EXPECT_EQ(CountEvents(cluster, "Node 4 answers again."), 0);
  cluster.Restart(kOther);
  EXPECT_EQ(CountEvents(cluster, "Node 4 answers again."), 1);
}

TEST(OperationsTest, AForecastUsesTheSamplesFromBeforeARestart) {
  constexpr uint64_t kBytesPerMinute = uint64_t{1} << 30, kMinutes = 22;
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 1}, ReportTwoCores);
  sim::SimDisk& disk = cluster.process(kAsked).disk();
  EXPECT_FALSE(cluster.Page(kAsked, "/forecast")["nodes"][0]["disk"].contains("runs_out_s"));
  for (uint64_t minute = 0; minute < kMinutes; ++minute) {
    disk.set_capacity_bytes(disk.capacity_bytes() - kBytesPerMinute);
    cluster.Run(seconds(60));
  }
  cluster.Restart(kAsked);
  const json page = cluster.Page(kAsked, "/forecast", "add=1");
  const json& use = page["nodes"][0]["disk"];
  const double room = use["limit"].get<double>() - use["used"].get<double>();
  const double truth_s = 60 * room / kBytesPerMinute;
  EXPECT_NEAR(use.value("runs_out_s", 0.0), truth_s, truth_s / 20) << page;
  EXPECT_EQ(page["sizes"].at(1)["nodes"], 2);
  EXPECT_EQ(page["idle"].at(0)["resource"], "processor");
}

TEST(OperationsTest, AllPagesAgreeWhenOtherProgramsFillTheDisk) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 1}, ReportTwoCores);
  sim::SimDisk& disk = cluster.process(kAsked).disk();
  const uint64_t per_minute = disk.capacity_bytes() / 70;
  for (int minute = 0; minute < 10; ++minute) {
    disk.set_capacity_bytes(disk.capacity_bytes() - per_minute);
    cluster.Run(seconds(60));
  }
  const json page = cluster.Page(kAsked, "/forecast");
  for (const char* rows : {"nodes", "sizes"})
    EXPECT_NEAR(page[rows].at(0)["disk"].value("runs_out_s", 0.0), 3600, 300) << page;
  EXPECT_EQ(cluster.Page(kAsked, "/doctor")["findings"].at(0)["cause"], "filling-disk");
}

TEST(OperationsTest, AForecastCountsTheDiskOfASilentNode) {
  OperationsCluster cluster({}, ReportTwoCores);
  const auto capacity = [&cluster] {
    cluster.Run(seconds(30));
    return cluster.Page(kAsked, "/forecast")["sizes"].at(0)["disk"]["limit"].get<double>();
  };
  const double before = capacity();
  cluster.process(kOther).Crash();
  EXPECT_NEAR(capacity(), before, before / 100);
}

TEST(OperationsTest, AForecastCountsTheQuotaAndTheCostOfDistribution) {
  // Each node uses a quarter of a core, and may use half of one.
  OperationsCluster* running = nullptr;
  OperationsCluster cluster({.nodes = 3}, [&running](NodeId id, NodeOptions* options) {
    options->machine = [&running, id] {
      const Duration cpu = running == nullptr ? Duration(0) : running->process(id).local_time() / 4;
      return MachineStats{.cpu = cpu, .cores = 1, .read_processor_quota = [] { return 0.5; }};
    };
  });
  running = &cluster;
  for (int second = 0; second < 400; ++second) {
    cluster.Select(kAsked, "ASK {}");
    cluster.Run(seconds(1));
  }
  const auto growth = [&cluster] {
    const json sizes = cluster.Page(kAsked, "/forecast", "add=3")["sizes"];
    EXPECT_NEAR(sizes[0]["processor"].value("used", 0.0), 1.5, 0.05) << sizes;
    EXPECT_GT(sizes[1]["processor"]["used"], sizes[0]["processor"]["used"]) << sizes;
    return sizes[1].value("requests_per_second", 0.0) / sizes[0].value("requests_per_second", 0.0);
  };
  const double of_queries = growth();
  EXPECT_GT(of_queries, 1.2);
  EXPECT_LT(of_queries, 1.8);
  for (int update = 0; update < 400; ++update) InsertSubjects(cluster, 1);
  EXPECT_GT(growth(), of_queries) << "three nodes already replicate each update";
  running = nullptr;
}

TEST(OperationsTest, ADamagedHistoryDoesNotStopTheNode) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 1});
  cluster.Run(seconds(30));
  ASSERT_TRUE(cluster.process(kAsked).disk().FlipBit("monitoring/history", 40, 1).ok());
  cluster.Restart(kAsked);
  EXPECT_EQ(CountEvents(cluster, "Node 1 has started"), 1);
}

}  // namespace
}  // namespace quadraft::node
