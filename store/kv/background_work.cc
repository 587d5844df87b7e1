#include "store/kv/background_work.h"

#include <algorithm>
#include <mutex>  // lint: allow determinism: only a cancellation waits for it
#include <utility>

namespace quadraft::store {

struct BackgroundJob::State {
  std::mutex mutex;  // It guards `work`, and the worker holds it while that runs.
  Closure work;
  Closure done;  // Only the loop uses it. It is null once the job has ended.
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
    return std::make_shared<BackgroundWork>(kv.env().executor(), workers);
  });
}

BackgroundJob BackgroundWork::Run(Closure work, Closure done) {
  BackgroundJob job;
  job.state_ = std::make_shared<BackgroundJob::State>();
  job.state_->work = std::move(work);
  job.state_->done = std::move(done);
  std::erase_if(waiting_, [](const auto& state) { return state->done == nullptr; });
  waiting_.push_back(job.state_);
  StartWaiting();
  return job;
}

void BackgroundWork::StartWaiting() {
  while (free_ > 0 && !waiting_.empty()) {
    const std::shared_ptr<BackgroundJob::State> state = std::move(waiting_.front());
    waiting_.pop_front();
    if (state->done == nullptr) continue;
    --free_;
    executor_.Offload(
        [state] {
          const std::lock_guard lock(state->mutex);
          if (state->work != nullptr) state->work();
        },
        [state, self = shared_from_this()] {
          ++self->free_;
          self->StartWaiting();
          if (Closure done = std::exchange(state->done, nullptr)) done();
        });
  }
}

}  // namespace quadraft::store
