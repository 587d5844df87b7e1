// Any bytes, as a rule file, an expression or a template, are refused or evaluated: nothing
// crashes.
#include <cstdint>
#include <string_view>

#include "core/alerts/rule.h"
#include "core/base/check.h"
#include "core/promql/parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace alerts = quadraft::alerts;
  namespace promql = quadraft::promql;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  promql::Database database;
  for (const char* const bound : {"0.1", "1", "+Inf"})
    database.metrics["m"].push_back({{{"le", bound}}, {{0, 5}, {10'000, 0}, {20'000, 1e300}}});
  if (const auto rules = alerts::ParseRules(text); rules.ok()) {
    for (const alerts::Rule& rule : *rules) alerts::Find(rule, database, 20'000, {}).IgnoreError();
  }
  if (const auto expr = promql::Parse(text); expr.ok()) {
    const auto samples = promql::Evaluate(*expr, database, 20'000);
    QR_CHECK(!samples.ok() || expr->type != promql::Type::kScalar || samples->size() == 1);
  }
  if (const auto parsed = alerts::Template::Parse(text); parsed.ok()) {
    const std::string expanded = parsed->Expand({.labels = {{"le", "1"}}, .value = 0.5});
    QR_CHECK(text.find("{{") != std::string_view::npos || expanded == text);
  }
  return 0;
}
