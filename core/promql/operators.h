// The binary operators and the aggregations of PromQL, each in one table.
#ifndef QUADRAFT_CORE_PROMQL_OPERATORS_H_
#define QUADRAFT_CORE_PROMQL_OPERATORS_H_

#include <span>
#include <string_view>

#include "core/base/status.h"
#include "core/promql/expr.h"
#include "core/promql/statistics.h"

namespace quadraft::promql {

struct Operator {
  enum Kind : uint8_t { kArithmetic, kComparison, kSet };
  std::string_view name;
  int precedence = 0;
  Kind kind = kArithmetic;
  double (*apply)(double left, double right) = nullptr;  // Comparisons give 0 or 1.
};
// No name comes after one that it begins with.
std::span<const Operator> Operators();
const Operator& OperatorNamed(std::string_view name);

// A scalar is passed as one sample without labels. InvalidArgument: a series has several partners.
StatusOr<Vector> Combine(const Expr& binary, const Vector& left, const Vector& right);

struct Aggregator {
  std::string_view name;
  std::string_view takes;         // As Function::takes.
  Statistic statistic = nullptr;  // Null for topk and bottomk, which keep whole samples.
};
const Aggregator* FindAggregator(std::string_view name);  // Null: there is none.

Vector Aggregate(const Expr& aggregation, Vector samples, double parameter);

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_OPERATORS_H_
