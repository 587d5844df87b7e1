// Blocks of stored runs that were read lately, parsed, one cache for all views of a store: look-ups, those of an index join one after
// the other and those of many queries, mostly fall into few blocks.
//
//   QR_ASSIGN_OR_RETURN(std::shared_ptr<const LoadedBlock> read, cache->Read(run, snapshot, permutation, number));
//   read->block.LowerBound(prefix);
//
// Thread-safe.
#ifndef QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_
#define QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_

#include <memory>
#include <string>

#include "core/base/status.h"
#include "store/runs/block.h"
#include "store/runs/block_table.h"
#include "store/runs/run.h"

namespace quadraft::store {

inline constexpr size_t kCachedBlocks = 4096;  // Of some 10 KiB each.

struct LoadedBlock {
  std::string bytes;
  Block block;  // Reads `bytes`.
  // While it is known here no other run has the run's address.
  std::weak_ptr<const StoredRun> run;
};

// DataLoss: missing or malformed.
StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlock(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                       size_t number);

class BlockCache {
 public:
  explicit BlockCache(size_t blocks_max = kCachedBlocks) : blocks_(blocks_max) {}

  StatusOr<std::shared_ptr<const LoadedBlock>> Read(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                    size_t number);
  CacheCounts counts() const { return blocks_.counts(); }

 private:
  struct Key {
    const StoredRun* run = nullptr;
    Permutation permutation{};
    size_t number = 0;
    bool operator==(const Key&) const = default;
  };
  BlockTable<Key, LoadedBlock> blocks_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_BLOCK_CACHE_H_
