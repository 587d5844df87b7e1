// The names under which the graphs of further datasets are stored (docs/adr/0055-datasets.md).
//
//   StoredGraph("00112233445566ff", Term::Iri("urn:g"))
//   // <urn:quadraft:dataset:00112233445566ff:urn:g>
//
// A dataset's clients see its graphs under their own names. The first dataset has the empty id, and
// its graphs are stored under their own names.
#ifndef QUADRAFT_CORE_RDF_DATASET_GRAPH_H_
#define QUADRAFT_CORE_RDF_DATASET_GRAPH_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/rdf/term.h"

namespace quadraft::rdf {

// This is the name of the dataset that every cluster has.
inline constexpr std::string_view kFirstDataset = "ds";

inline constexpr std::string_view kDatasetGraphPrefix = "urn:quadraft:dataset:";
// The id of any other dataset has so many lower-case hexadecimal digits.
inline constexpr size_t kDatasetIdBytes = 16;

// Returns the id of the dataset that a stored graph belongs to.
inline std::string_view DatasetOfGraph(const Term& stored) {
  std::string_view rest = stored.value;
  if (!rest.starts_with(kDatasetGraphPrefix) || !stored.is_iri()) return {};
  rest.remove_prefix(kDatasetGraphPrefix.size());
  const size_t end = rest.find_first_not_of("0123456789abcdef");
  return end == kDatasetIdBytes && rest[end] == ':' ? rest.substr(0, end) : std::string_view();
}

// Returns true for a name that no client may give to a graph once the upgrade is finalized.
inline bool HasDatasetPrefix(const Term& graph) {
  return graph.is_iri() && graph.value.starts_with(kDatasetGraphPrefix);
}

// Returns the stored name of the default graph, with which those of all other graphs begin.
inline std::string StoredGraphPrefix(std::string_view dataset) {
  return std::string(kDatasetGraphPrefix).append(dataset).append(":");
}

// A term that cannot name a user's graph, such as the name of an internal graph, stays as it is.
inline Term StoredGraph(std::string_view dataset, const Term& own) {
  if (dataset.empty() || own.is_literal() || own.is_triple()) return own;
  return Term::Iri(StoredGraphPrefix(dataset).append(own.is_blank() ? "_:" : "").append(own.value));
}

// Returns the name that a stored graph has in its dataset.
inline Term OwnGraphName(const Term& stored) {
  if (DatasetOfGraph(stored).empty()) return stored;
  const std::string_view own =
      std::string_view(stored.value).substr(kDatasetGraphPrefix.size() + kDatasetIdBytes + 1);
  if (own.empty()) return Term::DefaultGraph();
  return own.starts_with("_:") ? Term::Blank(own.substr(2)) : Term::Iri(own);
}

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_DATASET_GRAPH_H_
