// The leader of a shard among transactions: what it proposes, at which timestamps, and what it promises to readers.
//
// A pure machine. It holds what a leader remembers and loses with its leadership; the replicated state (transaction_table.h) is passed in.
//
//   auto step = participant.Handle(table, request, changed);        // A request of a coordinator or a recovery:
//   if (step.answer) send it                                        //   duty 4
//   if (step.propose) participant.Proposed(step.ticket, log.Propose(EncodeTransactionEntry(*step.propose)))
//   else wait for a change and call Handle again                    //   duty 5
//
// Duties of the caller:
//   1. Make a Participant when the node leads and has applied an entry of its own term. Drop it with the leadership.
//   2. Propose what a call returned in the same turn, in the order of the calls, and say its index by Proposed.
//   3. Apply an entry to the table first, then call Ended with its ticket. Call Ended for a proposal that was dropped, too.
//   4. Where an output says `confirm_leadership`, send it only once a quorum has confirmed this leadership in a round that began after the
//      call. Answers without it are facts in the log and may go at once.
//   5. After any call of Proposed, Ended or Granted, handle the requests that wait again, in the order in which they came. Who gives one
//      up calls GiveUp.
//   6. When wants_grant(): call Asked, then ask the oracle, then Granted; NotGranted when there is no answer.
//
// A timestamp is max(the operation's own grant, `base`, read_floor + 1, all that were given before). So it is above every snapshot that
// was promised to readers, above everything that a reader without a grant may have seen elsewhere, and never above the highest grant + 1.
// docs/adr/0018-transactions.md says why each part is there.
#ifndef QUADRAFT_CORE_TXN_PARTICIPANT_H_
#define QUADRAFT_CORE_TXN_PARTICIPANT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/txn/lock_table.h"
#include "core/txn/shard_message.h"
#include "core/txn/transaction_table.h"

namespace quadraft::txn {

// Latched at the same time; more are turned away.
inline constexpr size_t kOperationsMax = 1 << 16;

class Participant {
 public:
  using Ticket = uint64_t;  // Of an operation that is latched or proposed; from 1.
  // Whether a row that one of `reads` matches was written in (after, up_to], among all that is applied.
  using RowsChanged = absl::FunctionRef<bool(const std::vector<ReadPattern>& reads, Timestamp after,
                                             std::optional<Timestamp> up_to)>;

  Participant();

  // ---- Transactions over several shards
  struct Step {
    std::optional<ShardAnswer> answer;
    bool confirm_leadership = false;  // Before `answer` is sent.
    // Handle the request again once this is applied: then the log has the answer.
    std::optional<TransactionEntry> propose;
    Ticket ticket = 0;  // Of `propose`.
  };
  // With neither answer nor proposal the request waits (duty 5).
  Step Handle(const TransactionTable& state, const ShardRequest& request, RowsChanged changed);
  // What the log has said already. Any replica may give this answer.
  static std::optional<ShardAnswer> KnownAnswer(const TransactionTable& state,
                                                const ShardRequest& request);
  // Nobody will ask for this prepare again: frees what it has latched, unless it is proposed.
  void GiveUp(const TransactionId& id);
  // The entry that lets outcomes of snapshots below `oldest_grant` go; nullopt: there is nothing to say. Propose it.
  std::optional<Forget> TakeForget(const TransactionTable& state, Timestamp oldest_grant);

  // ---- Updates of this shard alone
  // Whether one must wait: check it together with the evaluation's snapshot (node/shard/latches.h), in one turn with Latch.
  bool MustWait(const TransactionTable& state, const Footprint& locks) const;
  Ticket Latch(std::shared_ptr<const Footprint> locks);
  // Its timestamp; propose it now. nullopt: a grant must come first (duty 6), then call again. `grant` was asked for after the update began.
  std::optional<Timestamp> Stamp(const TransactionTable& state, Ticket ticket, Timestamp grant);
  bool full() const { return operations_.size() >= kOperationsMax; }

  // ---- Reads
  // A read of the latest state of this shard alone needs no grant. It begins with its barrier.
  struct LatestRead {
    std::shared_ptr<const Footprint> reads;
    std::set<Ticket> awaited;  // Latched writes that it may have to see.
  };
  LatestRead BeginLatest(std::shared_ptr<const Footprint> reads);
  // Read once this is applied, or what a quorum confirms as committed if that is later (confirm the leadership now). nullopt: wait.
  std::optional<LogIndex> LatestIndex(const LatestRead& read) const;
  // Nothing at or below `snapshot` will be written any more but what is in the log up to the returned index: as above, it is a lower bound
  // and needs the leadership confirmed. What a replica does then: replica_read.h.
  LogIndex Promise(Timestamp snapshot);

  // ---- What became of it
  void Proposed(Ticket ticket, LogIndex index);
  void Ended(Ticket ticket);
  bool wants_grant() const;
  void Asked();
  void Granted(Timestamp grant);
  void NotGranted();

  Timestamp read_floor() const { return read_floor_; }
  // Everything that later calls depend on, the same for machines that differ in the numbers of their tickets and entries only. `applied` is
  // the state's index.
  void Fold(RunHash* hash, LogIndex applied) const;
  // Among the operations that are under way; their number when it is none of them.
  uint64_t RankOf(Ticket ticket) const;

 private:
  enum class Kind : uint8_t { kWrite = 1, kPrepare = 2, kOutcome = 3 };
  struct Operation {
    Kind kind = Kind::kWrite;
    std::optional<TransactionId> id;  // Not of kWrite.
    bool proposed = false;
    Timestamp timestamp;  // Once proposed; zero for an outcome that has none.
    LogIndex index;       // Once proposed.
  };
  Step HandlePrepare(const TransactionTable& state, const ShardRequest& request,
                     RowsChanged changed);
  Step HandleConfirm(const TransactionTable& state, const ShardRequest& request,
                     RowsChanged changed);
  Step HandleInquire(const ShardRequest& request);
  Step HandleDecide(const TransactionTable& state, const ShardRequest& request);
  Step ProposePrepare(const TransactionTable& state, Ticket ticket, const ShardRequest& request);
  Step ProposeOutcome(const TransactionId& id, TransactionEntry entry, Timestamp timestamp);

  Ticket Add(Operation operation, std::shared_ptr<const Footprint> locks);
  // Whether a latched operation excludes `locks`; with `older_than`, only transactions that are older count.
  bool IsLatched(const Footprint& locks, const TransactionId* older_than = nullptr) const;
  bool AwaitsGrant(Ticket ticket) const {
    return needing_.contains(ticket) || covered_.contains(ticket);
  }
  // Of the latched operations that write what `reads` reads, those that count.
  std::vector<Ticket> Writers(const Footprint& reads,
                              absl::FunctionRef<bool(const Operation&)> counts) const;
  Timestamp Next(const TransactionTable& state, Timestamp grant) const;

  Timestamp read_floor_;  // The highest snapshot that was promised to a reader.
  Timestamp given_;       // The highest timestamp that was proposed.
  Timestamp base_;        // The newest grant that this leader asked for itself.
  bool stale_;            // A read without a grant came since `base_` was asked for.
  bool asking_ = false, read_since_asked_ = false;
  // Latched while `base_` was stale: they want a grant that is asked for from now on.
  std::set<Ticket> needing_;
  std::set<Ticket> covered_;  // The question under way was asked after these latched.
  Ticket next_ticket_ = 1;
  std::map<Ticket, Operation> operations_;
  std::map<TransactionId, Ticket> by_id_;
  LockTable latches_;
  std::set<TransactionId> settled_;  // Since the last Forget.
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_PARTICIPANT_H_
