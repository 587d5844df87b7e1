// The steps of a large entry for which the event loop waits without blocking: jobs on workers, or a
// pause. Everything here is called on the loop.
//
//   if (steps.busy()) return;               // `resume` will be called.
//   QR_RETURN_IF_ERROR(steps.Join());
//   steps.Start(NextJobs());
#ifndef QUADRAFT_STORE_STATE_OFFLOADED_STEPS_H_
#define QUADRAFT_STORE_STATE_OFFLOADED_STEPS_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/executor.h"

namespace quadraft::store {

class OffloadedSteps {
 public:
  using Job = std::function<Status()>;

  // `resume` is called whenever busy() becomes false, even by the destructor.
  OffloadedSteps(Executor& executor, std::function<void()> resume)
      : executor_(executor), resume_(std::move(resume)) {}
  OffloadedSteps(const OffloadedSteps&) = delete;
  OffloadedSteps& operator=(const OffloadedSteps&) = delete;
  ~OffloadedSteps() { Join().IgnoreError(); }

  bool busy() const { return unfinished_ > 0; }
  // These two follow a Join. The jobs may run at the same time.
  void Start(std::vector<Job> jobs);
  void Pause(Duration pause);
  // Waits for the jobs that are running, drops those that have not begun, and ends a pause.
  // Returns the error of a job.
  Status Join();

 private:
  struct Slot;
  void FinishOne();

  Executor& executor_;
  const std::function<void()> resume_;
  std::vector<std::shared_ptr<Slot>> slots_;
  TimerId timer_;
  size_t unfinished_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_OFFLOADED_STEPS_H_
