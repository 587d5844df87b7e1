// How a node chooses the regime of a request, and finds its ontology (docs/inference.md).
#ifndef QUADRAFT_NODE_QUERY_INFERENCE_H_
#define QUADRAFT_NODE_QUERY_INFERENCE_H_

#include <memory>

#include "node/auth/access.h"
#include "node/cluster/live_settings.h"
#include "node/shard/content_tag.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

// Returns the regime of a request with these options in the dataset of `by`. It is simple or on
// demand. The text of the request may still override it, with ENTAILMENT or FROM onto:explicit.
sparql::Entailment RegimeOf(const sparql::RequestOptions& options, LiveSettings& settings,
                            Access& access, const PrincipalPtr& by);

// Returns `shared` with the version and the rights of `dataset`, which spare a query the reading of
// the ontology. The query must run over the stored data of `dataset` and nothing else.
std::shared_ptr<const sparql::OntologySource> OntologiesOf(
    std::shared_ptr<const sparql::OntologySource> shared, const DatasetView& dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_INFERENCE_H_
