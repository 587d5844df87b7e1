// Tests the state machine of a saga and the encoding of its state.
#include "node/saga/transitions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/rdf/text.h"
#include "node/saga/smallest.h"

namespace quadraft::node::saga {
namespace {

Definition RandomDefinition(Random& random) {
  Definition definition;
  definition.steps.resize(1 + random.Below(6));
  for (size_t i = 0; i < definition.steps.size(); ++i) {
    Step& step = definition.steps[i];
    step.name = StrCat("s", i);
    step.forward.kind = random.OneIn(2) ? Action::Kind::kCall : Action::Kind::kUpdate;
    step.undo.kind = random.OneIn(4) ? Action::Kind::kNone : Action::Kind::kCall;
    for (size_t earlier = 0; earlier < i; ++earlier) {
      if (random.OneIn(2)) step.after.push_back(earlier);
    }
  }
  return definition;
}

SagaState FirstStateOf(const Definition& definition) {
  SagaState state;
  state.name = "order";
  state.id = "alice@example.org";
  for (const Step& step : definition.steps) state.steps.emplace_back().name = step.name;
  return state;
}

bool DependsOn(const Definition& definition, size_t step, size_t other) {
  return std::ranges::any_of(definition.steps[step].after, [&](size_t before) {
    return before == other || DependsOn(definition, before, other);
  });
}

// Keeps, apart from the state machine, which steps have an effect that an undo would remove.
class OutsideWorld {
 public:
  OutsideWorld(const Definition& definition, Random& random)
      : definition_(definition), random_(random) {}

  void Do(size_t step, SagaState* state) {
    const Work work = WorkOf(definition_, *state, step);
    if (work == Work::kUndo) return Undo(step, state);
    if (work == Work::kBegin) {
      EXPECT_TRUE(state->reason.empty());
      for (const size_t before : definition_.steps[step].after)
        EXPECT_EQ(state->steps[before].phase, StepPhase::kDone);
    }
    if (random_.OneIn(12)) return FailStep(step, /*may_be_done=*/false, "refused", state);
    if (work == Work::kBegin) BeginStep(definition_, step, {1}, state);
    if (work == Work::kCall && random_.OneIn(6))
      FailStep(step, /*may_be_done=*/true, "late", state);
    if (work == Work::kCall && state->steps[step].phase == StepPhase::kCalling)
      FinishCall(step, {}, state);
    const bool happened = state->steps[step].phase != StepPhase::kCalling;
    if (happened && definition_.steps[step].undo.kind != Action::Kind::kNone) effects.insert(step);
  }

  std::set<size_t> effects;

 private:
  void Undo(size_t step, SagaState* state) {
    for (const size_t other : effects) EXPECT_FALSE(DependsOn(definition_, other, step));
    if (random_.OneIn(2)) return FailUndo(step, "down", state);
    EXPECT_EQ(effects.erase(step), 1u);
    FinishUndo(step, state);
  }

  const Definition& definition_;
  Random& random_;
};

TEST(SagaTransitionsTest, RandomSagasEndAllDoneOrAllUndoneInTheRightOrder) {
  Random random(7);
  int done = 0, undone = 0;
  for (int run = 0; run < 1000; ++run) {
    const Definition definition = RandomDefinition(random);
    SagaState state = FirstStateOf(definition);
    OutsideWorld world(definition, random);
    while (!state.has_ended()) {
      std::vector<size_t> ready;
      for (size_t step = 0; step < state.steps.size(); ++step) {
        if (WorkOf(definition, state, step) != Work::kNothing) ready.push_back(step);
      }
      ASSERT_FALSE(ready.empty()) << EncodeState(state);
      if (random.OneIn(30)) {
        ASSERT_TRUE(CancelSaga("cancelled", &state).ok());
      } else {
        world.Do(ready[random.Below(ready.size())], &state);
      }
      Advance(&definition, {2}, &state);
      ASSERT_EQ(*DecodeState(EncodeState(state)), state);
    }
    ++(state.phase() == Phase::kDone ? done : undone);
    EXPECT_TRUE(state.phase() == Phase::kDone || world.effects.empty());
  }
  EXPECT_GT(done, 200);
  EXPECT_GT(undone, 200);
}

class SagaOfOneCallTest : public testing::Test {
 protected:
  SagaOfOneCallTest() {
    definition_.steps.resize(1);
    definition_.steps[0].name = "pay";
    definition_.steps[0].forward.kind = definition_.steps[0].undo.kind = Action::Kind::kCall;
    state_ = FirstStateOf(definition_);
    state_.parameters = {{"card", "\"secret\""}};
    BeginStep(definition_, 0, {1}, &state_);
  }

