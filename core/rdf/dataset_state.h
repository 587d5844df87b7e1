// The names of the records and internal graphs in which features keep the state of one dataset.
//
//   StrCat("ledger/", KeyInDataset(id, "main"))   // ledger/00112233445566ff/main
//   InternalGraphIn(id, "sagas")                  // ...:internal:dataset/00112233445566ff/sagas
//
// The first dataset has the empty id, and its state has the plain names. A name alone thus tells
// the dataset, so a drop or a restore need not know the feature (node/cluster/state_kinds.h).
#ifndef QUADRAFT_CORE_RDF_DATASET_STATE_H_
#define QUADRAFT_CORE_RDF_DATASET_STATE_H_

#include <string>
#include <string_view>

#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"

namespace quadraft::rdf {

inline constexpr std::string_view kDatasetStateFolder = "dataset/";

// Both members point into the text that was split.
struct NameInDataset {
  std::string_view dataset, name;
};

// Returns the part of a record's name that follows the prefix of its kind.
inline std::string KeyInDataset(std::string_view dataset, std::string_view name) {
  return std::string(dataset).append(dataset.empty() ? "" : "/").append(name);
}

// Reverses KeyInDataset, provided that no name in the first dataset has a slash.
constexpr NameInDataset SplitDatasetKey(std::string_view key) {
  if (key.find('/') != kDatasetIdBytes) return {{}, key};
  return {key.substr(0, kDatasetIdBytes), key.substr(kDatasetIdBytes + 1)};
}

inline Term InternalGraphIn(std::string_view dataset, std::string_view name) {
  if (dataset.empty()) return InternalGraph(name);
  return InternalGraph(std::string(kDatasetStateFolder) + KeyInDataset(dataset, name));
}

// Reverses InternalGraphIn. Both members are empty for a graph that is not internal.
inline NameInDataset SplitInternalGraph(const Term& graph) {
  if (!IsInternalGraph(graph)) return {};
  const std::string_view name = std::string_view(graph.value).substr(kInternalPrefix.size());
  if (!name.starts_with(kDatasetStateFolder)) return {{}, name};
  return SplitDatasetKey(name.substr(kDatasetStateFolder.size()));
}

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_DATASET_STATE_H_
