// A pure state machine that commits one update of several shards. Its second half is recovery.h.
//
// The caller first gets a timestamp T from the oracle and evaluates the update at T in all shards
// that it reads, as a snapshot read (replica_read.h). Then it drives the machine:
//
//   Coordinator coordinator(plan);
//   while (!coordinator.done())
//     for (const ShardRequest& request : coordinator.Requests())  // Resend until answered.
//       coordinator.Receive(answer);
//
// 1. Every shard that is written, or whose reads are logged, prepares. Let c be the highest
//    timestamp of these prepares.
// 2. If every shard involved has a prepare in its log, the update is committed at c, and the client
//    is answered after one round. Otherwise the read-only shards confirm that nothing changed up to
//    c, and the anchor's log decides.
// 3. A conflict, a refusal or GiveUp leads to a recovery. The coordinator never aborts on its own,
//    because another node may have committed the transaction already.
//
// The caller answers the client as soon as outcome() is known, and reports kForgotten as "outcome
// unknown". The remaining requests only clean up. Nothing has to be done after a crash, because any
// node that finds a prepare runs a recovery.
#ifndef QUADRAFT_CORE_TXN_COORDINATOR_H_
#define QUADRAFT_CORE_TXN_COORDINATOR_H_

#include <memory>
#include <optional>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/recovery.h"
#include "core/txn/shard_message.h"

namespace quadraft::txn {

struct TransactionPlan {
  // There is one prepare for each participant, in the order of the ranges. All have their locks
  // set, and the same head unless it is abridged.
  std::vector<std::shared_ptr<const Prepare>> prepares;
  // These are for the shards that are only read and log nothing. They are not participants.
  std::vector<std::shared_ptr<const Prepare>> confirms;

  // Makes a plan and fills in the heads. A transaction with confirms commits by decision, whatever
  // `mode` says. The anchor must be the range of one of the prepares.
  static TransactionPlan Make(TransactionId id, CommitMode mode, BucketRange anchor,
                              std::vector<Prepare> prepares, std::vector<Prepare> confirms);
  // Like Make, but only the anchor's prepare lists more than `listed_max` participants, which must
  // be at least two. Each other prepare lists the anchor, itself and its successors, so a
  // participant is still known if it is lost together with the anchor.
  static TransactionPlan MakeAbridged(TransactionId id, CommitMode mode, BucketRange anchor,
                                      std::vector<Prepare> prepares, std::vector<Prepare> confirms,
                                      size_t listed_max);

  // Returns the position in `prepares` of the anchor, whose head is whole.
  size_t AnchorPosition() const;
};

class Coordinator {
 public:
  explicit Coordinator(TransactionPlan plan);

  // Returns the requests to send now, as Recovery::Requests does.
  std::vector<ShardRequest> Requests() const;
  void Receive(const ShardAnswer& answer);
  // Reports that the deadline has passed or the client has gone. The caller must still wait for the
  // outcome.
  void GiveUp();

  // Returns the outcome, which is kUnknown until it is known.
  TransactionFact outcome() const;
  // Returns true if a shard has prepared and the outcome is not known yet.
  bool halfway() const;
  bool done() const { return recovery_ && recovery_->done(); }
  void Fold(RunHash* hash) const;

 private:
  const TransactionHead& head() const { return plan_.prepares[anchor_]->head; }
  void Commit();

  TransactionPlan plan_;
  size_t anchor_;
  std::vector<bool> prepared_, confirmed_;
  // The highest timestamp of the prepares so far.
  Timestamp commit_;
  TransactionFact outcome_;
  std::optional<Recovery> recovery_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_COORDINATOR_H_
