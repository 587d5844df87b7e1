#include "store/state/term_collector.h"

#include <gtest/gtest.h>

#include "store/state/replica_testing.h"
#include "store/state/store_compaction.h"

namespace quadraft::store {
namespace {

struct TermCollectorTest : testing::Test {
  using Phase = TermCollector::Phase;

  static GraphState::Options ShortHistory() {
    return {.retention = 1, .retention_of_few = 1, .moved_from = 100};
  }
  void Write(const txn::WriteSet& writes) {
    log.Write(writes);
    ASSERT_TRUE(log.Result(*machine.state).ok());
  }
  void DropAll() {
    log.Add(txn::EncodeClear({.target = txn::GraphClear::Target::kAll}, txn::EncodeWriteSet({})));
    while (!*machine.state->WorkAhead(log.entries.back())) {
    }
    ASSERT_TRUE(log.Result(*machine.state).ok());
  }
  TermCollector& collector() { return **TermCollector::Of(*machine.kv, nullptr); }
  void Collect() {
    collector().BeginRound();
    machine.env.RunUntilIdle();
  }
  // Runs an erasure until `stop` returns true for its progress, or until it has finished.
  void Erase(const std::function<bool(const CompactionProgress&)>& stop = {}) {
    StoreCompaction compaction(*machine.kv, /*erase=*/true);
    for (int step = 0; step < 100'000; ++step) {
      const StatusOr<CompactionProgress> progress = compaction.Advance();
      ASSERT_TRUE(progress.ok()) << ToString(progress.status());
      if (progress->finished || (stop && stop(*progress))) return;
      machine.env.RunOne();
    }
    FAIL() << "the compaction does not end";
  }
  bool Knows(uint64_t subject) const {
    return machine.state->LatestView()->Find(NumberedQuad(subject).subject)->has_value();
  }
  uint64_t forgotten() const { return machine.state->stats().terms_forgotten; }
  size_t TermBlocks() const { return machine.Keys(std::string(1, kPackedTermsKind)); }

