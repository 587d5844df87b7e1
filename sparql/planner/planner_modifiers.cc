// The planner's aggregates and solution modifiers (SPARQL 1.1 Query, sections 11 and 15).
#include <algorithm>
#include <utility>

#include "sparql/planner/ordered_plans.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {

namespace {

// Returns the variable of COUNT(?v) or COUNT(DISTINCT ?v) if every row of `input` binds it.
std::optional<Var> CountedVar(const Expression& aggregate, const Plan& input) {
  if (aggregate.function != "COUNT" || aggregate.args.size() != 1) return std::nullopt;
  const Expression& argument = *aggregate.args[0];
  if (argument.kind != ExpressionKind::kVariable || !input.IsCertain(argument.variable))
    return std::nullopt;
  return argument.variable;
}

// Sorting a row by value and looking it up in a table of distinct rows cost this much.
constexpr double kOrderRowCost = 20, kDistinctRowCost = 2;
// Below a top-k sort, a table of all distinct rows pays only if it leaves at most this share of the
// rows, and is small enough for the processor's cache.
constexpr double kEarlyDistinctShareMax = 0.25, kEarlyDistinctRowsMax = 20'000;

// Returns true for a DISTINCT or a REDUCED of the projection of an ORDER BY.
bool IsDistinctOfOrder(const Pattern& pattern) {
  if (pattern.kind != PatternKind::kDistinct && pattern.kind != PatternKind::kReduced) return false;
  const Pattern& child = *pattern.children[0];
  return child.kind == PatternKind::kProject && child.children[0]->kind == PatternKind::kOrderBy;
}

PlanPtr WithoutDuplicates(PlanPtr child, PlanKind kind = PlanKind::kDistinct) {
  auto plan = NewPlan(kind, {std::move(child)});
  plan->cost += kDistinctRowCost * plan->rows;
  CorrectRows(plan.get());
  return plan;
}

std::shared_ptr<Plan> SortedByValue(PlanPtr child, const Pattern& order, const PlanScope& scope,
                                    std::optional<uint64_t> limit) {
  auto plan = NewPlan(PlanKind::kOrderBy, {std::move(child)});
  plan->pattern = &order;
  plan->scope = scope;
  plan->limit = limit;
  plan->order.clear();  // By value, not by id.
  plan->cost += kOrderRowCost * plan->rows;
  return plan;
}

// Returns true if rows that agree in `vars` have the same sort keys.
bool DecideSortKeys(const VarSet& vars, const Pattern& order) {
  return std::ranges::all_of(order.order, [&vars](const OrderKey& key) {
    const Expression& expression = *key.expression;
    return !HasExists(expression) && IsDeterministic(expression) &&
           IsSubset(VariablesOf(expression), vars);
  });
}

bool HasFewDistinctRows(const Plan& plan, const std::vector<Var>& vars) {
  double rows = 1;
  for (const Var var : vars) rows *= plan.Has(var) ? std::max(1.0, DistinctOf(plan, var)) : 1;
  return rows <= std::min(kEarlyDistinctRowsMax, kEarlyDistinctShareMax * plan.rows);
}

// Returns the pattern whose solutions an IsDistinctOfOrder sorts.
const Pattern& InputOfOrder(const Pattern& distinct) {
  return *distinct.children[0]->children[0]->children[0];
}

// Plans an IsDistinctOfOrder, of which only `limit` rows are read. The sort is stable and DISTINCT
// keeps the first of equal rows, so both plans give the same rows in the same order.
PlanPtr DistinctInOrder(const Pattern& distinct, PlanPtr input, const PlanScope& scope,
                        std::optional<uint64_t> limit) {
  const std::vector<Var>& vars = distinct.children[0]->variables;
  const Pattern& order = *distinct.children[0]->children[0];
  if (!vars.empty() && (!limit || HasFewDistinctRows(*input, vars)) &&
      DecideSortKeys(MakeSet(vars), order)) {
    return SortedByValue(WithoutDuplicates(MakeProject(std::move(input), vars)), order, scope,
                         limit);
  }
  auto sorted = SortedByValue(std::move(input), order, scope, limit);
  if (limit) sorted->distinct_on = &vars;
  // REDUCED drops all duplicates too, because the pages of an answer would overlap otherwise.
  return WithoutDuplicates(MakeProject(std::move(sorted), vars));
}

}  // namespace

