// Prepares a query under inference on demand whose shards lie partly on other nodes.
//
// One round asks the shards for their versions, which usually lead to the cached ontology. The
// query is then rewritten for the stored triples if that is possible, so that it has fragments like
// any other. Otherwise its runs gather quads for an inferred view.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_INFERENCE_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_INFERENCE_H_

#include <memory>
#include <vector>

#include "core/base/task.h"
#include "sparql/exec/explain.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::sparql {

struct RemoteInference {
  // The runs of the query use this instead of QueryLimits::ontologies.
  std::shared_ptr<const OntologySource> ontologies;
  // These are the lines of the plan for the costliest axioms of a rewritten query.
  std::vector<ReportedOperator> axioms;
};

// If it rewrites *query, that has the simple regime afterwards.
Task<StatusOr<std::shared_ptr<const RemoteInference>>> PrepareInference(
    std::shared_ptr<Query> query, std::shared_ptr<Gatherer> gatherer, bool explains);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_INFERENCE_H_
