#include "store/kv/stamped_cache.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <mutex>  // lint: allow determinism: Offload workers read the store, too
#include <queue>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "leveldb/cache.h"

namespace quadraft::store {
namespace {

using StampedValue = std::shared_ptr<const void>;

constexpr int kStripeBits = 4;
constexpr size_t kLineBytes = 64, kPrefetchedLines = 5;
// An eviction holds the lock, so it passes over at most so many entries that were used since they
// were queued. It then takes the next one, even if that is not the least recently used.
constexpr size_t kRequeuedEntriesMax = 1024;

// Holds the keys with some of the hashes, under a lock of its own.
class alignas(kLineBytes) CacheStripe {
 public:
  StampedValue Find(StampedKey key) {
    const std::lock_guard lock(mutex_);
    slots_.prefetch(key);
    const auto found = slots_.find(key);
    if (found == slots_.end() || found->second.value == nullptr) return nullptr;
    // The value's first lines arrive while the processor waits for its reference count.
    const auto* const bytes = static_cast<const char*>(found->second.value.get());
    for (size_t i = 0; i < kPrefetchedLines; ++i) __builtin_prefetch(bytes + i * kLineBytes);
    found->second.stamp = ++clock_;
    return found->second.value;
  }

  // The new value stays even if it alone exceeds `bytes_max`.
  void Put(StampedKey key, StampedValue value, size_t bytes, size_t bytes_max) {
    const std::lock_guard lock(mutex_);
    if (const auto old = slots_.find(key); old != slots_.end())
      bytes_ -= std::exchange(old->second.bytes, 0);
    bytes_ += bytes;
    while (bytes_ > bytes_max && !queue_.empty()) EvictOne();
    if (slots_.insert_or_assign(key, Slot{std::move(value), ++clock_, bytes}).second)
      queue_.emplace(clock_, key);
  }

  // The empty slot stays until it is evicted, because the queue has its key.
  void Erase(StampedKey key) {
    const std::lock_guard lock(mutex_);
    const auto found = slots_.find(key);
    if (found == slots_.end()) return;
    Slot& slot = found->second;
    const size_t kept = std::min(slot.bytes, kStampedEntryBytes);
    bytes_ -= std::exchange(slot.bytes, kept) - kept;
    slot.value = nullptr;
  }

  void Clear() {
    const std::lock_guard lock(mutex_);
    while (!queue_.empty()) EvictOne();
  }

  size_t bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
  }

 private:
  struct Slot {
    StampedValue value;
    uint64_t stamp = 0;
    size_t bytes = 0;
  };
  using Queued = std::pair<uint64_t, StampedKey>;

  void EvictOne() {
    for (size_t requeued = 0;; ++requeued) {
      const auto [stamp, key] = queue_.top();
      queue_.pop();
      const auto found = slots_.find(key);
      if (found->second.stamp == stamp || requeued == kRequeuedEntriesMax) {
        bytes_ -= found->second.bytes;
        slots_.erase(found);
        return;
      }
      queue_.emplace(found->second.stamp, key);
    }
  }

  mutable std::mutex mutex_;
  uint64_t clock_ = 0;
  size_t bytes_ = 0;
  // The map is never iterated.
  absl::flat_hash_map<StampedKey, Slot> slots_;
  // The queue has each slot's key once, with the slot's stamp or an older one.
  std::priority_queue<Queued, std::vector<Queued>, std::greater<>> queue_;
};

class StampedCache final : public leveldb::Cache {
 public:
  explicit StampedCache(size_t bytes)
      : stripe_bytes_((bytes + (size_t{1} << kStripeBits) - 1) >> kStripeBits) {}

  CacheStripe& StripeOf(StampedKey key) {
    constexpr uint64_t kFactor = 0x9e3779b97f4a7c15u;
    return stripes_[(key.first * kFactor + key.second) * kFactor >> (64 - kStripeBits)];
  }
  void Put(StampedKey key, StampedValue value, size_t bytes) {
    if (stripe_bytes_ > 0) StripeOf(key).Put(key, std::move(value), bytes, stripe_bytes_);
  }

  Handle* Insert(const leveldb::Slice& key, void* value, size_t charge,
                 void (*deleter)(const leveldb::Slice& key, void* value)) override {
    StampedValue shared(value, [name = key.ToString(), deleter](void* it) { deleter(name, it); });
    Put(KeyOf(key), shared, charge);
    return new Held{{}, std::move(shared)};
  }
  Handle* Lookup(const leveldb::Slice& key) override {
    StampedValue value = FindStamped(*this, KeyOf(key));
    return value == nullptr ? nullptr : new Held{{}, std::move(value)};
  }
  void Release(Handle* handle) override { delete static_cast<Held*>(handle); }
  void* Value(Handle* handle) override {
    return const_cast<void*>(static_cast<Held*>(handle)->value.get());
  }
  void Erase(const leveldb::Slice& key) override { EraseStamped(*this, KeyOf(key)); }
  uint64_t NewId() override { return ++last_id_; }
  void Prune() override {
    for (CacheStripe& stripe : stripes_) stripe.Clear();
  }
  size_t TotalCharge() const override {
    size_t bytes = 0;
    for (const CacheStripe& stripe : stripes_) bytes += stripe.bytes();
    return bytes;
  }

 private:
  struct Held : Handle {
    StampedValue value;
  };

  static StampedKey KeyOf(const leveldb::Slice& key) {
    if (key.size() == 2 * sizeof(uint64_t))
      return {LoadFixed<uint64_t>(key.data()), LoadFixed<uint64_t>(key.data() + sizeof(uint64_t))};
    const Hash128 hash = Fingerprint(std::string_view(key.data(), key.size()));
    return {hash.high, hash.low};
  }

  const size_t stripe_bytes_;
  std::atomic<uint64_t> last_id_ = 0;
  std::array<CacheStripe, size_t{1} << kStripeBits> stripes_;
};

}  // namespace

std::unique_ptr<leveldb::Cache> NewStampedCache(size_t bytes) {
  return std::make_unique<StampedCache>(bytes);
}

StampedValue FindStamped(leveldb::Cache& cache, StampedKey key) {
  return static_cast<StampedCache&>(cache).StripeOf(key).Find(key);
}

void PutStamped(leveldb::Cache& cache, StampedKey key, StampedValue value, size_t bytes) {
  static_cast<StampedCache&>(cache).Put(key, std::move(value), bytes + kStampedEntryBytes);
}

void EraseStamped(leveldb::Cache& cache, StampedKey key) {
  static_cast<StampedCache&>(cache).StripeOf(key).Erase(key);
}

}  // namespace quadraft::store
