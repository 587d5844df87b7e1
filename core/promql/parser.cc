#include "core/promql/parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/promql/functions.h"
#include "core/promql/operators.h"
#include "core/promql/scanner.h"

namespace quadraft::promql {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kDurationMsMax = kDayMs * 365 * 100;

std::string_view NameOf(Type type) {
  if (type == Type::kScalar) return "a number";
  if (type == Type::kVector) return "a vector, such as a metric";
  return type == Type::kRange ? "a range, such as metric[5m]" : "a string";
}

bool IsInstant(const Expr& expr) {
  return expr.type == Type::kScalar || expr.type == Type::kVector;
}

StatusOr<std::string> TakeLabelName(Scanner& in) {
  if (!absl::ascii_isalpha(in.Peek()) && in.Peek() != '_')
    return in.Expected("the name of a label");
  return std::string(in.TakeWord());
}

StatusOr<std::vector<std::string>> TakeLabelNames(Scanner& in) {
  QR_RETURN_IF_ERROR(in.Expect("("));
  std::vector<std::string> names;
  while (!in.Take(")")) {
    QR_ASSIGN_OR_RETURN(names.emplace_back(), TakeLabelName(in));
    if (!in.Take(",") && in.Peek() != ')') return in.Expected("',' or ')'");
  }
  return names;
}

StatusOr<Matcher> TakeMatcher(Scanner& in) {
  Matcher matcher;
  QR_ASSIGN_OR_RETURN(matcher.name, TakeLabelName(in));
  matcher.negated = in.Peek() == '!';
  const bool pattern = in.Take("=~") || in.Take("!~");
  if (!pattern && !in.Take("=") && !in.Take("!=")) return in.Expected("=, !=, =~ or !~");
  QR_ASSIGN_OR_RETURN(matcher.value, in.TakeString());
  if (!pattern) return matcher;
  auto compiled = CompilePattern(matcher.value);
  if (!compiled.ok()) return in.Error(Message(compiled.status()));
  matcher.pattern = *std::move(compiled);
  return matcher;
}

StatusOr<std::vector<Matcher>> TakeMatchers(Scanner& in) {
  QR_RETURN_IF_ERROR(in.Expect("{"));
  std::vector<Matcher> matchers;
  while (!in.Take("}")) {
    QR_ASSIGN_OR_RETURN(matchers.emplace_back(), TakeMatcher(in));
    if (!in.Take(",") && in.Peek() != '}') return in.Expected("',' or '}'");
  }
  return matchers;
}

StatusOr<int64_t> TakeDuration(Scanner& in) {
  Scanner before = in;
  const StatusOr<int64_t> duration = ParseDuration(in.TakeWord());
  if (!duration.ok() || *duration == 0) return before.Expected("a duration above zero, such as 5m");
  return *duration;
}

// False: neither of the two words stands here.
StatusOr<bool> TakeGrouping(Scanner& in, std::string_view only, std::string_view all_but,
                            Grouping* grouping) {
  const bool excludes = in.Take(all_but);
  if (!excludes && !in.Take(only)) return false;
  grouping->all_but = excludes;
  QR_ASSIGN_OR_RETURN(grouping->names, TakeLabelNames(in));
  return true;
}

class ExprParser {
 public:
  explicit ExprParser(std::string_view text) : in_(text) {}

  StatusOr<Expr> Whole() {
    QR_ASSIGN_OR_RETURN(Expr expr, Binary(0));
    if (!in_.AtEnd()) return in_.Expected("an operator");
    if (!IsInstant(expr))
      return in_.Error(StrCat("the result must be a vector, and is ", NameOf(expr.type)));
    return expr;
  }

 private:
  // Precedence climbing.
  StatusOr<Expr> Binary(int precedence_min) {
    QR_ASSIGN_OR_RETURN(Expr left, Unary());
    while (const Operator* const binary = TakeOperator(precedence_min)) {
      Expr expr{.kind = Expr::Kind::kBinary, .binary = binary, .grouping = {.all_but = true}};
      expr.operands.push_back(std::move(left));
      QR_RETURN_IF_ERROR(Modifiers(&expr));
      const int right_min = binary->precedence + (binary->name == "^" ? 0 : 1);
      QR_ASSIGN_OR_RETURN(expr.operands.emplace_back(), Binary(right_min));
      QR_RETURN_IF_ERROR(CheckBinary(&expr));
      left = std::move(expr);
    }
    return left;
  }

