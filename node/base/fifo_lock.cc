#include "node/base/fifo_lock.h"

#include <utility>

namespace quadraft::node {

Task<bool> FifoLock::Acquire() {
  if (!held_) {
    held_ = true;
    co_return true;
  }
  if (waiting_.size() >= kWaitingMax) co_return false;
  co_return co_await Callback<bool>([this](auto done) { waiting_.push_back(std::move(done)); });
}

void FifoLock::Release() {
  if (waiting_.empty()) {
    held_ = false;
    return;
  }
  auto next = std::move(waiting_.front());
  waiting_.pop_front();
  executor_.Post([next = std::move(next)]() mutable { next(true); });
}

}  // namespace quadraft::node
