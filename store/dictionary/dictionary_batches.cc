// The part of Dictionary that looks up many terms at once.
#include <array>
#include <utility>

#include "store/dictionary/dictionary.h"

namespace quadraft::store {
namespace {

// LookupAll remembers so many blocks, which spares it most visits to the cache.
constexpr size_t kRememberedBlocks = 128;

}  // namespace

Status Dictionary::LookupAll(std::span<const TermId> ids, EncodedTerms* out) const {
  struct Remembered {
    uint64_t number = 0;
    const TermBlock* block = nullptr;
  };
  std::array<Remembered, kRememberedBlocks> remembered;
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
    const std::string_view bytes = known.block->terms[slot];
    if (bytes.empty() || TagOfEncoded(bytes) != TagOf(id))
      return DataLoss("dictionary: no term has the id ", id);
    out->terms.push_back(bytes);
  }
  return OkStatus();
}

}  // namespace quadraft::store
