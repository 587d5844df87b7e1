// Translates an evaluated update between the graph names of a dataset and the stored ones
// (core/rdf/dataset_graph.h). The evaluation and the check of rights use a dataset's own names, and
// all later steps the stored ones.
#ifndef QUADRAFT_NODE_UPDATE_STORED_NAMES_H_
#define QUADRAFT_NODE_UPDATE_STORED_NAMES_H_

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/dataset_state.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

// Returns true for the stored name of a mergeable graph in any dataset.
inline bool IsStoredMergeableGraph(const rdf::Term& graph) {
  if (rdf::DatasetOfGraph(graph).empty()) return rdf::IsMergeableGraph(graph);
  constexpr size_t kOwnNameAt = rdf::kDatasetGraphPrefix.size() + rdf::kDatasetIdBytes + 1;
  return std::string_view(graph.value).substr(kOwnNameAt).starts_with(rdf::kMergeablePrefix);
}

// Returns InvalidArgument if a client names a graph that belongs to the cluster in this dataset.
Status CheckOwnNames(std::string_view dataset_id, const txn::WriteSet& writes,
                     const std::optional<txn::GraphClear>& clear);

// `own` must not be abridged, and its payload is made again.
Evaluated InStoredNames(std::string_view dataset_id, Evaluated own);

// Returns the ids of the datasets that `stored` writes to. That of `ds` is empty.
std::set<std::string> DatasetsWrittenBy(const Evaluated& stored);

// Returns the writes of `stored` to one dataset under its own names, without reads.
Evaluated PartInDataset(std::string_view dataset_id, const Evaluated& stored);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_STORED_NAMES_H_
