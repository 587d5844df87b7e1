// Marks the parts of a finished plan that several threads evaluate, after Leis and others,
// "Morsel-driven parallelism", SIGMOD 2014.
//
// A pipeline is a tree of operators that pass rows on as they come. Its leaves are scans and sorts,
// and a morsel is the whole pipeline for one range of their first column. Leaves that meet in merge
// joins get the same range. The build sides of hash joins and the inputs of sorts are evaluated
// before, once, and all morsels share them (sparql/exec/morsels.h).
//
// A group, a DISTINCT or a top-k above a pipeline runs in each morsel, and once more above all of
// them. Partial results are ordinary rows of terms.
#ifndef QUADRAFT_SPARQL_PLANNER_PARALLEL_PLANS_H_
#define QUADRAFT_SPARQL_PLANNER_PARALLEL_PLANS_H_

#include <functional>

#include "sparql/planner/plan.h"

namespace quadraft::sparql {

struct ParallelOptions {
  size_t threads = 1;
  bool eager = false;              // Every pipeline is split, however small it is.
  std::function<Var()> fresh_var;  // It returns a variable that the plan does not have.
  size_t shards = 0;               // The view has so many parts (ReadView::Parts).
};

// `stops_early` says that the plan's consumer may want only its first rows.
PlanPtr Parallelize(const PlanPtr& plan, bool stops_early, const ParallelOptions& options);

// Returns true if the pipeline gives all its rows, each once, when it runs on each local shard in
// turn. Every shard then reads all rows of its sorts.
bool RunsShardByShard(const Plan& pipeline);

// Returns true if morsels share this child of an operator in a pipeline.
inline bool IsSharedInput(const Plan& plan, size_t child) {
  return plan.kind == PlanKind::kSort || (plan.kind == PlanKind::kHashJoin && child == 1);
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PARALLEL_PLANS_H_
