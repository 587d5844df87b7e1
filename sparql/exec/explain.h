// EXPLAIN and ANALYZE: what each operator of a plan did, and the plan with it as text, JSON, or a picture.
//
//   PlanMeasures measures;
//   QR_ASSIGN_OR_RETURN(OperatorPtr root, run.BuildMeasured(*plan, &measures));   // ... pull until the end ...
//   ReportPlan(*plan, variables, measures, &context, ExplainForm::kText)
//
// Operators that are made while the query runs (inside EXISTS and GRAPH loops) count to the one that made them.
#ifndef QUADRAFT_SPARQL_EXEC_EXPLAIN_H_
#define QUADRAFT_SPARQL_EXEC_EXPLAIN_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/exec/operator.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

struct OperatorMeasure {
  PlanMeasure plan;
  OperatorUsage usage;
};

class PlanMeasures {
 public:
  // Stays where it is.
  OperatorMeasure* Of(const Plan& plan) {
    auto& measure = measures_[&plan];
    if (measure == nullptr) measure = std::make_unique<OperatorMeasure>();
    return measure.get();
  }
  OperatorMeasure Find(const Plan& plan) const {
    const auto found = measures_.find(&plan);
    return found == measures_.end() ? OperatorMeasure() : *found->second;
  }

 private:
  absl::flat_hash_map<const Plan*, std::unique_ptr<OperatorMeasure>> measures_;  // Never iterated.
};

class MeasuredOperator : public Operator {
 public:
  MeasuredOperator(ExecContext* context, OperatorPtr child, OperatorMeasure* measure)
      : Operator(context, child->vars()), child_(std::move(child)), measure_(measure) {}
  Status SkipTo(TermId value) override { return child_->SkipTo(value); }

 protected:
  Status Produce(Batch* out) override;

 private:
  const OperatorPtr child_;
  OperatorMeasure* const measure_;
  uint64_t compared_ = 0;  // By the child, as far as it was measured.
};

// One shard's part in a fragment (sparql/fragment).
struct ReportedShard {
  uint64_t id = 0;
  uint64_t node = 0;     // The node that ran it.
  uint64_t bytes = 0;    // What crossed the network, in both directions.
  uint64_t retries = 0;
};

// What people see of one operator.
struct ReportedOperator {
  std::string name;     // "hash join"
  std::string details;  // Columns, index, pattern.
  uint64_t expected_rows = 0, rows = 0;
  Duration time{0}, own_time{0};  // With its children's, and without.
  size_t memory_bytes = 0;        // At most at once.
  uint64_t spilled_bytes = 0;     // Written to disk in all.
  std::vector<ReportedOperator> children;
  // The planner expects the operator and its children to touch this many rows.
  uint64_t expected_cost = 0;
  // If this is true, the plan was not run, and only the expected figures mean something.
  bool estimated = false;
  std::optional<ReportedShard> shard;
  // Only the root has these: the time that was predicted before the query ran, and the number of
  // plans that were given up before this one.
  std::optional<Duration> expected_time;
  size_t replaced_plans = 0;
  // If this is false, the planner has made no estimate for this line, and `expected_rows` repeats
  // `rows` for the programs that read it.
  bool has_estimate = true;

  void SetRowsWithoutEstimate(uint64_t count) {
    expected_rows = rows = count;
    has_estimate = false;
  }
};

// Returns the variables whose values the answer of a query reads from its solutions.
std::vector<Var> VariablesOfAnswer(const Query& query);

// If the limits of `context` have `estimate_only`, the report has the expected rows and cost in
// place of the measures.
std::string ReportPlan(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures& measures,
                       ExecContext* context, ExplainForm form);

// Adds the same report below `parent`, which takes over its rows and its cost.
void DescribePlan(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures& measures,
                  ExecContext* context, ReportedOperator* parent);

std::string FormatPlan(const ReportedOperator& root, ExplainForm form);
std::string_view ContentTypeOfPlan(ExplainForm form);

// The plan as text for a log: `edit` makes of each operator's details what is to be shown. `measures`: null when the operators were not
// measured; then only what was expected of them is in it.
std::string PlanForLog(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures* measures, ExecContext* context,
                       const std::function<std::string(std::string_view)>& edit);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_EXPLAIN_H_
