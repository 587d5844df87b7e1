// Runs several steps of a protocol at once, and waits for them with a timer.
//
//   ParallelSteps steps(env, tasks);
//   for (const NodeId voter : voters) steps.Add(Freeze(voter));
//   QR_CO_RETURN_IF_ERROR(co_await steps.Await(deadline));
//
// The steps belong to `tasks`, and go on after this object and its coroutine are gone. They must
// not refer to that coroutine's variables. The coroutine resumes in an event of its own, never
// inside a step. Use this on the event loop only.
#ifndef QUADRAFT_NODE_BASE_PARALLEL_STEPS_H_
#define QUADRAFT_NODE_BASE_PARALLEL_STEPS_H_

#include <memory>
#include <type_traits>
#include <utility>

#include "core/base/task.h"
#include "core/base/task_group.h"
#include "core/env/env.h"
#include "node/base/signal.h"

namespace quadraft::node {

class ParallelSteps {
 public:
  ParallelSteps(Env& env, TaskScope& tasks)
      : env_(env), tasks_(tasks), state_(std::make_shared<State>(env)) {}

  // Starts `step`. Its result is a Status, or a StatusOr whose value is dropped.
  template <typename Result>
  void Add(Task<Result> step) {
    state_->group.Add();
    tasks_.Spawn(Run(state_, std::move(step)));
  }

  // Returns OK once all steps have succeeded, the first error as soon as there is one, and
  // Unavailable at `deadline`.
  Task<Status> Await(MonotonicTime deadline) {
    while (!state_->group.is_decided()) {
      if (env_.clock().Now() >= deadline) co_return Unavailable("a voter has not answered in time");
      co_await state_->ended.After(state_->ended.count(), deadline);
    }
    co_return state_->group.status();
  }

  // Waits for all steps, even after an error, and returns the first error. Each step must end by
  // itself; `step_timeout` only sets the timer of each wait.
  Task<Status> AwaitAll(Duration step_timeout) {
    while (state_->group.pending() > 0) {
      const MonotonicTime deadline = env_.clock().Now() + step_timeout;
      co_await state_->ended.After(state_->ended.count(), deadline);
    }
    co_return state_->group.status();
  }

 private:
  struct State {
    explicit State(Env& env) : ended(env) {}
    TaskGroup group;
    Signal ended;
  };

  template <typename Result>
  static Task<void> Run(std::shared_ptr<State> state, Task<Result> step) {
    const Result result = co_await std::move(step);
    if constexpr (std::is_same_v<Result, Status>) {
      state->group.Finish(result);
    } else {
      state->group.Finish(result.status());
    }
    state->ended.Notify();
  }

  Env& env_;
  TaskScope& tasks_;
  const std::shared_ptr<State> state_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_PARALLEL_STEPS_H_
