// Runs the part that a shard's leader plays in transactions over several shards. It drives the
// state machine of core/txn/participant.h, which has the rules, with the shard's log and state, the
// oracle, and the requests of coordinators, recoveries and readers.
//
//   StatusOr<txn::ShardAnswer> answer = co_await leader.Answer(request, deadline);
//   // Before a read at `snapshot`:
//   StatusOr<LogIndex> index = co_await leader.CloseTimestamp(snapshot, deadline);
//
// A node has one ShardLeader for each of its shards, and those of shards that it does not lead
// answer Unavailable. What a leader keeps in memory is dropped with the leadership, as the state
// machine requires.
//
// A split or a merge stops the shard with ProposeCut. The leader of a frozen shard answers as one
// that does not lead, because the shards that replace it may have gone on already.
//
// A leader that is idle when a reader asks it declares its shard quiet (quiet_marks.h), and later
// readers then do without it.
//
// The leader also cleans up. It starts a recovery of any transaction that stays open for longer
// than TransactionOptions::abandoned_after, whichever node coordinated it. It forgets outcomes once
// no node can ask for them any more.
#ifndef QUADRAFT_NODE_TXN_SHARD_LEADER_H_
#define QUADRAFT_NODE_TXN_SHARD_LEADER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/participant.h"
#include "core/txn/recent_writes.h"
#include "core/txn/shard_message.h"
#include "node/base/signal.h"
#include "node/shard/shard.h"
#include "node/txn/enrolment_table.h"
#include "node/txn/oracle.h"
#include "node/txn/schema_guard.h"
#include "node/txn/starvation_guard.h"

namespace quadraft::node {

struct TransactionOptions {
  Duration abandoned_after = milliseconds(500);
  // How long outcomes are kept. A transaction that was evaluated at an older snapshot is refused
  // and retried.
  Duration outcomes_kept = seconds(120);
  // The most that one update may write to one shard, as encoded for the log.
  size_t part_bytes_max = 48u << 20;
  // For tests: readers treat a shard that another node leads as if this node had no replica of it.
  bool gather_unless_leading = false;
  // An elastic cluster with this many members gets its timestamps through relays.
  size_t relays_from_nodes = OracleRelay::kNodesMin;
};

class ShardLeader {
 public:
  // The poll interval while transactions are open.
  static constexpr Duration kPollInterval = milliseconds(100);
  // The poll interval while only outcomes are kept.
  static constexpr Duration kIdleInterval = seconds(1);
  static constexpr Duration kForgetInterval = milliseconds(200);
  static constexpr Duration kGrantTimeout = seconds(2);
  // The longest that one call of Drain or ProposeCut keeps prepares out.
  static constexpr Duration kClosedMax = seconds(1);
  // A closed shard recovers the transactions that have not ended by themselves after this time.
  static constexpr Duration kDrainGrace = milliseconds(50);
  // The longest that Begin waits for a frozen shard to thaw or to be retired.
  static constexpr Duration kFrozenWaitMax = seconds(1);

  // A reader that asks although the shard has been declared quiet may lack the mark because the
  // oracle has changed. The leader therefore repeats its declaration, but no more often than this.
  static constexpr Duration kRedeclareInterval = seconds(1);

  using Recover = std::function<void(const txn::TransactionHead&)>;
  // `recover` starts the recovery of a transaction. The references must outlive this object, and
  // `tasks` must be destroyed before it. Without the `system` shard, no shapes are enforced.
  ShardLeader(Env& env, Shard& shard, Oracle& oracle, TaskScope& tasks,
              const TransactionOptions& options, Recover recover, Shard* system = nullptr);
  ShardLeader(const ShardLeader&) = delete;
  ShardLeader& operator=(const ShardLeader&) = delete;

  // Returns Unavailable if this node does not lead or could not answer in time. That error says
  // nothing about the transaction.
  Task<StatusOr<txn::ShardAnswer>> Answer(txn::ShardRequest request, MonotonicTime deadline);
  // Makes all later writes commit above `snapshot`. Returns the index that a replica must apply
  // before it reads at `snapshot`, or its latest state for a `snapshot` of zero. `confirmed` is the
  // result of ReplicaHost::CommitConfirmedBy in this turn, which saves the read barrier.
  Task<StatusOr<LogIndex>> CloseTimestamp(Timestamp snapshot, MonotonicTime deadline,
                                          std::optional<LogIndex> confirmed = std::nullopt);

