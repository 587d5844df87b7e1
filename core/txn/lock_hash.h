// The hashes by which locks compare terms (lock_table.h, bulk_writes.h).
#ifndef QUADRAFT_CORE_TXN_LOCK_HASH_H_
#define QUADRAFT_CORE_TXN_LOCK_HASH_H_

#include <cstdint>
#include <string_view>

#include "core/base/hash.h"
#include "core/rdf/internal_graph.h"

namespace quadraft::txn {

// `term` is the output of rdf::EncodeTerm.
inline bool IsEncodedInternalGraph(std::string_view term) {
  return term.starts_with(static_cast<char>(rdf::TermKind::kLiteral)) &&
         term.substr(1).starts_with(rdf::kInternalPrefix);
}

// This bit of a hash says whether the term names an internal graph.
inline constexpr uint64_t kInternalLockBit = 1;

// All members of a family of internal graphs have the same hash.
inline uint64_t LockHashOf(std::string_view term) {
  if (!IsEncodedInternalGraph(term)) return Fingerprint64(term) & ~kInternalLockBit;
  return Fingerprint64(rdf::FamilyOfInternalName(term)) | kInternalLockBit;
}

// A pattern that names no graph has the hash zero there, so it matches only the quads of users.
constexpr bool IsInternalLockHash(uint64_t graph) { return (graph & kInternalLockBit) != 0; }

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_LOCK_HASH_H_
