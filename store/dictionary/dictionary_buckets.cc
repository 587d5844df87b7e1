// The part of Dictionary that finds buckets. It caches them for whole blocks of terms.
#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kPartitionerKey(&kPartitionerKind, 1);
// The cache keeps the places under the store's partitioner apart from the hashed ones by this bit.
constexpr uint64_t kPartitionedBlock = uint64_t{1} << 63;
// The bits between that one and the number of the block hold the generation.
constexpr int kGenerationShift = 40;

// A value that begins with this byte lists the plans of several generations (store/FORMAT.md).
constexpr char kGenerationsFormat = 1;

std::string EncodePartitioners(const Partitioner& first,
                               const std::map<uint64_t, Partitioner>& later) {
  if (later.empty()) return std::string(first.encoded());
  std::string out(1, kGenerationsFormat);
  PutLengthPrefixed(&out, first.encoded());
  for (const auto& [generation, partitioner] : later) {
    PutVarint(&out, generation);
    PutLengthPrefixed(&out, partitioner.encoded());
  }
  return out;
}

StatusOr<Partitioner> ParseStoredPlan(std::string_view plan) {
  StatusOr<Partitioner> stored = Partitioner::Parse(plan);
  if (stored.ok()) return stored;
  return DataLoss("dictionary: the partitioner is malformed: ", stored.status().message());
}

bool MayBeSubject(IdTag tag) { return tag == IdTag::kIri || tag == IdTag::kBlank; }

}  // namespace

struct Dictionary::BlockPlaces {
  static TermPlace Of(std::string_view term, const Partitioner& partitioner) {
    return {static_cast<uint16_t>(partitioner.PositionOfEncoded(term)),
            static_cast<uint16_t>(partitioner.FamilyOfEncoded(term))};
  }

  size_t count = 0;
  std::array<TermPlace, kPackedTermsPerBlock> places{};
};

Status Dictionary::LoadPartitioner() {
  std::string text;
  QR_ASSIGN_OR_RETURN(const bool found, kv_->Get(kPartitionerKey, &text));
  if (!found) return OkStatus();
  std::string_view plan = text, rest;
  bool whole = true;
  if (text.starts_with(kGenerationsFormat)) {
    rest = plan.substr(1);
    whole = GetLengthPrefixed(&rest, &plan);
  }
  QR_ASSIGN_OR_RETURN(partitioner_, ParseStoredPlan(plan));
  is_partitioned_ = !partitioner_.is_hash();
  for (uint64_t generation = 0; whole && !rest.empty();) {
    whole = GetVarint(&rest, &generation) && GetLengthPrefixed(&rest, &plan);
    QR_ASSIGN_OR_RETURN(const Partitioner later, ParseStoredPlan(plan));
    generations_[generation] =
        later.WithFingerprint(options_.fingerprint).WithGeneration(generation);
  }
  return whole ? OkStatus() : DataLoss("dictionary: the list of partitioners is malformed");
}

const Partitioner& Dictionary::PartitionerOf(GroupId group) const {
  const auto above = generations_.upper_bound(group.value());
  return above == generations_.begin() ? partitioner() : std::prev(above)->second;
}

Status Dictionary::AddGeneration(const Partitioner& partitioner, std::span<const GroupId> stored) {
  const std::map<uint64_t, Partitioner> before = generations_;
  const auto [added, is_new] = generations_.try_emplace(partitioner.generation());
  // After a crash, the node replays records from before a redaction.
  if (is_new || partitioner.plan().redacted)
    added->second = partitioner.WithFingerprint(options_.fingerprint);
  for (auto old = generations_.begin(); old != added;) {
    const auto follows = [&old](GroupId group) {
      return group.value() >= old->first && group.value() < std::next(old)->first;
    };
    old->second = old->second.Redacted();
    old = std::ranges::any_of(stored, follows) ? std::next(old) : generations_.erase(old);
  }
  if (generations_ == before) return OkStatus();
  QR_RETURN_IF_ERROR(SetPartitioner(this->partitioner().Redacted()));
  KvBatch batch;
  batch.Put(kPartitionerKey, EncodePartitioners(this->partitioner(), generations_));
  return kv_->Write(&batch, /*sync=*/false);
}

// The store keeps its writes in order, so no quad can become durable before this one.
Status Dictionary::SetPartitioner(const Partitioner& partitioner) {
  if (partitioner == this->partitioner()) return OkStatus();
  if (is_partitioned_ && !partitioner.PlacesLike(partitioner_))
    return DataLoss("the store has another partitioner than its cluster");
  // After a crash, the node replays records from before the redaction.
  if (is_partitioned_ && !partitioner.plan().redacted) return OkStatus();
  KvBatch batch;
  batch.Put(kPartitionerKey, EncodePartitioners(partitioner, generations_));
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
  const uint64_t sequence = IdValueOf(id);
  if (layout_ == Layout::kBucketed || !MayBeSubject(TagOf(id)) ||
      sequence >= recent_.stored_end()) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    return BlockPlaces::Of(rdf::EncodeTerm(term), partitioner);
  }
  QR_ASSIGN_OR_RETURN(const auto block, PlacesWith(sequence, partitioner));
  return block->places[SlotOf(sequence)];
}

