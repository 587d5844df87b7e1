// Says which aggregates can be computed over parts of a group and then merged, by threads
// (sparql/planner/parallel_plans.h) or by shards (sparql/fragment/partial_groups.h).
#ifndef QUADRAFT_SPARQL_ALGEBRA_AGGREGATES_H_
#define QUADRAFT_SPARQL_ALGEBRA_AGGREGATES_H_

#include <string_view>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

struct AggregateTraits {
  std::string_view name;
  // The result is one of the values, so duplicates and DISTINCT do not change it.
  bool picks_one_value = false;
  bool merges_across_threads = false;
  bool merges_across_shards = false;
};

inline constexpr AggregateTraits kAggregateTraits[] = {
    {"COUNT", false, true, true},
    {"SUM", false, true, true},
    {"AVG", false, true, true},
    {"MIN", true, true, true},
    {"MAX", true, true, true},
    {"SAMPLE", true, true, true},
    // The text shows the order of the rows. Shards are merged in a fixed order, but the division
    // of rows among threads depends on the number of threads, which must not change an answer.
    {"GROUP_CONCAT", false, false, true},
};

// Returns the traits of one call of an aggregate. An unknown aggregate does not merge. Neither does
// one whose DISTINCT matters, because two parts may contain the same value.
inline AggregateTraits TraitsOfAggregate(const Expression& aggregate) {
  for (const AggregateTraits& traits : kAggregateTraits) {
    if (traits.name == aggregate.function && (traits.picks_one_value || !aggregate.distinct))
      return traits;
  }
  return {.name = aggregate.function};
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_AGGREGATES_H_
