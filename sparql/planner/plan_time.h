// Turns the cost of a plan into a time, for a query whose shape has not been timed yet.
#ifndef QUADRAFT_SPARQL_PLANNER_PLAN_TIME_H_
#define QUADRAFT_SPARQL_PLANNER_PLAN_TIME_H_

#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// A prediction ends at some decades, so that a Duration holds it.
inline constexpr double kPredictedNanosecondsMax = 1e18;

// `first_row_only` says that the consumer stops after one row.
double ModelledNanoseconds(const Plan& plan, bool first_row_only);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLAN_TIME_H_
