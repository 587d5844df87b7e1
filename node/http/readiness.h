// What /readyz says: whether clients should be sent to this node now.
#ifndef QUADRAFT_NODE_HTTP_READINESS_H_
#define QUADRAFT_NODE_HTTP_READINESS_H_

#include <string_view>

#include "core/http/message.h"
#include "core/replica/replica_host.h"

namespace quadraft::node {

// 200 when the node can answer queries, of all shards, else 503; the body says a line for each condition. `storage`: the node's disk
// works. `leaving`: why clients should go elsewhere, whatever it could answer; empty: there is no reason.
http::Response Readiness(const replica::ReplicaHost& replicas, bool storage,
                         std::string_view leaving = {});

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_READINESS_H_
