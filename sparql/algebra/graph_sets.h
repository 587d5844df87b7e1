// Two terms that stand for several graphs where the algebra expects the name of one. Only
// sparql/dialect creates them. Both contain spaces, so no parser produces them and no store holds
// them.
#ifndef QUADRAFT_SPARQL_ALGEBRA_GRAPH_SETS_H_
#define QUADRAFT_SPARQL_ALGEBRA_GRAPH_SETS_H_

#include <string_view>

#include "core/rdf/term.h"

namespace quadraft::sparql {

inline constexpr std::string_view kEveryGraphName = "every graph";
inline constexpr std::string_view kNamedGraphsName = "all named graphs";

// As the graph of a DELETE template, it removes the triple from each graph that holds it.
inline rdf::Term EveryGraph() { return rdf::Term::Iri(kEveryGraphName); }
inline bool IsEveryGraph(const rdf::Term& graph) {
  return graph.is_iri() && graph.value == kEveryGraphName;
}

// In GRAPH, it is the merge of the dataset's named graphs. In FROM, it is all named graphs of the
// store.
inline rdf::Term MergedNamedGraphs() { return rdf::Term::Iri(kNamedGraphsName); }
inline bool IsMergedNamedGraphs(const rdf::Term& graph) {
  return graph.is_iri() && graph.value == kNamedGraphsName;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_GRAPH_SETS_H_
