// Tests KeepVersionsFor.
#include <gtest/gtest.h>

#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

constexpr Duration kHistory = seconds(60);

struct KeepVersionsTest : testing::Test {
  void SetUp() override { machine.state->KeepVersionsFor(kHistory); }
  void Pass(Duration time) {
    bool passed = false;
    machine.env.executor().RunAfter(time, [&passed] { passed = true; });
    while (!passed) machine.env.RunOne();
  }
  void Write(uint64_t at, const txn::WriteSet& writes) {
    log.WriteAt(at, writes);
    ASSERT_TRUE(log.Result(*machine.state).ok());
    ASSERT_TRUE(machine.state->MakeDurable(log.last()).ok());
  }
  // Returns -1 if the view is refused.
  int QuadsAt(uint64_t at) const {
    const auto view = machine.state->ViewAt(Timestamp(at));
    return view.ok() ? static_cast<int>(ReadAll(**view)->size()) : -1;
  }
  void LoadAndDelete() {
    Write(10, {.inserts = NumberedQuads(0, 300)});
    Pass(3 * kHistory);
    Write(20, {.deletes = NumberedQuads(0, 290)});
    Write(30, {.inserts = {NumberedQuad(500)}});
  }

  TestMachine machine{{.retention = 2,
                       .retention_of_few = 2,
                       .moved_from = 100,
                       .stamped = true,
                       .index = {.recent_rows_max = 40}}};
  TestLog log;
};

TEST_F(KeepVersionsTest, VersionsStayForTheHistoryAndThenGoWithoutAWrite) {
  LoadAndDelete();
  Pass(kHistory - seconds(1));
  EXPECT_EQ(QuadsAt(10), 300);
  const uint64_t bytes = machine.state->stored_bytes();
  Pass(seconds(5));
  EXPECT_EQ(QuadsAt(10), -1);
  EXPECT_EQ(QuadsAt(30), 11);
  EXPECT_LT(machine.state->stored_bytes(), bytes / 2);
  machine.env.RunUntilIdle();  // The timer must end.
}

TEST_F(KeepVersionsTest, RestartBeginsTheHistoryAnew) {
  LoadAndDelete();
  Pass(kHistory / 2);
  machine.Start();
  machine.state->KeepVersionsFor(kHistory);
  Write(40, {.inserts = {NumberedQuad(501)}});
  Pass(kHistory - seconds(1));
  EXPECT_EQ(QuadsAt(10), 300);
  Pass(seconds(5));
  EXPECT_EQ(QuadsAt(10), -1);
}

TEST_F(KeepVersionsTest, NearlyFullDiskOverridesTheHistory) {
  LoadAndDelete();
  Pass(seconds(2));
  machine.env.memory_disk().set_space({.total_bytes = 1u << 30, .free_bytes = 100u << 20});
  Pass(seconds(5));
  EXPECT_EQ(QuadsAt(10), -1);
}

TEST_F(KeepVersionsTest, MomentBeforeADropOfEverythingStays) {
  Write(10, {.inserts = NumberedQuads(0, 300)});
  log.Add(txn::EncodeStamped(
      Timestamp{20},
      txn::EncodeClear({.target = txn::GraphClear::Target::kAll}, txn::EncodeWriteSet({}))));
  while (!*machine.state->WorkAhead(log.entries.back())) {
  }
  ASSERT_TRUE(log.Result(*machine.state).ok());
  Pass(kHistory - seconds(1));
  EXPECT_NE(ReadGraphMeta(*machine.kv, kGroup)->value_or(GraphMeta{.space = 1}).space, 1u);
  EXPECT_EQ(QuadsAt(19), 300);
  EXPECT_EQ(QuadsAt(20), 0);
  Write(15, {.inserts = {NumberedQuad(500)}});
  EXPECT_EQ(QuadsAt(14), 300);
  EXPECT_EQ(QuadsAt(15), 301) << "the late write lies in the new space";
  Pass(seconds(5));
  EXPECT_EQ(QuadsAt(14), -1);
  EXPECT_EQ(machine.KeysIn(1), 0u);
}

}  // namespace
}  // namespace quadraft::store