  Definition definition_;
  SagaState state_;
};

TEST_F(SagaOfOneCallTest, TheTenthFailureOfAnUndoMakesTheSagaStuck) {
  FailStep(0, /*may_be_done=*/true, "late", &state_);
  for (uint32_t i = 0; i < kFailuresUntilStuck; ++i) {
    EXPECT_EQ(state_.phase(), Phase::kUndoing);
    EXPECT_FALSE(SkipUndos("", &state_).ok());
    FailUndo(0, "down", &state_);
  }
  EXPECT_EQ(state_.phase(), Phase::kStuck);
  EXPECT_EQ(WorkOf(definition_, state_, 0), Work::kUndo);
  EXPECT_EQ(state_.steps[0].error, "late; its undo failed: down");
  SagaState undone = state_;
  FinishUndo(0, &undone);
  EXPECT_EQ(undone.steps[0].error, "late");
  SagaState retried = state_;
  EXPECT_TRUE(RetryUndos(&retried).ok());
  EXPECT_EQ(retried.phase(), Phase::kUndoing);
  EXPECT_FALSE(SkipUndos("other", &state_).ok());
  EXPECT_TRUE(SkipUndos("pay", &state_).ok());
  EXPECT_EQ(state_.phase(), Phase::kUndone);
}

TEST_F(SagaOfOneCallTest, AnAnswerAddsParametersButReplacesNone) {
  FinishCall(0, {{"card", "\"other\""}, {"receipt", "\"7\""}}, &state_);
  EXPECT_EQ(ParametersJson(state_.parameters), R"({"card": "secret", "receipt": "7"})");
  EXPECT_FALSE(CancelSaga("cancelled", &state_).ok());
  EXPECT_EQ(state_.phase(), Phase::kDone);
}

TEST_F(SagaOfOneCallTest, AnAnswerThatDoesNotFitUndoesTheCall) {
  FinishCall(0, {{"big", std::string(kParameterBytesMax, 'x')}}, &state_);
  EXPECT_EQ(state_.parameters.size(), 1u);
  EXPECT_EQ(WorkOf(definition_, state_, 0), Work::kUndo);
}

TEST_F(SagaOfOneCallTest, AnyErrorOfAServiceCanBeStored) {
  std::string error = "\x1b[2J\xff";
  for (int i = 0; i < 400; ++i) error += "\xc3\xa4";
  FailStep(0, /*may_be_done=*/true, error, &state_);
  EXPECT_TRUE(rdf::CheckUtf8(EncodeState(state_)).ok());
  EXPECT_EQ(state_.steps[0].error.find('\x1b'), std::string::npos);
  EXPECT_LE(state_.steps[0].error.size(), kErrorBytesMax + 3);
  EXPECT_TRUE(state_.steps[0].error.ends_with("..."));
}

TEST_F(SagaOfOneCallTest, AnErasedSagaKeepsItsSubjectAndLeavesItsUndoToAnOperator) {
  const rdf::Term subject = StateQuad(state_).subject;
  EraseTexts(&state_);
  Advance(&definition_, {2}, &state_);
  EXPECT_EQ(StateQuad(state_).subject, subject);
  for (const char* text : {"secret", "alice"})
    EXPECT_EQ((subject.value + EncodeState(state_)).find(text), std::string::npos);
  EXPECT_EQ(state_.phase(), Phase::kStuck);
  EXPECT_FALSE(RetryUndos(&state_).ok());
}

TEST_F(SagaOfOneCallTest, EveryTruncatedStateIsRefusedAndAppendedFieldsAreNot) {
  const std::string encoded = EncodeState(state_);
  for (size_t size = 0; size < encoded.size(); ++size)
    EXPECT_TRUE(absl::IsDataLoss(DecodeState(encoded.substr(0, size)).status())) << size;
  EXPECT_EQ(*DecodeState(encoded + "3:new"), state_);
}

TEST(SagaSmallestTest, LeavesNoGapWhenALargeEntryIsDropped) {
  Smallest<int, char> smallest(/*count_max=*/3, /*bytes_max=*/10);
  smallest.Add(1, 'a', 4);
  smallest.Add(5, 'b', 7);
  smallest.Add(6, 'c', 1);
  smallest.Add(2, 'd', 1);
  ASSERT_EQ(smallest.entries().size(), 2u);
  EXPECT_EQ(smallest.entries().rbegin()->first, 2);
  EXPECT_TRUE(smallest.has_more());
}

}  // namespace
}  // namespace quadraft::node::saga
