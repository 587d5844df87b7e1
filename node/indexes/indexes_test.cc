// Indexes on simulated clusters: their catalog on every node, races, rights, faults and upgrades.
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/search/definition.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/feed_clients.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr char kTitleIndex[] = R"({"kind": "text", "predicates": ["urn:title"]})";
constexpr char kPlaceIndex[] = R"({"kind": "geo"})";
// This search finds "the red fox" by default, and does not under kWholeTitleIndex.
constexpr char kFoxSearch[] = "?s <http://jena.apache.org/text#query> (<urn:title> 'fox')";
constexpr char kWholeTitleIndex[] =
    R"({"kind": "text", "analyzer": "keyword", "predicates": ["urn:title"]})";
constexpr char kFoxInsertion[] =
    "INSERT DATA { <urn:a> <urn:title> 'the red fox' . <urn:b> <urn:title> 'Fox' }";

class IndexesTest : public testing::Test {
 protected:
  static constexpr NodeId kFirst{1}, kJoiner{4};

  void Start(int joiners = 0) {
    cluster_.emplace(1, 3, sim::WorldOptions(), joiners, [this](NodeId id, NodeOptions* options) {
      // A few quads then make stored runs.
      options->state.index.recent_rows_max = 64;
      options->witness = id == witness_;
      options->formats_before_upgrade = formats_;
      if (older_) options->replica.wire_version = replica::kWireVersionElastic;
    });
    ASSERT_TRUE(cluster_->WaitForLeader());
    cluster_->world().RunFor(seconds(2));
  }
  void LoadTitles() {
    for (int batch = 0; batch < 6; ++batch) {
      std::string text = "INSERT DATA {";
      for (int i = batch * 200; i < (batch + 1) * 200; ++i)
        StrAppend(&text, " <urn:s", i, "> <urn:title> 'the red fox number", i, "' .");
      ASSERT_EQ(cluster_->Update(kFirst, text + " }")->status, 200);
    }
    cluster_->world().RunFor(seconds(10));
  }

  http::Response Ask(std::string method, std::string path, std::string body = {},
                     std::string query = {}) {
    http::Request request{.method = std::move(method),
                          .path = std::move(path),
                          .query = std::move(query),
                          .body = std::move(body)};
    return cluster_->Call(asked_, std::move(request)).value_or(http::Response{.status = 0});
  }
  nlohmann::json Must(std::string method, std::string path, std::string body = {}) {
    const http::Response response = Ask(std::move(method), std::move(path), std::move(body));
    EXPECT_EQ(response.status / 100, 2) << response.body;
    return nlohmann::json::parse(response.body, nullptr, false);
  }
  // Returns the first index once it is built.
  nlohmann::json AwaitBuilt() {
    nlohmann::json index = Must("GET", "/indexes").at(0);
    for (int look = 0; look < 300 && index["progress"] != 1; ++look) {
      cluster_->world().RunFor(milliseconds(100));
      index = Must("GET", "/indexes").at(0);
    }
    EXPECT_EQ(index["progress"], 1) << index;
    return index;
  }
  // Returns the names in the catalog that a query on this node would get now.
  std::string CatalogOf(NodeId id) {
    const sparql::QueryLimits limits =
        cluster_->node(id)->resources().Limits(*cluster_->process(id).env(), MonotonicTime::max());
    if (limits.indexes == nullptr) return "null";
    std::string names;
    for (const search::IndexDefinition& index : limits.indexes->indexes)
      StrAppend(&names, names.empty() ? "" : " ", index.name);
    return names;
  }
  void ExpectCatalogEverywhere(std::string_view names) {
    for (const NodeId id : cluster_->all_nodes()) EXPECT_EQ(CatalogOf(id), names) << "node " << id;
  }
  // Returns the catalog of a node at the moment at which it first answers a query.
  std::string CatalogAtFirstAnswer(NodeId id) {
    for (int i = 0; i < 2000; ++i) {
      const auto response = cluster_->Call(id, SimCluster::QueryRequest("ASK {}", "", "*/*"));
      if (response.ok() && response->status == 200) return CatalogOf(id);
      cluster_->world().RunFor(milliseconds(5));
    }
    return "no answer";
  }
  void RestartAll() {
    for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Crash();
    for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Start();
  }
  // Sends each body to another node at the same time, and returns the sorted statuses.
  std::vector<int> Race(const std::vector<std::pair<std::string, std::string>>& creations) {
    std::vector<int> statuses;
    uint64_t sent = 0;
    for (const auto& [name, body] : creations) {
      cluster_->Send(NodeId(sent++ % 3 + 1),
                     {.method = "PUT", .path = "/indexes/" + name, .body = body},
                     [&](const StatusOr<http::Response>& response) {
                       statuses.push_back(response.ok() ? response->status : 0);
                     });
    }
    cluster_->world().RunUntilTrue([&] { return statuses.size() == sent; }, seconds(60));
    std::ranges::sort(statuses);
    return statuses;
  }

