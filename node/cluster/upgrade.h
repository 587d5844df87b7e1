// Which formats and messages the cluster may use. After an upgrade it goes on with those that the program before it knows, so that this one
// can come back, until an operator says that it stays: `quadraft upgrade finalize` writes that into the log.
//
// A new cluster has no older program to go back to, so its leader finalizes it. A cluster counts as new while it has no
// data. For its first leader it stays new, unless a member turns out to run an older program.
#ifndef QUADRAFT_NODE_CLUSTER_UPGRADE_H_
#define QUADRAFT_NODE_CLUSTER_UPGRADE_H_

#include <cstdint>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class Upgrade {
 public:
  // `before`: the formats that are used while nobody has said anything (replica::kWireVersion...).
  Upgrade(Env& env, NodeId self, Shard& system, replica::ReplicaHost& replicas,
          ClusterMetadata& records, uint32_t before);

  // Has the groups use what the state says. Called whenever it may have changed.
  void Follow();
  // Ends once the formats are said.
  Task<void> FinalizeIfNew();

  // {"program": "0.3.0", "commit": "...", "formats": 12, "newest": 14, "finalized": false, "members": [{"node": 1, "speaks": 14}]}
  std::string Json() const;
  // FailedPrecondition: a member runs an older program.
  Task<Status> Finalize(MonotonicTime deadline);

 private:
  bool Said() const { return shard_.state().records().Find(kFormatsRecord) != nullptr; }
  bool IsEmpty() const;
  bool LeadsSinceFirstEntry() const;
  bool HasOlderMember() const;

  Env& env_;
  const NodeId self_;
  Shard& shard_;
  replica::ReplicaHost& replicas_;
  ClusterMetadata& records_;
  const uint32_t before_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_UPGRADE_H_
