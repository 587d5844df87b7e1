// The mean length that a new text index gets, on one node and on six.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/search/definition.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr int kMeasuredSubjects = 300;

// Each subject has 1, 2 or 3 words in urn:title and 7 in urn:text. The first hundred also have a
// title of 5 words in a named graph. No other object has a word.
void LoadMeasuredLiterals(SimCluster& cluster) {
  constexpr std::string_view kTitles[] = {"'fox'", "'red fox'@en", "'the red fox'"};
  std::string text = "INSERT DATA {";
  for (int i = 0; i < kMeasuredSubjects; ++i) {
    StrAppend(&text, " <urn:s", i, "> <urn:title> ", kTitles[i % 3], ", '', <urn:o> ;",
              " <urn:text> 'it jumps over the lazy dog ", i, "' .");
    if (i < 100) StrAppend(&text, " GRAPH <urn:g> { <urn:s", i, "> <urn:title> 'a b c d e' }");
  }
  ASSERT_EQ(cluster.Update(NodeId{1}, text + " }")->status, 200);
}

double MeasuredLength(SimCluster& cluster, std::string_view more) {
  const auto response = cluster.Call(
      NodeId{1},
      {.method = "PUT", .path = "/indexes/t", .body = StrCat(R"({"kind": "text")", more, "}")});
  EXPECT_EQ(response->status, 201) << response->body;
  EXPECT_EQ(cluster.Call(NodeId{1}, {.method = "DELETE", .path = "/indexes/t"})->status, 200);
  return response->status == 201 ? nlohmann::json::parse(response->body).value("mean_length", 0.0)
                                 : 0;
}

void ExpectMeasuredLengths(SimCluster& cluster) {
  cluster.world().RunFor(seconds(2));
  EXPECT_EQ(MeasuredLength(cluster, ""), search::kDefaultMeanLength);
  LoadMeasuredLiterals(cluster);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "predicates": ["urn:title"])"), 1100.0 / 400);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "predicates": ["urn:title", "urn:text"])"), 3200.0 / 700);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "analyzer": "stems")"), 3200.0 / 700);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "predicates": ["urn:none"])"), search::kDefaultMeanLength);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "analyzer": "keyword")"), 1);
  EXPECT_EQ(MeasuredLength(cluster, R"(, "mean_length": 4.5)"), 4.5);
}

TEST(MeanLengthTest, OneNodeCountsTheQuadsWithWordsInAllGraphs) {
  SimCluster cluster(1, 1);
  ASSERT_TRUE(cluster.WaitForLeader());
  ExpectMeasuredLengths(cluster);
}

TEST(MeanLengthTest, SixNodesFindTheSameWithoutMovingQuads) {
  ElasticCluster cluster(1, {.nodes = 6, .shards = 6, .empty_node = NodeId{1}});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  ExpectMeasuredLengths(cluster);
  const auto counter = [&cluster](std::string_view name) {
    const std::string page = cluster.Ask(NodeId{1}, "GET", "/metrics").body;
    return std::stoll(page.substr(page.find(StrCat("\n", name, " ")) + name.size() + 2));
  };
  const auto moved = [&counter] {
    return counter("quadraft_gathered_quads_total") + counter("quadraft_fragment_rows_total");
  };
  const auto before = moved();
  EXPECT_EQ(MeasuredLength(cluster, ""), 3200.0 / 700);
  EXPECT_LE(moved() - before, 2 * 6) << "each shard should answer each query with one row";
}

}  // namespace
}  // namespace quadraft::node
