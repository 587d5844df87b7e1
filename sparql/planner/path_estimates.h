// Estimates how many nodes a closure (`?`, `*` or `+`) reaches from each of its ends.
//
//   QR_ASSIGN_OR_RETURN(const PathCounts* counts, estimator.Estimate(context, index, ends, path));
//   PlanPtr plan = MakePath(left, ends, path, graph_rows, counts);
//
// From a constant, a short trial search follows a sample of each level, because a root and a leaf
// of one hierarchy differ by any factor. From a variable, the mean follows from the numbers of
// edges, subjects and objects. Both treat the steps of the path as alternatives.
#ifndef QUADRAFT_SPARQL_PLANNER_PATH_ESTIMATES_H_
#define QUADRAFT_SPARQL_PLANNER_PATH_ESTIMATES_H_

#include <array>
#include <list>

#include "sparql/exec/context.h"
#include "sparql/planner/index_counts.h"
#include "sparql/planner/path_costs.h"

namespace quadraft::sparql {

// The view must not be gathered, because a trial would fetch quads that the query may not need.
class PathEstimator {
 public:
  // The result lives as long as the estimator. It is null if the path has too many steps, or if the
  // query has used up its estimates.
  StatusOr<const PathCounts*> Estimate(ExecContext* context, IndexCounts* index,
                                       const QuadPattern& ends, const Path& path);
  // Returns true if a short look finds `term` as a subject or an object in the graphs of `ends`.
  static StatusOr<bool> FindsNode(const store::ReadView& view, const QuadPattern& ends,
                                  TermId term);

 private:
  struct Known {
    const Path* path;
    std::array<TermId, 3> constants;  // The subject, the object and the graph.
    PathCounts counts;
  };

  std::list<Known> known_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PATH_ESTIMATES_H_
