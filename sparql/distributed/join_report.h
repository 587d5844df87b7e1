// Makes the lines of a distributed join in a query's plan.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_REPORT_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_REPORT_H_

#include <string>
#include <vector>

#include "sparql/distributed/join_plan.h"

namespace quadraft::sparql {

// `number` counts from zero.
ReportedOperator ReportOfStep(const JoinStep& step, size_t number,
                              const std::vector<std::string>& variables);
// Adds a line for each site to that of a step, and their totals to both the step and the join.
void ReportSites(const std::vector<Exchange::Unit>& sites, size_t step, ReportedOperator* join);
void MarkAsEstimated(ReportedOperator* report);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_REPORT_H_
