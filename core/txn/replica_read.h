// The steps that any replica of a shard takes for a read, once it has applied the index that the
// leader named (LatestIndex and Promise in participant.h).
//
//   ReplicaRead read(locks, snapshot);  // Without a snapshot, it reads the latest state.
//   while (auto id = read.WaitsFor(table)) ...  // Apply more, or ask the anchor and call Learn.
//
// The caller then takes its view at once. The view consists of the rows at or below `snapshot` in
// the state that WaitsFor has seen, with read.Ahead() on top.
//
// A prepared transaction may be committed already, at a timestamp that the reader must see. Each
// new state must be checked again, because a transaction may have prepared since the read began.
#ifndef QUADRAFT_CORE_TXN_REPLICA_READ_H_
#define QUADRAFT_CORE_TXN_REPLICA_READ_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/txn/transaction_table.h"

namespace quadraft::txn {

class ReplicaRead {
 public:
  ReplicaRead(std::shared_ptr<const Footprint> reads, std::optional<Timestamp> snapshot);

  // Returns a transaction that must be decided first, or nullopt if the caller may read exactly
  // this state.
  std::optional<TransactionId> WaitsFor(const TransactionTable& state);
  // Reports what the log of the transaction's anchor says. A snapshot read then need not wait for
  // the decision in this shard's log. A read of the latest state still waits: if it saw a commit
  // before `last` covers it, a later prepare could get a lower timestamp.
  void Learn(const TransactionId& id, const TransactionFact& fact);
  // Returns the transactions that are prepared in the state that WaitsFor saw last, and whose
  // writes belong to the snapshot according to their anchors.
  const std::vector<std::shared_ptr<const Prepare>>& Ahead() const { return ahead_; }
  void Fold(RunHash* hash) const;

 private:
  std::shared_ptr<const Footprint> reads_;
  std::optional<Timestamp> snapshot_;
  std::map<TransactionId, TransactionFact> learnt_;
  std::vector<std::shared_ptr<const Prepare>> ahead_;
  // Only a planted bug uses this.
  std::optional<std::set<TransactionId>> first_seen_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_REPLICA_READ_H_
