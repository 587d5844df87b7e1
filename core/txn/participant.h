// The part that a shard's leader plays in transactions. It decides what to propose, at which
// timestamps, and which timestamps are closed for readers.
//
// This is a pure state machine. It holds what a leader keeps in memory and loses with its
// leadership. The caller passes in the replicated state (transaction_table.h).
//
//   auto step = participant.Handle(table, request, changed);  // From a coordinator or a recovery.
//   if (step.answer) send it                                  // See duty 4.
//   if (step.propose)
//     participant.Proposed(step.ticket, log.Propose(EncodeTransactionEntry(*step.propose)));
//   else wait for a change and call Handle again              // See duty 5.
//
// The caller has these duties:
//   1. Create a Participant when the node leads and has applied an entry of its own term. Destroy
//      it when the node loses the leadership.
//   2. Propose what a call returned in the same turn of the event loop, in the order of the calls,
//      and report its index with Proposed.
//   3. Apply an entry to the table first, and then call Ended with its ticket. Also call Ended for
//      a proposal that was dropped.
//   4. If an output has `confirm_leadership` set, send it only after a quorum has confirmed this
//      leadership in a round that began after the call. Other answers are facts in the log and may
//      be sent at once.
//   5. After any call of Proposed, Ended, Granted or SetClosed, handle the waiting requests again,
//      in the order in which they came. Call GiveUp for a request that is abandoned.
//   6. When wants_grant() is true, call Asked, ask the oracle for a timestamp (a "grant"), and then
//      call Granted. Call NotGranted if the oracle does not answer.
//   7. Before a split or a merge (cut.h), call SetClosed and wait for IsQuiet. Propose the freeze
//      in that turn, and nothing behind it. Once the leadership is confirmed for duty 4 or for a
//      read, check that the shard is not frozen. Each new shard starts with a new Participant.
//   8. In a merge, freeze neither source until IsDrained is true for both. A frozen shard cannot
//      log a refusal, and a transaction that is prepared in the other source may need one to end.
//
// An operation's timestamp is the maximum of its own grant, `base_`, read_floor + 1, and all
// timestamps that were assigned before. It is therefore above every timestamp that was closed for
// readers, above everything that a reader without a grant may have seen elsewhere, and never above
// the highest grant + 1. docs/adr/0018-transactions.md explains why each term is needed.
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

// The most operations that may be latched at the same time. Further ones are rejected.
inline constexpr size_t kOperationsMax = 1 << 16;

class Participant {
 public:
  // Identifies an operation that is latched or proposed. Tickets start at 1.
  using Ticket = uint64_t;
  // Returns true if any applied row that matches one of `reads` was written in (after, up_to].
  using RowsChanged = absl::FunctionRef<bool(const std::vector<ReadPattern>& reads, Timestamp after,
                                             std::optional<Timestamp> up_to)>;

  // Creates the leader of a shard that never splits or merges. It checks no ranges.
  Participant();
  // Creates the leader of the shard with the buckets `range`. It takes a prepare or a confirmation
  // only if that names exactly this range, and other requests only if it owns the first bucket of
  // the range that they name. It answers the rest with kConflict, which binds nobody.
  explicit Participant(BucketRange range);

  // ---- Transactions over several shards
  struct Step {
    std::optional<ShardAnswer> answer;
    // If this is true, the caller confirms the leadership before it sends `answer`.
    bool confirm_leadership = false;
    // The caller proposes this entry and handles the request again once it is applied. The log then
    // has the answer.
    std::optional<TransactionEntry> propose;
    // The ticket of `propose`.
    Ticket ticket = 0;
  };
  // If the step has neither an answer nor a proposal, the request waits (duty 5).
  Step Handle(const TransactionTable& state, const ShardRequest& request, RowsChanged changed);
  // Returns the answer that the log already has, if any. Any replica may give this answer.
  static std::optional<ShardAnswer> KnownAnswer(const TransactionTable& state,
                                                const ShardRequest& request);
  // Reports that this prepare will not be requested again. Frees its latches, unless it is
  // proposed.
  void GiveUp(const TransactionId& id);
  // Returns the entry that discards the outcomes of snapshots below `oldest_grant`, which the
  // caller must propose. Returns nullopt if no entry is needed.
  std::optional<Forget> TakeForget(const TransactionTable& state, Timestamp oldest_grant);

  // ---- Splits and merges
  //
  // A closed leader answers each prepare that it has not proposed yet with kConflict, and serves
  // everything else. The prepares must not wait, because two closed shards could then wait for each
  // other.
  void SetClosed(bool closed) { closed_ = closed; }
  bool closed() const { return closed_; }
  // Returns true if the leader is closed, and no prepare is proposed or waits for its decision.
  // This stays true until the leader reopens, while updates and refusals are still served.
  bool IsDrained(const TransactionTable& state) const;
  // Returns true if no transaction is prepared, and no operation is latched or proposed.
  bool IsQuiet(const TransactionTable& state) const;

