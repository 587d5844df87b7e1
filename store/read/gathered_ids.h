// The ids that a gathered view (sparql/gather) gives to terms that this node's dictionary lacks.
//
//   63..60  59..46   45  44       43..0
//   tag     0x3ffe   1   assumed  number
//
// No dictionary reaches sequences with bit 45 set, and an overlay (sparql/update/overlay_view.h)
// has 0x3fff in bits 59..46. The ids mean nothing outside the read that made them.
#ifndef QUADRAFT_STORE_READ_GATHERED_IDS_H_
#define QUADRAFT_STORE_READ_GATHERED_IDS_H_

#include <cstdint>

#include "store/read/term_id.h"

namespace quadraft::store {

inline constexpr uint64_t kGatheredIdMark = uint64_t{0x7ffd} << 45;
inline constexpr uint64_t kAssumedIdBit = uint64_t{1} << 44;

// `tag` is kIri, kBlank, kLiteral or kTriple. `assumed` says that the term came from the query and
// not from a stored quad.
constexpr TermId MakeGatheredId(IdTag tag, bool assumed, uint64_t number) {
  return MakeTermId(tag, kGatheredIdMark | (assumed ? kAssumedIdBit : 0) | number);
}

constexpr bool IsGatheredId(TermId id) {
  const IdTag tag = TagOf(id);
  const bool of_dictionary =
      tag == IdTag::kIri || tag == IdTag::kBlank || tag == IdTag::kLiteral || tag == IdTag::kTriple;
  return of_dictionary && (IdValueOf(id) & ~(2 * kAssumedIdBit - 1)) == kGatheredIdMark;
}

constexpr uint64_t NumberOfGatheredId(TermId id) { return id.value() & (kAssumedIdBit - 1); }

// Returns true if the id does not prove that any store has accepted its term.
constexpr bool IsUnconfirmedId(TermId id) {
  return TagOf(id) == IdTag::kLocal || (IsGatheredId(id) && (id.value() & kAssumedIdBit) != 0);
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_GATHERED_IDS_H_
