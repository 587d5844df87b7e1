#include "node/update/latched_update.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/base/wakeup.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

// After this many waits for other writes, an update makes new ones wait for it. Otherwise the
// overlapping batches of a load could keep it waiting until the load ends.
constexpr int kWaitsBeforeHoldingReads = 3;

bool HasTripleTerms(const txn::WriteSet& writes) {
  const auto has = [](const rdf::Quad& quad) { return quad.object.is_triple(); };
  return std::any_of(writes.inserts.begin(), writes.inserts.end(), has) ||
         std::any_of(writes.deletes.begin(), writes.deletes.end(), has);
}

// A document that LOAD has fetched may hold triple terms although the text has none.
bool HasTripleTerms(const sparql::Update& update) {
  return std::any_of(update.operations.begin(), update.operations.end(),
                     [](const sparql::UpdateOperation& operation) {
                       return std::any_of(
                           operation.quads.begin(), operation.quads.end(),
                           [](const rdf::Quad& quad) { return quad.object.is_triple(); });
                     });
}

// Without a user, only an update that empties all graphs must not pass the first new dataset.
bool DependsOnRecords(const PendingUpdate& update) {
  return update.request->has_by() ||
         (update.change && update.change->ok() && (**update.change)->clear);
}

// Returns true for refusals such as "there is no such graph" and "it has changed since".
bool SpeaksOfData(const Status& status) {
  return absl::IsNotFound(status) || absl::IsAlreadyExists(status) ||
         absl::IsFailedPrecondition(status);
}

}  // namespace

std::optional<proto::MutationResponse> LatchedUpdate::KnownAnswer() {
  // Once the attempt has begun, the state finds a copy when it applies the entry.
  if (!InSession(request_) || begun_ || !shard_.holds_data()) return std::nullopt;
  Sessions& sessions = shard_.sessions();
  const auto known = sessions.KnownAnswer(request_.session());
  if (!known) return std::nullopt;
  return Sessions::ResponseOf(sessions.CommandOf(request_.session()), *known);
}

std::optional<PayloadFormat> LatchedUpdate::FormatNeeded() const {
  if (request_.has_session() && request_.session().kind() == proto::SessionRequest::REGISTER)
    return PayloadFormat::kSessions;
  if (!update_.change->ok()) return std::nullopt;
  const sparql::Update& update = (**update_.change)->update;
  if (update.triple_terms || HasTripleTerms(update)) return PayloadFormat::kTripleTerms;
  return std::nullopt;
}

Task<StatusOr<DatasetView>> LatchedUpdate::Begin() {
  const MonotonicTime deadline = update_.deadline;
  if (const auto format = FormatNeeded(); format && !std::exchange(members_asked_, true)) {
    QR_CO_RETURN_IF_ERROR(co_await shard_.sessions().CheckMembers(*format, deadline));
  }
  const Change* const change = update_.change->ok() ? (*update_.change)->get() : nullptr;
  if (change != nullptr &&
      (!IsDataOnly(change->update) || request_.has_condition() || change->optimistic != nullptr ||
       change->names_mergeable_graph || update_.stages_read)) {
    if (!turn_) turn_.emplace(env_.executor(), &shard_.evaluating(), &shard_.latches());
    if (!co_await turn_->Begin()) {
      co_return ResourceExhausted("more than ", FifoLock::kWaitingMax,
                                  " updates wait to be evaluated; retry later");
    }
  }
  // This is taken first, so that Validate sees every change of rights that begins during the waits.
  record_changes_ = shard_.record_changes();
  if (DependsOnRecords(update_)) QR_CO_RETURN_IF_ERROR(co_await shard_.WaitForRecords(deadline));
  // A new leader may not have applied the latest data, accounts and shapes yet.
  const bool is_ready = shard_.state().applied_term() == shard_.term();
  if (turn_ || ((request_.has_by() || !is_ready) && !QR_MUTANT("write-judged-by-unready-leader"))) {
    QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  }
  if (!shard_.holds_data()) co_return Unavailable("the cluster has become elastic");
  begun_ = true;
  term_ = shard_.term();
  const store::GraphState& state = shard_.state();
  if (turn_) {
    Unpin();
    pinned_ = state.applied_index();
    shard_.latches().Pin(*pinned_);
  }
  if (change == nullptr || (!ReadsDataset(*change) && !update_.stages_read))
    co_return DatasetView{.at = state.newest()};
  DatasetView dataset = DatasetView::Of(state);
  dataset.at = state.newest();
  if (QR_MUTANT("update-reads-earlier-view") && state.applied_index() > LogIndex{1}) {
    const auto earlier = state.ViewAt(Timestamp(state.applied_index().value() - 1));
    if (earlier.ok()) dataset.view = *earlier;
  }
  co_return dataset;
}

