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
// The leader also cleans up. It starts a recovery of any transaction that stays open for longer
// than TransactionOptions::abandoned_after, whichever node coordinated it. It forgets outcomes once
// no node can ask for them any more.
#ifndef QUADRAFT_NODE_TXN_SHARD_LEADER_H_
#define QUADRAFT_NODE_TXN_SHARD_LEADER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/participant.h"
#include "core/txn/recent_writes.h"
#include "core/txn/shard_message.h"
#include "node/base/signal.h"
#include "node/shard/shard.h"
#include "node/txn/oracle.h"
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
};

class ShardLeader {
 public:
  // The poll interval while transactions are open.
  static constexpr Duration kPollInterval = milliseconds(100);
  // The poll interval while only outcomes are kept.
  static constexpr Duration kIdleInterval = seconds(1);
  static constexpr Duration kForgetInterval = milliseconds(200);
  static constexpr Duration kGrantTimeout = seconds(2);

  using Recover = std::function<void(const txn::TransactionHead&)>;
  // `recover` starts the recovery of a transaction. The references must outlive this object, and
  // `tasks` must be destroyed before it.
  ShardLeader(Env& env, Shard& shard, Oracle& oracle, TaskScope& tasks,
              const TransactionOptions& options, Recover recover);
  ShardLeader(const ShardLeader&) = delete;
  ShardLeader& operator=(const ShardLeader&) = delete;

  // Returns Unavailable if this node does not lead or could not answer in time. That error says
  // nothing about the transaction.
  Task<StatusOr<txn::ShardAnswer>> Answer(txn::ShardRequest request, MonotonicTime deadline);
  // Makes all later writes commit above `snapshot`. Returns the index that a replica must apply
  // before it reads at `snapshot`.
  Task<StatusOr<LogIndex>> CloseTimestamp(Timestamp snapshot, MonotonicTime deadline);

  // ---- Updates of this shard alone (node/update/shard_update.h)
  //
  // Identifies a leadership and a position in its writes. An evaluation of a view that is taken now
  // stays valid for as long as Holds returns true.
  struct Since {
    RaftTerm term;
    uint64_t position = 0;
  };
  Task<StatusOr<Since>> Begin(MonotonicTime deadline);
  // Returns true if nothing that `locks` reads has changed since `since`, and no other operation is
  // about to change what `locks` reads or writes, or relies on it. If `gives_way` is true, `locks`
  // must also not conflict with a reservation (node/txn/starvation_guard.h).
  bool Holds(const Since& since, const txn::Footprint& locks, bool gives_way);
  // Returns true if no other operation conflicts with `locks`, or if this node does not lead.
  bool IsFree(const txn::Footprint& locks, bool gives_way);
  struct Written {
    Timestamp at;
    // The result of applying the entry to the state.
    std::string result;
  };
  // Writes `payload`. Call it in the same turn of the event loop as Holds. Conflicting operations
  // are kept out until the entry is applied. Unavailable and ResourceExhausted mean that nothing
  // was done, and DeadlineExceeded that the outcome is unknown.
  Task<StatusOr<Written>> Write(std::shared_ptr<const txn::Footprint> locks, std::string payload,
                                MonotonicTime deadline);

 private:
  // Everything that is dropped with the leadership.
  struct Lead {
    Lead(RaftTerm in, Timestamp newest) : term(in), recent(newest) {}
    const RaftTerm term;
    txn::Participant machine;
    txn::RecentWrites recent;
    StarvationGuard starvation_guard;
    // Proposals are numbered: the machine knows them by these numbers in place of log indexes.
    uint64_t proposed = 0;
    std::set<uint64_t> open;
    // The single-shard writes that are not applied yet, by their proposal numbers.
    txn::LockTable in_flight;
    // The large ones among them, which later proposals may pass. Nothing may change what they read
    // or write until they are applied.
    txn::LockTable passable;
    // The unfinished transactions, each with the time at which its recovery is due.
    std::map<txn::TransactionId, MonotonicTime> met;
    // Some timestamps from the oracle, each with the time at which it was noted.
    std::deque<std::pair<MonotonicTime, Timestamp>> grants;
    MonotonicTime forget_at;
  };
  using LeadPtr = std::shared_ptr<Lead>;
  // Returns null if this node does not lead, or has not applied all earlier entries.
  LeadPtr Current();
  Status NotLeading() const;
  // Returns true if the encoded session command of a prepare, which may be empty, can still be
  // done.
  bool AdmitsSession(std::string_view command);
  txn::Participant::Step Handle(Lead& lead, const txn::ShardRequest& request);
  void Reserve(Lead& lead, const txn::ShardRequest& turned_away);
  void Propose(const LeadPtr& lead, txn::TransactionEntry entry, txn::Participant::Ticket ticket);
  void AskForGrant(const LeadPtr& lead);
  Task<void> Ask(LeadPtr lead);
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
  LeadPtr lead_;
  bool poll_armed_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SHARD_LEADER_H_
