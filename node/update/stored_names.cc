#include "node/update/stored_names.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/readable_graphs.h"

namespace quadraft::node {

Status CheckOwnNames(std::string_view, const txn::WriteSet& writes,
                     const std::optional<txn::GraphClear>& clear) {
  if (QR_MUTANT("stored-name-accepted")) return OkStatus();
  const auto refusal = [](const rdf::Term& graph) {
    return InvalidArgument("nothing was done: <", graph.value,
                           "> is among the graph names that are reserved for the storage of "
                           "datasets; choose another name");
  };
  for (const rdf::Quad& quad : writes.inserts) {
    if (rdf::HasDatasetPrefix(quad.graph)) return refusal(quad.graph);
  }
  // An earlier release may have made a graph with the prefix, which a client may still delete.
  for (const rdf::Quad& quad : writes.deletes) {
    if (!rdf::DatasetOfGraph(quad.graph).empty()) return refusal(quad.graph);
  }
  return clear && !rdf::DatasetOfGraph(clear->graph).empty() ? refusal(clear->graph) : OkStatus();
}

Evaluated InStoredNames(std::string_view dataset_id, Evaluated own) {
  QR_CHECK(!own.abridged);
  for (auto* const quads : {&own.effect.writes.deletes, &own.effect.writes.inserts}) {
    for (rdf::Quad& quad : *quads) quad.graph = rdf::StoredGraph(dataset_id, quad.graph);
  }
  own.effect.reads = StoredPatterns(dataset_id, std::move(own.effect.reads));
  if (own.clear) own.clear->graph = rdf::StoredGraph(dataset_id, own.clear->graph);
  return WithPayload(std::move(own.effect), own.clear);
}

std::set<std::string> DatasetsWrittenBy(const Evaluated& stored) {
  std::set<std::string> datasets;
  if (stored.clear) datasets.emplace(rdf::DatasetOfGraph(stored.clear->graph));
  const rdf::Term* last = nullptr;
  for (const auto* const quads : {&stored.effect.writes.deletes, &stored.effect.writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (rdf::IsInternalGraph(quad.graph) || (last != nullptr && *last == quad.graph)) continue;
      last = &quad.graph;
      datasets.emplace(rdf::DatasetOfGraph(*last));
    }
  }
  return datasets;
}

Evaluated PartInDataset(std::string_view dataset_id, const Evaluated& stored) {
  sparql::UpdateEffect own;
  for (const auto side : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
    for (const rdf::Quad& quad : stored.effect.writes.*side) {
      if (rdf::IsInternalGraph(quad.graph) || rdf::DatasetOfGraph(quad.graph) != dataset_id)
        continue;
      (own.writes.*side).emplace_back(quad).graph = rdf::OwnGraphName(quad.graph);
    }
  }
  std::optional<txn::GraphClear> clear;
  if (stored.clear && rdf::DatasetOfGraph(stored.clear->graph) == dataset_id) {
    clear = stored.clear;
    clear->graph = rdf::OwnGraphName(stored.clear->graph);
    for (rdf::Term& graph : clear->spared) graph = rdf::OwnGraphName(graph);
  }
  return WithPayload(std::move(own), clear);
}

}  // namespace quadraft::node
