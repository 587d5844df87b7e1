#include "node/merge/context.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "node/update/dot_writes.h"
#include "node/update/mutations.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node::merging {

MergeableGraphs& GraphsOf(const FeatureContext& context) {
  return context.mutations.evaluation().dots().graphs();
}

StatusOr<GraphPtr> FindGraph(const FeatureContext& context, const std::string& iri) {
  if (GraphPtr graph = GraphsOf(context).Find(iri)) return graph;
  QR_RETURN_IF_ERROR(merge::Definition::Make(iri, merge::Policies()).status());
  return sparql::WithAdvice(NotFound("this site has no mergeable graph <", iri, ">"),
                            "`quadraft merge status` lists its graphs.");
}

Task<StatusOr<GraphPtr>> FindFresh(const FeatureContext& context, std::string iri) {
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context));
  co_return FindGraph(context, iri);
}

StatusOr<std::vector<GraphPtr>> ChosenGraphs(const FeatureContext& context,
                                             const std::string& iri) {
  std::vector<GraphPtr> graphs;
  if (!iri.empty()) {
    QR_ASSIGN_OR_RETURN(graphs.emplace_back(), FindGraph(context, iri));
    return graphs;
  }
  for (const auto& [key, graph] : GraphsOf(context).All()) graphs.push_back(graph);
  return graphs;
}

uint64_t DrawName(const FeatureContext& context) {
  return std::max<uint64_t>(LoadFixed<uint64_t>(context.env.Secret(sizeof(uint64_t)).data()), 1);
}

Status Conflict(std::string_view why) {
  return sparql::WithAdvice(AlreadyExists(why),
                            "`quadraft merge status` shows the state of each graph.");
}

}  // namespace quadraft::node::merging
