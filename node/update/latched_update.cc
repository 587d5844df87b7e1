#include "node/update/latched_update.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/auth/write_rights.h"
#include "node/base/traces.h"
#include "node/update/clear_update.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

bool HasTripleTerms(const txn::WriteSet& writes) {
  const auto has = [](const rdf::Quad& quad) { return quad.object.is_triple(); };
  return std::any_of(writes.inserts.begin(), writes.inserts.end(), has) ||
         std::any_of(writes.deletes.begin(), writes.deletes.end(), has);
}

// Documents that LOAD has fetched may hold some that the text does not speak of.
bool HasTripleTerms(const sparql::Update& update) {
  return std::any_of(update.operations.begin(), update.operations.end(),
                     [](const sparql::UpdateOperation& operation) {
                       return std::any_of(
                           operation.quads.begin(), operation.quads.end(),
                           [](const rdf::Quad& quad) { return quad.object.is_triple(); });
                     });
}

}  // namespace

bool InSession(const proto::MutationRequest& request) {
  return request.session().kind() == proto::SessionRequest::UPDATE;
}

UpdateProposals::UpdateProposals(Env& env, Shard& shard, Remote& remote, Metrics& metrics,
                                 const QueryResources& resources)
    : env_(env),
      shard_(shard),
      remote_(remote),
      metrics_(metrics),
      resources_(resources),
      evaluation_(env, shard, metrics, resources) {}

Task<StatusOr<proto::MutationResponse>> UpdateProposals::Run(Request request,
                                                             MonotonicTime deadline) {
  Sessions& sessions = shard_.sessions();
  if (InSession(*request)) {
    if (const auto known = sessions.KnownAnswer(request->session()))
      co_return Sessions::ResponseOf(sessions.CommandOf(request->session()), *known);
  } else if (request->has_session()) {
    if (request->session().kind() == proto::SessionRequest::REGISTER)
      QR_CO_RETURN_IF_ERROR(co_await sessions.CheckMembers(PayloadFormat::kSessions, deadline));
    co_return co_await Propose(*request, UpdateEvaluation::Nothing(request), nullptr);
  }
  co_return co_await RunUpdate(std::move(request), deadline);
}

Task<StatusOr<proto::MutationResponse>> UpdateProposals::RunUpdate(Request request,
                                                                   MonotonicTime deadline) {
  Sessions& sessions = shard_.sessions();
  const auto change = std::make_shared<Change>(Change{.request = request});
  sparql::Update& update = change->update;
  if (!request->update().empty()) {
    StatusOr<sparql::Update> parsed = ParseRequest(*request);
    if (!parsed.ok()) co_return co_await Propose(*request, std::move(parsed).status(), nullptr);
    update = *std::move(parsed);
  }
  const trace::Context traced = TraceOf(*request);
  if (AsksOthers(update)) {
    // Before it takes its turn: nobody waits for another server but this update, and what it gets does not depend on the data.
    sparql::QueryLimits limits = evaluation_.Limits(deadline);
    const Status asked = co_await remote_.Prepare(std::shared_ptr<sparql::Update>(change, &update),
                                                  std::move(limits), &traced);
    if (!asked.ok()) co_return co_await Propose(*request, asked, nullptr);
  }
  if (update.triple_terms || HasTripleTerms(update)) {
    QR_CO_RETURN_IF_ERROR(co_await sessions.CheckMembers(PayloadFormat::kTripleTerms, deadline));
  }
  // A new leader may not have applied yet what the accounts have become.
  if (request->has_by() && !QR_MUTANT("write-judged-by-unready-leader"))
    QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  const auto rights = resources_.access->RightsFor(*request);
  if (!rights.ok()) co_return co_await Propose(*request, rights.status(), nullptr);
  if (shard_.AllSpeak(replica::kWireVersionPieces) && MayClear(*rights))
    change->clear = TakeClear(&update);
  if (change->clear) {
    const Status checked = CheckClear(*change->clear, shard_.state());
    if (!checked.ok()) co_return co_await Propose(*request, checked, nullptr);
  }
  if (IsDataOnly(update) && !request->has_condition())
    co_return co_await ProposeData(change, deadline);
  EvaluationTurn turn(env_.executor(), &shard_.evaluating(), &shard_.latches());
  while (true) {
    trace::Span span(resources_.tracer, traced, "evaluate");
    auto done = co_await evaluation_.EvaluateUntilFree(change, turn, deadline);
    span.End(done.status());
    const bool first = !triple_terms_known_ && done.ok() && HasTripleTerms(done->effect.writes);
    if (!first) co_return co_await Propose(*request, std::move(done), &turn);
    const Status known = co_await sessions.CheckMembers(PayloadFormat::kTripleTerms, deadline);
    if (!known.ok()) {
      turn.End();
      co_return known;
    }
    triple_terms_known_ = true;  // And once more: others may have written meanwhile.
  }
}