  std::optional<SimCluster> cluster_;
  NodeId asked_ = kFirst, witness_;
  bool older_ = false;
  uint32_t formats_ = replica::kWireVersion;
};

TEST_F(IndexesTest, EveryNodeHasTheCatalogWhenAChangeReturns) {
  Start();
  ExpectCatalogEverywhere("null");
  EXPECT_EQ(Ask("GET", "/indexes").body, "[]\n");
  // The others commit without this node, which hears of it later.
  const NodeId slow = cluster_->follower_with_shards();
  cluster_->process(slow).disk().set_slowness(200);
  asked_ = *cluster_->leader();
  EXPECT_EQ(Ask("PUT", "/indexes/titles", kTitleIndex).status, 201);
  ExpectCatalogEverywhere("titles");
  EXPECT_EQ(Must("PUT", "/indexes/areas", kPlaceIndex)["unknown"].size(), 0u);
  ExpectCatalogEverywhere("titles areas");
  EXPECT_EQ(Must("GET", "/indexes").at(1)["name"], "areas");
  Must("DELETE", "/indexes/titles");
  ExpectCatalogEverywhere("areas");
  Must("DELETE", "/indexes/areas");
  ExpectCatalogEverywhere("null");
}

TEST_F(IndexesTest, QueriesAndUpdatesOnEveryNodeFollowTheDefinition) {
  Start();
  ASSERT_EQ(cluster_->Update(kFirst, kFoxInsertion)->status, 200);
  const auto expect_hits = [this](int hits) {
    for (const NodeId id : cluster_->all_nodes()) {
      const std::string count = StrCat("SELECT (COUNT(*) AS ?n) { ", kFoxSearch, " }");
      EXPECT_EQ(std::stoi(cluster_->Select(id, count)), hits) << "node " << id;
      const auto marked =
          cluster_->Update(id, StrCat("INSERT { ?s <urn:hit> [] } WHERE { ", kFoxSearch, " }"));
      EXPECT_EQ(nlohmann::json::parse(marked->body)["inserted"], hits) << "node " << id;
    }
  };
  expect_hits(2);
  Must("PUT", "/indexes/titles", kWholeTitleIndex);
  expect_hits(1);
  Must("DELETE", "/indexes/titles");
  expect_hits(2);
}

TEST_F(IndexesTest, AQueryUsesTheCatalogThatItsReadBarrierBrings) {
  Start();
  ASSERT_EQ(cluster_->Update(kFirst, kFoxInsertion)->status, 200);
  asked_ = *cluster_->leader();
  const NodeId behind = cluster_->follower_with_shards();
  cluster_->Isolate(behind);
  Must("PUT", "/indexes/titles", kWholeTitleIndex);
  std::optional<std::string> answer;
  cluster_->Send(behind,
                 SimCluster::QueryRequest(StrCat("SELECT ?s { ", kFoxSearch, " }"), "", "text/csv"),
                 [&](const StatusOr<http::Response>& response) { answer = response->body; });
  cluster_->world().RunFor(milliseconds(2));
  ASSERT_EQ(CatalogOf(behind), "null");
  cluster_->Reconnect(behind);
  cluster_->world().RunUntilTrue([&] { return answer.has_value(); }, seconds(40));
  EXPECT_EQ(answer, "s\r\nurn:b\r\n");
}

TEST_F(IndexesTest, ALiveQueryRunsAgainUnderANewCatalog) {
  Start();
  FeedClients clients(*cluster_);
  clients.Write(kFoxInsertion);
  const FeedListener& live = clients.Live(kFirst, StrCat("SELECT ?s { ", kFoxSearch, " }"));
  EXPECT_EQ(LiveRows(live).size(), 2u);
  Must("PUT", "/indexes/titles", kWholeTitleIndex);
  cluster_->world().RunFor(seconds(20));
  EXPECT_EQ(LiveRows(live), std::vector<std::string>{"urn:b"});
}

