// What a feature declares to a node. node/features.cc lists the features of the product, and a test
// adds its own by NodeOptions::further_features.
#ifndef QUADRAFT_NODE_FEATURE_FEATURE_H_
#define QUADRAFT_NODE_FEATURE_FEATURE_H_

#include <span>
#include <vector>

#include "core/base/task.h"
#include "node/cluster/state_kinds.h"

namespace quadraft::node {

struct ApiPart;
struct FeatureContext;
struct RestoredDataset;

struct Feature {
  // Adds the feature's services to `context.services`. The kernel exists, but has not started.
  void (*install)(const FeatureContext& context);
  // Removes erased terms from the feature's state in a backup that is being restored, where no node
  // runs (term_holder.h). It must not depend on time or chance, and may be null.
  Task<Status> (*erase_from_restored)(RestoredDataset& dataset) = nullptr;
  // The records and internal graphs of a further feature. Those of the product are listed together,
  // in node/cluster/state_kinds.cc.
  std::span<const StateKind> state = {};
  // Returns the feature's paths with their description (node/api/path.h).
  ApiPart (*api)() = nullptr;
};

// Returns all features in the order of their installation. node/features.cc defines this.
std::vector<const Feature*> ProductFeaturesAnd(std::span<const Feature* const> further);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_FEATURE_H_