  // ---- Updates of this shard alone (node/update/shard_update.h)
  //
  // Identifies a leadership and a position in its writes. An evaluation of a view that is taken now
  // stays valid for as long as Holds returns true.
  struct Since {
    RaftTerm term;
    uint64_t position = 0;
    // A thaw begins a new leadership in the same term.
    uint64_t lead = 0;
    Timestamp fenced_at = {};
  };
  Task<StatusOr<Since>> Begin(MonotonicTime deadline);
  // Returns true if nothing that `locks` reads has changed since `since`, and no other operation is
  // about to change what `locks` reads or writes, or relies on it. If `gives_way` is true, `locks`
  // must also not conflict with a reservation (node/txn/starvation_guard.h).
  bool Holds(const Since& since, const txn::Footprint& locks, bool gives_way);
  // Returns true if no other operation conflicts with `locks`, or if this node does not lead.
  bool IsFree(const txn::Footprint& locks, bool gives_way);
  // Returns the lowest timestamp that the claim of a write may have (schema_guard.h).
  Timestamp SchemaFloor();
  struct Written {
    Timestamp at;
    // The result of applying the entry to the state.
    std::string result;
  };
  // Writes `payload`. Call it in the same turn of the event loop as Holds. Conflicting operations
  // are kept out until the entry is applied. Unavailable and ResourceExhausted mean that nothing
  // was done, and DeadlineExceeded that the outcome is unknown. With a `session`, the entry is that
  // command around the payload, and its result is a txn::SessionResult.
  Task<StatusOr<Written>> Write(std::shared_ptr<const txn::Footprint> locks, std::string payload,
                                MonotonicTime deadline, SchemaClaim claim = {},
                                std::unique_ptr<txn::SessionCommand> session = nullptr);
  // Returns the table of the present leadership, or null if this node does not lead.
  std::shared_ptr<EnrolmentTable> enrolments();

  // ---- Splits and merges (shard_leader_cut.cc)
  //
  // Closes the shard, so that it turns prepares away, and returns once no transaction is prepared.
  // It then stays closed until ProposeCut has ended, or for kClosedMax, and serves everything else.
  // A merge must drain BOTH sources before it freezes either: a transaction that is prepared in one
  // may need the other to log a refusal. Unavailable means that the shard is open again.
  Task<Status> Drain(MonotonicTime deadline);
  // Drains the shard, holds back its other proposals until none is in flight, and proposes what
  // `entry` returns in that same turn. Nothing is proposed behind it until it is applied. Returns
  // the entry's result, the error of `entry`, or Unavailable if the shard did not become quiet
  // within kClosedMax. Afterwards the shard is open, unless the entry has frozen it.
  Task<Status> ProposeCut(absl::AnyInvocable<StatusOr<std::string>()> entry,
                          MonotonicTime deadline);
  // Returns true while the leader turns prepares away because of a cut.
  bool closed() const { return lead_ != nullptr && !lead_->ended && lead_->machine.closed(); }
  // Frees what the leader keeps in memory. Call it once the shard is retired.
  void Retire() { lead_ = nullptr; }

