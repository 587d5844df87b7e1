// Joins a UNION branch by branch. A union has no order, so joining it whole needs a hash table that
// grows with the data. Its branches often have the order of the other side, and then merge joins
// need no memory, and run in morsels and shard by shard.
#ifndef QUADRAFT_SPARQL_PLANNER_UNION_JOINS_H_
#define QUADRAFT_SPARQL_PLANNER_UNION_JOINS_H_

#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// Returns the inner join of the two plans as a union of merge joins. Returns null unless one is a
// union, and the other is cheap to read again in an order that all branches offer. `eager` is that
// of FastPaths.
PlanPtr MergeWithBranches(const PlanPtr& left, const PlanPtr& right, bool eager);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_UNION_JOINS_H_
