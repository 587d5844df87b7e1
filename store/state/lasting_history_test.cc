// Tests that held versions survive large deletions, restarts, snapshots and cuts, and that their
// space comes back.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/state/history_testing.h"
#include "store/state/range_reader.h"

namespace quadraft::store {
namespace {

std::vector<Quad> QuadsInGraph(std::string_view graph, uint64_t first, uint64_t count) {
  std::vector<Quad> quads = NumberedQuads(first, count);
  for (Quad& quad : quads) quad.graph = Term::Iri(graph);
  return quads;
}

GraphState& Holding(GraphState& state, std::optional<Timestamp> held = Timestamp()) {
  state.AllowLastingHistory(true);
  state.HoldVersionsFrom(held);
  return state;
}

// Compares each version, as a view has it and as the toggles after it give it.
void ExpectVersions(const GraphState& state, const VersionModel& model, uint64_t from = 0,
                    BucketRange buckets = kAllBuckets) {
  for (const uint64_t at : model.Timestamps()) {
    if (at < from) continue;
    const QuadSet expected = QuadsOfBuckets(model.At(at), buckets);
    const auto view = state.ViewAt(Timestamp(at));
    ASSERT_TRUE(view.ok()) << ToString(view.status());
    ASSERT_EQ(*ReadAll(**view), UserQuadsOf(expected)) << "at " << at;
    ASSERT_EQ(*ReadAll(**state.WholeViewAt(Timestamp(at))), expected) << "at " << at;
    const auto source = state.VersionsBetween(Timestamp(at), kEndOfTime);
    ASSERT_EQ(*SumAt(*source, Timestamp(at)), (ContentSum{DigestOf(expected), expected.size()}))
        << "at " << at;
  }
  const Status same = CompareState(state, QuadsOfBuckets(model.At(UINT64_MAX), buckets));
  EXPECT_TRUE(same.ok()) << ToString(same);
}

class LastingHistoryTest : public testing::TestWithParam<Layout> {
 protected:
  static constexpr GroupId kShard{3}, kLow{4}, kHigh{5}, kBoth{6};

  void SetUp() override {
    machine_.options.awaits_hold = true;
    Holding(state());
  }
  GraphState& state() { return machine_.Of(kShard); }
  void Write(uint64_t at, const txn::WriteSet& writes, GroupId group = kShard) {
    model_.Write(at, writes);
    ASSERT_TRUE(ApplyNext(machine_.Of(group), WritesAt(at, writes)).ok());
  }
  void Clear(uint64_t at, const txn::GraphClear& clear, const txn::WriteSet& writes = {}) {
    model_.Clear(at, clear, writes);
    ASSERT_TRUE(ApplyNext(state(), ClearAt(at, clear, writes)).ok());
  }
  // The first deletion is applied behind a later write, and before an earlier one.
  void LoadAndDropTwice() {
    Write(10, {.inserts = JoinedQuads(QuadsInGraph("urn:a", 0, 90), InternalQuads(0, 6))});
    Write(15, {.deletes = QuadsInGraph("urn:a", 0, 5), .inserts = NumberedQuads(0, 8)});
    Write(25, {.deletes = InternalQuads(0, 2), .inserts = NumberedQuads(8, 2)});
    Clear(20, {.graph = Term::Iri("urn:a")}, {NumberedQuads(0, 1), QuadsInGraph("urn:a", 88, 4)});
    Write(18, {.deletes = NumberedQuads(1, 2), .inserts = InternalQuads(10, 2)});
    Write(30, {.inserts = QuadsInGraph("urn:b", 0, 70)});
    Clear(40, kDropAll);
    Write(50, {.inserts = NumberedQuads(0, 3)});
    ASSERT_EQ(state().for_collector().retention().retired().size(), 2u);
  }
  void Crash() {
    for (const auto& [group, open] : machine_.others)
      ASSERT_TRUE(open->MakeDurable(open->applied_index()).ok());
    machine_.Crash(random_);
    machine_.RunFor(seconds(30));
  }