StatusOr<std::shared_ptr<const Dictionary::BlockPlaces>> Dictionary::PlacesWith(
    uint64_t sequence, const Partitioner& partitioner) const {
  const uint64_t placed = kPartitionedBlock | partitioner.generation() << kGenerationShift;
  const uint64_t key = BlockOf(sequence) | (partitioner.is_hash() ? 0 : placed);
  auto known = cache().Find<BlockPlaces>(buckets_owner_, key);
  if (known != nullptr && SlotOf(sequence) < known->count) return known;
  QR_ASSIGN_OR_RETURN(const CachedTerms block, BlockWith(sequence, OutgrowsCache()));
  auto found = std::make_shared<BlockPlaces>();
  for (std::string scratch; found->count < block.size();) {
    const std::string_view term = block.At(found->count, &scratch);
    const bool has_place = !term.empty() && MayBeSubject(TagOfEncoded(term));
    found->places[found->count++] = has_place ? BlockPlaces::Of(term, partitioner) : TermPlace();
  }
  cache().Put(buckets_owner_, key, found, sizeof(BlockPlaces));
  return std::shared_ptr<const BlockPlaces>(std::move(found));
}

Status Dictionary::BucketsOf(std::span<const TermId> ids, std::vector<uint32_t>* out) const {
  out->assign(ids.size(), kUnknownBucket);
  const uint64_t stored_end = recent_.stored_end();
  const auto is_stored_subject = [stored_end](TermId id) {
    return MayBeSubject(TagOf(id)) && SequenceOf(id) < stored_end;
  };
  // The cache finds all blocks together, so that the misses of scattered ids overlap.
  std::vector<std::pair<uint64_t, uint64_t>> names;
  for (const TermId id : ids) {
    const uint64_t number = BlockOf(SequenceOf(id));
    if (layout_ == Layout::kDense && is_stored_subject(id) &&
        (names.empty() || names.back().second != number))
      names.emplace_back(buckets_owner_, number);
  }
  std::vector<std::shared_ptr<const void>> blocks(names.size());
  cache().FindAll(names, blocks);
  for (size_t i = 0, next = 0; i < ids.size(); ++i) {
    if (!is_stored_subject(ids[i])) continue;
    if (layout_ == Layout::kBucketed) {
      QR_ASSIGN_OR_RETURN((*out)[i], BucketOf(ids[i]));
      continue;
    }
    const uint64_t sequence = SequenceOf(ids[i]);
    if (names[next].second != BlockOf(sequence)) ++next;
    const auto block = [&] { return static_cast<const BlockPlaces*>(blocks[next].get()); };
    if (block() == nullptr || SlotOf(sequence) >= block()->count) {
      QR_ASSIGN_OR_RETURN(blocks[next], PlacesWith(sequence, hashing_));
    }
    (*out)[i] = block()->places[SlotOf(sequence)].position;
  }
  return OkStatus();
}

StatusOr<uint32_t> Dictionary::BucketOf(TermId id) const {
  if (layout_ == Layout::kBucketed && MayBeSubject(TagOf(id)))
    return static_cast<uint32_t>(IdValueOf(id) >> kSequenceBits);
  QR_ASSIGN_OR_RETURN(const TermPlace place, PlaceOfTerm(id, hashing_));
  return uint32_t{place.position};
}

StatusOr<QuadBucket> Dictionary::BucketOfQuad(TermId subject, TermId predicate) const {
  return BucketOfQuad(is_partitioned_ ? partitioner_ : hashing_, subject, predicate);
}

StatusOr<QuadBucket> Dictionary::BucketOfQuad(const Partitioner& partitioner, TermId subject,
                                              TermId predicate) const {
  if (partitioner.is_hash()) {
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, BucketOf(subject));
    return QuadBucket{bucket};
  }
  QR_ASSIGN_OR_RETURN(const TermPlace of_subject, PlaceOfTerm(subject, partitioner));
  if (!partitioner.has_families()) return QuadBucket{of_subject.position};
  QR_ASSIGN_OR_RETURN(const TermPlace of_predicate, PlaceOfTerm(predicate, partitioner));
  return QuadBucket{.bucket = partitioner.BucketAt(of_subject.position, of_predicate.family),
                    .depends_on_predicate = true};
}

}  // namespace quadraft::store
