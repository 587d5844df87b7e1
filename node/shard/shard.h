// One shard of the dataset as this node holds it: its Raft group, the state that the group's
// entries produce, and what its leader keeps in memory about running updates. All code that reads
// or changes a shard goes through this object, and nothing else says which group or state is meant.
//
//   QR_CO_RETURN_IF_ERROR(co_await shard.WaitUntilReady(deadline));
//   auto view = shard.state().LatestView();
//
// Use it on the event loop only. The node owns it, and destroys it after everything that uses it.
#ifndef QUADRAFT_NODE_SHARD_SHARD_H_
#define QUADRAFT_NODE_SHARD_SHARD_H_

#include <optional>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/base/signal.h"
#include "node/shard/evaluation_turn.h"
#include "node/shard/latches.h"
#include "node/shard/sessions.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

class Shard {
 public:
  // The poll interval while no leader is known, or while a new leader is not ready.
  static constexpr Duration kLeaderPollInterval = milliseconds(20);

  Shard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas,
        store::GraphState& state, RpcEndpoint& rpc, const SessionOptions& sessions);
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  GroupId group() const { return group_; }
  store::GraphState& state() { return state_; }
  const store::GraphState& state() const { return state_; }
  bool is_witness() const { return replicas_.raft(group_).IsWitness(); }

  std::optional<NodeId> leader() const { return replicas_.leader(group_); }
  bool leads() const { return leader() == self_; }
  RaftTerm term() const { return replicas_.raft(group_).term(); }
  // Returns true if every member's program knows that version of the messages between nodes
  // (core/replica/options.h).
  bool AllSpeak(uint32_t wire_version) const { return replicas_.AllSpeak(group_, wire_version); }

  // Returns OK once this node leads and has applied an entry of its own term, so that the state has
  // all earlier entries. Returns Unavailable if the node does not lead, or was not ready in time.
  Task<Status> WaitUntilReady(MonotonicTime deadline);
  // Returns an index that this node has applied and that covers everything committed before the
  // call. Returns Unavailable if the node cannot find that out.
  Task<StatusOr<LogIndex>> FreshIndex();
  // ReadBarrier calls `done` with OK once this node's state holds everything that was committed
  // before the call. ReadStale does so once the state is at most `bound` behind.
  void ReadBarrier(replica::ReadCallback done, MonotonicTime deadline);
  void ReadStale(Duration bound, replica::ReadCallback done, MonotonicTime deadline);
  // The coroutine form of ReadBarrier.
  Task<Status> Freshen(MonotonicTime deadline);
  // Call this before the node handles an update of `bytes`. If that may hold up the event loop, the
  // other nodes learn that they should not take this node's silence for its death.
  void ExpectUpdateOf(size_t bytes);

  // Proposes at once. `applied` gets the entry's result, or an error as
  // replica::ReplicaHost::Propose describes it.
  void Propose(std::string payload, replica::ProposalCallback applied,
               replica::Place place = replica::Place::kAsProposed);
  // Returns kWhenReady for a large proposal, which smaller ones may then pass on its way into the
  // log. Its proposer must keep them away from what it has read and what it writes.
  replica::Place PlaceFor(size_t payload_bytes) const {
    return MayBePassed(payload_bytes) ? replica::Place::kWhenReady : replica::Place::kAsProposed;
  }
  bool MayBePassed(size_t payload_bytes) const {
    return replicas_.IsLong(payload_bytes) && AllSpeak(replica::kWireVersionPlaces);
  }

  // Marks a running change of the cluster metadata (node/cluster/cluster_metadata.h), which says
  // who may write. On the leader, a check of rights still holds at the update's place in the log if
  // no change was running at the time of the check and none has begun since.
  class RecordChange {
   public:
    explicit RecordChange(Shard& shard) : shard_(shard) {
      ++shard_.record_changes_, ++shard_.record_changes_open_;
    }
    RecordChange(const RecordChange&) = delete;
    ~RecordChange() { --shard_.record_changes_open_; }

   private:
    Shard& shard_;
  };
  uint64_t record_changes() const { return record_changes_; }
  // Waits until no change of the cluster metadata is running. Returns Unavailable if one still is
  // at the deadline.
  Task<Status> WaitForRecords(MonotonicTime deadline);

  // The leader uses these two. The latches hold the proposals that are not in every snapshot yet,
  // and the line decides which update is evaluated next.
  Latches& latches() { return latches_; }
  EvaluationLine& evaluating() { return evaluating_; }
  const EvaluationLine& evaluating() const { return evaluating_; }
  Sessions& sessions() { return sessions_; }
  // In a cluster with several shards, this is notified whenever the state or the leader's work has
  // advanced.
  Signal& changed() { return changed_; }

 private:
  Env& env_;
  const NodeId self_;
  const GroupId group_;
  replica::ReplicaHost& replicas_;
  store::GraphState& state_;
  Latches latches_;
  EvaluationLine evaluating_;
  Sessions sessions_;
  Signal changed_;
  uint64_t record_changes_ = 0;
  size_t record_changes_open_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SHARD_H_
