#include "sparql/functions/term_orders.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "sparql/functions/cell.h"
#include "sparql/functions/expression.h"
#include "sparql/functions/registry.h"

namespace quadraft::sparql {
namespace {

using store::kTermKeyBytesMax;
using store::TermRange;

// A missing zone counts as UTC. If only one side of a comparison has a zone, the comparison is true
// only if it is for every zone of the other side, and so also for UTC.
void AppendInstant(const DateTime& time, std::string* keys) {
  const Int128 microseconds = time.WideUtcSeconds() * 1'000'000 + time.nanosecond / 1000;
  const auto biased =
      static_cast<uint64_t>(std::clamp<Int128>(microseconds - INT64_MIN, 0, UINT64_MAX));
  const uint64_t bytes = __builtin_bswap64(biased);
  keys->append(reinterpret_cast<const char*>(&bytes), sizeof(bytes));
}

bool IsMoment(const Value& value) {
  return value.kind == ValueKind::kDateTime || value.kind == ValueKind::kDate;
}

// A term that is neither a time nor a date has the empty key.
void AppendTimeKey(const rdf::TermView& term, std::string* keys) {
  std::optional<DateTime> time;
  if (term.datatype == rdf::kXsdDateTime) time = DateTime::Parse(term.value);
  if (term.datatype == rdf::kXsdDate) time = DateTime::ParseDate(term.value);
  if (!time && term.datatype.starts_with(rdf::kXsd)) {
    if (const Value value = ValueFromTerm(term.ToTerm()); IsMoment(value)) time = value.datetime();
  }
  if (time) AppendInstant(*time, keys);
}

void AppendTextKey(const rdf::TermView& term, std::string* keys) {
  keys->append(term.value.substr(0, kTermKeyBytesMax));
}

void AppendLanguageKey(const rdf::TermView& term, std::string* keys) {
  for (const char c : term.LanguageTag().substr(0, kTermKeyBytesMax))
    keys->push_back(absl::ascii_tolower(static_cast<unsigned char>(c)));
}

constexpr store::TermOrder kTimeOrder{1, &AppendTimeKey};
constexpr store::TermOrder kTextOrder{2, &AppendTextKey};
constexpr store::TermOrder kLanguageOrder{3, &AppendLanguageKey};

// Returns null unless the expression calls a known function.
const FunctionRow* CalledFunction(const Expression& expression) {
  if (expression.kind != ExpressionKind::kFunction) return nullptr;
  return ResolveFunction(expression.function, expression.args.size()).value_or(nullptr);
}

// The ways in which a condition may read its variable.
enum class KeyOperand : uint8_t { kNone, kTerm, kText, kLanguage };

KeyOperand KeyOperandOf(const Expression& operand, Var var) {
  const Expression& inner = operand.args.size() == 1 ? *operand.args[0] : operand;
  if (inner.kind != ExpressionKind::kVariable || inner.variable != var) return KeyOperand::kNone;
  if (&inner == &operand) return KeyOperand::kTerm;
  const FunctionRow* const function = CalledFunction(operand);
  if (function == nullptr) return KeyOperand::kNone;
  if (function->name == "STR") return KeyOperand::kText;
  return function->name == "LANG" ? KeyOperand::kLanguage : KeyOperand::kNone;
}

bool IsSameInAllRows(const Expression& expression) {
  if (expression.kind == ExpressionKind::kTerm) return true;
  const FunctionRow* const function = CalledFunction(expression);
  const bool pure = function != nullptr ? function->deterministic
                                        : expression.kind == ExpressionKind::kAdd ||
                                              expression.kind == ExpressionKind::kSubtract;
  return pure && std::ranges::all_of(expression.args,
                                     [](const auto& arg) { return IsSameInAllRows(*arg); });
}

// Returns an error value if the expression is not constant.
Value ValueOfBound(const Expression& expression, EvaluationEnvironment* env) {
  if (expression.kind == ExpressionKind::kTerm) return ValueFromTerm(expression.term);
  if (!IsSameInAllRows(expression)) return Value::Error();
  const auto bound = BoundExpression::Bind(expression, {.env = env});
  // The filter's operator reports an expression that cannot be bound.
  return bound.ok() ? (*bound)->Evaluate(Batch(), 0) : Value::Error();
}

// Returns the range that has only the key of `bound`.
std::optional<TermRange> RangeAtBound(KeyOperand operand, const Value& bound) {
  TermRange range;
  if (bound.is_string()) {
    range.order = operand == KeyOperand::kLanguage ? &kLanguageOrder : &kTextOrder;
    range.order->append_key({.value = bound.text, .language = bound.text}, &range.low);
  } else if (operand == KeyOperand::kTerm && IsMoment(bound)) {
    range.order = &kTimeOrder;
    AppendInstant(bound.datetime(), &range.low);
  } else {
    return std::nullopt;
  }
  range.high = range.low;
  return range;
}

// Different values may share a key, so even a strict comparison includes the key of its bound.
std::optional<TermRange> RangeOfComparison(const Expression& condition, Var var,
                                           EvaluationEnvironment* env) {
  const bool turned = KeyOperandOf(*condition.args[1], var) != KeyOperand::kNone;
  const KeyOperand operand = KeyOperandOf(*condition.args[turned ? 1 : 0], var);
  const bool equates = condition.kind == ExpressionKind::kEqual;
  if (operand == KeyOperand::kNone || (operand == KeyOperand::kLanguage && !equates))
    return std::nullopt;
  auto range = RangeAtBound(operand, ValueOfBound(*condition.args[turned ? 0 : 1], env));
  if (!range || equates) return range;
  if (Compares(condition.kind, 1, 0) != turned) {
    range->high.reset();
  } else {
    range->low.assign(range->order == &kTimeOrder ? 1 : 0, '\0');
  }
  return range;
}

std::optional<TermRange> RangeOfPrefixTest(const Expression& condition, Var var,
                                           EvaluationEnvironment* env) {
  const FunctionRow* const function = CalledFunction(condition);
  const KeyOperand operand = KeyOperandOf(*condition.args[0], var);
  const bool of_language = operand == KeyOperand::kLanguage;
  if (function == nullptr || operand == KeyOperand::kNone ||
      function->name != (of_language ? "LANGMATCHES" : "STRSTARTS"))
    return std::nullopt;
  const Value prefix = ValueOfBound(*condition.args[1], env);
  if (!prefix.is_string() || (of_language && prefix.text == "*")) return std::nullopt;
  auto range = RangeAtBound(operand, prefix);
  if (range) range->high = range->low + std::string(kTermKeyBytesMax - range->low.size(), '\xff');
  return range;
}

}  // namespace

std::optional<TermRange> TermRangeOf(const Expression& condition, Var var,
                                     EvaluationEnvironment* env) {
  if (condition.args.size() != 2) return std::nullopt;
  switch (condition.kind) {
    case ExpressionKind::kEqual:
    case ExpressionKind::kLess:
    case ExpressionKind::kLessEqual:
    case ExpressionKind::kGreater:
    case ExpressionKind::kGreaterEqual:
      return RangeOfComparison(condition, var, env);
    case ExpressionKind::kFunction:
      return RangeOfPrefixTest(condition, var, env);
    default:
      return std::nullopt;
  }
}

}  // namespace quadraft::sparql
