// One group's replica as the host drives it: the machine, its proposals and reads, applying,
// compaction and snapshots. Internal to core/replica; callers use ReplicaHost, which also
// explains the results.
//
//   replica.Step(now, message);  replica.Propose(payload, done);       // Inputs
//   replica.Advance(now);              // The turn: outputs to log, outbox, state machine
#ifndef QUADRAFT_CORE_REPLICA_REPLICA_H_
#define QUADRAFT_CORE_REPLICA_REPLICA_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/env.h"
#include "core/raft/raft.h"
#include "core/replica/append_channels.h"
#include "core/replica/codec.h"
#include "core/replica/log_store.h"
#include "core/replica/node_monitor.h"
#include "core/replica/options.h"
#include "core/replica/snapshot_stream.h"
#include "core/replica/state_machine.h"
#include "core/replica/throttle.h"
#include "core/replica/witness_state.h"

namespace quadraft::replica {

struct ProposalResult {
  LogIndex index;
  std::string result;  // The state machine's.
};
// Where a proposal stands among those that are proposed after it.
enum class Place {
  kAsProposed,  // Before them.
  // When it goes into the log in pieces: behind those that come before every member has its payload and the state machine here has worked
  // it out. So nobody waits for that. The caller answers for it that none of them touches what the proposal rests on.
  kWhenReady,
};
using ProposalCallback = absl::AnyInvocable<void(StatusOr<ProposalResult>)>;
using ReadCallback = absl::AnyInvocable<void(Status)>;

// Since the host was made, for metrics.
struct HostCounters {
  uint64_t syncs = 0;
  uint64_t batches_received = 0;
  uint64_t batches_invalid = 0;  // Not decodable, or with unknown parts.
  uint64_t messages_received = 0;
  uint64_t messages_unknown_group = 0;
  uint64_t batches_of_other_version = 0;  // Their sender speaks another than this node.
  uint64_t snapshots_sent = 0;
  uint64_t snapshots_installed = 0;
  uint64_t snapshots_abandoned = 0;
  uint64_t snapshots_ordered = 0;  // Of followers, as a leader.
  uint64_t nodes_silent = 0;  // Times that a node was taken for dead by whose groups sleep.
  uint64_t groups_woken = 0;  // On account of a node.
  uint64_t leaders_moved = 0;  // Transfers begun for a better place.
};

struct GroupCounters {
  raft::Counters raft;
  uint64_t proposals = 0;          // Accepted.
  uint64_t proposals_applied = 0;  // Answered with the state machine's word.
  uint64_t proposals_refused = 0;
  uint64_t proposals_unknown = 0;  // DeadlineExceeded.
  uint64_t reads = 0;        // Of all kinds.
  uint64_t stale_reads = 0;  // Answered at once: their bound was known to hold.
  uint64_t reads_failed = 0;
  uint64_t appended_entries = 0;  // Written to the log.
  uint64_t appended_bytes = 0;
  uint64_t applied_entries = 0;
  uint64_t compactions = 0;
};

struct PeerStatus {
  NodeId node;
  LogIndex match;
  LogIndex next;
  raft::ProgressState state;
  Duration silent_for;  // Since the peer was last heard.
  Duration round_trip;  // Of heartbeats, on average of late; zero: not known yet.
};

// A snapshot on its way between this node and another one.
struct SnapshotStatus {
  NodeId peer;
  bool receiving;      // This node gets it; else it sends.
  uint64_t bytes;      // What the receiver has staged.
  double share = 0;    // How much of the snapshot is staged, by the sender's estimate. Zero: not known.
  MonotonicTime since;
};

struct GroupStatus {
  raft::Role role;
  RaftTerm term;
  NodeId leader;  // Zero: unknown, or this node cannot campaign and has not heard its leader for seconds.
  LogIndex commit;
  LogIndex applied;
  LogIndex last;
  LogIndex snapshot;  // The log begins after it.
  size_t retained_entries;
  size_t retained_bytes;
  size_t pending_proposals;
  size_t pending_reads;
  raft::Configuration configuration;  // The last in the log, committed or not.
  LogIndex configuration_index;
  bool quiesced;                  // It sleeps.
  bool removed;                   // Another node's committed configuration does not have this one.
  bool lease;                     // It leads, and answers reads by lease just now.
  bool repairing;                 // Its log was damaged, and it has no vote yet (raft::Raft::repairing).
  bool witness;                   // It keeps the log and no state.
  // Since this node started, or last needed a snapshot, it has had all that was committed at some moment. False: it may be empty.
  bool caught_up;
  // Snapshot streams under way: out, with what their receivers hold by now, and in.
  size_t snapshots_sending;
  uint64_t snapshot_sent_bytes;
  size_t snapshots_ordered;         // That followers send for this leader,
  uint64_t snapshot_ordered_bytes;  // with what their receivers hold, as they said last.
  bool snapshot_receiving;
  uint64_t snapshot_received_bytes;
  std::vector<SnapshotStatus> snapshots;  // Each of these streams, without those that others send for this leader.
  std::vector<PeerStatus> peers;  // Of a leader.
  GroupCounters counters;
};

// What the host lends to its replicas.
struct ReplicaShared {
  Env& env;
  LogStore& log;
  NodeId self;
  const Options& options;
  uint64_t disk = 0;  // That this node lives on; 0: not known.
  NodeMonitor monitor;
  Outbox outbox;
  std::function<uint32_t(NodeId)> version_of;  // What a peer has said that it speaks; 0: nothing yet.
  uint32_t formats = kWireVersion;  // Newer ones are not used yet, whoever knows them (ReplicaHost::AllowFormats).
  std::vector<Closure> completions;  // Callbacks to run at the end of the turn.
  size_t snapshot_streams = 0;       // Being sent.
  Throttle throttle;                 // Shared by those streams, and by the node's backups.
  // What one group's log may retain: Options::retained_bytes_max, or less while the node's logs
  // together exceed their budget.
  size_t retained_bytes_max = options.retained_bytes_max;
  size_t apply_bytes_left = 0;       // In this turn, for all groups.
  HostCounters counters;
  Status fault;  // Once not OK, the host stops.
  void Fail(const Status& status) { fault.Update(status); }
};

class Replica {
 public:
  // DataLoss when what was recovered and the state machine contradict each other.
  // `is_new`: the group has just been created on a running node, so it has promised no lease and
  // elects its first leader quickly.
  static StatusOr<std::unique_ptr<Replica>> Recover(ReplicaShared* shared, GroupId group,
                                                    raft::Configuration founding,
                                                    StateMachine* state_machine,
                                                    RecoveredGroup recovered, bool is_new = false);
  Replica(ReplicaShared* shared, GroupId group, raft::Configuration configuration,
          StateMachine* state_machine, raft::Raft::Initial initial);

