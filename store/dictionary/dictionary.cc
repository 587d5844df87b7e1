#include "store/dictionary/dictionary.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/sim_points.h"
#include "store/dictionary/packed_terms.h"
#include "store/dictionary/term_block.h"
#include "store/dictionary/term_marks.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

constexpr size_t kCachedBlockBytesMax = 8u << 20;  // Larger blocks of terms are not kept.
// A decoded IRI takes about half of this, and rows need the rest of the cache.
constexpr uint64_t kCacheBytesPerDecodedTerm = 128;

}  // namespace

uint64_t SequenceOf(TermId id) {
  const uint64_t value = IdValueOf(id);
  return TagOf(id) == IdTag::kLiteral || TagOf(id) == IdTag::kTriple ? value : value & ((uint64_t{1} << kSequenceBits) - 1);
}

bool HasSequence(TermId id) {
  const IdTag tag = TagOf(id);
  return tag == IdTag::kIri || tag == IdTag::kBlank || tag == IdTag::kLiteral || tag == IdTag::kTriple;
}

StatusOr<Dictionary::Extent> Dictionary::ReadExtent(const KvStore& kv) {
  std::string bytes;
  Extent extent;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(NextTermKey(), &bytes));
  if (!found) return extent;
  QR_ASSIGN_OR_RETURN(extent.layout, ReadLayout(kv));
  std::string_view rest = bytes;
  if (extent.layout == Layout::kDense) rest.remove_suffix(1);
  const bool has_next = GetFixed(&rest, &extent.next);
  if (has_next && rest.empty()) {  // Of before blocks: they begin behind it.
    extent.next = extent.blocks_from =
        (extent.next + kTermsPerBlock - 1) / kTermsPerBlock * kTermsPerBlock;
    return extent;
  }
  if (!has_next || !GetFixed(&rest, &extent.blocks_from) || !rest.empty() || extent.next == 0 ||
      extent.next < extent.blocks_from || extent.blocks_from % kTermsPerBlock != 0) {
    return DataLoss("dictionary: malformed next sequence");
  }
  return extent;
}

StatusOr<std::shared_ptr<Dictionary>> Dictionary::Of(KvStore& kv, const Options& options) {
  return kv.Shared<Dictionary>([&]() -> StatusOr<std::shared_ptr<Dictionary>> {
    std::string bytes;
    QR_ASSIGN_OR_RETURN(const bool has_terms, kv.Get(NextTermKey(), &bytes));
    if (!has_terms && options.dense_if_empty) {
      KvBatch batch;
      batch.Put(NextTermKey(), EncodeDenseExtent(Extent().next));
      // A first flush in the bucketed layout may have been cut short.
      QR_ASSIGN_OR_RETURN(const bool has_leftovers, kv.Get(TermBlockKey(0), &bytes));
      if (has_leftovers) batch.Put(OldSpaceKey(kDictionaryGroup, kDictionarySpace), {});
      QR_RETURN_IF_ERROR(kv.Write(&batch, false));
    }
    QR_ASSIGN_OR_RETURN(const Extent extent, ReadExtent(kv));
    std::shared_ptr<Dictionary> dictionary(new Dictionary(kv, options, extent));
    QR_RETURN_IF_ERROR(dictionary->LoadPartitioner());
    return dictionary;
  });
}

Dictionary::Dictionary(KvStore& kv, const Options& options, const Extent& extent)
    : kv_(kv.Share()),
      options_(options),
      blocks_from_(extent.blocks_from),
      layout_(extent.layout),
      block_bits_(std::countr_zero(layout_ == Layout::kDense ? kPackedTermsPerBlock : kTermsPerBlock)),
      recent_(extent.next),
      cache_(options.cache_terms),
      blocks_owner_(cache().NewOwner()),
      buckets_owner_(cache().NewOwner()) {}

TermId Dictionary::MakeId(IdTag tag, const Hash128& fingerprint, uint64_t sequence) const {
  if (layout_ == Layout::kDense || tag == IdTag::kLiteral || tag == IdTag::kTriple) return MakeTermId(tag, sequence);
  const uint64_t bucket = store::BucketOf(fingerprint);
  return MakeTermId(tag, bucket << kSequenceBits | sequence);
}

Row Dictionary::IndexRow(const Hash128& fingerprint, TermId id) const {
  if (layout_ == Layout::kDense) return DenseIndexRow(fingerprint, SequenceOf(id));
  return {{RunKeyOf(fingerprint), id.value(), 0, 0}, 1};
}

