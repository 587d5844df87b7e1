// Repeats the erasures that a recovery may have undone.
//
// A recovered shard continues from a replica that may lack the latest updates, so it can have the
// quads of an erasure whose entry survives in another shard or as a copy (erasure_copies.h). That
// cannot happen to an erasure that a compaction has finished, because every replica has applied it.
// So after a recovery the leader searches the dataset for the hashes of all unfinished erasures,
// and erases what it finds under new entries. A compaction does the same first, in case the leader
// has not got to it.
//
// The history ends at a recovery, so nothing tells a revived quad from one that was inserted after
// the erasure. Both are deleted.
#ifndef QUADRAFT_NODE_PRIVACY_UNDONE_ERASURES_H_
#define QUADRAFT_NODE_PRIVACY_UNDONE_ERASURES_H_

#include <string>
#include <string_view>

#include "node/privacy/eraser.h"
#include "node/privacy/privacy_store.h"

namespace quadraft::node {

// This record has the last value of UndoneErasures::Epoch for which erasures were repeated.
inline constexpr std::string_view kRepeatedErasuresRecord = "privacy/repeated";

class UndoneErasures {
 public:
  // After a failure, such as a second shard that is still lost, the leader waits for a time that
  // doubles between these two.
  static constexpr Duration kRetryPauseMin = seconds(1), kRetryPauseMax = seconds(16);

  UndoneErasures(PrivacyStore& store, Eraser& eraser);

  // Returns OK once no erasure is left that a recovery may have undone.
  Task<Status> Repeat();

 private:
  Task<StatusOr<Duration>> Look();
  // The first `lost` erasures get a new entry even if none of their quads has come back, because a
  // restore needs it.
  Task<Status> RepeatAll(privacy::ErasureList erasures, size_t lost);
  Task<Status> RepeatOne(const privacy::Erasure& erasure, privacy::TermSet found);

  PrivacyStore& store_;
  Eraser& eraser_;
  // The epoch in which this node has last looked for undone erasures.
  std::string looked_at_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_UNDONE_ERASURES_H_
