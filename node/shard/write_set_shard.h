// Finds the shards that a write set concerns, however many subjects it has.
#ifndef QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_
#define QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "core/txn/write_set.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Returns the position of the shard that has all subjects of the encoded write set. Returns nullopt
// if they lie in several shards, if there are none, or if the encoding is malformed. Any thread may
// call it.
std::optional<size_t> OnlyPositionOf(std::string_view write_set, const ShardMap& map);

// Adds the positions of the write set's shards that `positions` lacks. Returns false, perhaps after
// adding some, if they become more than `positions_max` or a term is malformed.
bool AddPositionsOf(const txn::WriteSetParts& parts, const ShardMap& map, size_t positions_max,
                    std::vector<size_t>* positions);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_WRITE_SET_SHARD_H_
