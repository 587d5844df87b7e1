// Turns the built-in services for paths and graph algorithms into calls of procedures
// (sparql/algebra/procedure_call.h).
#ifndef QUADRAFT_SPARQL_PARSER_GRAPH_SERVICES_H_
#define QUADRAFT_SPARQL_PARSER_GRAPH_SERVICES_H_

#include <functional>
#include <memory>

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Returns true if the node itself answers SERVICE with this name.
bool IsGraphService(const VarOrTerm& name);

// Returns the call that `SERVICE name { body }` stands for, with an empty first child. It returns
// InvalidArgument if an option is unknown, missing or repeated.
StatusOr<std::unique_ptr<Pattern>> ReadGraphService(const rdf::Term& name,
                                                    std::unique_ptr<Pattern> body,
                                                    const std::function<Var()>& new_variable);

// Completes the calls in a whole query. Each gets the preceding patterns that bind its arguments as
// its first child, and its children are wrapped in the active graph.
Status BindProcedureArguments(std::unique_ptr<Pattern>* pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_GRAPH_SERVICES_H_