  Random random_{3, "history"};
  CutMachine machine_{GetParam(), /*retention=*/1};
  VersionModel model_;
};

INSTANTIATE_TEST_SUITE_P(Layouts, LastingHistoryTest,
                         testing::Values(Layout::kBucketed, Layout::kDense));

TEST_P(LastingHistoryTest, DroppedGraphsOutlastACrashAndGoWithTheHold) {
  LoadAndDropTwice();
  ExpectVersions(state(), model_);
  Crash();
  ExpectVersions(state(), model_);
  state().HoldVersionsFrom(Timestamp{20});
  EXPECT_EQ(state().OldestKept(), Timestamp{20});
  EXPECT_TRUE(absl::IsFailedPrecondition(state().ViewAt(Timestamp{19}).status()));
  Crash();
  ExpectVersions(state(), model_, 20);
  state().HoldVersionsFrom(Timestamp{40});
  machine_.ExpectTidy();
  ExpectVersions(state(), model_, 40);
}

TEST_P(LastingHistoryTest, AnyNumberOfDropsIsKept) {
  for (uint64_t round = 1; round <= 20; ++round) {
    Write(10 * round, {.inserts = NumberedQuads(round, 21)});
    Clear(10 * round + 5, kDropAll);
  }
  Crash();
  ExpectVersions(state(), model_);
}

TEST_P(LastingHistoryTest, StoreNamesNoRetiredSpaceBeforeItIsAllowed) {
  GraphState& old = machine_.Of(kLow);
  Write(10, {.inserts = NumberedQuads(0, 30)}, kLow);
  model_.Clear(20, kDropAll);
  ASSERT_TRUE(ApplyNext(old, ClearAt(20, kDropAll)).ok());
  ExpectVersions(old, model_);
  Crash();
  EXPECT_EQ(machine_.Of(kLow).OldestKept(), Timestamp{20});
  machine_.ExpectTidy();
}

TEST_P(LastingHistoryTest, InterruptedSnapshotCarriesDroppedGraphs) {
  LoadAndDropTwice();
  CutMachine other(GetParam());
  size_t sent = 0;
  ASSERT_FALSE(*SendSnapshot(state(), other.Of(kShard), &sent, 1500));
  Write(60, {.deletes = NumberedQuads(0, 2), .inserts = QuadsInGraph("urn:a", 0, 9)});
  ASSERT_TRUE(SendSnapshot(state(), other.Of(kShard), &sent).value_or(false));
  ExpectVersions(other.Of(kShard), model_);
}

TEST_P(LastingHistoryTest, SplitAndMergeKeepDroppedGraphs) {
  LoadAndDropTwice();
  ASSERT_TRUE(machine_.Freeze(kShard, kMiddleBucket).ok());
  ASSERT_TRUE(
      machine_.Cut({{&state(), kAllBuckets}}, {{kLow, kLowerBuckets}, {kHigh, kUpperBuckets}})
          .ok());
  ASSERT_TRUE(machine_.Remove(kShard).ok());
  Crash();
  ExpectVersions(machine_.Of(kLow), model_, 0, kLowerBuckets);
  ExpectVersions(machine_.Of(kHigh), model_, 0, kUpperBuckets);
  // One half drops once more, and the other has given up its oldest versions.
  const std::vector<Quad> low =
      ListOfQuads(QuadsOfBuckets(QuadsInGraph("urn:c", 0, 80), kLowerBuckets));
  Write(60, {.inserts = low}, kLow);
  model_.Write(70, {.deletes = low});
  ASSERT_TRUE(ApplyNext(machine_.Of(kLow), ClearAt(70, {.graph = Term::Iri("urn:c")})).ok());
  machine_.Of(kHigh).HoldVersionsFrom(Timestamp{20});
  ASSERT_TRUE(machine_.Freeze(kLow, 0).ok() && machine_.Freeze(kHigh, 0).ok());
  const std::vector<CutSource> halves = {{&machine_.Of(kLow), kLowerBuckets},
                                         {&machine_.Of(kHigh), kUpperBuckets}};
  ASSERT_TRUE(machine_.Cut(halves, {{kBoth, kAllBuckets}}).ok());
  ASSERT_TRUE(machine_.Remove(kLow).ok() && machine_.Remove(kHigh).ok());
  Crash();
  EXPECT_EQ(machine_.Of(kBoth).OldestKept(), Timestamp{20});
  ExpectVersions(machine_.Of(kBoth), model_, 20);
  machine_.Of(kBoth).HoldVersionsFrom(std::nullopt);
  machine_.ExpectTidy();
}

TEST_P(LastingHistoryTest, RepeatedCutsDoNotMultiplyRetiredSpaces) {
  LoadAndDropTwice();
  GroupId whole = kShard;
  for (int round = 0; round < 3; ++round) {
    const GroupId low{whole.value() + 1}, high{whole.value() + 2}, both{whole.value() + 3};
    ASSERT_TRUE(machine_.Freeze(whole, kMiddleBucket).ok());
    const CutSource source{&Holding(machine_.Of(whole)), kAllBuckets};
    ASSERT_TRUE(machine_.Cut({source}, {{low, kLowerBuckets}, {high, kUpperBuckets}}).ok());
    ASSERT_TRUE(machine_.Freeze(low, 0).ok() && machine_.Freeze(high, 0).ok());
    const std::vector<CutSource> halves = {{&Holding(machine_.Of(low)), kLowerBuckets},
                                           {&Holding(machine_.Of(high)), kUpperBuckets}};
    ASSERT_TRUE(machine_.Cut(halves, {{both, kAllBuckets}}).ok());
    for (const GroupId gone : {whole, low, high}) ASSERT_TRUE(machine_.Remove(gone).ok());
    whole = both;
    Crash();
    EXPECT_EQ(machine_.Of(whole).for_collector().retention().retired().size(), 2u);
    ExpectVersions(machine_.Of(whole), model_);
  }
  CutMachine other(GetParam());
  size_t sent = 0;
  ASSERT_TRUE(SendSnapshot(Holding(machine_.Of(whole)), other.Of(whole), &sent).value_or(false));
  ExpectVersions(other.Of(whole), model_);
  machine_.Of(whole).HoldVersionsFrom(std::nullopt);
  machine_.ExpectTidy();
}

TEST_P(LastingHistoryTest, NearlyFullDiskTakesDroppedGraphsFromAnIdleState) {
  LoadAndDropTwice();
  machine_.env.memory_disk().set_space({.total_bytes = 1u << 30, .free_bytes = 100u << 20});
  machine_.RunFor(seconds(11));
  EXPECT_GE(state().OldestKept(), Timestamp{40});
  machine_.ExpectTidy();
}

TEST_P(LastingHistoryTest, NothingIsDroppedBeforeTheFirstHold) {
  Crash();
  Write(10, {.inserts = NumberedQuads(0, 100)});
  Write(20, {.deletes = NumberedQuads(0, 95)});
  Write(30, {.inserts = NumberedQuads(200, 30)});
  machine_.env.RunUntilIdle();
  ExpectVersions(state(), model_);
}

// The merge that the deletion starts can drop nothing, and the hold never reaches the newest write.
TEST_P(LastingHistoryTest, SpaceComesBackBehindAHoldThatAdvances) {
  Write(10, {.inserts = NumberedQuads(0, 300)});
  Write(20, {.deletes = NumberedQuads(0, 295)});
  for (uint64_t at = 30; at <= 200; at += 10) {
    Write(at, {.inserts = {NumberedQuad(1000 + at)}});
    ASSERT_TRUE(state().MakeDurable(state().applied_index()).ok());
    state().HoldVersionsFrom(Timestamp(at > 50 ? at - 50 : 0));
    machine_.env.RunUntilIdle();
    EXPECT_TRUE(at > 60 || state().ViewAt(Timestamp{10}).ok());
  }
  EXPECT_LT(state().for_collector().quad_index().stored_rows(), 30u);
  ExpectVersions(state(), model_, 150);
}

class ErasedHistoryTest : public LastingHistoryTest {
 protected:
  void Compact(bool erase, Timestamp through) {
    StoreCompaction compaction(*machine_.kv, erase, through);
    while (!compaction.Advance()->finished) machine_.env.RunOne();
  }
};

INSTANTIATE_TEST_SUITE_P(Dense, ErasedHistoryTest, testing::Values(Layout::kDense));

TEST_P(ErasedHistoryTest, OnlyAnErasureShortensTheHistoryAndOnlyUpToItsTimestamp) {
  LoadAndDropTwice();
  Write(60, {.deletes = NumberedQuads(0, 1)});
  Compact(/*erase=*/false, kEndOfTime);
  ExpectVersions(state(), model_);
  Compact(/*erase=*/true, Timestamp{55});
  Crash();
  EXPECT_FALSE(state().ViewAt(Timestamp{54}).ok());
  EXPECT_FALSE(state().VersionsBetween(Timestamp{54}, Timestamp{60}).ok());
  ExpectVersions(state(), model_, 55);
  EXPECT_EQ(*state().LatestView()->Find(Term::Iri("urn:b")), std::nullopt);
  machine_.ExpectTidy();
}

using ConvertedHistoryTest = LastingHistoryTest;
INSTANTIATE_TEST_SUITE_P(Bucketed, ConvertedHistoryTest, testing::Values(Layout::kBucketed));

TEST_P(ConvertedHistoryTest, DroppedGraphsOutlastAConversionAndOneThatIsGivenUp) {
  LoadAndDropTwice();
  Crash();
  machine_.others.clear();
  {
    const auto given_up = Conversion::Begin(*machine_.kv, {});
    ASSERT_TRUE(given_up.ok()) << ToString(given_up.status());
    machine_.RunFor(seconds(1));
  }
  machine_.Restart();
  ExpectVersions(state(), model_);
  ASSERT_TRUE(machine_.Convert().ok());
  machine_.ExpectTidy();
  ExpectVersions(state(), model_);
}

class UnstampedHistoryTest : public testing::Test {
 protected:
  static GraphState::Options SmallOptions() {
    return {.retention = 1,
            .retention_of_few = 1,
            .moved_from = 20,
            .index = {.recent_rows_max = 24},
            .awaits_hold = true};
  }
  void Write(const txn::WriteSet& writes) {
    ASSERT_TRUE(ApplyNext(*sender_.state, txn::EncodeWriteSet(writes)).ok());
    model_.Write(sender_.state->applied_index().value(), writes);
  }
  void LoadAndDrop() {
    Write({.inserts = JoinedQuads(NumberedQuads(0, 90), InternalQuads(0, 4))});
    Write({.deletes = NumberedQuads(0, 10)});
    ASSERT_TRUE(
        ApplyNext(*sender_.state, txn::EncodeClear(kDropAll, txn::EncodeWriteSet({}))).ok());
    model_.Clear(3, kDropAll);
    Write({.inserts = NumberedQuads(50, 100)});
  }
  StatusOr<bool> Send(size_t bytes_max = SIZE_MAX) {
    sent_ = 0;
    return SendSnapshot(*sender_.state, *receiver_.state, &sent_, bytes_max);
  }

