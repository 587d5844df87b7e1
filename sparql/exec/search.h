// The operators of searches (sparql/search). The first joins each row of its child with the matches
// for that row's arguments. The second stands below a top-k sort, and drops the rows whose literals
// the companions show to be too far away.
#ifndef QUADRAFT_SPARQL_EXEC_SEARCH_H_
#define QUADRAFT_SPARQL_EXEC_SEARCH_H_

#include "sparql/exec/operator.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// The plan is of the kind kSearch.
OperatorPtr NewSearchOperator(ExecContext* context, const Plan& plan, OperatorPtr child);
OperatorPtr NewRankOperator(ExecContext* context, const Plan& plan, OperatorPtr child);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_SEARCH_H_
