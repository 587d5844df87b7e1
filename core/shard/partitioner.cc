#include "core/shard/partitioner.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quadraft {
namespace {

// Stored data depends on these two functions, so their results must never change.
uint32_t PositionOfHash(const Hash128& hash) { return hash.low % kShardBucketCount; }
uint32_t ScaleInto(BucketRange range, uint32_t position) {
  return range.begin + position * (range.end - range.begin) / kShardBucketCount;
}

}  // namespace

struct Partitioner::Rules {
  PartitionPlan plan;
  std::string encoded;
  std::vector<BucketRange> families;
  // The keys point into `plan`.
  std::map<std::string_view, uint32_t> named;
  std::vector<uint32_t> unnamed_families;

  template <typename Table>
  typename Table::const_iterator Find(const Table& table, std::string_view iri) const {
    return plan.redacted ? table.find(DigestOfPlanKey(iri)) : table.find(iri);
  }

  uint32_t FamilyOfIri(std::string_view iri) const {
    const auto found = Find(named, iri);
    if (found != named.end()) return found->second;
    return unnamed_families[Fingerprint(iri).low % unnamed_families.size()];
  }
};

StatusOr<Partitioner> Partitioner::Parse(std::string_view text) {
  Partitioner partitioner;
  if (text.empty()) return partitioner;
  auto rules = std::make_shared<Rules>();
  QR_ASSIGN_OR_RETURN(rules->plan, ParsePartitionPlan(text));
  if (rules->plan.kind == PartitionPlan::Kind::kHash) return partitioner;
  rules->encoded = EncodePartitionPlan(rules->plan);
  const size_t bytes_max =
      rules->plan.redacted ? PartitionPlan::kRedactedBytesMax : PartitionPlan::kBytesMax;
  // ParsePartitionPlan has already checked the size of a table.
  if (rules->plan.kind != PartitionPlan::Kind::kSubjects && rules->encoded.size() > bytes_max) {
    return InvalidArgument("the plan has ", rules->encoded.size(), " bytes, and the limit is ",
                           bytes_max, "; list fewer IRIs");
  }
  uint32_t begin = 0;
  for (const PartitionPlan::Family& family : rules->plan.families) {
    const auto number = static_cast<uint32_t>(rules->families.size());
    rules->families.push_back({begin, begin + family.buckets});
    begin += family.buckets;
    if (family.predicates.empty()) rules->unnamed_families.push_back(number);
    for (const std::string& predicate : family.predicates) rules->named[predicate] = number;
    partitioner.family_count_ = number + 1;
  }
  partitioner.rules_ = std::move(rules);
  return partitioner;
}

Partitioner Partitioner::WithFingerprint(FingerprintOf fingerprint) const {
  Partitioner changed = *this;
  if (is_hash()) changed.fingerprint_ = fingerprint;
  return changed;
}

Partitioner Partitioner::WithGeneration(uint64_t generation) const {
  Partitioner changed = *this;
  changed.generation_ = generation;
  return changed;
}

Partitioner Partitioner::Redacted() const {
  if (is_hash() || plan().redacted || (plan().prefixes.empty() && rules_->named.empty()))
    return *this;
  PartitionPlan redacted = plan();
  redacted.redacted = true;
  redacted.prefixes.clear();
  for (const auto& [prefix, buckets] : plan().prefixes)
    redacted.prefixes[DigestOfPlanKey(prefix)] = buckets;
  for (PartitionPlan::Family& family : redacted.families) {
    for (std::string& predicate : family.predicates) predicate = DigestOfPlanKey(predicate);
  }
  return Parse(EncodePartitionPlan(redacted)).value().WithGeneration(generation_);
}

std::string_view Partitioner::encoded() const {
  return is_hash() ? std::string_view() : rules_->encoded;
}

const PartitionPlan& Partitioner::plan() const {
  static const PartitionPlan kHashPlan;
  return is_hash() ? kHashPlan : rules_->plan;
}

uint32_t Partitioner::PositionOfEncoded(std::string_view subject) const {
  const Hash128 hash = fingerprint_(subject);
  const uint32_t hashed = PositionOfHash(hash);
  if (!groups_subjects() || !subject.starts_with(static_cast<char>(rdf::TermKind::kIri)))
    return hashed;
  const std::string_view iri = subject.substr(1);
  const PartitionPlan& plan = rules_->plan;
  if (plan.kind == PartitionPlan::Kind::kSubjects) {
    // The upper half of the hash is SubjectTable::KeyOf.
    const uint32_t group = plan.subjects.GroupOf(hash.high);
    return ScaleInto(EvenBucketRange(group, plan.subjects.groups()), hashed);
  }
  if (plan.kind == PartitionPlan::Kind::kRange) {
    const auto above = std::upper_bound(plan.splitters.begin(), plan.splitters.end(), iri);
    return ScaleInto(EvenBucketRange(above - plan.splitters.begin(), plan.splitters.size() + 1),
                     hashed);
  }
  const std::string_view prefix = PrefixOfIri(iri, plan.segments);
  if (plan.kind == PartitionPlan::Kind::kPrefix) return PositionOfHash(Fingerprint(prefix));
  const auto listed = rules_->Find(plan.prefixes, prefix);
  return listed == plan.prefixes.end() ? hashed : ScaleInto(listed->second, hashed);
}

uint32_t Partitioner::FamilyOfEncoded(std::string_view predicate) const {
  return has_families() && !predicate.empty() ? rules_->FamilyOfIri(predicate.substr(1)) : 0;
}

uint32_t Partitioner::FamilyOf(const rdf::Term& predicate) const {
  return has_families() ? rules_->FamilyOfIri(predicate.value) : 0;
}

BucketRange Partitioner::BucketsOfFamily(uint32_t family) const {
  return has_families() ? rules_->families[family] : BucketRange{0, kShardBucketCount};
}

uint32_t Partitioner::BucketAt(uint32_t position, uint32_t family) const {
  return ScaleInto(BucketsOfFamily(family), position);
}

std::vector<BucketRange> Partitioner::BucketsOf(const std::optional<rdf::Term>& subject,
                                                std::optional<uint32_t> family) const {
  if (!subject) return {family ? BucketsOfFamily(*family) : BucketRange{0, kShardBucketCount}};
  const uint32_t position = PositionOfEncoded(rdf::EncodeTerm(*subject));
  std::vector<BucketRange> ranges;
  for (uint32_t i = family.value_or(0); i <= family.value_or(family_count_ - 1); ++i) {
    const uint32_t bucket = BucketAt(position, i);
    ranges.push_back({bucket, bucket + 1});
  }
  return ranges;
}

}  // namespace quadraft
