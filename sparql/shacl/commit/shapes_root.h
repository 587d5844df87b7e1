// The graph that holds the shapes which every commit must satisfy, under the name that RDF4J and
// GraphDB give it.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_SHAPES_ROOT_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_SHAPES_ROOT_H_

#include <algorithm>
#include <string_view>

#include "core/txn/write_set.h"

namespace quadraft::sparql::shacl {

inline constexpr std::string_view kShapesRoot = "http://rdf4j.org/schema/rdf4j#SHACLShapeGraph";

inline bool IsShapesRoot(const rdf::Term& graph) {
  return graph.is_iri() && graph.value == kShapesRoot;
}

inline bool InsertsIntoShapesRoot(const txn::WriteSet& writes) {
  return std::ranges::any_of(writes.inserts,
                             [](const rdf::Quad& quad) { return IsShapesRoot(quad.graph); });
}

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_SHAPES_ROOT_H_