 private:
  // Everything that is dropped with the leadership, and when the shard freezes.
  struct Lead {
    Lead(RaftTerm in, uint64_t number, BucketRange buckets, Timestamp newest,
         const txn::RecordTable* records)
        : term(in), serial(number), machine(buckets), recent(newest), schema(newest, records) {}
    const RaftTerm term;
    const uint64_t serial;
    txn::Participant machine;
    txn::RecentWrites recent;
    StarvationGuard starvation_guard;
    SchemaGuard schema;
    // The last commit of the KeyFence (key_entries.h). Writes that were evaluated before it are
    // refused. For an earlier leadership's fence, `recent` does that.
    Timestamp fenced_at;
    EnrolmentTable enrolments;
    // This node has applied all records that were committed when the leadership began. Nothing is
    // written before, because the machine gets no grant.
    bool knows_records = false;
    // Proposals are numbered: the machine knows them by these numbers in place of log indexes.
    uint64_t proposed = 0;
    std::set<uint64_t> open;
    // The single-shard writes that are not applied yet, by their proposal numbers.
    txn::LockTable in_flight;
    // The large ones among them, which later proposals may pass. Nothing may change what they read
    // or write until they are applied.
    txn::LockTable passable;
    // While one entry with decisions is under way, the next ones wait here and then share an entry.
    // The machine sees a request only when it leaves, so this is like a delay in the network.
    bool deciding = false;
    std::map<txn::TransactionId, txn::ShardRequest> queued_decisions;
    // The unfinished transactions, each with the time at which its recovery is due.
    std::map<txn::TransactionId, MonotonicTime> met;
    // Some timestamps from the oracle, each with the time at which it was noted.
    std::deque<std::pair<MonotonicTime, Timestamp>> grants;
    MonotonicTime forget_at;
    // The last grant that has named the group, or zero if the oracle does not know that one.
    Timestamp named;
    // A reader that comes from this time on starts a declaration, unless one is under way.
    MonotonicTime declares_from;
    bool declaring = false;
    // The machine reopens at this time, unless a cut is being proposed.
    MonotonicTime closed_until;
    // A call of ProposeCut is running. While `held` is set, it lets no new proposal begin.
    bool cutting = false, held = false;
    // The shard has frozen, so this leadership never becomes current again.
    bool ended = false;
  };
  using LeadPtr = std::shared_ptr<Lead>;
  // Returns null if this node does not lead, has not applied all earlier entries, or is frozen.
  LeadPtr Current();
  Task<Status> Close(LeadPtr lead, MonotonicTime until);
  Task<Status> AwaitQuiet(LeadPtr lead, MonotonicTime until);
  Task<Status> ProposeAlone(StatusOr<std::string> payload);
  void Reopen(Lead& lead);
  void CountWrites(std::string_view write_set);
  Status NotLeading() const;
  // Returns true if the encoded session command of a prepare, which may be empty, can still be
  // done.
  bool AdmitsSession(const Lead& lead, std::string_view command);
  // Returns false if the machine turns the prepare away because of a cut, whatever it locks.
  bool MayPrepare(const Lead& lead, const txn::ShardRequest& prepare) const;
  txn::Participant::Step Handle(Lead& lead, const txn::ShardRequest& request);
  void Reserve(Lead& lead, const txn::ShardRequest& turned_away);
  // A step of a transaction between its proposal and its end.
  struct Proposal {
    uint64_t number = 0;
    txn::Participant::Ticket ticket = 0;
    // Only a commit has these two.
    std::shared_ptr<const txn::Footprint> written;
    Timestamp at;
  };
  bool MayShareEntry(const txn::ShardRequest& request) const;
  void ProposeQueuedDecisions(const LeadPtr& lead);
  Proposal BeginProposal(Lead& lead, const txn::TransactionEntry& entry,
                         txn::Participant::Ticket ticket);
  void EndProposals(Lead& lead, std::span<const Proposal> proposals, bool applied);
  void Propose(const LeadPtr& lead, txn::TransactionEntry entry, txn::Participant::Ticket ticket);
  void AskForGrant(const LeadPtr& lead);
  Task<void> Ask(LeadPtr lead);
  // Gives a proposal its number.
  uint64_t NumberProposal(Lead& lead, txn::Participant::Ticket ticket);
  // These two are in shard_leader_quiet.cc.
  void DeclareQuietIfIdle(const LeadPtr& lead);
  Task<void> DeclareQuiet(LeadPtr lead);
  void PollIn(Duration delay);
  void Poll();
  void RecoverAbandoned(Lead& lead);
  void Forget(const LeadPtr& lead);
  Task<void> NoteGrant(LeadPtr lead);

  Env& env_;
  Shard& shard_;
  Oracle& oracle_;
  TaskScope& tasks_;
  const TransactionOptions options_;
  const Recover recover_;
  Shard* const system_;
  LeadPtr lead_;
  uint64_t leads_ = 0;
  bool poll_armed_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SHARD_LEADER_H_
