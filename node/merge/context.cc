#include "node/merge/context.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "node/auth/access.h"
#include "node/update/dot_writes.h"
#include "node/update/mutations.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node::merging {

MergeableGraphs& GraphsOf(const FeatureContext& context) {
  return context.mutations.evaluation().dots().graphs();
}

StatusOr<GraphPtr> FindGraph(const FeatureContext& context, const MergeableName& name) {
  // This check comes first, because a stored name would lead from `ds` into another dataset.
  QR_RETURN_IF_ERROR(merge::Definition::Make(name.iri, merge::Policies()).status());
  if (GraphPtr graph = GraphsOf(context).Find(name.Stored().value)) return graph;
  QR_RETURN_IF_ERROR(GraphsOf(context).CheckIntact(name));
  return sparql::WithAdvice(NotFound("this site has no mergeable graph <", name.iri, ">"),
                            "`quadraft merge status` lists its graphs.");
}

Task<StatusOr<GraphPtr>> FindFresh(const FeatureContext& context, MergeableName name) {
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context));
  co_return FindGraph(context, name);
}

StatusOr<std::vector<GraphPtr>> ChosenGraphs(const FeatureContext& context,
                                             const MergeableName& name) {
  std::vector<GraphPtr> graphs;
  if (!name.iri.empty()) {
    QR_ASSIGN_OR_RETURN(graphs.emplace_back(), FindGraph(context, name));
    return graphs;
  }
  QR_RETURN_IF_ERROR(GraphsOf(context).CheckAllIntact(name.dataset));
  for (const auto& [key, graph] : GraphsOf(context).All()) {
    if (graph->name.dataset == name.dataset) graphs.push_back(graph);
  }
  return graphs;
}

std::string DatasetNameOf(const FeatureContext& context, const MergeableGraph& graph) {
  if (graph.name.dataset.empty()) return "";
  return context.access.DatasetNameOf(graph.name.dataset).value_or("");
}

uint64_t DrawName(const FeatureContext& context) {
  return std::max<uint64_t>(LoadFixed<uint64_t>(context.env.Secret(sizeof(uint64_t)).data()), 1);
}

Status Conflict(std::string_view why) {
  return sparql::WithAdvice(AlreadyExists(why),
                            "`quadraft merge status` shows the state of each graph.");
}

}  // namespace quadraft::node::merging
