#include "node/saga/erasure.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "node/saga/owners.h"
#include "node/saga/transitions.h"
#include "node/saga/trigger.h"

namespace quadraft::node::saga {
namespace {

// This maps the nonce of each saga to the words for its definition, and to the saga.
using AwaitedSagas = std::map<std::string, std::pair<std::string, SagaRef>>;

// The text goes into the node's log, so it has no id, which the erasure is about to remove.
std::string CountsByDefinition(const AwaitedSagas& sagas) {
  std::map<std::string, size_t> counts;
  for (const auto& one : sagas) ++counts[one.second.first];
  std::string text;
  size_t named = 0;
  for (const auto& [name, count] : counts) {
    if (named++ == Erasure::kNamedMax) return StrCat(text, ", ...; ", sagas.size(), " in all");
    StrAppend(&text, text.empty() ? "" : ", ", count, " of ", name);
  }
  return text;
}

}  // namespace

Task<Status> Erasure::BeforeCompaction(ErasureRequest request) {
  if (!catalog_.used()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await AdvanceTriggers(
      catalog_.Datasets(), context_.Now() + std::max(request.blocked_timeout, kRequestTimeout),
      request.force, request.report_loss));
  if (request.blocked_timeout == Duration(0)) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await AwaitUnfinished(context_.Now() + request.blocked_timeout,
                                                 request.force, request.report_loss));
  Status stripped = co_await StripEnded();
  for (int attempt = 1; attempt < kAttemptsMax && IsChangedRead(stripped); ++attempt)
    stripped = co_await StripEnded();
  co_return stripped;
}

Task<Status> Erasure::AdvanceTriggers(DatasetIds datasets, MonotonicTime until, bool force,
                                      ReportLoss report_loss) {
  const std::vector<TriggerRecord> triggers = catalog_.Triggers();
  for (const TriggerRecord& trigger : triggers) {
    if (std::ranges::count(datasets, trigger.dataset) > 0)
      QR_CO_RETURN_IF_ERROR(co_await AdvanceTrigger(trigger, until, force, report_loss));
  }
  co_return OkStatus();
}

// This node runs the trigger beside the node that usually does.
Task<Status> Erasure::AdvanceTrigger(const TriggerRecord& listed, MonotonicTime until, bool force,
                                     ReportLoss report_loss) {
  Trigger trigger(context_, catalog_, store_, listed.key());
  while (true) {
    const Status status = co_await trigger.CatchUp(/*renew=*/true);
    StatusOr<TriggerRecord> record = catalog_.FindTrigger(listed.dataset, listed.name);
    if (status.ok() || !record.ok() || HasLostHistory(*record, catalog_)) co_return OkStatus();
    if (context_.Now() < until) {
      co_await Sleep(context_.env.executor(), kPollInterval);
      continue;
    }
    if (!force) {
      co_return Aborted(trigger.Title(), " has not caught up (", status.message(),
                        "): mend or drop it, or use --force, after which it has lost its history");
    }
    context_.env.Log(LogLevel::kWarning,
                     StrCat("a forced erasure takes the history of ", trigger.Title()));
    record->lost = true;
    QR_CO_RETURN_IF_ERROR(co_await catalog_.WriteTrigger(*record));
    report_loss(StrCat("the history of ", trigger.Title()));
    co_return OkStatus();
  }
}

Task<Status> Erasure::AwaitUnfinished(MonotonicTime until, bool force, ReportLoss report_loss) {
  AwaitedSagas awaited, left;
  for (bool first = true;; first = false) {
    SagaStore::StateVisitor collect = [&](const SagaState& state) {
      if (!state.erased && (first || awaited.contains(state.nonce))) {
        std::string words =
            StrCat("'", state.name, state.dataset.empty() ? "'" : "' in the dataset ",
                   FurtherDatasetName(context_.access, state.dataset));
        left[state.nonce] = {std::move(words), SagaRef::Of(state)};
      }
      if (left.size() <= kAwaitedMax) return OkStatus();
      return Aborted("more than ", kAwaitedMax, " sagas are unfinished: wait for them to end");
    };
    QR_CO_RETURN_IF_ERROR(
        co_await store_.VisitStates(catalog_.Datasets(), kUnfinishedShelves, std::move(collect)));
    awaited = std::exchange(left, {});
    if (awaited.empty()) co_return OkStatus();
    if (context_.Now() >= until) break;
    co_await Sleep(context_.env.executor(), kPollInterval);
  }
  const std::string counted = CountsByDefinition(awaited);
  if (!force) {
    co_return Aborted(
        "unfinished sagas still need their parameters (", counted,
        "; `quadraft saga list --state unfinished` shows them): ",
        catalog_.paused() ? "they are paused, so run `quadraft saga resume` and " : "",
        "let them end, or use --force, which cancels them and leaves their steps to "
        "be undone by hand");
  }
  std::vector<SagaRef> sagas;
  for (const auto& one : awaited) sagas.push_back(one.second.second);
  co_return co_await Cancel(std::move(sagas), /*dry_run=*/false, std::move(report_loss));
}

Task<Status> Erasure::Cancel(std::vector<SagaRef> sagas, bool dry_run, ReportLoss report_loss) {
  Status status;
  size_t cancelled = 0;
  for (const SagaRef& saga : sagas) {
    if (!dry_run) status = co_await commands_.Strip(saga);
    if (!status.ok()) break;
    ++cancelled;
  }
  if (cancelled == 0) co_return status;
  std::string loss = StrCat(
      "unfinished sagas (", cancelled,
      "; `quadraft saga list --state stuck` then shows those whose steps must be undone by hand)");
  if (!dry_run)
    context_.env.Log(LogLevel::kWarning, StrCat("a forced erasure has cancelled ", loss));
  report_loss(std::move(loss));
  co_return status;
}

Task<Status> Erasure::StripEnded() {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  const std::unique_ptr<ChangeStream> stream =
      store_.Stream(StatesOn(catalog_.Datasets(), kEndedShelves, now));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return OkStatus();
    OptimisticCommit commit;
    for (size_t i = 0; i < toggles.size(); ++i) {
      QR_CO_ASSIGN_OR_RETURN(SagaState state, StateIn(toggles[i].quad));
      if (!state.erased) {
        EraseTexts(&state);
        Advance(nullptr, context_.WallNow(), &state);
        commit.reads.push_back(SagaRef::Of(toggles[i].quad).pattern());
        commit.internal_writes.deletes.push_back(std::move(toggles[i].quad));
        commit.internal_writes.inserts.push_back(StateQuad(state));
      }
      if (commit.reads.empty() || (commit.reads.size() < kBatchMax && i + 1 < toggles.size()))
        continue;
      commit.snapshot = now;
      const OptimisticCommit batch = std::exchange(commit, {});
      const StatusOr<Timestamp> replaced = co_await store_.Commit(batch);
      QR_CO_RETURN_IF_ERROR(replaced.status());
    }
  }
}

}  // namespace quadraft::node::saga
