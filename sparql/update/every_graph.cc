#include "sparql/update/every_graph.h"

#include <optional>
#include <utility>
#include <vector>

#include "sparql/algebra/graph_sets.h"

namespace quadraft::sparql {
namespace {

StatusOr<std::vector<TermId>> GraphsWithTriple(const store::ReadView& view, const rdf::Quad& quad) {
  std::vector<TermId> graphs;
  store::ScanSpec spec;
  spec.permutation = store::Permutation::kSpog;
  for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object}) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(*term));
    if (!id) return graphs;
    spec.prefix.push_back(*id);
  }
  const auto scan = view.Scan(spec);
  store::ColumnBatch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return graphs;
    graphs.insert(graphs.end(), batch.columns[0].begin(), batch.columns[0].end());
  }
}

}  // namespace

Status DeleteInstance(rdf::Quad quad, const store::ReadView& view, ReadPatterns* reads,
                      NetWrites* writes) {
  if (!IsEveryGraph(quad.graph)) return writes->Delete(std::move(quad));
  reads->AddTriple(quad);
  QR_ASSIGN_OR_RETURN(const std::vector<TermId> graphs, GraphsWithTriple(view, quad));
  for (const TermId graph : graphs) {
    QR_ASSIGN_OR_RETURN(quad.graph, view.Lookup(graph));
    QR_RETURN_IF_ERROR(writes->Delete(quad));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
