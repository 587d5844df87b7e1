#include "node/txn/remote_reads.h"

#include <gtest/gtest.h>

#include <map>

#include "store/testing/memory_env.h"

namespace quadraft::node {
namespace {

class RemoteReadsTableTest : public ::testing::Test {
 protected:
  RemoteReadsTableTest()
      : reads_(env_, tasks_,
               {.reads_max = 2,
                .sweep_interval = [] { return seconds(1); },
                .on_drop = [this](int state) { dropped_at_[state] = Elapsed(); }}) {}
  ~RemoteReadsTableTest() override { tasks_.DestroyAll(); }

  Duration Elapsed() { return env_.clock().Now().time_since_epoch(); }

  const RemoteReadKey first_{NodeId(1), 7};
  const RemoteReadKey second_{NodeId(2), 7};
  store::MemoryEnv env_;
  TaskScope tasks_;
  std::map<int, Duration> dropped_at_;
  RemoteReads<int> reads_;
};

TEST_F(RemoteReadsTableTest, KeepsStateUntilDropped) {
  reads_.Open(first_).state = 1;
  EXPECT_EQ(reads_.Open(first_).state, 1);
  EXPECT_EQ(reads_.Renew(second_), nullptr);
  reads_.Drop(second_);
  EXPECT_TRUE(dropped_at_.empty());
  reads_.Drop(first_);
  EXPECT_TRUE(dropped_at_.contains(1));
  EXPECT_EQ(reads_.Find(first_), nullptr);
}

TEST_F(RemoteReadsTableTest, RenewPostponesExpiryAndFindDoesNot) {
  reads_.Open(first_).state = 1;
  reads_.Open(second_).state = 2;
  EXPECT_EQ(tasks_.size(), 1u);
  env_.executor().RunAfter(seconds(5), [this] {
    reads_.Renew(first_);
    reads_.Find(second_);
  });
  env_.RunUntilIdle();
  EXPECT_EQ(dropped_at_[1], seconds(5) + kRemoteReadIdleMax);
  EXPECT_EQ(dropped_at_[2], kRemoteReadIdleMax);
}

TEST_F(RemoteReadsTableTest, SweepStopsWhenEmptyAndRestarts) {
  for (int round = 1; round <= 2; ++round) {
    reads_.Open(first_).idle_max = seconds(1);
    env_.RunUntilIdle();
    EXPECT_EQ(dropped_at_[0], seconds(round));
    EXPECT_EQ(tasks_.size(), 0u);
  }
}

TEST_F(RemoteReadsTableTest, DropsLeastRecentlyUsedRead) {
  reads_.Open(first_).state = 1;
  EXPECT_FALSE(reads_.full());
  reads_.Open(second_).state = 2;
  EXPECT_TRUE(reads_.full());
  env_.executor().RunAfter(seconds(5), [this] {
    reads_.Renew(first_);
    reads_.DropLeastRecentlyUsed();
  });
  env_.RunUntilIdle();
  EXPECT_EQ(dropped_at_[2], seconds(5));
}

}  // namespace
}  // namespace quadraft::node
