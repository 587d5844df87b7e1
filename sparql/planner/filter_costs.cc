#include "sparql/planner/filter_costs.h"

#include <algorithm>
#include <string_view>

#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {
namespace {

// Returns true if ids decide the expression, whatever terms they stand for.
bool TestsIds(const Expression& expression) {
  constexpr std::string_view kIdFunctions[] = {"BOUND", "SAMETERM", "ISIRI",
                                               "ISURI", "ISBLANK",  "ISLITERAL"};
  if (expression.kind == ExpressionKind::kNot) return TestsIds(*expression.args[0]);
  const auto is_leaf = [](const auto& arg) {
    return arg->kind == ExpressionKind::kVariable || arg->kind == ExpressionKind::kTerm;
  };
  return expression.kind == ExpressionKind::kFunction &&
         std::ranges::count(kIdFunctions, expression.function) > 0 &&
         std::ranges::all_of(expression.args, is_leaf);
}

// Returns true if the expression has a function or a constant that needs the text of a term.
bool NeedsTerms(const Expression& expression) {
  if (expression.kind == ExpressionKind::kTerm)
    return expression.term.is_literal() && expression.term.datatype.empty();
  if (expression.kind == ExpressionKind::kFunction) return !TestsIds(expression);
  return expression.pattern != nullptr ||
         std::ranges::any_of(expression.args, [](const auto& arg) { return NeedsTerms(*arg); });
}

// Rows that agree on the variables of an EXISTS share one probe.
double ExpectedProbes(const Plan& input, const Expression& expression, const PlanScope& scope) {
  double probes = 0;
  for (const auto& arg : expression.args) probes += ExpectedProbes(input, *arg, scope);
  if (expression.pattern == nullptr) return probes;
  const VarSet outer = Intersection(ColumnsReadBy(expression, scope), MakeSet(input.vars));
  probes = 1;
  for (const Var var : outer)
    probes = std::min(input.rows, probes * std::max(1.0, DistinctOf(input, var)));
  constexpr auto kProbesMax = static_cast<double>(kExistsProbesBeforeSemiJoin);
  return probes > kProbesMax && IsSelectable(*expression.pattern, outer) ? kProbesMax : probes;
}

}  // namespace

bool IsCostly(const PlannedFilter& filter) {
  return filter.reads_terms ? !TestsIds(*filter.expression) : NeedsTerms(*filter.expression);
}

double ProbesCost(const Plan& input, const std::vector<PlannedFilter>& conditions) {
  double probes = 0;
  for (const PlannedFilter& condition : conditions)
    probes += ExpectedProbes(input, *condition.expression, condition.scope);
  return probes * kProbeCost;
}

double FilterCostBelow(const Plan& plan, const Expression& condition) {
  double cost = 0;
  for (const PlanPtr& child : plan.children) {
    if (child->kind == PlanKind::kFilter &&
        std::ranges::count(child->conditions, &condition, &PlannedFilter::expression) > 0)
      cost += child->cost - child->children[0]->cost;
    cost += FilterCostBelow(*child, condition);
  }
  return cost;
}

}  // namespace quadraft::sparql