  // Who founds the group: only to a replica that was made with nobody and did nothing yet.
  void Found(raft::Configuration configuration);
  // The disk by which this replica knows a node: of its configuration or, of a member that has none
  // there yet, the first that was heard while leading. 0: it knows none.
  uint64_t DiskOf(NodeId node) const;
  // Whether a message of a node on that disk is that member's own: what it asks votes for, and what
  // it promises. 0, not said, is believed; and a leader is, whom its voters have looked at.
  bool Believes(const raft::Message& message, uint64_t disk);

  LogIndex Propose(std::string payload, ProposalCallback done, Place place);
  void ReadBarrier(ReadCallback done, MonotonicTime deadline);
  void ReadStale(MonotonicTime now, Duration bound, ReadCallback done, MonotonicTime deadline);
  void Step(MonotonicTime now, raft::Message message) { raft_.Step(now, std::move(message)); }
  void Synced(uint64_t sync_id) { raft_.Synced(sync_id); }
  void Tick(MonotonicTime now);
  void Wake(MonotonicTime now, Duration delay) { raft_.Wake(now, delay); }
  void Postpone(Duration delay) { raft_.Postpone(delay); }
  Status TransferLeadership(NodeId to) { return raft_.TransferLeadership(to); }
  // `with_disks`: all members read configurations with contacts, so that new voters get theirs.
  void ChangeMembership(raft::ConfigurationChange change, bool with_disks, ProposalCallback done,
                        MonotonicTime now);
  Status CompactNow(bool keep_for_followers, MonotonicTime now);
  // Where the log could begin now. Without `keep_for_followers` some may need a snapshot then; a witness always keeps what others need.
  LogIndex ReleasePoint(bool keep_for_followers, MonotonicTime now) const;
  // The members for which a cut of the log keeps the entries that they lack.
  enum class KeepFor { kNone, kLiving, kAll };
  // Returns the first index from `mark` on up to which the log may be cut now, if there is one.
  std::optional<LogIndex> CutPoint(LogIndex mark, KeepFor keep, MonotonicTime now) const;
  bool witness() const { return state_machine_->witness(); }
  // Has the state machine write everything up to there: CompactTo has only to sync then.
  void Store(LogIndex point);
  // At most what is applied and in the log. ResourceExhausted: the disk has no space for the state, and the log stays.
  Status CompactTo(LogIndex point);

