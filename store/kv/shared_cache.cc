#include "store/kv/shared_cache.h"

#include <utility>

#include "leveldb/cache.h"
#include "store/kv/stamped_cache.h"

namespace quadraft::store {

SharedCache::SharedCache(size_t bytes) : cache_(NewStampedCache(bytes)), scans_(bytes) {}
SharedCache::~SharedCache() = default;

uint64_t SharedCache::NewOwner() { return cache_->NewId(); }

uint64_t SharedCache::NewOwner(GroupId group) { return TaggedOwner(NewOwner(), group.value()); }

uint64_t SharedCache::WithoutGroup(uint64_t owner) { return owner & kUntaggedOwnerMask; }

void SharedCache::SetAside(const std::map<GroupId, uint64_t>& bytes) {
  std::map<uint64_t, uint64_t> by_tag;
  for (const auto& [group, size] : bytes) by_tag[group.value()] = size;
  DivideStamped(*cache_, by_tag);
}

std::shared_ptr<const void> SharedCache::FindAny(uint64_t owner, uint64_t number) {
  return FindStamped(*cache_, {owner, number});
}

void SharedCache::FindAll(std::span<const StampedKey> keys,
                          std::span<std::shared_ptr<const void>> values) {
  FindAllStamped(*cache_, keys, values);
}

void SharedCache::Put(uint64_t owner, uint64_t number, std::shared_ptr<const void> value,
                      size_t bytes) {
  PutStamped(*cache_, {owner, number}, std::move(value), bytes);
}

void SharedCache::Erase(uint64_t owner, uint64_t number) { EraseStamped(*cache_, {owner, number}); }

}  // namespace quadraft::store