std::string Dictionary::BlockKeyOf(uint64_t number) const {
  return layout_ == Layout::kDense ? PackedTermsKey(number) : TermBlockKey(number);
}

std::string Dictionary::EncodeTerms(const std::vector<std::string_view>& terms) const {
  return layout_ == Layout::kDense ? EncodePackedTerms(terms) : EncodeTermBlock(terms);
}

Status Dictionary::DecodeTerms(uint64_t number, std::string_view bytes, TermBlock* block) const {
  if (layout_ == Layout::kDense) {
    const Status decoded = DecodePackedTerms(bytes, block);
    return decoded.ok() ? decoded : Annotate(decoded, StrCat("dictionary: block ", number));
  }
  block->bytes = bytes;
  auto terms = DecodeTermBlock(block->bytes);
  if (!terms) return DataLoss("dictionary: malformed block ", number);
  block->terms = *std::move(terms);
  return OkStatus();
}

Status Dictionary::ReadBlock(uint64_t number, TermBlock* block) const {
  std::string bytes;
  QR_ASSIGN_OR_RETURN(const bool found, OutgrowsCache() ? kv_->GetUncached(BlockKeyOf(number), &bytes) : kv_->Get(BlockKeyOf(number), &bytes));
  if (!found) return DataLoss("dictionary: block ", number, " is missing");
  return DecodeTerms(number, bytes, block);
}

void Dictionary::SetRuns(const StoredRuns& runs) {
  uint64_t terms = 0;
  for (const auto& run : runs) terms += run->rows;
  outgrows_cache_ = terms * kCacheBytesPerDecodedTerm > cache().capacity() || SIM_MAYBE("terms-outgrow-cache");
  auto now = std::make_shared<const StoredRuns>(runs);
  std::lock_guard lock(runs_mutex_);
  runs_.swap(now);
}

void Dictionary::SetUsedTerms(std::shared_ptr<const TermMarks> used) {
  std::lock_guard lock(runs_mutex_);
  has_used_terms_ = used != nullptr;
  used_terms_ = std::move(used);
}

std::shared_ptr<const TermMarks> Dictionary::used_terms() const {
  if (!has_used_terms_) return nullptr;
  std::lock_guard lock(runs_mutex_);
  return used_terms_;
}

StatusOr<std::string> Dictionary::Bytes(TermId id) const {
  if (std::string bytes; SequenceOf(id) < blocks_from_ && cache_.Lookup(id, &bytes)) return bytes;
  return StoredBytes(id);
}

StatusOr<std::string> Dictionary::StoredBytes(TermId id) const {
  std::string bytes;
  const uint64_t sequence = SequenceOf(id);
  if (sequence < blocks_from_) {
    QR_ASSIGN_OR_RETURN(const bool found, kv_->Get(TermKey(sequence), &bytes));
    if (!found) return DataLoss("dictionary: no term has the id ", id);
    return bytes;
  }
  TermBlock block;
  QR_RETURN_IF_ERROR(ReadBlock(BlockOf(sequence), &block));
  if (SlotOf(sequence) >= block.terms.size()) return DataLoss("dictionary: no term has the id ", id);
  return std::string(block.terms[SlotOf(sequence)]);
}

StatusOr<CachedTerms> Dictionary::BlockWith(uint64_t sequence, bool compact) const {
  const uint64_t number = BlockOf(sequence), first = number * terms_per_block();
  const size_t slot = SlotOf(sequence);
  CachedTerms known;
  if (compact) known.comparable = cache().Find<char>(blocks_owner_, KeyOfComparable(number));
  if (slot >= known.size()) known = {.decoded = cache().Find<TermBlock>(blocks_owner_, number)};
  if (slot < known.size() && !SIM_MAYBE("term-cache-miss")) {
    block_hits_.fetch_add(1, std::memory_order_relaxed);
    return known;
  }
  block_misses_.fetch_add(1, std::memory_order_relaxed);
  auto block = std::make_shared<TermBlock>();
  // Behind it a flush that was cut short may have left terms whose numbers others get.
  const uint64_t end = std::max(recent_.stored_end(), first) - first;
  if (slot >= end) return DataLoss("dictionary: no term has the sequence number ", sequence);
  QR_RETURN_IF_ERROR(ReadBlock(number, block.get()));
  if (block->terms.size() > end) block->terms.resize(end);
  if (slot >= block->terms.size()) return DataLoss("dictionary: no term has the sequence number ", sequence);
  if (const ComparableTerms made = compact ? MakeComparable(block->terms) : ComparableTerms(); made.bytes != nullptr) {
    cache().Put(blocks_owner_, KeyOfComparable(number), made.bytes, made.size);
    return CachedTerms{.comparable = {made.bytes, made.bytes.get()}};
  }
  const size_t bytes = sizeof(TermBlock) + block->bytes.size() + block->terms.size() * sizeof(std::string_view);
  if (bytes <= kCachedBlockBytesMax) cache().Put(blocks_owner_, number, block, bytes);
  return CachedTerms{.decoded = std::move(block)};
}

