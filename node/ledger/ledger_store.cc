#include "node/ledger/ledger_store.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/backup/version_holds.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/feed/cursor.h"
#include "node/shard/shards.h"
#include "node/update/mutations.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {
namespace {

Status NoSuchLedger(std::string_view name) {
  return NotFound("there is no ledger '", name, "'; `quadraft ledger list` shows them");
}

Status EpochHasEnded() { return Unavailable("the cluster is being restored or recovered"); }

}  // namespace

Timestamp LedgerView::position() const {
  return record.epoch == head.epoch ? std::max(head.cursor, record.hold) : head.cursor;
}

const txn::RecordTable& LedgerStore::records() const {
  return parts_.shards.system().state().records();
}

const LedgerStore::Records& LedgerStore::all() {
  if (parts_.shards.system().is_witness()) return ledgers_;
  const txn::RecordSummary summary = records().SummaryOf(kLedgerRecords);
  if (std::exchange(seen_, summary) == summary) return ledgers_;
  ledgers_.clear();
  const txn::RecordTable::Records& table = records().records();
  for (auto it = table.lower_bound(kLedgerRecords);
       it != table.end() && it->first.starts_with(kLedgerRecords); ++it) {
    const std::string name = it->first.substr(kLedgerRecords.size());
    StatusOr<LedgerRecord> record = LedgerRecord::Decode(name, it->second);
    if (record.ok()) ledgers_.emplace(name, *std::move(record));
  }
  return ledgers_;
}

StatusOr<LedgerRecord> LedgerStore::Find(std::string_view name) {
  const auto found = all().find(name);
  if (found == ledgers_.end()) return NoSuchLedger(name);
  return found->second;
}

std::string LedgerStore::Epoch() const {
  const std::string hex = Hash128{0, EpochOf(records())}.ToHex();
  return hex.substr(hex.size() / 2);
}

Task<Status> LedgerStore::Freshen() {
  Shard& system = parts_.shards.system();
  if (system.is_witness())
    co_return Unavailable("this node is a witness, which has no data; ask another node");
  const Status fresh = co_await system.Freshen(Now() + kStepTimeout);
  if (!fresh.ok()) co_return Unavailable("this node cannot catch up: ", fresh.message());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "ledgers"));
  co_return parts_.shards.CheckServesData();
}

Task<Status> LedgerStore::ChangeRecord(std::string name, ValueEdit edit) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    std::optional<std::string> before;
    if (const std::string* const value = records().Find(name)) before = *value;
    std::vector<txn::RecordChange> changes = {{name, before, records().FingerprintOf(name)}};
    QR_CO_RETURN_IF_ERROR(edit(&changes[0].value));
    if (changes[0].value == before) co_return OkStatus();
    const Status changed =
        co_await parts_.metadata.Change(std::move(changes), Now() + kStepTimeout);
    if (!absl::IsAborted(changed)) co_return changed;
    QR_CO_RETURN_IF_ERROR(co_await Freshen());
  }
  co_return Aborted("nothing was done: other requests keep changing the record ", name);
}

Task<Status> LedgerStore::Change(LedgerRecord ledger, std::function<void(LedgerRecord*)> edit) {
  ValueEdit change = [&](std::optional<std::string>* value) -> Status {
    if (!*value) return NoSuchLedger(ledger.name);
    QR_ASSIGN_OR_RETURN(LedgerRecord record, LedgerRecord::Decode(ledger.name, **value));
    if (record.id != ledger.id) return NoSuchLedger(ledger.name);
    edit(&record);
    *value = record.Encode();
    return OkStatus();
  };
  co_return co_await ChangeRecord(StrCat(kLedgerRecords, ledger.name), std::move(change));
}

Task<Status> LedgerStore::Renew(const LedgerView& view, Timestamp position, bool progressed) {
  std::function<void(LedgerRecord*)> renew = [&](LedgerRecord* record) {
    if (view.epoch != Epoch()) return;
    record->hold = record->epoch == view.epoch ? std::max(record->hold, position) : position;
    record->epoch = view.epoch;
    if (progressed) ++record->renewals;
  };
  co_return co_await Change(view.record, std::move(renew));
}

