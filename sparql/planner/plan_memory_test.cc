#include "sparql/planner/plan_memory.h"

#include <string>

#include "gtest/gtest.h"
#include "sparql/parser/parser.h"
#include "sparql/planner/query_traits.h"

namespace quadraft::sparql {
namespace {

QueryTraits TraitsOfText(const std::string& text) {
  const Query query = ParseQuery(text, {}).value();
  return TraitsOfQuery(*query.pattern, query.dataset);
}

TEST(QueryTraitsTest, ConstantsAndNamesAreNoPartOfTheShape) {
  const QueryTraits one = TraitsOfText("ASK { ?a <p:p> <n:1> ; <p:q> ?b FILTER (?b > 1) }");
  const QueryTraits other = TraitsOfText("ASK { ?x <p:p> <n:2> ; <p:q> ?y FILTER (?y > 2) }");
  EXPECT_EQ(one.shape, other.shape);
  EXPECT_NE(one.instance, other.instance);
  EXPECT_NE(one.shape, TraitsOfText("ASK { ?a <p:r> <n:1> ; <p:q> ?b FILTER (?b > 1) }").shape);
}

TEST(QueryTraitsTest, ASliceWithoutATotalOrderPinsThePlan) {
  for (const char* const text :
       {"SELECT * { ?s ?p ?o } LIMIT 1", "SELECT * { ?s ?p ?o } OFFSET 1",
        "SELECT ?s ?o { ?s ?p ?o } ORDER BY ?s LIMIT 1",
        "SELECT ?s { ?s ?p ?o } ORDER BY STRLEN(?s) LIMIT 1",
        "CONSTRUCT WHERE { ?s ?p ?o } ORDER BY ?s LIMIT 1",
        "ASK { ?s ?p ?o FILTER EXISTS { SELECT ?s { ?s ?q ?z } LIMIT 1 } }",
        "SELECT ?s (SAMPLE(?o) AS ?x) { ?s ?p ?o } GROUP BY ?s ORDER BY ?x ?s LIMIT 1"})
    EXPECT_TRUE(TraitsOfText(text).pins_plan) << text;
  for (const char* const text :
       {"SELECT * { ?s ?p ?o }", "SELECT ?s { ?s ?p ?o } ORDER BY ?o ?s LIMIT 1",
        "SELECT ?s (COUNT(*) AS ?n) { ?s ?p ?o } GROUP BY ?s ORDER BY ?s LIMIT 1"})
    EXPECT_FALSE(TraitsOfText(text).pins_plan) << text;
}

TEST(QueryTraitsTest, OnlyAFixedMultisetIsResumable) {
  EXPECT_TRUE(TraitsOfText("SELECT DISTINCT (STR(?s) AS ?x) { ?s ?p ?o }").resumable);
  for (const char* const text :
       {"SELECT (BNODE() AS ?x) { ?s ?p ?o }", "SELECT REDUCED ?s { ?s ?p ?o }",
        "SELECT * { ?s ?p ?o } ORDER BY ?s", "SELECT (SUM(?o) AS ?x) { ?s ?p ?o } GROUP BY ?s"})
    EXPECT_FALSE(TraitsOfText(text).resumable) << text;
}

TEST(ObservationsTest, PredictsByTheMedianAndKnowsAnOutlierAgain) {
  Observations seen;
  for (const Observation one : {Observation{1, 1, 10}, {2, 4, 40}, {3, 2, 9000}}) seen.Add(one);
  EXPECT_DOUBLE_EQ(seen.Predict(4, 3, 1), 30);
  EXPECT_DOUBLE_EQ(seen.Predict(3, 2, 1), 9000);
  for (uint32_t i = 0; i < kObservationsMax; ++i) seen.Add({10 + i, static_cast<float>(1 + i), 7});
  EXPECT_DOUBLE_EQ(seen.Predict(3, 2, 1), 7);
}

TEST(ObservationsTest, BoundsOnlyRaiseAndContradictionsPredictNothing) {
  Observations seen;
  seen.Add({.instance = 1, .value = 100, .at_least = true});
  EXPECT_DOUBLE_EQ(seen.Predict(2, 1, 5), 100);
  EXPECT_DOUBLE_EQ(seen.Predict(2, 1, 500), 500);
  seen.Add({.instance = 3, .value = 1});
  seen.Add({.instance = 4, .value = 1e6});
  EXPECT_DOUBLE_EQ(seen.Predict(2, 1, 5), 5);
}

TEST(PlanMemoryTest, ForgetsWhatRanLongestAgo) {
  PlanMemory memory(/*shapes_max=*/4);
  for (uint64_t i = 1; i <= 1000; ++i) {
    const ObservedRows rows[] = {{.key = i}};
    memory.Learn(0, rows, std::nullopt);
    memory.Learn(i, rows, std::nullopt);
  }
  EXPECT_EQ(memory.shape_count(), 4u);
  EXPECT_EQ(memory.RowsOf(997), nullptr);
  EXPECT_EQ(memory.RowsOf(998)->size(), 1u);
  EXPECT_EQ(memory.RowsOf(0)->size(), kLearnedResultsMax);
  EXPECT_EQ(memory.RowsOf(0)->Find(1000 - kLearnedResultsMax), nullptr);
}

TEST(PlanMemoryTest, KeepsABoundedNumberOfRestrictedMemories) {
  PlanMemories memories;
  const auto of_graph = [&memories](size_t graph) {
    const auth::GraphRights rights(
        {auth::Grant::Parse(StrCat("allow read graph g:", graph)).value()});
    return memories.For(&rights);
  };
  const auto first = of_graph(0);
  EXPECT_EQ(of_graph(0), first);
  for (size_t i = 1; i <= kRestrictedMemoriesMax; ++i) EXPECT_NE(of_graph(i), first);
  EXPECT_NE(of_graph(0), first);
}

}  // namespace
}  // namespace quadraft::sparql
