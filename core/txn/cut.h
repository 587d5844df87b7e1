// Divides and unites the transactions and sessions of shards when they split or merge.
//
// A cut freezes its source shards and founds new ones. Every replica derives the new shards' tables
// from the frozen ones, so these functions are deterministic:
//
//   QR_ASSIGN_OR_RETURN(TransactionTable lower, PartOf(frozen, {0, 8192}));      // A split.
//   QR_ASSIGN_OR_RETURN(TransactionTable upper, PartOf(frozen, {8192, 16384}));
//   QR_ASSIGN_OR_RETURN(TransactionTable whole, Unite(lower, upper));            // A merge.
//
// A transaction names its participants by the ranges that they had when it began. After a cut, the
// shard that owns the first bucket of such a range answers for it (participant.h). A shard is
// frozen only while it has no prepared transaction, so locks never have to be divided.
//
// A cut is already decided when these functions run, so they fail only on input that a frozen state
// cannot have. They ignore the limits of the tables for the same reason. A united table may exceed
// its limit, and then does not grow until it has shrunk below it.
//
// The results share their immutable records with the arguments. Everything in a result counts as
// changed, in the sense of TakeChanged.
#ifndef QUADRAFT_CORE_TXN_CUT_H_
#define QUADRAFT_CORE_TXN_CUT_H_

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "core/txn/session.h"
#include "core/txn/session_table.h"
#include "core/txn/transaction_table.h"

namespace quadraft::txn {

// Returns the bucket whose shard keeps the session. `grown_at` is the index of the entry that made
// the cluster elastic. Sessions from before that entry have their home in bucket 0.
uint32_t HomeBucketOf(const SessionId& session, LogIndex grown_at);

// Returns the table of the half of a split that gets the buckets `half`. Each half keeps the
// outcomes, `last` and `oldest_grant`, because a later merge can restore any range that a delayed
// prepare names. A commit that is not settled stays so only in the half with the first bucket of
// its anchor. Returns FailedPrecondition if a transaction is prepared.
StatusOr<TransactionTable> PartOf(const TransactionTable& source, BucketRange half);

// Returns the table of a merged shard. It has the outcomes of both tables, and the higher `last`
// and `oldest_grant`. Returns FailedPrecondition if a transaction is prepared.
StatusOr<TransactionTable> Unite(const TransactionTable& lower, const TransactionTable& upper);

// Adds the outcomes and the times of `more` to `table`, by the rules of Unite.
void AddOutcomes(const TransactionTable& more, TransactionTable* table);

// Returns the rows of the sessions whose home is in `buckets`, with their outcomes and their
// remaining time. A change of the partitioner brings all outcomes of a session to its home by this.
SessionTable WithHomeIn(const SessionTable& source, BucketRange buckets, LogIndex grown_at);

// Returns those rows for `half`, and as guests the outcomes of all other enrolled sessions. An
// outcome does not record its place, so both halves of a split need it.
StatusOr<SessionTable> PartOf(const SessionTable& source, BucketRange half, LogIndex grown_at);

// Returns the sessions of both tables on the clock of `lower`. Each session keeps its outcomes and
// its remaining time. Returns DataLoss if a deadline is too large for that clock.
StatusOr<SessionTable> Unite(const SessionTable& lower, const SessionTable& upper);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_CUT_H_
