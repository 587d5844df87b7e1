// Divides a pipeline into morsels, and holds what they share (sparql/planner/parallel_plans.h).
//
//   QR_ASSIGN_OR_RETURN(auto morsels, Morsels::Prepare(&run, plan, ordered, measures));
//   morsel_run.SetMorsel(morsels.get(), number);  // Its Build then asks for the parts below.
//
// The division depends on the data and the plan, and not on which threads are idle. The morsels'
// rows, in the order of their numbers, are therefore the same in every run. After Prepare the
// object is immutable, and any thread may use it.
#ifndef QUADRAFT_SPARQL_EXEC_MORSELS_H_
#define QUADRAFT_SPARQL_EXEC_MORSELS_H_

#include <deque>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/exec/explain.h"
#include "sparql/exec/hash_join.h"
#include "sparql/exec/quad_source.h"

namespace quadraft::sparql {

class QueryRun;

class Morsels {
 public:
  // Evaluates what the morsels of a kParallel plan share. `ordered` says that the consumer relies
  // on the plan's order. Returns null if those rows would have to go to disk. `measures` may be
  // null.
  static StatusOr<std::unique_ptr<Morsels>> Prepare(QueryRun* run, const Plan& plan, bool ordered,
                                                    PlanMeasures* measures);

  size_t count() const { return slices_ * std::max<size_t>(1, shards_.size()); }
  // These three take a node of the pipeline.
  ScanPart PartOf(const Plan& leaf, size_t morsel) const;
  OperatorPtr ReadSorted(ExecContext* context, const Plan& sort, size_t morsel) const;
  const JoinTable* TableOf(const Plan& join) const { return tables_.at(&join).get(); }

 private:
  // Leaves that meet in merge joins, and so are divided at the same keys.
  struct Tied {
    const Plan* top = nullptr;
    std::vector<TermId> boundaries;
  };

  Morsels(QueryRun* run, PlanMeasures* measures) : run_(run), measures_(measures) {}

  // Goes through the pipeline. These three return false if the shared rows would go to disk.
  StatusOr<bool> Collect(const Plan& plan, size_t tied);
  StatusOr<bool> EvaluateShared(const Plan& plan, const Plan& input);
  StatusOr<bool> ReadInto(const Plan& input, RowTable* table);
  std::vector<TermId> BoundariesOf(const Plan& top, size_t slices) const;

  QueryRun* const run_;
  PlanMeasures* const measures_;
  std::vector<Tied> tied_;
  // The maps are never iterated. The first gives each leaf's index into tied_. The second has the
  // right side of each hash join, and the rows of each sort without an index.
  absl::flat_hash_map<const Plan*, size_t> leaves_;
  absl::flat_hash_map<const Plan*, std::unique_ptr<JoinTable>> tables_;
  // The sorts have so many rows together, and the scans are expected to have so many.
  double sorted_rows_ = 0, scanned_rows_ = 0;
  // If there are any, each morsel reads only one of these, which saves merging them.
  std::vector<const store::ReadView*> shards_;
  size_t slices_ = 1;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_MORSELS_H_
