// The procedures behind LATERAL, Wikibase's label service and Blazegraph's named subqueries.
// They read quads only through their queries, so rights, datasets and remote shards apply to them.
#ifndef QUADRAFT_SPARQL_EXEC_EXTENSION_TASKS_H_
#define QUADRAFT_SPARQL_EXEC_EXTENSION_TASKS_H_

#include <memory>
#include <string>

#include "sparql/algebra/procedure_call.h"
#include "sparql/exec/procedure.h"

namespace quadraft::sparql {

// `call` and `host` must outlive the tasks. The first function chooses by the call's service.
std::unique_ptr<ProcedureTask> StartExtension(const ProcedureCall& call, ProcedureHost* host);
std::unique_ptr<ProcedureTask> StartLateral(const ProcedureCall& call, ProcedureHost* host);
std::unique_ptr<ProcedureTask> StartLabels(const ProcedureCall& call, ProcedureHost* host);

// Returns the rows as a table for VALUES. A query that reads it must have the rows' ids, so no id
// may be local, and the view must not be gathered. procedure_runner.cc defines this.
std::shared_ptr<const SolutionTable> TableOfRows(RowsPtr rows, std::string name);

// Appends the terms of the rows to VALUES. They stay charged to the query until it ends.
Status ListAsValues(const ChargedRows& rows, ExecContext& context, Pattern* values);

// Returns about how many bytes a term takes while a query has it in VALUES.
inline size_t BytesInValues(const rdf::Term& term) {
  return 2 * sizeof(term) + term.value.size() + term.datatype.size();
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_EXTENSION_TASKS_H_
