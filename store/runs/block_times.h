// Remembers the newest timestamp of each block of a stored run, in the order SPOG, so that a reader
// of changes can pass over the old blocks. The times have no stored format. The writer of a run
// notes them, and after a restart the first such reader does. Any thread may use this class.
#ifndef QUADRAFT_STORE_RUNS_BLOCK_TIMES_H_
#define QUADRAFT_STORE_RUNS_BLOCK_TIMES_H_

#include <cstddef>
#include <cstdint>
#include <mutex>  // lint: allow determinism: Offload workers read the store, too
#include <span>
#include <vector>

#include "store/runs/row.h"

namespace quadraft::store {

class BlockTimes {
 public:
  // Returns true if the block is known to have no row above `timestamp`.
  bool EndsBy(size_t block, uint64_t timestamp) const;
  // `rows` are all rows of the block.
  void Note(size_t block, std::span<const Row> rows);

 private:
  static constexpr uint64_t kUnknown = UINT64_MAX;

  mutable std::mutex mutex_;
  std::vector<uint64_t> newest_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_BLOCK_TIMES_H_