PlanPtr Planner::PrepareGroupInput(const Pattern& pattern, PlanPtr child,
                                   std::vector<PlannedAggregate>* aggregates, bool* sorted) const {
  using Role = PlannedAggregate::Role;
  for (const auto& [var, aggregate] : pattern.aggregates) {
    const bool counts_rows = context_->limits().fast_paths.pruning && !aggregate->distinct &&
                             CountedVar(*aggregate, *child);
    aggregates->push_back({aggregate.get(), counts_rows ? Role::kCountRows : Role::kAsWritten});
  }
  if (!count_rows_ || !PlansOrders(*context_)) return child;
  if (pattern.group_keys.size() == 1) {
    const PlanPtr ordered = OrderedForGrouping(child, pattern.group_keys[0]);
    *sorted = ordered != nullptr;
    return *sorted ? ordered : child;
  }
  if (!pattern.group_keys.empty() || aggregates->size() != 1 ||
      !aggregates->front().expression->distinct)
    return child;
  const std::optional<Var> counted = CountedVar(*aggregates->front().expression, *child);
  const PlanPtr ordered = counted ? OrderedForGrouping(child, *counted) : nullptr;
  if (ordered == nullptr) return child;
  aggregates->front().role = Role::kCountRows;
  return MakeSortedDistinct(ordered, *counted);
}

StatusOr<PlanPtr> Planner::PlanGroup(const Pattern& pattern, const PlanScope& scope) {
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  std::vector<PlannedAggregate> aggregates;
  bool sorted = false;
  child = PrepareGroupInput(pattern, child, &aggregates, &sorted);
  auto plan = NewPlan(PlanKind::kGroup, {child});
  plan->aggregates = std::move(aggregates);
  plan->sorted_input = sorted;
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
  plan->rows = std::max(1.0, plan->signature.Corrected(std::min(child->rows, groups)));
  plan->distinct.assign(plan->vars.size(), plan->rows);
  if (sorted) plan->order = pattern.group_keys;
  // Over columns, rows are counted by the batch, and any other aggregate evaluates each of them.
  double row_cost = child->columnar ? 0.1 + static_cast<double>(pattern.group_keys.size()) : 3;
  for (const PlannedAggregate& aggregate : plan->aggregates) {
    if (child->columnar && aggregate.role != PlannedAggregate::Role::kCountRows &&
        !aggregate.expression->args.empty())
      row_cost += 2;
  }
  plan->cost = child->cost + row_cost * child->rows + (child->columnar ? 3 * plan->rows : 0);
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
  return Restricted(MakeProject(std::move(child), pattern.variables), scope);
}

StatusOr<PlanPtr> Planner::PlanOrderBy(const Pattern& pattern, const PlanScope& scope,
                                       std::optional<uint64_t> limit) {
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  return PlanPtr(SortedByValue(std::move(child), pattern, scope, limit));
}

StatusOr<PlanPtr> Planner::PlanSlice(const Pattern& pattern, const PlanScope& scope) {
  const Pattern& child_pattern = *pattern.children[0];
  // LIMIT right above ORDER BY (or with only the projection and DISTINCT between): the sort keeps
  // that many rows.
  std::optional<uint64_t> first_rows;
  if (pattern.limit && *pattern.limit <= UINT64_MAX - pattern.offset)
    first_rows = *pattern.limit + pattern.offset;
  PlanPtr child;
  // The offset has no say, so that all pages of an answer come from one plan.
  if (pattern.limit) ExpectFirstRows(child_pattern, static_cast<double>(*pattern.limit));
  // Which rows are the first must not depend on them.
  const PlanPtr bindings = std::exchange(bindings_, nullptr);
  if (child_pattern.kind == PatternKind::kProject) {
    QR_ASSIGN_OR_RETURN(child,
                        PlanProject(child_pattern, scope,
                                    scope.substitution == nullptr ? first_rows : std::nullopt));
  } else if (child_pattern.kind == PatternKind::kOrderBy) {
    QR_ASSIGN_OR_RETURN(child, PlanOrderBy(child_pattern, scope, first_rows));
  } else if (IsDistinctOfOrder(child_pattern) && scope.substitution == nullptr) {
    QR_ASSIGN_OR_RETURN(child, PlanWith(InputOfOrder(child_pattern), scope, {}));
    child = DistinctInOrder(child_pattern, std::move(child), scope, first_rows);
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
  if (IsDistinctOfOrder(pattern) && scope.substitution == nullptr) {
    QR_ASSIGN_OR_RETURN(PlanPtr input, PlanWith(InputOfOrder(pattern), scope, {}));
    return DistinctInOrder(pattern, std::move(input), scope, std::nullopt);
  }
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanWith(*pattern.children[0], scope, {}));
  if (child->vars.size() == 1 && count_rows_ && PlansOrders(*context_)) {
    const PlanPtr ordered = OrderedAlternative(child, child->vars[0]);
    if (ordered != nullptr && ordered->cost <= child->cost + child->rows)
      return MakeSortedDistinct(ordered, child->vars[0]);
  }
  const bool all = pattern.kind == PatternKind::kDistinct;
  return WithoutDuplicates(std::move(child), all ? PlanKind::kDistinct : PlanKind::kReduced);
}

}  // namespace quadraft::sparql