  // ---- Updates of this shard alone
  //
  // Returns true if an update must wait. Check this together with the evaluation's snapshot
  // (node/shard/latches.h), in the same turn of the event loop as Latch.
  bool MustWait(const TransactionTable& state, const Footprint& locks) const;
  Ticket Latch(std::shared_ptr<const Footprint> locks);
  // Returns the update's timestamp, and the caller must then propose it at once. Returns nullopt if
  // a grant is needed first (duty 6), after which the caller calls again. `grant` must have been
  // requested after the update began.
  std::optional<Timestamp> Stamp(const TransactionTable& state, Ticket ticket, Timestamp grant);
  bool full() const { return operations_.size() >= kOperationsMax; }

  // ---- Reads
  //
  // A read of the latest state of this shard alone needs no grant. It begins with its read barrier.
  struct LatestRead {
    std::shared_ptr<const Footprint> reads;
    // The latched writes that the read may have to see.
    std::set<Ticket> awaited;
  };
  LatestRead BeginLatest(std::shared_ptr<const Footprint> reads);
  // Returns the index that a replica must apply before it reads, or nullopt if the read must wait.
  // The caller confirms the leadership now, and uses the commit index that the quorum confirms if
  // that is higher.
  std::optional<LogIndex> LatestIndex(const LatestRead& read) const;
  // Reads that share one barrier can instead wait for all operations that are under way, whatever
  // they write: until HasEndedBefore is true for the ticket that this returns.
  Ticket BeginLatestOfAll();
  bool HasEndedBefore(Ticket ticket) const {
    return operations_.empty() || operations_.begin()->first >= ticket;
  }
  // Closes `snapshot`: every write at or below it is in the log up to the returned index. As with
  // LatestIndex, the index is a lower bound and the caller must confirm the leadership.
  // replica_read.h describes what a replica does next.
  LogIndex Promise(Timestamp snapshot);

  // ---- Progress that the caller reports
  void Proposed(Ticket ticket, LogIndex index);
  void Ended(Ticket ticket);
  bool wants_grant() const;
  void Asked();
  void Granted(Timestamp grant);
  void NotGranted();

  Timestamp read_floor() const { return read_floor_; }
  // Hashes everything that later calls depend on. Machines that differ only in the numbers of their
  // tickets and entries have the same hash. `applied` is the applied index of the state.
  void Fold(RunHash* hash, LogIndex applied) const;
  // Returns the rank of `ticket` among the operations under way, or their count if it is not one of
  // them.
  uint64_t RankOf(Ticket ticket) const;

 private:
  enum class Kind : uint8_t { kWrite = 1, kPrepare = 2, kOutcome = 3 };
  struct Operation {
    Kind kind = Kind::kWrite;
    // This is empty for kWrite.
    std::optional<TransactionId> id;
    bool proposed = false;
    // This is set once the operation is proposed. It is zero for an outcome without a timestamp.
    Timestamp timestamp;
    // This is set once the operation is proposed.
    LogIndex index;
  };
  Step HandlePrepare(const TransactionTable& state, const ShardRequest& request,
                     RowsChanged changed);
  Step HandleConfirm(const TransactionTable& state, const ShardRequest& request,
                     RowsChanged changed);
  Step HandleInquire(const ShardRequest& request);
  Step HandleDecide(const TransactionTable& state, const ShardRequest& request);
  Step ProposePrepare(const TransactionTable& state, Ticket ticket, const ShardRequest& request);
  Step ProposeOutcome(const TransactionId& id, TransactionEntry entry, Timestamp timestamp);

  // Returns true if a prepare or a confirmation for `range` is meant for this shard as it is.
  bool Fits(const BucketRange& range) const;
  Ticket Add(Operation operation, std::shared_ptr<const Footprint> locks);
  // Returns true if a latched operation conflicts with `locks`. If `older_than` is set, only older
  // transactions count.
  bool IsLatched(const Footprint& locks, const TransactionId* older_than = nullptr) const;
  bool AwaitsGrant(Ticket ticket) const {
    return needing_.contains(ticket) || covered_.contains(ticket);
  }
  // Returns the latched operations that write what `reads` reads and that `counts` accepts.
  std::vector<Ticket> Writers(const Footprint& reads,
                              absl::FunctionRef<bool(const Operation&)> counts) const;
  Timestamp Next(const TransactionTable& state, Timestamp grant) const;

  // This is empty if ranges are not checked.
  std::optional<BucketRange> range_;
  bool closed_ = false;
  // The highest timestamp that was closed for a reader.
  Timestamp read_floor_;
  // The highest timestamp that was proposed.
  Timestamp given_;
  // The newest grant that this leader asked for itself.
  Timestamp base_;
  // True if a read without a grant has arrived since `base_` was requested.
  bool stale_;
  bool asking_ = false, read_since_asked_ = false;
  // The operations that were latched while `base_` was stale. They need a grant that is requested
  // from now on.
  std::set<Ticket> needing_;
  // The operations that were latched before the pending request for a grant was sent.
  std::set<Ticket> covered_;
  Ticket next_ticket_ = 1;
  std::map<Ticket, Operation> operations_;
  std::map<TransactionId, Ticket> by_id_;
  LockTable latches_;
  // The transactions that were settled since the last Forget.
  std::set<TransactionId> settled_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_PARTICIPANT_H_
