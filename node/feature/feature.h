// What a feature declares to a node. node/features.cc lists the features of the product, and a test
// adds its own by NodeOptions::further_features.
#ifndef QUADRAFT_NODE_FEATURE_FEATURE_H_
#define QUADRAFT_NODE_FEATURE_FEATURE_H_

namespace quadraft::node {

struct FeatureContext;

struct Feature {
  // Adds the feature's services to `context.services`. The kernel exists, but has not started.
  void (*install)(const FeatureContext& context);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_FEATURE_H_
