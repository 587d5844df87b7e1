// A black-box run of an elastic cluster, under the workloads of session_workload.h. The nodes are
// in three zones. Its stages are:
//
//   1. Three nodes serve the clients, without faults.
//   2. Three more nodes join and receive their share.
//   3. An operator moves, splits and merges random shards, for RunOptions::duration.
//   4. The faults end. The placer must come to rest, with sizes within two shards of each other.
//   5. Both nodes of a zone are killed, and the others must serve every shard.
//   6. The three founders are decommissioned.
//
// With RunOptions::upgrade_from, the nodes begin with that program. After stage 2, half of them are
// upgraded, stage 3 runs on both programs, the others are upgraded, and the upgrade is finalized.
//
// The faults of RunOptions::nemeses strike during stages 2, 3 and 6. If there are none, no client
// may see an error outside stage 5. In the end every node must have all acknowledged updates
// exactly once, and the histories must be strictly serializable.
#ifndef QUADRAFT_JEPSEN_REAL_ELASTIC_RUN_H_
#define QUADRAFT_JEPSEN_REAL_ELASTIC_RUN_H_

#include <ostream>

#include "core/base/status.h"
#include "jepsen/real/run.h"

namespace quadraft::jepsen {

// Prints a line about each stage. Returns DataLoss or DeadlineExceeded for a broken promise.
Status RunElastic(const RunOptions& options, std::ostream& out);

}  // namespace quadraft::jepsen

#endif  // QUADRAFT_JEPSEN_REAL_ELASTIC_RUN_H_
