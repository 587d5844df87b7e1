#include "node/privacy/mergeable_copies.h"

#include <map>
#include <string>
#include <utility>

#include "core/merge/or_set.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "node/update/dot_reads.h"

namespace quadraft::node {

MergeableCopies::MergeableCopies(const MergeableGraphs::Map& graphs, std::string_view only_in,
                                 privacy::DatasetLimit limit)
    : graphs_(graphs), only_dots_(!only_in.empty()), limit_(std::move(limit)) {
  for (const auto& [iri, graph] : graphs) {
    const bool hides = graph->definition.policies != merge::Policies();
    if (only_dots_ ? merge::GraphIdOf(iri) == only_in : hides) read_.push_back(graph);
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
  if (limit_ && rdf::DatasetOfGraph(quad.graph) != limit_->id) return std::nullopt;
  if (!rdf::IsInternalGraph(quad.graph))
    return only_dots_ ? std::nullopt : std::optional(std::move(quad));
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

}  // namespace quadraft::node
