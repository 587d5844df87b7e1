// Audit reports over all nodes, and the series for the alerts on security.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "node/testing/compliance_bed.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/feed_clients.h"
#include "node/testing/variants.h"
#include "sim/world/observer.h"

namespace quadraft::node {
namespace {

std::string SeriesOf(ComplianceBed& bed, std::string_view name) {
  const std::string page = bed.Ask(bed.root, "GET", "/metrics").body;
  const size_t at = page.find(StrCat("\n", name, " "));
  if (at == std::string::npos) return "none";
  const size_t begin = at + name.size() + 2;
  return page.substr(begin, page.find('\n', begin) - begin);
}

void RestartNode(ComplianceBed& bed, NodeId node) {
  bed.cluster.world().RunFor(seconds(2));
  bed.cluster.process(node).Crash();
  bed.cluster.process(node).Start();
  bed.cluster.world().RunFor(seconds(3));
}

TEST(AuditReportsTest, SaysWhoReadAndChangedAGraphOnAnyNode) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "writer"), bob = bed.AddUser("bob", "reader");
  bed.Grant("bob", "deny read graph urn:a");
  bed.node = NodeId{2};
  EXPECT_EQ(bed.Graphs(For("billing", alice)), "urn:a urn:b");
  EXPECT_EQ(bed.Graphs(bob), "urn:b");
  EXPECT_EQ(bed.Select(bob, "SELECT * { GRAPH <urn:a> { ?s ?p ?o } }"), "");
  bed.node = NodeId{3};
  EXPECT_EQ(bed.Ask(bob, "DELETE", "/store?graph=urn:b").status, 403);
  // Only the data says which graph this writes.
  EXPECT_EQ(bed.Update(alice,
                       "INSERT { GRAPH ?g { ?s <urn:q> 5 } } "
                       "WHERE { GRAPH <urn:a> { ?s ?p 1 } BIND(<urn:b> AS ?g) }"),
            200);
  EXPECT_EQ(bed.Update(alice, "INSERT DATA { GRAPH <urn:a> { <urn:s> <urn:p> 1 } }"), 200);
  const std::string id =
      nlohmann::json::parse(bed.Ask(alice, "POST", "/transactions").body)["transaction"];
  bed.node = NodeId{1};
  http::Headers inside = For("repair", alice);
  inside.emplace_back("quadraft-transaction", id);
  EXPECT_EQ(bed.Update(inside, "DELETE DATA { GRAPH <urn:a> { <urn:s> <urn:p> 1 } }") / 100, 2);
  EXPECT_EQ(bed.Ask(For("repair", alice), "POST", StrCat("/transactions/", id, "/commit")).status,
            200);

  const nlohmann::json a = bed.Report("urn:a"), b = bed.Report("urn:b");
  EXPECT_EQ(ComplianceBed::GapsIn(a), "");
  EXPECT_EQ(a["complete"], true);
  EXPECT_EQ(a["nodes"].size(), bed.cluster.all_nodes().size());
  EXPECT_EQ(ComplianceBed::UsesIn(a),
            "alice read 1\nalice billing read 1\nalice repair changed 1\nroot changed 1\n");
  EXPECT_EQ(ComplianceBed::UsesIn(b),
            "alice changed 1\nalice billing read 1\nbob read 1\nbob refused 1\nroot changed 1\n");
  const std::string_view denial = "deny read graph urn:a";
  for (const char* const part : {"events", "rights"}) {
    EXPECT_NE(a[part].dump().find(denial), std::string::npos);
    EXPECT_EQ(b[part].dump().find(denial), std::string::npos);
  }
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:a", "&since=" + bed.In(1))), "");
  EXPECT_EQ(bed.Ask(alice, "GET", "/audit/report?graph=urn:a&since=2020-01-01").status, 403);
  for (const std::string query : {"graph=urn:a", "graph=a&since=2020-01-01", "graph=urn:a&since=1",
                                  "graph=urn:a&since=2020-01-02&until=2020-01-01"})
    EXPECT_EQ(bed.Ask(bed.root, "GET", "/audit/report?" + query).status, 400) << query;
}

