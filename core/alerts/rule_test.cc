// What is wrong with a rule is said with its place. promtool_test.cc has the rules that are right.
#include "core/alerts/rule.h"

#include <gtest/gtest.h>

namespace quadraft::alerts {
namespace {

std::string FileWith(std::string_view expr, std::string_view more = "") {
  return StrCat("groups:\n- name: g\n  rules:\n  - alert: A\n    expr: '", expr, "'\n    ", more,
                "\n");
}

void ExpectError(const Status& status, const char* part) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, part, Message(status));
}

TEST(RuleTest, WrongExpressions) {
  const std::pair<std::string, const char*> cases[] = {
      {"up ==", "line 5: expr: at character 6: expected the name of a metric"},
      {"up = 0", "at character 4: expected an operator"},
      {"rate(up)", "argument 1 of rate must be a range"},
      {"rate(up[5])", "expected a duration"},
      {"rate(up[2d])", "than the one day"},
      {"max_over_time(rate(up[13h])[13h:])", "than the one day"},
      {"up[5m]", "the result must be a vector"},
      {"up[5m] > 1", "> does not take a range"},
      {"max_over_time(sum(up)[5m])", "write [5m:]"},
      {"holt_winters(up[5m], 1, 1)", "do not support the function holt_winters"},
      {"up @ 5", "the @ modifier"},
      {"up offset -5m", "above zero"},
      {"{job=\"a\"}", "the name of a metric"},
      {"up{job=a}", "a string in quotes"},
      {"up{job=~\"(\"}", "regular expression"},
      {"1 > 2", "'> bool'"},
      {"up and 1", "a vector on both sides"},
      {std::string(100'000, '('), "at most 256 operands"},
  };
  for (const auto& [expr, error] : cases) ExpectError(ParseRules(FileWith(expr)).status(), error);
}

TEST(RuleTest, WrongFiles) {
  const std::pair<std::string, const char*> cases[] = {
      {"", "'groups' is missing"},
      {"groups: [", "this is not valid YAML"},
      {"groups: 3", "line 1: groups: expected a list"},
      {"groups: &a [*a]", "nested too deeply"},
      {FileWith("up") + "---\n" + FileWith("up"), "several documents"},
      {FileWith("up", "fro: 5m"), "line 6: fro: there is no such key"},
      {FileWith("up", "for: 5 minutes"), "line 6: for: \"5 minutes\" is not a duration"},
      {FileWith("up", "for: 999999999y"), "a hundred years"},
      {FileWith("up", "expr: down"), "twice"},
      {FileWith("up", "record: x"), "no recording rules"},
      {FileWith("up", "labels: {a: {{ $value }} }"), "needs quotes"},
      {FileWith("up", "labels: {a: '{{ $valeu }}'}"), "line 6: a: at character 4: expected $value"},
      {FileWith("up", "labels: {a: '{{ range $labels }}'}"), "have no 'range'"},
      {FileWith("up", "labels: {a: '{{ if $value }}'}"), "expected {{ end }}"},
      {FileWith("up", "labels: {a: '{{ end }}'}"), "no {{ if }} is open"},
      {FileWith("up", "labels: {a: '{{" + std::string(5000, '(') + "'}"), "nested at most"},
      {FileWith("up", "labels: {a: '\xe4'}"), "not UTF-8"},
  };
  for (const auto& [file, error] : cases) ExpectError(ParseRules(file).status(), error);
}

TEST(RuleTest, TakesFilesAsWindowsSavesThem) {
  const auto rules = ParseRules(
      "\xEF\xBB\xBF# Ours\r\n---\r\ngroups:\r\n- name: g\r\n  rules:\r\n  - alert: A\r\n    for: "
      "1h30m\r\n    expr: |\r\n      up\r\n      == 0\r\n");
  ASSERT_TRUE(rules.ok()) << rules.status();
  EXPECT_EQ(rules->at(0).name, "A");
  EXPECT_EQ(rules->at(0).for_ms, 5'400'000);
}

TEST(RuleTest, FailsInsteadOfGuessing) {
  promql::Database database;
  for (size_t i = 0; i <= kAlertsOfRuleMax; ++i)
    database.metrics["up"].push_back({{{"n", StrCat(i)}}, {{0, 1}}});
  const auto error = [&](const std::string& file) {
    return Find(ParseRules(file).value()[0], database, 0, {}).status();
  };
  ExpectError(error(FileWith("up")), "it produces 1001 alerts");
  ExpectError(error(FileWith("up + on () up")), "several series on one side");
  ExpectError(error(FileWith("topk(2, up)", "labels: {n: same}")),
              "several alerts with the labels");
  ExpectError(error(FileWith("max_over_time(up[1d:1ms])")), "shorter ranges");
}

}  // namespace
}  // namespace quadraft::alerts
