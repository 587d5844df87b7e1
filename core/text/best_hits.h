// Turns candidates into hits, from the best possible score downwards, until a limit is filled.
#ifndef QUADRAFT_CORE_TEXT_BEST_HITS_H_
#define QUADRAFT_CORE_TEXT_BEST_HITS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/search/search.h"
#include "core/text/candidates.h"

namespace quadraft::text {

// Returns what Search::Find promises. It reads the texts of uncertain candidates only, and counts
// quads only as far as the limit needs it.
StatusOr<std::vector<search::Hit>> BestHits(const Query& query, const Weights& weights,
                                            double mean_length, std::vector<Candidate> candidates,
                                            std::optional<uint64_t> limit, search::Corpus& corpus);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_BEST_HITS_H_
