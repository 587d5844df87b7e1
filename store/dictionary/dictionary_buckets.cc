// The part of Dictionary that finds buckets. It caches them for whole blocks of terms.
#include <array>
#include <string>
#include <utility>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kPartitionerKey(&kPartitionerKind, 1);
// The cache keeps the places under the store's partitioner apart from the hashed ones by this bit.
constexpr uint64_t kPartitionedBlock = uint64_t{1} << 63;

bool MayBeSubject(IdTag tag) { return tag == IdTag::kIri || tag == IdTag::kBlank; }

}  // namespace

struct Dictionary::BlockPlaces {
  size_t count = 0;
  std::array<TermPlace, kPackedTermsPerBlock> places{};
};

Status Dictionary::LoadPartitioner() {
  std::string text;
  QR_ASSIGN_OR_RETURN(const bool found, kv_->Get(kPartitionerKey, &text));
  if (!found) return OkStatus();
  StatusOr<Partitioner> stored = Partitioner::Parse(text);
  if (!stored.ok())
    return DataLoss("dictionary: the partitioner is malformed: ", stored.status().message());
  partitioner_ = *std::move(stored);
  is_partitioned_ = true;
  return OkStatus();
}

// The store keeps its writes in order, so no quad can become durable before this one.
Status Dictionary::SetPartitioner(const Partitioner& partitioner) {
  if (partitioner == this->partitioner()) return OkStatus();
  if (is_partitioned_ && !partitioner.PlacesLike(partitioner_))
    return DataLoss("the store has another partitioner than its cluster");
  // After a crash, the node replays records from before the redaction.
  if (is_partitioned_ && !partitioner.plan().redacted) return OkStatus();
  KvBatch batch;
  batch.Put(kPartitionerKey, partitioner.encoded());
  QR_RETURN_IF_ERROR(kv_->Write(&batch, /*sync=*/false));
  if (is_partitioned_) {
    redacted_ = partitioner;
    is_redacted_ = true;
  } else {
    partitioner_ = partitioner;
    is_partitioned_ = true;
  }
  return OkStatus();
}

StatusOr<Dictionary::TermPlace> Dictionary::PlaceOfTerm(TermId id,
                                                        const Partitioner& partitioner) const {
  const auto place_of = [&partitioner](std::string_view term) {
    return TermPlace{static_cast<uint16_t>(partitioner.PositionOfEncoded(term)),
                     static_cast<uint16_t>(partitioner.FamilyOfEncoded(term))};
  };
  const uint64_t sequence = IdValueOf(id);
  if (layout_ == Layout::kBucketed || !MayBeSubject(TagOf(id)) ||
      sequence >= recent_.stored_end()) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    return place_of(rdf::EncodeTerm(term));
  }
  const uint64_t key = BlockOf(sequence) | (partitioner.is_hash() ? 0 : kPartitionedBlock);
  const size_t slot = SlotOf(sequence);
  const auto known = cache().Find<BlockPlaces>(buckets_owner_, key);
  if (known != nullptr && slot < known->count) return known->places[slot];
  QR_ASSIGN_OR_RETURN(const auto block, BlockWith(sequence));
  auto found = std::make_shared<BlockPlaces>();
  for (const std::string_view term : block->terms) {
    const bool has_place = !term.empty() && MayBeSubject(TagOfEncoded(term));
    found->places[found->count++] = has_place ? place_of(term) : TermPlace();
  }
  cache().Put(buckets_owner_, key, found, sizeof(BlockPlaces));
  return found->places[slot];
}

StatusOr<uint32_t> Dictionary::BucketOf(TermId id) const {
  if (layout_ == Layout::kBucketed && MayBeSubject(TagOf(id)))
    return static_cast<uint32_t>(IdValueOf(id) >> kSequenceBits);
  QR_ASSIGN_OR_RETURN(const TermPlace place, PlaceOfTerm(id, hashing_));
  return uint32_t{place.position};
}

StatusOr<QuadBucket> Dictionary::BucketOfQuad(TermId subject, TermId predicate) const {
  if (!is_partitioned_) {
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, BucketOf(subject));
    return QuadBucket{bucket};
  }
  QR_ASSIGN_OR_RETURN(const TermPlace of_subject, PlaceOfTerm(subject, partitioner_));
  if (!partitioner_.has_families()) return QuadBucket{of_subject.position};
  QR_ASSIGN_OR_RETURN(const TermPlace of_predicate, PlaceOfTerm(predicate, partitioner_));
  return QuadBucket{.bucket = partitioner_.BucketAt(of_subject.position, of_predicate.family),
                    .depends_on_predicate = true};
}

}  // namespace quadraft::store
