// Offers the token with which the first admin is made (logins.h), for as long as there is no admin.
#ifndef QUADRAFT_NODE_AUTH_FIRST_ADMIN_H_
#define QUADRAFT_NODE_AUTH_FIRST_ADMIN_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/auth/access.h"
#include "node/auth/logins.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// The task ends once the cluster has an admin. The arguments must outlive it.
Task<void> AwaitFirstAdmin(Env& env, const replica::ReplicaHost& replicas, Shard& system,
                           Access& access, Logins& logins);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_FIRST_ADMIN_H_