Task<StatusOr<UpdateAttempt::Verdict>> LatchedUpdate::Validate(const StatusOr<Evaluated>& result) {
  return turn_ ? ValidateReads(result) : ValidateData(result);
}

Task<StatusOr<UpdateAttempt::Verdict>> LatchedUpdate::ValidateData(
    const StatusOr<Evaluated>& result) {
  if (result.ok() && HasTripleTerms(result->effect.writes)) {
    QR_CO_RETURN_IF_ERROR(
        co_await shard_.sessions().CheckMembers(PayloadFormat::kTripleTerms, update_.deadline));
  }
  while (result.ok()) {
    const auto reader = shard_.latches().FindReader(result->effect.writes, result->clear, 0,
                                                    result->footprint.get());
    if (!reader) break;
    SIM_SOMETIMES(true, "update-waited-for-a-reader");
    if (Expired())
      co_return Aborted(
          "nothing was done: a large update that reads what this one changes is not done yet; "
          "retry");
    co_await AwaitTicket(*reader);
  }
  const bool same_rights = !DependsOnRecords(update_) || shard_.record_changes() == record_changes_;
  co_return same_rights&& shard_.term() == term_ ? Verdict::kValid : Verdict::kAgain;
}

Task<StatusOr<UpdateAttempt::Verdict>> LatchedUpdate::ValidateReads(
    const StatusOr<Evaluated>& result) {
  Latches& latches = shard_.latches();
  const LogIndex snapshot = pinned_.value_or(LogIndex{});
  std::optional<uint64_t> conflict;
  if (result.ok() && !QR_MUTANT("latches-not-asked"))
    conflict = latches.FindConflict(result->effect.reads, snapshot);
  if (result.ok() && !conflict) {
    conflict = latches.FindReader(result->effect.writes, result->clear, turn_->reads_held(),
                                  result->footprint.get());
  }
  Unpin();
  // Such a refusal is not logged, so nothing else would show that this node has not applied all
  // that is committed, or that another node leads by now.
  if (SpeaksOfData(result.status()) && (!fresh_from_ || snapshot < *fresh_from_)) {
    const Status fresh = co_await shard_.Freshen(update_.deadline);
    if (!fresh.ok()) co_return Unavailable(fresh.message());
    fresh_from_ = shard_.state().applied_index();
    co_return Verdict::kAgain;
  }
  evaluation_.Free(latches.TakeDropped());
  if (!result.ok()) co_return Verdict::kValid;
  const bool same_leadership = shard_.leads() && shard_.term() == term_;
  const bool same_rights = !DependsOnRecords(update_) ||
                           shard_.record_changes() == record_changes_ ||
                           QR_MUTANT("rights-changed-while-evaluated");
  SIM_SOMETIMES(conflict.has_value(), "update-conflict");
  if (!same_leadership || !same_rights || conflict || SIM_MAYBE("update-evaluated-again")) {
    QR_CO_RETURN_IF_ERROR(co_await AwaitConflict(conflict, *result));
    co_return Verdict::kConflict;
  }
  if (triple_terms_known_ || !HasTripleTerms(result->effect.writes)) co_return Verdict::kValid;
  QR_CO_RETURN_IF_ERROR(
      co_await shard_.sessions().CheckMembers(PayloadFormat::kTripleTerms, update_.deadline));
  triple_terms_known_ = true;
  // Others may have written while the members were asked.
  co_return Verdict::kAgain;
}

