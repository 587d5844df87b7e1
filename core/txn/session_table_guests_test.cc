#include <gtest/gtest.h>

#include <vector>

#include "core/txn/session_cut.h"
#include "core/txn/session_table.h"

namespace quadraft::txn {
namespace {

class GuestTableTest : public testing::Test {
 protected:
  using Kind = SessionCommand::Kind;
  static constexpr SessionId kId{LogIndex(kEnrolledSessionBit + 17), 5};
  static constexpr uint64_t kTimeoutMs = 1000;

  GuestTableTest() {
    const SessionCommand registration{.session = {LogIndex(kEnrolledSessionBit), kId.key},
                                      .timeout_ms = kTimeoutMs,
                                      .sessions_max = 1};
    home_.RegisterAs(Logged(registration), LogIndex(17));
  }

  static SessionCommand Logged(const SessionCommand& command) {
    return DecodeSessionCommand(EncodeSessionCommand(command)).value();
  }
  static SessionVerdict Apply(SessionTable& table, SessionCommand command) {
    command.session = kId;
    const SessionResult result = table.Begin(Logged(command), LogIndex(1));
    EXPECT_EQ(DecodeSessionResult(EncodeSessionResult(result)).value(), result);
    if (command.is_update() && result.verdict == SessionVerdict::kDone) table.Record(command, {});
    SessionTable stored;
    for (const LogIndex number : table.Numbers())
      EXPECT_EQ(stored.Restore(table.Encode(number)), OkStatus());
    EXPECT_EQ(stored.summary().digest, table.summary().digest);
    return result.verdict;
  }

  SessionTable home_, guest_;
};

TEST_F(GuestTableTest, TheHomeJoinsTheRangesThatItEnrols) {
  for (const BucketRange range : {BucketRange{40, 50}, {0, 10}, {20, 30}, {10, 25}, {42, 44}})
    ASSERT_EQ(Apply(home_, {.kind = Kind::kEnrol, .buckets = range}), SessionVerdict::kDone);
  EXPECT_EQ(home_.EnrolledBuckets(kId), (std::vector<BucketRange>{{0, 30}, {40, 50}}));
}

TEST_F(GuestTableTest, AnEnrolmentRenewsTheSessionAndAQuestionDoesNot) {
  Apply(home_, {.kind = Kind::kEnrol, .time_ms = 100, .buckets = {0, 1}});
  // An update at the home must not shorten what the other shard was promised.
  Apply(home_, {.kind = Kind::kUpdate, .time_ms = 100, .sequence = 1});
  const uint64_t end_ms = 100 + kTimeoutMs + EnrolmentTermMs(kTimeoutMs);
  EXPECT_EQ(Apply(home_, {.kind = Kind::kEnrol, .time_ms = end_ms}), SessionVerdict::kDone);
  EXPECT_EQ(Apply(home_, {.kind = Kind::kEnrol, .time_ms = end_ms + 1}),
            SessionVerdict::kUnknownSession);
}

TEST_F(GuestTableTest, AnAbandonedSessionIsEvictedBeforeNewerOnesOfEitherKind) {
  for (const uint64_t kind : {uint64_t{0}, kEnrolledSessionBit}) {
    SessionTable home = home_;
    Apply(home, {.kind = Kind::kEnrol, .time_ms = 1, .buckets = {0, 1}});
    for (const uint64_t time_ms : {2, 3}) {
      home.RegisterAs({.time_ms = time_ms,
                       .session = {LogIndex(kind), 7},
                       .timeout_ms = kTimeoutMs,
                       .sessions_max = 2},
                      LogIndex(20 + time_ms));
    }
    EXPECT_EQ(home.Numbers(), (std::vector{LogIndex(kind + 22), LogIndex(kind + 23)}));
  }
}

TEST_F(GuestTableTest, AGuestNeverExpiresAndLeavesWithItsRelease) {
  EXPECT_EQ(Apply(guest_, {.kind = Kind::kGuestUpdate, .sequence = 1}), SessionVerdict::kDone);
  EXPECT_EQ(Apply(guest_, {.kind = Kind::kGuestUpdate, .time_ms = 1'000'000, .sequence = 1}),
            SessionVerdict::kRepeated);
  EXPECT_EQ(guest_.open(), 0);
  // After a merge, the home's shard may have a guest of a session that has ended.
  EXPECT_EQ(Apply(guest_, {.kind = Kind::kUpdate, .sequence = 2}), SessionVerdict::kUnknownSession);
  Apply(guest_, {.kind = Kind::kRelease});
  EXPECT_EQ(guest_.summary().count, 0);
  Apply(home_, {.kind = Kind::kRelease});
  EXPECT_EQ(home_.open(), 1);
}

TEST_F(GuestTableTest, AMergeInEitherOrderGivesTheHomeAllOutcomes) {
  for (const uint64_t sequence : {1, 3})
    Apply(home_, {.kind = Kind::kUpdate, .sequence = sequence});
  Apply(guest_, {.kind = Kind::kGuestUpdate, .sequence = 4, .kept_from = 2});
  SessionTable united = home_;
  ASSERT_EQ(united.Merge(guest_), OkStatus());
  ASSERT_EQ(guest_.Merge(home_), OkStatus());
  EXPECT_EQ(guest_.summary(), united.summary());
  EXPECT_EQ(united.guests(), 0);
  EXPECT_EQ(united.outcomes(), 2);
  EXPECT_EQ(Apply(united, {.kind = Kind::kUpdate, .sequence = 1}), SessionVerdict::kSequenceTooOld);
  EXPECT_EQ(Apply(united, {.kind = Kind::kUpdate, .sequence = 4}), SessionVerdict::kRepeated);
}

TEST_F(GuestTableTest, ABackupLeavesEnrolledSessionsOut) {
  EXPECT_EQ(SessionsAsOf(home_, Timestamp(100)).value().summary().count, 0);
}

}  // namespace
}  // namespace quadraft::txn
