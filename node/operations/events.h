// The history of events, for GET /events.
//
// Each node records what happens to itself. The voters of the system group also record what changes
// in the cluster, by comparing what they know once a second, so that history outlives the loss of
// some of them. The node that is asked merges the events of all members and drops the duplicates.
#ifndef QUADRAFT_NODE_OPERATIONS_EVENTS_H_
#define QUADRAFT_NODE_OPERATIONS_EVENTS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "node/operations/cluster_picture.h"
#include "node/operations/local_history.h"
#include "node/operations/member_calls.h"

namespace quadraft::node {

class Events {
 public:
  static constexpr uint32_t kListedDefault = 100, kListedMax = 1000;
  // Equal events of different nodes within this time are one event.
  static constexpr int64_t kSameEventMs = 30'000;
  // The leader reports a member that it has not heard for this long.
  static constexpr Duration kSilentAfter = seconds(5);

  Events(const OperationsContext& context, MemberCalls& calls, LocalHistory& history);

  // Records what has changed since the last call.
  void Look();
  // Returns the JSON of the schema Events, with the newest first. `before_unix_ms` may be zero.
  Task<StatusOr<std::string>> Page(uint32_t limit, int64_t before_unix_ms);

 private:
  void LookAtSelf();
  void LookForOutage();
  void LookAtMembers(const replica::GroupStatus& status);
  Task<void> CheckReturn(NodeId node);
  MemberCalls::Reply OwnEvents(const MemberCalls::Request& request) const;

  const OperationsContext& context_;
  MemberCalls& calls_;
  LocalHistory& history_;
  // This is absent while the node is no voter, or has not caught up.
  std::optional<ClusterPicture> picture_;
  std::set<NodeId> silent_;
  bool draining_ = false, read_only_ = false;
  MonotonicTime leader_seen_ = context_.Now();
  bool lacks_leader_ = false;
  uint64_t lost_shards_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_EVENTS_H_
