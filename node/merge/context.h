// A few steps that all classes of this room share. Use all of this room on the event loop only.
#ifndef QUADRAFT_NODE_MERGE_CONTEXT_H_
#define QUADRAFT_NODE_MERGE_CONTEXT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/feature/catalog.h"
#include "node/update/mergeable_graphs.h"

namespace quadraft::node::merging {

using GraphPtr = MergeableGraphs::Ptr;
using GraphRecord = proto::MergeableGraphRecord;

// This is the released name.
inline constexpr Duration kStepTimeout = kFeatureStepTimeout;

MergeableGraphs& GraphsOf(const FeatureContext& context);
inline Task<Status> FreshenGraphs(const FeatureContext& context) {
  return FreshenWithData(context, "mergeable graphs");
}
// Both return the graph, NotFound or DataLoss. The second brings the records up to date first.
StatusOr<GraphPtr> FindGraph(const FeatureContext& context, const MergeableName& name);
Task<StatusOr<GraphPtr>> FindFresh(const FeatureContext& context, MergeableName name);
// Returns that graph, or all graphs of the dataset for an empty IRI.
StatusOr<std::vector<GraphPtr>> ChosenGraphs(const FeatureContext& context,
                                             const MergeableName& name);
// Returns the name of the graph's dataset, or an empty one for `ds` and after a drop.
std::string DatasetNameOf(const FeatureContext& context, const MergeableGraph& graph);
// Returns a number that is not zero, and that a copy of this node's folder would not draw.
uint64_t DrawName(const FeatureContext& context);

// Returns an error with the HTTP status 409.
Status Conflict(std::string_view why);

// Runs `work` on a worker. It must own what it touches.
template <typename T>
Task<T> OnWorker(Env& env, std::function<T()> work) {
  const auto result = std::make_shared<std::optional<T>>();
  Closure run = [result, work = std::move(work)] { *result = work(); };
  co_await RunOffloaded(env.executor(), std::move(run));
  co_return std::move(**result);
}

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_CONTEXT_H_