  TestMachine machine{ShortHistory()};
  TestLog log;
};

TEST_F(TermCollectorTest, ForgetsUnusedTermsAndNeverReusesTheirIds) {
  Write({.inserts = NumberedQuads(0, 300)});
  const auto old_id = *machine.state->LatestView()->Find(NumberedQuad(299).subject);
  Write({.deletes = NumberedQuads(10, 290)});
  Erase();
  EXPECT_EQ(forgotten(), 290u);
  EXPECT_EQ(TermBlocks(), 2u) << "the first block has terms, and the last one still grows";
  EXPECT_TRUE(Knows(9));
  EXPECT_FALSE(Knows(10));
  EXPECT_FALSE(Knows(299));

  Write({.inserts = NumberedQuads(290, 10)});
  EXPECT_GT(*machine.state->LatestView()->Find(NumberedQuad(299).subject), old_id);
  ASSERT_TRUE(machine.state->MakeDurable(log.last()).ok());
  machine.Start();
  EXPECT_EQ(CheckedQuads(*machine.state).size(), 20u);
  EXPECT_FALSE(Knows(289));
}

TEST_F(TermCollectorTest, DroppedGraphStartsARoundEvenAfterARestart) {
  Write({.inserts = NumberedQuads(0, kDroppedRowsMin)});
  machine.env.RunUntilIdle();
  EXPECT_EQ(machine.Keys(DroppedRowsKey()), 0u) << "inserts give no reason for a round";
  DropAll();
  machine.Start();
  machine.env.RunUntilIdle();
  EXPECT_EQ(forgotten(), kDroppedRowsMin + 1);
  EXPECT_EQ(TermBlocks(), 1u);
  EXPECT_TRUE(CheckedQuads(*machine.state).empty());
}

TEST_F(TermCollectorTest, RowsThatMergesDropStartARound) {
  Write({.inserts = NumberedQuads(0, kDroppedRowsMin)});
  machine.env.RunUntilIdle();
  Write({.deletes = NumberedQuads(1, kDroppedRowsMin - 1)});
  machine.env.RunUntilIdle();
  EXPECT_EQ(forgotten(), 0u) << "the old versions are still kept";
  Write({.inserts = {NumberedQuad(0, 1)}});
  machine.env.RunUntilIdle();
  EXPECT_EQ(forgotten(), kDroppedRowsMin - 1);
}

TEST_F(TermCollectorTest, RetiredSpaceKeepsItsTermsUntilItExpires) {
  machine.state->KeepVersionsFor(seconds(60));
  Write({.inserts = NumberedQuads(0, kDroppedRowsMin)});
  DropAll();
  collector().BeginRound();
  while (collector().progress().phase != Phase::kIdle) machine.env.RunOne();
  EXPECT_EQ(ReadAll(**machine.state->ViewAt(Timestamp{1}))->size(), kDroppedRowsMin);
  machine.env.RunUntilIdle();
  EXPECT_EQ(forgotten(), kDroppedRowsMin + 1);
}

TEST_F(TermCollectorTest, OldViewKeepsItsTerms) {
  Write({.inserts = NumberedQuads(0, 200)});
  auto view = machine.state->LatestView();
  DropAll();
  Collect();
  EXPECT_EQ(collector().progress().phase, Phase::kWaiting);
  EXPECT_EQ(*ReadAll(*view), SetOfQuads(NumberedQuads(0, 200)));
  view.reset();
  machine.env.RunUntilIdle();
  EXPECT_EQ(forgotten(), 201u);
}

// A view is taken, and a term is used again, after every possible number of steps of a round.
TEST_F(TermCollectorTest, TermMayBeUsedAgainAtAnyMomentOfARound) {
  bool ended = false;
  for (int steps = 0; !ended; ++steps) {
    Write({.inserts = NumberedQuads(0, 130)});
    DropAll();
    machine.env.RunUntilIdle();
    collector().BeginRound();
    for (int step = 0; step < steps; ++step) machine.env.RunOne();
    ended = collector().progress().phase == Phase::kIdle;
    auto view = machine.state->LatestView();
    const std::optional<TermId> found = *view->Find(NumberedQuad(3).subject);
    Write({.inserts = {NumberedQuad(70), NumberedQuad(129)}});
    machine.env.RunUntilIdle();
    EXPECT_EQ(*view->Find(NumberedQuad(3).subject), found) << steps;
    if (found) {
      EXPECT_EQ(*view->Lookup(*found), NumberedQuad(3).subject) << steps;
    }
    view.reset();
    machine.env.RunUntilIdle();
    ASSERT_EQ(CheckedQuads(*machine.state), SetOfQuads({NumberedQuad(70), NumberedQuad(129)}));
    ASSERT_FALSE(Knows(3)) << steps;
  }
}

TEST_F(TermCollectorTest, CrashAtAnyMomentOfARoundLeavesASoundStore) {
  Random& random = machine.env.random("crashes");
  bool ended = false;
  for (int steps = 0; !ended; ++steps) {
    Write({.inserts = NumberedQuads(0, 130)});
    DropAll();
    Write({.inserts = {NumberedQuad(70)}});
    collector().BeginRound();
    for (int step = 0; step < steps; ++step) machine.env.RunOne();
    ended = collector().progress().phase == Phase::kIdle;
    machine.Stop();
    machine.env.Crash(random);
    machine.Start();
    ASSERT_TRUE(log.ApplyTo(*machine.state).ok());
    ASSERT_EQ(CheckedQuads(*machine.state), SetOfQuads({NumberedQuad(70)})) << steps;
  }
}

TEST_F(TermCollectorTest, StagedSnapshotKeepsItsTermsUntilAnErasure) {
  TestMachine sender(ShortHistory());
  log.Write({.inserts = NumberedQuads(0, 300)});
  ASSERT_TRUE(log.Result(*sender.state).ok());
  size_t sent = 0;
  ASSERT_FALSE(*SendSnapshot(*sender.state, *machine.state, &sent, 2000));
  Collect();
  EXPECT_EQ(forgotten(), 0u);
  Erase();
  EXPECT_GT(forgotten(), 0u);
  ASSERT_FALSE(*SendSnapshot(*sender.state, *machine.state, &sent, 2000));
  Collect();
  ASSERT_TRUE(*SendSnapshot(*sender.state, *machine.state, &sent));
  EXPECT_EQ(CheckedQuads(*machine.state).size(), 300u);
}

TEST_F(TermCollectorTest, ClosedGroupPreventsARound) {
  TestLog other;
  other.WriteAt(1, {.inserts = NumberedQuads(0, 5)});
  ASSERT_TRUE(other.Result(machine.OpenStamped(GroupId{3})).ok());
  ASSERT_TRUE(machine.others[GroupId{3}]->MakeDurable(other.last()).ok());
  machine.others.clear();
  Collect();
  EXPECT_TRUE(absl::IsUnavailable(collector().outcome()));

  GraphState& reopened = machine.OpenStamped(GroupId{3});
  Collect();
  EXPECT_EQ(CheckedQuads(reopened).size(), 5u);
  ASSERT_TRUE(reopened.Clear().ok());
  Collect();
  EXPECT_EQ(forgotten(), 6u);
}

TEST_F(TermCollectorTest, RemovesTermsThatAnInterruptedFlushLeft) {
  Write({.inserts = NumberedQuads(0, 1000)});
  ASSERT_FALSE(*collector().terms().FlushSlice(collector().terms().next_sequence()));
  machine.Start();
  ASSERT_GT(TermBlocks(), 0u);
  Collect();
  EXPECT_EQ(TermBlocks(), 0u);
}

}  // namespace
}  // namespace quadraft::store
