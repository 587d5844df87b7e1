// The part of Node that wires erasures and expiring graphs.
#include "node/node.h"

namespace quadraft::node {

void Node::MakePrivacy() {}

}  // namespace quadraft::node
