// Sums up the measured times of a plan by the classes of its operators, for a node's metrics.
#ifndef QUADRAFT_SPARQL_EXEC_OPERATOR_TIMES_H_
#define QUADRAFT_SPARQL_EXEC_OPERATOR_TIMES_H_

#include "sparql/engine.h"
#include "sparql/exec/explain.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// Calls `observe` once for each class that occurs in the plan, with the time that its operators
// have spent apart from their children. The times of parallel threads add up.
void ReportOperatorTimes(const Plan& plan, const PlanMeasures& measures,
                         const OperatorObserver& observe);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_OPERATOR_TIMES_H_
