// The part of Dictionary that looks up many terms at once.
#include <array>
#include <string>
#include <utility>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"

namespace quadraft::store {
namespace {

// LookupAll remembers so many blocks, which spares it most visits to the cache.
constexpr size_t kRememberedBlocks = 128;
// The cache misses of so many texts overlap.
constexpr size_t kPendingTextsMax = 64;

// A block is worth decoding if the id so many places ahead still needs it.
constexpr size_t kDenseIdsAhead = 8;

// A text whose block is known. It belongs at `index` of the result.
struct PendingText {
  const std::string_view* in_block;
  size_t index;
};

bool MayBeTermOf(TermId id, std::string_view bytes) {
  return !bytes.empty() && TagOfEncoded(bytes) == TagOf(id);
}

// Returns true if `ids` begins with many different terms of one block.
bool BeginsDensely(std::span<const TermId> ids) {
  if (ids.size() <= kDenseIdsAhead) return false;
  const uint64_t distance = ids[kDenseIdsAhead].value() - ids.front().value();
  return distance > 0 && distance < kPackedTermsPerBlock;
}

Status AddComparableTerm(const CachedTerms& block, size_t slot, TermId id, EncodedTerms* out) {
  std::string term;
  if (!MayBeTermOf(id, block.At(slot, &term)))
    return DataLoss("dictionary: no term has the id ", id);
  out->Add(std::move(term));
  return OkStatus();
}

Status ReadPendingTexts(std::span<const PendingText> pending, std::span<const TermId> ids,
                        std::span<std::string_view> terms) {
  for (const auto [in_block, index] : pending) {
    terms[index] = *in_block;
    __builtin_prefetch(in_block->data());
  }
  for (const auto [in_block, index] : pending) {
    if (!MayBeTermOf(ids[index], *in_block))
      return DataLoss("dictionary: no term has the id ", ids[index]);
  }
  return OkStatus();
}

}  // namespace

Status Dictionary::LookupAll(std::span<const TermId> ids, EncodedTerms* out) const {
  struct Remembered {
    uint64_t number = 0;
    const TermBlock* block = nullptr;
  };
  std::array<Remembered, kRememberedBlocks> remembered;
  std::array<PendingText, kPendingTextsMax> pending;
  size_t pending_count = 0;
  const uint64_t stored_end = recent_.stored_end();
  out->Clear();
  out->terms.reserve(ids.size());
  for (const TermId id : ids) {
    if (out->full()) break;
    if (id == kNoTerm) {
      out->terms.emplace_back();
      continue;
    }
    const uint64_t sequence = SequenceOf(id);
    if (!HasSequence(id) || sequence < blocks_from_ || sequence >= stored_end) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
      out->Add(rdf::EncodeTerm(term));
      continue;
    }
    const uint64_t number = BlockOf(sequence);
    const size_t slot = SlotOf(sequence);
    Remembered& known = remembered[number % kRememberedBlocks];
    if (known.block == nullptr || known.number != number || slot >= known.block->terms.size()) {
      const bool compact = OutgrowsCache() && !BeginsDensely(ids.subspan(out->terms.size()));
      QR_ASSIGN_OR_RETURN(CachedTerms block, BlockWith(sequence, compact));
      if (block.decoded == nullptr) {
        QR_RETURN_IF_ERROR(AddComparableTerm(block, slot, id, out));
        continue;
      }
      known = {number, block.decoded.get()};
      out->Hold(std::move(block.decoded), known.block->bytes.size());
    }
    // A read would have to end before the next visit to the cache, which takes a lock.
    __builtin_prefetch(&known.block->terms[slot]);
    pending[pending_count++] = {&known.block->terms[slot], out->terms.size()};
    out->terms.emplace_back();
    if (pending_count == kPendingTextsMax) {
      QR_RETURN_IF_ERROR(ReadPendingTexts(pending, ids, out->terms));
      pending_count = 0;
    }
  }
  return ReadPendingTexts(std::span(pending).first(pending_count), ids, out->terms);
}

}  // namespace quadraft::store
