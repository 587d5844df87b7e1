// The part of Dictionary that looks up many terms at once.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"

namespace quadraft::store {
namespace {

// LookupAll remembers so many blocks, which spares it most visits to the cache.
constexpr size_t kRememberedBlocks = 128;
// The cache misses of so many texts overlap.
constexpr size_t kPendingTextsMax = 64;

// So many ids visit the cache together. What they prefetch fits into the processor's cache.
constexpr size_t kComparableWindow = 512;
// Terms that were assembled from comparable blocks are kept in buffers with this much for each id.
constexpr size_t kUsualTermBytes = 64;

// A text whose block is known. It belongs at `index` of the result.
struct PendingText {
  const std::string_view* in_block;
  size_t index;
};

bool MayBeTermOf(TermId id, std::string_view bytes) {
  return !bytes.empty() && TagOfEncoded(bytes) == TagOf(id);
}

// Appends a copy of `term` to `out`. `buffer` is null, or the last buffer that `out` holds.
void AddCopyOfTerm(std::string_view term, size_t terms_left, std::string** buffer,
                   EncodedTerms* out) {
  if (*buffer == nullptr || (*buffer)->capacity() - (*buffer)->size() < term.size()) {
    auto next = std::make_shared<std::string>();
    next->reserve(std::max(term.size(), terms_left * kUsualTermBytes));
    *buffer = next.get();
    out->Hold(std::move(next), (*buffer)->capacity());
  }
  (*buffer)->append(term);
  out->terms.push_back(std::string_view(**buffer).substr((*buffer)->size() - term.size()));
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

std::vector<CachedTerms> Dictionary::CachedBlocksWith(std::span<const TermId> ids) const {
  std::vector<std::pair<uint64_t, uint64_t>> names;
  names.reserve(ids.size());
  for (const TermId id : ids)
    names.emplace_back(blocks_owner_, KeyOfComparable(BlockOf(SequenceOf(id))));
  std::vector<std::shared_ptr<const void>> found(ids.size());
  cache().FindAll(names, found);
  std::vector<CachedTerms> blocks(ids.size());
  uint64_t hits = 0;
  for (size_t i = 0; i < ids.size(); ++i) {
    CachedTerms block{.comparable = std::static_pointer_cast<const char>(std::move(found[i]))};
    const size_t slot = SlotOf(SequenceOf(ids[i]));
    if (slot >= block.size()) continue;
    block.PrefetchSlot(slot);
    blocks[i] = std::move(block);
    ++hits;
  }
  for (size_t i = 0; i < ids.size(); ++i) {
    if (blocks[i].comparable != nullptr) blocks[i].PrefetchTerm(SlotOf(SequenceOf(ids[i])));
  }
  block_hits_.fetch_add(hits, std::memory_order_relaxed);
  return blocks;
}

Status Dictionary::LookupAll(std::span<const TermId> ids, EncodedTerms* out) const {
  out->Clear();
  out->terms.reserve(ids.size());
  if (!OutgrowsCache()) return LookupInDecoded(ids, out);
  while (out->terms.size() < ids.size() && !out->full()) {
    const std::span<const TermId> rest = ids.subspan(out->terms.size());
    QR_RETURN_IF_ERROR(
        LookupInComparable(rest.first(std::min(rest.size(), kComparableWindow)), out));
  }
  return OkStatus();
}

Status Dictionary::LookupInComparable(std::span<const TermId> ids, EncodedTerms* out) const {
  constexpr uint16_t kInNoBlock = UINT16_MAX;
  const uint64_t stored_end = recent_.stored_end();
  // Neighbours in one block share its entry in `firsts` and `blocks`.
  std::vector<TermId> firsts;
  firsts.reserve(ids.size());
  std::array<uint16_t, kComparableWindow> entries;
  for (size_t i = 0; i < ids.size(); ++i) {
    const uint64_t sequence = SequenceOf(ids[i]);
    entries[i] = kInNoBlock;
    if (ids[i] == kNoTerm || !HasSequence(ids[i]) || sequence < blocks_from_ ||
        sequence >= stored_end)
      continue;
    if (firsts.empty() || BlockOf(SequenceOf(firsts.back())) != BlockOf(sequence))
      firsts.push_back(ids[i]);
    entries[i] = static_cast<uint16_t>(firsts.size() - 1);
  }
  std::vector<CachedTerms> blocks = CachedBlocksWith(firsts);
  std::string scratch;
  std::string* buffer = nullptr;
  for (size_t i = 0; i < ids.size() && !out->full(); ++i) {
    if (ids[i] == kNoTerm || (i > 0 && ids[i] == ids[i - 1])) {
      out->terms.push_back(ids[i] == kNoTerm ? std::string_view() : out->terms.back());
      continue;
    }
    if (entries[i] == kInNoBlock) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(ids[i]));
      out->Add(rdf::EncodeTerm(term));
      continue;
    }
    if (entries[i] > 0) blocks[entries[i] - 1] = {};
    CachedTerms& block = blocks[entries[i]];
    const uint64_t sequence = SequenceOf(ids[i]);
    if (SlotOf(sequence) >= block.size()) {
      QR_ASSIGN_OR_RETURN(block, BlockWith(sequence, /*compact=*/true));
    }
    const std::string_view term = block.At(SlotOf(sequence), &scratch);
    if (!MayBeTermOf(ids[i], term)) return DataLoss("dictionary: no term has the id ", ids[i]);
    AddCopyOfTerm(term, ids.size() - i, &buffer, out);
  }
  return OkStatus();
}

Status Dictionary::LookupInDecoded(std::span<const TermId> ids, EncodedTerms* out) const {
  struct Remembered {
    uint64_t number = 0;
    const TermBlock* block = nullptr;
  };
  std::array<Remembered, kRememberedBlocks> remembered;
  std::array<PendingText, kPendingTextsMax> pending;
  size_t pending_count = 0;
  const uint64_t stored_end = recent_.stored_end();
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
      QR_ASSIGN_OR_RETURN(CachedTerms block, BlockWith(sequence, /*compact=*/false));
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
