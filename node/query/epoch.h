// Tells apart the histories that a cluster's timestamps and quads may belong to.
#ifndef QUADRAFT_NODE_QUERY_EPOCH_H_
#define QUADRAFT_NODE_QUERY_EPOCH_H_

#include <cstdint>

#include "core/txn/records.h"

namespace quadraft::node {

// Returns a hash of the cluster's id, its last recovery and its last restore, which is never zero.
// A timestamp means nothing in another epoch. The result can change while a caller waits for a
// timestamp, so a new cursor needs the same epoch before and after that wait.
uint64_t EpochOf(const txn::RecordTable& records);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_EPOCH_H_