Task<Status> LatchedUpdate::AwaitConflict(std::optional<uint64_t> conflict, const Evaluated& done) {
  Latches& latches = shard_.latches();
  // The evaluation took long and would again, so writers now wait for it.
  if (turn_->gave_way()) turn_->HoldReads(done.effect.reads);
  while (conflict && !Expired()) {
    if (++waits_ >= kWaitsBeforeHoldingReads) turn_->HoldReads(done.effect.reads);
    if (latches.LetsPass(*conflict)) turn_->GiveWay();
    co_await AwaitTicket(*conflict);
    conflict = turn_->gave_way()
                   ? latches.FindConflict(done.effect.reads, shard_.state().applied_index())
                   : std::nullopt;
  }
  co_return Expired() ? TooManyConflicts() : OkStatus();
}

Task<void> LatchedUpdate::AwaitTicket(uint64_t ticket) {
  const auto wakeup = std::make_shared<Wakeup>(env_);
  shard_.latches().WhenSettled(ticket, [wakeup](bool) { wakeup->Wake(); });
  co_await wakeup->Until(Past(update_.deadline));
}

// This is no coroutine, so that what remains of `result` is freed before the wait for the commit.
Task<StatusOr<proto::MutationResponse>> LatchedUpdate::Commit(StatusOr<Evaluated> result) {
  const Status outcome = result.status();
  if (!result.ok()) result = Evaluated();
  Evaluated& done = *result;
  std::string payload = std::move(done.encoded);
  std::unique_ptr<txn::SessionCommand> command;
  if (request_.has_session()) {
    command =
        std::make_unique<txn::SessionCommand>(shard_.sessions().CommandOf(request_.session()));
    command->code = static_cast<uint32_t>(outcome.code());
    command->message = Message(outcome);
    command->writes = std::move(payload);
    payload = txn::EncodeSessionCommand(*command);
    command->writes.clear();
  }
  const replica::Place place = shard_.PlaceFor(payload.size());
  std::optional<std::vector<txn::ReadPattern>> held_reads;
  if (place == replica::Place::kWhenReady) held_reads = std::move(done.effect.reads);
  if (held_reads && QR_MUTANT("reads-not-held-for-a-late-place")) held_reads->clear();
  const uint64_t ticket =
      shard_.latches().Proposed(std::move(done.effect.writes), std::move(done.clear),
                                std::move(held_reads), std::move(done.footprint));
  return Propose(std::move(payload), place, ticket, std::move(command));
}

Task<StatusOr<proto::MutationResponse>> LatchedUpdate::Propose(
    std::string payload, replica::Place place, uint64_t ticket,
    std::unique_ptr<txn::SessionCommand> command) {
  Latches& latches = shard_.latches();
  auto applied = co_await Callback<StatusOr<replica::ProposalResult>>([&](auto on_applied) {
    shard_.Propose(std::move(payload), std::move(on_applied), place);
    if (QR_MUTANT("latch-released-when-proposed")) latches.Forget(ticket);
    End();
  });
  if (applied.ok()) {
    latches.Applied(ticket, applied->index);
  } else {
    latches.Forget(ticket);
  }
  evaluation_.Free(latches.TakeDropped());
  if (!applied.ok()) co_return std::move(applied).status();
  if (command != nullptr) {
    QR_CO_ASSIGN_OR_RETURN(const txn::SessionResult kept,
                           txn::DecodeSessionResult(applied->result));
    co_return Sessions::ResponseOf(*command, kept);
  }
  QR_CO_ASSIGN_OR_RETURN(const store::ApplyResult counts,
                         store::DecodeApplyResult(applied->result));
  co_return CountsResponse(applied->index.value(), counts.inserted, counts.deleted,
                           counts.unchanged);
}

void LatchedUpdate::Unpin() {
  if (pinned_) shard_.latches().Unpin(*pinned_);
  pinned_.reset();
}

void LatchedUpdate::End() {
  Unpin();
  if (turn_) turn_->End();
}

}  // namespace quadraft::node
