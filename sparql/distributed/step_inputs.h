// Says how the steps of a distributed join (join_plan.h) depend on each other.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STEP_INPUTS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STEP_INPUTS_H_

#include <vector>

#include "sparql/distributed/join_plan.h"

namespace quadraft::sparql {

// Returns the tables by which a step reads earlier ones.
std::vector<const PlannedTable*> InputsOf(const JoinStep& step);

// Returns true if only the next step reads the output of `step`, and may do so slice by slice.
bool CanStream(const JoinPlan& plan, size_t step);

// Returns true if the rows of `step` can stream up to an ASK or a LIMIT without ORDER BY.
bool MayStopEarly(const JoinPlan& plan, size_t step);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STEP_INPUTS_H_
