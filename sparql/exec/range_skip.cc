#include "sparql/exec/range_skip.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "sparql/functions/value.h"

namespace quadraft::sparql {

namespace {

// Integers in [-kInlineSpan, kInlineSpan) stand in their id.
constexpr int64_t kInlineSpan = int64_t{1} << 59;

TermId IdOfInteger(int64_t value) {
  const int64_t inside = std::clamp(value, -kInlineSpan, kInlineSpan - 1);
  return store::MakeTermId(store::IdTag::kInteger, static_cast<uint64_t>(inside + kInlineSpan));
}

// The largest integer that is not above the number, and whether it is the number. nullopt: it is
// not one, or so large that comparing with it rounds.
struct Floored {
  int64_t floor;
  bool exact;
};
std::optional<Floored> FlooredOf(const rdf::Term& constant) {
  const Value value = ValueFromTerm(constant);
  if (!value.is_numeric() || value.is_wide()) return std::nullopt;
  if (value.is_exact()) {
    const std::optional<int64_t> floor = Floor(value.decimal()).AsInt64();
    if (!floor) return std::nullopt;
    return Floored{*floor, value.decimal().is_integer()};
  }
  constexpr double kExactAsFloat = 1 << 23;
  if (!(std::abs(value.floating()) < kExactAsFloat)) return std::nullopt;
  const double floor = std::floor(value.floating());
  return Floored{static_cast<int64_t>(floor), floor == value.floating()};
}

// `a < b` as `b > a`.
ExpressionKind Turned(ExpressionKind kind) {
  switch (kind) {
    case ExpressionKind::kLess:
      return ExpressionKind::kGreater;
    case ExpressionKind::kLessEqual:
      return ExpressionKind::kGreaterEqual;
    case ExpressionKind::kGreater:
      return ExpressionKind::kLess;
    case ExpressionKind::kGreaterEqual:
      return ExpressionKind::kLessEqual;
    default:
      return kind;
  }
}

void Narrow(ExpressionKind kind, const Floored& bound, IntegerRange* range) {
  const bool equal = kind == ExpressionKind::kEqual;
  // An integer above a fraction is above its floor; one below it may be the floor.
  if (equal || kind == ExpressionKind::kGreater || kind == ExpressionKind::kGreaterEqual) {
    const bool beyond = !bound.exact || kind == ExpressionKind::kGreater;
    range->first = std::max(
        range->first, IdOfInteger(bound.floor + (beyond && bound.floor < kInlineSpan ? 1 : 0)));
  }
  if (equal || kind == ExpressionKind::kLess || kind == ExpressionKind::kLessEqual) {
    const bool before = bound.exact && kind == ExpressionKind::kLess;
    range->last = std::min(
        range->last, IdOfInteger(bound.floor - (before && bound.floor > -kInlineSpan ? 1 : 0)));
  }
}

}  // namespace

IntegerRange RangeOf(const std::vector<PlannedFilter>& conditions, Var var) {
  IntegerRange range;
  for (const PlannedFilter& condition : conditions) {
    const Expression& expression = *condition.expression;
    ExpressionKind kind = expression.kind;
    if (kind != ExpressionKind::kEqual && Turned(kind) == kind) continue;
    const Expression* variable = expression.args[0].get();
    const Expression* constant = expression.args[1].get();
    if (variable->kind != ExpressionKind::kVariable) {
      std::swap(variable, constant);
      kind = Turned(kind);
    }
    if (variable->kind != ExpressionKind::kVariable || variable->variable != var ||
        constant->kind != ExpressionKind::kTerm)
      continue;
    if (const auto bound = FlooredOf(constant->term)) Narrow(kind, *bound, &range);
  }
  return range;
}

ValueRanges ValueRangesOf(const std::vector<PlannedFilter>& conditions, Var var) {
  ValueRanges range;
  for (const PlannedFilter& condition : conditions) range.Add(*condition.expression, var);
  return range;
}

RangeSkipOperator::RangeSkipOperator(ExecContext* context, OperatorPtr child, IntegerRange range)
    : RangeSkipOperator(context, std::move(child), ValueRanges()) {
  only_integers_ = true;
  const auto value_of = [](TermId id) { return Value::Integer(CellOfInline(id).number); };
  range_.AddComparison(ExpressionKind::kGreaterEqual, value_of(range.first), /*turned=*/false);
  range_.AddComparison(ExpressionKind::kLessEqual, value_of(range.last), /*turned=*/false);
}

Status RangeSkipOperator::Produce(Batch* out) {
  QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(out));
  if (rows == 0) return OkStatus();
  const TermId at = out->columns[0].back();
  if (only_integers_ && store::TagOf(at) != store::IdTag::kInteger) return OkStatus();
  const ValueRanges::Class& around = range_.Around(at);
  if (!around.decided) return OkStatus();
  if (around.passes_none() || at > around.last_passing) return child_->SkipTo(around.last.Next());
  return at < around.first_passing ? child_->SkipTo(around.first_passing) : OkStatus();
}

}  // namespace quadraft::sparql
