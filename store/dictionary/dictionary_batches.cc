// The parts of Dictionary that work on whole blocks of terms: batched lookups and buckets.
#include <array>
#include <utility>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"

namespace quadraft::store {
namespace {

// LookupAll remembers so many blocks, which spares it most visits to the cache.
constexpr size_t kRememberedBlocks = 128;

struct BlockBuckets {
  size_t count = 0;
  std::array<uint16_t, kPackedTermsPerBlock> buckets{};
};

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

StatusOr<uint32_t> Dictionary::BucketOf(TermId id) const {
  const IdTag tag = TagOf(id);
  if (layout_ == Layout::kBucketed && (tag == IdTag::kIri || tag == IdTag::kBlank))
    return static_cast<uint32_t>(IdValueOf(id) >> kSequenceBits);
  const uint64_t sequence = IdValueOf(id);
  if ((tag != IdTag::kIri && tag != IdTag::kBlank) || sequence >= recent_.stored_end()) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    return store::BucketOf(options_.fingerprint(rdf::EncodeTerm(term)));
  }
  const uint64_t number = BlockOf(sequence);
  const size_t slot = SlotOf(sequence);
  const auto known = cache().Find<BlockBuckets>(buckets_owner_, number);
  if (known != nullptr && slot < known->count) return uint32_t{known->buckets[slot]};
  QR_ASSIGN_OR_RETURN(const auto block, BlockWith(sequence));
  auto found = std::make_shared<BlockBuckets>();
  for (const std::string_view term : block->terms) {
    const bool may_be_subject = !term.empty() && TagOfEncoded(term) <= IdTag::kBlank;
    const uint32_t bucket = may_be_subject ? store::BucketOf(options_.fingerprint(term)) : 0;
    found->buckets[found->count++] = static_cast<uint16_t>(bucket);
  }
  cache().Put(buckets_owner_, number, found, sizeof(BlockBuckets));
  return uint32_t{found->buckets[slot]};
}

}  // namespace quadraft::store
