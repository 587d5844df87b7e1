// A node that ends on purpose leads no more when it goes: the updates of its last moments would
// else have an unknown outcome, and the others would wait until they miss it.
//
//   co_await HandOver(env, replicas, group, env.clock().Now() + seconds(2));
#ifndef QUADRAFT_NODE_CLUSTER_HANDOVER_H_
#define QUADRAFT_NODE_CLUSTER_HANDOVER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"

namespace quadraft::node {

// Ends once this node does not lead the group, when nobody is left who could take over, or at
// `until`. One member after the other is asked: each has raft::Options::transfer_timeout. Meanwhile
// proposals are refused, which their callers try again.
Task<void> HandOver(Env& env, replica::ReplicaHost& replicas, GroupId group, MonotonicTime until);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_HANDOVER_H_
