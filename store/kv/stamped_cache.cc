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
// A stripe finds at most so many keys at once. Fewer keys than this are not sorted by stripe.
constexpr size_t kFoundTogetherMax = 32;
// An eviction holds the lock, so it passes over at most so many entries that were used since they
// were queued. It then takes the next one, even if that is not the least recently used.
constexpr size_t kRequeuedEntriesMax = 1024;
// The rest of the cache is for terms, LevelDB's blocks and all other groups.
constexpr double kSetAsideMax = 0.75;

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

  // Finds the keys at the positions `asked`. Each loop reads what the one before has prefetched.
  void FindSome(std::span<const uint32_t> asked, std::span<const StampedKey> keys,
                std::span<StampedValue> values) {
    std::array<Slot*, kFoundTogetherMax> slots;
    const std::lock_guard lock(mutex_);
    for (const uint32_t position : asked) slots_.prefetch(keys[position]);
    for (size_t i = 0; i < asked.size(); ++i) {
      const auto found = slots_.find(keys[asked[i]]);
      const bool has_value = found != slots_.end() && found->second.value != nullptr;
      slots[i] = has_value ? &found->second : nullptr;
      if (!has_value) continue;
      const auto* const bytes = static_cast<const char*>(slots[i]->value.get());
      __builtin_prefetch(bytes);
      // libstdc++ puts the reference count of an array behind it.
      __builtin_prefetch(bytes + (slots[i]->bytes - kStampedEntryBytes) + 2 * sizeof(void*));
      slots[i]->stamp = ++clock_;
    }
    for (size_t i = 0; i < asked.size(); ++i)
      values[asked[i]] = slots[i] == nullptr ? nullptr : slots[i]->value;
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

  void ShrinkTo(size_t bytes_max) {
    const std::lock_guard lock(mutex_);
    while (bytes_ > bytes_max && !queue_.empty()) EvictOne();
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

// Holds the values of one tag, or those of all tags that have no part of their own.
class CachePart {
 public:
  void Resize(size_t bytes) {
    const size_t each = (bytes + stripes_.size() - 1) >> kStripeBits;
    if (stripe_bytes_.exchange(each) <= each) return;
    for (CacheStripe& stripe : stripes_) stripe.ShrinkTo(each);
  }

  static size_t StripeNumberOf(StampedKey key) {
    constexpr uint64_t kFactor = 0x9e3779b97f4a7c15u;
    return (key.first * kFactor + key.second) * kFactor >> (64 - kStripeBits);
  }
  CacheStripe& StripeOf(StampedKey key) { return stripes_[StripeNumberOf(key)]; }
  void FindAll(std::span<const StampedKey> keys, std::span<StampedValue> values) {
    std::array<std::array<uint32_t, kFoundTogetherMax>, size_t{1} << kStripeBits> asked;
    std::array<size_t, size_t{1} << kStripeBits> counts{};
    const auto ask = [&](size_t stripe) {
      stripes_[stripe].FindSome({asked[stripe].data(), std::exchange(counts[stripe], 0)}, keys,
                                values);
    };
    for (uint32_t position = 0; position < keys.size(); ++position) {
      const size_t stripe = StripeNumberOf(keys[position]);
      asked[stripe][counts[stripe]++] = position;
      if (counts[stripe] == kFoundTogetherMax) ask(stripe);
    }
    for (size_t stripe = 0; stripe < stripes_.size(); ++stripe) ask(stripe);
  }
  void Put(StampedKey key, StampedValue value, size_t bytes) {
    const size_t bytes_max = stripe_bytes_.load(std::memory_order_relaxed);
    if (bytes_max > 0) StripeOf(key).Put(key, std::move(value), bytes, bytes_max);
  }

  void Clear() {
    for (CacheStripe& stripe : stripes_) stripe.Clear();
  }
  size_t bytes() const {
    size_t bytes = 0;
    for (const CacheStripe& stripe : stripes_) bytes += stripe.bytes();
    return bytes;
  }

 private:
  std::atomic<size_t> stripe_bytes_ = 0;
  std::array<CacheStripe, size_t{1} << kStripeBits> stripes_;
};

// A value may stay in its former part when the cache is divided anew. Nobody finds it there, and
// it is evicted in time. A tag that returns may find it again, since values never change.
class StampedCache final : public leveldb::Cache {
 public:
  explicit StampedCache(size_t bytes) : bytes_(bytes) { common_.Resize(bytes); }

  CachePart& common() { return common_; }
  // Also takes the tag off `key`.
  CachePart& PartOf(StampedKey& key) {
    const uint64_t tag = key.first >> kUntaggedOwnerBits;
    key.first &= kUntaggedOwnerMask;
    const size_t used = tag == 0 ? 0 : parts_used_.load(std::memory_order_acquire);
    for (size_t i = 0; i < used; ++i) {
      if (tags_[i].load(std::memory_order_relaxed) == tag) return *parts_[i];
    }
    return common_;
  }
  void Put(StampedKey key, StampedValue value, size_t bytes) {
    CachePart& part = PartOf(key);
    part.Put(key, std::move(value), bytes);
  }

  void Divide(const std::map<uint64_t, uint64_t>& bytes_by_tag) {
    double wanted = 1;
    for (const auto& [tag, bytes] : bytes_by_tag) wanted += static_cast<double>(bytes);
    const double scale = std::min(1.0, kSetAsideMax * static_cast<double>(bytes_) / wanted);
    for (size_t i = 0; i < parts_used_; ++i) {
      if (tags_[i] == 0 || bytes_by_tag.contains(tags_[i])) continue;
      tags_[i] = 0;
      parts_[i]->Resize(0);
    }
    size_t left = bytes_;
    for (const auto& [tag, bytes] : bytes_by_tag) {
      CachePart* const part = tag == 0 ? nullptr : FindOrAddPart(tag);
      if (part == nullptr) continue;
      const auto size = static_cast<size_t>(scale * static_cast<double>(bytes));
      part->Resize(size);
      left -= size;
    }
    common_.Resize(left);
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
    common_.Clear();
    for (size_t i = 0; i < parts_used_; ++i) parts_[i]->Clear();
  }
  size_t TotalCharge() const override {
    size_t bytes = common_.bytes();
    for (size_t i = 0; i < parts_used_; ++i) bytes += parts_[i]->bytes();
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

  // Returns null if all parts are taken.
  CachePart* FindOrAddPart(uint64_t tag) {
    const auto used = tags_.begin() + parts_used_;
    auto found = std::find(tags_.begin(), used, tag);
    if (found == used) found = std::find(tags_.begin(), used, 0);
    if (found == tags_.end()) return nullptr;
    std::unique_ptr<CachePart>& part = parts_[found - tags_.begin()];
    *found = tag;
    if (found == used) {
      part = std::make_unique<CachePart>();
      ++parts_used_;
    }
    return part.get();
  }

  const size_t bytes_;
  std::atomic<uint64_t> last_id_ = 0;
  // The first `parts_used_` parts exist, and live as long as the cache. A free one has the tag 0.
  std::atomic<size_t> parts_used_ = 0;
  std::array<std::atomic<uint64_t>, kCachePartsMax> tags_{};
  std::array<std::unique_ptr<CachePart>, kCachePartsMax> parts_;
  CachePart common_;
};

}  // namespace

std::unique_ptr<leveldb::Cache> NewStampedCache(size_t bytes) {
  return std::make_unique<StampedCache>(bytes);
}

StampedValue FindStamped(leveldb::Cache& cache, StampedKey key) {
  CachePart& part = static_cast<StampedCache&>(cache).PartOf(key);
  return part.StripeOf(key).Find(key);
}

void FindAllStamped(leveldb::Cache& cache, std::span<const StampedKey> keys,
                    std::span<StampedValue> values) {
  const auto is_tagged = [](const StampedKey& key) { return key.first > kUntaggedOwnerMask; };
  if (keys.size() >= kFoundTogetherMax && std::ranges::none_of(keys, is_tagged))
    return static_cast<StampedCache&>(cache).common().FindAll(keys, values);
  for (size_t i = 0; i < keys.size(); ++i) values[i] = FindStamped(cache, keys[i]);
}

void PutStamped(leveldb::Cache& cache, StampedKey key, StampedValue value, size_t bytes) {
  static_cast<StampedCache&>(cache).Put(key, std::move(value), bytes + kStampedEntryBytes);
}

void EraseStamped(leveldb::Cache& cache, StampedKey key) {
  CachePart& part = static_cast<StampedCache&>(cache).PartOf(key);
  part.StripeOf(key).Erase(key);
}

void DivideStamped(leveldb::Cache& cache, const std::map<uint64_t, uint64_t>& bytes_by_tag) {
  static_cast<StampedCache&>(cache).Divide(bytes_by_tag);
}

}  // namespace quadraft::store
