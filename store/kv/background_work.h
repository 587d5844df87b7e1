// The workers' jobs of one store. At most KvOptions::background_workers of them run at a time, and
// the others wait in the order of their arrival. Each is charged to the store's WorkBudget, and is
// passed over while its account pauses. A job should take some milliseconds, and longer work
// submits one slice after the other.
//
//   job_ = BackgroundWork::Of(kv)->Run([this] { ComputeSlice(); }, [this] { WriteSlice(); });
//
// Everything here is called on the loop. Each holder of a job has at most one waiting, which bounds
// the queue.
#ifndef QUADRAFT_STORE_KV_BACKGROUND_WORK_H_
#define QUADRAFT_STORE_KV_BACKGROUND_WORK_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "core/env/executor.h"
#include "store/kv/kv_store.h"
#include "store/kv/work_budget.h"

namespace quadraft::store {

// Owns a job. Its destructor cancels the job, so the closures may refer to whoever holds it.
class BackgroundJob {
 public:
  BackgroundJob() = default;
  BackgroundJob(BackgroundJob&&) noexcept = default;
  BackgroundJob& operator=(BackgroundJob&& other) noexcept;
  ~BackgroundJob() { Cancel(); }

  // Returns true until `done` is called or the job is cancelled.
  bool pending() const;
  // Waits for `work` if it is running. Neither closure is called afterwards.
  void Cancel();

 private:
  friend class BackgroundWork;
  struct State;
  std::shared_ptr<State> state_;
};

class BackgroundWork : public std::enable_shared_from_this<BackgroundWork> {
 public:
  static std::shared_ptr<BackgroundWork> Of(KvStore& kv);
  // Without a budget, no job pauses.
  BackgroundWork(Executor& executor, size_t workers, std::shared_ptr<WorkBudget> budget = nullptr)
      : executor_(executor), free_(workers), budget_(std::move(budget)) {}

  // Runs `work` on a worker, and then `done` on the loop.
  [[nodiscard]] BackgroundJob Run(Closure work, Closure done);
  // Does the same for another account than that of the upkeep. An `urgent` job does not pause.
  [[nodiscard]] BackgroundJob Run(Closure work, Closure done, WorkAccount account,
                                  bool urgent = false);

 private:
  void StartWaiting();
  void Start(const std::shared_ptr<BackgroundJob::State>& state);
  void StartWaitingAfter(Duration pause);

  Executor& executor_;
  size_t free_;
  std::deque<std::shared_ptr<BackgroundJob::State>> waiting_;
  const std::shared_ptr<WorkBudget> budget_;
  TimerId timer_;  // It is set while the waiting jobs pause.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_BACKGROUND_WORK_H_
