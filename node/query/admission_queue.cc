#include "node/query/admission_queue.h"

#include <algorithm>

#include "sparql/exec/context.h"

namespace quadraft::node {

Duration AdmissionQueue::Pause() const {
  if (working_ < kWorkingFreely) return Duration(0);
  const int64_t beyond = static_cast<int64_t>(working_ + 1 - kWorkingFreely);
  return std::min(kPauseMax, kPause * (beyond * beyond));
}

// A quarter is for those that are at work already.
bool AdmissionQueue::HasRoom() const {
  return memory_ == nullptr || memory_->used_bytes() <= memory_->bytes_max() / 4 * 3;
}

bool AdmissionQueue::MayBegin() const {
  if (working_ == 0) return true;
  return HasRoom() && env_.clock().Now() - last_let_in_ >= Pause();
}

void AdmissionQueue::LetIn() {
  ++working_;
  last_let_in_ = env_.clock().Now();
}

void AdmissionQueue::End() {
  --working_;
  Admit();
}

void AdmissionQueue::Admit() {
  while (!line_.empty() && MayBegin()) {
    const std::shared_ptr<Waiting> next = std::move(line_.front());
    line_.pop_front();
    next->admitted = true;
    LetIn();
    next->wakeup->Wake();
  }
  if (line_.empty() || timer_set_) return;
  timer_set_ = true;
  const Duration left = last_let_in_ + Pause() - env_.clock().Now();
  env_.executor().RunAfter(HasRoom() ? left : std::max(left, kMemoryPause),
                           [this, alive = std::weak_ptr<bool>(alive_)] {
                             if (alive.expired()) return;
                             timer_set_ = false;
                             Admit();
                           });
}

bool QueryTurn::TryBegin() {
  if (!turns_->line_.empty() || !turns_->MayBegin()) return false;
  turns_->LetIn();
  return working_ = true;
}

void QueryTurn::BeginAnyway() {
  if (!std::exchange(working_, true)) ++turns_->working_;
}

void QueryTurn::End() {
  if (std::exchange(working_, false)) turns_->End();
}

Task<Status> QueryTurn::Wait(std::shared_ptr<Wakeup> wakeup, const sparql::QueryLimits& limits) {
  if (turns_->line_.size() >= AdmissionQueue::kWaitingMax) {
    co_return Unavailable("this node is busy: ", turns_->working(), " queries are at work and ",
                          AdmissionQueue::kWaitingMax, " more wait for their turn");
  }
  const auto waiting = std::make_shared<AdmissionQueue::Waiting>(AdmissionQueue::Waiting{wakeup});
  turns_->line_.push_back(waiting);
  turns_->Admit();
  while (!waiting->admitted) {
    const Status stopped = sparql::CheckInterrupted(limits);
    if (!stopped.ok()) {
      turns_->line_.remove(waiting);
      if (!absl::IsDeadlineExceeded(stopped)) co_return stopped;
      co_return Unavailable("this node is busy: the query's time was over before its turn came; ",
                            turns_->working(), " queries are at work and ", turns_->waiting(),
                            " wait");
    }
    co_await wakeup->Until(Past(limits.deadline));
  }
  working_ = true;
  co_return OkStatus();
}

}  // namespace quadraft::node