Task<Status> LedgerStore::LoadHead(LedgerView* view) {
  view->epoch = Epoch();
  QR_CO_ASSIGN_OR_RETURN(view->at, co_await Present());
  view->head = LedgerHead();
  view->head.id = view->record.id;
  view->head_quad.reset();
  Visitor keep = [view](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(view->head, DecodeHead(quad));
    view->head_quad = quad;
    return OkStatus();
  };
  std::vector<txn::ReadPattern> head = {PatternOfHead(view->record.id)};
  QR_CO_RETURN_IF_ERROR(co_await Visit(std::move(head), view->at, std::move(keep)));
  // A head that a recovery has set back must not be taken for one of the old epoch.
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  if (view->epoch != Epoch()) co_return EpochHasEnded();
  if (view->head_quad && QR_MUTANT("restore-forks-ledger")) view->epoch = view->head.epoch;
  co_return OkStatus();
}

// The record is read before the head, so its hold is never ahead of the head's leaves.
Task<StatusOr<LedgerView>> LedgerStore::Load(std::string name) {
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  LedgerView view;
  QR_CO_ASSIGN_OR_RETURN(view.record, Find(name));
  QR_CO_RETURN_IF_ERROR(co_await LoadHead(&view));
  co_return view;
}

Task<StatusOr<LedgerOrigins>> LedgerStore::LoadEndedOrigins(const LedgerView& view) {
  LedgerOrigins origins;
  if (view.head.generation <= 1) co_return origins;
  Visitor keep = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(const LedgerOrigin origin, DecodeOrigin(quad));
    // A recovery that sets the head back makes it end an origin a second time.
    LedgerOrigin& kept = origins.try_emplace(origin.epoch, origin).first->second;
    if (origin.tree.size < kept.tree.size) kept = origin;
    return OkStatus();
  };
  std::vector<txn::ReadPattern> ended = {PatternOfLedger(view.record.id, LedgerPart::kOrigin)};
  QR_CO_RETURN_IF_ERROR(co_await Visit(std::move(ended), view.at, std::move(keep)));
  origins.erase(view.head.epoch);
  co_return origins;
}

Task<StatusOr<std::optional<Timestamp>>> LedgerStore::FindChange(LedgerScope scope, Timestamp since,
                                                                 Timestamp until) {
  ChangesRequest request{.since = since, .until = until};
  const std::unique_ptr<ChangeStream> stream = parts_.changes.Read(std::move(request));
  std::optional<Timestamp> found;
  while (!found) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) break;
    for (const Toggle& toggle : toggles) {
      if (scope.Covers(toggle.quad.graph)) found = std::max(toggle.at, found.value_or(toggle.at));
    }
  }
  co_return found;
}

// The driver stores nothing while no change concerns it, so a waiter must look for itself.
Task<StatusOr<LedgerView>> LedgerStore::AwaitLeaves(std::string name,
                                                    std::optional<Timestamp> target,
                                                    MonotonicTime deadline, bool* covered) {
  std::string epoch;
  Timestamp until, awaited;
  bool has_asked = false;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(LedgerView view, co_await Load(name));
    if (std::exchange(epoch, view.epoch) != view.epoch) {
      until = std::min(view.at, target.value_or(view.at));
      awaited = Timestamp();
    }
    *covered = view.follows() && view.position() >= until;
    if (!*covered && view.follows() && view.position() >= awaited) {
      const auto change = co_await FindChange(view.record.scope, view.position(), until);
      if (!OldestLeft(change.status())) QR_CO_RETURN_IF_ERROR(change.status());
      *covered = change.ok() && !*change;
      if (change.ok()) awaited = change->value_or(awaited);
      // The history is gone. Only the driver knows whether it has read it, or must log a gap.
      if (!change.ok() && !has_asked) {
        ValueEdit ask = [&view](std::optional<std::string>* value) {
          *value = StrCat(view.epoch, " ", view.at);
          return OkStatus();
        };
        const Status asked =
            co_await ChangeRecord(std::string(kLedgerRenewalRecord), std::move(ask));
        has_asked = asked.ok();
        if (!has_asked && Now() >= deadline)
          parts_.env.Log(LogLevel::kWarning,
                         StrCat("no ledger can be asked to catch up: ", Message(asked)));
      }
    }
    if (*covered || view.dropped() || Now() >= deadline) co_return view;
    co_await Sleep(parts_.env.executor(), kPollInterval);
  }
}

