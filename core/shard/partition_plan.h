// The description of a partitioner (partitioner.h), and its form as JSON (docs/partitioning.md).
#ifndef QUADRAFT_CORE_SHARD_PARTITION_PLAN_H_
#define QUADRAFT_CORE_SHARD_PARTITION_PLAN_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "core/shard/subject_table.h"

namespace quadraft {

struct PartitionPlan {
  enum class Kind : uint8_t { kHash, kPrefix, kRange, kLocality, kPredicate, kHybrid, kSubjects };
  // These are the names of the kinds, in their order.
  static constexpr std::string_view kKindNames[] = {"hash",      "prefix", "range",   "locality",
                                                    "predicate", "hybrid", "subjects"};
  static constexpr uint32_t kSegmentsMax = 16, kFamiliesMax = 64;
  // This limits the output of EncodePartitionPlan.
  static constexpr size_t kBytesMax = 1u << 20;
  // A digest takes 35 bytes in a list, and nearly all keys of a full plan take at least 5.
  static constexpr size_t kRedactedBytesMax = 8 * kBytesMax;
  // This limits the output of SubjectTable::Encode, which takes a third more in a plan.
  static constexpr size_t kTableBytesMax = 3 * kBytesMax;

  // The predicates that no family names are hashed into the families that name none.
  struct Family {
    uint32_t buckets = 0;
    std::vector<std::string> predicates;
  };

  std::string_view name() const { return kKindNames[static_cast<size_t>(kind)]; }

  Kind kind = Kind::kHash;
  // For kPrefix and kLocality, this is the argument of PrefixOfIri.
  uint32_t segments = 0;
  // For kRange, these ascending IRIs each begin a range. All ranges get equally many buckets.
  std::vector<std::string> splitters;
  // For kLocality, the subjects of each prefix are hashed into its buckets.
  std::map<std::string, BucketRange, std::less<>> prefixes;
  // For kPredicate and kHybrid, the families take the buckets in this order.
  std::vector<Family> families;
  // For kLocality and kHybrid, the prefixes and the predicates are results of DigestOfPlanKey.
  bool redacted = false;
  // For kSubjects, this gives each IRI a group. All groups get equally many buckets.
  SubjectTable subjects;
};

// Returns the first half of the SHA-256 of a prefix or a predicate, as 32 hexadecimal digits.
std::string DigestOfPlanKey(std::string_view iri);

// Returns one of `parts` ranges of about equal size, as the shards of a new cluster have them.
constexpr BucketRange EvenBucketRange(uint64_t part, uint64_t parts) {
  return {static_cast<uint32_t>(kShardBucketCount * part / parts),
          static_cast<uint32_t>(kShardBucketCount * (part + 1) / parts)};
}

// Returns an IRI up to the end of its host and of `segments` further segments. In an IRI without a
// host, such as a URN, colons end segments too, and the first segment stands for the host.
std::string_view PrefixOfIri(std::string_view iri, uint32_t segments);

// Reads JSON, or one of the short forms `hash`, `prefix:SEGMENTS` and `predicate:FAMILIES`. Returns
// InvalidArgument, which names the field, unless the plan gives every quad one bucket.
StatusOr<PartitionPlan> ParsePartitionPlan(std::string_view text);
// Returns JSON on one line.
std::string EncodePartitionPlan(const PartitionPlan& plan);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SHARD_PARTITION_PLAN_H_
