#include "store/kv/background_work.h"

#include <algorithm>
#include <mutex>  // lint: allow determinism: only a cancellation waits for it
#include <optional>
#include <utility>

namespace quadraft::store {

struct BackgroundJob::State {
  std::mutex mutex;  // It guards `work`, and the worker holds it while that runs.
  Closure work;
  Closure done;  // Only the loop uses it. It is null once the job has ended.
  WorkAccount account;
  bool urgent = false;
};

BackgroundJob& BackgroundJob::operator=(BackgroundJob&& other) noexcept {
  Cancel();
  state_ = std::move(other.state_);
  return *this;
}

bool BackgroundJob::pending() const { return state_ != nullptr && state_->done != nullptr; }

void BackgroundJob::Cancel() {
  if (state_ == nullptr) return;
  const std::shared_ptr<State> state = std::move(state_);
  const std::lock_guard lock(state->mutex);
  state->work = nullptr;
  state->done = nullptr;
}

std::shared_ptr<BackgroundWork> BackgroundWork::Of(KvStore& kv) {
  return *kv.Shared<BackgroundWork>([&kv] {
    const size_t workers = std::max<size_t>(kv.options().background_workers, 1);
    return std::make_shared<BackgroundWork>(kv.env().executor(), workers, kv.budget());
  });
}

BackgroundJob BackgroundWork::Run(Closure work, Closure done) {
  return Run(std::move(work), std::move(done), WorkAccount());
}

BackgroundJob BackgroundWork::Run(Closure work, Closure done, WorkAccount account, bool urgent) {
  BackgroundJob job;
  job.state_ = std::make_shared<BackgroundJob::State>();
  job.state_->account = account;
  job.state_->urgent = urgent;
  job.state_->work = std::move(work);
  job.state_->done = std::move(done);
  std::erase_if(waiting_, [](const auto& state) { return state->done == nullptr; });
  waiting_.push_back(job.state_);
  StartWaiting();
  return job;
}

void BackgroundWork::StartWaiting() {
  Duration shortest = Duration::max();
  for (auto next = waiting_.begin(); free_ > 0 && next != waiting_.end();) {
    const BackgroundJob::State& state = **next;
    const bool cancelled = state.done == nullptr;
    const bool may_pause = !cancelled && !state.urgent && budget_ != nullptr;
    const Duration pause = may_pause ? budget_->Pause(state.account) : Duration(0);
    if (pause > Duration(0)) {
      shortest = std::min(shortest, pause);
      ++next;
      continue;
    }
    if (!cancelled) Start(*next);
    next = waiting_.erase(next);
  }
  if (free_ > 0 && !waiting_.empty()) StartWaitingAfter(shortest);
}

void BackgroundWork::StartWaitingAfter(Duration pause) {
  if (timer_ != TimerId{}) executor_.Cancel(timer_);
  timer_ = executor_.RunAfter(pause, [weak = weak_from_this()] {
    const std::shared_ptr<BackgroundWork> self = weak.lock();
    if (self == nullptr) return;
    self->timer_ = TimerId{};
    self->StartWaiting();
  });
}

void BackgroundWork::Start(const std::shared_ptr<BackgroundJob::State>& state) {
  --free_;
  executor_.Offload(
      [state, budget = budget_] {
        const std::lock_guard lock(state->mutex);
        if (state->work == nullptr) return;
        std::optional<WorkBudget::Slice> slice;
        if (budget != nullptr) slice.emplace(*budget, state->account);
        state->work();
      },
      [state, self = shared_from_this()] {
        ++self->free_;
        self->StartWaiting();
        if (Closure done = std::exchange(state->done, nullptr)) done();
      });
}

}  // namespace quadraft::store
