// Reads PromQL, the language of Prometheus' rules. What is not evaluated here is refused by name:
// the @ modifier, negative offsets, selectors without a metric, and functions outside functions.cc.
//
//   QR_ASSIGN_OR_RETURN(const Expr expr, Parse("rate(quadraft_queries_total[5m]) > 100"));
//
// All errors are InvalidArgument and say at which character.
#ifndef QUADRAFT_CORE_PROMQL_PARSER_H_
#define QUADRAFT_CORE_PROMQL_PARSER_H_

#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/promql/expr.h"

namespace quadraft::promql {

// How many operands an expression may have. This also bounds the depth of its tree.
inline constexpr size_t kOperandsMax = 256;

// The result is a scalar or a vector.
StatusOr<Expr> Parse(std::string_view text);

// {severity="warning", instance=~"node-.*"}
StatusOr<std::vector<Matcher>> ParseMatchers(std::string_view text);
// The same with nothing but '='. An empty text has no labels.
StatusOr<Labels> ParseLabels(std::string_view text);

// "90s", "1h30m": in milliseconds, and at most a hundred years.
StatusOr<int64_t> ParseDuration(std::string_view text);

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_PARSER_H_
