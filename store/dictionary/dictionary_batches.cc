// The part of Dictionary that looks up many terms at once.
#include <array>
#include <utility>

#include "store/dictionary/dictionary.h"

namespace quadraft::store {
namespace {

// LookupAll remembers so many blocks, which spares it most visits to the cache.
constexpr size_t kRememberedBlocks = 128;
// The cache misses of so many texts overlap.
constexpr size_t kPendingTextsMax = 64;

// A text whose block is known. It belongs at `index` of the result.
struct PendingText {
  const std::string_view* in_block;
  size_t index;
};

Status ReadPendingTexts(std::span<const PendingText> pending, std::span<const TermId> ids,
                        std::span<std::string_view> terms) {
  for (const auto [in_block, index] : pending) {
    terms[index] = *in_block;
    __builtin_prefetch(in_block->data());
  }
  for (const auto [in_block, index] : pending) {
    if (in_block->empty() || TagOfEncoded(*in_block) != TagOf(ids[index]))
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
      QR_ASSIGN_OR_RETURN(std::shared_ptr<const TermBlock> block, BlockWith(sequence));
      known = {number, block.get()};
      out->Hold(std::move(block), known.block->bytes.size());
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
