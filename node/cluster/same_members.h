// Gives all Raft groups of a cluster the same members as the system group, whose members operators
// change (node/cluster/members.h). The leader of each other group follows those changes step by
// step.
//
//   SameMembers same(env, self, replicas, rpc, kSystemGroup);
//   same.Start();
//   same.AllAreSame()  // As far as this node knows.
#ifndef QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_
#define QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_

#include <memory>
#include <optional>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"

namespace quadraft::node {

// Returns the next change that brings `now` closer to the members of `model`, or nullopt if none is
// needed. A new member first becomes a learner, and then the voters are exchanged in one step.
std::optional<raft::ConfigurationChange> StepTowards(const raft::Configuration& model,
                                                     const raft::Configuration& now);

class SameMembers {
 public:
  static constexpr Duration kInterval = milliseconds(500);

  SameMembers(Env& env, NodeId self, replica::ReplicaHost& replicas, RpcEndpoint& rpc,
              GroupId model);
  SameMembers(const SameMembers&) = delete;
  SameMembers& operator=(const SameMembers&) = delete;

  void Start() { PollLater(); }
  // Ends the following for good, because the shards of an elastic cluster have members of their
  // own.
  void Stop() { stopped_ = true; }
  bool AllAreSame() const;
  // Returns whether all groups have followed the change at `index` of the system group. A node that
  // the change has removed hears no more from the groups, so it asks the remaining voters.
  Task<bool> AllHaveFollowed(LogIndex index);

 private:
  void PollLater();
  void Poll();
  void Follow(GroupId group, const raft::Configuration& model);

  Env& env_;
  const NodeId self_;
  replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  const GroupId model_;
  bool stopped_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_SAME_MEMBERS_H_
