// Runs a task to its end in a ScratchEnv.
#ifndef QUADRAFT_SIM_CLUSTER_RUN_ON_SCRATCH_H_
#define QUADRAFT_SIM_CLUSTER_RUN_ON_SCRATCH_H_

#include <optional>
#include <utility>

#include "core/base/status.h"
#include "core/base/task.h"
#include "sim/world/scratch_env.h"

namespace quadraft::sim {

inline constexpr int kScratchStepsMax = 1'000'000;

template <typename Result>
Task<void> KeepResult(Task<Result> task, std::optional<Result>* result) {
  *result = co_await std::move(task);
}

// `Result` is a Status or a StatusOr.
template <typename Result>
Result RunOnScratch(ScratchEnv& env, Task<Result> task) {
  std::optional<Result> result;
  TaskScope scope;
  scope.Spawn(KeepResult(std::move(task), &result));
  for (int step = 0; !result && step < kScratchStepsMax; ++step) {
    if (!env.RunOne()) break;
  }
  if (!result) return Internal("the command does not end within ", kScratchStepsMax, " steps");
  return *std::move(result);
}

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CLUSTER_RUN_ON_SCRATCH_H_
