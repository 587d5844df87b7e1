// Bounds what stars and closures move between nodes, and checks their answers against one node's.
#include <algorithm>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "sparql/algebra/walk.h"
#include "sparql/fragment/star_form.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

class MovedRowsTest : public testing::Test {
 protected:
  void Add(int subject, std::string_view predicate, int object) {
    const auto node = [](int number) { return rdf::Term::Iri(StrCat("urn:n", number)); };
    quads_.push_back({node(subject), rdf::Term::Iri(StrCat("urn:", predicate)), node(object), {}});
  }

  void AddInteger(int subject, std::string_view predicate, int value) {
    Add(subject, predicate, 0);
    quads_.back().object = rdf::Term::Literal(StrCat(value), rdf::kXsdInteger);
  }

  // A few hubs have 300 edges each, and all other nodes have three. Returns the number of edges.
  uint64_t AddSkewedGraph(int hubs) {
    constexpr int kNodes = 5000;
    for (int i = 0; i < kNodes; ++i) {
      for (int j = 1; j <= (i < hubs ? 300 : 3); ++j) Add(i, "e", (i * 37 + j * 101) % kNodes);
    }
    return quads_.size();
  }

  void Load(ShardLayout layout) {
    layout.estimates_values = true;
    shards_ = std::make_shared<MemoryShards>(quads_, layout);
    options_ = shards_->Options();
    if (whole_ == nullptr) whole_ = MemoryView::Of(quads_);
  }

  // Checks the answer, and that at most twice its rows and the triples that it reads have moved.
  // A triple counts once for each pattern that reads it. This sets plan_ and rounds_.
  void Check(std::string_view text, uint64_t triples_read) {
    SCOPED_TRACE(text);
    const auto parse = [text] { return ParseQuery(StrCat("PREFIX : <urn:> ", text), {}).value(); };
    const GatherCounts before = shards_->counts();
    const auto answer = shards_->Answer(parse(), options_, ResultFormat::kCsv);
    ASSERT_TRUE(answer.ok()) << ToString(answer.status());
    const GatherCounts after = shards_->counts();
    rounds_ = after.rounds - before.rounds;
    plan_ = shards_->Answer(parse(), options_, ResultFormat::kCsv, ExplainForm::kText).value();

    const auto local = StartQuery(parse(), whole_, ResultFormat::kCsv, {}).value();
    std::string expected;
    while (!local->done()) expected += local->NextPiece(1 << 16).value();
    const std::vector<std::string> rows = SortedRows(*answer);
    EXPECT_TRUE(rows == SortedRows(expected));
    const uint64_t moved = after.rows + after.quads - before.rows - before.quads;
    EXPECT_LE(moved, 2 * (triples_read + rows.size())) << plan_;
    std::cout << moved << " rows moved in " << rounds_ << " rounds and " << Runs()
              << " runs: " << text << "\n";
  }

  bool PlanHas(std::string_view text) const { return plan_.find(text) != std::string::npos; }
  uint64_t RowsOfLargestJoin() const {
    constexpr std::string_view kJoin = " join [", kRows = "  rows ";
    uint64_t rows = 0;
    for (size_t at = plan_.find(kJoin); at != std::string::npos; at = plan_.find(kJoin, at + 1))
      rows =
          std::max<uint64_t>(rows, std::stoull(plan_.substr(plan_.find(kRows, at) + kRows.size())));
    return rows;
  }
  // Without a frontier or a closure, each round is followed by a run.
  uint64_t Runs() const {
    constexpr std::string_view kLabel = ", runs ";
    if (PlanHas(" closure [")) return 1;
    return PlanHas(kLabel) ? std::stoull(plan_.substr(plan_.find(kLabel) + kLabel.size()))
                           : rounds_ + 1;
  }

  GatherOptions options_;
  std::string plan_;
  uint64_t rounds_ = 0;

 private:
  static std::vector<std::string> SortedRows(const std::string& text) {
    std::vector<std::string> rows = absl::StrSplit(text, '\n', absl::SkipEmpty());
    std::ranges::sort(rows);
    return rows;
  }

