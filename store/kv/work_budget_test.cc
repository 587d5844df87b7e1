#include "store/kv/work_budget.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "store/kv/background_work.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

constexpr WorkAccount kMergeOfFirst{WorkKind::kMerge, GroupId{1}};
constexpr WorkAccount kMoveOfFirst{WorkKind::kSnapshot, GroupId{1}};
constexpr WorkAccount kMergeOfSecond{WorkKind::kMerge, GroupId{2}};

class WorkBudgetTest : public testing::Test, private Clock {
 protected:
  struct Worker {
    WorkAccount account;
    int slice_ms = 1;
  };

  // Each worker has a thread of its own and endless work. Returns the percent that each has worked.
  std::vector<double> Race(const std::vector<Worker>& workers, bool commits = true) {
    constexpr int kSteps = 20'000;
    std::vector<double> percent(workers.size());
    std::vector<int> left_ms(workers.size());
    for (int step = 0; step < kSteps; ++step) {
      if (commits) budget_.NoteCommit();
      for (size_t i = 0; i < workers.size(); ++i) {
        if (left_ms[i] == 0 && budget_.Pause(workers[i].account) == Duration(0))
          left_ms[i] = workers[i].slice_ms;
      }
      now_ += milliseconds(1);
      for (size_t i = 0; i < workers.size(); ++i) {
        if (left_ms[i] == 0) continue;
        percent[i] += 100.0 / kSteps;
        if (--left_ms[i] == 0)
          budget_.Charge(workers[i].account, milliseconds(workers[i].slice_ms));
      }
    }
    return percent;
  }
  void Work(WorkAccount account, Duration took) {
    const WorkBudget::Slice slice(budget_, account);
    now_ += took;
    budget_.NoteCommit();
  }

  MonotonicTime now_;
  WorkBudget budget_{*this};

 private:
  MonotonicTime Now() const override { return now_; }
  WallTime WallNow() const override { return {}; }
};

TEST_F(WorkBudgetTest, LimitsWorkOnlyWhileTheNodeCommits) {
  EXPECT_NEAR(Race({{kMergeOfFirst}})[0], 100, 0.1);
  budget_.SetLimits({.percent = 25});
  EXPECT_NEAR(Race({{kMergeOfFirst}})[0], 25, 1);
  EXPECT_NEAR(Race({{kMergeOfFirst}}, /*commits=*/false)[0], 100, 2);
}

TEST_F(WorkBudgetTest, AccountsShareEvenlyWhateverTheirSlicesTake) {
  budget_.SetLimits({.percent = 30});
  for (const double percent : Race({{kMergeOfFirst, 1}, {kMoveOfFirst, 5}, {kMergeOfSecond, 30}}))
    EXPECT_NEAR(percent, 10, 1);
}

TEST_F(WorkBudgetTest, MoreThreadsRaiseTheTotalButNotTheShareOfOneAccount) {
  budget_.SetLimits({.percent = 20, .threads = 2});
  EXPECT_NEAR(Race({{kMergeOfFirst, 4}})[0], 20, 1);
  for (const double percent : Race({{kMergeOfFirst, 4}, {kMoveOfFirst, 4}, {kMergeOfSecond, 4}}))
    EXPECT_NEAR(percent, 40.0 / 3, 1);
}

TEST_F(WorkBudgetTest, AGroupsLimitCoversAllItsAccounts) {
  budget_.SetLimits({.percent_of_group = {{GroupId{1}, 10}}});
  const std::vector<double> percent = Race({{kMergeOfFirst}, {kMoveOfFirst}, {kMergeOfSecond}});
  EXPECT_NEAR(percent[0] + percent[1], 10, 1);
  EXPECT_NEAR(percent[2], 100, 0.1);
}

TEST_F(WorkBudgetTest, APauseFollowsANewLimitAndIsBounded) {
  budget_.SetLimits({.percent = 1});
  Work(kMergeOfFirst, seconds(60));
  EXPECT_EQ(budget_.Pause(kMergeOfFirst), WorkBudget::kCheckInterval);
  EXPECT_EQ(budget_.Pause(kMoveOfFirst), Duration(0));
  now_ += WorkBudget::kPauseMax + milliseconds(1);
  budget_.NoteCommit();
  EXPECT_EQ(budget_.Pause(kMergeOfFirst), Duration(0));
  Work(kMergeOfFirst, milliseconds(10));
  EXPECT_GT(budget_.Pause(kMergeOfFirst), Duration(0));
  budget_.SetLimits({});
  EXPECT_EQ(budget_.Pause(kMergeOfFirst), Duration(0));
  EXPECT_EQ(budget_.spent(WorkKind::kMerge), milliseconds(60'010));
}

TEST_F(WorkBudgetTest, PortionsShrinkToTheTargetUnderCommits) {
  constexpr uint64_t kWantedRows = 8000;
  budget_.SetLimits({.percent = 25});
  // A row takes a microsecond.
  for (int i = 0; i < 10; ++i)
    Work(kMoveOfFirst, microseconds(budget_.Portion(kMoveOfFirst, kWantedRows)));
  EXPECT_NEAR(budget_.Portion(kMoveOfFirst, kWantedRows), 500, 10);
  now_ += WorkBudget::kCommitsLast;
  EXPECT_EQ(budget_.Portion(kMoveOfFirst, kWantedRows), kWantedRows);
}

TEST_F(WorkBudgetTest, SlicesThatTakeNoTimeChangeNothing) {
  budget_.SetLimits({.percent = 1});
  Work(kMoveOfFirst, Duration(0));
  EXPECT_EQ(budget_.Pause(kMoveOfFirst), Duration(0));
  EXPECT_EQ(budget_.Portion(kMoveOfFirst, 1000), 1000u);
}

TEST(BudgetedJobsTest, APausedJobLetsOthersPassAndRunsLater) {
  MemoryEnv env;
  const auto budget = std::make_shared<WorkBudget>(env.clock());
  const auto work = std::make_shared<BackgroundWork>(env.executor(), 1, budget);
  budget->SetLimits({.percent = 10});
  budget->NoteCommit();
  budget->Charge(kMergeOfFirst, milliseconds(5));
  const MonotonicTime begun = env.clock().Now();
  std::string events;
  const auto run = [&](char name, WorkAccount account, bool urgent) {
    const auto note = [&, name] { events += {name, env.clock().Now() > begun ? '+' : '0'}; };
    return work->Run(note, [] {}, account, urgent);
  };
  const BackgroundJob paused = run('p', kMergeOfFirst, false);
  const BackgroundJob other = run('o', kMergeOfSecond, false);
  const BackgroundJob urgent = run('u', kMergeOfFirst, true);
  env.RunUntilIdle();
  EXPECT_EQ(events, "o0u0p+");
  EXPECT_GE(env.clock().Now() - begun, milliseconds(44));
}

}  // namespace
}  // namespace quadraft::store
