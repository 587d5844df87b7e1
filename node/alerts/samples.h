// How samples get from each node's history to the node that evaluates the rules.
//
// That node fetches all that the rules read in every round, so a new leader lacks nothing. The
// newest sample of each node counts as taken now, so their clocks need not agree.
//
// Most rules look at one node at a time (node_rules.h). Each node evaluates those itself, and sends
// their samples only if one of them finds something.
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
// The most samples that one node sends in a round, which is a whole day of a hundred series.
inline constexpr size_t kPolledSamplesMax = 1'000'000;

using Answers = std::map<NodeId, proto::AlertPollAnswer>;

// Returns the value of the label `instance`, such as "node-2".
std::string InstanceOf(NodeId node);

proto::AlertPoll PollFor(const promql::Needs& needs);
// Asks the nodes to evaluate those of `rules` that they can.
void AddNodeRules(const std::vector<Rule>& rules, int64_t now_ms, proto::AlertPoll* poll);
// Call this on the event loop. The functions below are for workers.
std::vector<node::HistoryRange> RangesFor(const node::MetricsHistory& history,
                                          const proto::AlertPoll& poll);
void AddSamples(const std::vector<node::HistoryRange>& ranges, proto::AlertPollAnswer* answer);
// Removes the samples that only node rules read, unless such a rule finds something or fails.
void WithholdSamples(const proto::AlertPoll& poll, NodeId self, proto::AlertPollAnswer* answer);

struct Evaluation {
  // There is one element for each rule.
  std::vector<Findings> findings;
  // The metrics that rules read and that no node has.
  std::vector<std::string> unknown_metrics;
};
// `up` has the series named "up", with their instances.
Evaluation EvaluateRules(const std::vector<Rule>& rules, const Answers& answers,
                         const node::HistoryRange& up, int64_t now_ms, const Labels& external);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_SAMPLES_H_
