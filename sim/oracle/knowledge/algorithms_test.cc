// The graph algorithms, judged by the validation graphs of LDBC Graphalytics.
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/env/random.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/testing/w3c.h"

namespace quadraft::sim::oracle {
namespace {

using Table = std::vector<std::vector<std::string>>;

Table TableOf(const std::string& text) {
  Table table;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::vector<std::string> row;
    for (std::string word; words >> word;) row.push_back(word);
    if (!row.empty()) table.push_back(std::move(row));
  }
  return table;
}

// The names sort as the numbers do.
std::string VertexName(const std::string& number) { return StrCat("v", 1000 + std::stoi(number)); }

// One case of LDBC Graphalytics. The paths are relative to the folder of its validation graphs.
struct Case {
  std::string service, options, input, output;
};

std::vector<Case> CasesOf(bool directed) {
  const std::string own = directed ? "/dir-" : "/undir-";
  const std::string example = directed ? "example/example-directed" : "example/example-undirected";
  const std::string from = StrCat("; qr:from :", VertexName(directed ? "1" : "2"));
  const std::string from_one = StrCat("; qr:from :", VertexName("1"));
  const auto in_folder = [&own](std::string service, std::string options,
                                const std::string& folder) {
    return Case{std::move(service), std::move(options), folder + own + "input",
                folder + own + "output"};
  };
  return {in_folder("hops", from_one, "bfs"),
          in_folder("distances", from_one + "; qr:weight ?w", "sssp"),
          in_folder("pageRank", directed ? "; qr:iterations 14" : "; qr:iterations 26", "pr"),
          in_folder("communities", "; qr:iterations 5", "cdlp"),
          in_folder("components", "", "wcc"),
          in_folder("clustering", "", "lcc"),
          {"hops", from, example, example + "-BFS"},
          {"distances", from + "; qr:weight ?w", example, example + "-SSSP"},
          {"pageRank", "; qr:iterations 2; qr:damping 0.85", example, example + "-PR"},
          {"communities", "; qr:iterations 2", example, example + "-CDLP"},
          {"components", "", example, example + "-WCC"},
          {"clustering", "", example, example + "-LCC"}};
}

std::vector<rdf::Quad> ReadGraph(const std::string& path) {
  std::string text;
  const auto add_edge = [&text](const std::string& from, const std::string& to,
                                const std::string& weight) {
    StrAppend(&text, "[] :from :", VertexName(from), " ; :to :", VertexName(to), " ; :weight ",
              weight, " . ");
  };
  const bool has_edge_file = std::filesystem::exists(path + ".e");
  for (const auto& row : TableOf(sparql::ReadFile(has_edge_file ? path + ".v" : path).value())) {
    StrAppend(&text, ":", VertexName(row[0]), " a :Vertex . ");
    for (size_t i = 1; i < row.size(); ++i) add_edge(row[0], row[i], "1");
  }
  if (has_edge_file) {
    for (const auto& row : TableOf(sparql::ReadFile(path + ".e").value()))
      add_edge(row[0], row[1], row[2]);
  }
  return Trig(text);
}

void ExpectValues(const std::string& service, const Table& expected, const Rows& rows) {
  std::map<std::string, std::string> actual, name_of_component;
  for (const std::string& row : rows)
    actual[row.substr(0, row.find(' '))] = row.substr(row.find(' ') + 1);
  ASSERT_EQ(rows.size(), expected.size());
  std::set<std::string> components;
  for (const auto& row : expected) {
    SCOPED_TRACE("vertex " + row[0]);
    const std::string& value = actual[VertexName(row[0])];
    if (service == "hops") {
      EXPECT_EQ(value, row[1]);
    } else if (service == "communities") {
      EXPECT_EQ(value, VertexName(row[1]));
    } else if (service == "components") {
      EXPECT_EQ(value, name_of_component.try_emplace(row[1], value).first->second);
      components.insert(value);
    } else if (std::isinf(std::stod(row[1]))) {
      EXPECT_EQ(value, "INF");
    } else {
      const double wanted = std::stod(row[1]);
      EXPECT_NEAR(std::stod(value), wanted, service == "clustering" ? 1e-6 : 1e-4 * wanted);
    }
  }
  EXPECT_EQ(components.size(), name_of_component.size());
}

void TryGraphalytics(size_t shards) {
  const char* const shared = std::getenv("QUADRAFT_SHARED");
  const std::string folder = StrCat(shared == nullptr ? "" : shared, "/data/graphalytics/");
  if (!std::filesystem::exists(folder)) GTEST_SKIP() << "QUADRAFT_SHARED has no data/graphalytics";
  uint64_t seed = 0;
  for (const bool directed : {true, false}) {
    for (const Case& one : CasesOf(directed)) {
      SCOPED_TRACE(one.output);
      KnowledgeBed bed(ReadGraph(folder + one.input), {.shards = shards, .seed = ++seed});
      const auto rows =
          bed.Select(StrCat("SELECT ?n ?x { SERVICE qr:", one.service,
                            " { [] qr:source ?a ; qr:target ?b ; qr:vertex ?v ; "
                            "qr:node ?n ; qr:value ?x ; qr:undirected ",
                            directed ? "false" : "true", one.options,
                            " . ?v a :Vertex . ?e :from ?a ; :to ?b ; :weight ?w } }"));
      ASSERT_EQ(rows.status(), OkStatus());
      ExpectValues(one.service, TableOf(sparql::ReadFile(folder + one.output).value()), *rows);
    }
  }
}

TEST(AlgorithmsTest, GraphalyticsPassesWithOneShard) { TryGraphalytics(0); }
TEST(AlgorithmsTest, GraphalyticsPassesWithTwelveShards) { TryGraphalytics(12); }

std::string Call(std::string_view service, std::string_view options = "",
                 std::string_view edges = "?a :p ?b") {
  return StrCat("SERVICE qr:", service,
                " { [] qr:source ?a ; qr:target ?b ; qr:node ?n ; qr:value ?x ", options, " . ",
                edges, " }");
}

std::vector<rdf::Quad> RandomGraph(uint64_t vertices, int edges) {
  Random random(1, "edges");
  std::string text;
  for (int i = 0; i < edges; ++i) {
    StrAppend(&text, ":v", random.Below(vertices));
    StrAppend(&text, " :p :v", random.Below(vertices), " . ");
  }
  return Trig(text);
}

// Each bed has other ids, and gets the edges in another order.
bool AllNodesAgree() {
  const std::vector<rdf::Quad> quads = RandomGraph(200, 300);
  for (const std::string_view service : {"communities", "pageRank", "components", "clustering"}) {
    const std::string query = StrCat("SELECT ?n ?x { ", Call(service), " } ORDER BY ?n");
    const Rows expected = KnowledgeBed(quads, {}).Select(query).value();
    for (uint64_t seed = 2; seed <= 6; ++seed) {
      if (KnowledgeBed(quads, {.shards = seed == 2 ? 0 : seed, .seed = seed})
              .Select(query)
              .value() != expected)
        return false;
    }
  }
  return true;
}

TEST(AlgorithmsTest, ResultsAreEqualOnEveryNode) {
  EXPECT_TRUE(AllNodesAgree());
  SetActiveMutants({"label-tie-by-id"});
  EXPECT_FALSE(AllNodesAgree());
  SetActiveMutants({});
}

TEST(AlgorithmsTest, ResultsJoinWithThePatternsAroundThem) {
  const auto quads = Trig(":a :p :b ; :name 'A' ; a :Start . :b :p :c ; a :Start . :c :name 'C' .");
  for (const size_t shards : {0, 4}) {
    EXPECT_EQ(
        KnowledgeBed(quads, {.shards = shards})
            .Select(StrCat("SELECT ?s ?name ?x { ?s a :Start . ", Call("hops", "; qr:from ?s"),
                           " ?n :name ?name FILTER(?x < 9) } ORDER BY ?s ?name"))
            .value(),
        Rows({"a A 0", "a C 2", "b C 1"}));
  }
}

TEST(AlgorithmsTest, GraphWithoutEdgesHasNoRows) {
  for (const std::string_view service : {"communities", "pageRank", "components", "clustering"})
    EXPECT_EQ(KnowledgeBed({}, {}).Select(StrCat("SELECT * { ", Call(service), " }")).value(),
              Rows());
}

TEST(AlgorithmsTest, BadOptionIsNamed) {
  KnowledgeBed bed(Trig(":a :p :b ; :w -1 ."), {});
  const std::pair<std::string, std::string_view> cases[] = {
      {Call("pageRank", "; qr:iteration 3"), "qr:iteration;"},
      {Call("pageRank", "; qr:iterations 'many'"), "qr:iterations"},
      {Call("pageRank", "; qr:damping 2"), "qr:damping"},
      {Call("hops"), "qr:from"},
      {Call("pagerank"), "qr:pageRank"},
      {Call("components", "", "?a :p ?c"), "qr:target"},
      {Call("distances", "; qr:from :a ; qr:weight ?w", "?a :p ?b ; :w ?w"),
       "from <urn:q:a> to <urn:q:b>"}};
  for (const auto& [call, named] : cases) {
    const Status status = bed.Select(StrCat("SELECT * { ", call, " }")).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << call;
    EXPECT_THAT(std::string(status.message()), testing::HasSubstr(named)) << call;
  }
}

TEST(AlgorithmsTest, EdgesCountAgainstTheMemoryOfTheQuery) {
  KnowledgeBed bed(RandomGraph(20'000, 40'000), {.memory_bytes_max = 1 << 20});
  EXPECT_EQ(
      bed.Select(StrCat("SELECT (COUNT(*) AS ?c) { ", Call("pageRank"), " }")).status().code(),
      absl::StatusCode::kResourceExhausted);
}

}  // namespace

}  // namespace quadraft::sim::oracle
