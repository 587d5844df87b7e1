// Tells a cache of a dictionary's ids how long its entries hold.
#ifndef QUADRAFT_STORE_READ_DICTIONARY_VERSION_H_
#define QUADRAFT_STORE_READ_DICTIONARY_VERSION_H_

#include <cstdint>

#include "store/read/term_id.h"

namespace quadraft::store {

// No dictionary reaches this sequence number. Overlays, datasets and gathered views set this bit in
// the ids that they make up.
inline constexpr uint64_t kMadeUpIdBit = uint64_t{1} << 45;

// Returns true if a node's dictionary has given the id, so that it is neither inline nor made up.
constexpr bool IsDictionaryId(TermId id) {
  const IdTag tag = TagOf(id);
  return ((tag >= IdTag::kIri && tag <= IdTag::kLiteral) || tag == IdTag::kTriple) &&
         (id.value() & kMadeUpIdBit) == 0;
}

struct DictionaryVersion {
  // Returns true if the dictionary had given this one of its ids when the version was taken.
  bool Covers(TermId given) const { return (given.value() & (kMadeUpIdBit - 1)) < next_sequence; }

  // An id stands for the same term as long as this random number stays. It changes with a restart,
  // because a crash loses the newest ids, and other terms then get them.
  uint64_t incarnation = 0;
  // A term keeps its id as long as this count of the writes that removed unused terms stays.
  uint64_t removals = 0;
  // A missing term stays missing as long as this stays.
  uint64_t next_sequence = 0;
  // While this is true, views disagree about which terms exist (store/dictionary/term_sweep.h).
  bool hides_unused_terms = false;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_DICTIONARY_VERSION_H_
