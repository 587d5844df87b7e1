#include "node/query/admission_queue.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1};
constexpr size_t kMemory = 1000;

struct Program : sim::Program {
  explicit Program(Env& world)
      : env(world), memory(std::make_shared<sparql::MemoryPool>(kMemory)), turns(env, memory) {}
  Env& env;
  std::shared_ptr<sparql::MemoryPool> memory;
  AdmissionQueue turns;
  TaskScope tasks;
};

class AdmissionQueueTest : public testing::Test {
 protected:
  AdmissionQueueTest() {
    world_
        .AddProcess(kNode, "node",
                    [this](Env& env) {
                      auto program = std::make_unique<Program>(env);
                      program_ = program.get();
                      return program;
                    })
        .Start();
    world_.RunFor(milliseconds(1));
  }

  struct Query {
    std::optional<Status> began;
    bool ended = false;
    std::shared_ptr<Wakeup> wakeup;
    std::atomic<bool> cancelled = false;
  };

  // One that works for `takes`.
  Query& Begin(Duration takes, Duration timeout = seconds(60)) {
    queries_.push_back(std::make_unique<Query>());
    Query& query = *queries_.back();
    query.wakeup = std::make_shared<Wakeup>(program_->env);
    program_->tasks.Spawn(Work(query, takes, program_->env.clock().Now() + timeout));
    return query;
  }

  Task<void> Work(Query& query, Duration takes, MonotonicTime deadline) {
    QueryTurn turn(&program_->turns);
    const sparql::QueryLimits limits = {
        .cancelled = &query.cancelled, .clock = &program_->env.clock(), .deadline = deadline};
    if (turn.TryBegin()) {
      query.began = OkStatus();
    } else {
      query.began = co_await turn.Wait(query.wakeup, limits);
    }
    if (query.began->ok()) order_.push_back(&query);
    working_max_ = std::max(working_max_, program_->turns.working());
    if (query.began->ok()) co_await Sleep(program_->env.executor(), takes);
    query.ended = true;
  }

  sim::World world_{/*seed=*/1};
  Program* program_ = nullptr;
  std::vector<std::unique_ptr<Query>> queries_;
  std::vector<Query*> order_;
  size_t working_max_ = 0;
};

TEST_F(AdmissionQueueTest, ManyTakeTurnsInTheirOrder) {
  constexpr size_t kMany = 100;
  for (size_t i = 0; i < kMany; ++i) Begin(milliseconds(200));
  EXPECT_EQ(program_->turns.working(), AdmissionQueue::kWorkingFreely);
  world_.RunFor(seconds(30));
  ASSERT_EQ(order_.size(), kMany);
  for (size_t i = 0; i < kMany; ++i) EXPECT_EQ(order_[i], queries_[i].get()) << i;
  EXPECT_LT(working_max_, 4 * AdmissionQueue::kWorkingFreely);
  EXPECT_EQ(program_->turns.working(), 0u);
}

TEST_F(AdmissionQueueTest, ThoseThatNeverEndHoldUpNobodyForLong) {
  for (size_t i = 0; i < 2 * AdmissionQueue::kWorkingFreely; ++i) Begin(seconds(1000));
  world_.RunFor(seconds(5));
  EXPECT_EQ(program_->turns.working(), 2 * AdmissionQueue::kWorkingFreely);
  const Query& next = Begin(milliseconds(1));
  world_.RunFor(milliseconds(1));
  EXPECT_TRUE(next.ended) << "the last one was let in long ago";
}

TEST_F(AdmissionQueueTest, WaitingEnds) {
  for (size_t i = 0; i < 100; ++i) Begin(seconds(10));
  const Query& late = Begin(seconds(1), /*timeout=*/milliseconds(500));
  Query& cancelled = Begin(seconds(1));
  world_.RunFor(milliseconds(490));
  EXPECT_FALSE(late.began.has_value());
  world_.RunFor(milliseconds(20));
  ASSERT_TRUE(late.began.has_value());
  EXPECT_TRUE(absl::IsUnavailable(*late.began)) << *late.began;
  cancelled.cancelled = true;
  cancelled.wakeup->Wake();
  world_.RunFor(milliseconds(1));
  ASSERT_TRUE(cancelled.began.has_value());
  EXPECT_TRUE(absl::IsCancelled(*cancelled.began)) << *cancelled.began;

  const size_t waiting = program_->turns.waiting();
  for (size_t i = waiting; i < AdmissionQueue::kWaitingMax; ++i) Begin(seconds(1));
  const Query& refused = Begin(seconds(1));
  ASSERT_TRUE(refused.began.has_value()) << "at once";
  EXPECT_TRUE(absl::IsUnavailable(*refused.began)) << *refused.began;
}

TEST_F(AdmissionQueueTest, WithoutRoomOnlyOneWorks) {
  ASSERT_TRUE(program_->memory->Take(kMemory - 1));
  for (int i = 0; i < 3; ++i) Begin(seconds(1));
  world_.RunFor(milliseconds(900));
  EXPECT_EQ(order_.size(), 1u);
  world_.RunFor(milliseconds(200));
  EXPECT_EQ(order_.size(), 2u);
  program_->memory->Give(kMemory - 1);
  world_.RunFor(2 * AdmissionQueue::kMemoryPause);
  EXPECT_EQ(order_.size(), 3u);
}

}  // namespace
}  // namespace quadraft::node
