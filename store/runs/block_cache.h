// Blocks of stored runs that were read lately, parsed, one cache for all views of a store: look-ups, those of an index join one after
// the other and those of many queries, mostly fall into few blocks.
//
//   QR_ASSIGN_OR_RETURN(std::shared_ptr<const LoadedBlock> read, cache->Read(run, snapshot, permutation, number));
//   read->block.LowerBound(prefix);
//
// Thread-safe.
#ifndef QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_
#define QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_

#include <atomic>  // lint: allow determinism: Offload workers read the store, too
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "store/runs/block.h"
#include "store/runs/block_table.h"
#include "store/runs/column_block.h"
#include "store/runs/read_ahead.h"
#include "store/runs/run.h"

namespace quadraft::store {

inline constexpr size_t kCachedBlocks = 4096;

struct LoadedBlock {
  std::string bytes;  // The block as it is stored.
  Block block;        // Reads `rows`.
  std::weak_ptr<const StoredRun> run;
  std::vector<Row> rows;

  // Returns Block::Changes. The planner asks the same blocks for every query, so it is counted once.
  size_t Changes(size_t column) const;
  // Each is zero, or one more than that result.
  mutable std::array<uint16_t, kKeyColumns> known_changes{};
};

// DataLoss: missing or malformed.
StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlock(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                       size_t number);

// Does the same past LevelDB's cache, for a reader that needs the block once. `ahead` may be null.
StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlockOnce(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                           size_t number, ReadAhead* ahead);

// What one cursor keeps from block to block while it reads on without a seek.
struct LongRead {
  ReadAhead ahead;
  // ScanAdmission has given this answer for the stretch of the last miss.
  size_t stretch = SIZE_MAX;
  bool admitted = true;
};

// Says how a scan reads the columns of one block.
struct ColumnRead {
  uint64_t at = 0;
  // The result has at least so many columns (ColumnBlock::depth).
  size_t depth = kKeyColumns;
  // It is null for the first blocks after a seek, which are always cached.
  LongRead* long_read = nullptr;
};

class BlockCache {
 public:
  // Uses a cache of its own.
  explicit BlockCache(size_t blocks_max = kCachedBlocks)
      : cache_(std::make_shared<SharedCache>(blocks_max * kBlockRowsMax * sizeof(Row))) {}
  // Keeps the blocks in the cache of their store (KvStore::cache).
  explicit BlockCache(std::shared_ptr<SharedCache> cache) : cache_(std::move(cache)) {}

  StatusOr<std::shared_ptr<const LoadedBlock>> Read(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                    size_t number);
  // Returns the quads that a block toggles up to the timestamp `at`. Of a share's block it returns
  // only those of the share's buckets.
  StatusOr<std::shared_ptr<const ColumnBlock>> ReadColumns(const StoredRun& run,
                                                           const KvSnapshot& snapshot,
                                                           Permutation permutation, size_t number,
                                                           uint64_t at) {
    return ReadColumns(run, snapshot, permutation, number, ColumnRead{.at = at});
  }
  StatusOr<std::shared_ptr<const ColumnBlock>> ReadColumns(const StoredRun& run,
                                                           const KvSnapshot& snapshot,
                                                           Permutation permutation, size_t number,
                                                           const ColumnRead& read);

  // A value index (store/index/value_index.h) lies in the same cache, with its run as the owner.
  SharedCache& shared() const { return *cache_; }
  // Returns the key of the index that begins at the block `number`. `order` is a TermOrder's number.
  static uint64_t KeyOfValueIndex(const StoredRun& run, Permutation permutation, size_t number, uint8_t order);

  CacheCounts counts() const { return {.hits = hits_, .misses = misses_}; }

 private:
  const std::shared_ptr<SharedCache> cache_;
  std::atomic<uint64_t> hits_ = 0, misses_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_
