// The part of Node that wires reads of the past.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeHistory() {}

}  // namespace quadraft::node
