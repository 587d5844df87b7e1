// All Raft groups of one node: owns their machines and drives them with the node's clock,
// network, log and state machines.
//
//   ReplicaHost host(env, NodeId{1}, log_store, options);
//   Status added = host.AddGroup(GroupId{1}, {NodeId{1}, NodeId{2}, NodeId{3}}, &machine);
//   host.Start();
//   host.Propose(GroupId{1}, payload, [](StatusOr<ProposalResult> result) { ... });
//   host.ReadBarrier(GroupId{1}, [](Status status) { ... read the state machine ... });
//
// Shape: every input marks its group; one turn of the loop then takes all outputs, writes them to
// the log, asks for ONE sync for all groups (while one is under way the next gathers: group
// commit), sends one batch per peer, and applies a bounded amount. Callbacks run at the end of a
// turn, never inside the call that they belong to, each exactly once.
//
// Owned by the node; env, log store and state machines must outlive it. Everything on the loop.
// Stop before destroying.
#ifndef QUADRAFT_CORE_REPLICA_REPLICA_HOST_H_
#define QUADRAFT_CORE_REPLICA_REPLICA_HOST_H_

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/disk_room.h"
#include "core/env/env.h"
#include "core/raft/raft.h"
#include "core/replica/admission.h"
#include "core/replica/codec.h"
#include "core/replica/log_store.h"
#include "core/replica/options.h"
#include "core/replica/replica.h"
#include "core/replica/rollback_watch.h"
#include "core/replica/state_machine.h"
#include "core/replica/throttle.h"

namespace quadraft::replica {

class ReplicaHost {
 public:
  ReplicaHost(Env& env, NodeId self, LogStore& log, Options options);
  ~ReplicaHost();
  ReplicaHost(const ReplicaHost&) = delete;
  ReplicaHost& operator=(const ReplicaHost&) = delete;

  // Takes the group up where the log store and the state machine left it. Before or after Start.
  // `voters` found the group; once its log has a configuration, that one counts. None: this node
  // waits to be added. With a new folder a founder waits until the others know it (admission.h).
  // DataLoss: the two contradict each other. FailedPrecondition: they are another node's. AlreadyExists; InvalidArgument (too many voters).
  Status AddGroup(GroupId group, std::vector<NodeId> voters, StateMachine* state_machine);
  // Like AddGroup, for a group that is founded on nodes that belong to the cluster already, so that
  // no founder waits for the others. All founders pass the same configuration, which counts until
  // the log or the state has one. InvalidArgument: it has no voters.
  //
  // A group that either call creates after Start holds its first election at once. Both return
  // Unavailable while a removal of the group is not yet durable.
  Status FoundGroup(GroupId group, raft::Configuration founding, StateMachine* machine);
  // Deletes this node's replica. `removed_at` is the index of a committed configuration that lacks
  // this node, and the caller must know that no later one has added the node again.
  //
  // On return the group is gone and its state machine is no longer used. Pending proposals and
  // reads are answered later, as by Stop. The log drops the group's entries and keeps a tombstone.
  // `done` runs once that is durable (not before Start); only then may the caller empty the state
  // machine. Unavailable: the host stopped, and the removal may or may not be durable.
  //
  // If the group is added again, it continues with its term and vote, and neither votes nor
  // campaigns until its commit index has reached `removed_at`. A group that was never added can be
  // removed too. The group's own state machine must not make this call.
  void RemoveGroup(GroupId group, LogIndex removed_at, absl::AnyInvocable<void(Status)> done);
  void Start();
  // Answers everything that is pending (proposals: DeadlineExceeded, they may yet happen; reads:
  // Unavailable) before it returns; nothing runs afterwards.
  void Stop();

  // Makes `payload` an entry of the group's log. Proposals get log indexes in the order of the
  // calls. `done` runs after the entry was applied HERE, with the state machine's result (or its
  // error). Other errors:
  //   Unavailable        not the leader (leader() has a hint), or surely lost: nothing was done.
  //   ResourceExhausted  over a bound of Options: nothing was done.
  //   DeadlineExceeded   leadership was lost, or the host stopped, meanwhile: it may yet commit.
  //   InvalidArgument    the payload is too large: nothing was done.
  //   NotFound           no such group.
  // Returns the index that the entry has if it commits; zero when it was refused, or waits: a long payload goes into the log in
  // pieces, and what is proposed behind it waits for its last one, unless `place` lets it pass.
  LogIndex Propose(GroupId group, std::string payload, ProposalCallback done, Place place = Place::kAsProposed);

  // Such a payload goes into the log in pieces, when all members know them.
  bool IsLong(size_t payload_bytes) const { return payload_bytes > 2 * options_.piece_bytes; }

