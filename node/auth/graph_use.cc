#include "node/auth/graph_use.h"

#include "core/audit/graph_set.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/readable_graphs.h"
#include "node/auth/rights_check.h"

namespace quadraft::node {
namespace {

std::string ReadableText(const auth::Rights* rights, const std::vector<std::string>& named) {
  return audit::GraphSet::Readable(rights == nullptr ? nullptr : &rights->graphs, named).Text();
}

// Every write to a mergeable graph reads such a graph, which never has a quad.
bool IsFence(const rdf::Term& graph) {
  return rdf::IsReservedGraphName(graph) &&
         std::string_view(graph.value).substr(rdf::kInternalPrefix.size()).starts_with("merge/");
}

}  // namespace

std::string GraphsReadBy(const sparql::Query& query, const auth::Rights* rights) {
  // Inference takes its axioms from all readable graphs, whichever graphs the query names.
  if (sparql::IsOnDemand(query.entailment)) return ReadableText(rights, {});
  return ReadableText(rights, GraphsIn(query));
}

std::string GraphsReadBy(const std::vector<txn::ReadPattern>& reads, const auth::Rights* rights) {
  std::vector<std::string> named;
  const rdf::Term* last = nullptr;  // Neighbouring patterns mostly have one graph.
  for (const txn::ReadPattern& pattern : reads) {
    if (!pattern.graph) return ReadableText(rights, {});
    if (rdf::IsInternalGraph(*pattern.graph) || (last != nullptr && *last == *pattern.graph))
      continue;
    last = &*pattern.graph;
    const rdf::Term own = rdf::OwnGraphName(*last);
    if (!IsFence(own)) named.push_back(GrantedNameOf(own));
  }
  return named.empty() ? std::string() : ReadableText(rights, named);
}

std::string GraphsWrittenBy(const txn::WriteSet& writes,
                            const std::optional<txn::GraphClear>& clear) {
  audit::GraphSet set;
  if (clear && clear->target == txn::GraphClear::Target::kGraph)
    set.Add(GrantedNameOf(rdf::OwnGraphName(clear->graph)));
  if (clear && clear->target == txn::GraphClear::Target::kAll) set.AddDataset();
  if (clear && clear->target == txn::GraphClear::Target::kNamed) set.AddPrefix("");
  const rdf::Term* last = nullptr;
  for (const auto* const quads : {&writes.deletes, &writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (rdf::IsInternalGraph(quad.graph) || (last != nullptr && *last == quad.graph)) continue;
      last = &quad.graph;
      set.Add(GrantedNameOf(rdf::OwnGraphName(*last)));
    }
  }
  return set.Text();
}

}  // namespace quadraft::node
