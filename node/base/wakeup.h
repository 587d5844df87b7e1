// Lets one coroutine wait until something wakes it, or until a deadline.
#ifndef QUADRAFT_NODE_BASE_WAKEUP_H_
#define QUADRAFT_NODE_BASE_WAKEUP_H_

#include <memory>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::node {

// Returns the first instant at which `deadline` has passed. A deadline of max() never passes.
inline MonotonicTime Past(MonotonicTime deadline) {
  return deadline == MonotonicTime::max() ? deadline : deadline + microseconds(1);
}

// Wakes one waiting coroutine, for example when its turn comes, its client acts, or an operator
// cancels it. Wake may be called from anywhere on the event loop. If nothing is waiting then, the
// next wait returns at once.
class Wakeup {
 public:
  explicit Wakeup(Env& env) : env_(env), state_(std::make_shared<State>()) {}

  void Wake();
  // Returns after Wake, or at `time`, whatever comes first.
  Task<void> Until(MonotonicTime time);

 private:
  struct State {
    bool woken = false;
    // This is null while nothing waits.
    absl::AnyInvocable<void(bool)> resume;
  };
  static void Resume(const std::shared_ptr<State>& state);

  Env& env_;
  // The state is shared, so that closures that run late can still use it.
  const std::shared_ptr<State> state_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_WAKEUP_H_
