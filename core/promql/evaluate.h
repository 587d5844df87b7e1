// Evaluates an expression at one moment, as Prometheus 2 does: a range includes both its ends, and
// a metric's value is its newest sample of the last five minutes. It is pure, so workers may do it.
//
//   Needs needs;
//   AddNeeds(expr, &needs);                       // Which samples to fetch.
//   StatusOr<Vector> result = Evaluate(expr, database, now_ms);
#ifndef QUADRAFT_CORE_PROMQL_EVALUATE_H_
#define QUADRAFT_CORE_PROMQL_EVALUATE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/promql/expr.h"

namespace quadraft::promql {

// How many samples one evaluation may look at. A series, or a step of a subquery, counts as many.
inline constexpr uint64_t kWorkMax = 20'000'000;

struct Database {
  // By the metric's name, which the labels need not repeat. A point whose value is NaN says that
  // the series had no value then: Prometheus' stale marker.
  std::map<std::string, std::vector<Series>, std::less<>> metrics;
  int64_t interval_ms = 10'000;  // The step of subqueries that name none.
};

// For each metric, how many milliseconds back its samples are read.
using Needs = std::map<std::string, int64_t, std::less<>>;
void AddNeeds(const Expr& expr, Needs* needs);

// A scalar comes as one sample without labels. InvalidArgument: series cannot be told apart.
// ResourceExhausted: more than kWorkMax.
StatusOr<Vector> Evaluate(const Expr& expr, const Database& database, int64_t now_ms);

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_EVALUATE_H_
