// Settings that must be the same on all nodes: where they differ the same query has different
// answers here and there.
//
//   Settings settings(env, id, group, replicas, rpc, tasks, {{"union-default-graph", "1"},
//   {"query-timeout", "60"}}); settings.Compare();              // With every member, now that this
//   node starts; those that start later ask this one. settings.Json();                 // [{"node":
//   2, "settings": ["union-default-graph"]}]
//
// Nodes tell each other the names and a fingerprint of each value (allow lists name internal
// addresses). A difference is logged on both when it is found; nothing is refused, since a rolling
// change of a setting makes differences for a while.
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
  using Values =
      std::map<std::string, std::string>;  // By the names of the flags of `quadraft start`.
  static constexpr Duration
      kAskTimeout = seconds(2),
      kAskPause = seconds(5);  // Of one member; until those that did not answer are asked again.

  SettingsComparison(Env& env, NodeId self, GroupId group, const replica::ReplicaHost& replicas,
                     RpcEndpoint& rpc, TaskScope& tasks, const Values& own);
  void Compare() { tasks_.Spawn(AskMembers()); }
  void SetOwn(const Values& own);  // Compare tells the others.
  std::string Json() const;
  size_t MembersThatDiffer() const;

 private:
  using Fingerprints = std::map<std::string, uint64_t>;
  static std::string Encode(const Fingerprints& fingerprints);
  static bool Decode(std::string_view bytes, Fingerprints* fingerprints);
  Task<void> AskMembers();
  void OnSettings(NodeId from, std::string_view bytes);

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  const replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  Fingerprints own_;
  std::map<NodeId, std::vector<std::string>>
      different_;  // As each node said last; those without a difference are not in it.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_SETTINGS_COMPARISON_H_
