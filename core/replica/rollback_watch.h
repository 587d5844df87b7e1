// Notices that a peer's folder has gone back in time, as it does when a machine is restored from an
// image. Such a folder is intact, but its node has forgotten votes and acknowledgements.
//
//   if (watch.IsOutdated(from, batch)) ... drop the batch, and tell `from` ...
//
// A log's durable position only grows, also across restarts. Every batch carries the position at
// which its sender started and the position that the sender has reached since. If one life of a
// node started below a position that another life on the same disk had reached, the folder is an
// older copy.
//
// The positions are kept in memory, so only peers that have run all the while notice it. That is
// also what lets an operator set all nodes back together.
#ifndef QUADRAFT_CORE_REPLICA_ROLLBACK_WATCH_H_
#define QUADRAFT_CORE_REPLICA_ROLLBACK_WATCH_H_

#include <cstdint>
#include <map>

#include "core/base/ids.h"
#include "core/proto/raft.pb.h"

namespace quadraft::replica {

class RollbackWatch {
 public:
  // Returns true if the batch's life began below what another life has reached. That also holds for
  // a late batch of a life that has ended, so only the sender can tell whether it must stop.
  bool IsOutdated(NodeId from, const proto::RaftBatch& batch);

 private:
  struct Life {
    uint64_t disk = 0;
    uint64_t incarnation = 0;
    uint64_t reached = 0;
  };
  // The network bounds the number of peers.
  std::map<NodeId, Life> lives_;
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_ROLLBACK_WATCH_H_
