// Completes an ontology with the axioms that follow from the facts of one active graph, as they do
// through a subproperty of rdfs:subClassOf or an alias of a class.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_GRAPH_ONTOLOGY_H_
#define QUADRAFT_SPARQL_ENTAILMENT_GRAPH_ONTOLOGY_H_

#include <memory>

#include "sparql/entailment/ontology_cache.h"
#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

// `ontology` comes from FindOntology with the same `source`. Seeking all aliases of its classes and
// properties may read much of the graph, so that is done only with `seeks_aliases`, or after one of
// them has been met.
StatusOr<std::shared_ptr<const Ontology>> CompleteOntology(std::shared_ptr<const Ontology> ontology,
                                                           const GraphMerge& graphs,
                                                           bool seeks_aliases,
                                                           const OntologySource* source,
                                                           StoredTriples* triples);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_GRAPH_ONTOLOGY_H_
