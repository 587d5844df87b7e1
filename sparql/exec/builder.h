// Turns plans into running operators, and patterns into both: EXISTS and GRAPH loops come back here while a query runs.
//
//   QueryRun run(&context, &planner, variables);
//   QR_ASSIGN_OR_RETURN(OperatorPtr root, run.Build(*plan));
//
// One per query; owns the evaluation environment and outlives its operators.
#ifndef QUADRAFT_SPARQL_EXEC_BUILDER_H_
#define QUADRAFT_SPARQL_EXEC_BUILDER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/exec/conditions.h"
#include "sparql/exec/explain.h"
#include "sparql/exec/operator.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/named_graphs.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {

class Aggregate;
class Morsels;

class QueryRun {
 public:
  QueryRun(ExecContext* context, Planner* planner, const std::vector<std::string>* variables)
      : context_(context), planner_(planner), variables_(variables), env_(context),
        named_graphs_(context, planner->dataset().named_graphs) {}

  // `ordered`: the caller relies on plan.order.
  StatusOr<OperatorPtr> Build(const Plan& plan, bool ordered = false);
  // The same, and measures every operator into *measures, which outlives this run; null: measures nothing.
  StatusOr<OperatorPtr> BuildMeasured(const Plan& plan, PlanMeasures* measures, bool ordered = false);
  // From now on it builds only one morsel of a pipeline. `morsels` outlives this run.
  void SetMorsel(const Morsels* morsels, size_t number) { morsels_ = morsels, morsel_ = number; }
  // The scans that are built from now on end after about so many rows.
  void set_scan_rows_max(uint64_t rows) { scan_rows_max_ = rows; }
  // Says whether the consumer of the plans that are built from now on may stop before their end.
  void set_stops_early(bool stops_early) { stops_early_ = stops_early; }
  // Plans and builds, for a consumer that may stop before the end.
  StatusOr<OperatorPtr> Open(const Pattern& pattern, const PlanScope& scope);
  // The join that a plan of kind kHashJoin or kBindJoin describes.
  StatusOr<OperatorPtr> MakeHashJoin(const Plan& plan, OperatorPtr left, OperatorPtr right, bool ordered = true);

  // What a node of kind kBindings yields when it is built from now on; `rows` outlives what is built.
  void SetBindings(const Plan& bindings, const RowTable* rows) { bindings_[&bindings] = rows; }

  ExecContext& context() { return *context_; }
  Planner& planner() { return *planner_; }
  const std::vector<std::string>* variables() const { return variables_; }
  EvaluationEnvironment& env() { return env_; }
  NamedGraphs& named_graphs() { return named_graphs_; }
  // A variable that the query's author wrote: no blank node, none of the planner's.
  bool IsVisible(Var var) const;

 private:
  ExpressionScope ScopeFor(const std::vector<Var>& columns, const PlanScope& scope);
  StatusOr<std::unique_ptr<Conditions>> BindConditions(const std::vector<PlannedFilter>& filters,
                                                       const std::vector<Var>& columns);
  OperatorPtr BuildScan(const Plan& plan, bool ordered);
  StatusOr<OperatorPtr> BuildFilter(const Plan& plan, OperatorPtr child);
  StatusOr<OperatorPtr> BuildExtend(const Plan& plan, OperatorPtr child);
  StatusOr<std::vector<std::unique_ptr<Aggregate>>> BindAggregates(const Plan& plan, const std::vector<Var>& columns);
  // These two take a plan of the kind kGroup or kDistinct. The second lets threads share it if it may.
  StatusOr<OperatorPtr> BuildGroup(const Plan& plan, OperatorPtr child);
  StatusOr<OperatorPtr> BuildSharedGroup(const Plan& plan, OperatorPtr child, bool ordered);
  StatusOr<OperatorPtr> BuildOrderBy(const Plan& plan, OperatorPtr child);
  StatusOr<OperatorPtr> BuildWithChildren(const Plan& plan, std::vector<OperatorPtr> children, bool ordered);

  ExecContext* const context_;
  Planner* const planner_;
  const std::vector<std::string>* const variables_;
  EvaluationEnvironment env_;
  NamedGraphs named_graphs_;
  bool stops_early_ = false;          // True for the plan that is being built.
  PlanMeasures* measures_ = nullptr;  // While a measured plan is built.
  const Morsels* morsels_ = nullptr;
  size_t morsel_ = 0;
  uint64_t scan_rows_max_ = UINT64_MAX;
  const Plan* filter_of_scan_ = nullptr;  // The filter directly above the scan that is built next.
  absl::flat_hash_map<const Plan*, const RowTable*> bindings_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_BUILDER_H_
