// The part of Node that wires the change feed.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeFeeds() {}

}  // namespace quadraft::node
