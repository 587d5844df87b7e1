// What the learning planner reads off a query before it plans: under which key its rows are
// remembered, and how freely its plan may change.
#ifndef QUADRAFT_SPARQL_PLANNER_QUERY_TRAITS_H_
#define QUADRAFT_SPARQL_PLANNER_QUERY_TRAITS_H_

#include <cstdint>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

struct QueryTraits {
  // Queries share this hash if they differ only in the names of their variables, and in constants
  // other than predicates.
  uint64_t shape = 0;
  uint32_t instance = 0;  // This is a hash of those constants.
  // The order in which the plan makes its rows decides what a LIMIT or an OFFSET keeps. The plan
  // must then depend on the data alone, or the pages of one answer would overlap.
  bool pins_plan = false;
  // Every plan has the same multiset of solutions, and may give them in any order. Another plan can
  // then take over after some of them were handed out.
  bool resumable = false;
  // The pages of one answer share this hash of the query without its OFFSETs and LIMITs. It is zero
  // if the query has neither.
  uint64_t paging_key = 0;
};

QueryTraits TraitsOfQuery(const Pattern& pattern, const Dataset& dataset);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_QUERY_TRAITS_H_
