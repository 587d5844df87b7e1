// Gives the checker histories at the borders of its rules for deletes and for twins.
#include "sim/sites/convergence.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/explore/run.h"

namespace quadraft::sim::sites {
namespace {

// Each step takes a second, which is also its timestamp. The copies have the names 1 and 2.
class ConvergenceTest : public testing::Test {
 protected:
  static Fact FactAbout(std::string subject) { return {{std::move(subject)}, 1}; }

  CopyState& Step(size_t copy) {
    std::vector<CopyState>& states = copies_[copy].states;
    CopyState next = states.back();
    next.edits.clear();
    next.timestamp = ++now_;
    next.committed = seconds(now_);
    return states.emplace_back(std::move(next));
  }
  void Insert(size_t copy, const Fact& fact) {
    CopyState& state = Step(copy);
    state.edits = {{Edit::Kind::kInsert, "g", fact}};
    state.shown.insert(fact);
    state.dots.insert({fact, copies_[copy].name, now_});
  }
  static void Remove(const Fact& fact, CopyState* state) {
    state->shown.erase(fact);
    std::erase_if(state->dots, [&fact](const StoredDot& dot) { return dot.fact == fact; });
  }
  void Delete(size_t copy, const Fact& fact) {
    CopyState& state = Step(copy);
    state.edits = {{Edit::Kind::kDelete, "g", fact}};
    Remove(fact, &state);
  }
  // The second copy takes the first one's quads, and that entry for it.
  CopyState& Receive(uint64_t entry) {
    CopyState& state = Step(1);
    state.shown = copies_[0].states.back().shown;
    state.dots = copies_[0].states.back().dots;
    state.vector[0][1] = entry;
    return state;
  }
  std::string Verdict(bool whole_rounds = false) const {
    return FailureKey(Message(ConvergenceChecker(&copies_, whole_rounds).CheckStates()));
  }

  const Fact x_ = FactAbout("urn:x"), y_ = FactAbout("urn:y");
  uint64_t now_ = 0;
  std::vector<CopyHistory> copies_ = {{.label = "a", .name = 1, .states = {{}}},
                                      {.label = "b", .name = 2, .states = {{}}}};
};

TEST_F(ConvergenceTest, ADeleteMayArriveUncoveredOrNotYet) {
  Insert(0, x_);
  Receive(1);
  Delete(0, x_);
  Step(1);
  Receive(1);
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ConvergenceTest, ALaterDeleteDoesNotExcuseALoss) {
  Insert(0, x_);
  Receive(1);
  Remove(x_, &Step(1));
  Delete(0, x_);
  EXPECT_EQ(Verdict(), "convergence: a quad is missing");
}

TEST_F(ConvergenceTest, ADeleteDoesNotOvertakeAnInsertOfItsSite) {
  Insert(0, x_);
  Receive(1);
  Insert(0, y_);
  Delete(0, x_);
  Remove(x_, &Step(1));
  EXPECT_EQ(Verdict(), "convergence: a quad is missing");
}

TEST_F(ConvergenceTest, ADeletedQuadDoesNotComeBack) {
  Insert(0, x_);
  const CopyState with_quad = Receive(1);
  Delete(0, x_);
  Receive(1);
  CopyState& revived = Step(1);
  revived.shown = with_quad.shown;
  revived.dots = with_quad.dots;
  EXPECT_EQ(Verdict(), "convergence: a wrong quad shows");
}

TEST_F(ConvergenceTest, ASmallRoundIsOneTransaction) {
  Step(1).vector = {{0, {{1, 1}}}, {7, {}}};
  EXPECT_EQ(Verdict(), "");
  EXPECT_EQ(Verdict(/*whole_rounds=*/true), "convergence: a small round is not one transaction");
}

TEST_F(ConvergenceTest, TwinsExcuseOnlyThePropertiesThatTheyWrite) {
  Insert(0, x_);
  copies_[0].twinned = seconds(now_);
  Insert(0, y_);
  Remove(y_, &Receive(2));
  EXPECT_EQ(Verdict(), "");
  Remove(x_, &Step(1));
  EXPECT_EQ(Verdict(), "convergence: a quad is missing");
}

TEST_F(ConvergenceTest, AnErasedSubjectDoesNotArriveFromBeforeTheErasure) {
  Insert(0, FactAbout(std::string(kErasedSubject)));
  CopyState& erased = Step(1);
  erased.edits = {{Edit::Kind::kErase, "g"}};
  erased.erasures = {"first"};
  EXPECT_EQ(Verdict(), "");
  Receive(1);
  EXPECT_EQ(Verdict(), "convergence: an erased subject is back");
}

TEST_F(ConvergenceTest, OnlyAnInsertAfterTheArrivalOutlivesAnErasure) {
  Insert(0, FactAbout(std::string(kErasedSubject)));
  CopyState& erased = Step(0);
  erased.edits = {{Edit::Kind::kErase, "g"}};
  erased.erasures = {"first"};
  EXPECT_EQ(Verdict(), "convergence: a wrong quad shows");
  erased.erasure_arrived = 1;
  EXPECT_EQ(Verdict(), "convergence: a wrong quad shows");
  erased.erasure_arrived = 0;
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ConvergenceTest, NoSiteHearsFromAStoppedOne) {
  copies_[0].descent = Descent::kStopped;
  Insert(0, x_);
  EXPECT_EQ(Verdict(), "");
  Receive(1);
  EXPECT_EQ(Verdict(), "convergence: a wrong quad shows");
}

}  // namespace
}  // namespace quadraft::sim::sites
