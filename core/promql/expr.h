// An expression of PromQL as a tree whose types are checked, and the values that it works on.
#ifndef QUADRAFT_CORE_PROMQL_EXPR_H_
#define QUADRAFT_CORE_PROMQL_EXPR_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/promql/labels.h"

namespace quadraft::promql {

struct Point {
  int64_t unix_ms = 0;
  double value = 0;
};
struct Series {
  Labels labels;
  std::vector<Point> points;  // Oldest first.
};
struct Sample {
  Labels labels;
  double value = 0;
};
using Vector = std::vector<Sample>;

// The letters stand in the signatures of functions.
enum class Type : char { kScalar = 's', kVector = 'v', kRange = 'r', kText = 't' };

// The labels that count: by (...) and on (...), or all but those of without (...) and ignoring
// (...).
struct Grouping {
  bool all_but = false;
  std::vector<std::string> names;

  Labels KeyOf(const Labels& labels) const;
};

struct Function;    // functions.h
struct Operator;    // operators.h
struct Aggregator;  // operators.h

struct Expr {
  enum class Kind : uint8_t { kNumber, kText, kSelector, kSubquery, kCall, kAggregate, kBinary };
  enum class Many : uint8_t { kNeither, kLeft, kRight };

  Kind kind = Kind::kNumber;
  Type type = Type::kScalar;
  std::vector<Expr> operands;

  double number = 0;
  std::string text;  // A string's value, or a selector's metric.

  // Selectors and subqueries.
  std::vector<Matcher> matchers;
  int64_t range_ms = 0;
  int64_t step_ms = 0;  // Zero: the interval of evaluation.
  int64_t offset_ms = 0;

  const Function* function = nullptr;
  const Aggregator* aggregator = nullptr;
  const Operator* binary = nullptr;
  Grouping grouping;
  bool as_bool = false;
  Many many = Many::kNeither;       // The side of group_left or group_right.
  std::vector<std::string> copied;  // The labels that those name.
};

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_EXPR_H_
