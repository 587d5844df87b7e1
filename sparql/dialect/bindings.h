// Values that a request gives to variables from outside its text, as RDF4J's `$name` parameters do.
//
//   QR_RETURN_IF_ERROR(BindVariables({{"s", rdf::Term::Iri("urn:a")}}, &query));
//
// The value replaces every variable of that name, also in filters, templates and subqueries, so
// the planner sees a constant. A SELECT that projects the variable returns the value. A name that
// the text does not use is ignored.
#ifndef QUADRAFT_SPARQL_DIALECT_BINDINGS_H_
#define QUADRAFT_SPARQL_DIALECT_BINDINGS_H_

#include <cstddef>
#include <map>
#include <string>

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Maps a variable's name, without '?', to a term. A blank node stands for the stored node with that
// label, also in a template.
using Bindings = std::map<std::string, rdf::Term>;

// Returns whether the term is a blank node, or a triple term with one inside.
bool HoldsBlankNode(const rdf::Term& term);

// The most bytes that all copies of the values may take in one request.
inline constexpr size_t kSubstitutedBytesMax = size_t{64} << 20;
// The most MINUS operators that may have a bound variable on both sides. Each deepens the tree.
inline constexpr size_t kBoundMinusMax = 64;
// The most bound blank nodes that the templates of one request may use. Each deepens the tree.
inline constexpr size_t kBoundBlankNodesMax = 256;

// Both return InvalidArgument when the text assigns a bound variable with AS or exceeds a limit
// above, and Unimplemented when it uses one inside SERVICE.
Status BindVariables(const Bindings& bindings, Query* query);
Status BindVariables(const Bindings& bindings, Update* update);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DIALECT_BINDINGS_H_
