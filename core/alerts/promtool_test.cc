// Runs the files that `promtool test rules` runs in //tools/e2e:gen_test, so that nodes and
// Prometheus are held to the same results.
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "core/alerts/board.h"
#include "core/alerts/standard_rules.h"
#include "core/alerts/yaml.h"
#include "core/promql/parser.h"
#include "core/promql/statistics.h"
#include "re2/re2.h"

namespace quadraft::alerts {
namespace {

std::string Read(const std::string& name) {
  std::stringstream text;
  text << std::ifstream("core/alerts/testdata/" + name).rdbuf();
  return text.str();
}

// name{label="value"}
Labels SeriesLabels(const std::string& text) {
  const size_t brace = std::min(text.find('{'), text.size());
  Labels labels = promql::ParseLabels(text.substr(brace)).value();
  promql::SetLabel(promql::kNameLabel, text.substr(0, brace), &labels);
  return labels;
}

// "1+2x3 _x2 stale" is 1 3 5 7, two samples that are missing, and a stale marker.
std::vector<promql::Point> PointsOf(const std::string& values, int64_t interval_ms) {
  std::vector<promql::Point> points;
  std::istringstream words(values);
  int64_t at_ms = 0;
  for (std::string word, first, step, times; words >> word;) {
    EXPECT_TRUE(RE2::FullMatch(word, R"((_|stale|-?[\d.]+)(?:\+([\d.]+))?(?:x(\d+))?)", &first,
                               &step, &times))
        << word;
    const int more = std::stoi("0" + times);
    if (first == "_") {
      at_ms += std::max(more, 1) * interval_ms;
      continue;
    }
    for (int i = 0; i <= more; ++i, at_ms += interval_ms)
      points.push_back(
          {at_ms, first == "stale" ? promql::kNaN : std::stod(first) + i * std::stod("0" + step)});
  }
  return points;
}

Labels MapOf(const Yaml& map) {
  Labels labels;
  for (const Yaml& entry : map.children) labels[entry.key] = entry.text;
  return labels;
}

void CheckExpr(const Yaml& check, promql::Database database, const Board& board, int64_t now_ms) {
  SCOPED_TRACE(StrCat("line ", check.line, ": ", check["expr"].text));
  for (const auto& [id, alert] : board.alerts()) {
    promql::Series series{alert.labels, {{now_ms, 1}}};
    series.labels["alertstate"] = alert.state();
    database.metrics["ALERTS"].push_back(series);
  }
  const auto expr = promql::Parse(check["expr"].text);
  ASSERT_TRUE(expr.ok()) << expr.status();
  const auto samples = promql::Evaluate(*expr, database, now_ms);
  ASSERT_TRUE(samples.ok()) << samples.status();
  std::map<Labels, double> expected;
  for (const Yaml& sample : check["exp_samples"].children)
    expected[SeriesLabels(sample["labels"].text)] = std::stod(sample["value"].text);
  EXPECT_EQ(samples->size(), expected.size());
  for (const promql::Sample& sample : *samples) {
    ASSERT_TRUE(expected.contains(sample.labels)) << promql::LabelsText(sample.labels);
    EXPECT_NEAR(sample.value, expected[sample.labels], 1e-9);
  }
}

void CheckAlerts(const Yaml& check, const Board& board) {
  std::map<Labels, Labels> expected, firing;
  for (const Yaml& alert : check["exp_alerts"].children) {
    Labels labels = MapOf(alert["exp_labels"]);
    labels[kAlertName] = check["alertname"].text;
    expected[labels] = MapOf(alert["exp_annotations"]);
  }
  for (const auto& [id, alert] : board.alerts()) {
    if (alert.firing() && alert.name() == check["alertname"].text)
      firing[alert.labels] = alert.annotations;
  }
  EXPECT_EQ(firing, expected) << "line " << check.line;
}

void RunTest(const Yaml& test, const std::vector<Rule>& rules, int64_t every_ms,
             std::set<std::string>* fired) {
  promql::Database database{.interval_ms = every_ms};
  for (const Yaml& input : test["input_series"].children) {
    const Labels labels = SeriesLabels(input["series"].text);
    database.metrics[labels.at(promql::kNameLabel)].push_back(
        {labels, PointsOf(input["values"].text, test["interval"].DurationMs().value())});
  }
  std::multimap<int64_t, const Yaml*> checks;
  for (const char* const kind : {"promql_expr_test", "alert_rule_test"}) {
    for (const Yaml& check : test[kind].children)
      checks.emplace(check["eval_time"].DurationMs().value(), &check);
  }
  ASSERT_FALSE(checks.empty());
  Board board;
  int64_t now_ms = 0;
  for (const auto& [at_ms, check] : checks) {
    for (; now_ms <= at_ms; now_ms += every_ms) {
      std::vector<Findings> findings;
      for (const Rule& rule : rules)
        ASSERT_TRUE(findings.emplace_back(Find(rule, database, now_ms, {})).ok()) << rule.name;
      const Board::Changes changes =
          board.Update(rules, findings, now_ms, [](const Alert&) { return false; });
      for (const Alert& alert : changes.fired_or_resolved) fired->emplace(alert.name());
    }
    if ((*check)["expr"].absent()) {
      CheckAlerts(*check, board);
    } else {
      CheckExpr(*check, database, board, at_ms);
    }
  }
}

void RunFile(const std::string& name, const std::string& rule_file) {
  const auto rules = ParseRules(rule_file);
  ASSERT_TRUE(rules.ok()) << rules.status();
  const Yaml file = Yaml::Parse(Read(name)).value();
  std::set<std::string> fired;
  for (const Yaml& test : file["tests"].children)
    RunTest(test, *rules, file["evaluation_interval"].DurationMs().value(), &fired);
  for (const Rule& rule : *rules)
    EXPECT_TRUE(fired.contains(rule.name)) << rule.name << " fires in no test";
}

TEST(PromtoolTest, TheLanguage) { RunFile("language_test.yml", Read("language.yml")); }
TEST(PromtoolTest, TheStandardRules) {
  RunFile("standard_test.yml", StandardRules("https://example.org"));
}

}  // namespace
}  // namespace quadraft::alerts