Task<StatusOr<proto::MutationResponse>> UpdateProposals::ProposeData(ChangePtr change,
                                                                     MonotonicTime deadline) {
  const proto::MutationRequest& request = *change->request;
  while (true) {
    // Taken first: whatever begins while this waits is seen at the end.
    const uint64_t records = shard_.record_changes();
    if (request.has_by()) {
      QR_CO_RETURN_IF_ERROR(co_await shard_.WaitForRecords(deadline));
      if (!QR_MUTANT("write-judged-by-unready-leader"))
        QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
    }
    const RaftTerm term = shard_.term();
    auto done = co_await evaluation_.EvaluateData(change, deadline);
    if (done.ok() && HasTripleTerms(done->effect.writes)) {
      QR_CO_RETURN_IF_ERROR(
          co_await shard_.sessions().CheckMembers(PayloadFormat::kTripleTerms, deadline));
    }
    if (done.ok()) QR_CO_RETURN_IF_ERROR(co_await evaluation_.WaitForReaders(*done, deadline));
    const bool same_rights = shard_.record_changes() == records && shard_.term() == term;
    const bool judged_anew = request.has_by() && !same_rights;
    if (!judged_anew) co_return co_await Propose(request, std::move(done), nullptr);
  }
}

Task<StatusOr<proto::MutationResponse>> UpdateProposals::Propose(
    const proto::MutationRequest& request, StatusOr<Evaluated> done, EvaluationTurn* turn) {
  if (done.ok() && !done->effect.writes.inserts.empty() && resources_.check_room) {
    if (Status room = resources_.check_room(); !room.ok()) done = std::move(room);
  }
  if (!done.ok() && !(InSession(request) && IsOutcome(done.status()))) {
    if (turn != nullptr) turn->End();
    co_return std::move(done).status();
  }
  txn::SessionCommand command;
  std::string payload;
  if (!request.has_session()) {
    payload = std::move(done->encoded);
  } else {
    command = shard_.sessions().CommandOf(request.session());
    command.code = static_cast<uint32_t>(done.status().code());
    command.message = Message(done.status());
    if (done.ok()) command.writes = std::move(done->encoded);
    payload = txn::EncodeSessionCommand(command);
    command.writes.clear();
  }
  txn::WriteSet latched;
  std::optional<txn::GraphClear> clear;
  std::shared_ptr<txn::Footprint> footprint;
  // A large one lets others pass, but for those who would change what it has read.
  std::optional<std::vector<txn::ReadPattern>> reads;
  if (done.ok()) {
    if (shard_.MayBePassed(payload.size())) reads = std::move(done->effect.reads);
    if (reads && QR_MUTANT("reads-not-held-for-a-late-place")) reads->clear();
    footprint = std::move(done->footprint);
    latched = std::move(done->effect.writes);
    clear = std::move(done->clear);
  }
  Latches& latches = shard_.latches();
  const MonotonicTime proposed = env_.clock().Now();
  uint64_t ticket = 0;
  trace::Span span(resources_.tracer, TraceOf(request), "commit");
  auto result = co_await Callback<StatusOr<replica::ProposalResult>>([&](auto applied) {
    const auto place = reads ? replica::Place::kWhenReady : replica::Place::kAsProposed;
    ticket = latches.Proposed(std::move(latched), std::move(clear), std::move(reads),
                              std::move(footprint));
    shard_.Propose(std::move(payload), std::move(applied), place);
    if (QR_MUTANT("latch-released-when-proposed")) latches.Forget(ticket);
    if (turn != nullptr) turn->End();
  });
  if (result.ok()) span.Set("quadraft.log_index", result->index.value());
  span.End(result.status());
  if (!result.ok()) {
    metrics_.ProposalsFailed(result.status().code()).Add();
    latches.Forget(ticket);
    evaluation_.Free(latches.TakeDropped());
    co_return std::move(result).status();
  }
  metrics_.commit_seconds.Observe(env_.clock().Now() - proposed);
  latches.Applied(ticket, result->index);
  evaluation_.Free(latches.TakeDropped());
  if (request.has_session()) {
    QR_CO_ASSIGN_OR_RETURN(const txn::SessionResult outcome,
                           txn::DecodeSessionResult(result->result));
    co_return Sessions::ResponseOf(command, outcome);
  }
  QR_CO_ASSIGN_OR_RETURN(const store::ApplyResult counts, store::DecodeApplyResult(result->result));
  proto::MutationResponse response;
  response.set_log_index(result->index.value());
  response.set_inserted(counts.inserted);
  response.set_deleted(counts.deleted);
  co_return response;
}

}  // namespace quadraft::node
