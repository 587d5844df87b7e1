// Internal quads in a running cluster. A restore brings them in, as it does for a backup of a
// cluster with sagas.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "node/backup/reshard.h"
#include "node/testing/backup_chain.h"
#include "node/testing/change_mirror.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/feed_clients.h"
#include "sim/world/scratch_env.h"

namespace quadraft::node {
namespace {

class InternalQuadsTest : public testing::Test {
 protected:
  // This node holds no shard.
  static constexpr NodeId kEntry{4};
  static constexpr int kQuadsOfEachKind = 12;

  void Found(uint32_t speaks = replica::kWireVersion) {
    speaks_ = speaks;
    const auto configure = [this](NodeId, NodeOptions* options) {
      options->formats_before_upgrade = replica::kWireVersionElastic;
      options->replica.wire_version = speaks_;
    };
    const ElasticCluster::Shape shape{.shards = 2, .empty_node = kEntry};
    cluster_ = std::make_unique<ElasticCluster>(1, shape, configure);
    ASSERT_TRUE(cluster_->WaitUntilSettled());
  }
  static txn::WriteSet QuadsIn(const rdf::Term& graph) {
    txn::WriteSet writes;
    for (int i = 0; i < kQuadsOfEachKind; ++i) {
      writes.inserts.push_back({rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "s", i)),
                                rdf::Term::Iri("urn:p"), rdf::Term::Iri("urn:o"), graph});
    }
    return writes;
  }
  static Hash128 DigestOfInserts(const txn::WriteSet& writes) {
    Hash128 digest;
    for (const rdf::Quad& quad : writes.inserts) digest.Add(rdf::QuadFingerprint(quad));
    return digest;
  }
  http::Response Step(std::string_view step, std::string body = {}) {
    Hash128 digest = DigestOfInserts(internal_);
    digest.Add(DigestOfInserts(of_users_));
    const std::string query =
        StrCat("step=", step, "&index=9&quads=", 2 * kQuadsOfEachKind, "&digest=", digest.ToHex());
    const http::Request request{
        .method = "POST", .path = "/restore", .query = query, .body = std::move(body)};
    return cluster_->Call(kEntry, request).value_or(http::Response{.status = 0});
  }
  void RestoreBothKinds() {
    Found();
    ASSERT_EQ(cluster_->Ask(kEntry, "POST", "/upgrade").status, 200);
    ASSERT_EQ(Step("begin").status, 200);
    ASSERT_EQ(Step("quads", txn::EncodeWriteSet(of_users_)).status, 204);
    EXPECT_EQ(Step("verify").status, 412) << "the internal quads are missing";
    ASSERT_EQ(Step("quads", txn::EncodeWriteSet(internal_)).status, 204);
    ASSERT_EQ(Step("verify").status, 204);
    ASSERT_EQ(Step("finish", txn::EncodeRecordChanges({})).status, 204);
  }
  std::string CountWhere(std::string_view pattern) {
    return cluster_->Select(kEntry, StrCat("SELECT (COUNT(*) AS ?n) { ", pattern, " }"));
  }
  StatusOr<size_t> CountMatches(const txn::ReadPattern& pattern) {
    ChangeMirror reader(cluster_.get(), kEntry);
    ChangesRequest request;
    request.until = reader.Now();
    request.from_nothing = true;
    request.patterns.front() = pattern;
    QR_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, reader.Read(std::move(request)));
    return toggles.size();
  }
  static Task<void> KeepOutcome(Task<Status> task, Status* outcome) {
    *outcome = co_await std::move(task);
  }

  uint32_t speaks_ = replica::kWireVersion;
  std::unique_ptr<ElasticCluster> cluster_;
  // A released backup may have a graph with a reserved name.
  const txn::WriteSet of_users_ = QuadsIn(rdf::Term::Iri("urn:quadraft:internal:saga"));
  const txn::WriteSet internal_ = QuadsIn(rdf::InternalGraph("saga"));
};

TEST_F(InternalQuadsTest, UsersNeitherSeeNorRemoveThem) {
  ASSERT_NO_FATAL_FAILURE(RestoreBothKinds());
  EXPECT_EQ(CountWhere("GRAPH ?g { ?s ?p <urn:o> }"), "12\n");
  EXPECT_EQ(CountWhere("BIND(\"urn:quadraft:internal:saga\" AS ?g) GRAPH ?g { ?s ?p ?o }"), "0\n");
  EXPECT_EQ(CountMatches({}).value_or(0), 12u);
  const auto dropped = cluster_->Update(kEntry, "DROP ALL");
  EXPECT_NE(dropped->body.find("\"deleted\": 12"), std::string::npos) << dropped->body;
  EXPECT_EQ(CountWhere("GRAPH ?g { }"), "0\n");
  EXPECT_EQ(CountMatches({}).value_or(1), 0u);
  EXPECT_EQ(CountMatches({.graph = rdf::InternalGraph("saga")}).value_or(0), 12u);
  const http::Response again = Step("begin");
  EXPECT_EQ(again.status, 412);
  EXPECT_NE(again.body.find("state of sagas"), std::string::npos) << again.body;
}

