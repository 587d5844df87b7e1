// Finds the shards that queries name together so often that they should lie on the same nodes. It
// is internal to core/placement.
#ifndef QUADRAFT_CORE_PLACEMENT_JOINED_SHARDS_H_
#define QUADRAFT_CORE_PLACEMENT_JOINED_SHARDS_H_

#include <vector>

#include "core/placement/layout.h"

namespace quadraft::placement {

// Returns the position of each shard's partner, or Layout::kNone. Two shards are partners if at
// least Policy::joined_load queries per second name both, and if those are 60 % of the joins
// of each. A shard therefore has one partner at most, and noise cannot make it change partners.
std::vector<size_t> PairJoinedShards(const Layout& layout, const Observations& observations,
                                     const Policy& policy);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_JOINED_SHARDS_H_
