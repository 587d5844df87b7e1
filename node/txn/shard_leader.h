// The leader of a shard among transactions over several shards: core/txn/participant.h, whose rules these are, driven with the shard's log
// and state, the oracle, and the requests of coordinators, recoveries and readers.
//
//   StatusOr<txn::ShardAnswer> answer = co_await leader.Answer(request, deadline);
//   StatusOr<LogIndex> index = co_await leader.CloseTimestamp(snapshot, deadline);    // Before a read at `snapshot`.
//
// Every node has one for each of its shards; those of shards that it does not lead answer Unavailable. What a leader remembers is lost with
// the lead, as the machine wants it.
//
// It also looks after what is left: a transaction that stays open for longer than TransactionOptions::abandoned_after is ended by a recovery,
// whoever its coordinator was, and outcomes are forgotten once nobody can ask for them.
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
  // Of outcomes. A transaction that was evaluated at a snapshot older than this is refused, and tried again.
  Duration outcomes_kept = seconds(120);
  // The most that one update may write to one shard, as encoded for the log.
  size_t part_bytes_max = 48u << 20;
};

class ShardLeader {
 public:
  static constexpr Duration kLookInterval = milliseconds(100);  // While transactions are open,
  static constexpr Duration kIdleInterval = seconds(1);         // and while only outcomes are kept.
  static constexpr Duration kForgetInterval = milliseconds(200);
  static constexpr Duration kGrantTimeout = seconds(2);

  using Recover = std::function<void(const txn::TransactionHead&)>;
  // `recover` begins to end a transaction. All outlive this object; `tasks` are destroyed before it.
  ShardLeader(Env& env, Shard& shard, Oracle& oracle, TaskScope& tasks,
              const TransactionOptions& options, Recover recover);
  ShardLeader(const ShardLeader&) = delete;
  ShardLeader& operator=(const ShardLeader&) = delete;

  // Unavailable: this node does not lead, or could not answer in time; nothing follows from that.
  Task<StatusOr<txn::ShardAnswer>> Answer(txn::ShardRequest request, MonotonicTime deadline);
  // Makes all later writes commit above `snapshot`. Returns the index that a replica must apply
  // before it reads at `snapshot`.
  Task<StatusOr<LogIndex>> CloseTimestamp(Timestamp snapshot, MonotonicTime deadline);

  // ---- Updates of this shard alone (node/update/shard_update.h)
  // Names a leadership and how far its writes are; what is evaluated at a view that is taken now holds as long as Holds says so.
  struct Since {
    RaftTerm term;
    uint64_t position = 0;
  };
  Task<StatusOr<Since>> Begin(MonotonicTime deadline);
  // Nobody has changed what `locks` reads, and nobody is about to change what it reads or writes, or relies on that. `gives_way`: nor does
  // an update of several shards have room there (node/txn/starvation_guard.h).
  bool Holds(const Since& since, const txn::Footprint& locks, bool gives_way);
  // Nobody is in the way, as far as this node leads.
  bool IsFree(const txn::Footprint& locks, bool gives_way);
  struct Written {
    Timestamp at;
    std::string result;  // Of the state.
  };
  // Writes `payload`, in the same turn as Holds; others are kept out until it is applied. Unavailable, ResourceExhausted: nothing was done.
  // DeadlineExceeded: the outcome is unknown.
  Task<StatusOr<Written>> Write(std::shared_ptr<const txn::Footprint> locks, std::string payload,
                                MonotonicTime deadline);

 private:
  // All that is lost with the lead.
  struct Lead {
    Lead(RaftTerm in, Timestamp newest) : term(in), recent(newest) {}
    const RaftTerm term;
    txn::Participant machine;
    txn::RecentWrites recent;
    StarvationGuard starvation_guard;
    // Proposals are numbered: the machine knows them by these numbers in place of log indexes.
    uint64_t proposed = 0;
    std::set<uint64_t> open;
    txn::LockTable
        in_flight;  // Writes of this shard alone, by those numbers, until they are applied.
    // The large ones among them, which later proposals may pass. Nothing may change what they read
    // or write until they are applied.
    txn::LockTable passable;
    std::map<txn::TransactionId, MonotonicTime>
        met;  // Unfinished ones; when a recovery of each is due.
    std::deque<std::pair<MonotonicTime, Timestamp>> grants;  // Some, with their age.
    MonotonicTime forget_at;
  };
  using LeadPtr = std::shared_ptr<Lead>;
  // Null: this node does not lead, or has not applied all that was before.
  LeadPtr Current();
  Status NotLeading() const;
  // Whether the encoded session command of a prepare, which may be empty, can still be done.
  bool AdmitsSession(std::string_view command);
  txn::Participant::Step Handle(Lead& lead, const txn::ShardRequest& request);
  void MakeRoom(Lead& lead, const txn::ShardRequest& turned_away);
  void Propose(const LeadPtr& lead, txn::TransactionEntry entry, txn::Participant::Ticket ticket);
  void AskForGrant(const LeadPtr& lead);
  Task<void> Ask(LeadPtr lead);
  void LookIn(Duration delay);
  void Look();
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
  bool look_armed_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SHARD_LEADER_H_
