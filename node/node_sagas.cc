// The part of Node that wires sagas and triggers.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeSagas() {}

}  // namespace quadraft::node
