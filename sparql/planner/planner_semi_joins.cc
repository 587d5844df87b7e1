// Plans EXISTS, NOT EXISTS and MINUS as semi-joins and anti-joins, which merge, hash or look up
// their partners as left joins do.
#include <algorithm>
#include <utility>

#include "sparql/algebra/walk.h"
#include "sparql/planner/filter_costs.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/ordered_plans.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

// A plan may begin with the side of an EXISTS if the other side has so many times its rows.
constexpr double kKeyShare = 8;
// An anti-join is taken to keep at least this share of its rows.
constexpr double kUnmatchedShareMin = 0.1;

// Each probe would read a table whole, so such an EXISTS is always joined.
bool ReadsTable(const Expression& conjunct) {
  return AnyPattern(conjunct, [](const Pattern& pattern) { return pattern.table != nullptr; });
}

// Returns true if the pattern has OPTIONAL or MINUS outside of subqueries.
bool HasOuterJoin(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kProject) return false;
  return pattern.kind == PatternKind::kLeftJoin || pattern.kind == PatternKind::kMinus ||
         std::ranges::any_of(pattern.children,
                             [](const auto& child) { return HasOuterJoin(*child); });
}

}  // namespace

// An EXISTS as a join with `pattern`.
struct Planner::ExistsJoin {
  const Pattern* pattern = nullptr;
  bool negated = false;
  Filters filters;                        // These read only the pattern's variables.
  std::vector<PlannedFilter> conditions;  // These also read the outer row.
  const Expression* conjunct = nullptr;   // This is the whole test, or null for MINUS.
};

// Over remote shards, probes fetch only the quads that they need.
bool Planner::PlansSemiJoins(const PlanScope& scope) const {
  return context_->limits().fast_paths.semi_joins && count_rows_ && scope.substitution == nullptr &&
         !context_->view().is_gathered();
}

std::optional<Planner::ExistsJoin> Planner::AsJoin(const Expression& conjunct, const VarSet& outer,
                                                   const PlanScope& scope) {
  const bool inverted = conjunct.kind == ExpressionKind::kNot;
  const Expression& test = inverted ? *conjunct.args[0] : conjunct;
  if (test.kind != ExpressionKind::kExists && test.kind != ExpressionKind::kNotExists)
    return std::nullopt;
  ExistsJoin join{.pattern = test.pattern.get(),
                  .negated = inverted != (test.kind == ExpressionKind::kNotExists),
                  .conjunct = &conjunct};
  // An OPTIONAL at the end does not change whether there is a solution.
  while (join.pattern->kind == PatternKind::kLeftJoin)
    join.pattern = join.pattern->children[0].get();
  std::vector<const Expression*> inner;
  if (join.pattern->kind == PatternKind::kFilter) {
    const Expression& condition = *join.pattern->condition;
    if (!IsDeterministic(condition)) return std::nullopt;
    SplitConjuncts(condition, &inner);
    join.pattern = join.pattern->children[0].get();
  }
  const VarSet certain = CertainColumns(*join.pattern, scope);
  const VarSet visible = Union(InScope(*join.pattern), certain);
  if (!IsSelectable(*join.pattern, outer)) return std::nullopt;
  for (const Expression* condition : inner) {
    const PlannedFilter filter{condition, scope};
    const VarSet used = ColumnsReadBy(*condition, scope);
    if (IsSubset(Intersection(used, outer), certain)) {
      join.filters.push_back({.filter = filter,
                              .needed = Intersection(used, visible),
                              .may_join = HasExists(*condition)});
    } else {
      join.conditions.push_back(filter);
    }
  }
  // A join needs a key, which is a shared variable or an equality with the outer row.
  if (Intersection(visible, outer).empty() && EqualitiesOf(join.conditions).empty())
    return std::nullopt;
  return join;
}

bool Planner::IsSemiJoin(const Expression& conjunct, const VarSet& outer) {
  const Expression& test = conjunct.kind == ExpressionKind::kNot ? *conjunct.args[0] : conjunct;
  return AsJoin(conjunct, outer, {}).has_value() && !HasOuterJoin(*test.pattern);
}

