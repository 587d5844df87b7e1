// The table behind SharedCache. It evicts the least recently used value, as LevelDB's cache does.
//
// A hit in LevelDB's cache takes its lock twice, and relinks the entry and its neighbours in two
// lists. In a large cache each of these misses the processor's caches, and threads take the lines
// from each other. Here a hit only writes a stamp into the slot that it has just read, and the
// order is restored when a value has to be evicted.
//
// It is thread-safe. An evicted value lives on while a reader holds it.
#ifndef QUADRAFT_STORE_KV_STAMPED_CACHE_H_
#define QUADRAFT_STORE_KV_STAMPED_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>

namespace leveldb {
class Cache;
}  // namespace leveldb

namespace quadraft::store {

// A key is an owner and a number. LevelDB's own keys have this form too.
using StampedKey = std::pair<uint64_t, uint64_t>;

// This is the size of the cache's own record of a value, with the allocations around it.
inline constexpr size_t kStampedEntryBytes = 192;

// The upper bits of an owner are a tag, which may select a part of the cache with its own size.
inline constexpr int kUntaggedOwnerBits = 40;
inline constexpr uint64_t kUntaggedOwnerMask = (uint64_t{1} << kUntaggedOwnerBits) - 1;
inline constexpr size_t kCachePartsMax = 32;

// A tag that does not fit is left out.
inline uint64_t TaggedOwner(uint64_t owner, uint64_t tag) {
  return tag >> (64 - kUntaggedOwnerBits) == 0 ? tag << kUntaggedOwnerBits | owner : owner;
}

// A cache of zero bytes keeps nothing.
std::unique_ptr<leveldb::Cache> NewStampedCache(size_t bytes);

// These take a result of NewStampedCache, and need none of LevelDB's handles.
// FindStamped returns null if the key has no value.
std::shared_ptr<const void> FindStamped(leveldb::Cache& cache, StampedKey key);
// Implements SharedCache::FindAll.
void FindAllStamped(leveldb::Cache& cache, std::span<const StampedKey> keys,
                    std::span<std::shared_ptr<const void>> values);
void PutStamped(leveldb::Cache& cache, StampedKey key, std::shared_ptr<const void> value,
                size_t bytes);
void EraseStamped(leveldb::Cache& cache, StampedKey key);
// Implements SharedCache::SetAside for the first kCachePartsMax tags. Only one thread may call it.
void DivideStamped(leveldb::Cache& cache, const std::map<uint64_t, uint64_t>& bytes_by_tag);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_STAMPED_CACHE_H_