  // `done` gets OK once everything that was committed anywhere before this call is applied here: a
  // read of the state machine is then linearizable. On any node; a follower asks the leader.
  // Unavailable: no quorum confirmed it within read_timeout; or it did, and what was committed is not applied here by `deadline`; or this
  // node is a witness, without data: the message names who has it.
  void ReadBarrier(GroupId group, ReadCallback done, MonotonicTime deadline = MonotonicTime::max());

  // For a read that may be up to `bound` behind: OK once everything that was committed anywhere more
  // than `bound` before this call is applied here. At once, and without a word to anybody, when this
  // node knows that: everything that was committed before the last question that was answered (on
  // any node, a learner too) is here, and its age is counted by this node's clock, less
  // raft::Options::clock_drift_ppm_max. Else as ReadBarrier, with its errors. Every half of the bound
  // the question is asked again in the background, so that who reads on never waits.
  void ReadStale(GroupId group, Duration bound, ReadCallback done, MonotonicTime deadline = MonotonicTime::max());

  // Tells the peers that this node is about to handle megabytes at once, which can keep its event
  // loop from sending heartbeats. For kLongTurnsTime they then replace it as a leader only after the
  // longest election timeout. The host does this itself for proposals that travel in pieces.
  void ExpectLongTurns();
  static constexpr Duration kLongTurnsTime = seconds(5);

  // ---- What an operator asks for. NotFound: no such group.
  // Hands leadership to `to`: OK means begun; status() shows how it goes, and no proposal is taken
  // meanwhile. Unavailable: this node does not lead, or does so already for another transfer.
  // InvalidArgument: not another voter. FailedPrecondition: it speaks an older version that knows
  // no transfer, or has said nothing yet.
  Status TransferLeadership(GroupId group, NodeId to);
  // Who would take over soonest if this node, which leads, handed over now: a full member that is there, near the end of the log before
  // all, then by priority. Nothing: there is nobody but those in `but`, or this node does not lead.
  std::optional<NodeId> Successor(GroupId group, const raft::NodeSet& but) const;
  // Changes who belongs to the group; `done` as of Propose, once the entry of the new configuration
  // is applied here. One change at a time: Unavailable while the one before is not committed.
  // FailedPrecondition: the change does not fit what there is, a new voter is no learner that has
  // caught up (promotion_lag_max), or a member speaks an older version. InvalidArgument: an address
  // is none, or another member's. A new voter's disk, as it was heard, becomes part of it.
  void ChangeMembership(GroupId group, raft::ConfigurationChange change, ProposalCallback done);
  // Makes the state durable and drops the log up to what is applied here; with keep_for_followers
  // no further than what they need, else whoever lags gets the state. NotFound: nothing to drop.
  // FailedPrecondition: a witness keeps its log for the others, within the bounds of Options.
  Status CompactNow(GroupId group, bool keep_for_followers);
  // Removes from the disk every entry of every group that is in the log now, together with the
  // segments that hold them. It works in slices, and waits until those entries are applied here.
  // A follower or an archive that lacks some is waited for during kCutGrace only. A witness waits
  // until the full members that its leader hears from hold them.
  //
  // `done` runs on the loop, later. Unavailable: a group kept its entries for `timeout`, or the host
  // stopped. ResourceExhausted: the disk is full, or too many calls wait. The call may be repeated.
  void CutLog(Duration timeout, absl::AnyInvocable<void(Status)> done);
  static constexpr Duration kCutGrace = seconds(2);

  // The bandwidth limit that all snapshot streams and backups of this node share.
  Throttle& throttle() { return shared_.throttle; }
  // If off, leadership moves by itself only to a node with a higher priority, and not to one that
  // merely leads fewer groups. It is on by default.
  void BalanceLeadersByCount(bool on) { balance_by_count_ = on; }
  // Replaces the node's priority for leadership in all groups. Its peers learn it from its next
  // messages.
  void SetPriority(uint32_t priority);
  uint32_t priority() const { return options_.raft.priority; }

  // ---- Views; the group must exist (QR_CHECK), but for leader().
  GroupStatus status(GroupId group) const;
  std::optional<NodeId> leader(GroupId group) const;
  bool is_leader(GroupId group) const { return leader(group) == self_; }
  LogIndex applied_index(GroupId group) const;
  LogIndex last_index(GroupId group) const;     // Of the log: what a leader has proposed, at most.
  const raft::Raft& raft(GroupId group) const;  // For checkers.
  std::vector<GroupId> groups() const;
  bool HasGroup(GroupId group) const { return replicas_.contains(group); }
  // Every member has said that it speaks that wire version,
  bool MembersSpeak(GroupId group, uint32_t version) const { return At(group).MembersSpeak(version); }
  // and what came with it may be written into the log.
  bool AllSpeak(GroupId group, uint32_t version) const { return At(group).AllSpeak(version); }
  // Returns true if this node and `peer` both know that version.
  bool BothSpeak(NodeId peer, uint32_t version) const { return options_.wire_version >= version && VersionOf(peer) >= version; }

