// Things of one query by term id that can be made again at any time. What they take is counted: the
// caches of a query share a budget, which takes its bytes from the memory of all queries.
//
//   CacheBudget budget(memory_bytes_max, pool);
//   CountedCache<rdf::Term> terms(&budget, /*slots_max=*/1u << 15);
//   if (const rdf::Term* known = terms.Find(id)) ...
//   const rdf::Term& term = terms.Put(id, std::move(made));   // Good until the next Put or Clear.
//
// A cache never makes a query fail: without room it drops what it has, or keeps nothing.
// Direct-mapped, with few slots at first and more once there were as many misses as slots.
#ifndef QUADRAFT_SPARQL_EXEC_COUNTED_CACHE_H_
#define QUADRAFT_SPARQL_EXEC_COUNTED_CACHE_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/rdf/term.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::sparql {

inline constexpr size_t kCacheBytesMax = 8u << 20;  // Of all caches of one query,
inline constexpr size_t kCacheShare = 8;            // and no more than this part of its memory.
// Longer texts are not kept: they would push out thousands.
inline constexpr size_t kCachedValueBytesMax = 4096;

class CacheBudget {
 public:
  CacheBudget(size_t memory_bytes_max, std::shared_ptr<MemoryPool> pool)
      : bytes_max_(std::min(kCacheBytesMax, memory_bytes_max / kCacheShare)),
        pool_(std::move(pool)) {}
  CacheBudget(const CacheBudget&) = delete;
  ~CacheBudget() { GiveBack(pooled_bytes_); }

  // False: no room, and nothing was taken.
  bool Take(size_t bytes) {
    if (bytes > bytes_max_ - used_bytes_) return false;
    if (used_bytes_ + bytes > pooled_bytes_ && !TakeFromPool(used_bytes_ + bytes - pooled_bytes_))
      return false;
    used_bytes_ += bytes;
    return true;
  }
  void Give(size_t bytes) {
    used_bytes_ -= bytes;
    const size_t spare = pooled_bytes_ - used_bytes_;
    if (spare > 2 * kStepBytesMax) GiveBack(spare - kStepBytesMax);
  }
  // What Give has left for the next Take goes back, too.
  void GiveSpare() { GiveBack(pooled_bytes_ - used_bytes_); }

  size_t used_bytes() const { return used_bytes_; }
  size_t bytes_max() const { return bytes_max_; }

 private:
  // The pool is asked for ever more at a time: short queries take little, long ones ask seldom.
  static constexpr size_t kStepBytesMin = 4u << 10;
  static constexpr size_t kStepBytesMax = 256u << 10;
  // More only while less than half of the pool is in use.
  static constexpr size_t kBytesWhenScarce = 64u << 10;

  bool TakeFromPool(size_t bytes) {
    bytes = std::max(bytes, std::clamp(pooled_bytes_, kStepBytesMin, kStepBytesMax));
    if (pool_ != nullptr) {
      if (pool_->scarce() && pooled_bytes_ + bytes > kBytesWhenScarce) return false;
      if (!pool_->Take(bytes)) return false;
    }
    pooled_bytes_ += bytes;
    return true;
  }
  void GiveBack(size_t bytes) {
    if (pool_ != nullptr) pool_->Give(bytes);
    pooled_bytes_ -= bytes;
  }

  const size_t bytes_max_;
  const std::shared_ptr<MemoryPool> pool_;  // May be null.
  size_t used_bytes_ = 0;
  size_t pooled_bytes_ = 0;
};

// What a value takes besides its own size; texts of a few bytes lie inside their string.
inline size_t HeapBytes(const std::string& text) {
  return text.capacity() < sizeof(std::string) / 2 ? 0 : text.capacity() + 1;
}
inline size_t HeapBytes(const rdf::Term& term) {
  return HeapBytes(term.value) + HeapBytes(term.datatype) + HeapBytes(term.language);
}
template <typename T>
size_t HeapBytes(const T&) {
  return 0;
}

// Empties the value and frees its memory, which the assignment of a short text would keep.
template <typename T>
void FreeValue(T* value) {
  {
    [[maybe_unused]] const T freed = std::move(*value);
  }
  *value = T();
}

template <typename T>
class CountedCache {
 public:
  // `slots_max` is a power of two.
  CountedCache(CacheBudget* budget, size_t slots_max) : budget_(budget), slots_max_(slots_max) {}
  CountedCache(const CountedCache&) = delete;
  ~CountedCache() { Clear(); }

  const T* Find(TermId id) const {
    if (slots_.empty()) return nullptr;
    const Slot& slot = slots_[PlaceOf(id)];
    return slot.id == id ? &slot.value : nullptr;
  }

  const T& Put(TermId id, T value) {
    if (++misses_ > slots_.size() && slots_.size() < slots_max_) Grow();
    const size_t bytes = HeapBytes(value);
    if (slots_.empty() || bytes > kCachedValueBytesMax || !MakeRoom(bytes, PlaceOf(id))) {
      FreeValue(&unkept_);
      unkept_ = std::move(value);
      return unkept_;
    }
    Slot& slot = slots_[PlaceOf(id)];
    slot.id = id;
    slot.value = std::move(value);
    heap_bytes_ += bytes;
    return slot.value;
  }

  void Clear() {
    budget_->Give(heap_bytes_ + slots_.size() * sizeof(Slot));
    slots_ = {};
    FreeValue(&unkept_);
    heap_bytes_ = misses_ = 0;
  }

 private:
  static constexpr size_t kSlotsMin = 8;
  static constexpr size_t kGrowth = 4;
  struct Slot {
    TermId id;  // Zero: empty.
    T value{};
  };

  size_t PlaceOf(TermId id) const {
    return ((id.value() * 0x9e3779b97f4a7c15u) >> 32) & (slots_.size() - 1);
  }

  void Empty(Slot* slot) {
    const size_t bytes = HeapBytes(slot->value);
    heap_bytes_ -= bytes;
    budget_->Give(bytes);
    slot->id = TermId();
    FreeValue(&slot->value);
  }

  // Empties the slot at `place`, and others in turn until `bytes` more may be held.
  bool MakeRoom(size_t bytes, size_t place) {
    Empty(&slots_[place]);
    while (!budget_->Take(bytes)) {
      if (heap_bytes_ < bytes) return false;  // Others have it.
      next_emptied_ = (next_emptied_ + 1) & (slots_.size() - 1);
      Empty(&slots_[next_emptied_]);
    }
    return true;
  }

  // Not when there is no room: then it stays as small as it is.
  void Grow() {
    const size_t before = slots_.size(), after = std::max(kSlotsMin, before * kGrowth);
    misses_ = 0;
    if (!budget_->Take(after * sizeof(Slot))) return;
    std::vector<Slot> old(after);
    old.swap(slots_);
    for (Slot& slot : old) {
      // Values that lay apart before lie apart now: none is lost.
      if (slot.id != TermId()) slots_[PlaceOf(slot.id)] = std::move(slot);
    }
    budget_->Give(before * sizeof(Slot));
  }

  CacheBudget* const budget_;
  const size_t slots_max_;
  std::vector<Slot> slots_;
  T unkept_{};             // What Put returned last, when it was not kept.
  size_t heap_bytes_ = 0;  // Of the values in slots_.
  size_t misses_ = 0;      // Since the last growth.
  size_t next_emptied_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_COUNTED_CACHE_H_
