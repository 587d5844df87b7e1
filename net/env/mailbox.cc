#include "net/env/mailbox.h"

#include <utility>

namespace quadraft::net {

void Mailbox::Send(Closure closure) {
  if (batch_.empty()) batch_.reserve(kBatchMax);
  batch_.push_back(std::move(closure));
  if (batch_.size() == kBatchMax) return Flush();
  if (std::exchange(flush_posted_, true)) return;
  sender_.Post([this] {
    flush_posted_ = false;
    Flush();
  });
}

void Mailbox::Flush() {
  if (batch_.empty()) return;
  receiver_.Post([batch = std::exchange(batch_, {})]() mutable {
    for (Closure& closure : batch) std::exchange(closure, nullptr)();
  });
}

}  // namespace quadraft::net
