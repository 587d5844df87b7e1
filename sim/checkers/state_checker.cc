#include "sim/checkers/state_checker.h"

#include "sim/checkers/replica_checker.h"

namespace quadraft::sim {
namespace {

// The old versions that are checked lie so many entries behind the applied index.
constexpr uint64_t kVersionDistances[] = {1, 8, 64};

}  // namespace

// A version that is no longer kept, or that a disk fault hides, is passed over.
Status StateChecker::CheckOldVersions(NodeId id, const store::GraphState& state) const {
  const uint64_t applied = state.applied_index().value();
  for (const uint64_t distance : kVersionDistances) {
    if (applied <= committed_->start().value() + distance) break;
    const LogIndex index{applied - distance};
    const auto view = state.ViewAt(Timestamp{index.value()});
    if (!view.ok()) break;
    const StatusOr<Hash128> digest = DigestOf(**view);
    if (!digest.ok() || *digest == committed_->at(index).digest) continue;
    return Internal("digests: node ", id, " has converted its store, and its version at index ",
                    index, " has the digest ", digest->ToHex(), "; the committed entries give ",
                    committed_->at(index).digest.ToHex());
  }
  return OkStatus();
}

Status StateChecker::AfterEvent(const EventRecord& event) {
  if (!cluster_->IsServer(event.node)) return OkStatus();
  node::Node* const node = cluster_->node(event.node);
  if (node == nullptr) return OkStatus();
  const LogIndex applied = node->state().applied_index();
  const std::pair now{cluster_->process(event.node).incarnation(), applied};
  auto& looked_at = looked_at_[event.node];
  if (now == looked_at) return OkStatus();
  looked_at = now;
  if (applied > committed_->commit()) {
    return Internal("state machine safety: node ", event.node, " has applied entry ", applied,
                    ", and no server was seen to have committed it");
  }
  // A restarted node applies its log again, also the part from before the checker existed.
  if (applied != LogIndex{} && applied < committed_->start()) return OkStatus();
  const Hash128 expected = applied == LogIndex{} ? Hash128{} : committed_->at(applied).digest;
  if (node->state().content_digest() != expected) {
    return Internal("digests: node ", event.node, " at applied index ", applied,
                    " has content digest ", node->state().content_digest().ToHex(),
                    "; the committed entries up to there give ", expected.ToHex());
  }
  const Hash128 internal = applied == LogIndex{} ? Hash128{} : committed_->at(applied).internal_digest;
  if (node->state().internal_content().digest != internal) {
    return Internal("digests: node ", event.node, " at applied index ", applied,
                    " has other internal quads than the committed entries up to there give");
  }
  if (!node->state().failed().ok()) return OkStatus();
  if (!node->storage().is_dense()) {
    bucketed_.insert(event.node);
  } else if (bucketed_.erase(event.node) > 0) {
    QR_RETURN_IF_ERROR(CheckOldVersions(event.node, node->state()));
  }
  const txn::SessionSummary sessions =
      applied == LogIndex{} ? txn::SessionSummary{} : committed_->at(applied).sessions;
  if (const txn::SessionSummary& found = node->state().sessions().summary(); found != sessions) {
    return Internal("sessions: node ", event.node, " at applied index ", applied, " has ", found.count, " with digest ",
                    found.digest.ToHex(), " at ", found.clock_ms, " ms; the committed entries up to there give ",
                    sessions.count, " with ", sessions.digest.ToHex(), " at ", sessions.clock_ms, " ms");
  }
  return OkStatus();
}

Status StateChecker::AtEnd() {
  for (const NodeId id : cluster_->Intact()) {
    node::Node* const node = cluster_->node(id);
    if (node == nullptr) continue;  // An outsider; that the core runs was waited for.
    QR_RETURN_IF_ERROR(Annotate(node->state().CheckConsistency(),
                                StrCat("dictionary and permutations: node ", id)));
  }
  return OkStatus();
}

}  // namespace quadraft::sim
