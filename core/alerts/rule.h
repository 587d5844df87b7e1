// Alerting rules, read from a rule file of Prometheus, and what one of them finds at one moment.
//
//   QR_ASSIGN_OR_RETURN(const std::vector<Rule> rules, ParseRules(text));
//   const Findings found = Find(rules[0], database, now_ms, {{"cluster", "quadraft"}});
//
// Both are pure, so workers may do them.
#ifndef QUADRAFT_CORE_ALERTS_RULE_H_
#define QUADRAFT_CORE_ALERTS_RULE_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/alerts/template.h"
#include "core/base/status.h"
#include "core/promql/evaluate.h"

namespace quadraft::alerts {

inline constexpr char kAlertName[] = "alertname";
inline constexpr int64_t kLookBackMsMax = 86'400'000;  // Nodes keep their samples for so long.
inline constexpr size_t kAlertsOfRuleMax = 1000;
inline constexpr size_t kAlertBytesMax = 32u << 10;  // Labels and annotations; a record holds it.

struct Rule {
  std::string name;
  std::string expr_text;
  promql::Expr expr;
  promql::Needs needs;
  int64_t for_ms = 0;
  int64_t keep_firing_ms = 0;
  size_t limit = kAlertsOfRuleMax;  // With more alerts, the rule fails.
  std::map<std::string, Template> labels, annotations;
};

// InvalidArgument names the line.
StatusOr<std::vector<Rule>> ParseRules(std::string_view text);

struct Finding {
  Labels labels;  // They identify the alert, and include its name.
  Labels annotations;
  double value = 0;
};
using Findings = StatusOr<std::vector<Finding>>;

// `external`: labels that every alert gets, whatever the rule says.
Findings Find(const Rule& rule, const promql::Database& database, int64_t now_ms,
              const Labels& external);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_RULE_H_
