#include "sparql/workload/predicate_costs.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

ShapeReport::Row RowOf(const std::string& where, ShapeCounts counts) {
  const Query query = ParseQuery("PREFIX : <urn:> SELECT * { " + where + " }", {}).value();
  return {.counts = counts, .shape = DescribeShape(query)};
}

TEST(PredicateCosts, ShapeCountsOnceForEachOfItsPredicates) {
  const std::vector<PredicateCost> costs = CostsByPredicate(
      {.rows = {RowOf("?s :knows ?o . ?o :knows/:name ?n", {.time_us = 5, .moved_bytes = 100}),
                RowOf("?s :name ?n ; ?p ?o", {.time_us = 7, .moved_bytes = 10})}});
  ASSERT_EQ(costs.size(), 2u);
  EXPECT_EQ(costs[0].iri, "urn:name");
  EXPECT_EQ(costs[0].counts, (ShapeCounts{.time_us = 12, .moved_bytes = 110}));
  EXPECT_EQ(costs[1].iri, "urn:knows");
  EXPECT_EQ(costs[1].counts, (ShapeCounts{.time_us = 5, .moved_bytes = 100}));
}

TEST(PredicateCosts, LookUpHasItsObjectAsTheOnlyConstant) {
  const auto looked_up = [](const std::string& where) {
    std::string iris;
    for (const PredicateCost& cost : CostsByPredicate({.rows = {RowOf(where, {.calls = 1})}}))
      iris += cost.lookups.calls > 0 ? cost.iri : "";
    return iris;
  };
  EXPECT_EQ(looked_up("?s :id 'x' ; :name ?n ; a :Person"), "urn:id");
  EXPECT_EQ(looked_up("?s :id 'x' ; :active true"), "");
  EXPECT_EQ(looked_up(":a :id 'x'"), "");
  EXPECT_EQ(looked_up("?s :id+ 'x'"), "");
  EXPECT_EQ(looked_up("?s :id ?k"), "");
  EXPECT_EQ(looked_up("VALUES ?k { 'x' 'y' } ?s :id ?k ; :name ?n"), "urn:id");
  EXPECT_EQ(looked_up("VALUES ?s { :a } ?s :id 'x'"), "");
  EXPECT_EQ(looked_up("VALUES (?other ?n) { (1 2) } ?s :id 'x' ; :name ?n"), "");
}

TEST(PredicateCosts, QueryThatHidesItsNumberOfMatchesIsNoLookUp) {
  for (const std::string text :
       {"ASK { ?s :id 1 }", "SELECT (COUNT(*) AS ?n) { ?s :id 1 }",
        "SELECT ?s { ?s :id 1 } LIMIT 1", "SELECT DISTINCT ?n { ?s :id 1 ; :name ?n }"}) {
    const QueryShape shape = DescribeShape(ParseQuery("PREFIX : <urn:> " + text, {}).value());
    const auto costs = CostsByPredicate({.rows = {{.counts = {.calls = 1}, .shape = shape}}});
    EXPECT_EQ(costs.at(0).lookups.calls, 0u) << shape.text;
  }
}

TEST(PredicateCosts, IndexPaysForFrequentSelectiveLookUpsOverManyNodes) {
  const auto pays = [](ShapeCounts lookups, size_t cover_nodes) {
    return KeyIndexWouldPay({.lookups = lookups}, {.time_us = 1000}, cover_nodes);
  };
  EXPECT_TRUE(pays({.calls = 100, .time_us = 50, .rows = 100}, 3));
  EXPECT_FALSE(pays({.calls = 100, .time_us = 50, .rows = 100}, 2));
  EXPECT_FALSE(pays({.calls = 99, .time_us = 50, .rows = 99}, 3));
  EXPECT_FALSE(pays({.calls = 100, .time_us = 49, .rows = 100}, 3));
  EXPECT_FALSE(pays({.calls = 100, .time_us = 50, .rows = 1000}, 3));
}

TEST(PredicateCosts, NoIndexIsAdvisedForRedactedIri) {
  const auto pays = [](const std::string& predicate) {
    const ShapeCounts counts{.calls = 100, .time_us = 50, .rows = 100};
    const auto costs = CostsByPredicate({.rows = {RowOf("?s " + predicate + " 'x'", counts)}});
    return KeyIndexWouldPay(costs.at(0), counts, 3);
  };
  EXPECT_TRUE(pays("<http://e/get>"));
  EXPECT_FALSE(pays("<http://e/get?id>"));
  EXPECT_FALSE(pays("<http://ada@e/get>"));
}

}  // namespace
}  // namespace quadraft::sparql
