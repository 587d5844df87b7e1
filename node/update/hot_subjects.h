// Makes the transactions of one node take turns once they have begun to conflict.
//
// Of many transactions on the same subjects only one can commit at a time, and all others log
// prepares and refusals in vain. So one that has lost a conflict opens a queue, and later ones with
// the same key join it. The first of a queue may claim those behind it, commit them with itself
// (update_group.h), and hand them their answers.
#ifndef QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_
#define QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "node/base/wakeup.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class HotSubjects {
 public:
  // A transaction goes ahead once its queue has stood still for this time, so that a slow one holds
  // up no other for long.
  static constexpr Duration kWaitMax = seconds(1);
  // A queue stays open for this long after a group has emptied it.
  static constexpr Duration kKeptOpenFor = milliseconds(50);
  // The first of a queue waits this long for the clients of the last group to come back.
  static constexpr Duration kGatherMax = milliseconds(2);
  // A transaction claims at most this many others.
  static constexpr size_t kClaimedMax = 64;

  struct Waiter {
    explicit Waiter(Env& env) : wakeup(env) {}
    // Ends the claim. An update without an answer was not done, and waits on.
    void Release();

    Wakeup wakeup;
    // This is null unless the update waits.
    const PendingUpdate* update = nullptr;
    bool claimed = false;
    // Such an update is not claimed again.
    bool ended_a_group = false;
    std::optional<StatusOr<proto::MutationResponse>> answer;
  };
  using WaiterPtr = std::shared_ptr<Waiter>;

  // One transaction's place in a queue, which it keeps over all its attempts.
  class Turn {
   public:
    Turn(HotSubjects& subjects, const PendingUpdate& update)
        : subjects_(subjects), update_(update) {}
    Turn(const Turn&) = delete;
    ~Turn();

    // Call this before each attempt. Returns true if the transaction has joined an open queue.
    Task<bool> Await(bool has_conflicted);
    // Returns the update's answer if another transaction has taken it along.
    std::optional<StatusOr<proto::MutationResponse>> answer() const;

    // Call this before asking for a snapshot. It notes the updates that wait now, because a later
    // one must come after commits that the snapshot may lack.
    void NoteFollowers();
    // Claims those of them that still wait and can share the snapshot. The caller must release
    // each.
    std::vector<WaiterPtr> ClaimFollowers();

   private:
    HotSubjects& subjects_;
    const PendingUpdate& update_;
    // The transaction is in the queue of `key_` unless `self_` is null.
    WaiterPtr self_;
    uint64_t key_ = 0;
    std::list<WaiterPtr>::iterator place_;
    std::vector<WaiterPtr> followers_;
  };

  explicit HotSubjects(Env& env) : env_(env) {}

 private:
  struct Queue {
    // Each element belongs to an open request, which bounds their number.
    std::list<WaiterPtr> waiters;
    // The length of the queue when a transaction last claimed others.
    size_t expected = 0;
    // When a transaction last left the queue.
    MonotonicTime moved;
  };
  void CloseIdleQueues();

  Env& env_;
  std::map<uint64_t, Queue> queues_;
  // The empty queues, with the times at which they close.
  std::map<uint64_t, MonotonicTime> idle_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_
