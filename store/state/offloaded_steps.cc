#include "store/state/offloaded_steps.h"

#include <mutex>  // lint: allow determinism: only Join waits for it
#include <utility>

namespace quadraft::store {

struct OffloadedSteps::Slot {
  // The worker holds this while it runs the job. Join takes the job away.
  std::mutex mutex;
  Job job;
  Status result;
};

// A commit waits for these jobs, so they have no budget, and queue behind neither merges nor
// queries.
void OffloadedSteps::Start(std::vector<Job> jobs) {
  unfinished_ = jobs.size();
  for (Job& job : jobs) {
    const auto slot = slots_.emplace_back(std::make_shared<Slot>());
    slot->job = std::move(job);
    executor_.OffloadUrgent([this, slot, &executor = executor_] {
      {
        const std::lock_guard lock(slot->mutex);
        if (slot->job == nullptr) return;
        slot->result = slot->job();
      }
      executor.Post([this, slot] {
        if (slot->job != nullptr) FinishOne();
      });
    });
  }
}

void OffloadedSteps::Pause(Duration pause) {
  unfinished_ = 1;
  timer_ = executor_.RunAfter(pause, [this] {
    timer_ = TimerId{};
    FinishOne();
  });
}

void OffloadedSteps::FinishOne() {
  if (--unfinished_ == 0) resume_();
}

// The last jobs are dropped first, so that none begins while the loop waits for another.
Status OffloadedSteps::Join() {
  Status failure;
  while (!slots_.empty()) {
    const std::shared_ptr<Slot> slot = std::move(slots_.back());
    slots_.pop_back();
    const std::lock_guard lock(slot->mutex);
    slot->job = nullptr;
    failure.Update(slot->result);
  }
  if (timer_ != TimerId{}) executor_.Cancel(std::exchange(timer_, {}));
  if (std::exchange(unfinished_, 0) > 0) resume_();
  return failure;
}

}  // namespace quadraft::store
