// Lists the named graphs of a view, for patterns over their merge (sparql/algebra/graph_sets.h).
#ifndef QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_
#define QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_

#include <vector>

#include "core/base/status.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// Returns the ids in ascending order, with one index seek for each graph. Their memory counts
// against the query's limit, and its deadline applies.
StatusOr<std::vector<TermId>> ListNamedGraphs(ExecContext* context);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_
