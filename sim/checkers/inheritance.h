// What a shard that a cut has founded must have of its sources' sessions and transactions. These
// functions restate the rules of core/txn/cut.h, and share no code with it.
#ifndef QUADRAFT_SIM_CHECKERS_INHERITANCE_H_
#define QUADRAFT_SIM_CHECKERS_INHERITANCE_H_

#include <span>

#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "core/txn/session_table.h"
#include "core/txn/transaction_table.h"

namespace quadraft::sim {

// Returns OK if `target` has exactly the sources' sessions whose home is in `buckets`, each with
// its outcomes and its remaining time. `grown_at` is the index of the entry Grow.
Status CheckInheritedSessions(const txn::SessionTable& target, BucketRange buckets,
                              std::span<const txn::SessionTable> sources, LogIndex grown_at);
// The function above passes over enrolled sessions. The target of a cut must have all their
// outcomes, and that of a new partitioner the outcomes of those whose home is in `buckets`.
Status CheckInheritedEnrolledSessions(const txn::SessionTable& target, BucketRange buckets,
                                      std::span<const txn::SessionTable> sources, bool of_cut);

// Returns OK if `target` knows exactly the sources' outcomes and has their highest timestamps. It
// must keep a commit unsettled exactly if `buckets` has the first bucket of that commit's anchor.
Status CheckInheritedTransactions(const txn::TransactionTable& target, BucketRange buckets,
                                  std::span<const txn::TransactionTable> sources);

// Returns a table with all outcomes of the sources, in which every commit is settled. Where the
// sources differ, the one that had prepared the transaction counts.
StatusOr<txn::TransactionTable> OutcomesOf(std::span<const txn::TransactionTable> sources);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_INHERITANCE_H_
