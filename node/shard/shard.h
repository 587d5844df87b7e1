// One shard of the dataset as this node sees it: its Raft group, the state that the group's entries
// produce, and what its leader keeps in memory about running updates. All code that reads or
// changes a shard goes through this object, and nothing else says which group or state is meant.
//
// In an elastic cluster the node's replica comes and goes while this object stays. So a coroutine
// checks is_local(), or leads(), again after each wait before it uses the state.
//
// The object stands for one group, whose buckets never change. A split or a merge first freezes it,
// and then retires it in favour of new groups. A retired object stays valid for minutes
// (Shards::kRetiredKeptFor). Code that may refer to it for longer holds a Pin.
//
//   QR_CO_RETURN_IF_ERROR(co_await shard.WaitUntilReady(deadline));
//   auto view = shard.state().LatestView();
//
// Use it on the event loop only. The node owns it, and destroys it after everything that uses it.
#ifndef QUADRAFT_NODE_SHARD_SHARD_H_
#define QUADRAFT_NODE_SHARD_SHARD_H_

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/placement/directory.h"
#include "core/replica/replica_host.h"
#include "core/shard/bucket.h"
#include "node/base/rpc.h"
#include "node/base/signal.h"
#include "node/shard/bucket_load.h"
#include "node/shard/evaluation_turn.h"
#include "node/shard/latches.h"
#include "node/shard/leader_hint.h"
#include "node/shard/sessions.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

class Shard {
 public:
  // The poll interval while no leader is known, or while a new leader is not ready.
  static constexpr Duration kLeaderPollInterval = milliseconds(20);

