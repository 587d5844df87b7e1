// The response of /readyz, which says whether clients should be sent to this node now.
#ifndef QUADRAFT_NODE_HTTP_READINESS_H_
#define QUADRAFT_NODE_HTTP_READINESS_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/http/message.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Follows whether the replicas in which an elastic node votes have caught up since its start.
//
// A rolling restart stops the next node once this one is ready, so these replicas must be able to
// form a majority by then. A range of buckets that has been found caught up, or on other nodes, is
// not looked at again. Moves, splits and merges therefore cannot make a ready node unready.
class StartupProgress {
 public:
  // Returns the shards for which the node still waits. It leaves out those without a live majority,
  // which cannot catch up. The node's replica of the system group must have caught up.
  std::vector<ShardId> AwaitedShards(const replica::ReplicaHost& replicas, const Shards& shards);

 private:
  // The ranges are ascending and disjoint.
  std::vector<BucketRange> awaited_ = {{0, kShardBucketCount}};
};

// Returns 200 if the node can answer queries of all shards, and 503 otherwise. The body has a line
// for each condition. `storage` is true if the node's disk works. `leaving`, unless it is empty,
// says why clients should go elsewhere even if the node could answer. Without `progress`, an
// elastic node is judged as if this were the first call since its start.
http::Response Readiness(const replica::ReplicaHost& replicas, bool storage,
                         std::string_view leaving = {}, const Shards* shards = nullptr,
                         StartupProgress* progress = nullptr);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_READINESS_H_
