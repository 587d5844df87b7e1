// All groups of a cluster have the same members: those of the first group, which operators change (node/cluster/members.h). Whoever leads another
// group brings it after the first one, step by step.
//
//   SameMembers same(env, self, replicas, rpc, kSystemGroup);
//   same.Start();
//   same.AllAreSame()                    // As far as this node knows.
#ifndef QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_
#define QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_

#include <memory>
#include <optional>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"

namespace quadraft::node {

// The next change of `now` on the way to the members of `model`; nullopt: there is none to make. Who comes learns first; then voters change
// places in one step.
std::optional<raft::ConfigurationChange> StepTowards(const raft::Configuration& model,
                                                     const raft::Configuration& now);

class SameMembers {
 public:
  static constexpr Duration kInterval = milliseconds(500);

  SameMembers(Env& env, NodeId self, replica::ReplicaHost& replicas, RpcEndpoint& rpc,
              GroupId model);
  SameMembers(const SameMembers&) = delete;
  SameMembers& operator=(const SameMembers&) = delete;

  void Start() { LookLater(); }
  bool AllAreSame() const;
  // Returns whether all groups have followed the change at `index` of the first group. A node that
  // the change has removed hears no more of the groups, so it asks the remaining voters.
  Task<bool> AllHaveFollowed(LogIndex index);

 private:
  void LookLater();
  void Look();
  void Follow(GroupId group, const raft::Configuration& model);

  Env& env_;
  const NodeId self_;
  replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  const GroupId model_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_
