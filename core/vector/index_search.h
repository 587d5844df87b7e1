// One search through the companions of a vector index: either exact, or by probing a few lists.
#ifndef QUADRAFT_CORE_VECTOR_INDEX_SEARCH_H_
#define QUADRAFT_CORE_VECTOR_INDEX_SEARCH_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/search/search.h"
#include "core/vector/vector_search.h"

namespace quadraft::vectors {

// Returns what search::Search::Find does. `wanted` is the request's vector. It has the length of
// the index, and is not zero under the cosine. `limit` is above zero if there is one. A request
// that reports errors must have no probes.
StatusOr<std::vector<search::Hit>> SearchIndex(const search::Indexer& indexer,
                                               const VectorRequest& request,
                                               std::span<const float> wanted,
                                               search::Corpus& corpus,
                                               std::optional<uint64_t> limit);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_INDEX_SEARCH_H_
