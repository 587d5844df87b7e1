#include "node/alerts/node_rules.h"

#include <algorithm>

#include "core/promql/functions.h"

namespace quadraft::alerts {
namespace {

using promql::Expr;

bool HasSeries(const Expr& expr) {
  return expr.type == promql::Type::kVector || expr.type == promql::Type::kRange;
}

bool ReadsMetrics(const Expr& expr) {
  return expr.kind == Expr::Kind::kSelector || std::ranges::any_of(expr.operands, ReadsMetrics);
}

bool KeepsNodesApart(const promql::Grouping& grouping) {
  return !grouping.KeyOf({{"instance", "any"}}).empty();
}

}  // namespace

bool IsNodeRule(const promql::Expr& expr) {
  // Only the evaluator has the metric "up".
  if (expr.kind == Expr::Kind::kSelector) return expr.text != "up";
  const auto with_series = std::ranges::count_if(expr.operands, HasSeries);
  if (!HasSeries(expr) || with_series == 0) return false;
  if (expr.kind == Expr::Kind::kCall &&
      (expr.function->name.starts_with("absent") || expr.function->name == "label_replace")) {
    return false;
  }
  const bool groups = expr.kind == Expr::Kind::kAggregate || with_series > 1;
  if (groups && !KeepsNodesApart(expr.grouping)) return false;
  return std::ranges::all_of(expr.operands, [](const Expr& operand) {
    return HasSeries(operand) ? IsNodeRule(operand) : !ReadsMetrics(operand);
  });
}

}  // namespace quadraft::alerts
