#include "node/saga/transitions.h"

#include <algorithm>
#include <utility>

#include "core/audit/record.h"
#include "core/base/mutant.h"

namespace quadraft::node::saga {
namespace {

constexpr std::string_view kErasedText = "(erased)";
constexpr std::string_view kUndoFailed = "its undo failed: ";

// Services choose some of these texts, and a literal must be UTF-8.
std::string StorableError(std::string_view error) {
  const auto printable = [](char c) { return c >= ' ' && c <= '~'; };
  std::string text(error.substr(0, kErrorBytesMax + 1));
  if (!std::ranges::all_of(text, printable)) text = audit::Harmless(text);
  if (text.size() <= kErrorBytesMax) return text;
  size_t end = kErrorBytesMax;
  while ((static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;
  return text.substr(0, end) + "...";
}

// Returns why the step itself has failed, without the error of its undo.
std::string CauseOf(const StepState& step) {
  std::string_view cause = std::string_view(step.error).substr(0, step.error.find(kUndoFailed));
  if (cause.ends_with("; ")) cause.remove_suffix(2);
  return std::string(cause);
}

void BeginUndoing(std::string_view reason, SagaState* state) {
  if (state->reason.empty()) state->reason = StorableError(reason);
}

bool MayUndo(const Definition& definition, const SagaState& state, size_t step) {
  if (!state.steps[step].has_effect()) return false;
  for (size_t other = 0; other < state.steps.size(); ++other) {
    if (state.steps[other].phase == StepPhase::kCalling) return false;
    const bool depends = std::ranges::count(definition.steps[other].after, step) > 0;
    if (depends && state.steps[other].has_effect() && !QR_MUTANT("undo-out-of-order")) return false;
  }
  return true;
}

Status NotStuck(const SagaState& state) {
  return AlreadyExists("nothing was done: the saga is not stuck, but ", NameOf(state.phase()));
}

}  // namespace

Work WorkOf(const Definition& definition, const SagaState& state, size_t step) {
  const StepPhase phase = state.steps[step].phase;
  if (phase == StepPhase::kCalling) return Work::kCall;
  if (!state.reason.empty()) return MayUndo(definition, state, step) ? Work::kUndo : Work::kNothing;
  const auto is_done = [&state](size_t other) {
    return state.steps[other].phase == StepPhase::kDone;
  };
  const bool ready =
      phase == StepPhase::kWaiting && std::ranges::all_of(definition.steps[step].after, is_done);
  return ready ? Work::kBegin : Work::kNothing;
}

void BeginStep(const Definition& definition, size_t step, WallTime now, SagaState* state) {
  StepState& begun = state->steps[step];
  if (definition.steps[step].forward.kind == Action::Kind::kUpdate) {
    begun.phase = StepPhase::kDone;
    return;
  }
  begun.phase = StepPhase::kCalling;
  begun.called = now;
  begun.parameter_count = state->parameters.size();
}

void FinishCall(size_t step, const Parameters& answer, SagaState* state) {
  state->steps[step].phase = StepPhase::kDone;
  if (state->erased) return;
  Parameters all = state->parameters;
  for (const Parameter& parameter : answer) {
    if (!HasParameter(state->parameters, parameter.name)) all.push_back(parameter);
  }
  const Status fits = CheckParameterBounds(all);
  if (fits.ok()) {
    state->parameters = std::move(all);
    return;
  }
  state->steps[step].error = StrCat("its answer cannot be kept: ", fits.message());
  BeginUndoing(StrCat("the answer to step '", state->steps[step].name, "' was too large"), state);
}

void FailStep(size_t step, bool may_be_done, std::string_view error, SagaState* state) {
  StepState& failed = state->steps[step];
  const bool unknown = may_be_done && !QR_MUTANT("unknown-call-not-undone");
  failed.phase = unknown ? StepPhase::kUnknown : StepPhase::kFailed;
  failed.error = StorableError(state->erased ? kErasedText : error);
  BeginUndoing(StrCat("step '", failed.name, "' failed"), state);
}

void FinishUndo(size_t step, SagaState* state) {
  StepState& undone = state->steps[step];
  undone.phase = StepPhase::kUndone;
  undone.error = CauseOf(undone);
}

void FailUndo(size_t step, std::string_view error, SagaState* state) {
  StepState& failed = state->steps[step];
  failed.undo_failures = std::min(failed.undo_failures + 1, kFailuresUntilStuck);
  const std::string cause = CauseOf(failed);
  failed.error = StrCat(cause, cause.empty() ? "" : "; ",
                        StorableError(StrCat(kUndoFailed, state->erased ? kErasedText : error)));
  if (failed.is_stuck() && QR_MUTANT("stuck-counts-as-undone")) failed.phase = StepPhase::kUndone;
}

Status CancelSaga(std::string_view reason, SagaState* state) {
  if (state->phase() == Phase::kDone)
    return AlreadyExists("nothing was done: all steps of the saga are done, which is final");
  BeginUndoing(reason, state);
  return OkStatus();
}

Status RetryUndos(SagaState* state) {
  if (state->phase() != Phase::kStuck) return NotStuck(*state);
  if (state->erased) {
    return AlreadyExists(
        "nothing was done: an erasure has removed the saga's parameters; undo its steps by hand, "
        "and then run `quadraft saga skip`");
  }
  for (StepState& step : state->steps) {
    if (step.is_stuck()) step.undo_failures = 0;
  }
  return OkStatus();
}

Status SkipUndos(std::string_view name, SagaState* state) {
  if (state->phase() != Phase::kStuck) return NotStuck(*state);
  std::string stuck;
  bool skipped = false;
  for (StepState& step : state->steps) {
    if (!step.is_stuck()) continue;
    StrAppend(&stuck, stuck.empty() ? "" : ", ", step.name);
    if (!name.empty() && step.name != name) continue;
    step.phase = StepPhase::kSkipped;
    skipped = true;
  }
  if (skipped) return OkStatus();
  return AlreadyExists("nothing was done: that step is not stuck; the stuck ones are: ", stuck);
}

void EraseTexts(SagaState* state) {
  if (!state->has_ended()) BeginUndoing("an erasure removed its parameters", state);
  state->erased = true;
  if (state->match.empty()) state->id = ErasedId(state->id);
  state->parameters.clear();
  state->start_digest.clear();
  for (StepState& step : state->steps) {
    if (step.phase == StepPhase::kCalling) step.phase = StepPhase::kUnknown;
    step.parameter_count = 0;
    if (!step.error.empty()) step.error = kErasedText;
  }
}

void Advance(const Definition* definition, WallTime now, SagaState* state) {
  ++state->revision;
  // The week for which an ended saga is kept does not begin again with an erasure.
  if (definition == nullptr) return;
  state->changed = now;
  for (bool settled = true; settled;) {
    settled = false;
    for (size_t step = 0; step < state->steps.size(); ++step) {
      if (WorkOf(*definition, *state, step) != Work::kUndo) continue;
      if (definition->steps[step].undo.kind == Action::Kind::kNone) {
        FinishUndo(step, state);
        settled = true;
      } else if (state->erased) {
        state->steps[step].undo_failures = kFailuresUntilStuck;
      }
    }
  }
}

std::string KeyOf(const SagaState& state, size_t step, bool undo) {
  return StrCat(state.nonce, ".", state.steps[step].name, undo ? ".undo" : "");
}

}  // namespace quadraft::node::saga
