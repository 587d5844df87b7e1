// Decides which formats and messages the cluster may use. After an upgrade, the cluster keeps to
// those that the previous program knows, so that it can be rolled back. That ends when an operator
// runs `quadraft upgrade finalize`, which writes the decision to the log.
//
// A new cluster has no older program to go back to, so its leader finalizes it. A cluster counts as
// new while it has no data. For its first leader it stays new, unless a member turns out to run an
// older program.
#ifndef QUADRAFT_NODE_CLUSTER_UPGRADE_H_
#define QUADRAFT_NODE_CLUSTER_UPGRADE_H_

#include <cstdint>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/member_layouts.h"
#include "node/shard/shards.h"

namespace quadraft::node {

class Upgrade {
 public:
  // `before` gives the formats to use while the cluster metadata names none. It is one of the
  // replica::kWireVersion constants.
  Upgrade(Env& env, NodeId self, Shards& shards, replica::ReplicaHost& replicas,
          ClusterMetadata& records, uint32_t before);

  // Must be called before Follow and Report. `layouts` outlives this object.
  void Use(MemberLayouts& layouts) { layouts_ = &layouts; }

  // Returns the formats that the state of the system shard names, or `before` if it names none.
  static uint32_t FormatsIn(const store::GraphState& system, uint32_t before);

  // Makes the groups use the formats that the state names. Call it whenever they may have changed.
  void Follow();
  // Finalizes a new cluster. The task ends once the cluster metadata names the formats.
  Task<void> FinalizeIfNew();
  // Returns true for the moment in which a new cluster has a leader but is not finalized yet.
  bool IsAboutToFinalize() const { return founding_ && !Said() && IsEmpty(); }

  // Returns JSON of this form:
  //
  //   {"program": "0.3.0", "commit": "...", "formats": 12, "newest": 16, "finalized": false,
  //    "members": [{"node": 1, "speaks": 16}]}
  std::string Json() const { return JsonWith({}); }
  // Asks the members for their layouts, and returns the same JSON with "layout", "needs_restart"
  // and "obstacle" for each member that has answered.
  Task<std::string> Report() const;
  // Returns FailedPrecondition if a member runs an older program or does not answer.
  Task<Status> Finalize(MonotonicTime deadline);
  // Makes the checks of Finalize, and changes nothing.
  Task<Status> CheckFinalize();

 private:
  bool Said() const { return shard_.state().records().Find(kFormatsRecord) != nullptr; }
  std::string JsonWith(const MemberLayouts::Answers& layouts) const;
  bool IsEmpty() const;
  bool LeadsSinceFirstEntry() const;
  bool HasOlderMember() const;

  Env& env_;
  const NodeId self_;
  const Shards& shards_;
  Shard& shard_;
  replica::ReplicaHost& replicas_;
  ClusterMetadata& records_;
  const uint32_t before_;
  MemberLayouts* layouts_ = nullptr;
  // The folder needs no further guard (node/shard/format_guard.h) up to these formats.
  uint32_t guarded_ = kFormatsWithDenseLayout;
  bool has_warned_ = false;
  bool founding_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_UPGRADE_H_
