// Carries single steps of a move, a cut or a copy from the leader of the system group to a shard's
// replicas, and runs them there. A change of the configuration is a compare-and-set: it is refused
// unless the group's configuration is committed, is not joint, and has the expected index. So a
// step that arrives late or twice does nothing.
#ifndef QUADRAFT_NODE_PLACEMENT_REPLICA_STEPS_H_
#define QUADRAFT_NODE_PLACEMENT_REPLICA_STEPS_H_

#include <map>
#include <string>

#include "node/placement/context.h"
#include "node/placement/copier.h"
#include "node/placement/cut_steps.h"

namespace quadraft::node {

class ReplicaSteps {
 public:
  // A member has caught up if it lacks at most so many committed entries.
  static constexpr uint64_t kLagMax = 256;

  explicit ReplicaSteps(PlacementContext& context);

  // Finds the shard's leader, asking each member at most twice, and has it run the step. Returns
  // Aborted if the configuration is not the expected one. After any error, inspect the shard again.
  Task<StatusOr<proto::ReplicaStepReply>> Send(ShardId shard, proto::ReplicaStep step);
  // Has `node` run the step for the group that the step names.
  Task<StatusOr<proto::ReplicaStepReply>> SendTo(NodeId node, proto::ReplicaStep step);

 private:
  Task<StatusOr<std::string>> Serve(std::string request);
  Task<Status> Inspect(GroupId group, proto::ReplicaStepReply* reply);
  Task<Status> Change(proto::ReplicaStep step);
  Status HandOver(GroupId group, NodeId to);

  PlacementContext& context_;
  CutSteps cut_steps_{context_};
  Copier copier_{context_, *this};
  // The node that last answered as each group's leader.
  std::map<GroupId, NodeId> leaders_;
};

// Returns true if `leader` leads, and `node` has the state and nearly all of the log.
bool HasCaughtUp(const raft::Raft& leader, NodeId node);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPLICA_STEPS_H_
