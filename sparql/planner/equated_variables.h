// Turns `FILTER (?a = ?b)` into an ordinary join on one variable, which can merge and seek. A join
// by value must hash both sides whole. The two agree if one of the variables is never a literal or
// a triple term, because any other term is equal only to itself.
#ifndef QUADRAFT_SPARQL_PLANNER_EQUATED_VARIABLES_H_
#define QUADRAFT_SPARQL_PLANNER_EQUATED_VARIABLES_H_

#include <vector>

#include "sparql/planner/filter_shapes.h"

namespace quadraft::sparql {

// Replaces one variable of each such filter by the other in *items, and takes the filter. It adds
// the replaced variables to *bound, and the caller binds them in that order above the joins.
Status MergeEquatedVariables(const store::ReadView& view, std::vector<PendingFilter>* filters,
                             std::vector<JoinItem>* items, std::vector<PinnedVar>* bound);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_EQUATED_VARIABLES_H_
