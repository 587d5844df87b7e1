// The records that say when nodes have left the cluster. A node takes its audit log with it, so a
// report about an earlier time is incomplete.
#ifndef QUADRAFT_NODE_CLUSTER_DEPARTURES_H_
#define QUADRAFT_NODE_CLUSTER_DEPARTURES_H_

#include <chrono>
#include <optional>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/env/time.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// The name ends with the node's number, and the value is a time as audit::TimeText writes it.
inline constexpr std::string_view kDepartureRecords = "audit/left/";
// The leader removes a node only while its record is at most this old.
inline constexpr Duration kDepartureAgeMax = std::chrono::minutes(1);

// Returns the change that must precede the removal of `node`, unless its record is recent enough.
std::optional<txn::RecordChange> DepartureOf(const txn::RecordTable& records, NodeId node,
                                             WallTime now);

// The leader calls this in the turn in which it proposes the removal, so that the record comes
// first in the log. The record of a node that remains a member has no effect. `done` gets the
// outcome, and may be null.
void ProposeDeparture(Shard& system, NodeId node, WallTime now,
                      absl::AnyInvocable<void(Status)> done = nullptr);

// Calls ProposeDeparture before it first suspends. If that fails, it retries for kDepartureAgeMax,
// and then logs a warning. The removal must not wait for this, because it may be what restores the
// quorum.
Task<void> RecordDeparture(Env& env, Shard& system, ClusterMetadata& metadata, NodeId node);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_DEPARTURES_H_
