#include "sim/protection/ledger_auditor.h"

#include <algorithm>

#include "core/ledger/words.h"
#include "core/rdf/dataset_graph.h"
#include "sim/checkers/shard_history.h"

namespace quadraft::sim {
namespace {

using LeafKind = ledger::Leaf::Kind;

bool IsAudited(const rdf::Term& stored, std::string_view dataset) {
  return rdf::DatasetOfGraph(stored) == dataset &&
         rdf::OwnGraphName(stored).value.starts_with(kAuditedPrefix);
}

oracle::Dataset TrueDataAt(const History& history, Timestamp at) {
  const auto* const sharded = dynamic_cast<const ShardHistory*>(&history);
  if (sharded != nullptr) return sharded->DataAsOf(at);
  // A restored ledger may log its state before the new history begins, while no client writes.
  return history.DataAt(std::max(LogIndex(at.value()), history.start()));
}

bool Holds(const oracle::Dataset& data, const rdf::Quad& quad) {
  return data.graph(quad.graph).contains({quad.subject, quad.predicate, quad.object});
}

}  // namespace

void LedgerAuditor::OnNewCluster(const History* truth) {
  truth_ = truth;
  for (auto& [name, origin] : origins_) origin.ended = true;
}

LedgerAuditor::ChangesByTime LedgerAuditor::ChangesAfter(Timestamp since) const {
  const bool sharded = dynamic_cast<const ShardHistory*>(truth_) != nullptr;
  ChangesByTime changes;
  for (LogIndex version = truth_->commit(); version > truth_->start();
       version = truth_->Before(version)) {
    const Timestamp at = sharded ? ShardHistory::TimestampOf(version) : Timestamp(version.value());
    if (at <= since) break;
    const History::Entry& entry = truth_->at(version);
    for (const auto* quads : {&entry.inserted, &entry.erased}) {
      for (const rdf::Quad& quad : *quads) {
        if (IsAudited(quad.graph, dataset_) && changes[at].erase(quad) == 0)
          changes[at].insert(quad);
      }
    }
  }
  std::erase_if(changes, [](const auto& change) { return change.second.empty(); });
  return changes;
}

Status LedgerAuditor::CheckNext(const Origin& origin, const ledger::Leaf& leaf) {
  const ledger::Leaf* const last = origin.leaves.empty() ? nullptr : &origin.leaves.back();
  const bool follows = last != nullptr && last->has_quads();
  if (leaf.kind == LeafKind::kContinues) {
    if (last != nullptr) return Internal("it is not the first of its origin");
    const bool known = leaf.tree.size <= KnownLeaves(leaf.origin);
    return known ? CheckRoot({leaf.origin, leaf.tree}) : OkStatus();
  }
  if (leaf.kind == LeafKind::kGap) {
    ++gaps_;
    const ChangesByTime skipped = follows ? ChangesAfter(last->at) : ChangesByTime();
    if (skipped.empty() || skipped.begin()->first > leaf.since) return OkStatus();
    return Internal("the change at ", skipped.begin()->first,
                    " lies before the gap, without a leaf");
  }
  if (leaf.kind == LeafKind::kState) {
    if (follows) return Internal("neither a gap nor a new origin comes before this state");
    const oracle::Dataset data = TrueDataAt(*truth_, leaf.at);
    uint64_t quads = 0;
    for (const auto& [name, graph] : data.graphs())
      quads += IsAudited(name, dataset_) ? graph.size() : 0;
    return quads == leaf.tree.size ? OkStatus() : Internal("there were ", quads, " quads");
  }
  if (!follows) return Internal("no state comes before this change");
  if (leaf.time < last->time) return Internal("its time is before that of the previous leaf");
  const ChangesByTime changes = ChangesAfter(last->at);
  if (changes.empty()) return Internal("there was no further change");
  const auto& [at, quads] = *changes.begin();
  if (at == leaf.at && quads.size() == leaf.tree.size) return OkStatus();
  return Internal("the next change has ", quads.size(), " quads at ", at);
}

Status LedgerAuditor::AddLeaves(const std::string& name, uint64_t from, std::string_view lines) {
  Origin& origin = origins_[name];
  for (uint64_t index = from; const auto line = ledger::TakeUntil('\n', &lines); ++index) {
    const std::string where = StrCat("proofs: leaf ", index, " of ", name, " is \"", *line, "\"");
    const StatusOr<ledger::Leaf> leaf = ledger::Leaf::Parse(StrCat(*line, "\n"));
    QR_RETURN_IF_ERROR(Annotate(leaf.status(), where));
    if (index < origin.leaves.size()) {
      if (*leaf != origin.leaves[index]) return Internal(where, ", and was another before");
      continue;
    }
    if (!origin.ended) QR_RETURN_IF_ERROR(Annotate(CheckNext(origin, *leaf), where));
    origin.leaves.push_back(*leaf);
    origin.hashes.push_back(ledger::LeafHash(leaf->Text()));
    ++leaves_;
  }
  return OkStatus();
}

Status LedgerAuditor::CheckRoot(const ledger::Checkpoint& checkpoint) {
  const std::span<const ledger::Digest> hashes = origins_[checkpoint.origin].hashes;
  if (ledger::RootOf(hashes.first(checkpoint.tree.size)) == checkpoint.tree.root) return OkStatus();
  return Internal("proofs: the checkpoint of size ", checkpoint.tree.size, " of ",
                  checkpoint.origin, " does not have the root over its leaves");
}

Status LedgerAuditor::CheckProof(const ledger::Proof& proof, const rdf::Quad& quad,
                                 std::optional<Timestamp> at) {
  const Origin& origin = origins_[proof.note.checkpoint.origin];
  const ledger::Leaf& leaf = proof.leaf;
  const auto wrong = [&proof](std::string_view why) {
    return Internal("proofs: ", why, ": ", proof.Text());
  };
  if (!proof.quad || proof.quad->line != ledger::CanonicalLine(quad) ||
      leaf != origin.leaves[proof.index] || leaf.at > at.value_or(leaf.at)) {
    return wrong("a proof is about another quad, another leaf or a later moment");
  }
  if (origin.ended) return OkStatus();
  if (Holds(TrueDataAt(*truth_, leaf.at), quad) != proof.quad->added)
    return wrong("a proof contradicts the dataset at its timestamp");
  if (leaf.kind == LeafKind::kChange &&
      !ChangesAfter(Timestamp(leaf.at.value() - 1))[leaf.at].contains(quad)) {
    return wrong("a proof is of a change that did not touch its quad");
  }
  return OkStatus();
}

Status LedgerAuditor::CheckComplete(const std::string& name) {
  const Origin& origin = origins_[name];
  if (origin.ended || origin.leaves.empty() || !origin.leaves.back().has_quads())
    return Unavailable("proofs: the ledger has no state in this cluster");
  const ChangesByTime missing = ChangesAfter(origin.leaves.back().at);
  if (missing.empty()) return OkStatus();
  return Unavailable("proofs: the change at ", missing.begin()->first, " has no leaf");
}

bool LedgerAuditor::HasAlwaysStayed(const rdf::Quad& quad) const {
  const auto toggles = std::ranges::count_if(
      ChangesAfter(Timestamp()), [&quad](const auto& one) { return one.second.contains(quad); });
  return toggles <= 1 && Holds(truth_->data(), quad);
}

}  // namespace quadraft::sim
