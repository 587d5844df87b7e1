// Counts operations that run at the same time, keeps their first error, and lets one coroutine wait
// for all of them. An operation may be a task or a request with a callback.
//
//   const auto group = std::make_shared<TaskGroup>();
//   group->Add(files.size());
//   for (File* file : files) file->Sync([group](Status status) { group->Finish(status); });
//   co_await group->Wait();
//   co_return group->status();
//
// The waiting coroutine may be destroyed before the operations end, and is then not resumed. The
// operations must therefore share the ownership of the group and of their results. The group
// allocates nothing, so that it can be a field of the struct with the results.
//
// Use a group on one event loop only. node/base/parallel_steps.h adds deadlines.
#ifndef QUADRAFT_CORE_BASE_TASK_GROUP_H_
#define QUADRAFT_CORE_BASE_TASK_GROUP_H_

#include <coroutine>
#include <cstddef>
#include <utility>

#include "core/base/check.h"
#include "core/base/status.h"

namespace quadraft {

class TaskGroup {
 public:
  // This lives in the frame of the waiting coroutine. It and the group point to each other during
  // the wait, and the first of the two to be destroyed clears both pointers.
  class [[nodiscard]] Waiter {
   public:
    explicit Waiter(TaskGroup& group) : group_(&group) {}
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;
    ~Waiter() {
      if (suspended_) group_->DetachWaiter();
    }

    bool await_ready() const noexcept { return group_->pending_ == 0; }
    void await_suspend(std::coroutine_handle<> awaiting) {
      QR_CHECK(group_->waiter_ == nullptr) << "two coroutines wait for one task group";
      group_->waiter_ = this;
      suspended_ = awaiting;
    }
    void await_resume() const noexcept {}

   private:
    friend class TaskGroup;
    TaskGroup* group_;
    std::coroutine_handle<> suspended_;
  };

  TaskGroup() = default;
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;
  // A coroutine that still waits stays suspended until its owner destroys it.
  ~TaskGroup() {
    if (waiter_ != nullptr) DetachWaiter();
  }

  // Announces operations, each of which calls Finish once. If an operation can end at once and the
  // result of Finish matters, announce all of them before the first one starts.
  void Add(size_t operations = 1) { pending_ += operations; }

  // Ends one operation, and returns true if it was the last. In that case the waiting coroutine
  // resumes inside this call, so store the operation's result first.
  bool Finish() {
    QR_CHECK(pending_ > 0) << "more operations ended than were added";
    if (--pending_ > 0) return false;
    // The coroutine may destroy the group, so no field is used after it has resumed.
    if (waiter_ != nullptr) DetachWaiter().resume();
    return true;
  }
  bool Finish(const Status& outcome) {
    status_.Update(outcome);
    return Finish();
  }

  // Waits until no operation is pending, even if one has failed.
  Waiter Wait() { return Waiter(*this); }

  size_t pending() const { return pending_; }
  // Returns the first error that Finish was given, or OK.
  const Status& status() const { return status_; }
  // Returns true if all operations have ended or one has failed, so that status() is final.
  bool is_decided() const { return pending_ == 0 || !status_.ok(); }

 private:
  std::coroutine_handle<> DetachWaiter() {
    Waiter* const waiter = std::exchange(waiter_, nullptr);
    waiter->group_ = nullptr;
    return std::exchange(waiter->suspended_, nullptr);
  }

  size_t pending_ = 0;
  Status status_;
  Waiter* waiter_ = nullptr;
};

}  // namespace quadraft

#endif  // QUADRAFT_CORE_BASE_TASK_GROUP_H_