  // Carries out what the machine wants and applies a bounded amount. Returns the sync that must be
  // asked for (0: none). more_to_do(): another turn should follow.
  uint64_t Advance(MonotonicTime now);
  bool more_to_do() const;
  MonotonicTime next_deadline() const;

  // Answers all that is pending: it cannot be known any more.
  void FailPending(std::string_view why);

  GroupId group() const { return group_; }
  const raft::Raft& raft() const { return raft_; }
  void SetPriority(uint32_t priority) { raft_.SetPriority(priority); }
  LogIndex applied() const { return applied_; }
  GroupStatus status(MonotonicTime now) const;

  // Every member has said that it does. False of one that was not heard since this node started.
  bool MembersSpeak(uint32_t version) const;
  bool AllSpeak(uint32_t version) const { return version <= shared_.formats && MembersSpeak(version); }

  // Everything that was committed before this time is applied here. It is zero before the first read.
  MonotonicTime fresh_at() const { return fresh_at_; }
  bool caught_up() const { return caught_up_; }  // See GroupStatus::caught_up.
  void SetWithhold(raft::Raft::Withhold what) { raft_.SetWithhold(what); }

  // The host's marks.
  bool withholding = false;  // It gets a turn when the log's sync ends.
  MonotonicTime has_readers_until;  // See ReplicaHost::ExpectReaders.
  bool touched = false;
  bool passed_over = false;  // There was something to apply, and no room in the turn.
  MonotonicTime scheduled_at = MonotonicTime::max();  // Its nearest place among the deadlines.
  std::vector<NodeId> relies_on;                      // Asleep: the nodes that are watched for it.
  bool leads = false;
  bool removed = false;       // The host has dropped it, and only keeps it for pending callbacks.
  size_t counted_bytes = 0;   // The size of its log in the host's sum.
  MonotonicTime settled_since;  // It leads since then, or was to be moved then.

 private:
  struct Proposal {
    LogIndex index;
    RaftTerm term;
    size_t bytes;
    ProposalCallback done;
  };
  // Not yet in the log, or not all of it: the first one may be begun.
  struct Waiting {
    std::string payload;
    size_t bytes;
    bool in_pieces;
    Place place;
    ProposalCallback done;
    RaftTerm term;        // That it was proposed in.
    size_t proposed = 0;  // Bytes of it.
    LogIndex first;          // Of its pieces, when its place comes later.
    bool all_there = false;  // Nothing but that is missing.
  };
  // Pieces up to what is applied, whose last one is not. The log keeps them until then, and no snapshot is taken.
  struct OpenPieces {
    RaftTerm term;
    LogIndex first;
    std::vector<std::shared_ptr<const std::string>> payloads;
    std::shared_ptr<const std::string> whole;  // Once all are there.
    bool ready = false;                        // The state machine has worked it out.
  };
  struct PendingRead {
    ReadCallback done;
    MonotonicTime deadline;
  };
  // Reads that asked together, and that no quorum has confirmed yet.
  struct ReadQuestion {
    std::vector<PendingRead> reads;
    MonotonicTime deadline;  // Of the question; each read has its own besides.
    MonotonicTime next_attempt;
    uint64_t id = 0;    // Of the attempt under way; 0: none.
    MonotonicTime asked_at;  // That attempt.
  };
  // Reads that a quorum has confirmed: they only wait for an index to be applied.
  struct ConfirmedReads {
    std::vector<PendingRead> reads;
    MonotonicTime asked_at;  // The latest question among them.
  };

