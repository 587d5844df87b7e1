// Runs the workload `rights` with purposes, ends and logouts on audited nodes, and then compares
// the audit report of each graph with the workload's own record of its requests.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/base/mutant.h"
#include "node/testing/compliance_bed.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace {

constexpr int kAuditedGraphs = 3;

class AuditedRights {
 public:
  AuditedRights(uint64_t seed, bool must, bool several_shards)
      : cluster_(seed, 3, {}, 0,
                 [must, several_shards](NodeId id, node::NodeOptions* options) {
                   node::ComplianceBed::Configure(id, options);
                   options->logins.first_admin_token = kFirstAdminToken;
                   options->audit.log.must = must;
                   options->audit.log.head_interval = seconds(2);
                   if (several_shards) options->shards = 3;
                 }),
        workload_(
            {.world = &cluster_.world(), .addresses = {"node1:8000", "node2:8000", "node3:8000"}},
            {.graphs = kAuditedGraphs, .one_log = false, .limits = true}) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
    workload_.Start();
  }

  node::SimCluster& cluster() { return cluster_; }
  const RightsWorkload& workload() const { return workload_; }

  // Ends the workload, and returns the number of rows that had to match exactly.
  size_t CheckReports(bool doubts_allowed) {
    workload_.StopIssuing();
    EXPECT_TRUE(cluster_.world().RunUntilTrue([this] { return workload_.Idle(); }, seconds(30)));
    cluster_.world().RunFor(seconds(2));
    EXPECT_TRUE(workload_.violation().ok()) << workload_.violation();
    size_t exact = 0;
    for (size_t graph = 0; graph < kAuditedGraphs; ++graph) {
      const std::string name = workload_.Graph(graph);
      const auto report =
          cluster_.Call(NodeId{1 + graph}, {.method = "GET",
                                            .path = "/audit/report",
                                            .query = StrCat("since=1970-01-02&graph=", name),
                                            .headers = {{"authorization", AdminAuthorization()}}});
      const std::string body = report.ok() ? report->body : Message(report.status());
      const StatusOr<size_t> checked = workload_.uses().Check(name, body, doubts_allowed);
      EXPECT_TRUE(checked.ok()) << checked.status();
      EXPECT_TRUE(doubts_allowed || body.find("\"complete\": true") != body.npos) << body;
      EXPECT_EQ(body.find("\"verified\": false"), body.npos) << body;
      exact += checked.value_or(0);
    }
    return exact;
  }

 private:
  node::SimCluster cluster_;
  RightsWorkload workload_;
};

TEST(RightsReportTest, TheReportEqualsTheSimulatorsRecord) {
  for (const bool several_shards : {false, true}) {
    AuditedRights run(/*seed=*/1, /*must=*/false, several_shards);
    run.cluster().world().RunFor(seconds(8));
    EXPECT_GT(run.CheckReports(/*doubts_allowed=*/false), 20u);
    EXPECT_GT(run.workload().limits_seen().ends, 0);
    EXPECT_GT(run.workload().limits_seen().logouts, 0);
  }
}

// A node that crashes loses the outcomes that it has not written yet, but not the requests.
TEST(RightsReportTest, WithAuditMustCrashesAndPartitionsHideNoUse) {
  AuditedRights run(/*seed=*/2, /*must=*/true, /*several_shards=*/false);
  node::SimCluster& cluster = run.cluster();
  for (uint64_t round = 0; round < 6; ++round) {
    const NodeId node{1 + round % 3};
    cluster.world().RunFor(milliseconds(1500));
    if (round % 2 == 0) {
      cluster.process(node).Crash();
      cluster.process(node).StartAfter(milliseconds(500));
    } else {
      cluster.Isolate(node);
      cluster.world().RunFor(seconds(1));
      cluster.Reconnect(node);
    }
  }
  EXPECT_GT(run.CheckReports(/*doubts_allowed=*/true), 10u);
}

TEST(RightsReportTest, TheWorkloadFindsIgnoredPurposesAndLogouts) {
  for (const std::string bug : {"purpose-ignored", "ended-login-accepted"}) {
    SetActiveMutants({bug});
    AuditedRights run(/*seed=*/1, /*must=*/false, /*several_shards=*/false);
    const auto found = [&run] { return !run.workload().violation().ok(); };
    EXPECT_TRUE(run.cluster().world().RunUntilTrue(found, seconds(30))) << bug;
    SetActiveMutants({});
  }
}

}  // namespace
}  // namespace quadraft::sim
