// Turns the state of one shard into the folder of a node whose cluster has several shards. Each
// quad goes to the shard of its subject. The folder of `env` must be empty.
//
//   QR_CO_RETURN_IF_ERROR(co_await Reshard(env, {.id = NodeId{1}, .shards = 7}, state));
#ifndef QUADRAFT_NODE_BACKUP_RESHARD_H_
#define QUADRAFT_NODE_BACKUP_RESHARD_H_

#include <cstdint>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/log_store.h"
#include "core/replica/state_machine.h"
#include "node/cluster/state_kinds.h"
#include "store/kv/kv_store.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

struct ReshardOptions {
  NodeId id{1};
  uint32_t shards = 1;
  store::KvOptions kv;
  // The new cluster's id (node/cluster/cluster_metadata.h).
  std::string cluster;
  StateKinds kinds = {};
};

// Writes the folder, including all side tables. The node is the only member
// of its cluster. Returns FailedPrecondition if the folder belongs to a node already. Other errors
// come from the disk.
Task<Status> Reshard(Env& env, ReshardOptions options, const store::GraphState& from);

// Returns FailedPrecondition if the folder holds a log or a state, which a restore must never write
// into.
Status CheckFolderIsUnused(Disk& disk);
// Returns FailedPrecondition if the records of a backup name formats that this program lacks.
Status CheckBackupFormats(const txn::RecordTable& records);
// Does the same, and guards the folder against the programs that lack those formats.
Status GuardBackupFormats(Disk& disk, const txn::RecordTable& records);
// Does both, and lets the store of `state` write run tables if those formats have them.
Status UseFinalizedFormats(Disk& disk, const txn::RecordTable& records, store::GraphState* state);
// The index behind which the log of a restored cluster begins. A session's number is the index of
// the entry that registered it, so this is at least the number of every restored session.
LogIndex RestoredLogStart(const store::GraphState& restored);
// Makes `node` the only member of the group, by applying one entry of its own at the next index.
Status BelongToOne(NodeId node, replica::StateMachine* machine);
// Begins a log after a state that is not in any log yet. This is durable once the log is synced.
Status BeginLogBehind(GroupId group, replica::StateMachine* machine, replica::LogStore* log);
// Marks the folder as belonging to `node`, which then needs no other node's permission to take
// part.
Status WriteOwnIdentity(Env& env, NodeId node, std::string_view path);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_RESHARD_H_
