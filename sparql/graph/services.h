// The built-in services for paths and graph algorithms (docs/graphs.md).
#ifndef QUADRAFT_SPARQL_GRAPH_SERVICES_H_
#define QUADRAFT_SPARQL_GRAPH_SERVICES_H_

#include <memory>

#include "sparql/algebra/procedure_call.h"
#include "sparql/exec/procedure.h"

namespace quadraft::sparql::graph {

// `call` and `host` must outlive the tasks.
std::unique_ptr<ProcedureTask> StartSearch(const ProcedureCall& call, ProcedureHost* host);
std::unique_ptr<ProcedureTask> StartAlgorithm(const ProcedureCall& call, ProcedureHost* host);

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_SERVICES_H_
