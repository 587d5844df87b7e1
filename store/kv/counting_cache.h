// LevelDB's cache of blocks, which does not say how useful it is, with a count of hits and misses.
// Internal to store/kv.
#ifndef QUADRAFT_STORE_KV_COUNTING_CACHE_H_
#define QUADRAFT_STORE_KV_COUNTING_CACHE_H_

#include <atomic>  // lint: allow determinism: Offload workers read the store, too
#include <cstddef>
#include <cstdint>
#include <memory>

#include "leveldb/cache.h"
#include "store/kv/cache_counts.h"

namespace quadraft::store {

struct CacheCounters {
  std::atomic<uint64_t> hits = 0, misses = 0;
  CacheCounts Now() const { return {.hits = hits, .misses = misses}; }
};

// `counters` outlives it.
std::unique_ptr<leveldb::Cache> NewCountingCache(size_t bytes, CacheCounters* counters);
// Counts the use of `cache`, which outlives the result.
std::unique_ptr<leveldb::Cache> NewCountingCache(leveldb::Cache& cache, CacheCounters* counters);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_COUNTING_CACHE_H_
