#include "node/ledger/prover.h"

#include <algorithm>
#include <functional>
#include <map>

#include "core/base/mutant.h"

namespace quadraft::node {

Task<Status> LedgerProver::Prepare(CheckpointChoice choice) {
  choice_ = std::move(choice);
  QR_CO_ASSIGN_OR_RETURN(ended_, co_await store_.LoadEndedOrigins(view_));
  epoch_ = view_.head.epoch;
  if (choice_.origin.empty() || choice_.origin == view_.record.OriginIn(epoch_))
    co_return OkStatus();
  for (const auto& [epoch, origin] : ended_) {
    epoch_ = epoch;
    if (choice_.origin == view_.record.OriginIn(epoch)) co_return OkStatus();
  }
  co_return NotFound("the ledger '", view_.record.name,
                     "' has no such origin; `quadraft ledger show` lists its origins");
}

ledger::TreeHead LedgerProver::TreeOf(const std::string& epoch) const {
  if (epoch == view_.head.epoch) {
    return QR_MUTANT("signed-before-commit") ? store_.proposed.value_or(view_.head.Tree())
                                             : view_.head.Tree();
  }
  const auto origin = ended_.find(epoch);
  return origin == ended_.end() ? ledger::TreeHead() : origin->second.tree;
}

StatusOr<ledger::Note> LedgerProver::NoteOf(const std::string& epoch) const {
  const ledger::Checkpoint newest{view_.record.OriginIn(epoch), TreeOf(epoch)};
  if (choice_.cosigner.empty()) return ledger::Note{newest, {view_.record.Key().Sign(newest)}};
  const ledger::Note* best = nullptr;
  for (const ledger::Note& note : view_.record.cosigned) {
    // A recovery can leave a cosigned checkpoint whose leaves are lost.
    const uint64_t size = note.checkpoint.tree.size;
    if (note.checkpoint.origin != newest.origin || size > newest.tree.size) continue;
    if (choice_.cosigner != "any" && choice_.cosigner != note.signatures.back().key_name) continue;
    if (best == nullptr || size > best->checkpoint.tree.size) best = &note;
  }
  if (best == nullptr) {
    return FailedPrecondition("no such cosigner has signed a checkpoint of the origin ",
                              newest.origin, "; run `quadraft ledger cosign`");
  }
  ledger::Note merged = *best;
  for (const ledger::Note& note : view_.record.cosigned) {
    if (&note != best && note.checkpoint == best->checkpoint)
      merged.signatures.push_back(note.signatures.back());
  }
  return merged;
}

Task<Status> LedgerProver::Fetch(TreeReader* tree, std::vector<txn::ReadPattern> patterns) {
  InternalQuads::Visitor add = [tree](const rdf::Quad& quad) { return tree->Add(quad); };
  co_return co_await store_.Visit(view_, std::move(patterns), std::move(add));
}

Task<StatusOr<std::vector<ledger::Digest>>> LedgerProver::PathIn(
    TreeReader* tree, std::vector<ledger::LeafRange> ranges) {
  QR_CO_RETURN_IF_ERROR(co_await Fetch(tree, tree->PatternsOfPath(ranges)));
  co_return tree->Path(ranges);
}

Task<StatusOr<ledger::Extension>> LedgerProver::Extend(uint64_t old_size) {
  ledger::Extension extension;
  extension.old_size = old_size;
  QR_CO_ASSIGN_OR_RETURN(extension.note, Checkpoint());
  const uint64_t size = extension.note.checkpoint.tree.size;
  if (old_size > size) {
    co_return FailedPrecondition("the checkpoint of that origin has ", size,
                                 " leaves, and so extends none with ", old_size,
                                 "; a restore or a recovery may have lost the others");
  }
  TreeReader leaves(TreeName{view_.record.id, epoch_});
  QR_CO_ASSIGN_OR_RETURN(extension.path,
                         co_await PathIn(&leaves, ledger::ConsistencyRanges(old_size, size)));
  co_return extension;
}

Task<StatusOr<std::vector<ledger::Leaf>>> LedgerProver::Leaves(uint64_t from) {
  std::vector<ledger::Leaf> listed;
  const uint64_t size = TreeOf(epoch_).size;
  if (from >= size) co_return listed;
  const ledger::LeafRange range{from, std::min(size, from + kListedLeavesMax)};
  TreeReader leaves(TreeName{view_.record.id, epoch_});
  QR_CO_RETURN_IF_ERROR(co_await Fetch(&leaves, leaves.PatternsOfItems(range)));
  for (uint64_t index = range.begin; index < range.end; ++index) {
    QR_CO_ASSIGN_OR_RETURN(const std::string text, leaves.Item(index));
    QR_CO_ASSIGN_OR_RETURN(LeafItem item, LeafItem::Decode(text));
    listed.push_back(std::move(item.leaf));
  }
  co_return listed;
}

Task<StatusOr<ledger::Proof>> LedgerProver::ProveIn(std::string epoch, uint64_t index,
                                                    LeafItem* item) {
  ledger::Proof proof;
  QR_CO_ASSIGN_OR_RETURN(proof.note, NoteOf(epoch));
  const uint64_t size = proof.note.checkpoint.tree.size;
  if (index >= size) {
    co_return FailedPrecondition("leaf ", index,
                                 " is newer than the cosigned checkpoint, which has ", size,
                                 " leaves; run `quadraft ledger cosign` again");
  }
  TreeReader leaves(TreeName{view_.record.id, epoch});
  const ledger::LeafRange own{index, index + 1};
  QR_CO_RETURN_IF_ERROR(co_await Fetch(&leaves, leaves.PatternsOfItems(own)));
  QR_CO_ASSIGN_OR_RETURN(const std::string text, leaves.Item(index));
  QR_CO_ASSIGN_OR_RETURN(*item, LeafItem::Decode(text));
  proof.leaf = item->leaf;
  proof.index = index;
  QR_CO_ASSIGN_OR_RETURN(proof.path,
                         co_await PathIn(&leaves, ledger::InclusionRanges(index, size)));
  co_return proof;
}

StatusOr<ledger::Proof> LedgerProver::Checked(ledger::Proof proof) const {
  QR_RETURN_IF_ERROR(Annotate(proof.Verify(view_.record.Key().public_key()),
                              "the stored parts of the ledger contradict each other"));
  return proof;
}

Task<StatusOr<ledger::Proof>> LedgerProver::ProveLeaf(uint64_t index) {
  if (const uint64_t size = TreeOf(epoch_).size; index >= size)
    co_return NotFound("there is no leaf ", index, ", because the origin has ", size, " leaves");
  LeafItem item;
  QR_CO_ASSIGN_OR_RETURN(ledger::Proof proof, co_await ProveIn(epoch_, index, &item));
  co_return Checked(std::move(proof));
}

// A restored cluster may use the timestamps of an earlier origin again, so an entry at exactly `at`
// wins over those of later origins.
Task<StatusOr<std::vector<LedgerEntry>>> LedgerProver::Candidates(std::string line,
                                                                  std::optional<Timestamp> at) {
  const EntryOrder order(view_.head, ended_);
  std::map<std::pair<bool, LedgerRank>, LedgerEntry, std::greater<>> best;
  InternalQuads::Visitor consider = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(LedgerEntry entry, DecodeEntry(quad));
    if (entry.at > at.value_or(entry.at) || (!choice_.origin.empty() && entry.epoch != epoch_))
      return OkStatus();
    const uint64_t closed =
        entry.epoch == view_.head.epoch ? view_.head.leaves.size() : TreeOf(entry.epoch).size;
    const std::pair key(entry.at == at, order.RankOf(entry));
    if (entry.leaf < closed) best.emplace(key, std::move(entry));
    if (best.size() > kCandidatesMax) best.erase(std::prev(best.end()));
    return OkStatus();
  };
  std::vector<txn::ReadPattern> entries = {
      PatternOfLedgerSubject(SubjectOfEntries(view_.record.id, line))};
  QR_CO_RETURN_IF_ERROR(co_await store_.Visit(view_, std::move(entries), std::move(consider)));
  std::vector<LedgerEntry> candidates;
  candidates.reserve(best.size());
  for (auto& [key, entry] : best) candidates.push_back(std::move(entry));
  co_return candidates;
}

