// Keeps nodes apart that disagree on the number of shards. A node with the wrong number would take
// the system shard for the whole dataset, and as a leader write quads where no look-up finds them.
//
//   ShardAgreement agreement(env, self, founders, storage, replicas, rpc, tasks, stop);
//   replica_options.admits_peer = [&](NodeId peer, uint64_t disk, uint32_t shards) {
//     return agreement.Admits(peer, disk, shards);
//   };
//
// Every batch of Raft messages carries its sender's number, and is dropped unless the receiver has
// the same. So a node with the wrong number gets no vote, no entry and no confirmation of a read,
// and never becomes ready. Older programs do not send the number; they are asked for it first.
//
// Of two nodes that disagree, the one that is provably wrong stops:
//   1. A node that has applied the committed map of the shards (core/meta) never stops.
//   2. Any other node stops when a peer with the committed map has another number.
//   3. A node with an empty log stops when the cluster that adds it has another number, or a
//      majority of the founders has.
// In all other cases both nodes log the disagreement and go on without each other.
//
// In an elastic cluster the number is the founding number (node/shard/folder_layout.h). It matters
// only until a node has the directory, which names the shards. From then on the node ignores older
// programs, which would serve the system group as if it had the quads.
#ifndef QUADRAFT_NODE_CLUSTER_SHARD_AGREEMENT_H_
#define QUADRAFT_NODE_CLUSTER_SHARD_AGREEMENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/shard/storage.h"

namespace quadraft::node {

struct ShardCount {
  uint32_t shards = 0;
  // The node has applied the cluster's map, which has this many shards.
  bool committed = false;
  // The cluster is elastic, or is being founded as such.
  bool elastic = false;
  // A node that joins may use the dense layout, because the cluster needs no older program.
  bool dense = false;
};

// Asks a node, of any released version, how many shards it has. An error means that it did not
// answer or does not know yet.
Task<StatusOr<ShardCount>> AskShardCount(RpcEndpoint& rpc, NodeId peer);

// These tell whether only a cluster with several shards can have produced an entry or a state.
bool IsOfSeveralShards(const raft::Entry& entry);
bool IsOfSeveralShards(const store::GraphState& state);
// Returns the error for a folder with one shard in which such an entry or state was found.
Status FolderLacksShards(NodeId node);

// Waits until the log has the map of the shards, and proposes it while this node leads. Returns
// FailedPrecondition if the map differs from the shards of `storage`.
Task<Status> FoundShardMap(Env& env, replica::ReplicaHost& replicas, Storage& storage);

class ShardAgreement {
 public:
  static constexpr Duration kAskTimeout = milliseconds(500);
  // The pause after a peer did not answer.
  static constexpr Duration kRetryDelay = milliseconds(100);
  // The pause between requests to a peer that disagrees.
  static constexpr Duration kAskAgainDelay = seconds(1);

  using Stop = std::function<void(const Status&)>;
  // `founders` is empty for a node that joins. The references outlive this object, and `tasks` are
  // destroyed before it. `stop` never runs inside Admits.
  ShardAgreement(Env& env, NodeId self, std::vector<NodeId> founders, const Storage& storage,
                 const replica::ReplicaHost& replicas, RpcEndpoint& rpc, TaskScope& tasks,
                 Stop stop);
  ShardAgreement(const ShardAgreement&) = delete;
  ShardAgreement& operator=(const ShardAgreement&) = delete;

  // Returns FailedPrecondition when the folder has one shard and holds a part of a cluster with
  // several. Older programs wrote such folders when a node was started without --shards.
  Status CheckFolder(const store::GraphState& first) const;

  // Returns whether a batch from `peer` may be processed. `shards` is zero in the batches of older
  // programs; their answer is remembered for as long as they stay on the same `disk`.
  bool Admits(NodeId peer, uint64_t disk, uint32_t shards);

 private:
  struct Peer {
    uint64_t disk = 0;
    // This is zero until the peer has answered.
    uint32_t shards = 0;
    MonotonicTime ask_from;
  };

  bool HasDirectory() const;
  bool AllowsDense() const;
  ShardCount Own() const;
  Task<void> Ask(NodeId peer, uint64_t disk);
  bool IsWrong(const ShardCount& other) const;
  bool HoldsNothing() const;
  Status Refusal(NodeId peer, uint32_t shards) const;

  Env& env_;
  const NodeId self_;
  const std::vector<NodeId> founders_;
  const Storage& storage_;
  const replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  const Stop stop_;
  // The network bounds the number of peers.
  std::map<NodeId, Peer> peers_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_SHARD_AGREEMENT_H_
