// Adds the costs of query shapes up by predicate, and finds where a key index would pay.
#ifndef QUADRAFT_SPARQL_WORKLOAD_PREDICATE_COSTS_H_
#define QUADRAFT_SPARQL_WORKLOAD_PREDICATE_COSTS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sparql/workload/shape_survey.h"

namespace quadraft::sparql {

struct PredicateCost {
  std::string iri;
  // A shape counts in full for each of its predicates.
  ShapeCounts counts = {};
  // These are the shapes whose only constant is an object of this predicate, and that return all
  // of their matches.
  ShapeCounts lookups = {};
};

// Covers the listed shapes. The predicate with the most time comes first.
std::vector<PredicateCost> CostsByPredicate(const ShapeReport& report);

// `total` has the counts of all queries, and `cover_nodes` is the least number of nodes that
// together hold all shards.
bool KeyIndexWouldPay(const PredicateCost& cost, const ShapeCounts& total, size_t cover_nodes);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_PREDICATE_COSTS_H_
