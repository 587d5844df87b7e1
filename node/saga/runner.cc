#include "node/saga/runner.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/saga/owners.h"
#include "node/shard/shards.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node::saga {
namespace {

// The last copy of a call gets this long even if the step's time is up.
constexpr Duration kCopyTimeoutMin = seconds(1);
// A runner logs its trouble once, after this many failed turns in a row.
constexpr uint32_t kTroublesUntilLogged = 8;

// Returns true if the error lies in the step and not in the cluster. A full disk, a missing leader
// and an unknown outcome fail no step.
bool IsStepError(const Status& status) {
  if (IsChangedRead(status)) return false;
  if (IsUnmetRequirement(status) || sparql::IsShapeRefusal(status)) return true;
  const int code = sparql::HttpStatusFor(status);
  return code == 400 || code == 403 || code == 404 || code == 413 || code == 422 || code == 501 ||
         absl::IsAlreadyExists(status);
}

}  // namespace

Runner::Runner(const Parts& parts, SagaRef ref)
    : parts_(parts), context_(parts.context), ref_(std::move(ref)), wakeup_(context_.env) {}

void Runner::Notice(uint64_t revision) {
  noticed_ = std::max(noticed_, revision);
  if (is_behind()) wakeup_.Wake();
}

Task<std::optional<MonotonicTime>> Runner::Run() {
  while (parts_.may_drive(ref_)) {
    const StatusOr<bool> worked = co_await Turn();
    if (ended_) break;
    if (worked.ok()) {
      trouble_ = OkStatus();
      if (*worked) continue;
    } else {
      saga_.reset();
      if (IsChangedRead(worked.status())) continue;
      due_ = context_.Now() + Backoff(++troubles_, kRepeatPauseMax);
      if (troubles_ >= kTroublesUntilLogged) trouble_ = worked.status();
      if (troubles_ == kTroublesUntilLogged) {
        context_.env.Log(LogLevel::kWarning, StrCat("a saga cannot advance and keeps trying: ",
                                                    worked.status().message()));
      }
      // The revision that it has missed must not cut the pause short.
      noticed_ = seen_;
    }
    if (!has_open_copy()) {
      saga_.reset();
      co_return due_;
    }
    co_await wakeup_.Until(due_);
  }
  saga_.reset();
  co_return std::nullopt;
}

Task<Status> Runner::Reload() {
  const uint64_t noticed = noticed_;
  StatusOr<StoredSaga> loaded = co_await parts_.store.Load(ref_);
  ended_ = absl::IsNotFound(loaded.status());
  QR_CO_RETURN_IF_ERROR(loaded.status());
  saga_ = *std::move(loaded);
  // A fresh read has whatever was noticed before it.
  if (noticed_ == noticed) noticed_ = saga_->state.revision;
  co_return OkStatus();
}

Task<StatusOr<bool>> Runner::Turn() {
  if (!saga_ || noticed_ > saga_->state.revision) QR_CO_RETURN_IF_ERROR(co_await Reload());
  const SagaState& state = saga_->state;
  seen_ = state.revision;
  ended_ = state.has_ended();
  due_ = MonotonicTime::max();
  if (ended_ || state.erased) co_return false;
  attempts_.resize(state.steps.size());
  std::optional<size_t> chosen;
  for (size_t step = 0; step < attempts_.size(); ++step) {
    Attempts& tried = attempts_[step];
    const Work work = WorkOf(*saga_->steps(), state, step);
    const bool retried = work == Work::kUndo && state.steps[step].undo_failures < tried.failures;
    if (tried.work != work || (retried && tried.copy == nullptr)) tried = {.work = work};
    if (work == Work::kNothing || (tried.copy != nullptr && !tried.copy->result)) continue;
    const bool gives_up = work == Work::kCall && !state.reason.empty();
    if (tried.copy == nullptr && !gives_up && tried.next > context_.Now()) {
      due_ = std::min(due_, tried.next);
    } else if (!chosen || ActionOf(*chosen).kind < ActionOf(step).kind) {
      // Calls go first, so that they run while the updates commit.
      chosen = step;
    }
  }
  if (!chosen) co_return false;
  QR_CO_RETURN_IF_ERROR(co_await Act(*chosen));
  troubles_ = 0;
  co_return true;
}

Task<Status> Runner::Act(size_t step) {
  const Attempts& tried = attempts_[step];
  if (tried.copy != nullptr) return Settle(step);
  if (tried.work == Work::kBegin) return Begin(step);
  if (tried.work == Work::kUndo) return Undo(step);
  if (saga_->state.reason.empty()) return Send(step);
  return Fail(step, /*may_be_done=*/true,
              "its call had no answer when the saga began to be undone");
}

const Action& Runner::ActionOf(size_t step) const {
  return attempts_[step].work == Work::kUndo ? StepAt(step).undo : StepAt(step).forward;
}

