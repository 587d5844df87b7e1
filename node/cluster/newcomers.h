// Asks a node whether it may become a member, before the leader adds it or gives a member its
// address. A mistyped address or a reused folder would otherwise overwrite another cluster's data.
//
//   Newcomers newcomers(env, self, replicas, identity, rpc, tasks);
//   QR_CO_RETURN_IF_ERROR(co_await newcomers.Check(request));
//
// A node that does not answer passes, because an operator may start it later. If it then turns out
// to belong to another cluster, the two refuse each other's connections (cluster_identity.h).
#ifndef QUADRAFT_NODE_CLUSTER_NEWCOMERS_H_
#define QUADRAFT_NODE_CLUSTER_NEWCOMERS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/cluster/cluster_identity.h"
#include "node/cluster/members.h"

namespace quadraft::node {

// Answers the question for a node that waits to be added and has no storage yet. `speaks` is its
// wire version.
void AnswerAsNewcomer(RpcEndpoint& rpc, uint32_t speaks);

class Newcomers {
 public:
  // A connection that has failed before is tried again within 1.5 s.
  static constexpr Duration kAskTimeout = seconds(2);

  // `speaks` is this node's wire version. The references outlive this object, and `tasks` are
  // destroyed before it.
  Newcomers(Env& env, NodeId self, uint32_t speaks, const replica::ReplicaHost& replicas,
            const ClusterIdentity& identity, RpcEndpoint& rpc, TaskScope& tasks);
  Newcomers(const Newcomers&) = delete;
  Newcomers& operator=(const Newcomers&) = delete;

  // Asks all nodes that the request adds or moves, at the same time. FailedPrecondition names the
  // first one that must not be used, and the reason. `request` outlives the call.
  Task<Status> Check(const MembersRequest& request);

 private:
  Status Judge(std::string_view question) const;
  std::string Question(bool added) const;
  Task<StatusOr<std::string>> Call(NodeId node, RpcMethod method, std::string request);
  Task<Status> Ask(NodeId node, std::string address, bool added);
  Task<Status> AskOlderProgram(NodeId node);

  Env& env_;
  const NodeId self_;
  const uint32_t speaks_;
  const replica::ReplicaHost& replicas_;
  const ClusterIdentity& identity_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_NEWCOMERS_H_
