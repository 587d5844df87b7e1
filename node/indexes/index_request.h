// Reads and writes the definition of an index in the JSON of /indexes (docs/indexes.md).
//
//   QR_ASSIGN_OR_RETURN(const IndexRequest request,
//                       ParseIndexRequest("labels", R"({"kind": "text", "analyzer": "stems"})"));
#ifndef QUADRAFT_NODE_INDEXES_INDEX_REQUEST_H_
#define QUADRAFT_NODE_INDEXES_INDEX_REQUEST_H_

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "core/base/status.h"
#include "core/search/definition.h"

namespace quadraft::node {

inline constexpr size_t kIndexRequestBytesMax = 256u << 10;
// All predicates of one index may have so many bytes together, so that it fits into one record.
inline constexpr size_t kIndexPredicateBytesMax = 60'000;
inline constexpr uint64_t kMeanLengthMax = 1'000'000;

struct IndexRequest {
  search::IndexDefinition definition;
  // If this is true, the mean length in `definition` stands in for one that must be measured.
  bool measures_mean_length = false;

  // Returns true if this request could have created `existing`.
  bool IsFulfilledBy(const search::IndexDefinition& existing) const;
};

// Both return InvalidArgument with a message that says what to write instead.
Status CheckIndexName(std::string_view name);
StatusOr<IndexRequest> ParseIndexRequest(std::string_view name, std::string_view body);

// Returns the name, the kind, the predicates, and the options of that kind. ParseIndexRequest
// accepts the result.
nlohmann::ordered_json IndexDefinitionJson(const search::IndexDefinition& definition);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_INDEX_REQUEST_H_
