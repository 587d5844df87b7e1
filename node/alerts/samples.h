// How samples get from each node's history to the node that evaluates the rules.
//
// That node fetches all that the rules read in every round, so a new leader lacks nothing. The
// newest sample of each node counts as taken now, so their clocks need not agree.
#ifndef QUADRAFT_NODE_ALERTS_SAMPLES_H_
#define QUADRAFT_NODE_ALERTS_SAMPLES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/alerts/rule.h"
#include "core/base/ids.h"
#include "core/proto/alerts.pb.h"
#include "node/base/metrics_history.h"

namespace quadraft::alerts {

inline constexpr int64_t kIntervalMs = node::kSampleInterval / milliseconds(1);
// How many samples one node sends in a round: a hundred series of a whole day.
inline constexpr size_t kPolledSamplesMax = 1'000'000;

using Answers = std::map<NodeId, proto::AlertPollAnswer>;

// The value of the label `instance`: "node-2".
std::string InstanceOf(NodeId node);

proto::AlertPoll PollFor(const promql::Needs& needs);
// For the loop; the functions below are for workers.
std::vector<node::HistoryRange> RangesFor(const node::MetricsHistory& history,
                                          const proto::AlertPoll& poll);
void AddSamples(const std::vector<node::HistoryRange>& ranges, proto::AlertPollAnswer* answer);

struct Evaluation {
  std::vector<Findings> findings;            // One for each rule.
  std::vector<std::string> unknown_metrics;  // Those that rules read and no node has.
};
// `up` has the series of that name, with their instances.
Evaluation EvaluateRules(const std::vector<Rule>& rules, const Answers& answers,
                         const node::HistoryRange& up, int64_t now_ms, const Labels& external);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_SAMPLES_H_
