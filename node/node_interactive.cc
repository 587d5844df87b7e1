// The part of Node that wires transactions over several requests.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeInteractive() {}

}  // namespace quadraft::node