StatusOr<PlanPtr> Planner::JoinExists(const PlanPtr& left, const ExistsJoin& join,
                                      const PlanScope& scope) {
  QR_ASSIGN_OR_RETURN(const PlanPtr right, PlanAlone(*join.pattern, scope, join.filters));
  QR_ASSIGN_OR_RETURN(const auto plan, JoinOptional(left, *join.pattern, scope, join.filters,
                                                    join.conditions, /*tests_only=*/true));
  plan->cost += ProbesCost(*plan, join.conditions);
  // A probe stops at its first row, so it can beat a join that would make all of them.
  if (join.conjunct != nullptr && plan->cost > left->cost + left->rows * kProbeCost &&
      !ReadsTable(*join.conjunct))
    return MakeFilter(left, {{join.conjunct, scope}});
  const double matched =
      std::min(left->rows, MakeHashJoin(left, right, false, join.conditions)->rows);
  (join.negated ? plan->anti : plan->semi) = true;
  plan->rows =
      join.negated ? std::max(left->rows - matched, left->rows * kUnmatchedShareMin) : matched;
  plan->signature.Derive(join.negated ? 1 : 0);
  if (!join.negated) plan->signature.Scale(right->signature.scale);
  plan->rows = plan->signature.Corrected(plan->rows);
  for (double& values : plan->distinct) values = std::min(values, plan->rows);
  return PlanPtr(MakeProject(plan, left->vars));
}

StatusOr<PlanPtr> Planner::KeysToBeginWith(const Pattern& child, const sparql::Plan& left,
                                           const ExistsJoin& join, const PlanScope& scope) {
  if (join.negated || !join.conditions.empty() || left.by_value || !MayBind(child))
    return PlanPtr();
  QR_ASSIGN_OR_RETURN(const PlanPtr right, PlanAlone(*join.pattern, scope, join.filters));
  const VarSet shared = Intersection(MakeSet(left.vars), MakeSet(right->vars));
  const bool bound = !shared.empty() && IsSubset(shared, CertainColumns(child, scope)) &&
                     IsSubset(shared, MakeSet(right->certain));
  const bool few = right->rows * kKeyShare < left.rows || context_->limits().fast_paths.eager;
  if (!bound || !few) return PlanPtr();
  if (shared.size() == 1 && PlansOrders(*context_)) {
    if (PlanPtr ordered = OrderedBy(right, shared[0]))
      return MakeSortedDistinct(std::move(ordered), shared[0]);
  }
  auto keys = NewPlan(PlanKind::kDistinct, {MakeProject(right, shared)});
  keys->cost += 2 * keys->rows;
  CorrectRows(keys.get());
  return PlanPtr(keys);
}

StatusOr<PlanPtr> Planner::PlanWithSemiJoins(const Pattern& child,
                                             std::vector<const Expression*> conjuncts,
                                             const PlanScope& scope, Filters* filters) {
  const VarSet outer = WithGraphColumn(InScope(child), scope);
  std::vector<ExistsJoin> joins;
  std::erase_if(conjuncts, [&](const Expression* conjunct) {
    if (!PlansSemiJoins(scope) && (scope.substitution != nullptr || !ReadsTable(*conjunct)))
      return false;
    std::optional<ExistsJoin> join = AsJoin(*conjunct, outer, scope);
    if (!join) return false;
    joins.push_back(*std::move(join));
    return true;
  });
  std::ranges::stable_partition(joins, [](const ExistsJoin& join) { return !join.negated; });
  const bool has_bindings = bindings_ != nullptr;
  Filters filters_with_keys = *filters;
  QR_ASSIGN_OR_RETURN(PlanPtr plan, PlanFiltered(child, conjuncts, scope, nullptr, filters));
  for (const ExistsJoin& join : joins) {
    PlanPtr keys;
    if (&join == joins.data() && !has_bindings) {
      QR_ASSIGN_OR_RETURN(keys, KeysToBeginWith(child, *plan, join, scope));
    }
    QR_ASSIGN_OR_RETURN(plan, JoinExists(plan, join, scope));
    if (keys == nullptr) continue;
    ++bind_depth_;
    const StatusOr<PlanPtr> from_keys =
        PlanFiltered(child, conjuncts, scope, keys, &filters_with_keys);
    --bind_depth_;
    QR_RETURN_IF_ERROR(from_keys.status());
    if ((*from_keys)->cost >= plan->cost) continue;
    plan = *from_keys;
    filters->swap(filters_with_keys);
  }
  return plan;
}

// If both sides bind a variable in every row, their domains always overlap, and MINUS is an
// anti-join.
StatusOr<PlanPtr> Planner::PlanMinus(const Pattern& pattern, const PlanScope& scope,
                                     Filters* filters) {
  const Pattern& subtracted = *pattern.children[1];
  QR_ASSIGN_OR_RETURN(PlanPtr left, PlanPushing(*pattern.children[0], scope, filters));
  // Only a join can confine the right side to the graphs of the left one.
  const bool joins = PlansSemiJoins(scope) || scope.graph.kind == ActiveGraph::Kind::kVariable;
  if (joins && !Intersection(MakeSet(left->certain), Certain(subtracted)).empty())
    return JoinExists(left, {.pattern = &subtracted, .negated = true}, scope);
  QR_ASSIGN_OR_RETURN(PlanPtr right, PlanWith(subtracted, scope, {}));
  return MakeMinus(std::move(left), std::move(right));
}

}  // namespace quadraft::sparql
