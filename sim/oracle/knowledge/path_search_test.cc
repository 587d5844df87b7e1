// Path searches, judged by trying all sequences of edges.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/env/random.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"

namespace quadraft::sim::oracle {
namespace {

using Edge = std::pair<uint64_t, uint64_t>;
// A path is the text of its edges, each in the direction in which it is stored.
using Paths = std::multiset<std::string>;

struct Search {
  std::string mode;
  uint64_t source = 0, destination = 0;
  size_t length_max = 0;
  bool bidirectional = false;
};

// Lists the paths of a search by trying every sequence of edges that visits no node twice.
Paths PathsByTrial(const std::set<Edge>& edges, const Search& search) {
  struct Walk {
    std::vector<uint64_t> nodes;
    std::string text;
  };
  Paths found;
  std::vector<Walk> walks = {{{search.source}, ""}};
  for (size_t length = 1; length <= search.length_max; ++length) {
    for (const Walk& walk : std::exchange(walks, {})) {
      for (const auto& [from, to] : edges) {
        const uint64_t here = walk.nodes.back(), next = from == here ? to : from;
        if (from != here && !(search.bidirectional && to == here)) continue;
        Walk longer = {walk.nodes, StrCat(walk.text, "v", from, " v", to, ",")};
        longer.nodes.push_back(next);
        if (next == search.destination) {
          found.insert(longer.text);
        } else if (std::ranges::count(walk.nodes, next) == 0) {
          walks.push_back(std::move(longer));
        }
      }
    }
    if (search.mode == "shortestPath" && !found.empty()) break;
  }
  return found;
}

Paths PathsBySearch(KnowledgeBed& bed, const Search& search) {
  const Rows rows =
      bed.Select(StrCat("SELECT ?path ?a ?b { VALUES ?from { :v", search.source,
                        " } SERVICE path:search { <urn:path> path:findPath path:", search.mode,
                        " ; path:sourceNode ?from ; path:destinationNode :v", search.destination,
                        " ; path:maxPathLength ", search.length_max, " ; path:bidirectional ",
                        search.bidirectional ? "true" : "false",
                        " ; path:pathIndex ?path ; path:resultBindingIndex ?step ; path:startNode "
                        "?a ; path:endNode ?b . "
                        "SERVICE <urn:path> { GRAPH ?g { ?a :p ?b } } } } ORDER BY ?path ?step"))
          .value();
  std::map<std::string, std::string> by_index;
  for (const std::string& row : rows)
    StrAppend(&by_index[row.substr(0, row.find(' '))], row.substr(row.find(' ') + 1), ",");
  Paths found;
  for (const auto& [index, text] : by_index) found.insert(text);
  return found;
}

// Returns an error for the first generated search whose paths are wrong.
Status TrySearches(size_t shards) {
  constexpr uint64_t kVertices = 9;
  size_t paths = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    Random random(seed, "paths");
    std::set<Edge> visible;
    std::string text;
    for (int i = 0; i < 22; ++i) {
      const Edge edge = {random.Below(kVertices), random.Below(kVertices)};
      const bool is_hidden = random.OneIn(5);
      if (!is_hidden) visible.insert(edge);
      StrAppend(&text, is_hidden ? ":hidden" : ":open", " { :v", edge.first, " :p :v", edge.second,
                " } ");
    }
    KnowledgeBed bed(
        Trig(text),
        {.shards = shards, .seed = seed, .eager = random.OneIn(2), .hides_graph = true});
    for (const std::string mode : {"shortestPath", "allPaths", "cycle"}) {
      Search search{
          .mode = mode, .source = random.Below(kVertices), .length_max = 1 + random.Below(6)};
      search.destination =
          (search.source + (mode == "cycle" ? 0 : 1 + random.Below(kVertices - 1))) % kVertices;
      search.bidirectional = mode != "cycle" && random.OneIn(3);
      const Paths expected = PathsByTrial(visible, search), actual = PathsBySearch(bed, search);
      if (actual != expected) {
        return Internal("seed ", seed, ", ", mode, ": got ", testing::PrintToString(actual),
                        ", expected ", testing::PrintToString(expected));
      }
      paths += expected.size();
    }
  }
  EXPECT_GT(paths, 200);
  return OkStatus();
}

TEST(PathSearchTest, OneViewFindsTheSamePathsAsTrial) { EXPECT_EQ(TrySearches(0), OkStatus()); }
TEST(PathSearchTest, RemoteShardsFindTheSamePathsAsTrial) { EXPECT_EQ(TrySearches(5), OkStatus()); }

TEST(PathSearchTest, PlantedBugsAreKilled) {
  for (const std::string bug : {"search-stops-mid-level", "path-through-hidden-graph"}) {
    SetActiveMutants({bug});
    EXPECT_FALSE(TrySearches(5).ok()) << bug;
  }
  SetActiveMutants({});
}

TEST(PathSearchTest, ShortPathMovesUnderOnePercentOfTheEdges) {
  constexpr uint64_t kVertices = 20'000, kEdges = 60'000;
  Random random(1, "edges");
  std::string text = ":v1 :p :v2 . :v2 :p :v3 . :v3 :p :v4 . :v4 :p :v5 . ";
  for (uint64_t i = 0; i < kEdges; ++i)
    StrAppend(&text, ":v", i % kVertices, " :p :v", random.Below(kVertices), " . ");
  KnowledgeBed bed(Trig(text), {.shards = 12});
  EXPECT_EQ(bed.Select("SELECT ?d { SERVICE path:search { [] path:findPath path:distance ; "
                       "path:sourceNode :v1 ; path:destinationNode :v5 ; path:distanceBinding ?d ; "
                       "path:startNode ?a ; path:endNode ?b . SERVICE <urn:path> { ?a :p ?b } } }")
                .value(),
            Rows({"4"}));
  EXPECT_LT(bed.moved(), kEdges / 100);
}

class SmallGraphTest : public testing::TestWithParam<size_t> {
 protected:
  KnowledgeBed bed_{Trig(":a :p :b ; :name 'A' . :b :q :c . :c :p :d . :x :p :d ."),
                    {.shards = GetParam()}};
};
INSTANTIATE_TEST_SUITE_P(Shards, SmallGraphTest, testing::Values(0, 3));

TEST_P(SmallGraphTest, EveryTripleIsAnEdgeWithoutAPattern) {
  EXPECT_EQ(
      bed_.Select(
              "SELECT ?i ?p (OBJECT(?edge) AS ?o) { SERVICE path:search { [] path:findPath "
              "path:shortestPath ; path:sourceNode :a ; path:destinationNode :d ; "
              "path:resultBindingIndex ?i ; path:propertyBinding ?p ; path:resultBinding ?edge } } "
              "ORDER BY ?i")
          .value(),
      Rows({"0 p b", "1 q c", "2 p d"}));
}

TEST_P(SmallGraphTest, SearchWithoutASourceGoesBackwards) {
  EXPECT_EQ(
      bed_.Select("SELECT ?from ?d { SERVICE path:search { [] path:findPath path:distance ; "
                  "path:sourceNode ?from ; path:destinationNode :d ; path:distanceBinding ?d } } "
                  "ORDER BY ?from")
          .value(),
      Rows({"a 3", "b 2", "c 1", "x 1"}));
}

TEST_P(SmallGraphTest, SearchWithoutAnyEndIsRefused) {
  const Status status = bed_.Select(
                                "SELECT * { SERVICE path:search { [] path:findPath path:allPaths ; "
                                "path:sourceNode ?from ; path:destinationNode ?to } }")
                            .status();
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(status.message()), testing::HasSubstr("path:sourceNode"));
}