  const Operator* TakeOperator(int precedence_min) {
    for (const Operator& binary : Operators()) {
      if (binary.precedence >= precedence_min && in_.Take(binary.name)) return &binary;
    }
    return nullptr;
  }

  Status Modifiers(Expr* expr) {
    expr->as_bool = expr->binary->kind == Operator::kComparison && in_.Take("bool");
    QR_ASSIGN_OR_RETURN(const bool matched, TakeGrouping(in_, "on", "ignoring", &expr->grouping));
    if (!matched) return OkStatus();
    const bool left = in_.Take("group_left");
    if (!left && !in_.Take("group_right")) return OkStatus();
    if (expr->binary->kind == Operator::kSet)
      return in_.Error("and, or and unless take no group_left or group_right");
    expr->many = left ? Expr::Many::kLeft : Expr::Many::kRight;
    if (in_.Peek() != '(') return OkStatus();
    QR_ASSIGN_OR_RETURN(expr->copied, TakeLabelNames(in_));
    return OkStatus();
  }

  Status CheckBinary(Expr* expr) {
    const Operator& binary = *expr->binary;
    int vectors = 0;
    for (const Expr& operand : expr->operands) {
      if (!IsInstant(operand))
        return in_.Error(StrCat(binary.name, " does not take ", NameOf(operand.type)));
      vectors += operand.type == Type::kVector ? 1 : 0;
    }
    if (vectors < 2 && (binary.kind == Operator::kSet || !expr->grouping.names.empty()))
      return in_.Error(StrCat(binary.name, " needs a vector on both sides here"));
    if (vectors == 0 && binary.kind == Operator::kComparison && !expr->as_bool)
      return in_.Error(StrCat("two numbers are compared by '", binary.name, " bool'"));
    expr->type = vectors == 0 ? Type::kScalar : Type::kVector;
    return OkStatus();
  }

  StatusOr<Expr> Unary() {
    if (++operands_ > kOperandsMax)
      return in_.Error(
          StrCat("an expression has at most ", kOperandsMax, " operands; split the rule"));
    if (in_.Take("+")) return Unary();
    if (!in_.Take("-")) return WithRange();
    Expr negated{.kind = Expr::Kind::kBinary, .binary = &OperatorNamed("*")};
    negated.operands.push_back({.number = -1});
    QR_ASSIGN_OR_RETURN(negated.operands.emplace_back(), Binary(OperatorNamed("^").precedence));
    QR_RETURN_IF_ERROR(CheckBinary(&negated));
    return negated;
  }

  StatusOr<Expr> WithRange() {
    QR_ASSIGN_OR_RETURN(Expr expr, Primary());
    if (in_.Take("[")) {
      if (expr.type != Type::kVector) return in_.Error("only a vector has a range");
      QR_ASSIGN_OR_RETURN(const int64_t range_ms, TakeDuration(in_));
      if (in_.Take(":")) {
        Expr subquery{.kind = Expr::Kind::kSubquery};
        subquery.operands.push_back(std::move(expr));
        expr = std::move(subquery);
        if (in_.Peek() != ']') {
          QR_ASSIGN_OR_RETURN(expr.step_ms, TakeDuration(in_));
        }
      } else if (expr.kind != Expr::Kind::kSelector) {
        return in_.Error("only a metric has a range; write [5m:] for a subquery");
      }
      QR_RETURN_IF_ERROR(in_.Expect("]"));
      expr.type = Type::kRange;
      expr.range_ms = range_ms;
    }
    if ((expr.kind == Expr::Kind::kSelector || expr.kind == Expr::Kind::kSubquery) &&
        in_.Take("offset")) {
      QR_ASSIGN_OR_RETURN(expr.offset_ms, TakeDuration(in_));
    }
    if (in_.Peek() == '@') return in_.Error("nodes do not evaluate the @ modifier; use offset");
    return expr;
  }

  StatusOr<Expr> Primary() {
    if (in_.Take("(")) {
      QR_ASSIGN_OR_RETURN(Expr inner, Binary(0));
      QR_RETURN_IF_ERROR(in_.Expect(")"));
      return inner;
    }
    if (const std::optional<double> number = in_.TakeNumber()) return Expr{.number = *number};
    if (in_.AtString()) {
      QR_ASSIGN_OR_RETURN(std::string text, in_.TakeString());
      return Expr{.kind = Expr::Kind::kText, .type = Type::kText, .text = std::move(text)};
    }
    if (!absl::ascii_isalpha(in_.Peek()) && in_.Peek() != '_')
      return in_.Expected("the name of a metric, a function or a number");
    const std::string_view name = in_.TakeWord(":");
    if (const Aggregator* const aggregator = FindAggregator(name)) return Aggregation(*aggregator);
    if (in_.Peek() == '(') return FunctionCall(name);
    Expr selector{.kind = Expr::Kind::kSelector, .type = Type::kVector, .text = std::string(name)};
    if (in_.Peek() != '{') return selector;
    QR_ASSIGN_OR_RETURN(selector.matchers, TakeMatchers(in_));
    return selector;
  }

