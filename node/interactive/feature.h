// Transactions over several requests as a feature of a node.
#ifndef QUADRAFT_NODE_INTERACTIVE_FEATURE_H_
#define QUADRAFT_NODE_INTERACTIVE_FEATURE_H_

#include "node/feature/feature.h"

namespace quadraft::node {

extern const Feature kInteractiveFeature;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_FEATURE_H_
