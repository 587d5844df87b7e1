// Lets one flow wait until something wakes it, or until a deadline.
#ifndef QUADRAFT_NODE_BASE_WAKEUP_H_
#define QUADRAFT_NODE_BASE_WAKEUP_H_

#include <memory>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::node {

// The first instant at which a deadline is over. It has none when it is max().
inline MonotonicTime Past(MonotonicTime deadline) {
  return deadline == MonotonicTime::max() ? deadline : deadline + microseconds(1);
}

// What one waiting flow is woken by: its turn, its client, an operator who cancels it. Wake may be called from anywhere on the
// loop, also when nobody waits: then the next wait is over at once.
class Wakeup {
 public:
  explicit Wakeup(Env& env) : env_(env), state_(std::make_shared<State>()) {}

  void Wake();
  // Returns after Wake, or at `time`, whatever comes first.
  Task<void> Until(MonotonicTime time);

 private:
  struct State {
    bool woken = false;
    absl::AnyInvocable<void(bool)> resume;  // Null: nobody waits.
  };
  static void Resume(const std::shared_ptr<State>& state);

  Env& env_;
  const std::shared_ptr<State> state_;  // Closures that come late find it.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_WAKEUP_H_