  std::vector<rdf::Quad> quads_;
  std::shared_ptr<MemoryShards> shards_;
  std::shared_ptr<const MemoryView> whole_;
};

TEST_F(MovedRowsTest, CyclesMoveTheirTriples) {
  const uint64_t edges = AddSkewedGraph(10);
  for (const char* const partitioner : {"hash", "prefix:0"}) {
    SCOPED_TRACE(partitioner);
    Load({.shards = 8, .local = 0, .partitioner = *Partitioner::Parse(partitioner)});
    Check("SELECT (COUNT(*) AS ?n) { ?a :e ?b, ?c . ?b :e ?c }", 3 * edges);
    EXPECT_LE(RowsOfLargestJoin(), 4 * edges) << plan_;
    Check("SELECT * { ?a :e ?b, ?c . ?b :e ?c FILTER(?b != ?c) }", 3 * edges);
    EXPECT_LE(RowsOfLargestJoin(), 4 * edges) << plan_;
    Check("SELECT (COUNT(*) AS ?n) { ?a :e ?b, ?c, ?d . ?b :e ?c, ?d . ?c :e ?d }", 6 * edges);
    EXPECT_TRUE(PlanHas("split star")) << plan_;
    EXPECT_LE(RowsOfLargestJoin(), 12 * edges) << plan_;
    Check("SELECT ?a { ?a :e ?b, ?c FILTER EXISTS { ?b :e ?c } }", 3 * edges);
  }
}

// Every join of two patterns has a million rows here.
TEST_F(MovedRowsTest, CycleThroughAHubIsJoinedAtOnce) {
  constexpr int kSpokes = 1000;
  for (int i = 1; i <= kSpokes; ++i) {
    Add(0, "e", i);
    Add(i, "e", 0);
    Add(i, "e", i + 1);
  }
  Load({.local = 0});
  Check("SELECT (COUNT(*) AS ?n) { ?a :e ?b, ?c . ?b :e ?c FILTER(?b != ?c) }",
        uint64_t{9} * kSpokes);
  EXPECT_TRUE(PlanHas("leapfrog join")) << plan_;
}

bool HasEquality(const Expression& condition) {
  return condition.kind == ExpressionKind::kEqual ||
         std::ranges::any_of(condition.args, [](const auto& arg) { return HasEquality(*arg); });
}

bool HasEqualitiesOnlyAboveJoins(std::string_view where) {
  Query query = ParseQuery(StrCat("PREFIX : <urn:> SELECT * { ", where, " }"), {}).value();
  const OwnedPattern stars = ToStarForm(Partitioner(), std::move(query.pattern), &query.variables);
  return !AnyPattern(*stars, [](const Pattern& part) {
    return part.condition != nullptr && HasEquality(*part.condition) &&
           (part.kind != PatternKind::kFilter || part.children[0]->kind != PatternKind::kJoin);
  });
}

TEST_F(MovedRowsTest, EqualityReachesItsJoinThroughOtherOperators) {
  constexpr int kNodes = 600;
  for (int i = 0; i < kNodes; ++i) {
    Add(i, "id", i);
    Add(i, "e", i * 7 % kNodes);
    Add(i, "up", i / 5);
  }
  Load({.local = 0, .nodes = 3});
  for (const JoinStrategy strategy :
       {JoinStrategy::kByCost, JoinStrategy::kCentral, JoinStrategy::kOwner, JoinStrategy::kHash}) {
    options_.joins = strategy;
    for (const std::string_view pattern :
         {"?a :id ?i . ?b :e ?c OPTIONAL { ?b :up ?d } FILTER(?c = ?a)",
          "?a :id ?i . ?b :e ?c OPTIONAL { ?b :up* ?d } FILTER(?c = ?a)",
          "?a :id ?i . ?b :e ?c MINUS { ?b :up :n1 } BIND(1 AS ?one) FILTER(?c = ?a)",
          "{ ?a :id ?i . ?b :e ?c FILTER(?i != ?b) } FILTER(?c = ?a)",
          "{ ?a :id ?i . ?b :e ?c } UNION { ?a :id ?i . ?b :up ?c } FILTER(?c = ?a)",
          "?b :up ?d OPTIONAL { ?a :id ?i . ?b :e ?c FILTER(?c = ?a) }"}) {
      Check(StrCat("SELECT * { ", pattern, " }"), uint64_t{10} * kNodes);
      EXPECT_LE(RowsOfLargestJoin(), uint64_t{6} * kNodes) << plan_;
      // So few rows are joined on the asking node, whose own planner would move the condition too.
      EXPECT_TRUE(HasEqualitiesOnlyAboveJoins(pattern)) << pattern;
    }
  }
}

