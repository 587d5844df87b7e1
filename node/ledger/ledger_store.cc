#include "node/ledger/ledger_store.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/auth/access.h"
#include "node/shard/shard.h"

namespace quadraft::node {
namespace {

Status NoSuchLedger(std::string_view name) {
  return NotFound("there is no ledger '", name, "'; `quadraft ledger list` shows them");
}

Status EpochHasEnded() { return Unavailable("the cluster is being restored or recovered"); }

// A hold without a time counts from the moment at which this node first sees the record's value.
StatusOr<LedgerRecord> DecodeRenewed(const Clock* clock, std::string_view key,
                                     std::string_view value) {
  StatusOr<LedgerRecord> record = LedgerRecord::Decode(key, value);
  if (record.ok() && record->renewed == WallTime()) record->renewed = clock->WallNow();
  return record;
}

std::string EncodeRenewed(const Shard* system, LedgerRecord record) {
  constexpr uint32_t kFormatsWithRenewalTimes = 17;
  if (system->formats() < kFormatsWithRenewalTimes) record.renewed = {};
  return record.Encode();
}

}  // namespace

Timestamp LedgerView::position() const {
  return record.epoch == head.epoch ? std::max(head.cursor, record.hold) : head.cursor;
}

ChangesRequest LedgerView::Matches(std::vector<txn::ReadPattern> patterns) const {
  for (txn::ReadPattern& pattern : patterns) pattern.graph = LedgerGraphIn(record.dataset);
  return QuadsAt(std::move(patterns), at);
}

LedgerStore::LedgerStore(const FeatureContext& context)
    : context_(context),
      catalog_(context, kLedgerRecords, std::bind_front(&DecodeRenewed, &context.env.clock()),
               std::bind_front(&EncodeRenewed, &context.system)) {}

std::vector<std::string> LedgerStore::Keys() const {
  std::vector<std::string> keys;
  for (const auto& [key, record] : catalog_.all()) {
    if (context_.access.DatasetNameOf(rdf::SplitDatasetKey(key).dataset).ok()) keys.push_back(key);
  }
  return keys;
}

StatusOr<LedgerRecord> LedgerStore::Find(std::string_view key) const {
  const auto [dataset, name] = rdf::SplitDatasetKey(key);
  QR_RETURN_IF_ERROR(context_.access.DatasetNameOf(dataset).status());
  QR_ASSIGN_OR_RETURN(const LedgerRecord* const found, catalog_.Find(key));
  if (found == nullptr) return NoSuchLedger(name);
  return *found;
}

std::string LedgerStore::Epoch() const {
  const std::string hex = Hash128{0, EpochOf(context_.records())}.ToHex();
  return hex.substr(hex.size() / 2);
}

Task<Status> LedgerStore::Change(LedgerRecord ledger, std::function<void(LedgerRecord*)> edit) {
  Catalog<LedgerRecord>::Edit change = [&](std::optional<LedgerRecord>* record) {
    if (!*record || (*record)->id != ledger.id) return NoSuchLedger(ledger.name);
    edit(&**record);
    return OkStatus();
  };
  co_return co_await catalog_.Change(ledger.RecordKey(), std::move(change));
}

Task<Status> LedgerStore::Renew(const LedgerView& view, Timestamp position, bool progressed) {
  QR_CHECK(view.head.epoch == view.epoch)
      << "a ledger would release versions before its origin exists";
  std::function<void(LedgerRecord*)> renew = [&](LedgerRecord* record) {
    if (view.epoch != Epoch()) return;
    record->hold = record->epoch == view.epoch ? std::max(record->hold, position) : position;
    record->epoch = view.epoch;
    if (!progressed) return;
    ++record->renewals;
    record->renewed = context_.WallNow();
  };
  co_return co_await Change(view.record, std::move(renew));
}

Task<Status> LedgerStore::LoadHead(LedgerView* view) {
  view->epoch = Epoch();
  QR_CO_ASSIGN_OR_RETURN(view->at, co_await quads_.Now());
  view->head = LedgerHead();
  view->head.id = view->record.id;
  view->head_quad.reset();
  InternalQuads::Visitor keep = [view](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(view->head, DecodeHead(quad));
    view->head_quad = quad;
    return OkStatus();
  };
  std::vector<txn::ReadPattern> head = {PatternOfHead(view->record.id)};
  QR_CO_RETURN_IF_ERROR(co_await Visit(*view, std::move(head), std::move(keep)));
  // A head that a recovery has set back must not be taken for one of the old epoch.
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  if (view->epoch != Epoch()) co_return EpochHasEnded();
  if (view->head_quad && QR_MUTANT("restore-forks-ledger")) view->epoch = view->head.epoch;
  co_return OkStatus();
}

// The record is read before the head, so its hold is never ahead of the head's leaves.
Task<StatusOr<LedgerView>> LedgerStore::Load(std::string key) {
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  LedgerView view;
  QR_CO_ASSIGN_OR_RETURN(view.record, Find(key));
  QR_CO_RETURN_IF_ERROR(co_await LoadHead(&view));
  co_return view;
}

Task<StatusOr<LedgerOrigins>> LedgerStore::LoadEndedOrigins(const LedgerView& view) {
  LedgerOrigins origins;
  if (view.head.generation <= 1) co_return origins;
  InternalQuads::Visitor keep = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(const LedgerOrigin origin, DecodeOrigin(quad));
    // A recovery that sets the head back makes it end an origin a second time.
    LedgerOrigin& kept = origins.try_emplace(origin.epoch, origin).first->second;
    if (origin.tree.size < kept.tree.size) kept = origin;
    return OkStatus();
  };
  std::vector<txn::ReadPattern> ended = {PatternOfLedger(view.record.id, LedgerPart::kOrigin)};
  QR_CO_RETURN_IF_ERROR(co_await Visit(view, std::move(ended), std::move(keep)));
  origins.erase(view.head.epoch);
  co_return origins;
}

