// Decides when a transaction of plain data goes to its shards without reading them first.
//
// Such an update reads only to count the quads that it changes. A blind one assumes that it changes
// all, and the leaders check that when they prepare it (txn::Prepare::expects_changes). A wrong
// guess costs an aborted attempt. The read also shows that the shards answer, before the update
// takes locks that it cannot release without them. So a node writes blindly only during a run of
// commits that would have guessed right, and only to shards whose leaders its own replicas follow
// or have just answered it.
#ifndef QUADRAFT_NODE_UPDATE_BLIND_WRITES_H_
#define QUADRAFT_NODE_UPDATE_BLIND_WRITES_H_

#include "node/update/update_attempt.h"

namespace quadraft::node {

class BlindWrites {
 public:
  // A run counts from this many commits, and ends after a pause of this length.
  static constexpr uint64_t kRunMin = 16;
  static constexpr Duration kPauseMax = milliseconds(50);
  // The leaders look the quads up on the event loop.
  static constexpr size_t kBytesMax = 16u << 10;

  BlindWrites(const Clock& clock, const Shards& shards) : clock_(clock), shards_(shards) {}

  // Both take updates that are routed as transactions, and ignore all but small plain data.
  bool Allows(const PendingUpdate& update) const;
  void NoteAttempt(const PendingUpdate& update, bool changed_all);

 private:
  const Clock& clock_;
  const Shards& shards_;
  uint64_t run_ = 0;
  MonotonicTime run_ends_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_BLIND_WRITES_H_
