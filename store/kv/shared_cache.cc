#include "store/kv/shared_cache.h"

#include <utility>

#include "leveldb/cache.h"

namespace quadraft::store {
namespace {

using CachedValue = std::shared_ptr<const void>;

// The cache's own record of a value, and the allocations around it.
constexpr size_t kCacheEntryBytes = 192;

// LevelDB's own keys have this form too, with an owner from the same counter.
struct CacheKey {
  uint64_t owner, number;
  leveldb::Slice slice() const { return {reinterpret_cast<const char*>(this), sizeof(*this)}; }
};

void DeleteCachedValue(const leveldb::Slice&, void* value) {
  delete static_cast<CachedValue*>(value);
}

}  // namespace

SharedCache::SharedCache(size_t bytes) : cache_(leveldb::NewLRUCache(bytes)), scans_(bytes) {}
SharedCache::~SharedCache() = default;

uint64_t SharedCache::NewOwner() { return cache_->NewId(); }

std::shared_ptr<const void> SharedCache::FindAny(uint64_t owner, uint64_t number) {
  const CacheKey key{owner, number};
  leveldb::Cache::Handle* const handle = cache_->Lookup(key.slice());
  if (handle == nullptr) return nullptr;
  CachedValue value = *static_cast<CachedValue*>(cache_->Value(handle));
  cache_->Release(handle);
  return value;
}

void SharedCache::Put(uint64_t owner, uint64_t number, std::shared_ptr<const void> value,
                      size_t bytes) {
  const CacheKey key{owner, number};
  cache_->Release(cache_->Insert(key.slice(), new CachedValue(std::move(value)),
                                 bytes + kCacheEntryBytes, &DeleteCachedValue));
}

void SharedCache::Erase(uint64_t owner, uint64_t number) {
  const CacheKey key{owner, number};
  cache_->Erase(key.slice());
}

}  // namespace quadraft::store
