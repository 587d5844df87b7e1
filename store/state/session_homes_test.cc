// Tests sessions whose numbers are timestamps, and their import.
#include <gtest/gtest.h>

#include "core/txn/session_cut.h"
#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

using txn::SessionCommand;
using txn::SessionVerdict;

SessionCommand UpdateOf(uint64_t number, uint64_t key, uint64_t time_ms) {
  return {.kind = SessionCommand::Kind::kUpdate,
          .time_ms = time_ms,
          .session = {LogIndex(number), key},
          .sequence = 1,
          .fingerprint = 5,
          .writes = txn::EncodeWriteSet({.inserts = {NumberedQuad(1)}})};
}

struct SessionHomesTest : testing::Test {
  txn::SessionResult DoAt(uint64_t at, const std::string& command) {
    log.Add(txn::EncodeStamped(Timestamp(at), command));
    return *txn::DecodeSessionResult(*log.Result(*machine.state));
  }
  void Restart() {
    ASSERT_TRUE(machine.state->MakeDurable(log.last()).ok());
    machine.Start();
  }
  TestMachine machine{{.stamped = true}};
  TestLog log;
};

TEST_F(SessionHomesTest, StampedRegistrationTakesItsTimestampAsNumber) {
  EXPECT_EQ(DoAt(900, RegistrationWithKey(7)).outcome.index, LogIndex{900});
  EXPECT_EQ(DoAt(900, RegistrationWithKey(7)).verdict, SessionVerdict::kDone);
  EXPECT_EQ(DoAt(900, RegistrationWithKey(8)).verdict, SessionVerdict::kOtherRequest);
  EXPECT_EQ(machine.state->newest(), Timestamp{});
  EXPECT_EQ(machine.state->sessions().summary().count, 1u);
  const SessionCommand update = UpdateOf(900, 7, 2);
  EXPECT_EQ(DoAt(950, txn::EncodeSessionCommand(update)).outcome.index, LogIndex{950});
  Restart();
  const txn::SessionTable& sessions = machine.state->sessions();
  EXPECT_TRUE(sessions.KnownAnswer(update, log.last()).has_value());
  EXPECT_EQ(txn::SessionsAsOf(sessions, Timestamp{949})->outcomes(), 0u);
  EXPECT_EQ(txn::SessionsAsOf(sessions, Timestamp{950})->outcomes(), 1u);
  EXPECT_EQ(DoAt(960, txn::EncodeSessionCommand(update)).verdict, SessionVerdict::kRepeated);
}

TEST_F(SessionHomesTest, ImportKeepsOutcomesAndRemainingTime) {
  txn::SessionTable source;
  source.Begin({.time_ms = 5000, .session = {{}, 1}, .timeout_ms = 1000, .sessions_max = 9},
               LogIndex{40});
  source.Begin({.time_ms = 5400, .session = {{}, 2}, .timeout_ms = 1000, .sessions_max = 9},
               LogIndex{41});
  source.Record(UpdateOf(40, 1, 0), {.index = LogIndex{44}, .fingerprint = 5});
  DoAt(41, RegistrationWithKey(7));
  const std::string first = source.Encode(LogIndex{40}), second = source.Encode(LogIndex{41});
  log.Add(txn::EncodeSessionImport({first, second + "x"}, 5400));
  EXPECT_TRUE(absl::IsDataLoss(log.Result(*machine.state).status()));
  EXPECT_EQ(machine.state->sessions().summary().count, 1u);
  log.Add(txn::EncodeSessionImport({first, second}, 5400));
  EXPECT_EQ(*log.Result(*machine.state), EncodeApplyResult({}));
  Restart();
  EXPECT_FALSE(machine.state->sessions().ExpiresBy({LogIndex{40}, 1}, 601));
  EXPECT_TRUE(machine.state->sessions().ExpiresBy({LogIndex{40}, 1}, 602));
  const auto verdict_of = [this](uint64_t number, uint64_t key) {
    return DoAt(50, txn::EncodeSessionCommand(UpdateOf(number, key, 2))).verdict;
  };
  EXPECT_EQ(verdict_of(40, 1), SessionVerdict::kRepeated);
  EXPECT_EQ(verdict_of(41, 2), SessionVerdict::kUnknownSession);
  EXPECT_EQ(verdict_of(41, 7), SessionVerdict::kDone);
}

}  // namespace
}  // namespace quadraft::store