TEST_F(InternalQuadsTest, BackupAfterASplitHasThem) {
  ASSERT_NO_FATAL_FAILURE(RestoreBothKinds());
  ASSERT_LT(cluster_->Split(kEntry, cluster_->directory().shards.front().id).status, 300);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  EXPECT_EQ(cluster_->Ask(kEntry, "GET", "/backup").status, 412);
  store::IncrementMaker maker({});
  ASSERT_EQ(maker.Feed(cluster_->Ask(kEntry, "GET", "/backup/ranges", maker.Query()).body),
            OkStatus());
  std::vector<ReceivedIncrement> chain(1);
  while (const auto piece = maker.Take()) chain.back().Add(*piece);
  sim::ScratchEnv folder(7);
  const auto restore = RestoreBackupChain(folder, chain);
  ASSERT_TRUE(restore.ok()) << ToString(restore.status());
  ASSERT_TRUE((*restore)->Result().ok());
  EXPECT_EQ((*restore)->state().internal_content().digest, DigestOfInserts(internal_));
  EXPECT_EQ((*restore)->state().content_digest(), DigestOfInserts(of_users_));

  sim::ScratchEnv divided(8);
  const ReshardOptions options{.shards = 2, .kv = store::KvOptions::Small(), .cluster = "new"};
  Status resharded = Unavailable("it has not ended");
  Spawn(KeepOutcome(Reshard(divided, options, (*restore)->state()), &resharded));
  divided.RunUntilIdle();
  ASSERT_EQ(resharded, OkStatus());
  const auto storage =
      Storage::Open(divided, {.id = options.id, .shards = 2, .voters = {options.id}});
  ASSERT_TRUE(storage.ok()) << ToString(storage.status());
  Hash128 digest;
  for (const auto& shard : (*storage)->shards())
    digest.Add((*storage)->state(shard.group).internal_content().digest);
  EXPECT_EQ(digest, DigestOfInserts(internal_));
}

TEST_F(InternalQuadsTest, FinalizingIsRefusedWhileAUserHasAReservedName) {
  Found(replica::kWireVersionElastic);
  std::string text = "INSERT DATA { <urn:a> <urn:p> 0";
  for (const char* const graph : {"urn:first", "urn:quadraft:internal:mine", "urn:z"})
    StrAppend(&text, " GRAPH <", graph, "> { <urn:a> <urn:p> 1, 2 . <urn:b> <urn:p> 3 }");
  ASSERT_EQ(cluster_->Update(kEntry, text + " }")->status, 200);
  speaks_ = replica::kWireVersion;
  for (const NodeId id : cluster_->Running()) {
    cluster_->process(id).Crash();
    cluster_->process(id).Start();
  }
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  for (const NodeId id : {NodeId{1}, kEntry}) {
    const http::Response refused = cluster_->Ask(id, "POST", "/upgrade");
    EXPECT_EQ(refused.status, 412);
    EXPECT_NE(refused.body.find("<urn:quadraft:internal:mine>"), std::string::npos) << refused.body;
  }
  ASSERT_EQ(cluster_->Update(kEntry, "MOVE <urn:quadraft:internal:mine> TO <urn:mine>")->status,
            200);
  EXPECT_EQ(cluster_->Ask(kEntry, "POST", "/upgrade").status, 200);
  EXPECT_EQ(CountWhere("GRAPH <urn:mine> { ?s ?p ?o }"), "3\n");
}

TEST(ReservedGraphsTest, AnOperatorWhoMayReadNothingFinalizesAClusterWithLogins) {
  uint32_t speaks = replica::kWireVersionElastic;
  SimCluster cluster(/*seed=*/1, 3, {}, 0, [&speaks](NodeId id, NodeOptions* options) {
    FeedClients::WithLogins(id, options);
    options->formats_before_upgrade = replica::kWireVersionElastic;
    options->replica.wire_version = speaks;
  });
  FeedClients clients(cluster, /*logins=*/true);
  const std::string admin = clients.token, ops = clients.NewToken("ops", R"({"role":"operator"})");
  clients.Write("INSERT DATA { GRAPH <urn:quadraft:internal:mine> { <urn:a> <urn:p> 1 } }");
  speaks = replica::kWireVersion;
  for (const NodeId id : cluster.all_nodes()) {
    cluster.process(id).Crash();
    cluster.process(id).Start();
  }
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  clients.token = ops;
  EXPECT_EQ(clients.Ask("POST", "/upgrade").status, 412);
  clients.token = admin;
  clients.Write("DROP ALL");
  clients.token = ops;
  EXPECT_EQ(clients.Ask("POST", "/upgrade").status, 200);
}

}  // namespace
}  // namespace quadraft::node
