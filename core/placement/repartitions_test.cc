#include "core/placement/repartitions.h"

#include "core/placement/cuts.h"
#include "gtest/gtest.h"

namespace quadraft::placement {
namespace {

class RepartitionsTest : public testing::Test {
 protected:
  static constexpr int64_t kTime = 1000;

  RepartitionsTest() {
    directory_.shards.push_back({.id = ShardId(1),
                                 .group = GroupId(3),
                                 .buckets = {0, kShardBucketCount},
                                 .voters = voters_[0]});
  }

  Repartition change() const { return directory_.repartition.value_or(Repartition()); }
  // Returns seals for the attempt that it begins.
  Seals BeginAttempt() {
    if (!directory_.repartition) {
      EXPECT_EQ(BeginRepartition(voters_, kTime, &directory_), OkStatus());
      EXPECT_EQ(SetRepartitionBase(change().id, Timestamp(5), &directory_), OkStatus());
    }
    EXPECT_EQ(BeginRepartitionAttempt(change().id, &directory_), OkStatus());
    return {change().attempt, Timestamp(90), {LogIndex(7), LogIndex(8)}};
  }
  void ExpectSurvivesItsRecords() {
    ASSERT_EQ(records_.Apply(ChangesTo(directory_, records_)), OkStatus());
    EXPECT_TRUE(ReadDirectory(records_).value() == directory_);
  }

  const std::vector<std::vector<NodeId>> voters_ = {{NodeId(1)}, {NodeId(2)}};
  Directory directory_;
  txn::RecordTable records_;
};

TEST_F(RepartitionsTest, DecisionReplacesAllShards) {
  const Seals seals = BeginAttempt();
  ExpectSurvivesItsRecords();
  EXPECT_TRUE(absl::IsFailedPrecondition(
      BeginSplit(ShardId(1), std::nullopt, Reason::kSize, kTime, &directory_).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(BeginRepartition(voters_, kTime, &directory_)));
  ASSERT_EQ(DecideRepartition(change().id, seals, kTime, &directory_), OkStatus());
  ExpectSurvivesItsRecords();
  ASSERT_EQ(directory_.shards.size(), 2);
  EXPECT_EQ(directory_.shards[1].filled_at, LogIndex(8));
  EXPECT_EQ(directory_.generation, 4);
  EXPECT_TRUE(absl::IsNotFound(CancelRepartition("", &directory_)));
}

TEST_F(RepartitionsTest, SealsOfAnAbandonedAttemptDecideNothing) {
  const Seals old = BeginAttempt();
  const uint64_t id = change().id;
  ASSERT_EQ(AbandonRepartitionAttempt(id, old.attempt, &directory_), OkStatus());
  EXPECT_TRUE(absl::IsAborted(DecideRepartition(id, old, kTime, &directory_)));
  ASSERT_EQ(EndRepartitionAttempt(id, old.attempt, &directory_), OkStatus());
  const Seals fresh = BeginAttempt();
  EXPECT_TRUE(absl::IsAborted(DecideRepartition(id, old, kTime, &directory_)));
  EXPECT_EQ(DecideRepartition(id, fresh, kTime, &directory_), OkStatus());
}

TEST_F(RepartitionsTest, CancellationThawsFirstAndNeverReusesTheTargets) {
  const Seals seals = BeginAttempt();
  const uint64_t id = change().id;
  ASSERT_EQ(CancelRepartition("a disk is full", &directory_), OkStatus());
  EXPECT_TRUE(absl::IsAborted(DecideRepartition(id, seals, kTime, &directory_)));
  EXPECT_TRUE(absl::IsAborted(DropRepartition(id, kTime, &directory_)));
  ASSERT_EQ(EndRepartitionAttempt(id, seals.attempt, &directory_), OkStatus());
  ASSERT_EQ(DropRepartition(id, kTime, &directory_), OkStatus());
  ExpectSurvivesItsRecords();
  EXPECT_EQ(directory_.last_repartition.value_or(EndedRepartition()).error, "a disk is full");
  EXPECT_EQ(directory_.NextGroup(), GroupId(6));
  EXPECT_EQ(directory_.NextShard(), ShardId(4));
}

}  // namespace
}  // namespace quadraft::placement
