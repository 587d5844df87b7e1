// The rules outside the SPARQL standard by which one request is to be read, and the rewriting that
// makes the engine follow them.
//
//   QR_ASSIGN_OR_RETURN(Update update, ParseUpdate(text, options));
//   const Dialect rdf4j{.vendor = Vendor::kRdf4j, .union_default_graph = true};
//   QR_RETURN_IF_ERROR(ApplyDialect(rdf4j, &update).status());
//
// The rewriting depends on nothing but its arguments, so the node that receives an update and the
// leader that evaluates it get the same result.
#ifndef QUADRAFT_SPARQL_DIALECT_DIALECT_H_
#define QUADRAFT_SPARQL_DIALECT_DIALECT_H_

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"
#include "sparql/dialect/bindings.h"
#include "sparql/dialect/graph_names.h"
#include "sparql/dialect/result_window.h"

namespace quadraft::sparql {

struct Dialect {
  // Decides which graph names are special. With kRdf4j, a DELETE without GRAPH or WITH also removes
  // its triples from every graph.
  Vendor vendor = Vendor::kNone;
  // Patterns outside GRAPH match the merge of all graphs, unless the request has a dataset.
  bool union_default_graph = false;
  Bindings bindings;
  // An update must leave this as it is.
  ResultWindow window = {};
  // The WHERE of an update matches under this regime, which is simple or on demand. A query gets
  // its regime from ParseOptions instead, because its own text may override it.
  Entailment entailment = Entailment::kSimple;
};

// Both return the errors of bindings.h, graph_names.h and result_window.h, and leave the tree
// unusable then.
Status ApplyDialect(const Dialect& dialect, Query* query);
// Returns false when the update means the same in standard SPARQL.
StatusOr<bool> ApplyDialect(const Dialect& dialect, Update* update);

// Returns whether the operation's WHERE matches the store's default graph alone, so that a union
// default graph would give it other solutions.
bool MatchesOnlyDefaultGraph(const UpdateOperation& operation);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DIALECT_DIALECT_H_
