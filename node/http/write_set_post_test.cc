// POST /store with a binary write set, as `quadraft load` sends it.
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/rdf/syntax.h"
#include "core/txn/write_set.h"
#include "node/testing/sharded_cluster.h"
#include "node/testing/variants.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {
namespace {

using rdf::Term;

class WriteSetPostTest : public testing::Test {
 protected:
  // The write sets of this many quads are too large to be decoded, and go into the log in pieces.
  static constexpr int kQuads = 600;

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForAllLeaders());
    cluster_.world().RunFor(seconds(1));
  }

  // Returns kQuads quads with different subjects, which lie in `shard` if one is given.
  txn::WriteSet Batch(std::optional<size_t> shard) {
    txn::WriteSet batch;
    while (batch.inserts.size() < kQuads) {
      const Term subject = Term::Iri(StrCat("urn:subject:", ++subjects_));
      if (shard && cluster_.node(NodeId{1})->shards().map().Of(subject) != *shard) continue;
      batch.inserts.push_back(
          {subject, Term::Iri("urn:p"), Term::Literal(StrCat(std::string(50, 'x'), subjects_))});
    }
    return batch;
  }
  static http::Request Request(std::string body, std::string query = {}) {
    return {.method = "POST",
            .path = "/store",
            .query = std::move(query),
            .headers = {{"content-type", std::string(sparql::kWriteSetMediaType)}},
            .body = std::move(body)};
  }
  static http::Request Request(const txn::WriteSet& writes, std::string query = {}) {
    return Request(txn::EncodeWriteSet(writes), std::move(query));
  }
  http::Response Call(http::Request request, NodeId node = NodeId{1}) {
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = 0});
  }
  // Returns the number of new quads, or the error.
  std::string Inserted(http::Request request, NodeId node = NodeId{1}) {
    const http::Response response = Call(std::move(request), node);
    return response.status == 204 ? std::string(http::Find(response.headers, "quadraft-inserted"))
                                  : response.body;
  }
  std::string Count() { return cluster_.Select(NodeId{2}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"); }

  ShardedCluster cluster_{/*seed=*/1, TestShards(), [](NodeId, NodeOptions* options) {
                            options->replica.piece_bytes = 2048;
                            options->replica.placement_interval = Duration(0);
                          }};
  int subjects_ = 0;
};

TEST_F(WriteSetPostTest, EveryNodeTakesBatchesOfOneShardAndOfSeveral) {
  for (const NodeId node : ShardedCluster::kNodes) {
    const txn::WriteSet sorted = Batch(0);
    EXPECT_EQ(Inserted(Request(sorted), node), StrCat(kQuads));
    EXPECT_EQ(Inserted(Request(sorted), node), "0");
  }
  EXPECT_EQ(Inserted(Request(Batch(std::nullopt)), NodeId{2}), StrCat(kQuads));
  EXPECT_EQ(Count(), StrCat(4 * kQuads, "\n"));
}

TEST_F(WriteSetPostTest, BlankNodesAreScopedAsInNQuads) {
  const Term blank = Term::Blank("b");
  const Term predicate = Term::Iri("urn:p");
  const txn::WriteSet writes{
      .inserts = {{blank, predicate, Term::Triple(blank, predicate, blank)}}};
  http::Request text = Request("", "blank-scope=a");
  text.headers = {{"content-type", "application/n-quads"}};
  rdf::AppendNQuad(&text.body, writes.inserts[0]);
  EXPECT_EQ(Inserted(text), "1");
  EXPECT_EQ(Inserted(Request(writes, "blank-scope=a")), "0");
  EXPECT_EQ(Inserted(Request(writes, "blank-scope=b")), "1");
  EXPECT_EQ(Inserted(Request(writes)), "1");
  EXPECT_EQ(Inserted(Request(writes)), "1");
}

TEST_F(WriteSetPostTest, RefusalsChangeNothing) {
  txn::WriteSet bad = Batch(0);
  bad.inserts.back().object = Term::Iri("relative");
  const http::Response refused = Call(Request(bad));
  EXPECT_EQ(refused.status, 400);
  EXPECT_NE(refused.body.find("an IRI that is not absolute"), std::string::npos) << refused.body;
  EXPECT_EQ(Call(Request("no write set")).status, 400);
  EXPECT_EQ(Call(Request(Batch(0), "graph=urn:g")).status, 400);
  http::Request put = Request(Batch(0), "all");
  put.method = "PUT";
  EXPECT_EQ(Call(put).status, 415);

  // One term of a megabyte is the object of a hundred quads.
  const Term iri = Term::Iri("urn:p");
  const rdf::Quad large{iri, iri, Term::Literal(std::string(size_t{1} << 20, 'x'))};
  std::string inflating = txn::EncodeWriteSet({.inserts = {large}});
  const std::string numbers = inflating.substr(inflating.size() - 4);
  inflating[inflating.size() - 5] = 100;
  for (int i = 1; i < 100; ++i) inflating += numbers;
  EXPECT_EQ(Call(Request(inflating)).status, 413);

  for (const NodeId node : cluster_.all_nodes()) {
    sim::SimDisk& disk = cluster_.process(node).disk();
    disk.set_capacity_bytes(disk.used_bytes() + 1000);
  }
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(Call(Request(Batch(0))).status, 507);
  for (const NodeId node : cluster_.all_nodes())
    EXPECT_EQ(cluster_.node(node)->shards().quad_count(), 0u);
}

TEST_F(WriteSetPostTest, SessionAppliesABatchOnce) {
  const auto opened = nlohmann::json::parse(Call({.method = "POST", .path = "/sessions"}).body);
  http::Request request = Request(Batch(0));
  request.headers.emplace_back("quadraft-session", opened.at("session").get<std::string>());
  request.headers.emplace_back("quadraft-sequence", "1");
  EXPECT_EQ(Inserted(request), StrCat(kQuads));
  EXPECT_EQ(ShardedCluster::StatusOf(cluster_.Update(NodeId{1}, "CLEAR ALL")), 200);
  EXPECT_EQ(Inserted(request, NodeId{2}), StrCat(kQuads));
  EXPECT_EQ(Count(), "0\n");
}

TEST_F(WriteSetPostTest, UpdateThatReadsABatchInTheLogSeesIt) {
  const NodeId leader = cluster_.LeaderOf(0);
  ASSERT_EQ(Inserted(Request(Batch(0)), leader), StrCat(kQuads));
  const txn::WriteSet batch = Batch(0);
  const auto last_index = [&] {
    Node& node = *cluster_.node(leader);
    return node.replicas().last_index(node.shards()[0].group());
  };
  const LogIndex before = last_index();
  cluster_.Send(leader, Request(batch), [](const StatusOr<http::Response>&) {});
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return last_index() > before; }, seconds(5)));
  const std::string update =
      StrCat("DELETE WHERE { <", batch.inserts[7].subject.value, "> <urn:p> ?o }");
  EXPECT_EQ(ShardedCluster::StatusOf(cluster_.Update(leader, update)), 200);
  EXPECT_EQ(Count(), StrCat(2 * kQuads - 1, "\n"));
}

// Each of three senders posts its next batch as soon as the last one is stored. With several shards
// the reading update is a transaction, which update/contention_test.cc covers.
TEST_F_IN(kOneShardVariant, WriteSetPostTest, LoadDoesNotStarveAnUpdateThatReadsWhatItWrites) {
  constexpr int kBatchesMax = 60;
  const NodeId leader = cluster_.LeaderOf(0);
  int sent = 0;
  int stored = 0;
  bool stop = false;
  std::function<void()> send = [&] {
    if (stop || sent == kBatchesMax) return;
    ++sent;
    cluster_.Send(leader, Request(Batch(0)), [&](const StatusOr<http::Response>& response) {
      EXPECT_EQ(ShardedCluster::StatusOf(response), 204);
      ++stored;
      send();
    });
  };
  for (int i = 0; i < 3; ++i) send();
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return stored > 0; }, seconds(30)));
  const auto counted = cluster_.Update(
      leader,
      "INSERT { <urn:count> <urn:is> ?n } WHERE { SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o } }");
  stop = true;
  EXPECT_EQ(ShardedCluster::StatusOf(counted), 200);
  EXPECT_LT(sent, kBatchesMax);
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return stored == sent; }, seconds(30)));
}

}  // namespace
}  // namespace quadraft::node
