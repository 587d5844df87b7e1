// Keeps a node's replicas in step with the directory of an elastic cluster
// (core/placement/directory.h). It creates a replica when a shard's row needs one on this node, and
// deletes it when the row no longer does. No message of a Raft group ever creates a replica.
//
//   LocalReplicas local(parts);
//   QR_RETURN_IF_ERROR(local.Start());   // Before the replica host starts.
//
// Creating a replica is always safe, so any copy of the directory may cause it. Deleting one is
// safe only if no later row has needed it again. After a restart the node's copy may be older than
// one that it has acted on, so it deletes nothing until it has passed a read barrier.
//
// When the directory has the decision of a cut, this derives the targets' states from the frozen
// sources, and then deletes the sources (docs/adr/0025-cuts.md). A retired group never returns, so
// that needs no barrier. The node's copy of the directory is made durable first.
//
// The targets of a change of the partitioner are founded empty, and are deleted like sources if the
// change is cancelled (docs/adr/0050-repartitioning.md).
//
// In a classic cluster this only waits for the entry that makes the cluster elastic.
#ifndef QUADRAFT_NODE_PLACEMENT_LOCAL_REPLICAS_H_
#define QUADRAFT_NODE_PLACEMENT_LOCAL_REPLICAS_H_

#include <functional>
#include <memory>
#include <set>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/placement/directory.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {

class LocalReplicas {
 public:
  // The timeout of one read barrier, and the pause after one that has failed.
  static constexpr Duration kBarrierTimeout = seconds(2), kBarrierPause = milliseconds(200);

  struct Parts {
    Env& env;
    NodeId self;
    TaskScope& tasks;
    Storage& storage;
    replica::ReplicaHost& replicas;
    Shards& shards;
    Shards::MakeShard make_shard;
    // Is called whenever `shards` has taken a new directory. It may only take note.
    std::function<void()> followed;
    // Is called when the node cannot go on.
    std::function<void(const Status&)> fatal;
  };

  explicit LocalReplicas(Parts parts) : parts_(std::move(parts)) {}

  // Opens the replicas that the stored directory names, and follows the directory from now on.
  Status Start();

 private:
  // Gives `shards` the directory that the system group has applied, if that has changed.
  Status Follow();
  void ReconcileSoon();
  Status Reconcile();
  // Returns ResourceExhausted if the disk is full. It can then be called again.
  Status DeriveTargets();
  Status Derive(const placement::Origin& origin);
  // Returns true if this node is to found the group of a recovered shard, and lacks its state.
  bool AwaitsRecovery(const placement::ShardRow& row) const;
  // Does this node's part of the shard's recovery, if one is under way (shard_recovery.h).
  Status Recover(const placement::ShardRow& row);
  Status DeleteRetired();
  // Returns true if the replica must not be opened before Fence has ended.
  bool NeedsFence(const placement::ShardRow& row, const store::GraphState& state) const;
  Task<void> Fence(GroupId group);
  Status Open(const placement::ShardRow& row, Shard& shard);
  bool MayDelete(const placement::ShardRow& row) const;
  Task<void> Delete(GroupId group, LogIndex removed_at);
  Task<void> PassBarrier();

  const Parts parts_;
  txn::RecordSummary seen_;
  bool reconcile_posted_ = false;
  bool barrier_begun_ = false, barrier_passed_ = false;
  // The groups whose replicas are stopped and not deleted or fenced yet.
  std::set<GroupId> deleting_;
  // The groups that are fenced and not open yet.
  std::set<GroupId> fenced_;
  // The targets whose states are written and not durable yet.
  std::set<GroupId> derived_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_LOCAL_REPLICAS_H_
