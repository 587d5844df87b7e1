#include "node/alerts/samples.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/promql/parser.h"
#include "node/alerts/node_rules.h"

namespace quadraft::alerts {
namespace {

// `instance` is empty where the series have their own.
void AddSeries(const proto::AlertPollAnswer& answer, std::string_view instance, int64_t now_ms,
               promql::Database* database) {
  for (const proto::AlertPollAnswer::Series& sent : answer.series()) {
    StatusOr<Labels> labels = promql::ParseLabels(sent.labels());
    if (!labels.ok()) continue;  // No honest node sends that.
    promql::Series series{.labels = *std::move(labels)};
    series.labels.emplace("job", "quadraft");
    series.labels.emplace("instance", instance);
    series.points.reserve(sent.values_size());
    int64_t at_ms = now_ms - sent.values_size() * kIntervalMs;
    for (const double value : sent.values()) series.points.push_back({at_ms += kIntervalMs, value});
    database->metrics[sent.metric()].push_back(std::move(series));
  }
}

}  // namespace

std::string InstanceOf(NodeId node) { return StrCat("node-", node); }

proto::AlertPoll PollFor(const promql::Needs& needs) {
  // Short ranges come first, so that only the longest are left out when there are too many samples.
  std::multimap<int64_t, std::string> by_length;
  for (const auto& [metric, back_ms] : needs) by_length.emplace(back_ms, metric);
  proto::AlertPoll poll;
  for (const auto& [back_ms, metric] : by_length) {
    proto::AlertPoll::Wanted* const wanted = poll.add_wanted();
    wanted->set_metric(metric);
    // With a sample at or beyond each end.
    wanted->set_seconds((back_ms + 2 * kIntervalMs) / 1000);
  }
  return poll;
}

void AddNodeRules(const std::vector<Rule>& rules, int64_t now_ms, proto::AlertPoll* poll) {
  promql::Needs of_other_rules;
  for (const Rule& rule : rules) {
    if (IsNodeRule(rule.expr)) {
      poll->add_node_rules(rule.expr_text);
    } else {
      promql::AddNeeds(rule.expr, &of_other_rules);
    }
  }
  for (proto::AlertPoll::Wanted& wanted : *poll->mutable_wanted())
    wanted.set_node_rules_only(!of_other_rules.contains(wanted.metric()));
  poll->set_now_ms(now_ms);
}

std::vector<node::HistoryRange> RangesFor(const node::MetricsHistory& history,
                                          const proto::AlertPoll& poll) {
  std::vector<node::HistoryRange> ranges;
  for (const proto::AlertPoll::Wanted& wanted : poll.wanted())
    ranges.push_back(history.Range(seconds(wanted.seconds()), {wanted.metric()}));
  return ranges;
}

void AddSamples(const std::vector<node::HistoryRange>& ranges, proto::AlertPollAnswer* answer) {
  size_t room = kPolledSamplesMax;
  for (const node::HistoryRange& range : ranges) {
    const std::vector<node::HistoryRange::Series> all = range.Samples();
    const size_t count = all.empty() ? 0 : all.size() * all.front().values.size();
    if (count > room) {
      answer->add_too_large(all.front().name);
      continue;
    }
    room -= count;
    for (const node::HistoryRange::Series& series : all) {
      proto::AlertPollAnswer::Series* const sent = answer->add_series();
      sent->set_metric(series.name);
      sent->set_labels(series.labels);
      sent->mutable_values()->Add(series.values.begin(), series.values.end());
    }
  }
}

void WithholdSamples(const proto::AlertPoll& poll, NodeId self, proto::AlertPollAnswer* answer) {
  promql::Database database{.interval_ms = kIntervalMs};
  AddSeries(*answer, InstanceOf(self), poll.now_ms(), &database);
  for (const std::string& text : poll.node_rules()) {
    const StatusOr<promql::Expr> expr = promql::Parse(text);
    if (!expr.ok()) return;
    const StatusOr<promql::Vector> found = promql::Evaluate(*expr, database, poll.now_ms());
    if (!found.ok() || !found->empty()) return;
  }
  for (const proto::AlertPoll::Wanted& wanted : poll.wanted()) {
    if (wanted.node_rules_only() && database.metrics.erase(wanted.metric()) != 0)
      answer->add_withheld(wanted.metric());
  }
  auto& series = *answer->mutable_series();
  const auto withheld = [&](const auto& one) { return !database.metrics.contains(one.metric()); };
  series.erase(std::remove_if(series.begin(), series.end(), withheld), series.end());
}

Evaluation EvaluateRules(const std::vector<Rule>& rules, const Answers& answers,
                         const node::HistoryRange& up, int64_t now_ms, const Labels& external) {
  promql::Database database{.interval_ms = kIntervalMs};
  proto::AlertPollAnswer reached;
  AddSamples({up}, &reached);
  AddSeries(reached, "", now_ms, &database);
  // A node rule such as "a unless b" must not see only a part of a node's samples.
  promql::Database of_whole_answers{.interval_ms = kIntervalMs};
  std::set<std::string> too_large, unknown, withheld;
  for (const auto& [node, answer] : answers) {
    AddSeries(answer, InstanceOf(node), now_ms, &database);
    if (answer.withheld().empty()) AddSeries(answer, InstanceOf(node), now_ms, &of_whole_answers);
    withheld.insert(answer.withheld().begin(), answer.withheld().end());
    too_large.insert(answer.too_large().begin(), answer.too_large().end());
  }
  Evaluation evaluation;
  for (const Rule& rule : rules) {
    Status whole;
    for (const auto& [metric, back_ms] : rule.needs) {
      if (too_large.contains(metric)) {
        whole = ResourceExhausted("the rules read more than ", kPolledSamplesMax,
                                  " samples of a node; take a shorter range of ", metric);
      } else if (!database.metrics.contains(metric) && !withheld.contains(metric)) {
        unknown.insert(metric);
      }
    }
    const promql::Database& samples = IsNodeRule(rule.expr) ? of_whole_answers : database;
    evaluation.findings.push_back(whole.ok() ? Find(rule, samples, now_ms, external) : whole);
  }
  evaluation.unknown_metrics.assign(unknown.begin(), unknown.end());
  return evaluation;
}

}  // namespace quadraft::alerts
