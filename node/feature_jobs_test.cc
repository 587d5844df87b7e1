// The runner of background jobs, and the failures of all jobs as operators see them.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/merge_bed.h"
#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

using JobNames = std::set<std::string>;

void FailJobsWith(SimCluster& cluster, const Status& failure) {
  for (const NodeId id : cluster.all_nodes()) {
    if (Node* const node = cluster.node(id)) node->jobs().FailSteps(failure);
  }
}

JobNames JobsWithError(OperationsCluster& cluster, NodeId node, const std::string& state,
                       const std::string& error) {
  const nlohmann::json page = cluster.Page(cluster.follower(), "/tasks", "jobs=all");
  JobNames names;
  for (const nlohmann::json& job : page.at("jobs")) {
    if (job.value("error", "") == error && job["node"] == node.value() && job["state"] == state)
      names.insert(job.value("name", ""));
  }
  return names;
}

// Returns the jobs that have failed on the leader, and again on its successor.
JobNames FailUnderTwoLeaders(OperationsCluster& cluster) {
  const NodeId first = cluster.leader().value();
  cluster.Run(seconds(3));
  JobNames failing = JobsWithError(cluster, first, "failing", "broken");
  cluster.Isolate(first);
  cluster.Run(seconds(5));
  cluster.node(first)->replicas().SetPriority(0);
  cluster.Reconnect(first);
  cluster.Run(seconds(3));
  EXPECT_EQ(JobsWithError(cluster, first, "idle", "broken"), failing);
  EXPECT_EQ(JobsWithError(cluster, cluster.leader().value(), "failing", "broken"), failing);
  return failing;
}

// A new job needs some work here.
void GiveFailingWork(OperationsCluster& cluster) {
  MergeBed peer = AddLoneSite(cluster, NodeId{51}), bed(&cluster, cluster.leader().value());
  const auto must = [&bed](const char* method, const char* target, const char* body = "") {
    const http::Response response = bed.Ask(method, target, body);
    EXPECT_EQ(response.status / 100, 2) << target << ": " << response.body;
  };
  ASSERT_EQ(peer.Create(), 201);
  ASSERT_EQ(bed.Join(peer, R"(, "every_seconds": 1)"), 200);
  must("PUT", "/ledgers/books", R"({"graph_prefixes": ["urn:books"]})");
  must("PUT", "/sagas/s", R"({"steps": [{"name": "a", "do": {"update": "INSERT DATA {}"}}]})");
  must("PUT", "/triggers/t", R"({"saga": "s", "predicate": "<urn:go>"})");
  must("POST", "/$/datasets?dbName=b");
  must("DELETE", "/$/datasets/b");
  must("PUT", "/users/alice", R"({"role": "none"})");
  must("POST", "/users/alice/grants", "allow read until 2100-01-01T00:00:00Z graph urn:a");
  FailJobsWith(cluster, Unavailable("broken"));
  must("PUT", "/expiry?graph=urn:g&after=1000");
  must("POST", "/members?add=4");
  EXPECT_TRUE(Says(bed.Ask("POST", "/update?in-batches=u", "CLEAR DEFAULT",
                           {{"content-type", "application/sparql-update"}}),
                   202));
  // A graph whose record is damaged never starts.
  cluster.node(bed.node)->shards().system().Propose(
      txn::EncodeRecordChanges({{"merge/graph/damaged", "?"}}), [](const auto&) {});
}

