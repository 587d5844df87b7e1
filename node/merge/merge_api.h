// Mergeable graphs as a feature of the node.
#ifndef QUADRAFT_NODE_MERGE_MERGE_API_H_
#define QUADRAFT_NODE_MERGE_MERGE_API_H_

#include "node/feature/feature.h"

namespace quadraft::node {

extern const Feature kMergeFeature;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MERGE_MERGE_API_H_
