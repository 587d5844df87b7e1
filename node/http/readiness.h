// The response of /readyz, which says whether clients should be sent to this node now.
#ifndef QUADRAFT_NODE_HTTP_READINESS_H_
#define QUADRAFT_NODE_HTTP_READINESS_H_

#include <string_view>

#include "core/http/message.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Returns 200 if the node can answer queries of all shards, and 503 otherwise. The body has a line
// for each condition. `storage` is true if the node's disk works. `leaving`, unless it is empty,
// says why clients should go elsewhere even if the node could answer.
http::Response Readiness(const replica::ReplicaHost& replicas, bool storage,
                         std::string_view leaving = {}, const Shards* shards = nullptr);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_READINESS_H_
