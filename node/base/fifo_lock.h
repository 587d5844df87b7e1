// A mutex for the coroutines of one event loop. Waiters get it in the order of their arrival.
#ifndef QUADRAFT_NODE_BASE_FIFO_LOCK_H_
#define QUADRAFT_NODE_BASE_FIFO_LOCK_H_

#include <cstddef>
#include <deque>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/executor.h"

namespace quadraft::node {

class FifoLock {
 public:
  static constexpr size_t kWaitingMax = 4096;
  explicit FifoLock(Executor& executor) : executor_(executor) {}
  // Returns false if kWaitingMax others are waiting already.
  Task<bool> Acquire();
  // The next holder runs later, never inside this call.
  void Release();
  // Counts the holder and the waiters.
  size_t users() const { return waiting_.size() + held_; }

 private:
  Executor& executor_;
  bool held_ = false;
  std::deque<absl::AnyInvocable<void(bool)>> waiting_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_FIFO_LOCK_H_
