#include "node/query/stored_graphs.h"

#include <utility>

#include "node/query/queries.h"
#include "node/query/read_set.h"
#include "node/txn/read_snapshots.h"
#include "sparql/exec/context.h"

namespace quadraft::node {

Task<StatusOr<std::vector<rdf::Term>>> FindStoredGraphs(
    ReadSnapshots& snapshots, Queries& queries, std::function<bool(const rdf::Term&)> wanted,
    size_t count_max, MonotonicTime deadline) {
  using Graphs = std::vector<rdf::Term>;
  DatasetWork<Graphs> list = [wanted = std::move(wanted), count_max](
                                 const DatasetView& dataset,
                                 const sparql::QueryLimits& limits) -> StatusOr<Graphs> {
    const auto scan = dataset.view->Scan({.permutation = store::Permutation::kGspo,
                                          .first_rows = 1,
                                          .need = store::ScanNeed::kEachGraph});
    Graphs found;
    store::ColumnBatch batch;
    for (TermId last;;) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return found;
      for (const TermId id : batch.columns[0]) {
        if (std::exchange(last, id) == id) continue;
        QR_ASSIGN_OR_RETURN(rdf::Term graph, dataset.view->Lookup(id));
        if (wanted(graph)) found.push_back(std::move(graph));
        if (found.size() == count_max) return found;
      }
      QR_RETURN_IF_ERROR(scan->SeekTo({last.Next()}));
      QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
    }
  };
  ReadRequest request{.read_set = WholeDataset(), .deadline = deadline};
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await snapshots.Take(std::move(request)));
  co_return co_await queries.RunOver<Graphs>(snapshot.dataset, deadline, std::move(list));
}

}  // namespace quadraft::node
