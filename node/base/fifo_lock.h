// A lock for flows of one event loop. First come, first served: one holder at a time.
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
  Task<bool> Acquire();  // False: kWaitingMax others wait already.
  void Release();        // The next holder runs later, never inside this call.
  size_t users() const { return waiting_.size() + held_; }  // The holder, and who waits.

 private:
  Executor& executor_;
  bool held_ = false;
  std::deque<absl::AnyInvocable<void(bool)>> waiting_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_FIFO_LOCK_H_
