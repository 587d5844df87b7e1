// Groups the postings of a vector index by k-means, so that a search can probe a few lists.
//
// About the square root of the number of vectors become centroids. They are trained in a few rounds
// on a sample, from the codes alone. The result depends only on the ids and payloads, and not on
// their former keys or on the processor.
#ifndef QUADRAFT_CORE_VECTOR_CLUSTERING_H_
#define QUADRAFT_CORE_VECTOR_CLUSTERING_H_

#include <memory>

#include "core/search/posting_table.h"

namespace quadraft::vectors {

// Fewer vectors than this stay in one list without a centroid, as zero vectors always do.
inline constexpr size_t kGroupedVectorsMin = 64;
inline constexpr size_t kCentroidsMax = 512;

// Implements search::Indexer::Regroup for a vector index. Each literal has one posting afterwards.
StatusOr<std::unique_ptr<search::PostingTable>> GroupByCentroids(
    const search::IndexDefinition& definition, const search::PostingTable& postings,
    absl::FunctionRef<Status()> interrupted);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_CLUSTERING_H_
