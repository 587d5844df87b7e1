// What queries, and the WHERE parts of updates, may take of a node.
#ifndef QUADRAFT_NODE_QUERY_QUERY_RESOURCES_H_
#define QUADRAFT_NODE_QUERY_QUERY_RESOURCES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "core/env/env.h"
#include "core/trace/tracer.h"
#include "node/auth/access.h"
#include "node/base/metrics.h"
#include "node/cluster/live_settings.h"
#include "sparql/gather/fragment_cache.h"
#include "sparql/engine.h"

namespace quadraft::sparql {
class EstimateCache;
struct GatherOptions;
class PlanMemories;
}  // namespace quadraft::sparql

namespace quadraft::node {

struct QueryResources {
  std::shared_ptr<sparql::MemoryPool> memory;  // Of all together,
  std::shared_ptr<sparql::SpillSpace> spill;   // and on disk.
  LiveSettings* rules = nullptr;                  // What one may have of both.
  Access* access = nullptr;                    // Who may read and write what,
  class RequestSigner* signer = nullptr;          // and who says so to other nodes.
  trace::Tracer* tracer = nullptr;             // Null: nothing is traced.
  std::function<Status()> check_room;          // Asked before data are added (node/shard/disk_space.h); null: there is room.
  Metrics* metrics = nullptr;                  // Counts what updates gather; may be null.
  // NodeOptions describes these two.
  std::shared_ptr<HelperThreads> helpers;
  bool eager_fast_paths = false;
  // What shards have answered to this node's fragments. It may be null.
  std::shared_ptr<sparql::FragmentCache> fragment_cache;
  // Returns how many fragments of other nodes hold memory or a worker here. It may be null.
  std::function<size_t()> served_fragments;
  // What the planner has learned from this node's queries. It may be null.
  std::shared_ptr<sparql::PlanMemories> plan_memories;
  // This is the result of OperatorObserverOf, or null.
  std::shared_ptr<const sparql::OperatorObserver> observe_operators;
  // The cluster's search indexes as this node knows them now, or null if there is none.
  std::shared_ptr<const search::IndexCatalog> indexes;
  // This is QueryLimits::has_older_nodes.
  bool has_older_nodes = true;
  // This has the node's cache of ontologies, and no version. It may be null.
  std::shared_ptr<const sparql::OntologySource> ontologies;
  // What shards have recently estimated for this node's plans. It may be null.
  std::shared_ptr<sparql::EstimateCache> estimates;

  // For one that begins now.
  sparql::QueryLimits Limits(Env& env, MonotonicTime deadline) const;
  // Applies the settings for fragments to a query over remote shards.
  void ConfigureFragments(sparql::GatherOptions* options) const;
  // Returns the memory for a query over the stored data of `dataset`, or null if it must not learn.
  std::shared_ptr<sparql::PlanMemory> PlanMemoryFor(const sparql::Query& query, const DatasetView& dataset) const;
  // Sets the random seed of a query or an update, and the choice of fast paths that follows from it.
  void Seed(uint64_t random_seed, sparql::QueryLimits* limits) const {
    limits->random_seed = random_seed;
    limits->fast_paths.eager = eager_fast_paths && random_seed % 2 == 1;
  }
};

// Returns an observer that adds the times of operators to the histograms of `metrics`.
std::shared_ptr<const sparql::OperatorObserver> OperatorObserverOf(const Metrics& metrics);

// Takes off what the roles of whoever asks do not allow, from now on.
void Narrow(const auth::Limits& by, const Clock& clock, sparql::QueryLimits* limits);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_QUERY_RESOURCES_H_
