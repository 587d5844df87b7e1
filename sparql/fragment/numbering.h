// Numbers distinct keys from zero, in the order in which they first come.
//
//   Numbering<TermId> ids;
//   const auto [number, added] = ids.Add(id);    // Now ids.keys()[number] == id.
//
// A slot of the hash table has four bytes, so the table stays in the processor's cache longer than
// a map does, and grows without moving its keys. No result depends on the hash function.
#ifndef QUADRAFT_SPARQL_FRAGMENT_NUMBERING_H_
#define QUADRAFT_SPARQL_FRAGMENT_NUMBERING_H_

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"

namespace quadraft::sparql {

template <typename Key>
class Numbering {
 public:
  // The caller must not add more keys than this.
  static constexpr size_t kKeysMax = UINT32_MAX;

  // Returns the key's number, and true if the key is new.
  std::pair<uint32_t, bool> Add(const Key& key) {
    if (2 * keys_.size() >= slots_.size())
      Reserve(slots_.size() < kQuadrupledSlotsMax ? 2 * slots_.size() : slots_.size());
    uint32_t& slot = slots_[SlotOf(key)];
    if (slot != 0) return {slot - 1, false};
    keys_.push_back(key);
    slot = static_cast<uint32_t>(keys_.size());
    return {slot - 1, true};
  }

  std::optional<uint32_t> Find(const Key& key) const {
    const uint32_t slot = slots_.empty() ? 0 : slots_[SlotOf(key)];
    return slot == 0 ? std::nullopt : std::optional(slot - 1);
  }

  // A caller with many keys calls the first of these for all of them, and then the second, so that
  // the cache misses of their searches overlap.
  void PrefetchSlot(const Key& key) const {
    if (!slots_.empty()) __builtin_prefetch(&slots_[HomeOf(key)]);
  }
  void PrefetchKey(const Key& key) const {
    if (!keys_.empty()) __builtin_prefetch(&keys_[std::max(slots_[HomeOf(key)], 1u) - 1]);
  }

  // Removes all keys, and makes room for `expected` ones.
  void Reset(size_t expected) {
    keys_.clear();
    Reserve(expected);
  }

  const std::vector<Key>& keys() const { return keys_; }
  size_t size() const { return keys_.size(); }

 private:
  // A small table grows fourfold, and a large one doubles.
  static constexpr size_t kSlotsMin = 16, kQuadrupledSlotsMax = 4096;

  // The multiplication keeps ids that lie evenly apart from forming long runs of slots.
  size_t HomeOf(const Key& key) const {
    return absl::Hash<Key>()(key) * 0x9e3779b97f4a7c15 >> shift_;
  }

  // Returns the slot that has the key, or the free one in which it belongs.
  size_t SlotOf(const Key& key) const {
    size_t at = HomeOf(key);
    while (slots_[at] != 0 && keys_[slots_[at] - 1] != key) at = (at + 1) & (slots_.size() - 1);
    return at;
  }

  void Reserve(size_t count) {
    slots_.assign(std::bit_ceil(std::max(kSlotsMin, 2 * count)), 0);
    shift_ = 64 - std::countr_zero(slots_.size());
    for (uint32_t number = 0; const Key& key : keys_) {
      size_t at = HomeOf(key);
      while (slots_[at] != 0) at = (at + 1) & (slots_.size() - 1);
      slots_[at] = ++number;
    }
  }

  // A slot has a key's number plus one, or zero. At most half of the slots are in use.
  std::vector<uint32_t> slots_;
  int shift_ = 0;
  std::vector<Key> keys_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_NUMBERING_H_
