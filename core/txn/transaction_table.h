// The transactions of one shard, as part of its replicated state (transaction.h).
//
//   auto applied = table.Apply(entry);  // In log order with all other entries.
//   if (applied.commit) WriteRows(applied.commit->writes, applied.fact.timestamp);
//   table.Wrote(timestamp);             // For an update that touches only this shard.
//
// The table is deterministic: its content follows from the entries alone. An unknown transaction
// can become prepared or refused, and a prepared one can become committed or aborted. The first
// such entry counts, and any other changes nothing.
//
// Invariants:
// 1. A prepared transaction stays until it is decided, however old it is.
// 2. An outcome stays until a copy of its prepare would be refused as too old.
// 3. A commit stays at the anchor until every participant has applied it.
// 4. `summary` describes exactly what is in the table.
//
// The table is bounded, because a leader proposes no prepare while it knows kTransactionsMax
// transactions (participant.h).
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

// Summarizes a table.
struct TransactionSummary {
  // The highest timestamp of any row that was written.
  Timestamp last;
  // Prepares of older snapshots are refused.
  Timestamp oldest_grant;
  uint64_t count = 0;
  // The sum of the fingerprints of all encoded records.
  Hash128 digest;
  friend bool operator==(const TransactionSummary&, const TransactionSummary&) = default;
};

class TransactionTable {
 public:
  struct Record {
    TransactionFact fact;
    // This is set for a prepared transaction. A commit that is not settled keeps it without the
    // writes and reads.
    std::shared_ptr<const Prepare> prepare;
    // The table sets these two: the record's part of the digest, and the holder of a prepared
    // transaction's locks.
    Hash128 print;
    LockTable::Holder holder = 0;
  };
  using Records = std::map<TransactionId, std::shared_ptr<const Record>>;

  struct Applied {
    // What the log now says about the transaction. The proposer gets this answer, whatever it
    // proposed.
    TransactionFact fact;
    // This is set if the entry committed the transaction. The caller writes these rows at the
    // timestamp of `fact`.
    std::shared_ptr<const Prepare> commit;
  };
  Applied Apply(TransactionEntry entry);
  void Wrote(Timestamp timestamp);

  TransactionFact Find(const TransactionId& id) const;
  // Returns null if the transaction is not prepared.
  std::shared_ptr<const Prepare> FindPrepared(const TransactionId& id) const;
  // Returns the prepared transactions that write what `reader` reads and have a timestamp of at
  // most `up_to`.
  std::vector<TransactionId> Writers(const Footprint& reader,
                                     std::optional<Timestamp> up_to = std::nullopt) const;
  // Returns a prepared transaction that conflicts with `other`. If `older_than` is set, only older
  // transactions count.
  std::optional<TransactionId> FindConflict(const Footprint& other,
                                            const TransactionId* older_than = nullptr) const;
  bool has_prepared() const { return !prepared_.empty(); }
  size_t prepared_count() const { return holders_.size(); }
  // Returns the timestamp at or below which no more rows will be written.
  Timestamp resolved() const;

  // Returns the transactions that a recovery may have to finish (recovery.h): the prepared ones,
  // and the commits that are not known to be applied everywhere.
  std::vector<TransactionHead> Unfinished() const;

  const TransactionSummary& summary() const { return summary_; }

  // ---- The interface for the store
  //
  // Records are immutable, so a copy of this map is a snapshot.
  const Records& records() const { return records_; }
  static std::string Encode(const TransactionId& id, const Record& record);
  // Adds an encoded record, which then counts as changed. Records may come in any order, and
  // SetTimes follows them. Returns DataLoss if the record is malformed or exists already.
  Status Restore(std::string_view encoded);
  // Adds a record of another table, and shares it with that table if it is an outcome. It replaces
  // any record of the same transaction, and counts as changed. Ascending ids are the fastest.
  void Adopt(const TransactionId& id, std::shared_ptr<const Record> record);
  // Removes all records, which then count as changed. The times stay.
  void Clear();
  void SetTimes(Timestamp last, Timestamp oldest_grant);
  // Returns the transactions that were changed, added or removed since the last call.
  std::set<TransactionId> TakeChanged() { return std::exchange(changed_, {}); }

 private:
  TransactionFact Set(const TransactionId& id, Record record);
  void Remove(const TransactionId& id);
  void DropOld();
  Applied ApplyPrepare(Prepare prepare);
  Applied ApplyDecide(const Decide& decide);
  bool TooOld(const TransactionId& id) const { return id.snapshot < summary_.oldest_grant; }

  Records records_;
  // The outcomes that may be forgotten, ordered by snapshot.
  std::set<std::pair<Timestamp, TransactionId>> forgettable_;
  // All transactions that are not in `forgettable_`.
  std::set<TransactionId> unfinished_;
  // The prepared transactions, by timestamp.
  std::map<Timestamp, std::set<TransactionId>> prepared_;
  // The locks of the prepared transactions.
  LockTable locks_;
  std::map<LockTable::Holder, TransactionId> holders_;
  std::set<TransactionId> changed_;
  TransactionSummary summary_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TRANSACTION_TABLE_H_
