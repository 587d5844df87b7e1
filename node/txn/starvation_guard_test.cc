#include "node/txn/starvation_guard.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

std::shared_ptr<const txn::Footprint> Reads(uint64_t subject) {
  auto locks = std::make_shared<txn::Footprint>();
  locks->reads.push_back({.constants = 1, .terms = {subject, 0, 0, 0}});
  return locks;
}

txn::Footprint Writes(uint64_t subject) {
  txn::Footprint locks;
  locks.writes.push_back({subject, 2, 3, 4});
  return locks;
}

txn::TransactionId Try(uint64_t first_grant, uint64_t snapshot) {
  return {Timestamp{first_grant}, Timestamp{snapshot}, 1, snapshot};
}

TEST(StarvationGuardTest, RoomComesWithTheThirdTimeAndEnds) {
  StarvationGuard starvation_guard;
  MonotonicTime now{};
  EXPECT_EQ(starvation_guard.TurnedAway(Try(5, 5), Reads(1), now), Duration(0));
  now += milliseconds(200);
  EXPECT_EQ(starvation_guard.TurnedAway(Try(5, 7), Reads(1), now), Duration(0));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(1), now));
  now += milliseconds(300);
  EXPECT_EQ(starvation_guard.TurnedAway(Try(5, 9), Reads(1), now), milliseconds(600));
  EXPECT_TRUE(starvation_guard.ConflictsWithReservation(Writes(1), now));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(2), now));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(*Reads(1), now));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(1), now + milliseconds(600)));
  starvation_guard.Done(Try(5, 11));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(1), now));
}

TEST(StarvationGuardTest, ReservationCoversTheNextAttemptOrIsNotMade) {
  const auto reserved_after_attempts_of = [](Duration each) {
    StarvationGuard guard;
    Duration reserved{0};
    for (int i = 0; i < StarvationGuard::kTriesBefore; ++i)
      reserved = guard.TurnedAway(Try(5, 5), Reads(1), MonotonicTime{} + i * each);
    return reserved;
  };
  EXPECT_EQ(reserved_after_attempts_of(seconds(4)), seconds(8));
  EXPECT_EQ(reserved_after_attempts_of(seconds(11)), Duration(0));
}

TEST(StarvationGuardTest, OfTransactionsTheOldestGoesFirst) {
  StarvationGuard starvation_guard;
  const MonotonicTime now{};
  for (int i = 0; i < StarvationGuard::kTriesBefore; ++i)
    starvation_guard.TurnedAway(Try(5, 5), Reads(1), now);
  const txn::TransactionId older = Try(4, 9), same = Try(5, 9), younger = Try(6, 9);
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(1), now, &older));
  EXPECT_FALSE(starvation_guard.ConflictsWithReservation(Writes(1), now, &same));
  EXPECT_TRUE(starvation_guard.ConflictsWithReservation(Writes(1), now, &younger));
}

}  // namespace
}  // namespace quadraft::node
