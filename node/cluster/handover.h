// Hands over the leadership before a node stops on purpose. Otherwise its last updates would have
// an unknown outcome, and the other nodes would wait until they notice that it is gone.
//
//   co_await HandOver(env, replicas, group, env.clock().Now() + seconds(2));
#ifndef QUADRAFT_NODE_CLUSTER_HANDOVER_H_
#define QUADRAFT_NODE_CLUSTER_HANDOVER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"

namespace quadraft::node {

// Returns once this node does not lead the group, when no member is left that could take over, or
// at `until`. It asks one member after the other, and gives each raft::Options::transfer_timeout.
// Meanwhile proposals are refused, and their callers retry them.
Task<void> HandOver(Env& env, replica::ReplicaHost& replicas, GroupId group, MonotonicTime until);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_HANDOVER_H_