  // These two let a follower's own request stand for its heartbeat reply, as its ReadIndex does (core/raft/raft_read.cc).
  //
  // Returns the term in which this node follows `leader` with a log that counts, or zero.
  RaftTerm FollowedTerm(GroupId group, NodeId leader) const;
  // Returns the commit index if this node leads in `term` and is a quorum together with `follower`. No later leader had then been elected
  // when FollowedTerm returned `term` on the follower.
  std::optional<LogIndex> CommitConfirmedBy(GroupId group, NodeId follower, RaftTerm term) const {
    return CommitConfirmedBy(group, {&follower, 1}, term);
  }
  // The same for any number of followers.
  std::optional<LogIndex> CommitConfirmedBy(GroupId group, std::span<const NodeId> followers, RaftTerm term) const;
  // Says that a follower waits for the commits of a group that this node leads. For kReadersExpectedFor they are then sent at once.
  void ExpectReaders(GroupId group);
  static constexpr Duration kReadersExpectedFor = seconds(1);
  // Otherwise a commit waits up to this long for another message to the same nodes, if the host has several groups.
  static constexpr Duration kCommitDelayMax = milliseconds(5);

  // Returns true if ReadStale with that bound would neither wait nor ask the leader again.
  bool IsFresh(GroupId group, Duration bound) const;

  // The newest wire version whose formats may be written. An older program can take the place of this one until they are.
  void AllowFormats(uint32_t version) {
    shared_.formats = version;
    shared_.outbox.set_formats(version);
  }
  uint32_t formats() const { return std::min(shared_.formats, options_.wire_version); }
  uint32_t wire_version() const { return options_.wire_version; }
  uint32_t Speaks(NodeId node) const { return VersionOf(node); }  // 0: nothing was heard of it yet.
  // A founder with a new folder, whom the others do not know yet: it takes no part.
  bool waiting() const { return admission_.waiting(); }
  const HostCounters& counters() const { return shared_.counters; }
  size_t sleeping_groups() const { return sleeping_; }
  size_t leading_groups() const { return leading_; }
  const Status& fault() const { return shared_.fault; }

 private:
  // A removal whose tombstone is not yet durable.
  struct Removal {
    GroupId group;
    uint64_t sync = 0;  // The sync that covers it, as HostCounters::syncs counts.
    std::unique_ptr<Replica> replica;  // May be null. Callbacks that are due still point to it.
    absl::AnyInvocable<void(Status)> done;
  };

  // The removal of all segments before `segment`. An idle node's own cut has no waiters.
  struct LogCut {
    uint64_t segment = 0;
    MonotonicTime since;
    MonotonicTime deadline = MonotonicTime::max();
    std::vector<absl::AnyInvocable<void(Status)>> waiters;
    Status obstacle;  // It says why the cut has not ended yet.
    bool awaits_sync = false;
    TimerId timer;
  };

