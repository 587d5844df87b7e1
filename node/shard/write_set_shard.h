// Finds out whether a write set concerns only one shard, however many subjects it has.
#ifndef QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_
#define QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_

#include <cstddef>
#include <optional>
#include <string_view>

#include "node/shard/shards.h"

namespace quadraft::node {

// Returns the position of the shard that has all subjects of the encoded write set. Returns nullopt
// if they lie in several shards, if there are none, or if the encoding is malformed. Any thread may
// call it.
std::optional<size_t> OnlyPositionOf(std::string_view write_set, const ShardMap& map);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_
