#include "core/base/task_group.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "core/base/task.h"

namespace quadraft {
namespace {

Task<void> CountResumption(TaskGroup* group, int* resumed) {
  co_await group->Wait();
  ++*resumed;
}

Task<void> OwnGroupAndWait(std::unique_ptr<TaskGroup> group, int* resumed) {
  co_await group->Wait();
  ++*resumed;
}

Task<void> WaitForTwoRounds(TaskGroup* group, int* resumed) {
  for (int round = 0; round < 2; ++round) {
    group->Add();
    co_await group->Wait();
    ++*resumed;
  }
}

class TaskGroupTest : public ::testing::Test {
 protected:
  std::unique_ptr<TaskGroup> group_ = std::make_unique<TaskGroup>();
  int resumed_ = 0;
  TaskScope tasks_;
};

TEST_F(TaskGroupTest, DoesNotSuspendIfNothingIsPending) {
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  group_->Add();
  EXPECT_TRUE(group_->Finish());
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  EXPECT_EQ(resumed_, 2);
  EXPECT_TRUE(group_->is_decided());
}

TEST_F(TaskGroupTest, WaitsForOperationsThatAreAddedDuringTheWait) {
  group_->Add();
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  group_->Add();
  EXPECT_FALSE(group_->Finish());
  EXPECT_EQ(resumed_, 0);
  EXPECT_TRUE(group_->Finish());
  EXPECT_EQ(resumed_, 1);
}

TEST_F(TaskGroupTest, KeepsTheFirstErrorAndWaitsForTheRest) {
  group_->Add(3);
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  group_->Finish(OkStatus());
  EXPECT_FALSE(group_->is_decided());
  group_->Finish(Unavailable("first"));
  EXPECT_TRUE(group_->is_decided());
  EXPECT_EQ(resumed_, 0);
  group_->Finish(Unavailable("second"));
  EXPECT_EQ(resumed_, 1);
  EXPECT_EQ(group_->status(), Unavailable("first"));
}

TEST_F(TaskGroupTest, ResumedCoroutineMayWaitAgain) {
  tasks_.Spawn(WaitForTwoRounds(group_.get(), &resumed_));
  EXPECT_TRUE(group_->Finish());
  EXPECT_EQ(resumed_, 1);
  EXPECT_TRUE(group_->Finish());
  EXPECT_EQ(resumed_, 2);
}

TEST_F(TaskGroupTest, DoesNotResumeADestroyedCoroutine) {
  group_->Add();
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  tasks_.DestroyAll();
  EXPECT_TRUE(group_->Finish());
  EXPECT_EQ(resumed_, 0);
}

TEST_F(TaskGroupTest, MayBeDestroyedBeforeTheWaitingCoroutine) {
  group_->Add();
  tasks_.Spawn(CountResumption(group_.get(), &resumed_));
  group_.reset();
  tasks_.DestroyAll();
  EXPECT_EQ(resumed_, 0);
}

TEST_F(TaskGroupTest, MayBeDestroyedWithTheWaitingCoroutine) {
  group_->Add();
  tasks_.Spawn(OwnGroupAndWait(std::move(group_), &resumed_));
  tasks_.DestroyAll();
  EXPECT_EQ(resumed_, 0);
}

TEST_F(TaskGroupTest, ResumedCoroutineMayDestroyTheGroup) {
  TaskGroup& group = *group_;
  group.Add();
  tasks_.Spawn(OwnGroupAndWait(std::move(group_), &resumed_));
  EXPECT_TRUE(group.Finish());
  EXPECT_EQ(resumed_, 1);
  EXPECT_EQ(tasks_.size(), 0u);
}

}  // namespace
}  // namespace quadraft
