// Counts the rows of a running plan's joins, filters and groups, and has the plan reviewed when it
// has done far more work than was expected.
//
//   PlanWatch watch(plan, budget, false, review);
//   context.set_watch(&watch);  // QueryRun::Build now wraps the operators, also in morsels.
//   ... pull rows ...
//   memory.Learn(shape, watch.Observed(instance, 1), time);
//
// Any thread of the query may use it. It outlives the operators, and the plan outlives it.
#ifndef QUADRAFT_SPARQL_EXEC_PLAN_WATCH_H_
#define QUADRAFT_SPARQL_EXEC_PLAN_WATCH_H_

#include <atomic>
#include <functional>
#include <vector>

#include "sparql/exec/operator.h"
#include "sparql/planner/plan.h"
#include "sparql/planner/plan_memory.h"

namespace quadraft::sparql {

class PlanWatch {
 public:
  // Returns true if the plan should be given up. One thread at a time calls it, with the context
  // that belongs to that thread.
  using Review = std::function<StatusOr<bool>(ExecContext*)>;

  // The first review comes when the work exceeds `budget`, and a further one whenever the work has
  // doubled. With `counts_batches`, which tests use, each batch is one unit of work.
  PlanWatch(const Plan& plan, double budget, bool counts_batches, Review review);

  // Returns `built`, inside a counting operator if `plan` is watched.
  OperatorPtr Wrap(const Plan& plan, ExecContext* context, OperatorPtr built);

  // Returns what the counted rows have cost, in the planner's units.
  double work() const { return static_cast<double>(work_.load()); }
  // Once this is true, every watched operator fails with Aborted.
  bool abandoned() const { return abandoned_; }
  // Returns the most rows that a watched operator has made or was expected to make.
  double MostRows() const;
  // Returns the rows of the operators that have ended, and lower bounds for the others that have
  // exceeded their estimates. Such a bound is `growth` times the rows so far.
  std::vector<ObservedRows> Observed(uint32_t instance, double growth) const;

 private:
  class Counting;
  static constexpr size_t kNoRepeater = SIZE_MAX;

  // Where an operator stands in the plan.
  struct Place {
    const Plan* plan = nullptr;
    double row_cost = 0;  // Its consumer spends this much on each row.
    // These index the bind join that builds it for each round, and the parallel operator that
    // builds it for each morsel.
    size_t rounds = kNoRepeater, morsels = kNoRepeater;
  };
  struct Count {
    // An operator that was asked to skip rows does not count as ended.
    std::atomic<uint64_t> rows{0}, opened{0}, ended{0};
  };

  void Collect(Place place);
  bool IsComplete(size_t index) const;
  Status AddWork(uint64_t work, ExecContext* context);

  const bool counts_batches_;
  const Review review_;
  std::vector<Place> places_;  // An operator comes before those below it.
  std::vector<Count> counts_;  // It has one for each place.
  std::atomic<uint64_t> work_{0};
  std::atomic<double> budget_;  // It is infinite during a review.
  std::atomic<bool> abandoned_{false};
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PLAN_WATCH_H_
