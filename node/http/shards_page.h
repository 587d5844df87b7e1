// Shows the shards to operators at GET /shards, and finds the shard that holds a subject's quads.
#ifndef QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_
#define QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Returns JSON of this form:
//
//   [{"shard": 1, "group": 1, "buckets": [0, 2340], "epoch": 1, "leader": 2, "members": [1, 2, 3],
//     "quads": 17, "bytes": 9000, "lag": 0, "open_transactions": 0, "reads": 4, "writes": 2}, ...]
//
// It lists the shards that this node holds. "lag" is the number of entries that the slowest other
// member lacks, and only the leader reports it. `store_bytes` is ignored.
std::string ShardsJson(const Shards& shards, const replica::ReplicaHost& replicas,
                       uint64_t store_bytes = 0);

// Returns JSON like {"subject": "<http://a>", "bucket": 77, "shard": 1, "leader": 2}. `text` is an
// IRI, or a blank node written as _:label. Anything else is InvalidArgument.
StatusOr<std::string> ShardOfJson(const Shards& shards, std::string_view text);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SHARDS_PAGE_H_
