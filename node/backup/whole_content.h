// Counts the quads of a stamped cluster as a backup does, which includes those of internal graphs.
#ifndef QUADRAFT_NODE_BACKUP_WHOLE_CONTENT_H_
#define QUADRAFT_NODE_BACKUP_WHOLE_CONTENT_H_

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "store/state/content_history.h"

namespace quadraft::node {

class RangeService;

// Asks a replica of each shard. `at` must be a timestamp that the oracle has given out. Returns
// Unavailable if a shard does not answer or has lost its versions of that timestamp.
Task<StatusOr<store::ContentSum>> WholeContentAt(RangeService& ranges, Timestamp at);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_WHOLE_CONTENT_H_
