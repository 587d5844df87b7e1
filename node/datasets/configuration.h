// Reads what the clients of Fuseki, RDF4J and GraphDB send to create a dataset.
//
// Only the name, the rule set and the wish for a text index are used. File paths and class names
// are never followed, and the known options that would change answers or access are refused.
#ifndef QUADRAFT_NODE_DATASETS_CONFIGURATION_H_
#define QUADRAFT_NODE_DATASETS_CONFIGURATION_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::node {

inline constexpr size_t kConfigurationBytesMax = 1u << 20;

struct DatasetConfiguration {
  // Each of these is empty if the configuration does not say it.
  std::string name, entailment;
  bool text_index = false;
  friend bool operator==(const DatasetConfiguration&, const DatasetConfiguration&) = default;
};

// The body is a form, GraphDB's JSON, a document of RDF, or a multipart form with such a document.
// The fields of `query` count like those of a form. The error is InvalidArgument.
StatusOr<DatasetConfiguration> ParseDatasetConfiguration(std::string_view content_type,
                                                         std::string_view body,
                                                         std::string_view query = {});

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_DATASETS_CONFIGURATION_H_
