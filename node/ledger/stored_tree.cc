#include "node/ledger/stored_tree.h"

#include <set>

#include "core/ledger/words.h"
#include "node/base/fields.h"
#include "node/ledger/stored_forms.h"

namespace quadraft::node {
namespace {

// A block counts as level 0.
rdf::Term SubjectInTree(const TreeName& name, uint32_t level, uint64_t index) {
  return rdf::Term::Iri(StrCat("ledger:", name.id, ":", name.epoch, ":",
                               name.leaf ? StrCat(*name.leaf) : "leaves", ":", level, ":", index));
}

// The fields are the level, the index of the first text, the number of texts, and the texts.
rdf::Quad TreeQuad(const TreeName& name, ledger::Subtree first,
                   const std::vector<std::string>& texts) {
  FieldWriter out;
  for (const uint64_t number : {uint64_t{first.level}, first.index, uint64_t{texts.size()}})
    out.Number(number);
  for (const std::string& text : texts) out.Text(text);
  const uint64_t index = first.level == 0 ? first.index / kLedgerBlockItems : first.index;
  return {SubjectInTree(name, first.level, index), PredicateOfLedger(name.id, LedgerPart::kTree),
          rdf::Term::Literal(out.encoded()), LedgerGraph()};
}

Status PartOfTreeIsLost() {
  return DataLoss("the ledger lacks a part of its tree, which a recovery has lost");
}

}  // namespace

std::string LeafItem::Encode() const {
  std::string item = leaf.Text();
  for (const std::string& commitment : commitments) StrAppend(&item, commitment, " ");
  return item;
}

StatusOr<LeafItem> LeafItem::Decode(std::string_view item) {
  StatusOr<ledger::Leaf> leaf =
      ledger::Leaf::Parse(StrCat(ledger::TakeUntil('\n', &item).value_or(""), "\n"));
  if (!leaf.ok()) return DataLoss("a stored leaf of a ledger is malformed");
  LeafItem decoded{.leaf = *std::move(leaf), .commitments = {}};
  while (const auto commitment = ledger::TakeUntil(' ', &item))
    decoded.commitments.emplace_back(*commitment);
  return decoded;
}

void TreeWriter::Append(std::string item, const ledger::Digest& leaf_hash) {
  unwritten_.push_back(std::move(item));
  if ((tree_.size() + 1) % kLedgerBlockItems != 0) return tree_.Append(leaf_hash);
  std::vector<ledger::HashedSubtree> completed;
  tree_.Append(leaf_hash, &completed);
  Flush();
  for (const auto& [subtree, hash] : completed) {
    if (subtree.level >= kLedgerBlockLevel)
      quads_.push_back(TreeQuad(name_, subtree, {ledger::TextOf(hash)}));
  }
}

void TreeWriter::Flush() {
  if (unwritten_.empty()) return;
  quads_.push_back(TreeQuad(name_, {0, tree_.size() - unwritten_.size()}, unwritten_));
  unwritten_.clear();
}

std::vector<std::string> TreeWriter::TakeOrFlush() {
  if (unwritten_.size() != tree_.size()) Flush();
  return std::exchange(unwritten_, {});
}

std::vector<txn::ReadPattern> TreeReader::PatternsOfItems(ledger::LeafRange items) const {
  std::vector<txn::ReadPattern> patterns;
  for (uint64_t block = items.begin / kLedgerBlockItems; block * kLedgerBlockItems < items.end;
       ++block) {
    patterns.push_back(PatternOfLedgerSubject(SubjectInTree(name_, 0, block)));
  }
  return patterns;
}

std::vector<txn::ReadPattern> TreeReader::PatternsOfPath(
    const std::vector<ledger::LeafRange>& ranges) const {
  std::set<ledger::Subtree> stored;
  for (const ledger::LeafRange range : ranges) {
    for (const auto [level, index] : ledger::SubtreesOf(range)) {
      if (level >= kLedgerBlockLevel) {
        stored.insert({level, index});
      } else if (!items_.contains(index << level)) {
        stored.insert({0, (index << level) / kLedgerBlockItems});
      }
    }
  }
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(stored.size());
  for (const auto [level, index] : stored)
    patterns.push_back(PatternOfLedgerSubject(SubjectInTree(name_, level, index)));
  return patterns;
}

Status TreeReader::Add(const rdf::Quad& quad) {
  FieldReader in(quad.object.value);
  const auto level = static_cast<uint32_t>(in.Number(UINT32_MAX));
  const uint64_t first = in.Number(ledger::kTreeSizeMax), count = in.Number(kLedgerBlockItems);
  for (uint64_t index = first; index < first + count; ++index) {
    if (level == 0) {
      items_[index] = in.Text();
    } else if (const std::optional<ledger::Digest> hash = ledger::DigestOfText(in.Text())) {
      hashes_[{level, index}] = *hash;
    }
  }
  return in.Finish("tree of a ledger");
}

void TreeReader::AddItems(const std::vector<std::string>& items) {
  for (size_t index = 0; index < items.size(); ++index) items_[index] = items[index];
}

StatusOr<std::string> TreeReader::Item(uint64_t index) const {
  const auto item = items_.find(index);
  if (item == items_.end()) return PartOfTreeIsLost();
  return item->second;
}

StatusOr<ledger::Digest> TreeReader::HashOf(ledger::Subtree subtree) const {
  if (const auto hash = hashes_.find(subtree); hash != hashes_.end()) return hash->second;
  if (subtree.level >= kLedgerBlockLevel) return PartOfTreeIsLost();
  ledger::Frontier tree;
  while (tree.size() >> subtree.level == 0) {
    QR_ASSIGN_OR_RETURN(const std::string item,
                        Item((subtree.index << subtree.level) + tree.size()));
    tree.Append(ledger::LeafHash(name_.leaf ? ledger::BytesOfBase64(item).value_or("")
                                            : item.substr(0, item.find('\n') + 1)));
  }
  return tree.Root();
}

StatusOr<std::vector<ledger::Digest>> TreeReader::Path(
    const std::vector<ledger::LeafRange>& ranges) const {
  std::vector<ledger::Digest> path;
  for (const ledger::LeafRange range : ranges) {
    std::vector<ledger::Digest> hashes;
    for (const ledger::Subtree subtree : ledger::SubtreesOf(range)) {
      QR_ASSIGN_OR_RETURN(const ledger::Digest hash, HashOf(subtree));
      hashes.push_back(hash);
    }
    path.push_back(ledger::FoldSubtrees(hashes));
  }
  return path;
}

}  // namespace quadraft::node
