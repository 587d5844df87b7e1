// The ids of transactions over several shards, and the entries that the shards log for them.
//
// An update that touches several shards is evaluated at a snapshot. Each shard that it writes logs
// a `Prepare`, which holds its writes and locks what it read, until a `Decide` ends it. `Refuse`
// says that a shard will never prepare a transaction, and `Forget` that outcomes are old enough to
// discard. transaction_table.h has the state that follows from these entries, and participant.h
// decides what a leader proposes. coordinator.h and recovery.h drive a transaction to its end.
// docs/adr/0018-transactions.md describes the protocol in one page.
//
// The first byte of an entry's payload gives its kind: 1 for a write set, 2 for a SessionCommand, 3
// for a clear, 4 for one of those behind a timestamp (stamp.h), and 5 for the entries of this file.
#ifndef QUADRAFT_CORE_TXN_TRANSACTION_H_
#define QUADRAFT_CORE_TXN_TRANSACTION_H_

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "core/txn/lock_table.h"
#include "core/txn/session.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

// The most participants that one transaction may have.
inline constexpr size_t kParticipantsMax = kShardBucketCount;

// Identifies one attempt of one transaction. Ids are ordered by age: in a conflict, the lower one
// waits and the higher one gives up.
struct TransactionId {
  // The timestamp of the first attempt, so that the transaction keeps its age when it is retried.
  Timestamp first_grant;
  // The timestamp at which this attempt read. The comments in this folder call it T.
  Timestamp snapshot;
  // The incarnation of the node that coordinates the transaction.
  uint64_t incarnation = 0;
  // The number of the attempt within that incarnation.
  uint64_t number = 0;
  friend constexpr auto operator<=>(const TransactionId&, const TransactionId&) = default;
};
// Returns the first grant, snapshot, incarnation (in hexadecimal) and number, as in "7.9.5f.1".
std::string FormatTransactionId(const TransactionId& id);

enum class CommitMode : uint8_t {
  // The transaction is committed once the anchor's log says so.
  kByDecision = 1,
  // The transaction is committed once every participant's log has its prepare.
  kParallel = 2,
};

// Everything that a node needs to know to finish a transaction. Each prepare contains it.
struct TransactionHead {
  TransactionId id;
  CommitMode mode = CommitMode::kByDecision;
  // The participant whose log has the decision.
  BucketRange anchor;
  // All shards that log a prepare, in ascending order.
  std::vector<BucketRange> participants;
  // If this is true, `participants` has the anchor and only some of the others. The transaction
  // then commits by decision, and the anchor's own prepare lists all.
  bool abridged = false;

  // Adds what another head of the same transaction says about the participants.
  void Unite(const TransactionHead& other);
  friend bool operator==(const TransactionHead&, const TransactionHead&) = default;
};

// Returns the lock that lets only one copy of an update in a session be under way. No quad has it.
Footprint::Terms LockOf(const SessionCommand& update);

struct Prepare {
  TransactionHead head;
  // The participant that this prepare is for.
  BucketRange range;
  // The participant's leader chooses this timestamp. The transaction commits at it or later.
  Timestamp timestamp;
  // The output of EncodeWriteSet or EncodeClear. It is empty if the transaction only reads here.
  std::string writes;
  std::vector<ReadPattern> reads;
  // For an update in a session, this is its EncodeSessionCommand without the writes. The shard that
  // keeps the session records the outcome with the commit. It is empty for other shards and for
  // other updates.
  std::string session;
  // The counts of all shards together, for the session's outcome.
  uint64_t inserted = 0, deleted = 0;
  // The locks on the writes, the reads and the session's sequence number. SetLocks computes them,
  // and so does decoding.
  std::shared_ptr<const Footprint> locks;
  // The coordinator has not read the shard, and counts on every written quad being a change. The
  // leader turns the prepare away if one is not. This travels in requests, and is not logged.
  bool expects_changes = false;
  // The generation of the partitioner by which the coordinator has divided the transaction. Shards
  // of two generations may have the same range. This is not logged either.
  uint64_t generation = 0;
  bool OfAnchor() const { return range == head.anchor; }
  // Returns DataLoss if `writes` or `session` is malformed.
  Status SetLocks();
};
struct Decide {
  TransactionId id;
  bool commit = false;
  // For a commit, this is the highest timestamp of all prepares.
  Timestamp timestamp;
};
struct Refuse {
  TransactionId id;
};
// From this entry on, the shard refuses prepares with a snapshot below `oldest_grant`, so it need
// not keep the outcomes of such transactions.
struct Forget {
  Timestamp oldest_grant;
  // The commits that have this shard as their anchor and that every participant has applied.
  std::vector<TransactionId> settled;
};
using TransactionEntry = std::variant<Prepare, Decide, Refuse, Forget>;

bool IsTransactionEntry(std::string_view payload);
std::string EncodeTransactionEntry(const TransactionEntry& entry);
// Returns DataLoss if `payload` is malformed.
StatusOr<TransactionEntry> DecodeTransactionEntry(std::string_view payload);
// Returns the decision if `payload` is a Decide. Other entries, which may be long, are not decoded.
std::optional<Decide> DecisionOf(std::string_view payload);
// Returns the head if `payload` is a Prepare, or the first piece of one. The rest is not decoded.
std::optional<TransactionHead> HeadOfPrepare(std::string_view payload);

// What a shard's log says of a transaction.
enum class TransactionStatus : uint8_t {
  // The log has nothing, and the prepare may still come.
  kUnknown = 0,
  // The transaction holds its locks.
  kPrepared = 1,
  kCommitted = 2,
  kAborted = 3,
  // The transaction was never prepared here, and never will be.
  kRefused = 4,
  // The log has nothing, and the prepare would be refused as too old. The transaction ended long
  // ago, with either outcome.
  kForgotten = 5,
};
struct TransactionFact {
  TransactionStatus status = TransactionStatus::kUnknown;
  // The timestamp of the prepare or of the commit.
  Timestamp timestamp;
  bool decided() const { return status >= TransactionStatus::kCommitted; }
  friend bool operator==(const TransactionFact&, const TransactionFact&) = default;
};
std::string_view NameOf(TransactionStatus status);

void PutTransactionId(std::string* out, const TransactionId& id);
bool GetTransactionId(std::string_view* in, TransactionId* id);
void PutPrepare(std::string* out, const Prepare& prepare);
// Decodes a prepare, or returns DataLoss. `logged` is true if the prepare is for a participant, and
// false if it is for a shard that is only read.
Status GetPrepare(std::string_view* in, Prepare* prepare, bool logged = true);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TRANSACTION_H_
