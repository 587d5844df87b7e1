// Makes the transactions of one node take turns once they have begun to conflict.
//
// Of many transactions on the same subjects only one can commit at a time, and all others log
// prepares and refusals in vain. So one that has lost a conflict opens a queue, and later ones with
// the same key join it for as long as it is not empty. Only progress depends on the queues.
#ifndef QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_
#define QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "core/base/task.h"
#include "node/base/wakeup.h"

namespace quadraft::node {

class HotSubjects {
  using Queue = std::list<std::shared_ptr<Wakeup>>;

 public:
  // A transaction goes ahead after this time, so that a slow one holds up no other for long.
  static constexpr Duration kWaitMax = seconds(1);

  // One transaction's place in a queue, which it keeps over all its attempts.
  class Turn {
   public:
    explicit Turn(HotSubjects& subjects) : subjects_(subjects) {}
    Turn(const Turn&) = delete;
    ~Turn();

    // Call this before each attempt. Returns true if the transaction had to wait for another.
    Task<bool> Await(uint64_t key, bool has_conflicted, MonotonicTime deadline);

   private:
    HotSubjects& subjects_;
    std::optional<uint64_t> key_;
    Queue::iterator place_;
  };

  explicit HotSubjects(Env& env) : env_(env) {}

  bool empty() const { return queues_.empty(); }

 private:
  Env& env_;
  // No queue is empty. Each element belongs to an open request, which bounds their number.
  std::map<uint64_t, Queue> queues_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_HOT_SUBJECTS_H_
