// The hash tree by which two sites find the subjects whose dots differ.
//
// A subject belongs to the leaf that its hash names. A node is the sum of the fingerprints of all
// dots below it, and has 16 children. The tree does not depend on shards or on a partitioner.
//
//   HashTree tree;
//   tree.Add(LeafOf(dot.subject), rdf::QuadFingerprint(quad));
//   std::vector<Hash128> top = tree.Children(/*depth=*/0, /*node=*/0);
#ifndef QUADRAFT_CORE_MERGE_HASH_TREE_H_
#define QUADRAFT_CORE_MERGE_HASH_TREE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::merge {

inline constexpr uint32_t kChildren = 16;
// The root has the depth 0, and the leaves have this depth.
inline constexpr uint32_t kLeafDepth = 4;
constexpr uint32_t NodesAt(uint32_t depth) { return uint32_t{1} << (4 * depth); }
inline constexpr uint32_t kLeaves = NodesAt(kLeafDepth);

// The leaves in [first, end).
struct LeafRange {
  uint32_t first = 0;
  uint32_t end = kLeaves;
  bool Contains(uint32_t leaf) const { return first <= leaf && leaf < end; }
};

// `subject` is the output of rdf::EncodeTerm.
uint32_t LeafOfEncoded(std::string_view subject);
uint32_t LeafOf(const rdf::Term& subject);

// Messages carry hashes as 16 bytes each. The decoder returns InvalidArgument unless it finds
// exactly `count` of them.
std::string EncodeHashes(std::span<const Hash128> hashes);
StatusOr<std::vector<Hash128>> DecodeHashes(std::string_view bytes, size_t count);

class HashTree {
 public:
  void Add(uint32_t leaf, const Hash128& sum);
  const Hash128& root() const { return root_; }
  // `depth` is below kLeafDepth, and `node` below NodesAt(depth).
  std::vector<Hash128> Children(uint32_t depth, uint32_t node) const;

 private:
  // Empty leaves are left out.
  std::map<uint32_t, Hash128> leaves_;
  Hash128 root_;
};

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_HASH_TREE_H_
