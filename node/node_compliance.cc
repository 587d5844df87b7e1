// The part of Node that wires limited grants, logins and audit reports.
#include "node/node.h"

namespace quadraft::node {

void Node::MakeCompliance() {}

}  // namespace quadraft::node
