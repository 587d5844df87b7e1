// The functions of PromQL that nodes evaluate. A new one is a row in functions.cc, and a line in
// core/alerts/testdata/language_test.yml, which Prometheus' own promtool checks too.
#ifndef QUADRAFT_CORE_PROMQL_FUNCTIONS_H_
#define QUADRAFT_CORE_PROMQL_FUNCTIONS_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/promql/expr.h"

namespace quadraft::promql {

// A call whose arguments are evaluated. No function takes more than one vector or range.
struct Call {
  const Expr& expr;
  int64_t now_ms = 0;
  std::vector<double> numbers;  // The scalar arguments, in their order.
  Vector samples;
  std::vector<Series> range;  // Each has at least one point between `begin_ms` and `end_ms`.
  int64_t begin_ms = 0;
  int64_t end_ms = 0;
};

struct Function {
  std::string_view name;
  std::string_view takes;  // A Type for each argument; a capital letter may be left out.
  StatusOr<Vector> (*evaluate)(Call& call) = nullptr;
  Type gives = Type::kVector;  // A scalar is one sample without labels.
};
const Function* FindFunction(std::string_view name);  // Null: there is none.
std::string FunctionNames();

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_FUNCTIONS_H_