  StatusOr<Expr> Aggregation(const Aggregator& aggregator) {
    Expr expr{.kind = Expr::Kind::kAggregate, .type = Type::kVector, .aggregator = &aggregator};
    QR_ASSIGN_OR_RETURN(const bool grouped, TakeGrouping(in_, "by", "without", &expr.grouping));
    QR_ASSIGN_OR_RETURN(expr.operands, Arguments(aggregator.name, aggregator.takes));
    if (!grouped) QR_RETURN_IF_ERROR(TakeGrouping(in_, "by", "without", &expr.grouping).status());
    return expr;
  }

  StatusOr<Expr> FunctionCall(std::string_view name) {
    const Function* const function = FindFunction(name);
    if (function == nullptr)
      return in_.Error(
          StrCat("nodes do not support the function ", name, "; they support ", FunctionNames()));
    Expr expr{.kind = Expr::Kind::kCall, .type = function->gives, .function = function};
    QR_ASSIGN_OR_RETURN(expr.operands, Arguments(name, function->takes));
    return expr;
  }

  StatusOr<std::vector<Expr>> Arguments(std::string_view name, std::string_view takes) {
    QR_RETURN_IF_ERROR(in_.Expect("("));
    std::vector<Expr> arguments;
    for (const char letter : takes) {
      if (absl::ascii_isupper(letter) && in_.Peek() == ')') break;
      if (!arguments.empty()) QR_RETURN_IF_ERROR(in_.Expect(","));
      QR_ASSIGN_OR_RETURN(arguments.emplace_back(), Binary(0));
      const auto type = static_cast<Type>(absl::ascii_tolower(letter));
      if (arguments.back().type != type)
        return in_.Error(
            StrCat("argument ", arguments.size(), " of ", name, " must be ", NameOf(type)));
    }
    QR_RETURN_IF_ERROR(in_.Expect(")"));
    return arguments;
  }

  Scanner in_;
  size_t operands_ = 0;
};

}  // namespace

StatusOr<Expr> Parse(std::string_view text) { return ExprParser(text).Whole(); }

StatusOr<std::vector<Matcher>> ParseMatchers(std::string_view text) {
  Scanner in(text);
  QR_ASSIGN_OR_RETURN(std::vector<Matcher> matchers, TakeMatchers(in));
  if (!in.AtEnd()) return in.Expected("nothing after '}'");
  return matchers;
}

StatusOr<Labels> ParseLabels(std::string_view text) {
  Labels labels;
  if (text.empty()) return labels;
  QR_ASSIGN_OR_RETURN(const std::vector<Matcher> matchers, ParseMatchers(text));
  for (const Matcher& matcher : matchers) {
    if (matcher.negated || matcher.pattern)
      return InvalidArgument("expected '=' after ", matcher.name);
    SetLabel(matcher.name, matcher.value, &labels);
  }
  return labels;
}

StatusOr<int64_t> ParseDuration(std::string_view text) {
  constexpr std::pair<std::string_view, int64_t> kUnits[] = {
      {"y", 365 * kDayMs}, {"w", 7 * kDayMs}, {"d", kDayMs}, {"h", 3'600'000},
      {"m", 60'000},       {"s", 1000},       {"ms", 1}};
  if (text == "0") return 0;
  std::string_view rest = text;
  int64_t total_ms = 0;
  for (const auto& [unit, unit_ms] : kUnits) {
    uint32_t count = 0;
    const auto parsed = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    const std::string_view behind = rest.substr(parsed.ptr - rest.data());
    if (parsed.ec != std::errc() || behind.substr(0, behind.find_first_of("0123456789")) != unit)
      continue;
    if (count > (kDurationMsMax - total_ms) / unit_ms)
      return InvalidArgument(text, " is more than a hundred years");
    total_ms += count * unit_ms;
    rest = behind.substr(unit.size());
  }
  if (text.empty() || !rest.empty())
    return InvalidArgument(Quoted(text),
                           " is not a duration: expected one like 30s, 5m, 1h30m or 7d");
  return total_ms;
}

}  // namespace quadraft::promql
