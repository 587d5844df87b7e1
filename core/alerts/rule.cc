#include "core/alerts/rule.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/alerts/yaml.h"
#include "core/promql/parser.h"

namespace quadraft::alerts {
namespace {

Status AddTemplates(const Yaml& map, std::map<std::string, Template>* templates) {
  QR_ASSIGN_OR_RETURN(const auto entries, map.Map());
  for (const Yaml& entry : entries) {
    if (!promql::IsLabelName(entry.key))
      return entry.Error("a name has only letters, digits and '_'");
    QR_ASSIGN_OR_RETURN(const std::string text, entry.Text());
    QR_ASSIGN_OR_RETURN((*templates)[entry.key], entry.Placed(Template::Parse(text)));
  }
  return OkStatus();
}

// `rule` comes with what its group says.
StatusOr<Rule> ParseRule(const Yaml& entry, Rule rule) {
  if (!entry["record"].absent())
    return entry["record"].Error(
        "nodes evaluate no recording rules; write its expression into the alerts that use it");
  QR_RETURN_IF_ERROR(
      entry.CheckKeys({"alert", "expr", "for", "keep_firing_for", "labels", "annotations"}));
  QR_ASSIGN_OR_RETURN(rule.name, entry.Required("alert"));
  QR_ASSIGN_OR_RETURN(rule.expr_text, entry.Required("expr"));
  QR_ASSIGN_OR_RETURN(rule.expr, entry["expr"].Placed(promql::Parse(rule.expr_text)));
  promql::AddNeeds(rule.expr, &rule.needs);
  for (const auto& [metric, back_ms] : rule.needs) {
    if (back_ms > kLookBackMsMax)
      return entry["expr"].Error(
          StrCat("it reads more of ", metric, " than the one day that nodes keep"));
  }
  QR_ASSIGN_OR_RETURN(rule.for_ms, entry["for"].DurationMs());
  QR_ASSIGN_OR_RETURN(rule.keep_firing_ms, entry["keep_firing_for"].DurationMs());
  QR_RETURN_IF_ERROR(AddTemplates(entry["labels"], &rule.labels));
  QR_RETURN_IF_ERROR(AddTemplates(entry["annotations"], &rule.annotations));
  return rule;
}

Status AddGroup(const Yaml& group, std::vector<Rule>* rules) {
  QR_RETURN_IF_ERROR(group.CheckKeys({"name", "interval", "limit", "labels", "rules"}));
  QR_RETURN_IF_ERROR(group.Required("name").status());
  QR_RETURN_IF_ERROR(group["interval"].DurationMs().status());  // Nodes evaluate at each sample.
  Rule common;
  QR_RETURN_IF_ERROR(AddTemplates(group["labels"], &common.labels));
  if (const Yaml& limit = group["limit"]; !limit.absent() && limit.text != "0") {
    if (!absl::SimpleAtoi(limit.text, &common.limit) || common.limit > kAlertsOfRuleMax)
      return limit.Error(StrCat("expected a number up to ", kAlertsOfRuleMax));
  }
  QR_ASSIGN_OR_RETURN(const auto entries, group["rules"].List());
  for (const Yaml& entry : entries) {
    QR_ASSIGN_OR_RETURN(rules->emplace_back(), ParseRule(entry, common));
  }
  return OkStatus();
}

Finding FindingOf(const Rule& rule, const promql::Sample& sample, const Labels& external) {
  const TemplateInput input{.labels = sample.labels, .value = sample.value, .external = external};
  Finding finding{.labels = sample.labels, .value = sample.value};
  finding.labels.erase(promql::kNameLabel);
  for (const auto& [name, text] : rule.labels)
    promql::SetLabel(name, text.Expand(input), &finding.labels);
  for (const auto& [name, value] : external) finding.labels[name] = value;
  finding.labels[kAlertName] = rule.name;
  for (const auto& [name, text] : rule.annotations)
    promql::SetLabel(name, text.Expand(input), &finding.annotations);
  return finding;
}

}  // namespace

StatusOr<std::vector<Rule>> ParseRules(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const Yaml file, Yaml::Parse(text));
  QR_RETURN_IF_ERROR(file.CheckKeys({"groups"}));
  if (file["groups"].absent())
    return file.Error("'groups' is missing; 'groups: []' says that there are no rules");
  QR_ASSIGN_OR_RETURN(const auto groups, file["groups"].List());
  std::vector<Rule> rules;
  for (const Yaml& group : groups) QR_RETURN_IF_ERROR(AddGroup(group, &rules));
  return rules;
}

Findings Find(const Rule& rule, const promql::Database& database, int64_t now_ms,
              const Labels& external) {
  QR_ASSIGN_OR_RETURN(const promql::Vector samples, promql::Evaluate(rule.expr, database, now_ms));
  if (samples.size() > rule.limit)
    return ResourceExhausted("it produces ", samples.size(), " alerts, and the limit is ",
                             rule.limit, "; aggregate them");
  std::vector<Finding> findings;
  std::set<std::string> seen;
  for (const promql::Sample& sample : samples) {
    const Finding& finding = findings.emplace_back(FindingOf(rule, sample, external));
    const std::string labels = promql::LabelsText(finding.labels);
    if (labels.size() + promql::LabelsText(finding.annotations).size() > kAlertBytesMax)
      return ResourceExhausted("an alert's labels and annotations have more than ", kAlertBytesMax,
                               " bytes");
    if (!seen.insert(labels).second)
      return InvalidArgument("it produces several alerts with the labels ", labels);
  }
  return findings;
}

}  // namespace quadraft::alerts