TEST_P(SmallGraphTest, DistanceZeroNeedsAMinimumLengthOfZero) {
  const auto distances = [this](std::string_view before, std::string_view option) {
    return bed_
        .Select(StrCat("SELECT ?s ?d { ", before,
                       " SERVICE path:search { [] path:findPath path:distance ; "
                       "path:sourceNode ?s ; path:destinationNode :b ; path:distanceBinding ?d ",
                       option, " } } ORDER BY ?s"))
        .value();
  };
  for (const std::string_view before : {"", "VALUES ?s { :a :b }"}) {
    EXPECT_EQ(distances(before, ""), Rows({"a 1"}));
    EXPECT_EQ(distances(before, "; path:minPathLength 0"), Rows({"a 1", "b 0"}));
  }
}

TEST_P(SmallGraphTest, SearchThatWouldMisleadIsRefused) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"SERVICE <urn:path> { ?a :p ?b } FILTER(?to = :d)", "behind it"},
      {"VALUES ?to { :d } SERVICE <urn:path> { ?a :p ?b }", "before the search"},
      {"<urn:path> path:minPathLength 9 . SERVICE <urn:path> { ?a :p ?b }", "path:maxPathLength"}};
  for (const auto& [rest, named] : cases) {
    const Status status =
        bed_.Select(
                StrCat("SELECT * { SERVICE path:search { <urn:path> path:findPath path:allPaths ; "
                       "path:sourceNode :a ; path:destinationNode ?to ; path:startNode ?a ; "
                       "path:endNode ?b . ",
                       rest, " } }"))
            .status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << rest;
    EXPECT_THAT(std::string(status.message()), testing::HasSubstr(named));
  }
}

TEST_P(SmallGraphTest, BlazegraphsBreadthFirstSearchGivesDepthsAndPredecessors) {
  EXPECT_EQ(
      bed_.Select("SELECT ?out ?depth ?before { SERVICE gas:service { gas:program gas:gasClass "
                  "'com.bigdata.rdf.graph.analytics.BFS' ; gas:in :a ; gas:out ?out ; gas:out1 "
                  "?depth ; "
                  "gas:out2 ?before ; gas:maxIterations 2 } } ORDER BY ?depth")
          .value(),
      Rows({"a 0 -", "b 1 a", "c 2 b"}));
}

TEST_P(SmallGraphTest, SearchWorksInOptionalAndInExists) {
  constexpr std::string_view kDistance =
      "SERVICE path:search { [] path:findPath path:distance ; path:sourceNode ?s ; "
      "path:destinationNode :c ; path:distanceBinding ?d }";
  EXPECT_EQ(
      bed_.Select(StrCat("SELECT ?s ?d { ?s :p [] OPTIONAL { ", kDistance, " } } ORDER BY ?s"))
          .value(),
      Rows({"a 2", "c -", "x -"}));
  EXPECT_EQ(
      bed_.Select(StrCat("SELECT ?s { ?s :p [] FILTER EXISTS { ", kDistance, " } } ORDER BY ?s"))
          .value(),
      Rows({"a"}));
}

}  // namespace

}  // namespace quadraft::sim::oracle
