// Evaluates a query on the lists of its terms, by merging them clause by clause.
#ifndef QUADRAFT_CORE_TEXT_CANDIDATES_H_
#define QUADRAFT_CORE_TEXT_CANDIDATES_H_

#include <span>
#include <vector>

#include "core/search/search.h"
#include "core/text/query.h"
#include "core/text/scoring.h"
#include "core/text/term_lists.h"

namespace quadraft::text {

struct Candidate {
  TermId id;
  // This is what LiteralMatch::Sum returns if the candidate is certain, and else an upper bound.
  double sum = 0;
  // A candidate is uncertain if a phrase decides whether it matches, or what its score is.
  bool certain = true;
};

// Returns all literals of the lists that may match, in ascending order of ids.
StatusOr<std::vector<Candidate>> FindCandidates(const Query& query, std::span<const TermList> lists,
                                                const Weights& weights, search::Corpus& corpus);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_CANDIDATES_H_
