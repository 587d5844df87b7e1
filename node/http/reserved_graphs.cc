#include "node/http/reserved_graphs.h"

#include <functional>
#include <vector>

#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "node/query/stored_graphs.h"
#include "sparql/shacl/commit/shapes_root.h"

namespace quadraft::node {

Task<Status> CheckNoReservedGraph(ReadSnapshots& snapshots, Queries& queries,
                                  MonotonicTime deadline, bool reserves_shapes_graph) {
  // Finalizing again must not stumble over the datasets that have been created since.
  const std::function<bool(const rdf::Term&)> is_reserved =
      [reserves_shapes_graph](const rdf::Term& graph) {
        return (reserves_shapes_graph && graph.value == sparql::shacl::kShapesRoot) ||
               rdf::IsReservedGraphName(graph) || rdf::IsMergeableGraph(graph) ||
               (rdf::HasDatasetPrefix(graph) && rdf::DatasetOfGraph(graph).empty());
      };
  const StatusOr<std::vector<rdf::Term>> found =
      co_await FindStoredGraphs(snapshots, queries, is_reserved, 1, deadline);
  if (!found.ok()) {
    co_return Annotate(found.status(),
                       "nothing was done, because the names of the graphs could not be checked");
  }
  if (found->empty()) co_return OkStatus();
  if (found->front().value == sparql::shacl::kShapesRoot) {
    co_return FailedPrecondition(
        "nothing was done: the graph <", found->front().value,
        "> has quads, and after the finalization the cluster enforces that graph as shapes; MOVE "
        "it away and back afterwards, which validates the data, or turn the setting enforce-shapes "
        "off to keep it an ordinary graph");
  }
  co_return FailedPrecondition("nothing was done: the graph <", found->front().value,
                               "> has quads, and finalizing reserves all names that begin with ",
                               rdf::kInternalPrefix, ", ", rdf::kDatasetGraphPrefix, " or ",
                               rdf::kMergeablePrefix,
                               "; rename it with MOVE or remove it with DROP, and finalize again");
}

}  // namespace quadraft::node
