// Counts the quads that an update changes before it is applied. A transaction needs the counts for
// its answer, and a dry run has nothing else.
#ifndef QUADRAFT_NODE_UPDATE_QUAD_COUNTS_H_
#define QUADRAFT_NODE_UPDATE_QUAD_COUNTS_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "node/update/update_evaluation.h"
#include "sparql/gather/shard_link.h"
#include "store/read/read_view.h"

namespace quadraft::node {

struct QuadCounts {
  // The quads that the view lacks and the update inserts.
  uint64_t inserted = 0;
  // The quads that the view has and the update deletes without inserting them.
  uint64_t deleted = 0;
  // The positions of the other quads, as core/txn/unchanged_quads.h describes.
  std::vector<uint32_t> unchanged = {};
};

// Counts as the state does when it applies the update (store/state/write_set_applier.h). It stops
// with an error when `limits` say so.
StatusOr<QuadCounts> CountChanges(const Evaluated& evaluated, const store::ReadView& view,
                                  const sparql::QueryLimits& limits);

// The same for a dataset with remote shards, each of which counts its own quads. It also returns
// the error of CheckClear if the update empties too much of any shard.
Task<StatusOr<QuadCounts>> CountChangesOnShards(std::shared_ptr<const Evaluated> evaluated,
                                                sparql::GatherOptions options);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_QUAD_COUNTS_H_
