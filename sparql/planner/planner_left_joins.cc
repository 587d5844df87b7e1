// Chooses how a left join, a semi-join or an anti-join finds its partners, and where the filters of
// its right side run.
#include <algorithm>
#include <utility>

#include "sparql/planner/filter_costs.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/ordered_plans.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

std::vector<EqualSides> SidesToHash(const std::vector<Equality>& equalities, const Plan& left,
                                    const Plan& right) {
  if (equalities.empty()) return {};
  const VarSet shared = Intersection(MakeSet(left.vars), MakeSet(right.vars));
  return EqualitiesBetween(equalities, shared, left, right);
}

// Takes off the cost of the pairs that a semi-join or an anti-join without conditions never makes.
// A merge join is charged half a unit for each pair, and the others a whole one.
void DiscountPairs(Plan* join) {
  const double unmade = std::max(0.0, join->rows - join->children[0]->rows);
  const double pair_cost = join->kind == PlanKind::kMergeJoin ? 0.5 : 1;
  join->cost = std::max(join->children[0]->cost, join->cost - pair_cost * unmade);
}

// Returns the bindings for `right`. If they have its graph, and the number of graphs may be a mere
// guess, each left row is taken to have its own. Many small graphs are then not looked up singly.
PlanPtr BindingsFor(const Plan& left, const VarSet& vars, const Pattern& right,
                    const PlanScope& scope) {
  PlanPtr bindings = MakeBindings(left, vars);
  const Var* graph =
      scope.graph.kind == ActiveGraph::Kind::kVariable ? &scope.graph.variable : nullptr;
  if (right.kind == PatternKind::kGraph) graph = std::get_if<Var>(&right.graph);
  if (graph == nullptr || !Contains(vars, *graph) || DistinctOf(left, *graph) != kGuessedGraphsMax)
    return bindings;
  auto many = std::make_shared<Plan>(*bindings);
  many->rows = many->cost = std::max(bindings->rows, left.rows);
  return many;
}

}  // namespace

StatusOr<std::shared_ptr<Plan>> Planner::JoinBeforeFilters(const PlanPtr& left,
                                                           const Pattern& pattern,
                                                           const PlanScope& scope, Filters filters,
                                                           std::vector<PlannedFilter> conditions) {
  std::vector<PlannedFilter> late;
  std::erase_if(filters, [&late](const PendingFilter& pending) {
    if (pending.may_join || !IsCostly(pending.filter)) return false;
    late.push_back(pending.filter);
    return true;
  });
  if (late.empty()) return std::shared_ptr<sparql::Plan>();
  QR_ASSIGN_OR_RETURN(const PlanPtr right, PlanAlone(pattern, scope, filters));
  const std::vector<EqualSides> equal = SidesToHash(EqualitiesOf(conditions), *left, *right);
  const PlanPtr pairs = MakeHashJoin(left, right, false, {}, equal);
  conditions.insert(conditions.end(), late.begin(), late.end());
  auto join = MakeHashJoin(left, right, true, std::move(conditions), equal);
  join->cost += MakeFilter(pairs, std::move(late))->cost - pairs->cost;
  return join;
}

StatusOr<std::shared_ptr<Plan>> Planner::JoinOptional(PlanPtr left, const Pattern& pattern,
                                                      const PlanScope& scope, Filters filters,
                                                      std::vector<PlannedFilter> conditions,
                                                      bool tests_only) {
  std::shared_ptr<sparql::Plan> best;
  QR_ASSIGN_OR_RETURN(PlanPtr right, PlanAlone(pattern, scope, filters));
  RowSignature signature = left->signature;
  signature.LeftJoin(right->signature);
  const auto offer = [&best, &signature, tests_only](std::shared_ptr<sparql::Plan> join) {
    if (join == nullptr) return;
    join->signature = signature;
    CorrectRows(join.get(), 1);
    if (tests_only && join->conditions.empty()) DiscountPairs(join.get());
    if (best == nullptr || join->cost < best->cost) best = std::move(join);
  };
  const std::vector<Equality> equalities = EqualitiesOf(conditions);
  offer(MakeHashJoin(left, right, true, conditions, SidesToHash(equalities, *left, *right)));
  if (conditions.empty() && count_rows_ && PlansOrders(*context_))
    offer(MakeLeftMergeJoin(left, right));
  if (right->cost <= left->rows) return best;
  const VarSet certain =
      Intersection(MakeSet(right->certain), Free(CertainColumns(pattern, scope), scope));
  const VarSet shared = BindableVars(*left, certain, LoopVariable(pattern, *right, scope));
  if (shared.empty() || !MayBind(pattern)) {
    if (!count_rows_) return best;
    QR_ASSIGN_OR_RETURN(auto late, JoinBeforeFilters(left, pattern, scope, std::move(filters),
                                                     std::move(conditions)));
    offer(std::move(late));
    return best;
  }
  // The join search of the right side places its filters above or below the bindings.
  const PlanPtr bindings = BindingsFor(*left, shared, pattern, scope);
  // Each OPTIONAL inside another is planned once for the outer rows, so such a chain may have any
  // depth.
  QR_ASSIGN_OR_RETURN(
      right, PlanBound(pattern, scope, std::move(filters), bindings, /*depth=*/alone_ ? 1 : 0));
  offer(MakeBindJoin(left, right, bindings, true, std::move(conditions),
                     SidesToHash(equalities, *left, *right)));
  return best;
}

}  // namespace quadraft::sparql
