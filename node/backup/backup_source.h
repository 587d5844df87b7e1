// The snapshot chunks of one backup, read from this node's state or gathered from other nodes.
#ifndef QUADRAFT_NODE_BACKUP_BACKUP_SOURCE_H_
#define QUADRAFT_NODE_BACKUP_BACKUP_SOURCE_H_

#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/executor.h"
#include "core/replica/state_machine.h"
#include "core/txn/records.h"
#include "core/txn/session_table.h"
#include "node/txn/cross_shard_snapshots.h"
#include "store/state/side_tables.h"

namespace quadraft::node {

// Use it on the event loop, for one call at a time. Workers do the reading and the encoding.
class BackupSource {
 public:
  // Reads a state of this node.
  static std::unique_ptr<BackupSource> Of(Executor& executor,
                                          std::shared_ptr<replica::SnapshotReader> reader);
  // Reads all shards at the timestamp of `snapshot`, with memory that does not grow with them. The
  // last chunks fail with DataLoss if the quads differ from the snapshot's exact digest.
  static std::unique_ptr<BackupSource> Of(Executor& executor, const ReadSnapshot& snapshot,
                                          store::SideTables tables);
  // Does the same for a cluster without keyed tables.
  static std::unique_ptr<BackupSource> Of(Executor& executor, const ReadSnapshot& snapshot,
                                          txn::SessionTable sessions, txn::RecordTable records);

  virtual ~BackupSource() = default;

  virtual LogIndex index() const = 0;
  virtual RaftTerm term() const = 0;
  // Estimates the share that was read, from 0 to 1.
  virtual double share_read() const = 0;
  // Returns the next chunk, of about `bytes` where it has the choice, or "" after the last one.
  virtual Task<StatusOr<std::string>> NextChunk(size_t bytes) = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_BACKUP_SOURCE_H_
