// Keeps a growing Merkle tree in quads that are never rewritten.
//
// The *items* of a tree are the texts from which its leaf hashes follow. A *block* is the subject
// for 64 neighbouring items, and has one quad for each transaction that added some. Each complete
// subtree of a block or more has a quad with its hash. A proof therefore reads at most a few blocks
// and two hashes for each level.
//
// An origin has one tree of leaves. The item of a leaf also has its commitments if they are few,
// and otherwise these are the items of a tree of their own.
#ifndef QUADRAFT_NODE_LEDGER_STORED_TREE_H_
#define QUADRAFT_NODE_LEDGER_STORED_TREE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/ledger/leaf.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

inline constexpr uint32_t kLedgerBlockLevel = 6;
inline constexpr uint64_t kLedgerBlockItems = uint64_t{1} << kLedgerBlockLevel;

struct TreeName {
  std::string id, epoch;
  // This is the index of a leaf for the tree of its commitments, and empty for the tree of leaves.
  std::optional<uint64_t> leaf = std::nullopt;
};

struct LeafItem {
  ledger::Leaf leaf;
  // These are the items of all its commitments, or none if they have a tree.
  std::vector<std::string> commitments;

  static StatusOr<LeafItem> Decode(std::string_view item);
  std::string Encode() const;
};

// Turns the items that one transaction adds to a tree into quads.
class TreeWriter {
 public:
  // `tree` and `quads` must outlive this object.
  TreeWriter(TreeName name, ledger::Frontier* tree, std::vector<rdf::Quad>* quads)
      : name_(std::move(name)), tree_(*tree), quads_(*quads) {}

  void Append(std::string item, const ledger::Digest& leaf_hash);
  // Writes the items that have no quad yet.
  void Flush();
  // Returns the tree's items instead if none of them has a quad yet, and otherwise flushes.
  std::vector<std::string> TakeOrFlush();

 private:
  const TreeName name_;
  ledger::Frontier& tree_;
  std::vector<rdf::Quad>& quads_;
  std::vector<std::string> unwritten_;
};

// Answers questions about a tree from the quads that the caller has read for it.
class TreeReader {
 public:
  explicit TreeReader(TreeName name) : name_(std::move(name)) {}

  // These return the patterns whose matches Item and Path need.
  std::vector<txn::ReadPattern> PatternsOfItems(ledger::LeafRange items) const;
  std::vector<txn::ReadPattern> PatternsOfPath(const std::vector<ledger::LeafRange>& ranges) const;
  Status Add(const rdf::Quad& quad);
  // Takes the items of a tree that has no quads.
  void AddItems(const std::vector<std::string>& items);

  // Both return DataLoss if a quad is missing, which only a recovery can cause.
  StatusOr<std::string> Item(uint64_t index) const;
  StatusOr<std::vector<ledger::Digest>> Path(const std::vector<ledger::LeafRange>& ranges) const;

 private:
  StatusOr<ledger::Digest> HashOf(ledger::Subtree subtree) const;

  const TreeName name_;
  std::map<uint64_t, std::string> items_;
  std::map<ledger::Subtree, ledger::Digest> hashes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_STORED_TREE_H_