TEST(AuditReportsTest, RecordOfBrokenAnswerCountsTheRowsThatWereSent) {
  ComplianceBed bed;
  const http::Headers bob = bed.AddUser("bob", "reader");
  bed.Must("PUT", "/roles/reader", R"({"rows": 200000})");
  // The answer would have a million rows, of which the first piece holds about 5,000.
  std::string query = "SELECT * {";
  for (int i = 0; i < 6; ++i) StrAppend(&query, " VALUES ?v", i, " { 0 1 2 3 4 5 6 7 8 9 }");
  bed.Select(bob, query + " }");
  bed.cluster.world().RunFor(seconds(5));
  constexpr std::string_view kRows = "\"rows\":";
  const sim::SimDisk& disk = bed.cluster.process(bed.node).disk();
  int64_t most = 0;
  for (const sim::SimDisk::FileInfo& file : disk.DurableFiles()) {
    const std::string log = file.path.starts_with("audit/") ? disk.Peek(file.path) : "";
    for (size_t at = log.find(kRows); at != log.npos; at = log.find(kRows, at + 1))
      most = std::max<int64_t>(most, std::strtoll(&log[at + kRows.size()], nullptr, 10));
  }
  EXPECT_GT(most, 50'000);
  EXPECT_LE(most, 200'000);
}

TEST(AuditReportsTest, AStreamCountsWhileItIsOpenAndForAllOfItsTime) {
  ComplianceBed bed;
  http::Request changes{.method = "GET", .path = "/changes", .query = "graph=urn:a"};
  changes.headers = bed.AddUser("alice", "reader");
  changes.headers.emplace_back("accept", "text/event-stream");
  FeedListener feed(bed.cluster.world(), NodeId{900}, changes);
  feed.Connect(NodeId{2});
  bed.cluster.world().RunFor(seconds(5));
  const std::string since = "&since=" + bed.In(0);
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:a", since)), "alice read 1\n");
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:b", since)), "");
  feed.Disconnect();
  bed.cluster.world().RunFor(seconds(20));
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:a", since)), "alice read 1\n");
}

TEST(AuditReportsTest, NamesThePeriodsInWhichANodeDidNotRecord) {
  using Of = AuditTrailOptions::Of;
  std::map<NodeId, Of> modes = {{NodeId{3}, Of::kNothing}};
  ComplianceBed bed([&modes](NodeId id, NodeOptions* options) {
    if (modes.contains(id)) options->audit.of = modes[id];
  });
  EXPECT_EQ(ComplianceBed::GapsIn(bed.Report("urn:a")), "3: it ran without an audit log\n");
  for (const Of mode : {Of::kAll, Of::kNothing, Of::kChanges, Of::kAll}) {
    modes[NodeId{3}] = mode;
    RestartNode(bed, NodeId{3});
  }
  const std::string off = "3: it ran without an audit log\n";
  const nlohmann::json report = bed.Report("urn:a");
  EXPECT_EQ(report["complete"], false);
  EXPECT_EQ(ComplianceBed::GapsIn(report),
            StrCat(off, off, "3: it recorded no reads (--audit changes)\n"));
  EXPECT_EQ(ComplianceBed::GapsIn(bed.Report("urn:a", "&since=1970-01-02&only=changes")),
            off + off);
  EXPECT_EQ(ComplianceBed::GapsIn(bed.Report("urn:a", "&since=" + bed.In(0))), "");
}

TEST(AuditReportsTest, NamesANodeThatLeftBeforeItsFirstHead) {
  ElasticCluster cluster(/*seed=*/4, {});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(2));
  ASSERT_EQ(cluster.Ask(NodeId{2}, "POST", "/nodes/1/decommission").status, 200);
  cluster.world().RunFor(seconds(30));
  const auto gaps_since = [&cluster](const std::string& day) {
    const http::Response report =
        cluster.Ask(NodeId{2}, "GET", "/audit/report", "graph=urn:a&since=" + day);
    return ComplianceBed::GapsIn(nlohmann::json::parse(report.body));
  };
  EXPECT_TRUE(gaps_since("1970-01-02").starts_with("1: it has left the cluster"));
  EXPECT_FALSE(gaps_since("2100-01-01").starts_with("1:"));
}

TEST(AuditReportsTest, NamesALeaderThatRemovedItself) {
  SimCluster cluster(/*seed=*/1);
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const NodeId leader = *cluster.node(NodeId{1})->shards().system().leader();
  const http::Response removed =
      cluster
          .Call(leader, {.method = "POST", .path = "/members", .query = StrCat("remove=", leader)})
          .value();
  ASSERT_EQ(removed.status, 200) << removed.body;
  cluster.world().RunFor(seconds(30));
  const http::Response report =
      cluster
          .Call(NodeId{leader.value() % 3 + 1},
                {.method = "GET", .path = "/audit/report", .query = "graph=urn:a&since=1970-01-02"})
          .value();
  const std::string gaps = ComplianceBed::GapsIn(nlohmann::json::parse(report.body));
  EXPECT_NE(gaps.find(StrCat(leader, ": it has left the cluster")), gaps.npos) << gaps;
}

TEST_IN(kOneShardVariant, AuditDeparturesTest, NamesANodeWhoseDepartureWasFirstRefused) {
  SimCluster cluster(/*seed=*/1);
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const NodeId leader = *cluster.node(NodeId{1})->shards().system().leader();
  const NodeId leaving{leader.value() % 3 + 1};
  Shard& system = cluster.node(leader)->shards().system();
  const auto& raft = cluster.node(leader)->replicas().raft(kSystemGroup);
  system.RefuseProposals(true);
  StatusOr<http::Response> removed = Unavailable("no answer");
  cluster.Send(leader, {.method = "POST", .path = "/members", .query = StrCat("remove=", leaving)},
               [&](StatusOr<http::Response> response) { removed = std::move(response); });
  ASSERT_TRUE(cluster.world().RunUntilTrue([&] { return !raft.configuration().IsMember(leaving); },
                                           seconds(10)));
  system.RefuseProposals(false);
  cluster.world().RunFor(seconds(30));
  ASSERT_TRUE(removed.ok());
  ASSERT_EQ(removed->status, 200) << removed->body;
  const http::Response report =
      cluster
          .Call(leader,
                {.method = "GET", .path = "/audit/report", .query = "graph=urn:a&since=1970-01-02"})
          .value();
  const std::string gaps = ComplianceBed::GapsIn(nlohmann::json::parse(report.body));
  EXPECT_TRUE(gaps.contains(StrCat(leaving, ": it has left the cluster"))) << gaps;
}

TEST(AuditReportsTest, AnAlteredLogIsAGapAndRaisesItsGauge) {
  ComplianceBed bed;
  EXPECT_EQ(ComplianceBed::GapsIn(bed.Report("urn:a")), "");
  EXPECT_EQ(SeriesOf(bed, "quadraft_audit_chain_broken"), "0");
  auto& disk = bed.cluster.process(bed.node).disk();
  const std::string path = "audit/" + disk.List("audit")->front();
  ASSERT_TRUE(disk.Overwrite(path, disk.Peek(path).find("\"root\""), "\"toor\"").ok());
  const nlohmann::json report = bed.Report("urn:a");
  EXPECT_TRUE(ComplianceBed::GapsIn(report).starts_with("1: its log fails the verification"));
  EXPECT_EQ(report["nodes"][0]["verified"], false);
  EXPECT_EQ(ComplianceBed::UsesIn(report), "root changed 1\n");
  EXPECT_EQ(SeriesOf(bed, "quadraft_audit_chain_broken"), "1");
}

TEST(AuditReportsTest, ALogThatVanishesWhileItsNodeRunsIsAGap) {
  ComplianceBed bed;
  EXPECT_EQ(ComplianceBed::GapsIn(bed.Report("urn:a")), "");
  auto& disk = bed.cluster.process(bed.node).disk();
  ASSERT_TRUE(disk.LoseFile("audit/" + disk.List("audit")->front()).ok());
  const std::string gaps = ComplianceBed::GapsIn(bed.Report("urn:a"));
  EXPECT_TRUE(gaps.starts_with("1: its log cannot be read: the files")) << gaps;
}

TEST(AuditReportsTest, ExpiringTokensAreCountedAndADamagedOneIsReportedOnce) {
  struct Warnings : sim::Observer {
    void OnLog(NodeId node, LogLevel, std::string_view line) override {
      count += node == NodeId{1} && line.contains("the token soon no longer works");
    }
    int count = 0;
  } warnings;
  ComplianceBed bed;
  bed.cluster.world().set_observer(&warnings);
  constexpr std::string_view kExpiring = "quadraft_tokens_expiring";
  bed.Must("PUT", "/tokens/late", R"({"role": "reader", "days": 30})");
  EXPECT_EQ(SeriesOf(bed, kExpiring), "0");
  bed.Must("PUT", "/tokens/soon", R"({"role": "reader", "days": 3})");
  EXPECT_EQ(SeriesOf(bed, kExpiring), "1");

  const NodeId leader = *bed.cluster.node(bed.node)->shards().system().leader();
  bed.cluster.node(leader)->shards().system().Propose(
      txn::EncodeRecordChanges({{"token/soon", "damaged"}}), [](const auto&) {});
  bed.cluster.world().RunFor(seconds(1));
  EXPECT_EQ(SeriesOf(bed, kExpiring), "0");
  bed.Must("PUT", "/tokens/next", R"({"role": "reader", "days": 3})");
  EXPECT_EQ(SeriesOf(bed, kExpiring), "1");
  EXPECT_EQ(warnings.count, 1);
}

TEST(AuditReportsTest, DenialsAndNewAdminsShowInTheMetrics) {
  ComplianceBed bed;
  constexpr std::string_view kAdded = "quadraft_admin_added_timestamp_seconds";
  bed.Must("PUT", "/users/alice", R"({"role": "reader"})");
  bed.Must("PUT", "/groups/admins", R"({"role": "admin"})");
  const std::string before = SeriesOf(bed, kAdded);
  bed.cluster.world().RunFor(seconds(2));
  bed.Must("PUT", "/users/root", R"({"groups": ["staff"]})");
  const std::string token = bed.Must("PUT", "/tokens/t", R"({"role": "reader"})")["token"];
  EXPECT_EQ(SeriesOf(bed, kAdded), before);
  bed.Must("PUT", "/users/alice", R"({"groups": ["admins"]})");
  EXPECT_GT(std::stod(SeriesOf(bed, kAdded)), std::stod(before));

  EXPECT_EQ(bed.Update({{"authorization", "Bearer " + token}}, "DROP ALL"), 403);
  EXPECT_EQ(bed.Ask({{"authorization", "Bearer " + token}}, "GET", "/users").status, 403);
  EXPECT_EQ(SeriesOf(bed, "quadraft_requests_denied_total"), "2");
}

}  // namespace
}  // namespace quadraft::node
