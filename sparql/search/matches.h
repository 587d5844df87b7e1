// The matches of searches, and their order. Equal scores are ordered by the bytes of the terms,
// because ids differ from node to node.
#ifndef QUADRAFT_SPARQL_SEARCH_MATCHES_H_
#define QUADRAFT_SPARQL_SEARCH_MATCHES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sparql/search/quad_corpus.h"

namespace quadraft::sparql {

struct SearchMatch {
  SearchedQuad quad;
  double score = 0;
  // This is the number of the arguments that have found it, among those of one call.
  uint32_t probe = 0;
};

struct MatchOrder {
  bool prefers_low_scores = false;
  std::optional<uint64_t> limit;
  // The limit applies to each graph by itself.
  bool each_graph = false;
};

// Sorts the matches from `first` on, the best first, and drops those beyond the limit.
Status KeepBestMatches(ExecContext* context, const MatchOrder& order, size_t first,
                       std::vector<SearchMatch>* matches);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_MATCHES_H_