  // replica.cc
  uint64_t TakeOutput();
  void Refuse(ProposalCallback done, Status status);
  void Complete(ProposalCallback done, StatusOr<ProposalResult> result);
  void CompleteRead(ReadCallback done, Status status);
  Status CheckPromotions(const raft::ConfigurationChange& change, MonotonicTime now) const;
  void AddDisks(raft::ConfigurationChange* change) const;
  void FailLostProposals(MonotonicTime now);
  void AnswerUnknown(Proposal proposal);
  void LogRoleChange();
  void TeachAddresses();
  Status CheckWitness() const;
  Status CheckWitnessLog() const;
  // replica_pieces.cc
  LogIndex Append(std::string payload, ProposalCallback done);
  bool MayPassThoseWaiting() const;
  void ProposeWaiting();
  bool ProposeFirst();
  bool ProposeForLater(Waiting& first);
  void Gather(const raft::Entry& applied);
  void ForgetPieces();
  void WorkOutPieces();
  bool WorksOutPieces() const { return open_ && open_->whole != nullptr && !open_->ready; }
  LogIndex BeforePieces(LogIndex point) const { return open_ ? std::min(point, open_->first.Previous()) : point; }
  void RefuseWaiting(Status status);
  std::vector<raft::Entry> NextEntries(LogIndex limit, size_t entries_max);
  std::vector<raft::Entry> NextTogether(LogIndex limit);
  std::shared_ptr<const std::string> WholeOf(const std::vector<raft::Entry>& entries) const;
  // replica_apply.cc
  bool CanApply() const;  // Something is committed, and not just the beginning of a long proposal.
  void Apply();
  void ApplyNext();
  void AnswerProposals(std::span<const raft::Entry> entries,
                       std::vector<StatusOr<std::string>>& results);
  void MaybeCompact(MonotonicTime now);
  LogIndex CompactionPoint(MonotonicTime now, size_t entries_max) const;
  LogIndex NeededByOthers(LogIndex point, MonotonicTime now) const;
  // replica_read.cc
  Status WitnessHasNoData() const;
  void CheckCaughtUp();
  void AskReads(MonotonicTime now);
  void ExpireReads(MonotonicTime now);
  // Answers those whose time is over; the nearest deadline of the others.
  MonotonicTime Expire(std::vector<PendingRead>* reads, MonotonicTime now, absl::FunctionRef<Status()> why);
  MonotonicTime NextReadDeadline() const;
  void OnReadResult(const raft::ReadResult& result);
  void AnswerReads();
  // replica_snapshot.cc
  void StartSender(NodeId peer, MonotonicTime now);
  bool OpenReader(NodeId peer, SnapshotSender& sender, std::string_view base, MonotonicTime now);
  WitnessMark MarkForWitness() const;
  void PumpSenders(MonotonicTime now);
  void OnSnapshotReply(const raft::ReceivedSnapshotReply& received, MonotonicTime now);
  void TellBase(const raft::ReceivedChunk& received);
  void OnSnapshotChunk(const raft::ReceivedChunk& received, MonotonicTime now);
  void ResumeSnapshot(MonotonicTime now);
  // `complete` is what the receiver has returned, which had staged up to `offset` before.
  void ReportStaged(const raft::ReceivedChunk& received, const StatusOr<bool>& complete, uint64_t offset);
  void RefuseSnapshot(const raft::ReceivedChunk& received, const Status& status);
  void InstallSnapshot(const raft::ReceivedChunk& received);
  void EndSender(NodeId peer, bool installed);
  // replica_order.cc
  struct Order {  // Of a leader, to a follower: to send a snapshot.
    NodeId by;
    uint64_t number = 0;
    LogIndex index;  // The snapshot is there, at least.
    uint64_t bytes = 0;
    MonotonicTime heard, said;
    bool begun = false;
  };
  NodeId HelperFor(NodeId peer, MonotonicTime now) const;
  bool OrderSnapshot(NodeId peer, MonotonicTime now);
  void SendOrder(NodeId peer);
  LogIndex OldestUsefulSnapshot(NodeId peer) const;
  void PumpOrders(MonotonicTime now);
  MonotonicTime NextOrderDeadline() const;
  void EndOrder(NodeId peer);
  void OnOrderNews(const raft::ReceivedSnapshotReply& received, MonotonicTime now);
  void OnSnapshotOrder(const raft::ReceivedChunk& received, MonotonicTime now);
  void TellLeader(NodeId peer, const SnapshotSender& sender, raft::SnapshotReply news);