TEST_F(IndexesTest, RepeatsDryRunsAndWrongRequestsChangeNothing) {
  Start();
  EXPECT_NE(Ask("PUT", "/indexes/titles", kTitleIndex, "dry-run=true").body.find("\"dry_run\""),
            std::string::npos);
  EXPECT_EQ(Ask("PUT", "/indexes/titles", kTitleIndex, "analyzer=stems").status, 400);
  EXPECT_EQ(Ask("PUT", "/indexes/a%20b", kTitleIndex).status, 400);
  EXPECT_EQ(Ask("DELETE", "/indexes/titles").status, 404);
  EXPECT_EQ(Ask("POST", "/indexes/titles/verify").status, 404);
  ExpectCatalogEverywhere("null");
  const nlohmann::json created = Must("PUT", "/indexes/titles", kTitleIndex);
  const QueryResources before = cluster_->node(kFirst)->resources();
  ASSERT_EQ(cluster_->Update(kFirst, "INSERT DATA { <urn:s> <urn:title> 'a b' }")->status, 200);
  const http::Response repeated = Ask("PUT", "/indexes/titles", kTitleIndex);
  EXPECT_EQ(repeated.status, 200);
  EXPECT_EQ(nlohmann::json::parse(repeated.body), created);
  EXPECT_EQ(Ask("PUT", "/indexes/titles", kPlaceIndex).status, 409);
  EXPECT_EQ(Ask("PUT", "/indexes/other", kTitleIndex, "dry-run=true").status, 409);
  EXPECT_EQ(Ask("DELETE", "/indexes/titles", "", "dry-run=true").status, 200);
  Must("PUT", "/settings/union-default-graph", "true");
  const QueryResources& now = cluster_->node(kFirst)->resources();
  EXPECT_EQ(now.indexes, before.indexes);
  EXPECT_EQ(now.plan_memories, before.plan_memories);
  Must("DELETE", "/indexes/titles");
  EXPECT_NE(now.plan_memories, before.plan_memories);
  EXPECT_EQ(now.fragment_cache->stats().bytes, 0u);
}

TEST_F(IndexesTest, OneOfSeveralOverlappingCreationsWins) {
  Start();
  EXPECT_EQ(Race({{"a", kTitleIndex}, {"b", kTitleIndex}, {"c", R"({"kind": "text"})"}}),
            (std::vector{201, 409, 409}));
  EXPECT_EQ(Race({{"d", kPlaceIndex}, {"d", kPlaceIndex}, {"e", kPlaceIndex}}).back(), 409);
  EXPECT_EQ(Must("GET", "/indexes").size(), 2u);
  std::vector<std::pair<std::string, std::string>> apart;
  apart.reserve(9);
  for (int i = 0; i < 9; ++i) {
    apart.emplace_back(StrCat("v", i), StrCat(R"({"kind": "vector", "dimensions": 2, )",
                                              R"("predicates": ["urn:v)", i, "\"]}"));
  }
  EXPECT_EQ(Race(apart), std::vector(apart.size(), 201));
  EXPECT_EQ(Must("GET", "/indexes").size(), 11u);
  ExpectCatalogEverywhere(CatalogOf(kFirst));
}

TEST_F(IndexesTest, EveryHolderBuildsAndVerifiesItsPartAndKeepsItOverARestart) {
  Start();
  LoadTitles();
  EXPECT_EQ(Must("PUT", "/indexes/titles", kTitleIndex)["mean_length"], 4);
  const nlohmann::json built = AwaitBuilt();
  const nlohmann::json verified = Must("POST", "/indexes/titles/verify");
  EXPECT_EQ(verified["sound"], true) << verified;
  ASSERT_EQ(built["nodes"].size(), cluster_->all_nodes().size());
  for (size_t i = 0; i < built["nodes"].size(); ++i) {
    const NodeId id(built["nodes"][i]["node"].get<uint64_t>());
    const bool holds = std::ranges::count(cluster_->holders(), id) > 0;
    EXPECT_EQ(built["nodes"][i]["bytes"] > 0, holds) << built;
    EXPECT_EQ(verified["nodes"][i]["companions"] > 0, holds) << verified;
  }
  asked_ = NodeId{2};
  EXPECT_FALSE(Must("GET", "/status").contains("indexes_building"));
  EXPECT_NE(Ask("GET", "/metrics")
                .body.find(StrCat("\nquadraft_search_index_bytes ",
                                  built["nodes"][1]["bytes"].dump(), "\n")),
            std::string::npos);
  RestartAll();
  for (const NodeId id : cluster_->all_nodes()) EXPECT_EQ(CatalogAtFirstAnswer(id), "titles");
  EXPECT_GT(AwaitBuilt()["bytes"], 0);
  EXPECT_EQ(Must("POST", "/indexes/titles/verify")["sound"], true);
}

