// Each scenario passes without its planted bug, and fails with it.
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "core/base/mutant.h"
#include "store/state/history_testing.h"

namespace quadraft::store {
namespace {

constexpr GroupId kSource{3}, kLeft{4}, kRight{5};

void ExpectKills(const std::string& mutant, const std::function<Status()>& scenario) {
  const Status sound = scenario();
  EXPECT_TRUE(sound.ok()) << ToString(sound);
  SetActiveMutants({mutant});
  const Status planted = scenario();
  SetActiveMutants({});
  EXPECT_FALSE(planted.ok());
}

std::vector<Quad> Mixed(uint64_t of_users) {
  return JoinedQuads(NumberedQuads(0, of_users), InternalQuads(0, 10));
}

TEST(HistoryMutantTest, InternalQuadVisible) {
  ExpectKills("internal-quad-visible", []() -> Status {
    CutMachine machine(Layout::kDense);
    GraphState& state = machine.Of(kSource);
    QR_RETURN_IF_ERROR(ApplyNext(state, WritesAt(10, {.inserts = Mixed(5)})));
    QR_RETURN_IF_ERROR(state.MakeDurable(state.applied_index()));
    return CompareState(state, SetOfQuads(Mixed(5)));
  });
}

TEST(HistoryMutantTest, DropAllDropsInternal) {
  for (const uint64_t of_users : {5, 50}) {
    ExpectKills("drop-all-drops-internal", [of_users]() -> Status {
      CutMachine machine(Layout::kDense);
      GraphState& state = machine.Of(kSource);
      QR_RETURN_IF_ERROR(ApplyNext(state, WritesAt(10, {.inserts = Mixed(of_users)})));
      QR_RETURN_IF_ERROR(ApplyNext(state, ClearAt(20, kDropAll)));
      return CompareState(state, SetOfQuads(InternalQuads(0, 10)));
    });
  }
}

TEST(HistoryMutantTest, StagedClearNotRecorded) {
  ExpectKills("staged-clear-not-recorded", []() -> Status {
    CutMachine machine(Layout::kDense);
    const rdf::Term graph = rdf::Term::Iri("x:dropped");
    std::vector<Quad> dropped = NumberedQuads(0, 40);
    for (Quad& quad : dropped) quad.graph = graph;
    QR_RETURN_IF_ERROR(
        ApplyNext(machine.Of(kSource), WritesAt(10, {.inserts = JoinedQuads(dropped, Mixed(50))})));
    QR_RETURN_IF_ERROR(ApplyNext(machine.Of(kSource), ClearAt(20, {.graph = graph})));
    machine.Restart();
    return CompareState(machine.Of(kSource), SetOfQuads(Mixed(50)));
  });
}

TEST(HistoryMutantTest, CutDropsInternal) {
  ExpectKills("cut-drops-internal", []() -> Status {
    CutMachine machine(Layout::kDense);
    QR_RETURN_IF_ERROR(ApplyNext(machine.Of(kSource), WritesAt(10, {.inserts = Mixed(5)})));
    QR_RETURN_IF_ERROR(machine.Freeze(kSource, kMiddleBucket));
    QR_RETURN_IF_ERROR(machine.Cut({{&machine.Of(kSource), kAllBuckets}},
                                   {{kLeft, kLowerBuckets}, {kRight, kUpperBuckets}}));
    return CompareState(machine.Of(kLeft), QuadsOfBuckets(Mixed(5), kLowerBuckets));
  });
}

TEST(HistoryMutantTest, MergeKeepsLowerHorizon) {
  ExpectKills("merge-keeps-lower-horizon", []() -> Status {
    CutMachine machine(Layout::kDense);
    for (const auto& [group, buckets] :
         {CutTarget{kLeft, kLowerBuckets}, {kRight, kUpperBuckets}}) {
      const std::vector<Quad> own = ListOfQuads(QuadsOfBuckets(NumberedQuads(0, 80), buckets));
      QR_RETURN_IF_ERROR(ApplyNext(machine.Of(group), WritesAt(10, {.inserts = own})));
      if (group == kLeft) QR_RETURN_IF_ERROR(ApplyNext(machine.Of(group), ClearAt(20, kDropAll)));
      QR_RETURN_IF_ERROR(machine.Freeze(group, 0));
    }
    QR_RETURN_IF_ERROR(
        machine.Cut({{&machine.Of(kLeft), kLowerBuckets}, {&machine.Of(kRight), kUpperBuckets}},
                    {{kSource, kAllBuckets}}));
    if (machine.Of(kSource).ViewAt(Timestamp{15}).ok()) return Internal("half of it is served");
    return machine.Of(kSource).ViewAt(Timestamp{20}).status();
  });
}

TEST(HistoryMutantTest, RestartDropsEmptiedHistory) {
  ExpectKills("restart-drops-emptied-history", []() -> Status {
    CutMachine machine(Layout::kDense);
    machine.Of(kSource).AllowLastingHistory(true);
    machine.Of(kSource).HoldVersionsFrom(Timestamp{10});
    QR_RETURN_IF_ERROR(ApplyNext(machine.Of(kSource), WritesAt(10, {.inserts = Mixed(50)})));
    QR_RETURN_IF_ERROR(ApplyNext(machine.Of(kSource), ClearAt(20, kDropAll)));
    machine.Restart();
    QR_ASSIGN_OR_RETURN(const auto view, machine.Of(kSource).ViewAt(Timestamp{15}));
    QR_ASSIGN_OR_RETURN(const QuadSet quads, ReadAll(*view));
    return quads == SetOfQuads(NumberedQuads(0, 50)) ? OkStatus() : Internal("other quads");
  });
}

}  // namespace
}  // namespace quadraft::store
