// Merkle trees with inclusion and consistency proofs, as in RFC 9162, section 2.1, with SHA-256.
//
//   Frontier tree;
//   tree.Append(LeafHash("first"));
//   for (const LeafRange range : InclusionRanges(index, tree.size()))
//     path.push_back(...);    // FoldSubtrees over the hashes of SubtreesOf(range).
//   RootByInclusion(LeafHash("first"), index, tree.size(), path) == tree.Root()
//
// Nothing here stores a tree. A proof is described by the ranges of leaves whose hashes it has, so
// the caller can fetch all that it needs at once.
#ifndef QUADRAFT_CORE_LEDGER_MERKLE_H_
#define QUADRAFT_CORE_LEDGER_MERKLE_H_

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace quadraft::ledger {

inline constexpr size_t kDigestBytes = 32;
// No size or index is larger. Go's sumdb/tlog has the same bound.
inline constexpr uint64_t kTreeSizeMax = uint64_t{1} << 62;

using Digest = std::array<char, kDigestBytes>;
inline std::string_view BytesOf(const Digest& digest) { return {digest.data(), digest.size()}; }

// Hashes the concatenation of the pieces.
Digest Sha256(std::initializer_list<std::string_view> pieces);
Digest LeafHash(std::string_view data);
Digest NodeHash(const Digest& left, const Digest& right);

// The complete subtree over the leaves from `index << level` up to `(index + 1) << level`.
struct Subtree {
  uint32_t level = 0;
  uint64_t index = 0;
  friend auto operator<=>(const Subtree&, const Subtree&) = default;
};

struct HashedSubtree {
  Subtree subtree;
  Digest hash;
};

// The right edge of a growing tree, which suffices to append leaves and to compute the root.
class Frontier {
 public:
  Frontier() = default;
  // Takes the results of size() and hashes(). Returns nullopt if they do not fit each other.
  static std::optional<Frontier> Of(uint64_t size, std::vector<Digest> hashes);

  // Adds the subtrees above level 0 that this leaf completes to `completed`, unless that is null.
  void Append(const Digest& leaf_hash, std::vector<HashedSubtree>* completed = nullptr);
  Digest Root() const;

  uint64_t size() const { return size_; }
  // There is one hash for each bit of size() that is set, and the largest subtree comes first.
  const std::vector<Digest>& hashes() const { return hashes_; }

 private:
  uint64_t size_ = 0;
  std::vector<Digest> hashes_;
};

// Returns the root of the tree over these leaves.
Digest RootOf(std::span<const Digest> leaf_hashes);

// The leaves from `begin` up to `end`, which are those below one node of a tree.
struct LeafRange {
  uint64_t begin = 0, end = 0;
};
// Each hash of a proof is the root over one of these ranges. The first needs index < size, and the
// second old_size <= size.
std::vector<LeafRange> InclusionRanges(uint64_t index, uint64_t size);
std::vector<LeafRange> ConsistencyRanges(uint64_t old_size, uint64_t size);
// The root over a range is FoldSubtrees of the hashes of SubtreesOf that range.
std::vector<Subtree> SubtreesOf(LeafRange range);
Digest FoldSubtrees(std::span<const Digest> hashes);

// Returns the root to which the path leads, or nullopt if no tree of that size has such a path.
std::optional<Digest> RootByInclusion(const Digest& leaf_hash, uint64_t index, uint64_t size,
                                      std::span<const Digest> path);

struct TreeHead {
  uint64_t size = 0;
  Digest root{};
  friend bool operator==(const TreeHead&, const TreeHead&) = default;
};
// Returns true if `path` proves that the leaves of `older` are the first leaves of `newer`.
bool IsConsistent(const TreeHead& older, const TreeHead& newer, std::span<const Digest> path);

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_MERKLE_H_
