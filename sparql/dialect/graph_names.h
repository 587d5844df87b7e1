// The graph names that have a special meaning in RDF4J, GraphDB and Fuseki.
//
//   rdf::Term graph = rdf::Term::Iri("urn:x-arq:DefaultGraph");
//   TranslateGraphName(Vendor::kFuseki, GraphUse::kInsert, &graph);   // It is the default graph.
#ifndef QUADRAFT_SPARQL_DIALECT_GRAPH_NAMES_H_
#define QUADRAFT_SPARQL_DIALECT_GRAPH_NAMES_H_

#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// The store whose paths a request came to. Nodes send these numbers to each other.
enum class Vendor : uint8_t { kNone = 0, kRdf4j = 1, kFuseki = 2 };

inline constexpr std::string_view kRdf4jNil = "http://rdf4j.org/schema/rdf4j#nil";
inline constexpr std::string_view kFusekiUnionGraph = "urn:x-arq:UnionGraph";

enum class GraphUse : uint8_t {
  kMatch,   // The graph of a pattern, which may be a merge of several.
  kRead,    // One graph is read as a whole.
  kDelete,  // Quads are removed from one graph.
  kInsert,  // Quads are added to one graph.
};

// Replaces a special name by the default graph or by MergedNamedGraphs(), and returns whether it
// did. Returns InvalidArgument or Unimplemented when the name cannot be used in this way.
StatusOr<bool> TranslateGraphName(Vendor vendor, GraphUse use, rdf::Term* graph);

// Does the same for FROM and FROM NAMED, or USING and USING NAMED. GraphDB's pseudo-graphs, which
// only switch inference off, are removed.
StatusOr<bool> TranslateDataset(Vendor vendor, Dataset* dataset);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DIALECT_GRAPH_NAMES_H_
