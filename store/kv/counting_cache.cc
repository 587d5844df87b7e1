#include "store/kv/counting_cache.h"

namespace quadraft::store {
namespace {

class CountingCache : public leveldb::Cache {
 public:
  CountingCache(size_t bytes, CacheCounters* counters)
      : owned_(leveldb::NewLRUCache(bytes)), cache_(owned_.get()), counters_(*counters) {}
  CountingCache(leveldb::Cache& cache, CacheCounters* counters)
      : cache_(&cache), counters_(*counters) {}

  Handle* Lookup(const leveldb::Slice& key) override {
    Handle* const found = cache_->Lookup(key);
    (found != nullptr ? counters_.hits : counters_.misses).fetch_add(1, std::memory_order_relaxed);
    return found;
  }

  Handle* Insert(const leveldb::Slice& key, void* value, size_t charge,
                 void (*deleter)(const leveldb::Slice& key, void* value)) override {
    return cache_->Insert(key, value, charge, deleter);
  }
  void Release(Handle* handle) override { cache_->Release(handle); }
  void* Value(Handle* handle) override { return cache_->Value(handle); }
  void Erase(const leveldb::Slice& key) override { cache_->Erase(key); }
  uint64_t NewId() override { return cache_->NewId(); }
  void Prune() override { cache_->Prune(); }
  size_t TotalCharge() const override { return cache_->TotalCharge(); }

 private:
  const std::unique_ptr<leveldb::Cache> owned_;
  leveldb::Cache* const cache_;
  CacheCounters& counters_;
};

}  // namespace

std::unique_ptr<leveldb::Cache> NewCountingCache(size_t bytes, CacheCounters* counters) {
  return std::make_unique<CountingCache>(bytes, counters);
}

std::unique_ptr<leveldb::Cache> NewCountingCache(leveldb::Cache& cache, CacheCounters* counters) {
  return std::make_unique<CountingCache>(cache, counters);
}

}  // namespace quadraft::store
