#include "sparql/planner/ordered_plans.h"

#include <algorithm>
#include <utility>

namespace quadraft::sparql {
namespace {

// Returns a plan with one child that does the same above `child`, which has the same variables.
PlanPtr AboveOtherChild(const Plan& plan, PlanPtr child) {
  if (plan.kind == PlanKind::kFilter) return MakeFilter(std::move(child), plan.conditions);
  if (plan.kind == PlanKind::kProject) return MakeProject(std::move(child), plan.vars);
  auto extended = NewPlan(PlanKind::kExtend, {std::move(child)});
  extended->scope = plan.scope;
  extended->extensions = plan.extensions;
  extended->certain = plan.certain;
  extended->cost += plan.cost - plan.children[0]->cost;
  for (const auto& [var, expression] : plan.extensions) {
    extended->vars.push_back(var);
    extended->distinct.push_back(DistinctOf(plan, var));
  }
  return extended;
}

}  // namespace

bool PlansByColumn(const ExecContext& context) {
  const store::ReadView& view = context.view();
  return (view.has_column_scans() || context.limits().fast_paths.eager) && !view.is_gathered();
}

bool PlansOrders(const ExecContext& context) {
  return context.limits().fast_paths.ordered_plans && PlansByColumn(context);
}

std::shared_ptr<Plan> MakeProject(PlanPtr child, const std::vector<Var>& vars) {
  auto plan = NewPlan(PlanKind::kProject, {std::move(child)});
  const Plan& below = *plan->children[0];
  plan->vars.clear();
  plan->certain.clear();
  plan->distinct.clear();
  for (const Var var : vars) {
    if (plan->Has(var)) continue;
    plan->vars.push_back(var);
    plan->distinct.push_back(DistinctOf(below, var));
    if (below.IsCertain(var)) plan->certain.push_back(var);
  }
  plan->order.clear();
  for (const Var var : below.order) {
    if (!plan->Has(var)) break;
    plan->order.push_back(var);
  }
  return plan;
}

double SortCost(const Plan& plan) {
  constexpr double kKeyCost = 3, kColumnCost = 0.6;
  return plan.rows * (kKeyCost + kColumnCost * static_cast<double>(plan.vars.size()));
}

bool IsOrderedBy(const Plan& plan, Var key) {
  return !plan.order.empty() && plan.order[0] == key && plan.IsCertain(key);
}

PlanPtr MakeSort(PlanPtr child, Var key) {
  if (child->by_value || !child->IsCertain(key)) return nullptr;
  auto plan = NewPlan(PlanKind::kSort, {std::move(child)});
  plan->order = {key};
  plan->cost += SortCost(*plan);
  return plan;
}

PlanPtr OrderedAlternative(const PlanPtr& plan, Var key) {
  if (IsOrderedBy(*plan, key)) return plan;
  if (plan->by_value || !plan->IsCertain(key)) return nullptr;
  for (const PlanPtr& alternative : plan->alternatives) {
    if (IsOrderedBy(*alternative, key)) return alternative;
  }
  const bool keeps_order = plan->kind == PlanKind::kFilter || plan->kind == PlanKind::kProject ||
                           plan->kind == PlanKind::kExtend;
  PlanPtr child = keeps_order ? OrderedAlternative(plan->children[0], key) : nullptr;
  return child == nullptr ? nullptr : AboveOtherChild(*plan, std::move(child));
}

PlanPtr OrderedBy(const PlanPtr& plan, Var key) {
  PlanPtr alternative = OrderedAlternative(plan, key);
  if (alternative != nullptr && alternative->cost <= plan->cost + SortCost(*plan))
    return alternative;
  return MakeSort(plan, key);
}

std::shared_ptr<Plan> MakeLeftMergeJoin(const PlanPtr& left, const PlanPtr& right) {
  const VarSet shared = Intersection(MakeSet(left->vars), MakeSet(right->vars));
  if (shared.size() != 1) return nullptr;
  const PlanPtr ordered_left = OrderedBy(left, shared[0]);
  const PlanPtr ordered_right = ordered_left == nullptr ? nullptr : OrderedBy(right, shared[0]);
  if (ordered_right == nullptr) return nullptr;
  auto plan = MakeHashJoin(ordered_left, ordered_right, /*optional=*/true, {});
  plan->kind = PlanKind::kMergeJoin;
  plan->order = shared;
  plan->cost =
      ColumnMergeCost(*ordered_left, ordered_left->cost, *ordered_right, true) + 0.5 * plan->rows;
  return plan;
}

PlanPtr OrderedForGrouping(const PlanPtr& plan, Var key) {
  // A table of more keys than this no longer fits into the processor's cache.
  constexpr double kCachedKeys = 20'000, kMissCost = 5, kNewKeyCost = 6;
  const double keys = std::min(plan->rows, DistinctOf(*plan, key));
  const double hashing = plan->rows * (keys > kCachedKeys ? kMissCost : 1) + keys * kNewKeyCost;
  PlanPtr ordered = OrderedBy(plan, key);
  if (ordered != nullptr && ordered->cost > plan->cost + hashing) ordered = nullptr;
  return ordered;
}

PlanPtr MakeSortedDistinct(PlanPtr child, Var key) {
  auto plan = NewPlan(PlanKind::kReduced, {MakeProject(std::move(child), {key})});
  plan->sorted_input = true;
  plan->cost += 0.5 * plan->rows;
  plan->rows = std::min(plan->rows, plan->distinct[0]);
  CorrectRows(plan.get());
  return plan;
}

double StartupCost(const Plan& plan) {
  if (plan.children.empty()) return 0;
  double cost = 0;
  for (size_t i = 0; i < plan.children.size(); ++i) {
    const Plan& child = *plan.children[i];
    cost += ChildStopsEarly(plan, i, true) ? StartupCost(child) : child.cost + 2 * child.rows;
  }
  return std::min(cost, plan.cost);
}

}  // namespace quadraft::sparql
