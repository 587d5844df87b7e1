#include "node/base/wakeup.h"

#include <utility>

namespace quadraft::node {

void Wakeup::Resume(const std::shared_ptr<State>& state) {
  if (auto resume = std::exchange(state->resume, nullptr)) resume(true);
}

void Wakeup::Wake() {
  state_->woken = true;
  // Never inside the call: the waker is in the middle of something.
  if (state_->resume) env_.executor().Post([state = state_] { Resume(state); });
}

Task<void> Wakeup::Until(MonotonicTime time) {
  if (!state_->woken) {
    TimerId timer;
    co_await Callback<bool>([&](auto done) {
      state_->resume = std::move(done);
      if (time == MonotonicTime::max()) return;
      timer =
          env_.executor().RunAfter(time - env_.clock().Now(), [state = state_] { Resume(state); });
    });
    if (timer != TimerId()) env_.executor().Cancel(timer);
  }
  state_->woken = false;
}

}  // namespace quadraft::node
