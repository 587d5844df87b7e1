#include "sparql/planner/named_graphs.h"

#include "store/read/term_id.h"

namespace quadraft::sparql {

StatusOr<std::vector<TermId>> ListNamedGraphs(ExecContext* context) {
  std::vector<TermId> graphs;
  const auto scan = context->view().Scan({store::Permutation::kGspo, {}});
  store::ColumnBatch batch;
  // The default graph has the smallest id of all graphs.
  TermId last = store::kDefaultGraphId;
  while (true) {
    QR_RETURN_IF_ERROR(context->CheckInterrupted());
    QR_RETURN_IF_ERROR(scan->SeekTo({last.Next()}));
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return graphs;
    for (const TermId graph : batch.columns[0]) {
      if (graph == last) continue;
      QR_RETURN_IF_ERROR(context->Charge(sizeof(TermId)));
      graphs.push_back(graph);
      last = graph;
    }
  }
}

}  // namespace quadraft::sparql
