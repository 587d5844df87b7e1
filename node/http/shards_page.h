// The shards as operators see them: GET /shards, and where the quads of a subject are.
#ifndef QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_
#define QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// [{"shard": 1, "group": 1, "buckets": [0, 2340], "epoch": 1, "leader": 2, "members": [1, 2, 3], "quads": 17, "bytes": 9000, "lag": 0,
// "open_transactions": 0}, ...]. `store_bytes` of all together: each has its part by its quads. "lag": entries that the slowest other member
// lacks; at the leader only.
std::string ShardsJson(const Shards& shards, const replica::ReplicaHost& replicas,
                       uint64_t store_bytes);

// {"subject": "<http://a>", "bucket": 77, "shard": 1, "leader": 2}. `text`: an IRI, or a blank node as _:label. InvalidArgument.
StatusOr<std::string> ShardOfJson(const Shards& shards, std::string_view text);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_
