// Chooses one replica of each shard, so that a read has to ask few nodes. A small read pays mainly
// for its messages, and one question serves all shards of a node.
#ifndef QUADRAFT_NODE_TXN_COVER_WITH_NODES_H_
#define QUADRAFT_NODE_TXN_COVER_WITH_NODES_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/ids.h"

namespace quadraft::node {

// Each list has the nodes that can serve one shard, in the order of preference, and may be empty.
// This moves the chosen node to the front.
//
// It repeatedly takes the node with the most shards that are left, divided by 1 + `backlog`. Among
// equal nodes it takes one that is the first choice of all those shards. Otherwise `asker` decides,
// so that different askers use different replicas while each keeps to its own.
void CoverWithNodes(NodeId asker, absl::FunctionRef<size_t(NodeId)> backlog,
                    std::vector<std::vector<NodeId>>* candidates);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_COVER_WITH_NODES_H_
