// Works out what a query needs of the solutions of its parts, so that no more leaves a shard.
#ifndef QUADRAFT_SPARQL_FRAGMENT_DEMAND_H_
#define QUADRAFT_SPARQL_FRAGMENT_DEMAND_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/fragment/algebra_builders.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

// What the rest of the query needs of a pattern's solutions.
struct Demand {
  VarSet variables;
  // It matters how often a solution comes.
  bool duplicates = true;
  // A few solutions are likely to be enough.
  bool stops_early = false;
};

Demand DemandOfAnswer(const Query& query);
// Adds what the node's own expressions read.
Demand WithExpressionsOf(const Pattern& pattern, Demand demand);
// Returns the demand on the children of a union, or on the only child of another operator.
Demand DemandBelow(const Pattern& pattern, Demand demand);
// Returns the variables that several operands of a join have.
VarSet SharedVariables(const std::vector<Pattern*>& operands);

// A LIMIT, with the DISTINCT and the ORDER BY below it, that each shard can apply to its own rows.
// The asking node must apply them again.
struct LimitedInput {
  Pattern* input = nullptr;
  // This may be null.
  const Pattern* order = nullptr;
  bool distinct = false;
  // This includes the offset.
  uint64_t rows = 0;
  Demand demand;
};

std::optional<LimitedInput> MatchLimit(const Partitioner& partitioner, Pattern* slice,
                                       Demand demand);
// Sorts by the keys of `order`, unless that is null.
OwnedPattern SortedLike(OwnedPattern pattern, const Pattern* order);

// The order in which remote rows arrive depends on the plan and on the replicas. So that the pages
// of a SELECT fit together, these functions make it sort by all its variables.
//
// If BreakTies returns true, it has left a part of that to SortByAllVariables, which the caller
// applies to the residual query. Until then, a short first page can leave most texts unread.
bool BreakTies(const Partitioner& partitioner, Query* query);
void SortByAllVariables(Query* query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_DEMAND_H_
