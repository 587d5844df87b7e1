// The rows and the cost of a closure in a plan, given what is known of its edges.
#ifndef QUADRAFT_SPARQL_PLANNER_PATH_COSTS_H_
#define QUADRAFT_SPARQL_PLANNER_PATH_COSTS_H_

#include <array>
#include <limits>

#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// Without an estimate, a closure is taken to reach so many nodes from one.
inline constexpr double kGuessedReach = 20;

// What PathEstimator has found out. Index 0 is the subject's end, and index 1 the object's.
struct PathCounts {
  // The nodes that a search from each end reaches: from its constant, or else on average.
  std::array<double, 2> reach = {kGuessedReach, kGuessedReach};
  // The triples that the steps of the path match, or infinity if they were not counted.
  double edges = std::numeric_limits<double>::infinity();
  // The distinct nodes at each end of those triples.
  std::array<double, 2> nodes = {1, 1};
  // If both ends are variables, these are the solutions with at least one step, and with none.
  double pairs = 0, zero_length_pairs = 0;
  bool by_column = false;  // See PlansByColumn.
};

// Sets the rows, the cost and the distinct values of a kPath node that is otherwise complete.
void SetPathEstimates(const PathCounts& counts, Plan* plan);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PATH_COSTS_H_
