// Finishes a transaction whose outcome is undecided, or not yet known to every participant. Any
// node may run a recovery at any time, even concurrently with other recoveries and with the
// coordinator. The coordinator itself finishes every transaction with one, so there is no other way
// to an outcome.
//
//   Recovery recovery(prepare.head);  // Every participant has the head.
//   while (!recovery.done())
//     for (const ShardRequest& request : recovery.Requests())  // Resend until answered.
//       recovery.Receive(answer);
//
// What happens depends on the anchor's log:
// - If it has a decision, the recovery passes that on.
// - If it has nothing, the anchor refuses the transaction for good, which aborts it.
// - If it has a prepare that commits by decision, the anchor logs an abort.
// - If it has a parallel prepare, the recovery asks each participant, which refuses if it has
//   nothing. If all are prepared, the anchor logs a commit at the highest timestamp. If one
//   refuses, the anchor logs an abort.
// In every case, the first decision in the anchor's log counts.
//
// This is a pure state machine. None of its state needs to be durable, because it only carries
// facts from log to log and starts over after a crash.
#ifndef QUADRAFT_CORE_TXN_RECOVERY_H_
#define QUADRAFT_CORE_TXN_RECOVERY_H_

#include <optional>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/shard_message.h"

namespace quadraft::txn {

class Recovery {
 public:
  explicit Recovery(TransactionHead head);
  // Starts the recovery of a coordinator that knows that it may commit. `commit` is the highest
  // timestamp of all prepares.
  Recovery(TransactionHead head, Timestamp commit);

  // Returns the requests to send or resend now. The answer to a request no longer matters once a
  // later call omits that request.
  std::vector<ShardRequest> Requests() const;
  void Receive(const ShardAnswer& answer);

  // Returns what the anchor's log says, or kUnknown until that is known. kForgotten means that the
  // transaction ended too long ago to tell how. Any remaining prepares were then aborted, because
  // the anchor keeps a commit until all participants have applied it. The client is told that the
  // outcome is unknown.
  TransactionFact outcome() const { return outcome_; }
  // Returns true once every participant has the outcome.
  bool done() const { return phase_ == Phase::kDone; }
  void Fold(RunHash* hash) const;

 private:
  enum class Phase : uint8_t { kAskAnchor, kAskParticipants, kDecide, kPassOn, kSettle, kDone };
  ShardRequest RequestTo(const BucketRange& to, ShardRequest::Kind kind) const;
  void ReceiveFromParticipant(size_t participant, const TransactionFact& fact);
  void Decide(std::optional<Timestamp> commit);
  void Know(TransactionFact outcome);

  TransactionHead head_;
  Phase phase_ = Phase::kAskAnchor;
  // Which participants have answered in the current phase.
  std::vector<bool> answered_;
  // In kAskParticipants, this is the highest timestamp so far. In kDecide, it is the commit
  // timestamp to send to the anchor, or empty for an abort.
  std::optional<Timestamp> commit_;
  TransactionFact outcome_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_RECOVERY_H_
