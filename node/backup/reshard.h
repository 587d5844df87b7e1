// A state of one shard becomes the folder of a node whose cluster has several: each quad goes where its subject belongs.
//
//   QR_CO_RETURN_IF_ERROR(co_await Distribute(env, {.id = NodeId{1}, .shards = 7}, state));    // The folder of `env` is empty.
#ifndef QUADRAFT_NODE_BACKUP_RESHARD_H_
#define QUADRAFT_NODE_BACKUP_RESHARD_H_

#include <cstdint>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/log_store.h"
#include "core/replica/state_machine.h"
#include "store/kv/kv_store.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

struct ReshardOptions {
  NodeId id{1};
  uint32_t shards = 1;
  store::KvOptions kv;
  std::string cluster;  // The new cluster's number (node/cluster/cluster_metadata.h).
};

// With sessions and records. The node is the only one of its cluster. FailedPrecondition: the folder
// is a node's already. Other errors are those of the disk.
Task<Status> Reshard(Env& env, ReshardOptions options, const store::GraphState& from);

// FailedPrecondition when the folder holds a log or a state, which a restore must never write into.
Status CheckFolderIsUnused(Disk& disk);
// The index behind which the log of a restored cluster begins. A session's number is the index of
// the entry that registered it, so this is at least the number of every restored session.
LogIndex RestoredLogStart(const store::GraphState& restored);
// Makes the group's only member that node, from the next entry on: an entry of its own.
Status BelongToOne(NodeId node, replica::StateMachine* machine);
// A state that is in no log yet, as the beginning of one; durable once the log is synced.
Status BeginLogBehind(GroupId group, replica::StateMachine* machine, replica::LogStore* log);
// The folder is this node's, which needs nobody's leave to take part.
Status WriteOwnIdentity(Env& env, NodeId node, std::string_view path);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_RESHARD_H_