  ReplicaShared& shared_;
  const GroupId group_;
  StateMachine* const state_machine_;
  raft::Raft raft_;
  raft::Output output_;
  AppendChannels append_channels_;
  bool output_again_ = false;  // Carrying out one output gave the machine new inputs.
  LogIndex applied_;

  std::deque<Proposal> proposals_;  // By index.
  size_t proposal_bytes_ = 0;    // With those that wait.
  std::deque<Waiting> waiting_;  // In the order of the calls.
  bool propose_again_ = false;   // The first of them has more to go into the log in the next turn.
  MonotonicTime lost_since_ = MonotonicTime::max();  // The last of proposals_ is of an earlier leadership, and may yet commit.
  raft::Entry whole_;            // Of pieces that are being applied.
  std::optional<OpenPieces> open_;
  bool works_ahead_ = false;     // At the entry that is applied next.
  // Applied so far, and how far the last piece of what comes next was looked for in vain.
  std::pair<LogIndex, LogIndex> no_end_between_;
  std::vector<PendingRead> new_reads_;
  std::deque<ReadQuestion> questions_;
  std::map<LogIndex, ConfirmedReads> confirmed_reads_;  // By what is to be applied.
  MonotonicTime reads_expire_at_ = MonotonicTime::max();  // The nearest deadline of a read, or earlier.
  size_t pending_reads_ = 0;
  uint64_t next_read_id_;
  MonotonicTime reads_retry_at_;  // When those that were refused are asked again.
  NodeId asked_leader_;           // To ask again when it changes.
  // What was committed anywhere before then is applied here; zero: nothing is known.
  MonotonicTime fresh_at_;
  bool renewing_ = false;  // A question is under way for nothing but that.
  bool caught_up_ = false, checking_ = false;  // GroupStatus::caught_up; a question is under way for that.

  std::map<NodeId, SnapshotSender> senders_;
  std::unique_ptr<SnapshotReceiver> receiver_;
  uint64_t next_stream_ = 1;
  std::map<NodeId, Order> orders_;  // By who is to get it.
  std::set<NodeId> sends_itself_;   // To these the next one: an order came to nothing.
  std::map<NodeId, MonotonicTime> ahead_;  // Who has parts of a later state than is applied here, and since when that is known.

  std::map<NodeId, uint64_t> heard_disks_;  // Of members without one, while we lead heard_term_.
  RaftTerm heard_term_;
  std::pair<LogIndex, RaftTerm> taught_at_ = {LogIndex{UINT64_MAX}, RaftTerm{}};
  std::map<NodeId, std::string> taught_;  // What the network was told, by configurations.

  raft::Role seen_role_ = raft::Role::kFollower;
  RaftTerm seen_term_;
  NodeId seen_leader_;
  GroupCounters counters_;
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_REPLICA_H_
