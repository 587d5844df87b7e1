// An elastic cluster with a key index `ids` on the predicate :id, whose last node holds no shard
// and gets all requests.
//
//   KeyIndexBed bed;
//   bed.Insert(":a :id 'x'");
//   bed.CreateAndAwait();
//   EXPECT_EQ(bed.Select("?s { ?s :id 'x' }"), "urn:a");
#ifndef QUADRAFT_NODE_TESTING_KEY_INDEX_BED_H_
#define QUADRAFT_NODE_TESTING_KEY_INDEX_BED_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/proto/rpc.pb.h"
#include "node/query/key_indexes.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/privacy_bed.h"

namespace quadraft::node {

class KeyIndexBed {
 public:
  static constexpr char kDefinition[] = R"({"kind": "key", "predicates": ["urn:id"]})";

  // Without `replicas`, each shard has one, so a look-up without the index asks many nodes.
  explicit KeyIndexBed(ElasticCluster::Shape shape = {.nodes = 7, .shards = 6, .replicas = 1},
                       const SimCluster::Configure& more = {})
      : asked(static_cast<uint64_t>(shape.nodes)),
        cluster(/*seed=*/1, WithEmptyLastNode(shape), [more](NodeId id, NodeOptions* options) {
          options->eager_fast_paths = false;
          options->batches = {};
          if (more) more(id, options);
        }) {
    client.node = asked;
    EXPECT_TRUE(cluster.WaitUntilSettled());
    cluster.world().RunFor(seconds(3));
    cluster.world().network().AddTap(
        [this](NodeId from, NodeId to, Channel channel, std::string_view payload) {
          if (from == client.node && (IsCall(channel, payload, RpcMethod::kReadShard) ||
                                      IsCall(channel, payload, RpcMethod::kCopyQuads)))
            reads.push_back(to);
        });
  }

  static bool IsCall(Channel channel, std::string_view payload, RpcMethod method) {
    proto::RpcFrame frame;
    return channel == Channel::kRpc && frame.ParseFromString(std::string(payload)) &&
           frame.kind() == proto::RpcFrame::REQUEST &&
           frame.method() == static_cast<uint32_t>(method);
  }

  // Sends a request that must succeed, and returns its JSON. `dataset` precedes the target.
  nlohmann::json Must(std::string method, std::string_view target, std::string body = {},
                      http::Headers headers = {}) {
    const http::Response response =
        client.Ask(std::move(method), StrCat(dataset, target), std::move(body), std::move(headers));
    EXPECT_EQ(response.status / 100, 2) << target << ": " << response.body;
    return nlohmann::json::parse(response.body, nullptr, false);
  }
  nlohmann::json Update(std::string_view text) {
    return Must("POST", "/update", StrCat("PREFIX : <urn:> ", text),
                {{"content-type", "application/sparql-update"}});
  }
  void Insert(std::string_view data) { Update(StrCat("INSERT DATA { ", data, " }")); }
  // The subject :sN gets the key 'kN' and the name 'nN'.
  static std::string People(int first, int end) {
    std::string triples;
    for (int i = first; i < end; ++i)
      StrAppend(&triples, ":s", i, " :id 'k", i, "' ; :name 'n", i, "' . ");
    return triples;
  }

  http::Response Query(std::string_view text, std::string_view parameters = {}) {
    reads.clear();
    return client.Ask("POST", StrCat(dataset, "/query?", parameters),
                      StrCat("PREFIX : <urn:> SELECT ", text),
                      {{"content-type", "application/sparql-query"}, {"accept", "text/csv"}});
  }
  // Returns the sorted rows between spaces, or the error.
  std::string Select(std::string_view text) {
    const http::Response response = Query(text);
    if (response.status != 200) return StrCat(response.status, " ", response.body);
    std::vector<std::string> rows = absl::StrSplit(response.body, "\r\n", absl::SkipEmpty());
    std::sort(rows.begin() + 1, rows.end());
    return absl::StrJoin(rows.begin() + 1, rows.end(), " ");
  }
  std::string SubjectsOf(std::string_view key) {
    return Select(
        StrCat("?s { { ?s :id '", key, "' } UNION { GRAPH ?g { ?s :id '", key, "' } } }"));
  }
  // Returns how many of the people in that range a look-up does not find.
  int Missed(int first, int end) {
    int missed = 0;
    for (int i = first; i < end; ++i) missed += SubjectsOf(StrCat("k", i)) != StrCat("urn:s", i);
    return missed;
  }
  // Returns the number of nodes that the last query has read.
  size_t NodesRead() const { return std::set(reads.begin(), reads.end()).size(); }

  void Create() { Must("PUT", "/indexes/ids", kDefinition); }
  double Progress() { return Must("GET", "/indexes").at(0).value("progress", -1.0); }
  void CreateAndAwait() {
    Create();
    AwaitBuilds(1);
  }
  // Waits until there are exactly so many builds, which are all ready and have no stale entries.
  void AwaitBuilds(size_t count) {
    const auto is_done = [&] {
      const std::vector<proto::KeyBuildRecord> all = Builds();
      const uint64_t layout = KeyIndexes(cluster.node(asked)->shards()).layout();
      return all.size() == count && std::ranges::all_of(all, [layout](const auto& one) {
               return one.state() == proto::KeyBuildRecord::READY && !one.has_stale_entries() &&
                      one.layout() == layout;
             });
    };
    for (int look = 0; look < 600 && !is_done(); ++look) cluster.world().RunFor(milliseconds(100));
    EXPECT_TRUE(is_done()) << client.Ask("GET", "/tasks?jobs=failing").body;
  }
  std::vector<proto::KeyBuildRecord> Builds() {
    std::vector<proto::KeyBuildRecord> all;
    for (const auto& [name, value] : cluster.node(asked)->state().records().records()) {
      if (name.starts_with(kKeyBuildRecords)) all.push_back(DecodeKeyBuild(name, value).value());
    }
    return all;
  }
  // Returns the number of internal quads in all shards.
  uint64_t Entries() {
    cluster.world().RunFor(seconds(1));
    uint64_t entries = 0;
    for (size_t i = 0; i < cluster.directory().shards.size(); ++i)
      entries +=
          cluster.node(cluster.shard_leader(i))->shards()[i].state().internal_content().quads;
    return entries;
  }
  // Returns a text such as "10 compared, 0 missing, 0 stale".
  std::string Verify() {
    const nlohmann::json found = Must("POST", "/indexes/ids/verify").at("nodes").at(0);
    return StrCat(found.value("companions", 0), " compared, ", found.value("damaged", 0),
                  " missing, ", found.value("stale_entries", 0), " stale");
  }

  const NodeId asked;
  ElasticCluster cluster;
  PrivacyBed client{&cluster};
  // This is empty for `ds`, or a path such as "/books".
  std::string dataset;
  // The receivers of the last query's requests to shards.
  std::vector<NodeId> reads;

 private:
  static ElasticCluster::Shape WithEmptyLastNode(ElasticCluster::Shape shape) {
    shape.empty_node = NodeId(static_cast<uint64_t>(shape.nodes));
    return shape;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_KEY_INDEX_BED_H_
