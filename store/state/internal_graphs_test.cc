// Tests that the quads of internal graphs are kept like any others, and that users do not see them.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/state/history_testing.h"
#include "store/state/range_reader.h"

namespace quadraft::store {
namespace {

class InternalGraphsTest : public testing::TestWithParam<Layout> {
 protected:
  static constexpr GroupId kShard{3}, kLow{4}, kHigh{5}, kBoth{6};

  GraphState& state() { return machine_.Of(kShard); }
  ApplyResult Apply(std::string payload) {
    const raft::Entry entry = NextEntryOf(state(), std::move(payload));
    while (!state().WorkAhead(entry).value_or(true)) {
    }
    return *DecodeApplyResult(*state().Apply({&entry, 1})->front());
  }
  static void ExpectHas(const GraphState& state, const QuadSet& quads) {
    const Status same = CompareState(state, quads);
    EXPECT_TRUE(same.ok()) << ToString(same);
  }

  CutMachine machine_{GetParam(), /*retention=*/2};
  const std::vector<Quad> mixed_ = JoinedQuads(NumberedQuads(0, 60), InternalQuads(0, 30));
};

INSTANTIATE_TEST_SUITE_P(Layouts, InternalGraphsTest,
                         testing::Values(Layout::kBucketed, Layout::kDense));

TEST_P(InternalGraphsTest, ResultsCountsAndEstimatesLeaveThemOut) {
  EXPECT_EQ(Apply(WritesAt(10, {.inserts = mixed_})), (ApplyResult{60, 0}));
  EXPECT_EQ(Apply(WritesAt(20, {.deletes = InternalQuads(0, 5)})), ApplyResult());
  const QuadSet left = SetOfQuads(JoinedQuads(NumberedQuads(0, 60), InternalQuads(5, 25)));
  ExpectHas(state(), left);
  const auto view = state().LatestView();
  const TermId graph = view->Find(rdf::InternalGraph("saga"))->value_or(kNoTerm);
  EXPECT_EQ(*view->EstimateRows({.permutation = Permutation::kGspo, .prefix = {graph}}), 0u);
  EXPECT_EQ(*view->EstimateRows({}), 60u);
  EXPECT_EQ(state().ContentAt(Timestamp{15}), state().ContentAt(Timestamp{20}));
  EXPECT_EQ(state().WholeContentAt(Timestamp{15}), (ContentSum{DigestOf(SetOfQuads(mixed_)), 90}));
}

TEST_P(InternalGraphsTest, AGraphWithSuchAnIriIsUserData) {
  Quad quad = InternalQuads(0, 1).front();
  quad.graph = Term::Iri(quad.graph.value);
  EXPECT_EQ(Apply(WritesAt(10, {.inserts = {quad}})), (ApplyResult{1, 0}));
  EXPECT_EQ(*ReadAll(*state().LatestView()), QuadSet{quad});
  EXPECT_EQ(Apply(ClearAt(20, kDropAll)), (ApplyResult{0, 1}));
}

TEST_P(InternalGraphsTest, OnlyAGraphsPlaceholderBecomesTheTimestamp) {
  Quad dot = NumberedQuads(0, 1).front();
  dot.object = dot.graph = rdf::InternalGraph("dots@a:?");
  Apply(WritesAt(10, {.inserts = {dot}}));
  dot.graph = rdf::InternalGraph("dots@a:10");
  ExpectHas(state(), {dot});
}

TEST_P(InternalGraphsTest, DropAllLeavesTheGraphsThatItSpares) {
  // The second drop empties so much that the rest moves to a new space.
  for (const uint64_t dropped : {2, 60}) {
    std::vector<Quad> spared = NumberedQuads(0, 5);
    for (Quad& quad : spared) quad.graph = Term::Iri("urn:spared");
    txn::GraphClear clear = kDropAll;
    clear.spared = {Term::Iri("urn:unknown"), spared.front().graph};
    Apply(WritesAt(dropped, {.inserts = JoinedQuads(spared, NumberedQuads(10, dropped))}));
    EXPECT_EQ(*state().QuadsIn(clear), dropped);
    EXPECT_EQ(Apply(ClearAt(dropped + 1, clear)), (ApplyResult{0, dropped}));
    ExpectHas(state(), SetOfQuads(spared));
  }
}

TEST_P(InternalGraphsTest, FoldsMergesAndCrashesKeepTheKindsApart) {
  Random random(7, "internal");
  VersionModel model;
  for (uint64_t at = 1; at <= 120; ++at) {
    txn::WriteSet writes = at % 3 == 0 ? txn::WriteSet() : RandomWrites(random, 6);
    writes.deletes = JoinedQuads(writes.deletes, InternalQuads(random.Below(30), 2));
    writes.inserts = JoinedQuads(writes.inserts, InternalQuads(random.Below(30), 3));
    model.Write(at, writes);
    Apply(WritesAt(at, writes));
    machine_.RunFor(milliseconds(5));
    if (at % 40 != 0) continue;
    ASSERT_TRUE(state().MakeDurable(state().applied_index()).ok());
    machine_.Crash(random);
    ExpectHas(state(), model.At(at));
  }
}

TEST_P(InternalGraphsTest, NoClearRemovesThem) {
  using Target = txn::GraphClear::Target;
  uint64_t at = 1;
  Apply(WritesAt(at, {.inserts = InternalQuads(0, 10)}));
  // A few quads are deleted one by one, and many by a move to a new space.
  for (const uint64_t count : {5, 60}) {
    std::vector<Quad> named = NumberedQuads(0, count);
    for (Quad& quad : named) quad.graph = Term::Iri("urn:graph");
    for (const Target target : {Target::kAll, Target::kNamed, Target::kGraph}) {
      Apply(WritesAt(++at, {.inserts = named}));
      EXPECT_EQ(Apply(ClearAt(++at, {target, named.front().graph})), (ApplyResult{0, count}));
      ExpectHas(state(), SetOfQuads(InternalQuads(0, 10)));
    }
  }
  Apply(ClearAt(++at, {Target::kGraph, rdf::InternalGraph("saga")}));
  EXPECT_EQ(state().internal_content().quads, 10u);
  Apply(WritesAt(++at, {.inserts = NumberedQuads(0, 60)}));
  EXPECT_EQ(Apply(ClearAt(++at, kDropAll, {InternalQuads(0, 2), InternalQuads(10, 1)})),
            (ApplyResult{0, 60}));
  ExpectHas(state(), SetOfQuads(InternalQuads(2, 9)));
}

TEST_P(InternalGraphsTest, SnapshotThatIsResumedAfterARestartCarriesThem) {
  const std::vector<Quad> quads = JoinedQuads(NumberedQuads(0, 100), InternalQuads(0, 200));
  Apply(WritesAt(10, {.inserts = quads}));
  CutMachine other(GetParam() == Layout::kDense ? Layout::kBucketed : Layout::kDense);
  size_t sent = 0;
  ASSERT_FALSE(*SendSnapshot(state(), other.Of(kShard), &sent, 6000));
  other.Restart();
  EXPECT_NE(*other.Of(kShard).SnapshotBase(), EncodeTimestampedBase(NoBase()));
  ASSERT_TRUE(SendSnapshot(state(), other.Of(kShard), &sent).value_or(false));
  ExpectHas(other.Of(kShard), SetOfQuads(quads));
}

TEST_P(InternalGraphsTest, SplitsMergesAndAConversionKeepThem) {
  Apply(WritesAt(10, {.inserts = mixed_}));
  {
    // The counter must follow internal writes too.
    const RangeCounter counter(state(), kMiddleBucket);
    machine_.AwaitSum(counter);
    Apply(WritesAt(20, {.deletes = InternalQuads(20, 10)}));
    Apply(EncodeFreeze({1, kMiddleBucket, counter.sum().value_or(RangeSum())}));
  }
  const QuadSet all = SetOfQuads(JoinedQuads(NumberedQuads(0, 60), InternalQuads(0, 20)));
  ASSERT_TRUE(
      machine_.Cut({{&state(), kAllBuckets}}, {{kLow, kLowerBuckets}, {kHigh, kUpperBuckets}})
          .ok());
  ASSERT_TRUE(machine_.Remove(kShard).ok());
  ExpectHas(machine_.Of(kLow), QuadsOfBuckets(all, kLowerBuckets));
  ExpectHas(machine_.Of(kHigh), QuadsOfBuckets(all, kUpperBuckets));
  ASSERT_TRUE(machine_.Freeze(kLow, 0).ok() && machine_.Freeze(kHigh, 0).ok());
  ASSERT_TRUE(machine_
                  .Cut({{&machine_.Of(kLow), kLowerBuckets}, {&machine_.Of(kHigh), kUpperBuckets}},
                       {{kBoth, kAllBuckets}})
                  .ok());
  ASSERT_TRUE(machine_.Remove(kLow).ok() && machine_.Remove(kHigh).ok());
  machine_.ExpectTidy();
  if (GetParam() == Layout::kBucketed) {
    ASSERT_TRUE(machine_.Convert().ok());
  }
  ExpectHas(machine_.Of(kBoth), all);
}

TEST(InternalErasureTest, DeletedInternalQuadsLoseTheirRowsAndTerms) {
  CutMachine machine(Layout::kDense);
  GraphState& state = *machine.state;
  const std::vector<Quad> gone = InternalQuads(0, 20), kept = InternalQuads(20, 5);
  ASSERT_TRUE(ApplyNext(state, WritesAt(10, {.inserts = JoinedQuads(gone, kept)})).ok());
  ASSERT_TRUE(ApplyNext(state, WritesAt(20, {gone, NumberedQuads(0, 5)})).ok());
  ASSERT_TRUE(machine.Erase().ok());
  EXPECT_TRUE(CompareState(state, SetOfQuads(JoinedQuads(kept, NumberedQuads(0, 5)))).ok());
  EXPECT_EQ(*state.WholeView()->Find(gone.front().subject), std::nullopt);
  EXPECT_EQ(state.stats().stored_runs, 2u);
}

}  // namespace
}  // namespace quadraft::store
