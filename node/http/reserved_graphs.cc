#include "node/http/reserved_graphs.h"

#include <optional>
#include <string>
#include <utility>

#include "core/rdf/internal_graph.h"
#include "node/query/queries.h"
#include "node/txn/read_snapshots.h"
#include "sparql/exec/context.h"

namespace quadraft::node {
namespace {

using ReservedName = std::optional<std::string>;

StatusOr<ReservedName> FindReservedName(const DatasetView& dataset,
                                        const sparql::QueryLimits& limits) {
  const auto scan = dataset.view->Scan({.permutation = store::Permutation::kGspo,
                                        .first_rows = 1,
                                        .need = store::ScanNeed::kEachGraph});
  store::ColumnBatch batch;
  for (TermId last;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return ReservedName();
    for (const TermId id : batch.columns[0]) {
      if (std::exchange(last, id) == id) continue;
      QR_ASSIGN_OR_RETURN(rdf::Term graph, dataset.view->Lookup(id));
      if (rdf::IsReservedGraphName(graph) || rdf::IsMergeableGraph(graph))
        return ReservedName(std::move(graph.value));
    }
    QR_RETURN_IF_ERROR(scan->SeekTo({last.Next()}));
    QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
  }
}

Task<StatusOr<ReservedName>> ReadReservedName(ReadSnapshots& snapshots, Queries& queries,
                                              MonotonicTime deadline) {
  ReadRequest request{.read_set = WholeDataset(), .deadline = deadline};
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await snapshots.Take(std::move(request)));
  co_return co_await queries.RunOver<ReservedName>(snapshot.dataset, deadline, FindReservedName);
}

}  // namespace

Task<Status> CheckNoReservedGraph(ReadSnapshots& snapshots, Queries& queries,
                                  MonotonicTime deadline) {
  const StatusOr<ReservedName> found = co_await ReadReservedName(snapshots, queries, deadline);
  if (!found.ok()) {
    co_return Annotate(found.status(),
                       "nothing was done, because the names of the graphs could not be checked");
  }
  const ReservedName& name = *found;
  if (!name) co_return OkStatus();
  co_return FailedPrecondition("nothing was done: the graph <", *name,
                               "> has quads, and finalizing reserves all names that begin with ",
                               rdf::kInternalPrefix, " or ", rdf::kMergeablePrefix,
                               "; rename it with MOVE or remove it with DROP, and finalize again");
}

}  // namespace quadraft::node
