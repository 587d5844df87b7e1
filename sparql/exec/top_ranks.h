// Stands below an ORDER BY with LIMIT, and drops rows that cannot be among the first. It computes
// the first key by column, and reduces it to a rank of one word: an integer, the instant of a time
// or a date, or the first bytes of a string. Times and dates come from their summaries
// (functions/literal_summary.h), so only the few rows that remain have their texts read.
//
// Rows without a rank pass, and all rows keep their order.
#ifndef QUADRAFT_SPARQL_EXEC_TOP_RANKS_H_
#define QUADRAFT_SPARQL_EXEC_TOP_RANKS_H_

#include <memory>

#include "sparql/exec/operator.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// `sort` is of the kind kOrderBy.
bool GainsFromRanks(const Plan& sort, const FastPaths& fast);

// GainsFromRanks is true for the sort, and `key` is its first key, bound to the input's columns.
OperatorPtr WithoutLateRanks(ExecContext* context, const Plan& sort,
                             std::unique_ptr<BoundExpression> key, OperatorPtr input);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_TOP_RANKS_H_
