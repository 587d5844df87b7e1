// Deletes a triple from each graph that holds it, as a DELETE without GRAPH does in RDF4J.
#ifndef QUADRAFT_SPARQL_UPDATE_EVERY_GRAPH_H_
#define QUADRAFT_SPARQL_UPDATE_EVERY_GRAPH_H_

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "sparql/update/net_writes.h"
#include "sparql/update/read_patterns.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

// Adds the deletion of an instantiated template to `writes`. When the graph of `quad` is
// EveryGraph(), it looks the triple's graphs up in `view` and records that lookup in `reads`, so
// that a concurrent insert of the triple into another graph conflicts with the update.
Status DeleteInstance(rdf::Quad quad, const store::ReadView& view, ReadPatterns* reads,
                      NetWrites* writes);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_EVERY_GRAPH_H_
