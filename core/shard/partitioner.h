// Gives each quad its bucket (docs/adr/0029-partitioners.md). A Raft group follows one partitioner
// for its whole life, so a new one needs a new generation of shards.
//
//   QR_ASSIGN_OR_RETURN(const Partitioner partitioner, Partitioner::Parse("prefix:1"));
//   const uint32_t bucket = partitioner.BucketOf(quad.subject, quad.predicate);
//
// The predicate selects a family, which is a range of buckets, and the subject selects a position
// within it. Most partitioners have one family. None looks at the object or the graph.
#ifndef QUADRAFT_CORE_SHARD_PARTITIONER_H_
#define QUADRAFT_CORE_SHARD_PARTITIONER_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/rdf/term.h"
#include "core/shard/partition_plan.h"

namespace quadraft {

// It is immutable and cheap to copy, and any thread may use it.
class Partitioner {
 public:
  using FingerprintOf = Hash128 (*)(std::string_view encoded);

  // This partitioner hashes the subject.
  Partitioner() = default;
  // Accepts what ParsePartitionPlan does, and the empty text for the hash partitioner.
  static StatusOr<Partitioner> Parse(std::string_view text);
  // The hash partitioner must agree with the dictionary, whose fingerprints collide in some tests.
  Partitioner WithFingerprint(FingerprintOf fingerprint) const;

  // Returns a partitioner that gives every quad the same bucket, and whose plan has digests in
  // place of prefixes and predicates. Splitters stay, because digests have no order.
  Partitioner Redacted() const;
  // Returns true if the two differ at most in being redacted.
  bool PlacesLike(const Partitioner& other) const {
    return *this == other || Redacted() == other.Redacted();
  }

  // The generation is the lowest Raft group that follows this partitioner, or zero for the one with
  // which the cluster was founded (docs/adr/0050-repartitioning.md). Comparisons ignore it.
  uint64_t generation() const { return generation_; }
  Partitioner WithGeneration(uint64_t generation) const;

  // Returns JSON, or the empty text for the hash partitioner.
  std::string_view encoded() const;
  const PartitionPlan& plan() const;
  // Only with this partitioner is every shard a fair sample of the dataset.
  bool is_hash() const { return rules_ == nullptr; }
  // Returns true if the quads of one subject may lie in several buckets.
  bool has_families() const { return family_count_ > 1; }
  uint32_t family_count() const { return family_count_; }
  // Returns true if subjects that refer to each other are likely to share a shard.
  bool groups_subjects() const { return !is_hash() && !has_families(); }

  // These three take the output of rdf::EncodeTerm. A position is below kShardBucketCount.
  uint32_t PositionOfEncoded(std::string_view subject) const;
  uint32_t FamilyOfEncoded(std::string_view predicate) const;
  uint32_t BucketOfEncoded(std::string_view subject, std::string_view predicate) const {
    return BucketAt(PositionOfEncoded(subject), FamilyOfEncoded(predicate));
  }

  uint32_t FamilyOf(const rdf::Term& predicate) const;
  BucketRange BucketsOfFamily(uint32_t family) const;
  uint32_t BucketAt(uint32_t position, uint32_t family) const;
  uint32_t BucketOf(const rdf::Term& subject, const rdf::Term& predicate) const {
    return BucketAt(PositionOfEncoded(rdf::EncodeTerm(subject)), FamilyOf(predicate));
  }

  // Returns the ascending ranges that can have quads of a subject in a family. Nullopt means any.
  std::vector<BucketRange> BucketsOf(const std::optional<rdf::Term>& subject,
                                     std::optional<uint32_t> family) const;
  std::optional<uint32_t> FamilyIfKnown(const std::optional<rdf::Term>& predicate) const {
    return predicate ? std::optional(FamilyOf(*predicate)) : std::nullopt;
  }

  // Returns true if two quads, given as their terms or their numbers in one write set, surely share
  // a bucket. That spares the hashing for neighbours.
  bool KeepsTogether(const rdf::Quad& a, const rdf::Quad& b) const {
    return a.subject == b.subject && (!has_families() || a.predicate == b.predicate);
  }
  bool KeepsTogether(const std::array<uint32_t, 4>& a, const std::array<uint32_t, 4>& b) const {
    return a[0] == b[0] && (!has_families() || a[1] == b[1]);
  }

  friend bool operator==(const Partitioner& a, const Partitioner& b) {
    return a.encoded() == b.encoded();
  }

 private:
  struct Rules;

  std::shared_ptr<const Rules> rules_;
  FingerprintOf fingerprint_ = &Fingerprint;
  uint32_t family_count_ = 1;
  uint64_t generation_ = 0;
};

// Returns the ascending numbers of the shards that overlap some ascending ranges.
template <typename ShardOfBucket>
std::vector<size_t> ShardsOverlapping(const std::vector<BucketRange>& ranges,
                                      ShardOfBucket shard_of) {
  std::vector<size_t> shards;
  for (const BucketRange& range : ranges) {
    for (size_t shard = shard_of(range.begin), last = shard_of(range.end - 1); shard <= last;
         ++shard) {
      if (shards.empty() || shards.back() != shard) shards.push_back(shard);
    }
  }
  return shards;
}

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SHARD_PARTITIONER_H_
