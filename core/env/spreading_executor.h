// An executor that can spread brief work over other threads while its loop is the bottleneck. A
// caller finds out with dynamic_cast whether it has one. The simulator's executor is not.
//
//   auto* const spreading = dynamic_cast<SpreadingExecutor*>(&env.executor());
//   if (spreading != nullptr && spreading->loaded()) {
//     co_await RunSpread(*spreading, std::move(work));
//   } else {
//     work();
//   }
#ifndef QUADRAFT_CORE_ENV_SPREADING_EXECUTOR_H_
#define QUADRAFT_CORE_ENV_SPREADING_EXECUTOR_H_

#include <utility>

#include "core/base/task.h"
#include "core/env/executor.h"

namespace quadraft {

// Both methods belong to the loop.
class SpreadingExecutor : public Executor {
 public:
  // Returns true while many requests wait for the loop. Otherwise brief work is faster in place.
  virtual bool loaded() const = 0;
  // Does what Offload does, for work that is brief enough to run on the loop. The calls of a round
  // share their wake-ups, and never wait for long work.
  virtual void Spread(Closure work, Closure done) = 0;
};

// `work` must be a named closure, as for RunOffloaded.
inline Task<void> RunSpread(SpreadingExecutor& executor, Closure work) {
  co_await Callback<bool>([&](auto done) {
    executor.Spread(std::move(work), [done = std::move(done)]() mutable { done(true); });
  });
}

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_SPREADING_EXECUTOR_H_
