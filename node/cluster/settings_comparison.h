// Compares the settings that must be the same on all nodes. If they differ, the same query has
// different answers on different nodes.
//
//   SettingsComparison comparison(env, id, group, replicas, rpc, tasks,
//                                 {{"union-default-graph", "1"}, {"query-timeout", "60"}});
//   comparison.Compare();  // Asks every member. Members that start later ask this node.
//   comparison.Json();     // [{"node": 2, "settings": ["union-default-graph"]}]
//
// Nodes exchange the names and only a fingerprint of each value, because allow lists name internal
// addresses. Both nodes log a difference when it is found. Nothing is refused, since a rolling
// change of a setting causes differences for a while.
//
// In a large cluster a node asks only the voters, which therefore know of every difference.
#ifndef QUADRAFT_NODE_CLUSTER_SETTINGS_COMPARISON_H_
#define QUADRAFT_NODE_CLUSTER_SETTINGS_COMPARISON_H_

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"

namespace quadraft::node {

class SettingsComparison {
 public:
  // The values are keyed by the names of the flags of `quadraft start`.
  using Values = std::map<std::string, std::string>;
  // A name may go on after this character. Its value is then compared only with nodes whose name
  // has the same end, and the end is not shown.
  static constexpr std::string_view kVariant = "@";
  // The timeout for asking one member, and the pause before those that did not answer are asked
  // again.
  static constexpr Duration kAskTimeout = seconds(2), kAskPause = seconds(5);

  SettingsComparison(Env& env, NodeId self, GroupId group, const replica::ReplicaHost& replicas,
                     RpcEndpoint& rpc, TaskScope& tasks, const Values& own);
  void Compare() { tasks_.Spawn(AskMembers()); }
  // Replaces this node's values. The other nodes learn them at the next Compare.
  void SetOwn(const Values& own);
  std::string Json() const;
  size_t MembersThatDiffer() const;

 private:
  using Fingerprints = std::map<std::string, uint64_t>;
  static std::string Encode(const Fingerprints& fingerprints);
  static bool Decode(std::string_view bytes, Fingerprints* fingerprints);
  bool IsCompared(NodeId node) const;
  raft::NodeSet MembersToAsk() const;
  Task<void> AskMembers();
  void OnSettings(NodeId from, std::string_view bytes);

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  const replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  Fingerprints own_;
  // The settings that differ, according to each node's last message. Nodes without a difference
  // have no entry.
  std::map<NodeId, std::vector<std::string>> different_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_SETTINGS_COMPARISON_H_
