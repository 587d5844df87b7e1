// A path with `*` or `+` whose inner part is a single edge, such as `(:partOf|^:hasPart)+`. The
// shards find its edges with ordinary fragments, level by level (closure_rounds.h).
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_REPEATED_STEP_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_REPEATED_STEP_H_

#include <optional>

#include "core/shard/partitioner.h"
#include "sparql/fragment/algebra_builders.h"

namespace quadraft::sparql {

// Returns the only triple of a pattern, with or without GRAPH, if it has a path. Otherwise null.
const TriplePattern* LonePathOf(const Pattern& pattern);

struct RepeatedStep {
  // These are the variables of the two patterns below.
  static constexpr Var kFrom{0}, kTo{1};

  // Returns nullopt for any other pattern. Without `forward`, the path is read from its object.
  static std::optional<RepeatedStep> Of(const Partitioner& partitioner, const Pattern& pattern,
                                        bool forward);

  VarOrTerm start, end;
  OwnedPattern edges;
  bool matches_no_edge = false;
  // If this is not null, a start matches itself without an edge only if some shard has a solution
  // of this pattern with the start as its key.
  OwnedPattern start_test;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_REPEATED_STEP_H_
