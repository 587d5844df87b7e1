// The transactions of one shard, as its replicated state holds them (transaction.h).
//
//   auto applied = table.Apply(entry);                    // In the order of the log, with all other entries:
//   if (applied.commit) WriteRows(applied.commit->writes, applied.fact.timestamp);
//   table.Wrote(timestamp);                               // Of an update that touches this shard only.
//
// Deterministic: what it holds follows from the entries alone. Of a transaction the first word counts:
//   unknown  -> prepared | refused        prepared -> committed | aborted        anything else changes nothing.
// Invariants: 1. a prepared transaction stays until it is decided, however old; 2. an outcome stays until a copy of its prepare would be
// refused for its age; 3. a commit stays at the anchor until every participant has applied it; 4. `summary` is of what is there.
// Bounded: a leader proposes no prepare while kTransactionsMax are known (participant.h).
#ifndef QUADRAFT_CORE_TXN_TRANSACTION_TABLE_H_
#define QUADRAFT_CORE_TXN_TRANSACTION_TABLE_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/lock_table.h"
#include "core/txn/transaction.h"

namespace quadraft::txn {

inline constexpr size_t kTransactionsMax = 1 << 20;

// What a table comes to.
struct TransactionSummary {
  Timestamp last;          // The highest timestamp of any row that was written.
  Timestamp oldest_grant;  // Prepares of older snapshots are refused.
  uint64_t count = 0;
  Hash128 digest;  // The sum of the fingerprints of all encoded records.
  friend bool operator==(const TransactionSummary&, const TransactionSummary&) = default;
};

class TransactionTable {
 public:
  struct Record {
    TransactionFact fact;
    // Of a prepared one, and without its writes and reads of a commit that is not settled.
    std::shared_ptr<const Prepare> prepare;
    // The table sets these: its part of the digest, and under what a prepared one holds its locks.
    Hash128 print;
    LockTable::Holder holder = 0;
  };
  using Records = std::map<TransactionId, std::shared_ptr<const Record>>;

  struct Applied {
    // What the log says of the transaction now: its proposer is told that, whatever it proposed.
    TransactionFact fact;
    // Set when the entry committed it: write these rows, at the timestamp of `fact`.
    std::shared_ptr<const Prepare> commit;
  };
  Applied Apply(TransactionEntry entry);
  void Wrote(Timestamp timestamp);

  TransactionFact Find(const TransactionId& id) const;
  // Null: it is not prepared.
  std::shared_ptr<const Prepare> FindPrepared(const TransactionId& id) const;
  // The prepared transactions that write what `reader` reads, with a timestamp of at most `up_to`.
  std::vector<TransactionId> Writers(const Footprint& reader,
                                     std::optional<Timestamp> up_to = std::nullopt) const;
  // A prepared one that `other` may not run beside; with `older_than`, only those that are older.
  std::optional<TransactionId> FindConflict(const Footprint& other,
                                            const TransactionId* older_than = nullptr) const;
  bool has_prepared() const { return !prepared_.empty(); }
  size_t prepared_count() const { return holders_.size(); }
  // No row at or below this will come any more.
  Timestamp resolved() const;

  // Transactions that somebody has to end (recovery.h): what has been prepared for long, and commits that are not known to be applied everywhere.
  std::vector<TransactionHead> Unfinished() const;

  const TransactionSummary& summary() const { return summary_; }

  // ---- For the store. A copy of the records is a snapshot's: they never change.
  const Records& records() const { return records_; }
  static std::string Encode(const TransactionId& id, const Record& record);
  // DataLoss: malformed, or there already. Records may come in any order; then SetTimes. They count as changed.
  Status Restore(std::string_view encoded);
  void SetTimes(Timestamp last, Timestamp oldest_grant);
  // Which ones changed, came or went since this was last called.
  std::set<TransactionId> TakeChanged() { return std::exchange(changed_, {}); }

 private:
  TransactionFact Set(const TransactionId& id, Record record);
  void Remove(const TransactionId& id);
  void DropOld();
  Applied ApplyPrepare(Prepare prepare);
  Applied ApplyDecide(const Decide& decide);
  bool TooOld(const TransactionId& id) const { return id.snapshot < summary_.oldest_grant; }

  Records records_;
  std::set<std::pair<Timestamp, TransactionId>> forgettable_;  // By snapshot.
  std::set<TransactionId> unfinished_;                         // The others.
  std::map<Timestamp, std::set<TransactionId>> prepared_;      // By timestamp.
  LockTable locks_;                                            // Of the prepared ones.
  std::map<LockTable::Holder, TransactionId> holders_;
  std::set<TransactionId> changed_;
  TransactionSummary summary_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TRANSACTION_TABLE_H_
