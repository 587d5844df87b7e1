#include "core/txn/bulk_writes.h"

#include <algorithm>
#include <string_view>

#include "core/txn/lock_hash.h"

namespace quadraft::txn {
namespace {

constexpr uint8_t kWholeQuad = 15;
constexpr size_t kGraphPosition = 3;

uint64_t KeyOfTermAt(size_t position, uint64_t term) { return term + position; }

uint64_t KeyOfQuad(const BulkWrites::Terms& quad) {
  uint64_t key = 0;
  for (const uint64_t term : quad) {
    key = (key ^ term) * 0x9e3779b97f4a7c15;
    key ^= key >> 32;
  }
  return key;
}

}  // namespace

BulkWrites::BulkWrites(const WriteSetParts& parts) {
  std::vector<uint64_t> hashes;
  hashes.reserve(parts.terms.size());
  for (const std::string_view term : parts.terms) hashes.push_back(LockHashOf(term));
  // Bit i is set for a term that occurs at position i.
  std::vector<uint8_t> positions(hashes.size());
  quads_.reserve(parts.deletes.size() + parts.inserts.size());
  for (const auto* quads : {&parts.deletes, &parts.inserts}) {
    for (const auto& [subject, predicate, object, graph] : *quads) {
      positions[subject] |= 1;
      positions[predicate] |= 2;
      positions[object] |= 4;
      positions[graph] |= 8;
      quads_.push_back(
          KeyOfQuad({hashes[subject], hashes[predicate], hashes[object], hashes[graph]}));
    }
  }
  keys_.reserve(quads_.size() + hashes.size());
  keys_.insert(quads_.begin(), quads_.end());
  for (size_t number = 0; number < hashes.size(); ++number) {
    for (size_t at = 0; at < 4; ++at) {
      if ((positions[number] >> at & 1) == 0) continue;
      keys_.insert(KeyOfTermAt(at, hashes[number]));
      if (at == kGraphPosition) graphs_.push_back(hashes[number]);
    }
  }
}

bool BulkWrites::MayMatch(uint8_t constants, const Terms& terms) const {
  if (constants == kWholeQuad) return Has(terms);
  for (size_t at = 0; at < 4; ++at) {
    if ((constants >> at & 1) != 0 && !keys_.contains(KeyOfTermAt(at, terms[at]))) return false;
  }
  return IsInternalLockHash(terms[kGraphPosition]) ||
         !std::ranges::all_of(graphs_, IsInternalLockHash);
}

bool BulkWrites::Has(const Terms& quad) const { return keys_.contains(KeyOfQuad(quad)); }

bool BulkWrites::SharesAQuadWith(const BulkWrites& other) const {
  if (quads_.size() > other.quads_.size()) return other.SharesAQuadWith(*this);
  return std::any_of(quads_.begin(), quads_.end(),
                     [&](uint64_t key) { return other.keys_.contains(key); });
}

}  // namespace quadraft::txn
