#include "sim/checkers/replica_checker.h"

#include <algorithm>

#include "core/rdf/internal_graph.h"
namespace quadraft::sim {
namespace {

StatusOr<std::vector<rdf::Quad>> QuadsOfView(const store::ReadView& view) {
  const auto scan = view.Scan({.permutation = store::Permutation::kSpog});
  std::vector<rdf::Quad> quads;
  store::ColumnBatch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return quads;
    for (size_t row = 0; row < rows; ++row) {
      rdf::Quad& quad = quads.emplace_back();
      rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      for (size_t column = 0; column < 4; ++column) {
        QR_ASSIGN_OR_RETURN(*terms[column], view.Lookup(batch.columns[column][row]));
      }
    }
  }
}

}  // namespace

ReplicaContent ContentOf(const store::GraphState& state) {
  const store::ContentSum content = state.whole_content();
  return {content.quads, content.digest, state.sessions().summary(), state.transactions().summary(),
          state.records().summary()};
}

StatusOr<Hash128> DigestOf(const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> quads, QuadsOfView(view));
  Hash128 digest;
  for (const rdf::Quad& quad : quads) digest.Add(rdf::QuadFingerprint(quad));
  return digest;
}

Status ReadShard(const node::Shards& shards, size_t position, oracle::Dataset* data,
                 oracle::Dataset* internal) {
  const store::GraphState& state = shards[position].state();
  QR_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, QuadsOfView(*state.LatestView()));
  const auto is_internal = [](const rdf::Quad& quad) { return rdf::IsInternalGraph(quad.graph); };
  if (std::ranges::any_of(quads, is_internal))
    return Internal("digests: a view of shard ", position + 1, " shows an internal quad");
  if (state.internal_content().quads > 0) {
    QR_ASSIGN_OR_RETURN(quads, QuadsOfView(*state.WholeView()));
  }
  for (const rdf::Quad& quad : quads) {
    if (const size_t home = shards.map().Of(quad); home != position) {
      return Internal("placement: a quad about ", quad.subject.value, " lies in shard ",
                      position + 1, " and belongs to shard ", home + 1);
    }
    if (oracle::Dataset* const into = is_internal(quad) ? internal : data) into->Insert(quad);
  }
  return OkStatus();
}

StatusOr<oracle::Dataset> ReadDataset(node::Node& node, oracle::Dataset* internal) {
  oracle::Dataset data;
  const node::Shards& shards = node.shards();
  for (size_t i = 0; i < shards.size(); ++i) {
    if (shards[i].is_local()) QR_RETURN_IF_ERROR(ReadShard(shards, i, &data, internal));
  }
  return data;
}

Status ReplicaChecker::AfterEvent(const EventRecord& event) {
  node::Node* const node = cluster_->IsServer(event.node) ? cluster_->node(event.node) : nullptr;
  if (node == nullptr) return OkStatus();
  node::Shards& shards = node->shards();
  for (size_t i = 0; i < shards.size(); ++i) {
    if (shards[i].is_local())
      QR_RETURN_IF_ERROR(Look(event.node, shards[i].group(), shards[i].state()));
  }
  return shards.elastic() ? Look(event.node, node::kSystemGroup, node->state()) : OkStatus();
}

Status ReplicaChecker::Look(NodeId node, GroupId group, const store::GraphState& state) {
  const LogIndex applied = state.applied_index();
  LogIndex& looked_at = looked_at_[{node, group}];
  if (applied == looked_at || !state.failed().ok()) return OkStatus();
  looked_at = applied;
  const ReplicaContent content = ContentOf(state);
  const auto [it, fresh] = seen_.try_emplace({group, applied}, node, content);
  const auto& [first, expected] = it->second;
  if (fresh || expected == content) return OkStatus();
  return Internal("replicas: group ", group, " at applied index ", applied, " has ", content.quads,
                  " quads with digest ", content.digest.ToHex(), " and ",
                  content.transactions.count, " transactions on node ", node, ", and ",
                  expected.quads, " with ", expected.digest.ToHex(), " and ",
                  expected.transactions.count, " on node ", first);
}

Status ReplicaChecker::AtEnd() {
  bool placement_checked = false;  // One node is enough, since the replicas hold the same.
  for (const NodeId id : cluster_->Intact()) {
    node::Node* const node = cluster_->node(id);
    if (node == nullptr) continue;  // An outsider; that the core runs was waited for.
    node::Shards& shards = node->shards();
    for (size_t i = 0; i < shards.size(); ++i) {
      if (!shards[i].is_local()) continue;
      const store::GraphState& state = shards[i].state();
      QR_RETURN_IF_ERROR(
          Annotate(state.CheckConsistency(), StrCat("shard ", i + 1, " on node ", id)));
    }
    if (!std::exchange(placement_checked, true)) QR_RETURN_IF_ERROR(ReadDataset(*node).status());
  }
  return OkStatus();
}

}  // namespace quadraft::sim