// Numbers cannot travel as keys of an equality, so the second fragment has far more subjects than
// the join, and the asking node evaluates the join for its keys.
TEST_F(MovedRowsTest, JoinOnAnEqualityIsNoProductWhenItSuppliesKeys) {
  constexpr int kFew = 100, kMany = 1000, kLinks = 10'000;
  for (int i = 0; i < kFew; ++i) AddInteger(i, "v", i);
  for (int i = 0; i < kMany; ++i) AddInteger(i, "w", i);
  for (int i = 0; i < kLinks; ++i) Add(i, "e", i % kMany);
  Load({.local = 0});
  Check("SELECT * { ?a :v ?x . ?b :w ?y . ?c :e ?b FILTER(?x = ?y) }", kFew + 2 * kMany);
  EXPECT_TRUE(PlanHas("subquery filter(join(")) << plan_;
  EXPECT_LE(RowsOfLargestJoin(), uint64_t{kMany}) << plan_;
}

TEST_F(MovedRowsTest, StarOutsideACycleIsSplit) {
  const uint64_t edges = AddSkewedGraph(10);
  for (int i = 0; i < 5000; ++i) {
    Add(i, "kind", i % 7);
    Add(i, "size", i % 9);
  }
  Load({.shards = 2, .local = 0});
  Check(
      "SELECT ?k ?s (COUNT(?c) AS ?n) { ?a :kind ?k ; :e ?b, ?c ; :size ?s . ?b :e ?d } GROUP BY "
      "?k ?s",
      3 * edges + 10'000);
  EXPECT_TRUE(PlanHas("split star")) << plan_;
  EXPECT_TRUE(PlanHas("{ ?a <urn:kind> ?k . ?a <urn:size> ?s }")) << plan_;
}

TEST_F(MovedRowsTest, StarOfSingleValuesStaysJoined) {
  constexpr int kNodes = 24'000;
  for (int i = 0; i < kNodes; ++i) {
    Add(i, "left", i + 1);
    Add(i, "right", i + 2);
  }
  Load({.shards = 1, .local = 0, .rows_per_answer = 6000});
  for (const char* const text :
       {"SELECT (COUNT(*) AS ?n) { ?a :left ?b ; :right ?c . ?b :left ?c }",
        "SELECT (COUNT(?c) AS ?n) { ?a :left ?b ; :right ?c . ?b :left ?d }"}) {
    Check(text, uint64_t{3} * kNodes);
    EXPECT_FALSE(PlanHas("split star")) << plan_;
  }
  Check("SELECT * { :n5 :left ?a . ?a :left ?b ; :right ?c . ?b :left ?c }", 4);
  EXPECT_FALSE(PlanHas(" star")) << plan_;
}

TEST_F(MovedRowsTest, ClosureMovesOnlyItsEdgesInFewRuns) {
  // The tree below :n40 has nine levels and 1,022 edges, and the chain above :n0 has 30.
  for (int i = 2; i < 40'000; ++i) Add(i, "up", i / 2);
  for (int i = 0; i < 30; ++i) Add(-i, "up", -i - 1);
  for (const int member : {0, 700, 900}) Add(member, "kind", 7);
  for (const size_t local : {0, 1}) {
    Load({.local = local});
    for (const bool pushes : {true, false}) {
      options_.pushes = pushes;
      for (const char* const where :
           {"?x :up+ :n40", "?x (:up/:up)* :n40", "?x :kind :n7 ; :up+ ?y",
            "?x :kind :n7 MINUS { ?x :up+ :n40 }", "?x :kind :n7 OPTIONAL { ?x :up+ ?y }",
            "?x :kind :n7 FILTER NOT EXISTS { ?x :up+ ?y FILTER(isBlank(?y)) }"}) {
        Check(StrCat("SELECT * { ", where, " }"), 1022);
        EXPECT_LE(Runs(), 8u) << where << "\n" << plan_;
      }
    }
  }
}

TEST_F(MovedRowsTest, DeepChainTakesFarFewerRoundsThanEdges) {
  constexpr int kEdges = 40'000;
  for (int i = 0; i < kEdges; ++i) Add(i, "next", i + 1);
  Load({.local = 0});
  options_.limits.memory_bytes_max = 64u << 20;
  for (const char* const where : {":n0 :next+ ?x", "?x :next* :n40000"}) {
    Check(StrCat("SELECT (COUNT(*) AS ?n) { ", where, " }"), kEdges);
    EXPECT_LE(rounds_, kEdges / 400u);
    EXPECT_LE(Runs(), 6u);
  }
}

TEST_F(MovedRowsTest, ClosureAdvancesInLittleMemoryAcrossFailovers) {
  for (int i = 2; i < 20'000; ++i) Add(i, "up", i / 2);
  Load({.fails_one_in = 9});
  options_.limits.memory_bytes_max = 1u << 20;
  Check("SELECT * { ?x :up+ :n16 }", 2046);
  EXPECT_LE(Runs(), 6u);
}

TEST_F(MovedRowsTest, ClosureThatStopsEarlyIsNotFetchedWhole) {
  for (int i = 0; i < 3; ++i) Add(i, "next", i + 1);
  for (int i = 4; i < 30'000; ++i) Add(3, "next", i);
  Load({.local = 0});
  Check("SELECT * { :n0 :next+ ?x } LIMIT 1", 1);
  Check("ASK { :n0 :next+ :n3 }", 3000);
}

TEST_F(MovedRowsTest, ClosureBeginsAtItsKeysOrItsConstant) {
  for (int i = 2; i < 40'000; ++i) Add(i, "up", i / 2);
  for (int i = 0; i < 20; ++i) Add(20'000 + 997 * i, "kind", 7);
  for (int i = 0; i < 6000; ++i) Add(i, "rank", 8);
  Load({});
  // Half of the tree lies below :n2.
  for (const char* const where : {"?x :kind :n7 ; :up+ ?y", "?x :kind :n7 ; :up* ?y",
                                  "?x :kind :n7 ; :up* :n2", "?x :kind :n7 MINUS { ?x :up+ :n2 }",
                                  ":n30000 :up+ ?x . ?x :rank ?r", "?x :up+ :n999 ; :rank ?r"}) {
    Check(StrCat("SELECT * { ", where, " }"), 300);
    EXPECT_EQ(Runs(), 1u) << where << "\n" << plan_;
  }
  // These keys include all of their ancestors.
  Check("SELECT (COUNT(*) AS ?n) { ?x :rank :n8 ; :up+ ?y }", 12'000);
  EXPECT_EQ(rounds_, 1u) << plan_;
  // From so many keys, the whole predicate comes in one round.
  Check("SELECT (COUNT(*) AS ?n) { ?x :up ?y . ?y :up+ ?z }", 80'000);
  EXPECT_EQ(rounds_, 1u) << plan_;
}

TEST_F(MovedRowsTest, ClosureAscendsFromItsConstantIfItsKeysWouldDescend) {
  for (int i = 2; i < 60'000; ++i) Add(i / 2, "down", i);
  for (const int member : {1, 2, 3}) Add(member, "kind", 7);
  Load({});
  Check("SELECT * { ?x :kind :n7 ; :down+ :n50000 }", 4000);
  EXPECT_EQ(Runs(), 1u) << plan_;
}

}  // namespace
}  // namespace quadraft::sparql