Status Runner::CheckMayAct(const Action& action) const {
  QR_RETURN_IF_ERROR(CheckNeeds(action, saga_->state.parameters));
  // The commit of an update checks the rights itself.
  if (action.kind != Action::Kind::kCall) return OkStatus();
  QR_RETURN_IF_ERROR(CheckOwnerRight(context_.access, parts_.store.OwnerOf(saga_->state),
                                     auth::kWriteData, ref_.dataset));
  return AllowedUrl(context_, action.text).status();
}

Task<Status> Runner::Begin(size_t step) {
  const Step& defined = StepAt(step);
  if (const Status allowed = CheckMayAct(defined.forward); !allowed.ok())
    return Fail(step, /*may_be_done=*/false, Message(allowed));
  const bool calls = defined.forward.kind == Action::Kind::kCall;
  if (calls && QR_MUTANT("call-before-record")) {
    BeginStep(*saga_->steps(), step, context_.WallNow(), &saga_->state);
    attempts_[step] = {.work = Work::kCall, .recorded_here = true};
    return Send(step);
  }
  SagaState next = saga_->state;
  BeginStep(*saga_->steps(), step, context_.WallNow(), &next);
  return Apply(step, std::move(next),
               {defined.require, calls ? std::string() : defined.forward.text, defined.timeout});
}

Task<Status> Runner::Undo(size_t step) {
  const Step& defined = StepAt(step);
  if (defined.undo.kind == Action::Kind::kCall) return Send(step);
  if (const Status allowed = CheckMayAct(defined.undo); !allowed.ok())
    return Fail(step, /*may_be_done=*/true, Message(allowed));
  SagaState next = saga_->state;
  FinishUndo(step, &next);
  return Apply(step, std::move(next), {std::string(), defined.undo.text, defined.timeout});
}

Task<Status> Runner::Apply(size_t step, SagaState next, Effect effect) {
  const bool undo = attempts_[step].work == Work::kUndo, updates = !effect.update.empty();
  StepAudit audit(context_, saga_->state, step, undo, ActionOf(step));
  if (updates) QR_CO_RETURN_IF_ERROR(co_await audit.Begin());
  const Status status = co_await Commit(std::move(next), std::move(effect));
  if (status.ok()) {
    audit.NoteGraphs(saga_->graphs_read, saga_->graphs_written);
    if (updates) audit.End(200, saga_->at);
    co_return status;
  }
  const bool timed_out = absl::IsAborted(status) && !IsChangedRead(status);
  const bool failed = IsStepError(status) ||
                      (timed_out && (undo || ++attempts_[step].failures >= kUpdateTimeoutsMax));
  if (updates && (failed || absl::IsDeadlineExceeded(status)))
    audit.End(sparql::HttpStatusFor(status));
  if (!failed) co_return status;
  // An earlier attempt with an unknown outcome has replaced the same state, so either it commits or
  // this failure does.
  std::string error = IsUnmetRequirement(status) ? "its requirement is not met" : Message(status);
  co_return co_await Fail(step, /*may_be_done=*/false, std::move(error));
}

Task<Status> Runner::Fail(size_t step, bool may_be_done, std::string error) {
  SagaState next = saga_->state;
  if (attempts_[step].work != Work::kUndo) {
    FailStep(step, may_be_done, error, &next);
    co_return co_await Commit(std::move(next), Effect());
  }
  FailUndo(step, error, &next);
  const StepState failed = next.steps[step];
  // A stuck saga writes nothing while its undo keeps failing.
  if (!saga_->state.steps[step].is_stuck())
    QR_CO_RETURN_IF_ERROR(co_await Commit(std::move(next), Effect()));
  const Duration pause = failed.is_stuck() ? kBackoffMax : Backoff(failed.undo_failures);
  attempts_[step] = {
      .work = Work::kUndo, .failures = failed.undo_failures, .next = context_.Now() + pause};
  co_return OkStatus();
}

Duration Runner::TimeLeft(size_t step) const {
  const Duration timeout = StepAt(step).timeout;
  if (attempts_[step].work == Work::kUndo) return timeout;
  // The clock of the node that recorded the call may be ahead of this one.
  const Duration here = context_.Now() - attempts_[step].first_sent.value_or(context_.Now());
  return timeout - std::max(here, Between(saga_->state.steps[step].called, context_.WallNow()));
}

