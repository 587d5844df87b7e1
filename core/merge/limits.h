// The bounds of mergeable graphs and of their rounds (docs/merging.md).
#ifndef QUADRAFT_CORE_MERGE_LIMITS_H_
#define QUADRAFT_CORE_MERGE_LIMITS_H_

#include <cstddef>
#include <cstdint>

namespace quadraft::merge {

// The mergeable graphs of one cluster, and the length of the IRI of a graph or of a peer's URL.
inline constexpr size_t kGraphsMax = 256;
inline constexpr size_t kNameBytesMax = 1024;
// The size of all IRIs in a graph's policies, and the peers that a site joins for one graph. Both
// must fit into the graph's record.
inline constexpr size_t kPolicyBytesMax = 32u << 10;
inline constexpr size_t kPeersMax = 16;

// The sites that a graph can have in its life. A site counts again after a restore or a rejoin.
inline constexpr size_t kSitesMax = 4096;
// A version vector gains a range when a large round breaks off, and loses it when a round with the
// same sender completes. These bound its ranges, and the entries of all ranges together.
inline constexpr size_t kRangesMax = 1024;
inline constexpr size_t kVectorEntriesMax = 64 * kSitesMax;
// A site keeps its newest tags, and accepts older ones unchecked.
inline constexpr uint64_t kTagsKept = 65'536;

// A round is one transaction as long as its differing subjects stay within both of these.
inline constexpr uint64_t kBatchDots = 100'000;
inline constexpr uint64_t kBatchBytes = 32u << 20;
// The subjects of one leaf of the hash tree always merge together, within these bounds.
inline constexpr uint64_t kLeafDotsMax = 250'000;
inline constexpr uint64_t kLeafBytesMax = 128u << 20;
// A round compares at most this many changed subjects, and otherwise uses the hash tree.
inline constexpr size_t kChangedSubjectsMax = 20'000;

// A value or a site's share under the policy `sum` has at most this many digits.
inline constexpr size_t kSumDigitsMax = 30;

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_LIMITS_H_