Task<StatusOr<ledger::Proof>> LedgerProver::ProveQuad(rdf::Quad quad, std::optional<Timestamp> at) {
  const std::string line = ledger::CanonicalLine(quad);
  QR_CO_ASSIGN_OR_RETURN(const std::vector<LedgerEntry> candidates, co_await Candidates(line, at));
  for (const LedgerEntry& entry : candidates) {
    LeafItem item;
    QR_CO_ASSIGN_OR_RETURN(ledger::Proof proof, co_await ProveIn(entry.epoch, entry.leaf, &item));
    if (!item.leaf.has_quads() || entry.position >= item.leaf.tree.size) continue;
    TreeReader commitments(TreeName{view_.record.id, entry.epoch, entry.leaf});
    commitments.AddItems(item.commitments);
    std::vector<ledger::LeafRange> ranges =
        ledger::InclusionRanges(entry.position, item.leaf.tree.size);
    QR_CO_ASSIGN_OR_RETURN(std::vector<ledger::Digest> path,
                           co_await PathIn(&commitments, std::move(ranges)));
    proof.quad =
        ledger::QuadOpening{entry.added, line, entry.salt, entry.position, std::move(path)};
    co_return Checked(std::move(proof));
  }
  co_return NotFound(
      "the ledger '", view_.record.name, "' has no entry for that quad",
      at ? StrCat(" up to timestamp ", *at) : "",
      ": it was not written, or it was deleted and an erasure has removed its salts");
}

}  // namespace quadraft::node
