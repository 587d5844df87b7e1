// Writes the answer of a query straight from the units of its only fragment. A unit is dropped once
// it is written, so the answer may be larger than memory and spill space.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_FRAGMENT_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_FRAGMENT_H_

#include <memory>

#include "sparql/distributed/gathered_query.h"
#include "sparql/fragment/protocol.h"
#include "sparql/fragment/stages.h"

namespace quadraft::sparql {

// Takes the pattern out of a stage of `query`, and returns its fragment without keys.
Fragment TakeFragment(const Query& query, const GatherOptions& options, Stage* stage);

// Returns true if the residual query applies nothing but OFFSET and LIMIT to the rows of `root`.
bool StreamsFromFragment(const Query& residual, const Stage& root);

// With `explains`, the query records the work of each shard, and uses no cache.
StatusOr<std::shared_ptr<GatheredQuery>> StartStreamedFragment(Query residual, Stage root,
                                                               std::shared_ptr<Gatherer> gatherer,
                                                               ResultFormat format,
                                                               bool explains = false);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_FRAGMENT_H_
