#include "core/ledger/merkle.h"

#include <gtest/gtest.h>

#include <map>

#include "core/ledger/testing.h"

namespace quadraft::ledger {
namespace {

std::vector<Digest> NumberedLeaves(uint64_t size) {
  std::vector<Digest> hashes;
  hashes.reserve(size);
  for (uint64_t i = 0; i < size; ++i) hashes.push_back(LeafHash(StrCat(i)));
  return hashes;
}

// This is the definition in RFC 9162, section 2.1.1.
Digest RootByDefinition(std::span<const Digest> leaves) {
  if (leaves.size() == 1) return leaves[0];
  size_t left = 1;
  while (2 * left < leaves.size()) left *= 2;
  return NodeHash(RootByDefinition(leaves.first(left)), RootByDefinition(leaves.subspan(left)));
}

std::string RangesText(const std::vector<LeafRange>& ranges) {
  std::string text;
  for (const LeafRange range : ranges) StrAppend(&text, "[", range.begin, ",", range.end, ")");
  return text;
}

// The expected values are those of `printf '' | sha256sum` and `printf '\0' | sha256sum`.
TEST(MerkleTest, HashesTheEmptyTreeAndTheEmptyLeaf) {
  EXPECT_EQ(HexEncode(BytesOf(Frontier().Root())),
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  EXPECT_EQ(HexEncode(BytesOf(LeafHash(""))),
            "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d");
}

TEST(MerkleTest, DescribesProofsInATreeOfSevenLeaves) {
  EXPECT_EQ(RangesText(InclusionRanges(3, 7)), "[2,3)[0,2)[4,7)");
  EXPECT_EQ(RangesText(InclusionRanges(6, 7)), "[4,6)[0,4)");
  EXPECT_EQ(RangesText(ConsistencyRanges(3, 7)), "[2,3)[3,4)[0,2)[4,7)");
  EXPECT_EQ(RangesText(ConsistencyRanges(4, 7)), "[4,7)");
  EXPECT_EQ(RangesText(ConsistencyRanges(6, 7)), "[4,6)[6,7)[0,4)");
  EXPECT_EQ(RangesText(ConsistencyRanges(7, 7)), "");
}

TEST(MerkleTest, AFrontierYieldsEveryRootAndEverySubtree) {
  const std::vector<Digest> leaves = NumberedLeaves(70);
  std::map<Subtree, Digest> stored;
  Frontier tree;
  for (uint64_t size = 1; size <= leaves.size(); ++size) {
    std::vector<HashedSubtree> completed = {{{0, size - 1}, leaves[size - 1]}};
    tree = Frontier::Of(tree.size(), tree.hashes()).value();
    tree.Append(leaves[size - 1], &completed);
    for (const HashedSubtree& one : completed) stored[one.subtree] = one.hash;
    ASSERT_EQ(tree.Root(), RootByDefinition(std::span(leaves).first(size)));
    for (const LeafRange range : InclusionRanges(size / 3, size)) {
      std::vector<Digest> hashes;
      for (const Subtree subtree : SubtreesOf(range)) hashes.push_back(stored.at(subtree));
      EXPECT_EQ(FoldSubtrees(hashes), PathOver(leaves, {range})[0]);
    }
  }
  EXPECT_FALSE(Frontier::Of(3, {leaves[0]}));
}

TEST(MerkleTest, AnInclusionProofFitsOnlyItsLeafAndIndex) {
  for (uint64_t size = 1; size <= 20; ++size) {
    const std::vector<Digest> leaves = NumberedLeaves(size);
    const Digest root = RootOf(leaves);
    for (uint64_t index = 0; index < size; ++index) {
      std::vector<Digest> path = PathOver(leaves, InclusionRanges(index, size));
      for (uint64_t claimed = 0; claimed <= size; ++claimed)
        EXPECT_EQ(RootByInclusion(leaves[index], claimed, size, path) == root, claimed == index);
      EXPECT_NE(RootByInclusion(LeafHash("other"), index, size, path), root);
      path.push_back(root);
      EXPECT_FALSE(RootByInclusion(leaves[index], index, size, path));
    }
  }
  EXPECT_FALSE(RootByInclusion(Digest(), 0, UINT64_MAX, {}));
}

TEST(MerkleTest, AConsistencyProofFitsOnlyAPrefix) {
  for (uint64_t size = 0; size <= 20; ++size) {
    const std::vector<Digest> leaves = NumberedLeaves(size);
    const TreeHead newer{size, RootOf(leaves)};
    for (uint64_t old_size = 0; old_size <= size; ++old_size) {
      const TreeHead older{old_size, RootOf(std::span(leaves).first(old_size))};
      std::vector<Digest> path = PathOver(leaves, ConsistencyRanges(old_size, size));
      ASSERT_TRUE(IsConsistent(older, newer, path)) << old_size << " of " << size;
      EXPECT_EQ(IsConsistent(newer, older, path), old_size == size);
      EXPECT_FALSE(IsConsistent({old_size, LeafHash("fork")}, newer, path));
      EXPECT_EQ(IsConsistent(older, {size, LeafHash("fork")}, path), old_size == 0 && size > 0);
      for (Digest& hash : path) {
        hash[0] ^= 1;
        EXPECT_FALSE(IsConsistent(older, newer, path));
        hash[0] ^= 1;
      }
      path.push_back(newer.root);
      EXPECT_FALSE(IsConsistent(older, newer, path));
    }
  }
}

}  // namespace
}  // namespace quadraft::ledger
