#include "store/runs/lazy_filter.h"

#include <algorithm>
#include <memory>

#include "core/base/bytes.h"
#include "core/base/mutant.h"

namespace quadraft::store {

uint64_t HashForFilters(std::span<const uint64_t> key) {
  uint64_t hash = 0x9e3779b97f4a7c15u;
  for (const uint64_t id : key) {
    hash = (hash ^ id) * 0xff51afd7ed558ccdu;
    hash ^= hash >> 32;
  }
  return hash;
}

// Five bits come from the upper half of the hash, and the word comes from the lower half.
FilterProbe ProbeOf(std::span<const uint64_t> key, size_t words) {
  const uint64_t hash = HashForFilters(key);
  return {FilterWordOf(hash, words), FilterBitsOf(hash)};
}

LazyFilter::LazyFilter(SpaceId space, RunId run, uint64_t words, uint32_t piece_words)
    : space_(space),
      run_(run),
      words_(words),
      piece_words_(piece_words),
      pieces_((words - 1) / piece_words + 1) {}

LazyFilter::~LazyFilter() {
  for (const auto& piece : pieces_) delete piece.load();
}

StatusOr<const std::string*> LazyFilter::ReadPiece(size_t piece, const KvSnapshot& snapshot) const {
  auto bytes = std::make_unique<std::string>();
  const std::string key = FilterPieceKey(space_, run_, static_cast<uint32_t>(piece));
  QR_ASSIGN_OR_RETURN(const bool found, snapshot.Get(key, bytes.get()));
  const uint64_t words = std::min<uint64_t>(piece_words_, words_ - piece * piece_words_);
  if (!found || bytes->size() != words * sizeof(uint64_t)) {
    return DataLoss("index: piece ", piece, " of the filter of run ", run_, " of space ", space_,
                    " is ", found ? "malformed" : "missing");
  }
  const std::string* known = nullptr;
  if (!pieces_[piece].compare_exchange_strong(known, bytes.get())) return known;
  return bytes.release();
}

StatusOr<bool> LazyFilter::MayHave(std::span<const uint64_t> key,
                                   const KvSnapshot* snapshot) const {
  const FilterProbe probe = ProbeOf(key, words_);
  const size_t number = probe.word / piece_words_;
  const std::string* piece = pieces_[number].load(std::memory_order_acquire);
  if (piece == nullptr) {
    if (QR_MUTANT("unread-filter-says-no")) return false;
    if (snapshot == nullptr) return true;
    QR_ASSIGN_OR_RETURN(piece, ReadPiece(number, *snapshot));
  }
  const char* const word = piece->data() + probe.word % piece_words_ * sizeof(uint64_t);
  return (LoadFixed<uint64_t>(word) & probe.bits) == probe.bits;
}

}  // namespace quadraft::store
