// Asks nodes how their replicas are at this moment. It needs no leader and no quorum.
//
//   const HealthFacts facts = co_await survey.Ask(nodes);
//
// Use it on the event loop only.
#ifndef QUADRAFT_NODE_MONITOR_HEALTH_SURVEY_H_
#define QUADRAFT_NODE_MONITOR_HEALTH_SURVEY_H_

#include <string>

#include "node/monitor/watched_parts.h"
#include "node/placement/shard_health.h"

namespace quadraft::node {

class HealthSurvey {
 public:
  // A node that does not answer within this time is silent.
  static constexpr Duration kTimeout = seconds(1);

  // From now on this node answers the surveys of others. `parts` must outlive this object.
  explicit HealthSurvey(const WatchedParts& parts);
  HealthSurvey(const HealthSurvey&) = delete;
  HealthSurvey& operator=(const HealthSurvey&) = delete;

  // Sends one request to each of `nodes`, and returns once all have answered or timed out. The
  // facts include this node's own.
  Task<HealthFacts> Ask(raft::NodeSet nodes);

 private:
  // Returns this node's encoded proto::NodeHealth.
  std::string Describe() const;

  const WatchedParts& parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_HEALTH_SURVEY_H_
