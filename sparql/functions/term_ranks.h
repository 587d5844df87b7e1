// Sorts ids by their terms. Ids differ from node to node, so any result that depends on an order
// must use this one.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_TERM_RANKS_H_
#define QUADRAFT_SPARQL_FUNCTIONS_TERM_RANKS_H_

#include <cstdint>
#include <span>
#include <vector>

#include "sparql/exec/context.h"

namespace quadraft::sparql {

// Returns the indexes of `ids` in the order of ORDER BY. Different terms with equal values are
// ordered by their texts, and kNoTerm comes first. The terms count against the query's memory
// while they are sorted.
StatusOr<std::vector<uint32_t>> OrderOfTerms(ExecContext* context, std::span<const TermId> ids);

// Returns a number for each id, such that the numbers compare as the terms do. Ids may repeat.
StatusOr<std::vector<uint32_t>> RanksOfTerms(ExecContext* context, std::span<const TermId> ids);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_TERM_RANKS_H_