  TestMachine sender_{SmallOptions()}, receiver_{SmallOptions()};
  VersionModel model_;
  size_t sent_ = 0;
};

TEST_F(UnstampedHistoryTest, SnapshotsCarryVersionsAndLaterOnlyChanges) {
  Holding(*sender_.state);
  LoadAndDrop();
  ASSERT_FALSE(*Send(2000));
  receiver_.Start();
  Write({.deletes = NumberedQuads(60, 20)});
  ASSERT_TRUE(Send().value_or(false));
  ExpectVersions(*receiver_.state, model_);
  Write({.inserts = NumberedQuads(500, 2)});
  Write({.deletes = NumberedQuads(500, 1)});
  ASSERT_TRUE(Send().value_or(false));
  EXPECT_LT(sent_, 400u);
  ExpectVersions(*receiver_.state, model_);
}

TEST_F(UnstampedHistoryTest, SnapshotThatBeganWithoutVersionsOffersNone) {
  LoadAndDrop();
  ASSERT_FALSE(*Send(1000));
  Holding(*sender_.state);
  Write({.deletes = NumberedQuads(60, 20)});
  ASSERT_TRUE(Send().value_or(false));
  EXPECT_EQ(receiver_.state->OldestKept(), Timestamp{5});
  ExpectVersions(*receiver_.state, model_, 5);
}

TEST_F(UnstampedHistoryTest, HeirOfAGrownStateKeepsDroppedGraphs) {
  Holding(*sender_.state);
  LoadAndDrop();
  const std::string grow = txn::EncodeRecordChanges({{std::string(kGrownRecord), "3"}});
  ASSERT_TRUE(ApplyNext(*sender_.state, grow).ok());
  sender_.Start();
  sender_.env.RunUntilIdle();
  ExpectVersions(sender_.OpenStamped(GroupId{3}), model_);
}

}  // namespace
}  // namespace quadraft::store
