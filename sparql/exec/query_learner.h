// Connects one query with the node's PlanMemory. It corrects the query's estimates, decides whether
// its plan is replaced, and hands on what the query has seen (docs/query-plans.md).
//
// The caller does this in order:
// 1. It plans with corrections(), and calls Watch before it builds the operators.
// 2. It passes each batch of solutions through Deliver.
// 3. If the operators fail and wants_new_plan() is true, it destroys them, calls Restart, and
//    returns to step 1.
// 4. It calls Finish, while the plan still exists.
#ifndef QUADRAFT_SPARQL_EXEC_QUERY_LEARNER_H_
#define QUADRAFT_SPARQL_EXEC_QUERY_LEARNER_H_

#include <functional>
#include <memory>
#include <optional>

#include "sparql/exec/delivered_rows.h"
#include "sparql/exec/plan_watch.h"
#include "sparql/planner/query_traits.h"

namespace quadraft::sparql {

// One query gives up at most so many plans.
inline constexpr int kReplacedPlansMax = 3;

class QueryLearner {
 public:
  // Plans the query once more in the given context, and changes nothing else. The expressions of
  // the result must not be read, because its planner is gone.
  using TrialPlanner = std::function<StatusOr<PlanPtr>(ExecContext*, const RowCorrections*)>;

  // The limits of `context` have a plan memory. The solutions have `width` columns.
  QueryLearner(ExecContext* context, const QueryTraits& traits, size_t width, TrialPlanner trial);

  // Returns null if there are none.
  const RowCorrections* corrections() const {
    return learned_ == nullptr ? nullptr : &corrections_;
  }
  // `chosen` is the planner's choice, and `running` what Planner::Finish has made of it.
  void Watch(const Plan& chosen, const Plan& running);
  void Deliver(Batch* batch) { delivered_.Deliver(batch); }
  bool wants_new_plan() const { return watch_ && watch_->abandoned(); }
  Status Restart();
  // `time` is that of the last plan, or zero if it did not end. Later calls do nothing.
  void Finish(double modelled_ns, Duration time);

  // Corrects the result of ModelledNanoseconds by the times of earlier queries.
  double ExpectedNanoseconds(double modelled_ns) const;

 private:
  StatusOr<bool> Review(const PlanWatch& watch, ExecContext* context);

  ExecContext* const context_;
  PlanMemory& memory_;
  const QueryTraits traits_;
  const TrialPlanner trial_;
  std::shared_ptr<const LearnedRows> learned_;
  RowCorrections corrections_;
  DeliveredRows delivered_;
  std::optional<PlanWatch> watch_;
  uint64_t plan_hash_ = 0;
  double abandoned_work_ = 0;
  int replaced_plans_ = 0;
  bool finished_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_QUERY_LEARNER_H_
