#include "store/index/set_cache.h"

#include <algorithm>
#include <utility>

namespace quadraft::store {
namespace {

// Whether most rows of `now` were there `then`.
bool Hold(const std::vector<RunRows>& then, const std::vector<RunRows>& now) {
  uint64_t all = 0, old = 0;
  for (const RunRows& run : now) {
    all += run.rows;
    const auto same = std::find_if(then.begin(), then.end(), [&](const RunRows& one) { return one.space == run.space && one.run == run.run; });
    if (same != then.end()) old += std::min(run.rows, same->rows);
  }
  return 4 * old >= 3 * all;
}

}  // namespace

std::shared_ptr<const CharacteristicSets> SetCache::Find(TermId graph, const std::vector<RunRows>& now) const {
  std::lock_guard lock(mutex_);
  const auto known = std::find_if(known_.begin(), known_.end(), [&](const Known& one) { return one.graph == graph; });
  return known != known_.end() && Hold(known->runs, now) ? known->sets : nullptr;
}

void SetCache::Put(TermId graph, std::vector<RunRows> now, std::shared_ptr<const CharacteristicSets> sets) {
  std::lock_guard lock(mutex_);
  std::erase_if(known_, [&](const Known& one) { return one.graph == graph; });
  if (known_.size() == graphs_max_) known_.erase(known_.begin());
  known_.push_back({graph, std::move(now), std::move(sets)});
}

void SetCache::SetLimit(size_t graphs_max) {
  std::lock_guard lock(mutex_);
  graphs_max_ = std::max<size_t>(graphs_max, 1);
  while (known_.size() > graphs_max_) known_.erase(known_.begin());
}

}  // namespace quadraft::store
