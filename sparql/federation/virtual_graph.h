// Answers the patterns of a query that address a graph which is not stored, such as a node's system
// graph. As with SERVICE, their solutions take their place as VALUES, so the rest of the query runs
// as always. GRAPH with a variable, and the merge of all graphs, do not include such a graph.
#ifndef QUADRAFT_SPARQL_FEDERATION_VIRTUAL_GRAPH_H_
#define QUADRAFT_SPARQL_FEDERATION_VIRTUAL_GRAPH_H_

#include <memory>
#include <vector>

#include "sparql/engine.h"

namespace quadraft::sparql {

// Returns true if GRAPH or FROM names the graph.
bool NamesGraph(const Pattern* pattern, const Dataset& dataset, std::string_view iri);

// Returns a view whose default graph has the triples of `quads`.
StatusOr<std::shared_ptr<const store::ReadView>> ViewOfTriples(const std::vector<rdf::Quad>& quads);

// `view` is a result of ViewOfTriples. Returns true if the query then needs no stored quad, and
// must run over `view`. Returns InvalidArgument if FROM merges the graph with another.
StatusOr<bool> AnswerVirtualGraph(std::string_view iri,
                                  const std::shared_ptr<const store::ReadView>& view,
                                  const QueryLimits& limits, Query* query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FEDERATION_VIRTUAL_GRAPH_H_
