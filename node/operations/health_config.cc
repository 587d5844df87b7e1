#include "node/operations/health_config.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/alerts/yaml.h"
#include "core/promql/parser.h"
#include "re2/re2.h"
#include "sparql/federation/federation.h"
#include "sparql/parser/parser.h"

namespace quadraft::node {
namespace {

constexpr int64_t kCheckEveryMs = 10'000, kCheckTimeoutMs = 5000, kCheckEveryMsMin = 1000;

Status CheckAskQuery(const std::string& text) {
  QR_ASSIGN_OR_RETURN(const sparql::Query query,
                      sparql::ParseQuery(text, {.implies_prefixes = false}));
  if (query.form != sparql::QueryForm::kAsk) return InvalidArgument("expected an ASK query");
  if (sparql::HasService(*query.pattern))
    return InvalidArgument("a health check cannot use SERVICE");
  return OkStatus();
}

StatusOr<alerts::Rule> RuleOfExpression(const std::string& text) {
  alerts::Rule rule{.name = "HealthCheck", .expr_text = text};
  QR_ASSIGN_OR_RETURN(rule.expr, promql::Parse(text));
  if (rule.expr.type != promql::Type::kVector)
    return InvalidArgument("expected an expression that has series, such as METRIC > 10");
  promql::AddNeeds(rule.expr, &rule.needs);
  return rule;
}

Status ReadCondition(const alerts::Yaml& entry, const std::vector<alerts::Rule>& rules,
                     alerts::HealthCheck* check) {
  const auto given = [&entry](std::string_view key) { return entry[key].absent() ? 0 : 1; };
  if (given("ask") + given("expr") + given("alert") != 1)
    return entry.Error("expected exactly one of 'ask', 'expr' and 'alert'");
  if (given("ask") != 0) {
    QR_ASSIGN_OR_RETURN(check->ask, entry.Required("ask"));
    const Status valid = CheckAskQuery(check->ask);
    return valid.ok() ? valid : entry["ask"].Error(Message(valid));
  }
  if (given("expr") != 0) {
    QR_ASSIGN_OR_RETURN(const std::string text, entry.Required("expr"));
    QR_ASSIGN_OR_RETURN(check->rule, entry["expr"].Placed(RuleOfExpression(text)));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const std::string name, entry.Required("alert"));
  const auto rule = std::ranges::find(rules, name, &alerts::Rule::name);
  if (rule == rules.end())
    return entry["alert"].Error("no rule has this name; `quadraft alerts rules` lists them");
  check->rule = *rule;
  return OkStatus();
}

StatusOr<alerts::HealthCheck> ReadHealthCheck(const alerts::Yaml& entry,
                                              const std::vector<alerts::Rule>& rules) {
  static const LazyRE2 kName = {R"([\w-]{1,64})"};
  QR_RETURN_IF_ERROR(entry.CheckKeys({"name", "ask", "expr", "alert", "every", "timeout", "for"}));
  alerts::HealthCheck check;
  QR_ASSIGN_OR_RETURN(check.name, entry.Required("name"));
  if (!RE2::FullMatch(check.name, *kName))
    return entry["name"].Error("expected up to 64 letters, digits, '-' and '_'");
  QR_RETURN_IF_ERROR(ReadCondition(entry, rules, &check));
  if (check.rule && check.rule->needs.contains("up"))
    return entry.Error("a check sees only its own node, which has no metric 'up'");
  QR_ASSIGN_OR_RETURN(check.every_ms, entry["every"].DurationMs(kCheckEveryMs));
  if (check.every_ms < kCheckEveryMsMin) return entry["every"].Error("expected 1s or more");
  QR_ASSIGN_OR_RETURN(check.timeout_ms, entry["timeout"].DurationMs(kCheckTimeoutMs));
  if (check.timeout_ms <= 0) return entry["timeout"].Error("expected a time above zero");
  QR_ASSIGN_OR_RETURN(check.for_ms, entry["for"].DurationMs(check.rule ? check.rule->for_ms : 0));
  return check;
}

}  // namespace

Status ReadHealthChecks(std::string_view text, alerts::Config* config) {
  QR_ASSIGN_OR_RETURN(const alerts::Yaml file, alerts::Yaml::Parse(text));
  QR_RETURN_IF_ERROR(file.CheckKeys({"checks"}));
  if (file["checks"].absent())
    return file.Error("'checks' is missing; 'checks: []' says that there are none");
  QR_ASSIGN_OR_RETURN(const auto entries, file["checks"].List());
  std::vector<alerts::HealthCheck> checks;
  for (const alerts::Yaml& entry : entries) {
    QR_ASSIGN_OR_RETURN(alerts::HealthCheck check, ReadHealthCheck(entry, config->rules));
    if (std::ranges::find(checks, check.name, &alerts::HealthCheck::name) != checks.end())
      return entry["name"].Error("another check has this name");
    if (checks.size() == kHealthChecksMax)
      return entry.Error(StrCat("a node has at most ", kHealthChecksMax, " health checks"));
    checks.push_back(std::move(check));
  }
  config->checks = std::move(checks);
  config->checks_file = Fingerprint(text);
  return OkStatus();
}

}  // namespace quadraft::node
