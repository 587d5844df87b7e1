#include "store/runs/block_times.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::store {

bool BlockTimes::EndsBy(size_t block, uint64_t timestamp) const {
  const std::lock_guard lock(mutex_);
  return block < newest_.size() && newest_[block] != kUnknown && newest_[block] <= timestamp;
}

void BlockTimes::Note(size_t block, std::span<const Row> rows) {
  uint64_t newest = 0;
  for (const Row& row : rows) newest = std::max(newest, row.at);
  if (QR_MUTANT("block-skipped-by-oldest")) newest = std::ranges::min(rows, {}, &Row::at).at;
  const std::lock_guard lock(mutex_);
  if (block >= newest_.size()) newest_.resize(block + 1, kUnknown);
  newest_[block] = newest;
}

}  // namespace quadraft::store