  // The shard has no local replica until Attach.
  Shard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas, RpcEndpoint& rpc,
        const SessionOptions& sessions);
  Shard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas,
        store::GraphState& state, RpcEndpoint& rpc, const SessionOptions& sessions);
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  GroupId group() const { return group_; }
  BucketRange buckets() const { return buckets_; }
  void SetBuckets(BucketRange buckets) { buckets_ = buckets; }
  Env& env() const { return env_; }

  // The replica host must have the group from Attach to Detach.
  void Attach(store::GraphState& state);
  void Detach();
  bool is_local() const { return state_ != nullptr; }
  // Returns false for a remote shard, and for the system shard of an elastic cluster.
  bool holds_data() const { return is_local() && !state_->growth(); }
  // Returns true if the local replica is a full member that is not about to leave, so that it will
  // get every entry soon. A replica of an elastic cluster may still await its first state.
  bool is_current() const {
    if (!holds_data() || retired()) return false;
    return (settled_ || leads()) && state_->applied_index() >= filled_at_;
  }
  // Returns true if this node has a replica that stays, or is about to open one.
  bool belongs_here() const { return settled_; }
  // Returns true if this node's own readers use the local replica.
  bool serves_own_reads() const { return is_current() && (!gathers_unless_leading_ || leads()); }
  // For tests: the shard counts as remote for this node's readers while another node leads it.
  void GatherUnlessLeading() { gathers_unless_leading_ = true; }

  // Takes the shard's row of the directory.
  void SetPlacement(const placement::ShardRow& row);
  // Returns the other nodes that may have a replica.
  std::vector<NodeId> Holders() const;

  // Returns true if a split or a merge has stopped the shard, for now or for good. Its leader then
  // takes no write, and says nothing about timestamps or transactions.
  bool is_frozen() const { return retired() || (is_local() && state_->frozen().has_value()); }
  // Says that the directory no longer has this group. The replica stays until Detach.
  void Retire();
  bool retired() const { return retired_at_.has_value(); }
  bool IsRetiredFor(Duration time) const {
    return retired_at_ && env_.clock().Now() - *retired_at_ >= time;
  }
  // This object and its ShardLeader are not freed while a copy of the result exists.
  std::shared_ptr<const void> Pin() const { return pins_; }
  bool pinned() const { return pins_.use_count() > 1; }
  // `observer` is called when a request that has failed may now succeed: the shard has thawed, has
  // a new leader, or has got a local replica. It may only take note.
  void OnReroute(std::function<void()> observer);

  // The shard must be local.
  store::GraphState& state() {
    QR_CHECK(is_local()) << "group " << group_ << " is not on this node";
    return *state_;
  }
  const store::GraphState& state() const { return const_cast<Shard*>(this)->state(); }

  // `observer` is called whenever the local replica has applied entries or installed a snapshot. It
  // may only take note.
  void OnChange(std::function<void()> observer) { observers_.push_back(std::move(observer)); }
  // As GraphState::OnCommit, for this and every later local replica.
  using CommitObserver = std::function<void(const txn::TransactionHead&, Timestamp)>;
  void OnCommit(CommitObserver observer) { on_commit_ = std::move(observer); }

  bool is_witness() const { return is_local() && replicas_.raft(group_).IsWitness(); }
  // Without a current replica this is a hint. Call DoubtLeader if there is none, or if a request
  // to that node has failed.
  std::optional<NodeId> leader() const {
    if (retired()) return std::nullopt;
    return settled_ && is_local() ? replicas_.leader(group_) : leads() ? self_ : hint_.leader();
  }
  bool leads() const { return is_local() && replicas_.leader(group_) == self_; }
  RaftTerm term() const { return is_local() ? replicas_.raft(group_).term() : RaftTerm{}; }
  void DoubtLeader() const {
    if (leader_is_hint()) hint_.Doubt();
  }
  // Returns true if the local replica follows a leader, or if the hinted one has just answered.
  bool HasLiveLeader(Duration within) const {
    return leader_is_hint() ? !retired() && hint_.HasAnsweredWithin(within) : leader().has_value();
  }
  // Returns true if the local replica knows that its log is committed up to `index`.
  bool HasCommitted(LogIndex index) const {
    return is_local() && replicas_.raft(group_).commit() >= index;
  }
  // As LeaderHint::Assume.
  void AssumeLeader(NodeId leader) { hint_.Assume(leader); }
  // As LeaderHint::Trust.
  void TrustLeader(NodeId node) const { hint_.Trust(node); }
  bool leader_is_hint() const { return !(settled_ && is_local()) && !leads(); }
  // As LeaderHint::Confirm. It also returns true once leader() is no longer a hint.
  Task<bool> ConfirmLeader();
  // The same, but it gives up soon after `deadline`.
  Task<bool> ConfirmLeader(MonotonicTime deadline);

  // The local replica has applied every write up to this timestamp, and the prepare of every
  // transaction that may still commit at or below it. It serves such reads without its leader.
  Timestamp closed() const { return closed_; }
  void NoteClosed(Timestamp at) { closed_ = at > closed_ ? at : closed_; }
  // The same holds for the quads up to this timestamp, which a quiet mark may have shown. Sessions
  // and keyed tables may lag, because their entries need no grant.
  Timestamp quads_closed() const { return std::max(closed_, quads_closed_); }
  void NoteQuadsClosed(Timestamp at) { quads_closed_ = std::max(at, quads_closed_); }
  // As ReplicaHost::ExpectReaders.
  void ExpectReaders() { replicas_.ExpectReaders(group_); }

  // These count the views that this node has taken of the shard, and the entries it has proposed.
  void CountRead() { ++reads_; }
  uint64_t reads() const { return reads_; }
  uint64_t writes() const { return writes_; }
  // Counts a read or a write of a subject in `bucket` that the local replica serves. Only an
  // elastic cluster keeps these counts.
  void CountAccess(uint32_t bucket) {
    if (placed_ && buckets_.Contains(bucket)) bucket_load_.Count(bucket);
  }
  bool counts_accesses() const { return placed_; }
  BucketLoad& bucket_load() { return bucket_load_; }
  const BucketLoad& bucket_load() const { return bucket_load_; }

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
  // These three concern the system shard. CheckIsMember returns an UnavailableHere if this node was
  // decommissioned or removed.
  void SetLeft(bool left) { has_left_ = left; }
  bool has_left() const { return has_left_; }
  Status CheckIsMember() const;
  // The coroutine form of ReadBarrier. It also says if it fails because this node is no member.
  Task<Status> Freshen(MonotonicTime deadline);
  // A request on other shards calls this on the system shard before it is authorized. With a login
  // it is Freshen. Without one, only the setting `auth` matters, and the state may be behind by
  // kOpenAccessLease or by `staleness`, so that a cluster without logins needs no barrier for each
  // request. In return, the change to `auth required` is acknowledged only after that lease.
  Task<Status> FreshenAccounts(bool has_login, MonotonicTime deadline, Duration staleness = {});
  static constexpr Duration kOpenAccessLease = seconds(2);
  bool HasOpenAccessLease() const {
    return is_local() && replicas_.IsFresh(group_, kOpenAccessLease);
  }
  // Call this before the node handles an update of `bytes`. If that may hold up the event loop, the
  // other nodes learn that they should not take this node's silence for its death.
  void ExpectUpdateOf(size_t bytes);

  // Proposes at once. `applied` gets the entry's result, or an error as
  // replica::ReplicaHost::Propose describes it. Without a replica that error is Unavailable.
  void Propose(std::string payload, replica::ProposalCallback applied,
               replica::Place place = replica::Place::kAsProposed);
  // While this is on, Propose answers Unavailable and does nothing.
  void RefuseProposals(bool on) { refuses_proposals_ = on; }
  // Returns the wire version whose formats the cluster writes.
  uint32_t formats() const { return replicas_.formats(); }
  uint32_t wire_version() const { return replicas_.wire_version(); }
  bool refuses_proposals() const { return refuses_proposals_; }
  // Returns kWhenReady for a large proposal, which smaller ones may then pass on its way into the
  // log. Its proposer must keep them away from what it has read and what it writes.
  replica::Place PlaceFor(size_t payload_bytes) const {
    return MayBePassed(payload_bytes) ? replica::Place::kWhenReady : replica::Place::kAsProposed;
  }
  bool IsLong(size_t payload_bytes) const { return replicas_.IsLong(payload_bytes); }
  bool MayBePassed(size_t payload_bytes) const {
    return IsLong(payload_bytes) && AllSpeak(replica::kWireVersionPlaces);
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
  // The shard must be local.
  Sessions& sessions() { return *sessions_; }
  // In a cluster with several shards, this is notified whenever the state or the leader's work has
  // advanced.
  Signal& changed() { return changed_; }

 private:
  void NoteChange();
  void NoteReroute();
  Status NoReplicaError() const;

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  const SessionOptions session_options_;
  // These two are null without a local replica.
  store::GraphState* state_ = nullptr;
  std::unique_ptr<Sessions> sessions_;
  // The directory has this node as a voter that no move takes away, or the cluster has none.
  bool settled_ = true;
  // The shard has a row in the directory of an elastic cluster, or had one.
  bool placed_ = false;
  // A replica that has applied less does not have the shard's first state yet.
  LogIndex filled_at_;
  bool gathers_unless_leading_ = false;
  bool refuses_proposals_ = false;
  bool has_left_ = false;
  BucketRange buckets_{0, kShardBucketCount};
  std::optional<MonotonicTime> retired_at_;
  const std::shared_ptr<const bool> pins_ = std::make_shared<const bool>(true);
  // What the state said at its last change.
  bool was_frozen_ = false;
  RaftTerm applied_term_;
  std::function<void()> on_reroute_;
  BucketLoad bucket_load_;
  mutable LeaderHint hint_;
  std::vector<std::function<void()>> observers_;
  CommitObserver on_commit_;
  Timestamp closed_, quads_closed_;
  uint64_t reads_ = 0, writes_ = 0;
  Latches latches_;
  EvaluationLine evaluating_;
  Signal changed_;
  uint64_t record_changes_ = 0;
  size_t record_changes_open_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SHARD_H_