Task<Status> LedgerStore::VisitBatches(std::vector<txn::ReadPattern> patterns, Timestamp at,
                                       BatchVisitor visit) {
  if (patterns.empty()) co_return OkStatus();
  const MonotonicTime begun = Now();
  ChangesRequest request{.until = at, .from_nothing = true, .patterns = std::move(patterns)};
  const std::unique_ptr<ChangeStream> stream = parts_.changes.Read(std::move(request));
  while (true) {
    // Without the hold the read goes on, and fails only if its versions do go.
    if (Now() - begun >= kHoldAfter) (co_await parts_.holds.Hold(at)).IgnoreError();
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> batch, co_await stream->Next());
    if (batch.empty()) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(co_await visit(std::move(batch)));
  }
}

Task<Status> LedgerStore::Visit(std::vector<txn::ReadPattern> patterns, Timestamp at,
                                Visitor visit) {
  BatchVisitor each = [&visit](std::vector<Toggle> batch) -> Task<Status> {
    for (const Toggle& toggle : batch) QR_CO_RETURN_IF_ERROR(visit(toggle.quad));
    co_return OkStatus();
  };
  co_return co_await VisitBatches(std::move(patterns), at, std::move(each));
}

Task<StatusOr<Timestamp>> LedgerStore::Run(OptimisticCommit commit) {
  proto::MutationRequest request = MutationOf(commit);
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MutationResponse response,
      co_await parts_.mutations.Run(std::move(request), Now() + kCommitTimeout, kStepTimeout));
  co_return Timestamp(response.log_index());
}

Task<Status> LedgerStore::Commit(LedgerView* view, LedgerStep step, bool urgent) {
  if (view->epoch != Epoch() && !QR_MUTANT("restore-forks-ledger")) co_return EpochHasEnded();
  if (QR_MUTANT("signed-before-commit")) proposed = step.head.Tree();
  rdf::Quad head_quad = HeadQuad(step.head);
  OptimisticCommit commit;
  commit.snapshot = view->at;
  commit.origin = urgent ? Origin::kCluster : Origin::kUser;
  commit.reads.push_back(PatternOfHead(view->record.id));
  if (view->head_quad) commit.internal_writes.deletes.push_back(*view->head_quad);
  commit.internal_writes.inserts = std::move(step.inserts);
  commit.internal_writes.inserts.push_back(head_quad);
  const StatusOr<Timestamp> committed = co_await Run(std::move(commit));
  // The message of a conflict would show the head.
  if (IsChangedRead(committed.status()))
    co_return Aborted("another node has written to the ledger, or its snapshot is too old");
  QR_CO_ASSIGN_OR_RETURN(view->at, committed);
  view->head = std::move(step.head);
  view->head_quad = std::move(head_quad);
  co_return OkStatus();
}

Task<Status> LedgerStore::DeleteMatches(std::vector<txn::ReadPattern> patterns, Timestamp at,
                                        std::function<bool(const rdf::Quad&)> doomed) {
  BatchVisitor remove = [&](std::vector<Toggle> batch) -> Task<Status> {
    std::erase_if(batch, [&doomed](const Toggle& one) { return !doomed(one.quad); });
    while (!batch.empty()) {
      OptimisticCommit commit;
      commit.snapshot = at;
      commit.origin = Origin::kCluster;
      std::vector<rdf::Quad>& deletes = commit.internal_writes.deletes;
      for (; !batch.empty() && deletes.size() < kBatchQuadsMax; batch.pop_back())
        deletes.push_back(std::move(batch.back().quad));
      QR_CO_RETURN_IF_ERROR((co_await Run(std::move(commit))).status());
    }
    co_return OkStatus();
  };
  co_return co_await VisitBatches(std::move(patterns), at, std::move(remove));
}

}  // namespace quadraft::node
