// What RemoteShards knows of one reading. Only its own sources include this.
#ifndef QUADRAFT_NODE_TXN_REMOTE_READ_STATE_H_
#define QUADRAFT_NODE_TXN_REMOTE_READ_STATE_H_

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/shard/content_tag.h"
#include "node/txn/remote_shards.h"

namespace quadraft::node {

struct RemoteShards::RemoteRead {
  // The replicas keep nothing for a reading whose number is zero.
  uint64_t number = 0;
  Timestamp at;
  // The node required no logins when the reading began.
  bool under_open_access = false;
  // The encoded subjects that the reader looks at, by shard. A shard without any is read whole.
  std::map<ShardId, std::vector<std::string>> subjects;
  // The node that has answered last for each shard.
  std::map<ShardId, NodeId> served_by;
  // The few nodes that were chosen to serve all shards (cover_with_nodes.h). It may be empty.
  std::map<ShardId, NodeId> cover;
  // The shards as they were at Begin. These are empty for a reading without a number.
  std::optional<ShardMap> map;
  // The first shard of each part, and its position in `map`.
  std::vector<ShardRef> refs;
  std::vector<size_t> positions;
  // The attempts that have failed in each shard's last request.
  std::map<ShardId, uint64_t> retries;
  // This is set while the source exists, if there is one. Open requests end once it has expired.
  std::optional<std::weak_ptr<const void>> source;
  bool has_older_replica = false;
  ReadOptions options;
  // The nodes that have failed as sites, and the number of the last distributed join.
  std::set<NodeId> failed_sites;
  uint64_t joins = 0;

  // Returns the node to ask first about a shard, if the reading has one already.
  std::optional<NodeId> NodeFor(ShardId shard) const {
    for (const auto* const nodes : {&served_by, &cover}) {
      if (const auto found = nodes->find(shard); found != nodes->end()) return found->second;
    }
    return std::nullopt;
  }
  bool abandoned() const { return source && source->expired(); }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_REMOTE_READ_STATE_H_
