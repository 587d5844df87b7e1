// Tells the filters that compare bare ids from those that read terms or probe a pattern. The first
// kind costs about as much as the scan and stays there. The join search places the second by cost.
#ifndef QUADRAFT_SPARQL_PLANNER_FILTER_COSTS_H_
#define QUADRAFT_SPARQL_PLANNER_FILTER_COSTS_H_

#include <cstddef>
#include <vector>

#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// This is the cost of planning and running the pattern of an EXISTS for one row.
inline constexpr double kProbeCost = 4000;
// An EXISTS in an expression probes so many distinct rows before it considers evaluating its
// pattern once for all rows (sparql/exec/exists.h).
inline constexpr size_t kExistsProbesBeforeSemiJoin = 64;

// Returns true if the filter needs the text of a term, or has an EXISTS.
bool IsCostly(const PlannedFilter& filter);

// Returns the cost of the probes that the conditions make for the rows of `input`.
double ProbesCost(const Plan& input, const std::vector<PlannedFilter>& conditions);

// Returns the cost of the filter operators that test `condition` below the root of `plan`.
double FilterCostBelow(const Plan& plan, const Expression& condition);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_FILTER_COSTS_H_
