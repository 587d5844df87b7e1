// The characteristic sets of a state's graphs, kept for all of its views until the graph is another one.
//
//   cache->Find(graph, RowsByRun);                       // Null: there are none, or the graph has changed too much since.
//   cache->Put(graph, RowsByRun, sets);
//
// Runs never change, so how much a graph has changed is read off their numbers: sets hold while at least three quarters of the graph's rows lie
// in runs that were there when they were collected. Growth, deletions (a run merged without them) and a new state in the old one's place all count.
//
// Thread-safe: two workers that miss the same sets at once both collect them, and neither waits.
#ifndef QUADRAFT_STORE_INDEX_SET_CACHE_H_
#define QUADRAFT_STORE_INDEX_SET_CACHE_H_

#include <compare>
#include <memory>
#include <mutex>  // lint: allow determinism: Offload workers read the store, too
#include <vector>

#include "store/kv/keys.h"
#include "store/read/characteristic_sets.h"

namespace quadraft::store {

inline constexpr size_t kCachedSetGraphs = 16;  // Of at most some MiB each, most of some KiB.

// How many rows of a graph a run has; all recent runs together are one, of space and run 0.
struct RunRows {
  SpaceId space = 0;
  RunId run = 0;
  uint64_t rows = 0;
};

class SetCache {
 public:
  std::shared_ptr<const CharacteristicSets> Find(TermId graph, const std::vector<RunRows>& now) const;
  void Put(TermId graph, std::vector<RunRows> now, std::shared_ptr<const CharacteristicSets> sets);
  // Keeps the sets of at most so many graphs from now on, at least one.
  void SetLimit(size_t graphs_max);

 private:
  struct Known {
    TermId graph;
    std::vector<RunRows> runs;
    std::shared_ptr<const CharacteristicSets> sets;
  };
  mutable std::mutex mutex_;  // Guards what follows.
  std::vector<Known> known_;  // The oldest first.
  size_t graphs_max_ = kCachedSetGraphs;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_SET_CACHE_H_