TEST(FeatureJobs, EveryJobShowsItsErrorAndPassesToTheNextLeader) {
  JobNames registered, failed;
  {
    OperationsCluster classic({.nodes = 3, .joiners = 1, .shards = 1, .replicas = 0});
    const nlohmann::json page = classic.Page(NodeId{1}, "/tasks", "jobs=all");
    for (const nlohmann::json& job : page.at("jobs")) registered.insert(job.value("name", ""));
    EXPECT_EQ(registered.size(), classic.node(NodeId{1})->jobs().all().size());
    GiveFailingWork(classic);
    failed = FailUnderTwoLeaders(classic);
  }
  OperationsCluster elastic({.nodes = 3, .shards = 2});
  FailJobsWith(elastic, Unavailable("broken"));
  const std::string keys = R"({"kind": "key", "predicates": ["urn:id"]})";
  ASSERT_TRUE(Says(PrivacyBed(&elastic).Ask("PUT", "/indexes/ids", keys), 201));
  ASSERT_TRUE(Says(PrivacyBed(&elastic).Ask("POST", "/partitioner/change", "predicate:2"), 200));
  failed.merge(FailUnderTwoLeaders(elastic));
  EXPECT_EQ(failed, registered);
}

TEST(FeatureJobs, AJobIsStalledUntilAStepSucceeds) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 0});
  PrivacyBed bed(&cluster);
  FailJobsWith(cluster, Unavailable("<urn:secret> \xff is in the way"));
  cluster.Run(seconds(30));
  EXPECT_EQ(cluster.Metric(bed.node, "quadraft_jobs_stalled"), 0);
  cluster.Run(seconds(100));
  EXPECT_EQ(cluster.Metric(bed.node, "quadraft_jobs_stalled"), 1);
  EXPECT_EQ(cluster.Page(bed.node, "/tasks", "jobs=failing")["jobs"].at(0)["state"], "stalled");
  EXPECT_FALSE(cluster.Page(bed.node, "/tasks").contains("jobs"));
  EXPECT_TRUE(Says(bed.Ask("GET", "/doctor"), 200, "stalled-job"));
  EXPECT_FALSE(Says(bed.Ask("GET", "/doctor"), 200, "secret"));

  FailJobsWith(cluster, OkStatus());
  cluster.Run(seconds(70));
  EXPECT_EQ(cluster.Metric(bed.node, "quadraft_jobs_stalled"), 0);
  EXPECT_TRUE(Says(bed.Ask("GET", "/tasks?jobs=all"), 200, "secret"));
  ASSERT_EQ(bed.Compact(), "done");
  cluster.Run(seconds(1));
  EXPECT_FALSE(Says(bed.Ask("GET", "/tasks?jobs=all"), 200, "secret"));
}

TEST(FeatureJobs, OnlyAnOperatorWhoReadsAllSeesAnError) {
  ComplianceBed bed;
  FailJobsWith(bed.cluster, Unavailable("<urn:secret> is in the way"));
  bed.cluster.world().RunFor(seconds(1));
  EXPECT_TRUE(Says(bed.Ask(bed.root, "GET", "/tasks?jobs=failing"), 200, "secret"));
  for (const std::string role : {"none", "reader", "operator"}) {
    const http::Response page = bed.Ask(bed.AddUser("a" + role, role), "GET", "/tasks?jobs=all");
    EXPECT_TRUE(Says(page, 200, "failing"));
    EXPECT_FALSE(Says(page, 200, "secret"));
  }
}

TEST(FeatureJobs, AKeyNamesItsDataset) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 0});
  MergeBed bed(&cluster), peer = AddLoneSite(cluster, NodeId{51});
  ASSERT_TRUE(Says(bed.Ask("POST", "/$/datasets?dbName=b"), 200));
  bed.headers = {{"quadraft-dataset", "b"}};
  ASSERT_TRUE(Says(bed.Ask("PUT", "/ledgers/books", R"({"graph_prefixes": ["urn:books"]})"), 201));
  ASSERT_EQ(peer.Create(), 201);
  ASSERT_EQ(bed.Join(peer, R"(, "every_seconds": 1)"), 200);
  FailJobsWith(cluster, Unavailable("broken"));
  cluster.Run(seconds(3));
  const http::Response page = bed.Ask("GET", "/tasks?jobs=failing");
  EXPECT_TRUE(Says(page, 200, R"("books in dataset b")"));
  EXPECT_TRUE(Says(page, 200, StrCat("\"", kStock, " with ")));
}