Task<Status> Runner::Send(size_t step) {
  if (const Status allowed = CheckMayAct(ActionOf(step)); !allowed.ok())
    co_return co_await Fail(step, /*may_be_done=*/true, Message(allowed));
  ServiceShares::Ticket ticket = parts_.services.TryTake(ActionOf(step).text);
  if (ticket == nullptr) {
    attempts_[step].next = context_.Now() + Backoff(++attempts_[step].deferrals);
    co_return OkStatus();
  }
  attempts_[step].deferrals = 0;
  const bool undo = attempts_[step].work == Work::kUndo;
  StepAudit audit(context_, saga_->state, step, undo, ActionOf(step));
  QR_CO_RETURN_IF_ERROR(co_await audit.Begin());
  co_await parts_.calls.Acquire();
  // A call cannot be taken back, so it must respect every acknowledged revocation or drop.
  Status fresh;
  if (!saga_->state.owner.name.empty() || !ref_.dataset.empty())
    fresh = co_await context_.system.Freshen(context_.Deadline());
  // If anything has changed during the waits, the next turn deals with it.
  if (!fresh.ok() || !parts_.may_drive(ref_) || !CheckMayAct(ActionOf(step)).ok()) {
    parts_.calls.Release();
    co_return fresh;
  }
  if (!attempts_[step].first_sent) attempts_[step].first_sent = context_.Now();
  const uint32_t failures = attempts_[step].failures;
  const Duration patience = kFirstCopyTimeout * (int64_t{1} << std::min(failures, 16u));
  const Duration timeout = std::clamp(TimeLeft(step), kCopyTimeoutMin, patience);
  http::Request request = RequestOfCall(saga_->state, step, undo);
  if (!ref_.dataset.empty())
    request.headers.emplace_back("quadraft-saga-dataset",
                                 FurtherDatasetName(context_.access, ref_.dataset));
  if (failures > 0 && QR_MUTANT("key-changes-on-retry"))
    StrAppend(&request.headers.front().second, ".", failures);
  attempts_[step].copy = std::make_shared<Copy>(Copy{std::nullopt, std::move(ticket)});
  context_.tasks.Spawn(
      AwaitCopy(shared_from_this(), step, std::move(request), timeout, std::move(audit)));
  co_return OkStatus();
}

// `self` keeps the runner alive if the driver drops it meanwhile.
Task<void> Runner::AwaitCopy(std::shared_ptr<Runner> self, size_t step, http::Request request,
                             Duration timeout, StepAudit audit) {
  const std::shared_ptr<Copy> copy = attempts_[step].copy;
  ++parts_.counters.calls;
  copy->result = co_await SendCall(context_, ActionOf(step).text, std::move(request), timeout);
  parts_.calls.Release();
  copy->ticket = nullptr;
  if (copy->result->kind != CallResult::Kind::kAccepted) ++parts_.counters.call_failures;
  audit.End(copy->result->status == 0 ? 504 : copy->result->status);
  self->wakeup_.Wake();
}

// If the commit fails, the result stays in its place for the next turn.
Task<Status> Runner::Settle(size_t step) {
  using Kind = CallResult::Kind;
  Attempts& tried = attempts_[step];
  const CallResult result = *tried.copy->result;
  if (result.kind == Kind::kAccepted) {
    SagaState next = saga_->state;
    if (tried.work == Work::kUndo) {
      FinishUndo(step, &next);
    } else {
      FinishCall(step, result.parameters, &next);
    }
    co_return co_await Commit(std::move(next), Effect());
  }
  const bool repeats = tried.work == Work::kCall && result.kind == Kind::kRepeat;
  if (repeats && saga_->state.reason.empty() && TimeLeft(step) > Duration(0)) {
    tried.copy = nullptr;
    tried.next =
        context_.Now() + std::min(Backoff(++tried.failures, kRepeatPauseMax), TimeLeft(step));
    co_return OkStatus();
  }
  // The refusal of a later copy may come from a proxy, after an earlier copy has had its effect.
  const bool not_done = result.kind == Kind::kRefused && tried.recorded_here && tried.failures == 0;
  std::string error = StrCat(repeats ? "its call got no final answer in time: " : "", result.error);
  co_return co_await Fail(step, !not_done, std::move(error));
}

Task<Status> Runner::Commit(SagaState next, Effect effect) {
  const Definition& definition = *saga_->steps();
  const WallTime now = context_.WallNow();
  std::vector<size_t> recorded;
  for (size_t step = 0; step < next.steps.size(); ++step) {
    // A call without a requirement is recorded along with the transition that lets it begin.
    const Step& defined = definition.steps[step];
    if (defined.forward.kind == Action::Kind::kCall && defined.require.empty() &&
        WorkOf(definition, next, step) == Work::kBegin && CheckMayAct(defined.forward).ok() &&
        !QR_MUTANT("call-before-record"))
      BeginStep(definition, step, now, &next);
    if (next.steps[step].phase == StepPhase::kCalling &&
        saga_->state.steps[step].phase == StepPhase::kWaiting)
      recorded.push_back(step);
  }
  Advance(&definition, now, &next);
  co_await parts_.commits.Acquire();
  const Status status = co_await parts_.store.Replace(&*saga_, std::move(next), std::move(effect));
  parts_.commits.Release();
  QR_CO_RETURN_IF_ERROR(status);
  for (const size_t step : recorded) attempts_[step] = {.work = Work::kCall, .recorded_here = true};
  if (saga_->state.phase() == Phase::kDone) ++parts_.counters.done;
  if (saga_->state.phase() == Phase::kUndone) ++parts_.counters.undone;
  co_return OkStatus();
}

bool Runner::has_open_copy() const {
  return std::ranges::any_of(attempts_, [](const Attempts& tried) {
    return tried.copy != nullptr && !tried.copy->result;
  });
}

}  // namespace quadraft::node::saga
