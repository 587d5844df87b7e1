// The verdict on the whole cluster: whether it serves all its data, and what is wrong with it.
//
// /cluster, the metrics, and through them `quadraft status`, the console and the alerts all show
// this verdict, and none of them forms its own.
#ifndef QUADRAFT_NODE_MONITOR_VERDICT_H_
#define QUADRAFT_NODE_MONITOR_VERDICT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "node/monitor/watched_parts.h"
#include "node/placement/shard_health.h"

namespace quadraft::node {

struct Verdict {
  enum class State : uint8_t {
    kWell,
    // The cluster serves all its data, but some group lacks a voter, or a disk lacks room.
    kDegraded,
    // Some or all requests fail.
    kUnavailable,
  };

  // The shards have the voters of the system group, so they are lost and recovered with it.
  bool shares_voters = false;
  // The system group and the meta group, if there is one, have a leader with a majority.
  bool has_leader = false;
  // A voter of one of these groups is silent or behind.
  bool system_lacks_voter = false;
  // `backup restore --into` has closed the cluster.
  bool restoring = false;
  ShardsHealth shards;
  // These nodes refuse to add data, because their disks are nearly or completely full.
  std::vector<NodeId> full_disks;
  // The result of LearnersToPromote.
  std::vector<NodeId> learners_to_promote = {};

  State state() const;
  // Returns the JSON of the schema Health (node/http/openapi_schemas.cc).
  std::string Json() const;
};

// Returns the learners of a classic cluster that has enough members to survive a failure, but too
// few voters. An elastic cluster promotes its learners itself.
std::vector<NodeId> LearnersToPromote(const WatchedParts& parts);

// Returns the verdict by a survey of all members. `system` and `shards` are the groups as this node
// knew them when the survey began.
Verdict VerdictOfSurvey(const WatchedParts& parts, const std::vector<KnownGroup>& system,
                        const std::vector<KnownGroup>& shards, const HealthFacts& facts);

// Returns the verdict on an elastic cluster by the system leader's last answer to this node's
// report. It costs no request, but notices a dead node only once that has missed some reports.
Verdict VerdictOfReports(const WatchedParts& parts);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_VERDICT_H_
