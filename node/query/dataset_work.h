// Runs a closure over a dataset on a worker, whether its shards are local or on other nodes.
//
//   DatasetWork<ContentTag> work = [graph](const DatasetView& content, const auto& limits) {
//     return TagOf(content, graph);
//   };
//   auto tag = co_await RunOverDataset(env, metrics, std::move(dataset), limits, std::move(work));
#ifndef QUADRAFT_NODE_QUERY_DATASET_WORK_H_
#define QUADRAFT_NODE_QUERY_DATASET_WORK_H_

#include <functional>
#include <memory>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/metrics.h"
#include "node/shard/content_tag.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::node {

// The dataset that it gets always has a view, restricted to its rights. With remote shards it runs
// several times and only the last result counts, so it must have no other effect. It must own what
// it touches, because a worker may outlive the coroutine that waits for it.
template <typename T>
using DatasetWork = std::function<StatusOr<T>(const DatasetView&, const sparql::QueryLimits&)>;

// Replaces the cluster's catalog of indexes in `limits` by that of the dataset of `rights`.
void UseIndexesOfDataset(const auth::Rights* rights, sparql::QueryLimits* limits);

// Returns the options for reading `dataset.shards` with `dataset.rights`. `metrics` may be null.
sparql::GatherOptions GatherOptionsOf(Env& env, Metrics* metrics, const DatasetView& dataset,
                                      sparql::QueryLimits limits);

// Returns Unavailable if a remote shard cannot be read (sparql::IsShardFailure).
template <typename T>
Task<StatusOr<T>> RunOverDataset(Env& env, Metrics* metrics, DatasetView dataset,
                                 sparql::QueryLimits limits, DatasetWork<T> work) {
  const auto result = std::make_shared<StatusOr<T>>();
  UseIndexesOfDataset(dataset.rights.get(), &limits);
  if (dataset.shards == nullptr) {
    Closure once = [result, dataset = std::move(dataset), limits = std::move(limits),
                    work = std::move(work)] { *result = work(dataset, limits); };
    co_await RunOffloaded(env.executor(), std::move(once));
    co_return std::move(*result);
  }
  sparql::Gatherer gatherer(GatherOptionsOf(env, metrics, dataset, std::move(limits)));
  dataset.shards = nullptr;
  sparql::Gatherer::Work each = [result, dataset = std::move(dataset),
                                 work = std::move(work)](const sparql::GatherRun& run) {
    DatasetView gathered = dataset;
    gathered.view = run.view;
    // The result of the last run may be large.
    *result = StatusOr<T>();
    *result = work(gathered, run.limits);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await gatherer.Evaluate(std::move(each)));
  co_return std::move(*result);
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_DATASET_WORK_H_
