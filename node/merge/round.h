// One round, which brings what a sender knows of a mergeable graph to a receiver:
//
// 1. The sender fixes a timestamp, and gives its version vector.
// 2. The receiver does the same, and each site checks the tags that the other has of it.
//    If their erasures differ, each performs those that it lacks, and the round begins anew.
// 3. The comparison finds the subjects whose dots differ (comparison.h).
// 4. For each batch, the receiver joins the sender's dots and raises that range of its vector, in
//    one transaction.
//
// The round may break off anywhere. The sender must be read before the receiver, and no other round
// may merge in between, or a subject that looked equal could lack a dot that the vector then
// covers.
#ifndef QUADRAFT_NODE_MERGE_ROUND_H_
#define QUADRAFT_NODE_MERGE_ROUND_H_

#include <cstdint>
#include <optional>
#include <utility>

#include "node/merge/comparison.h"

namespace quadraft::node::merging {

struct RoundCounts {
  bool by_history = false;
  uint64_t subjects = 0, dots = 0, inserted = 0, deleted = 0, transactions = 0;
  // The receiver's timestamp of the last transaction.
  Timestamp committed;
  // The number of the sender's erasures, all of which the receiver has performed.
  uint64_t erasures = 0;
};

class Round {
 public:
  // A round begins anew this often if another one, or an erasure, has come first.
  static constexpr int kAttemptsMax = 6;

  // The two endpoints have been introduced. If `one_way` is true, the sender must not be changed,
  // and so does not get the receiver's erasures. The receiver then leaves out the dots that they
  // name.
  Round(SiteStore own, Endpoint& sender, Endpoint& receiver, bool one_way)
      : store_(std::move(own)), sender_(sender), receiver_(receiver), one_way_(one_way) {}

  // `hint` is that of the last round of the two sites, if there is one. A round that has compared
  // them completely replaces it.
  Task<Status> Run(std::optional<Hint>* hint);
  // These also count what a failed round has merged.
  const RoundCounts& counts() const { return counts_; }

 private:
  // Returns false if another round has merged first.
  Task<StatusOr<bool>> Attempt(std::optional<Hint>* hint);
  Task<Status> OpenSender();
  // Returns false if the sites had to exchange erasures first.
  Task<StatusOr<bool>> OpenReceiver();
  Task<StatusOr<bool>> ExchangeErasures();
  Task<StatusOr<bool>> MergeBatch(const Batch& batch);
  Task<void> End(Endpoint& site, bool completed);

  const SiteStore store_;
  Endpoint& sender_;
  Endpoint& receiver_;
  const bool one_way_;
  merge::VersionVector vector_;
  proto::MergeErasures sender_erasures_, receiver_erasures_;
  privacy::ErasureList unknown_to_sender_;
  uint64_t revision_ = 0;
  RoundCounts counts_;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_ROUND_H_