Task<StatusOr<std::optional<Timestamp>>> LedgerStore::FindChange(const LedgerRecord& record,
                                                                 Timestamp since, Timestamp until) {
  ChangesRequest request{.since = since, .until = until};
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  std::optional<Timestamp> found;
  while (!found) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) break;
    for (const Toggle& toggle : toggles) {
      if (record.CoversStored(toggle.quad.graph))
        found = std::max(toggle.at, found.value_or(toggle.at));
    }
  }
  co_return found;
}

// The driver stores nothing while no change concerns it, so a waiter must look for itself.
Task<StatusOr<LedgerView>> LedgerStore::AwaitLeaves(std::string key,
                                                    std::optional<Timestamp> target,
                                                    MonotonicTime deadline, bool* covered) {
  std::string epoch;
  Timestamp until, awaited;
  bool has_asked = false;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(LedgerView view, co_await Load(key));
    if (std::exchange(epoch, view.epoch) != view.epoch) {
      until = std::min(view.at, target.value_or(view.at));
      awaited = Timestamp();
    }
    *covered = view.follows() && view.position() >= until;
    if (!*covered && view.follows() && view.position() >= awaited) {
      const auto change = co_await FindChange(view.record, view.position(), until);
      if (!OldestLeft(change.status())) QR_CO_RETURN_IF_ERROR(change.status());
      *covered = change.ok() && !*change;
      if (change.ok()) awaited = change->value_or(awaited);
      // The history is gone. Only the driver knows whether it has read it, or must log a gap.
      if (!change.ok() && !has_asked) {
        const Status asked = co_await SetRecord(context_, std::string(kLedgerRenewalRecord),
                                                StrCat(view.epoch, " ", view.at));
        has_asked = asked.ok();
        if (!has_asked && context_.Now() >= deadline)
          context_.env.Log(LogLevel::kWarning,
                           StrCat("no ledger can be asked to catch up: ", Message(asked)));
      }
    }
    if (*covered || view.dropped() || context_.Now() >= deadline) co_return view;
    co_await Sleep(context_.env.executor(), kPollInterval);
  }
}

Task<Status> LedgerStore::Visit(const LedgerView& view, std::vector<txn::ReadPattern> patterns,
                                InternalQuads::Visitor visit) const {
  return quads_.Visit(view.Matches(std::move(patterns)), std::move(visit));
}

Task<Status> LedgerStore::Commit(LedgerView* view, LedgerStep step, bool urgent) {
  if (view->epoch != Epoch() && !QR_MUTANT("restore-forks-ledger")) co_return EpochHasEnded();
  if (QR_MUTANT("signed-before-commit")) proposed = step.head.Tree();
  const rdf::Term graph = LedgerGraphIn(view->record.dataset);
  rdf::Quad head_quad = HeadQuad(step.head);
  head_quad.graph = graph;
  for (rdf::Quad& quad : step.inserts) quad.graph = graph;
  OptimisticCommit commit;
  commit.dataset_id = view->record.dataset;
  commit.snapshot = view->at;
  commit.set_origin(urgent ? Origin::kCluster : Origin::kUser);
  commit.reads.emplace_back(PatternOfHead(view->record.id)).graph = graph;
  if (view->head_quad) commit.internal_writes.deletes.push_back(*view->head_quad);
  commit.internal_writes.inserts = std::move(step.inserts);
  commit.internal_writes.inserts.push_back(head_quad);
  const StatusOr<Timestamp> committed = co_await quads_.Commit(commit);
  // The message of a conflict would show the head.
  if (IsChangedRead(committed.status()))
    co_return Aborted("another node has written to the ledger, or its snapshot is too old");
  QR_CO_ASSIGN_OR_RETURN(view->at, committed);
  view->head = std::move(step.head);
  view->head_quad = std::move(head_quad);
  co_return OkStatus();
}

Task<Status> LedgerStore::DeleteMatches(const LedgerView& view,
                                        std::vector<txn::ReadPattern> patterns,
                                        std::function<bool(const rdf::Quad&)> doomed) const {
  InternalQuads::Deletion deletion{.part_quads = kBatchQuadsMax, .only = std::move(doomed)};
  deletion.commit.snapshot = view.at;
  deletion.commit.set_origin(Origin::kCluster);
  return quads_.DeleteInParts(view.Matches(std::move(patterns)), std::move(deletion));
}

Task<Status> LedgerStore::Freshen() const {
  // Released programs word this refusal otherwise than for the other features.
  if (context_.system.is_witness())
    co_return UnavailableHere("this node is a witness, which has no data; ask another node");
  co_return co_await FreshenWithData(context_, "ledgers");
}

}  // namespace quadraft::node
