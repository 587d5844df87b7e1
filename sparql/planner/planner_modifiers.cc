// The planner's aggregates and solution modifiers (SPARQL 1.1 Query, sections 11 and 15).
#include <algorithm>
#include <utility>

#include "sparql/planner/planner.h"

namespace quadraft::sparql {

StatusOr<PlanPtr> Planner::PlanGroup(const Pattern& pattern, const PlanScope& scope) {
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  auto plan = NewPlan(PlanKind::kGroup, {child});
  plan->pattern = &pattern;
  plan->scope = scope;
  plan->vars.clear();
  plan->certain.clear();
  plan->order.clear();
  double groups = 1;
  for (const Var var : pattern.group_keys) {
    if (plan->Has(var)) continue;
    plan->vars.push_back(var);
    if (child->IsCertain(var)) plan->certain.push_back(var);
    groups *= DistinctOf(*child, var);
  }
  for (const auto& [var, aggregate] : pattern.aggregates) plan->vars.push_back(var);
  plan->rows = std::max(1.0, std::min(child->rows, groups));
  plan->distinct.assign(plan->vars.size(), plan->rows);
  plan->cost = child->cost + 3 * child->rows;
  return PlanPtr(plan);
}

// A subquery (or the query itself) is evaluated on its own: a substitution from outside meets its
// result, section 18.6 being silent about what replacing a variable inside would mean.
StatusOr<PlanPtr> Planner::PlanProject(const Pattern& pattern, const PlanScope& scope,
                                       std::optional<uint64_t> limit) {
  PlanScope inner = scope;
  inner.substitution = nullptr;
  const Pattern& child_pattern = *pattern.children[0];
  PlanPtr child;
  if (child_pattern.kind == PatternKind::kOrderBy) {
    QR_ASSIGN_OR_RETURN(child, PlanOrderBy(child_pattern, inner, limit));
  } else {
    QR_ASSIGN_OR_RETURN(child, PlanWith(child_pattern, inner, {}));
  }
  auto plan = NewPlan(PlanKind::kProject, {child});
  plan->vars.clear();
  plan->certain.clear();
  plan->distinct.clear();
  for (const Var var : pattern.variables) {
    if (plan->Has(var)) continue;
    plan->vars.push_back(var);
    plan->distinct.push_back(DistinctOf(*child, var));
    if (child->IsCertain(var)) plan->certain.push_back(var);
  }
  plan->order.clear();
  for (const Var var : child->order) {
    if (!plan->Has(var)) break;
    plan->order.push_back(var);
  }
  return Restricted(std::move(plan), scope);
}

StatusOr<PlanPtr> Planner::PlanOrderBy(const Pattern& pattern, const PlanScope& scope,
                                       std::optional<uint64_t> limit) {
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  auto plan = NewPlan(PlanKind::kOrderBy, {child});
  plan->pattern = &pattern;
  plan->scope = scope;
  plan->limit = limit;
  plan->order.clear();  // By value, not by id.
  plan->cost += 20 * child->rows;
  return PlanPtr(plan);
}

StatusOr<PlanPtr> Planner::PlanSlice(const Pattern& pattern, const PlanScope& scope) {
  const Pattern& child_pattern = *pattern.children[0];
  // LIMIT right above ORDER BY (or with only the projection between): the sort keeps that many
  // rows.
  std::optional<uint64_t> first_rows;
  if (pattern.limit && *pattern.limit <= UINT64_MAX - pattern.offset)
    first_rows = *pattern.limit + pattern.offset;
  PlanPtr child;
  // Which rows are the first must not depend on them.
  const PlanPtr bindings = std::exchange(bindings_, nullptr);
  if (child_pattern.kind == PatternKind::kProject) {
    QR_ASSIGN_OR_RETURN(child,
                        PlanProject(child_pattern, scope,
                                    scope.substitution == nullptr ? first_rows : std::nullopt));
  } else if (child_pattern.kind == PatternKind::kOrderBy) {
    QR_ASSIGN_OR_RETURN(child, PlanOrderBy(child_pattern, scope, first_rows));
  } else {
    QR_ASSIGN_OR_RETURN(child, PlanWith(child_pattern, scope, {}));
  }
  bindings_ = bindings;
  auto plan = NewPlan(PlanKind::kSlice, {child});
  plan->offset = pattern.offset;
  plan->limit = pattern.limit;
  if (pattern.limit) plan->rows = std::min(plan->rows, static_cast<double>(*pattern.limit));
  return PlanPtr(plan);
}

StatusOr<PlanPtr> Planner::PlanDistinct(const Pattern& pattern, const PlanScope& scope) {
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  auto plan = NewPlan(
      pattern.kind == PatternKind::kDistinct ? PlanKind::kDistinct : PlanKind::kReduced, {child});
  plan->cost += 2 * child->rows;
  return PlanPtr(plan);
}

}  // namespace quadraft::sparql
