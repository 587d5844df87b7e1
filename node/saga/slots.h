// A semaphore for the coroutines of one event loop. Waiters get a slot in the order of their
// arrival, and the caller bounds how many wait.
#ifndef QUADRAFT_NODE_SAGA_SLOTS_H_
#define QUADRAFT_NODE_SAGA_SLOTS_H_

#include <cstddef>
#include <deque>
#include <utility>

#include "core/base/task.h"
#include "core/env/executor.h"

namespace quadraft::node::saga {

class Slots {
 public:
  Slots(Executor& executor, size_t count) : executor_(executor), free_(count) {}

  Task<void> Acquire() {
    if (free_ > 0) {
      --free_;
      co_return;
    }
    const auto enqueue = [this](Callback<bool>::Done done) { waiting_.push_back(std::move(done)); };
    co_await Callback<bool>(enqueue);
  }
  // The next holder runs later, never inside this call.
  void Release() {
    if (waiting_.empty()) {
      ++free_;
      return;
    }
    executor_.Post([done = std::move(waiting_.front())]() mutable { done(true); });
    waiting_.pop_front();
  }

 private:
  Executor& executor_;
  size_t free_;
  std::deque<Callback<bool>::Done> waiting_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SLOTS_H_
