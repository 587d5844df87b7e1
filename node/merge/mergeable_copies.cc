#include "node/merge/mergeable_copies.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/merge/or_set.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "node/feature/catalog.h"
#include "node/feature/internal_quads.h"
#include "node/merge/shared_erasures.h"
#include "node/privacy/stored_forms.h"
#include "node/update/dot_reads.h"

namespace quadraft::node {

MergeableCopies::MergeableCopies(const MergeableGraphs::Map& graphs, std::string_view only_in,
                                 privacy::DatasetLimit limit)
    : graphs_(graphs), only_dots_(!only_in.empty()), limit_(std::move(limit)) {
  for (const auto& [iri, graph] : graphs) {
    if (limit_ ? graph->name.dataset != limit_->id : only_dots_ && !graph->name.dataset.empty())
      continue;
    const bool hides = graph->definition.policies != merge::Policies();
    if (only_dots_ ? merge::GraphIdOf(graph->iri()) == only_in : hides) read_.push_back(graph);
  }
}

std::vector<txn::ReadPattern> MergeableCopies::Widen(std::vector<txn::ReadPattern> patterns) const {
  std::vector<txn::ReadPattern> all;
  for (txn::ReadPattern& pattern : patterns) {
    for (const MergeableGraphs::Ptr& graph : read_) {
      if (!pattern.graph) all.emplace_back(pattern).graph = graph->definition.dot_family;
    }
    if (!only_dots_) all.push_back(std::move(pattern));
  }
  return all;
}

std::optional<rdf::Quad> MergeableCopies::Translate(rdf::Quad quad) const {
  if (!rdf::IsInternalGraph(quad.graph)) {
    if (only_dots_ || (limit_ && rdf::DatasetOfGraph(quad.graph) != limit_->id))
      return std::nullopt;
    return quad;
  }
  for (const MergeableGraphs::Ptr& graph : read_) {
    if (!rdf::IsInFamily(quad.graph, graph->definition.dot_family)) continue;
    quad.graph = graph->definition.graph;
    return quad;
  }
  return std::nullopt;
}

StatusOr<txn::WriteSet> MergeableCopies::Deletion(std::vector<rdf::Quad> selected,
                                                  const store::ReadView& view) const {
  std::map<std::string, txn::WriteSet> of_graphs;
  for (const rdf::Quad& quad : selected) {
    if (quad.graph.is_iri() && graphs_.contains(quad.graph.value))
      of_graphs[quad.graph.value].deletes.push_back(quad);
  }
  txn::WriteSet all{std::move(selected), {}};
  for (auto& [iri, deletes] : of_graphs) {
    const merge::Definition& definition = graphs_.find(iri)->second->definition;
    QR_ASSIGN_OR_RETURN(const merge::LocalWrite write,
                        merge::LocalWrite::Make(definition, std::move(deletes)));
    QR_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, ReadDotsInView(view, write.Reads()));
    QR_ASSIGN_OR_RETURN(std::vector<merge::Dot> dots,
                        DotsOf(std::move(quads), definition.dot_family));
    QR_ASSIGN_OR_RETURN(const txn::WriteSet writes, write.Apply(std::move(dots), {.erases = true}));
    all.deletes.insert(all.deletes.end(), writes.deletes.begin(), writes.deletes.end());
  }
  return all;
}

// A site that is offline may have quads of the IRI although this one has none, so every mergeable
// graph gets an entry. Only an expired graph, of which there may be many, must be named there.
Task<Status> ShareErasure(MergeableGraphs& all, ErasureAttempt& attempt) {
  if (attempt.dry_run) co_return OkStatus();
  const InternalQuads store(attempt.context);
  OptimisticCommit* const commit = &attempt.commit;
  QR_CO_RETURN_IF_ERROR(co_await FreshenWithData(attempt.context, "erasures of an IRI"));
  const privacy::DatasetLimit limit = privacy::LimitOf(attempt.entry);
  QR_CO_RETURN_IF_ERROR(limit ? all.CheckAllIntact(limit->id) : all.CheckAllIntact());
  const MergeableGraphs::Map graphs = all.All();
  for (const auto& named : graphs) {
    const MergeableName& name = named.second->name;
    if (limit && limit->id != name.dataset) continue;
    if (!attempt.entry.only_in.empty() && merge::GraphIdOf(name.iri) != attempt.entry.only_in)
      continue;
    // The dots of a graph that is half removed could otherwise outlive the erasure.
    QR_CO_RETURN_IF_ERROR(named.second->CheckUsable());
    const SharedErasures shared(name);
    for (const privacy::Erasure& entry : attempt.performs) {
      commit->internal_writes.deletes.push_back(shared.QuadOf(entry, /*pending=*/true));
      commit->internal_writes.inserts.push_back(shared.QuadOf(entry, /*pending=*/false));
    }
    if (!attempt.performs.empty()) {
      commit->reads.push_back(shared.PatternOfEntry(attempt.performs.front().id));
      QR_CO_ASSIGN_OR_RETURN(
          const auto stored,
          co_await store.Read(commit->reads.back(), commit->snapshot, kErasuresMax));
      if (std::ranges::count(stored, shared.QuadOf(attempt.performs.front(), /*pending=*/true)) ==
          0)
        co_return NotFound("another node has performed the erasure");
    }
    const auto is_there = [&](const rdf::Quad& quad) {
      return quad.graph == named.second->definition.graph;
    };
    if (attempt.repeats || (attempt.entry.kind == privacy::ErasureKind::kExpiry &&
                            std::ranges::none_of(attempt.selected.quads, is_there)))
      continue;
    QR_CO_ASSIGN_OR_RETURN(
        auto quads, co_await store.Read(shared.PatternOfSummary(), commit->snapshot, kErasuresMax));
    QR_CO_ASSIGN_OR_RETURN(const SharedErasures::Summary summary,
                           SharedErasures::DecodeSummary(std::move(quads)));
    QR_CO_RETURN_IF_ERROR(shared.Add(summary, {shared.Share(attempt.entry, attempt.selected.terms)},
                                     /*pending=*/false, commit));
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
