// Chooses one replica of each shard, so that the nodes get equal shares of a distributed join.
#ifndef QUADRAFT_NODE_TXN_SPREAD_OVER_NODES_H_
#define QUADRAFT_NODE_TXN_SPREAD_OVER_NODES_H_

#include <vector>

#include "core/base/ids.h"

namespace quadraft::node {

// Each list has the nodes that can serve one shard, in the order of preference, and may be empty.
// This moves the chosen node to the front. No other choice gives the busiest node fewer shards.
void SpreadOverNodes(std::vector<std::vector<NodeId>>* candidates);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SPREAD_OVER_NODES_H_