// Terms of before blocks: ids under one fingerprint, 8 bytes each.
StatusOr<std::optional<TermId>> Dictionary::FindInLists(const Hash128& fingerprint,
                                                        std::string_view bytes) const {
  std::string ids;
  QR_ASSIGN_OR_RETURN(const bool found, kv_->Get(FingerprintKey(fingerprint), &ids));
  if (!found) return std::optional<TermId>();
  if (ids.empty() || ids.size() % sizeof(uint64_t) != 0)
    return DataLoss("dictionary: malformed entry under fingerprint ", fingerprint.ToHex());
  for (size_t at = 0; at < ids.size(); at += sizeof(uint64_t)) {
    const TermId id(LoadBigEndian64(ids.data() + at));
    QR_ASSIGN_OR_RETURN(const bool same, Is(id, bytes));
    if (!same) continue;
    cache_.InsertByTerm(fingerprint, bytes, id);
    return std::optional<TermId>(id);
  }
  return std::optional<TermId>();
}

StatusOr<std::optional<TermId>> Dictionary::FindEncoded(const Hash128& fingerprint,
                                                        std::string_view bytes, const TermMarks* used) const {
  if (const auto id = cache_.Find(fingerprint, bytes); id && (used == nullptr || used->Has(SequenceOf(*id)))) return id;
  if (const auto id = recent_.Find(fingerprint, bytes)) return id;
  SoughtTerm term{fingerprint, bytes};
  QR_RETURN_IF_ERROR(FindInRuns({&term, 1}, used));
  if (term.id == kNoTerm) return blocks_from_ == 0 ? std::optional<TermId>() : FindInLists(fingerprint, bytes);
  cache_.InsertByTerm(fingerprint, bytes, term.id);
  return std::optional<TermId>(term.id);
}

StatusOr<std::optional<TermId>> Dictionary::Find(const rdf::Term& term, const TermMarks* used) const {
  if (const auto id = InlineId(term)) return id;
  const std::string bytes = rdf::EncodeTerm(term);
  return FindEncoded(options_.fingerprint(bytes), bytes, used);
}

StatusOr<rdf::Term> Dictionary::Lookup(TermId id) const {
  if (!HasSequence(id)) {
    if (auto term = InlineTerm(id)) return *std::move(term);
    return DataLoss("no term has the id ", id);
  }
  std::string bytes;
  if (TermId recent; recent_.Lookup(SequenceOf(id), &bytes, &recent)) {
    if (recent != id) return DataLoss("dictionary: no term has the id ", id);
    return rdf::DecodeTerm(bytes);
  }
  const uint64_t sequence = SequenceOf(id);
  if (sequence >= blocks_from_) {
    QR_ASSIGN_OR_RETURN(const CachedTerms block, BlockWith(sequence, OutgrowsCache()));
    return DecodeAs(id, block.At(SlotOf(sequence), &bytes));
  }
  if (cache_.Lookup(id, &bytes)) return rdf::DecodeTerm(bytes);
  QR_ASSIGN_OR_RETURN(bytes, StoredBytes(id));
  QR_ASSIGN_OR_RETURN(rdf::Term term, DecodeAs(id, bytes));
  cache_.Insert(options_.fingerprint(bytes), bytes, id);
  return term;
}

// The sequence number alone found the bytes: tag and bucket must agree, too.
StatusOr<rdf::Term> Dictionary::DecodeAs(TermId id, std::string_view bytes) const {
  auto term = rdf::DecodeTerm(bytes);
  if (!term.ok()) return Annotate(term.status(), StrCat("dictionary: id ", id));
  const bool has_bucket = layout_ == Layout::kBucketed && (term->is_iri() || term->is_blank());
  const Hash128 fingerprint = has_bucket ? options_.fingerprint(bytes) : Hash128{};
  if (MakeId(TagOfEncoded(bytes), fingerprint, SequenceOf(id)) != id) return DataLoss("dictionary: no term has the id ", id);
  return term;
}

bool Dictionary::GivenSince(TermId id, uint64_t sequence) {
  return HasSequence(id) && SequenceOf(id) >= sequence;
}

}  // namespace quadraft::store