TEST(FeatureJobs, APeerThatRefusesStallsTheRoundsButNotOneThatIsOffline) {
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 0});
  MergeBed bed(&cluster), peer = AddLoneSite(cluster, NodeId{51});
  ASSERT_EQ(peer.UseNewDataset("b"), 200);
  ASSERT_EQ(peer.Create(), 201);
  ASSERT_EQ(bed.Join(peer, R"(, "every_seconds": 10)"), 200);
  peer.headers.clear();
  ASSERT_EQ(peer.Ask("DELETE", "/$/datasets/b").status / 100, 2);
  cluster.Run(seconds(100));
  EXPECT_EQ(cluster.Metric(bed.node, "quadraft_jobs_stalled"), 1);
  cluster.process(peer.node).Crash();
  cluster.Run(seconds(150));
  EXPECT_EQ(cluster.Page(bed.node, "/tasks", "jobs=failing")["jobs"].at(0)["state"], "failing");
}

// The run "busy" has many short parts, "long" announces a long one, and "stuck" does neither.
Task<StatusOr<Duration>> SlowJobStep(Env& env, JobRun& run) {
  if (run.key() == "long") run.BeginPart(JobRun::kLongPartTime);
  for (int part = 0; part < 61 && (run.key() != "busy" || run.goes_on()); ++part)
    co_await Sleep(env.executor(), JobRun::kPartTime / 60);
  co_return kUntilWoken;
}

TEST(FeatureJobs, AStepWithoutProgressIsStalled) {
  SimCluster cluster(1, 1);
  ASSERT_TRUE(cluster.WaitForLeader());
  PrivacyBed bed(&cluster);
  Env& env = *cluster.process(bed.node).env();
  for (const char* const name : {"busy", "long", "stuck"}) {
    cluster.node(bed.node)->jobs().Add(
        {.name = name,
         .what = "is slow",
         .work = [name] { return std::vector{JobWork{name}}; },
         .step = [&env](JobRun& run) { return SlowJobStep(env, run); }});
  }
  cluster.world().RunFor(JobRun::kPartTime + seconds(30));
  const http::Response page = bed.Ask("GET", "/tasks?jobs=failing");
  for (const char* const text : {"stuck", "stalled", "no progress"})
    EXPECT_TRUE(Says(page, 200, text));
  for (const char* const text : {"busy", "long"}) EXPECT_FALSE(Says(page, 200, text));
  cluster.world().RunFor(seconds(60));
  EXPECT_FALSE(Says(bed.Ask("GET", "/tasks?jobs=failing"), 200, "stuck"));
}

// Notes the beginning of a step by the number of steps in its run, and its end by a dot.
Task<StatusOr<Duration>> TracedJobStep(Env& env, JobRun& run, std::string* trace) {
  StrAppend(trace, ++run.State<int>());
  co_await Sleep(env.executor(), seconds(1));
  StrAppend(trace, ".");
  co_return kUntilWoken;
}

TEST(FeatureJobs, StepsNeverOverlapAndNoWakeIsLost) {
  std::string trace;
  std::vector<JobWork> work = {{"a"}};
  OperationsCluster cluster({.nodes = 1, .shards = 1, .replicas = 0});
  Env& env = *cluster.process(NodeId{1}).env();
  LeaderJob& job = cluster.node(NodeId{1})->jobs().Add(
      {.name = "test",
       .what = "is traced",
       .work = [&] { return work; },
       .step = [&](JobRun& run) { return TracedJobStep(env, run, &trace); }});
  cluster.Run(milliseconds(100));
  job.Wake();
  cluster.Run(seconds(10));
  EXPECT_EQ(trace, "1.2.");
  // The work goes and comes back during one step, and then gets a new run.
  for (const size_t pieces : {1, 0, 1}) {
    work.assign(pieces, {"a"});
    job.Wake();
    cluster.Run(milliseconds(100));
  }
  cluster.Run(seconds(10));
  EXPECT_EQ(trace, "1.2.3.1.");
}

}  // namespace
}  // namespace quadraft::node
