// The names of internal graphs, in which the node keeps state that commits together with users'
// data (docs/adr/0036-internal-graphs.md).
//
// In write sets, locks, snapshots and the store, the name of an internal graph is a literal. RDF
// allows no literal there, so no client of any release can have written such a quad, and the quad
// alone says whether it is internal.
#ifndef QUADRAFT_CORE_RDF_INTERNAL_GRAPH_H_
#define QUADRAFT_CORE_RDF_INTERNAL_GRAPH_H_

#include <string>
#include <string_view>

#include "core/rdf/term.h"

namespace quadraft::rdf {

inline constexpr std::string_view kInternalPrefix = "urn:quadraft:internal:";

// Returns the graph term of the internal graph kInternalPrefix + `name`.
inline Term InternalGraph(std::string_view name) {
  return Term::Literal(std::string(kInternalPrefix).append(name));
}

inline bool IsInternalGraph(const Term& graph) {
  return graph.is_literal() && graph.value.starts_with(kInternalPrefix);
}

// Returns true for an IRI below kInternalPrefix. A graph with such a name is user data, but clients
// cannot insert into it once the upgrade is finalized.
inline bool IsReservedGraphName(const Term& graph) {
  return graph.is_iri() && graph.value.starts_with(kInternalPrefix);
}

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_INTERNAL_GRAPH_H_
