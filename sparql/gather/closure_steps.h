// The closures of a query, as an automaton whose states are the steps along one edge.
//
// In `(:a/^:b)+`, a step forwards along :a is followed by a step backwards along :b, and that by
// the first again (Glushkov's construction). Each closure is listed in both directions, because the
// planner may begin at either end.
#ifndef QUADRAFT_SPARQL_GATHER_CLOSURE_STEPS_H_
#define QUADRAFT_SPARQL_GATHER_CLOSURE_STEPS_H_

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Each missed lookup is compared with all steps, so closures beyond this many steps are left out.
inline constexpr size_t kClosurePatternsMax = 256;

struct ClosureStep {
  // Without a predicate, the step follows all predicates except the excluded ones.
  std::optional<rdf::Term> predicate;
  std::vector<rdf::Term> excluded;
  bool forward = true;
  // The path may begin with this step.
  bool first = false;
  // These are the indexes of the steps that may follow.
  std::set<size_t> next;
  // The steps of the same closure and direction have the indexes from `begin` to before `end`.
  size_t begin = 0, end = 0;
};

// Appends the steps of all paths with `*` or `+` in the pattern, including those inside EXISTS.
void AddClosureSteps(const Pattern& pattern, std::vector<ClosureStep>* steps);
// Returns the steps of any path in one direction, or none if it has too many.
std::vector<ClosureStep> StepsOfWholePath(const Path& path, bool forward);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_CLOSURE_STEPS_H_
