// Binds a node's folder to its cluster, so that the node exchanges no message with another cluster
// of the same name.
//
//   AnnounceClusterId(env, name);   // Before the node sends anything.
//   ClusterIdentity identity(env, name, system, replicas, tasks);
//   identity.Follow();              // Whenever records change.
//
// The id is the record kClusterRecord. The node cannot simply read it from its state: the record
// may still be in the log at a start, and a node that replays the log of a recovered cluster passes
// through an earlier id. So the node adopts the id only once it has caught up, and keeps it in a
// file. The file also holds the cluster's name, because a recovery gives the survivors a new name
// together with a new id, and they must then learn that id from each other.
#ifndef QUADRAFT_NODE_CLUSTER_CLUSTER_IDENTITY_H_
#define QUADRAFT_NODE_CLUSTER_CLUSTER_IDENTITY_H_

#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

// Gives the network the id to which the folder is bound under that name, if there is one.
void AnnounceClusterId(Env& env, std::string_view name);

class ClusterIdentity {
 public:
  // The references outlive this object, and `tasks` are destroyed before it.
  ClusterIdentity(Env& env, std::string name, const store::GraphState& system,
                  const replica::ReplicaHost& replicas, TaskScope& tasks);
  ClusterIdentity(const ClusterIdentity&) = delete;
  ClusterIdentity& operator=(const ClusterIdentity&) = delete;

  // Adopts the id in the system state as soon as this node has caught up.
  void Follow();
  // Returns an empty string while the id is unknown.
  const std::string& id() const { return id_; }

 private:
  const std::string* NewerId() const;
  Task<void> Adopt();

  Env& env_;
  const std::string name_;
  const store::GraphState& system_;
  const replica::ReplicaHost& replicas_;
  TaskScope& tasks_;
  std::string id_;
  bool adopting_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_CLUSTER_IDENTITY_H_
