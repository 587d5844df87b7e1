// The part of Node that wires the keys of encryption at rest.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeKeys() {}

}  // namespace quadraft::node