  Replica& At(GroupId group) const;
  Replica* Find(GroupId group) const;
  void Touch(Replica& replica);  // It has work for the next turn.
  void Mark(Replica& replica);   // The same, for the turn that this call leads to.
  void PostTurn();
  void Turn();  // One pass over all groups with work.
  void Advance(Replica& replica, raft::Raft::Withhold withhold, MonotonicTime now);
  void ReleaseCommits(bool busy, MonotonicTime now);
  void RunCompletions();
  StatusOr<Replica*> Running(GroupId group) const;
  Status CheckVersions(const Replica& replica, const raft::ConfigurationChange& change,
                       uint32_t version) const;
  raft::Configuration Founding(const std::vector<NodeId>& voters) const;
  uint64_t DiskOf(NodeId node) const;
  uint32_t VersionOf(NodeId node) const;
  BatchHead HeadTo(NodeId to);
  bool AdmitsBatch(NodeId from);
  void OnIntroduction(NodeId from);
  void AskAdmission();
  void StartSync();
  void WatchLog();
  void ReleaseLog();
  void OnSynced(Status status);
  void OnBatch(NodeId from, std::string_view bytes);
  bool Receive(GroupId group, raft::Message message, MonotonicTime now);
  void OnTimer();
  void ArmTimer();
  void Schedule(Replica& replica);
  // replica_host_groups.cc
  Status OpenFolder(bool has_state);
  Status PrepareToAdd(GroupId group, const StateMachine& machine);
  Status AddReplica(GroupId group, raft::Configuration founding, StateMachine* machine);
  Status CheckLearners(const raft::Configuration& configuration) const;
  Status CheckLearners(const Replica& replica, const raft::ConfigurationChange& change) const;
  std::unique_ptr<Replica> Detach(GroupId group);
  void FinishRemovals();
  void FailRemovals();
  // replica_host_log.cc
  void CountRetainedBytes(Replica& replica) {
    retained_bytes_ -= replica.counted_bytes;
    replica.counted_bytes = replica.raft().log().bytes();
    retained_bytes_ += replica.counted_bytes;
  }
  void ShareRetainedBytes();
  // replica_host_cut.cc
  void WatchIdleLog();
  void CutIfIdle(uint64_t written_before);
  void BeginCut();
  void ContinueCutIn(Duration delay);
  void ContinueCut();
  bool CutGroups(const std::vector<LogPins::Pin>& pins, MonotonicTime now);
  void EndCut(const Status& status);
  // replica_host_sleep.cc
  void OnHead(NodeId from, const BatchHead& head, MonotonicTime now);
  void TickMonitor(MonotonicTime now);
  void NoteSleep(Replica& replica, MonotonicTime now);
  enum class NodeNews { kSilent, kBack, kRestarted };
  void WakeGroups(NodeId node, NodeNews news, MonotonicTime now);
  const std::vector<Replica*>& FromOwnStart();
  void TouchSpaced();
  // replica_host_placement.cc
  void NoteLeading(Replica& replica, MonotonicTime now);
  void ArmPlacement();
  void PlaceLeaders();
  Duration PlacementSettle() const;
  bool AnyBetterPlace(MonotonicTime now) const;
  NodeId BetterPlace(const Replica& replica, const std::map<NodeId, int64_t>& leads) const;
  void ReportFault();
  void FailAll();

  const NodeId self_;
  Options options_;
  ReplicaShared shared_;
  std::map<GroupId, std::unique_ptr<Replica>> replicas_;
  bool folder_open_ = false;
  std::map<GroupId, RecoveredGroup> recovered_;  // The groups in the log that have no replica now.
  std::vector<Replica*> touched_;
  std::vector<Replica*> from_own_start_;  // FromOwnStart's result, or empty after a change.
  std::deque<Removal> removals_;          // In the order of their syncs.
  size_t retained_bytes_ = 0;             // The sum of all groups' counted_bytes.
  bool balance_by_count_ = true;
  std::vector<std::pair<Replica*, uint64_t>> unsynced_;  // What the next sync will cover.
  std::vector<std::pair<Replica*, uint64_t>> syncing_;   // What the one under way covers.
  bool sync_under_way_ = false;
  std::vector<GroupId> withholding_;  // The leaders that have kept an Append back.
  MonotonicTime withheld_until_ = MonotonicTime::max();  // They send it then at the latest.
  bool marks_unsynced_ = false;  // Of groups that let go of the log.
  bool log_watched_ = false;     // A look at its length is due.
  bool idle_watched_ = false;    // A call of CutIfIdle is due.
  std::unique_ptr<LogCut> cut_;  // It is null while no cut is under way.
  bool turn_posted_ = false;
  bool started_ = false;
  bool stopped_ = false;
  bool fault_reported_ = false;
  TimerId timer_;
  MonotonicTime timer_at_ = MonotonicTime::max();
  // A heap, nearest first, of groups that have a deadline. Deadlines mostly move away (a follower's
  // with each heartbeat): a place that comes due too early is looked at and given anew.
  std::vector<std::pair<MonotonicTime, GroupId>> deadlines_;
  size_t sleeping_ = 0;  // Groups.
  size_t leading_ = 0;   // The same.
  proto::RaftBatch scratch_;
  std::map<NodeId, uint32_t> peer_versions_;  // As each one's last batch says.
  Admission admission_;
  RoomForEntries room_;
  std::map<GroupId, std::vector<NodeId>> founding_;  // While waiting: whom it found them with.
  std::vector<NodeId> silent_, beats_;        // Of one tick of the monitor; kept for their memory.
  std::shared_ptr<bool>
      alive_;  // False once stopped: late callbacks of the world find nobody home.
  RollbackWatch rollbacks_;
  const uint64_t log_start_;  // The log's durable position when this life began.
  bool has_history_ = false;  // The folder had a log or a state when it was opened.
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_REPLICA_HOST_H_
