// Asks the members of the cluster which layout their stores have (store/kv/layout.h), for
// `quadraft upgrade status`.
//
//   MemberLayouts layouts(env, self, storage, conversion, replicas, rpc);
//   for (const auto& [node, layout] : co_await layouts.Ask()) ...
//
// The question says whether the upgrade is finalized. So each member that has answered after the
// finalization converts at its next start, even if it has not applied that entry yet.
#ifndef QUADRAFT_NODE_CLUSTER_MEMBER_LAYOUTS_H_
#define QUADRAFT_NODE_CLUSTER_MEMBER_LAYOUTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/shard/storage.h"
#include "node/shard/storage_conversion.h"

namespace quadraft::node {

struct MemberLayout {
  // The numbers are sent between nodes. A witness has kNone, because it stores no quads.
  enum class Kind : uint8_t { kUnknown = 0, kNone = 1, kBucketed = 2, kDense = 3 };

  // It is kUnknown if the member does not answer.
  Kind kind = Kind::kUnknown;
  // The member tries to convert its store at the first start after the finalization.
  bool converts = false;
  // See StorageConversion::obstacle.
  std::string obstacle;
  // The wire version of the member's program. It is zero if the member does not answer, or if its
  // program is too old to know the question.
  uint64_t speaks = 0;
};

class MemberLayouts {
 public:
  using Answers = std::map<NodeId, MemberLayout>;
  static constexpr Duration kAskTimeout = seconds(1);

  // The references outlive this object.
  MemberLayouts(Env& env, NodeId self, Storage& storage, const StorageConversion& conversion,
                const replica::ReplicaHost& replicas, RpcEndpoint& rpc);
  MemberLayouts(const MemberLayouts&) = delete;
  MemberLayouts& operator=(const MemberLayouts&) = delete;

  // Returns the layout of this node and of every other member, after kAskTimeout at the latest.
  Task<Answers> Ask();
  // Notes in the node's folder that the upgrade is finalized, so that its next start converts it.
  void NoteFinalized();

 private:
  MemberLayout Own() const;

  Env& env_;
  const NodeId self_;
  Storage& storage_;
  const StorageConversion& conversion_;
  const replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_MEMBER_LAYOUTS_H_
