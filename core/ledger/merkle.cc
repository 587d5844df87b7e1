#include "core/ledger/merkle.h"

#include <openssl/sha.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::ledger {
namespace {

constexpr std::string_view kLeafPrefix("\0", 1), kNodePrefix = "\1";

// The left child of a node has the largest power of two below the number of the node's leaves.
uint64_t MiddleOf(LeafRange range) {
  return range.begin + std::bit_floor(range.end - range.begin - 1);
}

}  // namespace

Digest Sha256(std::initializer_list<std::string_view> pieces) {
  SHA256_CTX context;
  SHA256_Init(&context);
  for (const std::string_view piece : pieces) SHA256_Update(&context, piece.data(), piece.size());
  Digest digest;
  SHA256_Final(reinterpret_cast<uint8_t*>(digest.data()), &context);
  return digest;
}

Digest LeafHash(std::string_view data) {
  return Sha256({QR_MUTANT("leaf-hashed-as-node") ? kNodePrefix : kLeafPrefix, data});
}

Digest NodeHash(const Digest& left, const Digest& right) {
  return Sha256({kNodePrefix, BytesOf(left), BytesOf(right)});
}

std::optional<Frontier> Frontier::Of(uint64_t size, std::vector<Digest> hashes) {
  if (size > kTreeSizeMax || hashes.size() != static_cast<size_t>(std::popcount(size)))
    return std::nullopt;
  Frontier frontier;
  frontier.size_ = size;
  frontier.hashes_ = std::move(hashes);
  return frontier;
}

void Frontier::Append(const Digest& leaf_hash, std::vector<HashedSubtree>* completed) {
  Digest hash = leaf_hash;
  for (uint32_t level = 0; ((size_ >> level) & 1) != 0; ++level) {
    hash = NodeHash(hashes_.back(), hash);
    hashes_.pop_back();
    if (completed != nullptr) completed->push_back({{level + 1, size_ >> (level + 1)}, hash});
  }
  hashes_.push_back(hash);
  ++size_;
}

Digest Frontier::Root() const { return FoldSubtrees(hashes_); }

Digest RootOf(std::span<const Digest> leaf_hashes) {
  Frontier tree;
  for (const Digest& hash : leaf_hashes) tree.Append(hash);
  return tree.Root();
}

std::vector<LeafRange> InclusionRanges(uint64_t index, uint64_t size) {
  QR_CHECK(index < size);
  std::vector<LeafRange> ranges;
  for (LeafRange node{0, size}; node.end - node.begin > 1;) {
    const LeafRange left{node.begin, MiddleOf(node)}, right{left.end, node.end};
    ranges.push_back(index < left.end ? right : left);
    node = index < left.end ? left : right;
  }
  std::ranges::reverse(ranges);
  return ranges;
}

std::vector<LeafRange> ConsistencyRanges(uint64_t old_size, uint64_t size) {
  QR_CHECK(old_size <= size);
  std::vector<LeafRange> ranges;
  if (old_size == 0) return ranges;
  LeafRange node{0, size};
  while (node.end != old_size) {
    const LeafRange left{node.begin, MiddleOf(node)}, right{left.end, node.end};
    ranges.push_back(old_size <= left.end ? right : left);
    node = old_size <= left.end ? left : right;
  }
  // A node that begins at zero is the old root, which the verifier has.
  if (node.begin != 0) ranges.push_back(node);
  std::ranges::reverse(ranges);
  return ranges;
}

std::vector<Subtree> SubtreesOf(LeafRange range) {
  std::vector<Subtree> subtrees;
  while (range.begin < range.end) {
    const uint64_t leaves = std::bit_floor(range.end - range.begin);
    QR_CHECK(range.begin % leaves == 0);
    subtrees.push_back({static_cast<uint32_t>(std::countr_zero(leaves)), range.begin / leaves});
    range.begin += leaves;
  }
  return subtrees;
}

Digest FoldSubtrees(std::span<const Digest> hashes) {
  if (hashes.empty()) return Sha256({});
  Digest root = hashes.back();
  for (size_t i = hashes.size() - 1; i > 0; --i) root = NodeHash(hashes[i - 1], root);
  return root;
}

std::optional<Digest> RootByInclusion(const Digest& leaf_hash, uint64_t index, uint64_t size,
                                      std::span<const Digest> path) {
  if (index >= size || size > kTreeSizeMax) return std::nullopt;
  const std::vector<LeafRange> ranges = InclusionRanges(index, size);
  if (ranges.size() != path.size()) return std::nullopt;
  Digest root = leaf_hash;
  for (size_t i = 0; i < path.size(); ++i)
    root = ranges[i].begin > index ? NodeHash(root, path[i]) : NodeHash(path[i], root);
  return root;
}

// Both roots are built from the last complete subtree of the old tree. The hashes to its left
// belong to both trees, and those to its right only to the new one.
bool IsConsistent(const TreeHead& older, const TreeHead& newer, std::span<const Digest> path) {
  if (older.size > newer.size || newer.size > kTreeSizeMax) return false;
  const std::vector<LeafRange> ranges = ConsistencyRanges(older.size, newer.size);
  if (ranges.size() != path.size()) return false;
  if (older.size == 0) return older.root == Sha256({}) && (newer.size > 0 || older == newer);
  const bool begins_inside = !ranges.empty() && ranges[0].end == older.size;
  Digest old_root = begins_inside ? path[0] : older.root;
  Digest new_root = old_root;
  for (size_t i = begins_inside ? 1 : 0; i < path.size(); ++i) {
    if (ranges[i].begin >= older.size) {
      new_root = NodeHash(new_root, path[i]);
    } else {
      old_root = NodeHash(path[i], old_root);
      new_root = NodeHash(path[i], new_root);
    }
  }
  return old_root == older.root && new_root == newer.root;
}

}  // namespace quadraft::ledger
