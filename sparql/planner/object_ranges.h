// Decides whether the scan below a filter uses a value index, and for which range of its objects
// (docs/adr/0032-value-indexes.md). The cost model and the executor both ask here.
#ifndef QUADRAFT_SPARQL_PLANNER_OBJECT_RANGES_H_
#define QUADRAFT_SPARQL_PLANNER_OBJECT_RANGES_H_

#include <optional>
#include <vector>

#include "sparql/planner/plan.h"
#include "store/read/term_range.h"

namespace quadraft::sparql {

struct ObjectOrderChoice {
  // This is null if no index pays.
  const store::TermOrder* order = nullptr;
  // This is the estimated share of its rows that the scan then yields.
  double share = 1;
};

// Returns the order in which the conditions leave the fewest rows of `input`, which may be any
// plan. With `eager`, every index pays (FastPaths).
ObjectOrderChoice ChooseObjectOrder(const Plan& input, const std::vector<PlannedFilter>& conditions,
                                    bool eager = false);

// Returns the intersection of a filter's ranges in the chosen order, if there is one.
std::optional<store::TermRange> ObjectRangeBelow(const Plan& filter, bool eager);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_OBJECT_RANGES_H_
