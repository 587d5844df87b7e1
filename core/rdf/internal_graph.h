// The names of internal graphs, in which the node keeps state that commits together with users'
// data (docs/adr/0036-internal-graphs.md).
//
// In write sets, locks, snapshots and the store, the name of an internal graph is a literal. RDF
// allows no literal there, so no client of any release can have written such a quad, and the quad
// alone says whether it is internal.
//
// Internal graphs whose names are equal up to an '@' form a family, whose name ends with that '@'.
// A pattern or a lock that names a family covers all of its members. The dots of a mergeable graph
// are one family (docs/adr/0045-mergeable-graphs.md).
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

inline constexpr char kFamilyMemberMark = '@';

// Returns the name of an internal graph's family, or the whole name if the graph belongs to none.
constexpr std::string_view FamilyOfInternalName(std::string_view name) {
  const size_t mark = name.find(kFamilyMemberMark);
  return mark == std::string_view::npos ? name : name.substr(0, mark + 1);
}

inline bool IsGraphFamily(const Term& name) {
  return IsInternalGraph(name) && name.value.ends_with(kFamilyMemberMark);
}

inline bool IsInFamily(const Term& graph, const Term& family) {
  return IsGraphFamily(family) && graph.is_literal() && graph.value.starts_with(family.value);
}

// The names of mergeable graphs are the IRIs below this prefix. They hold users' data.
inline constexpr std::string_view kMergeablePrefix = "urn:quadraft:merge:";

inline bool IsMergeableGraph(const Term& graph) {
  return graph.is_iri() && graph.value.starts_with(kMergeablePrefix);
}

// Returns true for an IRI below kInternalPrefix. A graph with such a name is user data, but clients
// cannot insert into it once the upgrade is finalized.
inline bool IsReservedGraphName(const Term& graph) {
  return graph.is_iri() && graph.value.starts_with(kInternalPrefix);
}

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_INTERNAL_GRAPH_H_