TEST_F(IndexesTest, ASilentNodeIsNamedAndLearnsBeforeItAnswers) {
  Start();
  asked_ = *cluster_->leader();
  const NodeId silent = cluster_->follower_with_shards();
  const auto names_it = [silent](const nlohmann::json& page) {
    return page["unknown"].size() == 1 && page["unknown"][0]["node"] == silent.value();
  };
  cluster_->process(silent).Crash();
  const Duration began = cluster_->world().now();
  EXPECT_TRUE(names_it(Must("PUT", "/indexes/areas", kPlaceIndex)));
  EXPECT_TRUE(names_it(Must("GET", "/indexes").at(0)));
  const nlohmann::json verified = Must("POST", "/indexes/areas/verify");
  EXPECT_TRUE(names_it(verified));
  EXPECT_EQ(verified["sound"], false);
  EXPECT_LT(cluster_->world().now() - began, seconds(10));
  cluster_->process(silent).Start();
  EXPECT_EQ(CatalogAtFirstAnswer(silent), "areas");

  cluster_->Isolate(silent);
  EXPECT_TRUE(names_it(Must("DELETE", "/indexes/areas")));
  EXPECT_EQ(CatalogOf(silent), "areas");
  cluster_->Reconnect(silent);
  EXPECT_EQ(CatalogAtFirstAnswer(silent), "null");
}

TEST_F(IndexesTest, AJoiningNodeLearnsBeforeItAnswers) {
  Start(/*joiners=*/1);
  LoadTitles();
  Must("PUT", "/indexes/titles", kTitleIndex);
  asked_ = *cluster_->leader();
  ASSERT_EQ(Ask("POST", "/members", "", "add=4").status, 200);
  EXPECT_EQ(CatalogAtFirstAnswer(kJoiner), "titles");
  EXPECT_EQ(AwaitBuilt()["nodes"].size(), cluster_->all_nodes().size());
}

TEST_F_IN(kClassicVariants, IndexesTest, AWitnessIsNotAsked) {
  witness_ = kJoiner;
  Start(/*joiners=*/1);
  asked_ = *cluster_->leader();
  ASSERT_EQ(Ask("POST", "/members", "", "witness=4").status, 200);
  cluster_->world().RunFor(seconds(5));
  EXPECT_EQ(Must("PUT", "/indexes/areas", kPlaceIndex)["unknown"].size(), 0u);
  EXPECT_EQ(AwaitBuilt()["nodes"].size(), 3u);
  asked_ = witness_;
  EXPECT_EQ(Ask("GET", "/indexes").status, 503);
  EXPECT_EQ(Ask("GET", "/metrics").status, 200);
}

TEST_F(IndexesTest, CreationWaitsForTheFinalizedUpgrade) {
  older_ = true;
  formats_ = replica::kWireVersionElastic;
  Start();
  ASSERT_EQ(cluster_->Update(kFirst, "INSERT DATA { <urn:s> <urn:title> 'a b' }")->status, 200);
  older_ = false;
  RestartAll();
  cluster_->world().RunFor(seconds(3));
  const http::Response refused = Ask("PUT", "/indexes/titles", kTitleIndex);
  EXPECT_EQ(refused.status, 412);
  EXPECT_NE(refused.body.find("upgrade finalize"), std::string::npos) << refused.body;
  EXPECT_EQ(Ask("GET", "/indexes").body, "[]\n");
  Must("POST", "/upgrade");
  Must("PUT", "/indexes/titles", kTitleIndex);
  ExpectCatalogEverywhere("titles");
}

TEST(IndexRightsTest, AdminsChangeAndFiguresNeedAllGraphsOrOperating) {
  ComplianceBed bed;
  bed.Must("PUT", "/indexes/titles", kTitleIndex);
  const http::Headers guest = bed.AddUser("guest", "none"), some = bed.AddUser("some", "none"),
                      writer = bed.AddUser("writer", "writer"),
                      keeper = bed.AddUser("keeper", "operator");
  bed.Grant("some", "allow read graph urn:a");
  EXPECT_EQ(bed.Ask({}, "GET", "/indexes").status, 401);
  EXPECT_EQ(bed.Ask(guest, "GET", "/indexes").status, 403);
  EXPECT_EQ(bed.Ask(some, "GET", "/indexes").body,
            R"([{"name":"titles","kind":"text","predicates":["urn:title"],"analyzer":"words",)"
            R"("fold_accents":false,"mean_length":10.0}])"
            "\n");
  for (const http::Headers& login : {writer, keeper}) {
    EXPECT_NE(bed.Ask(login, "GET", "/indexes").body.find("\"bytes\""), std::string::npos);
    EXPECT_EQ(bed.Ask(login, "PUT", "/indexes/areas", kPlaceIndex).status, 403);
    EXPECT_EQ(bed.Ask(login, "DELETE", "/indexes/titles").status, 403);
  }
  EXPECT_EQ(bed.Ask(writer, "POST", "/indexes/titles/verify").status, 403);
  EXPECT_EQ(bed.Ask(keeper, "POST", "/indexes/titles/verify").status, 200);
  EXPECT_EQ(bed.Must("GET", "/indexes").size(), 1u);
}

}  // namespace
}  // namespace quadraft::node
