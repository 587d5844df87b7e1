#include "node/ledger/sweeper.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/base/mutant.h"

namespace quadraft::node {

// A quad that went during a gap, or between two origins, has no entry for that. It is missing from
// the next state, so after each new state the sweep also examines the added quads, once.
Task<Status> LedgerSweeper::ForgetDeleted(std::string key) {
  if (QR_MUTANT("erasure-keeps-salt")) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const LedgerView view, co_await store_.Load(key));
  QR_CO_ASSIGN_OR_RETURN(const LedgerOrigins ended, co_await store_.LoadEndedOrigins(view));
  const EntryOrder order(view.head, ended);
  const std::string baseline = view.head.BaselineText();
  std::vector<txn::ReadPattern> patterns = {PatternOfLedger(view.record.id, LedgerPart::kDeleted)};
  if (view.record.swept != baseline)
    patterns.push_back(PatternOfLedger(view.record.id, LedgerPart::kAdded));
  std::set<rdf::Term> subjects;
  InternalQuads::BatchVisitor examine = [&](std::vector<Toggle> batch) -> Task<StatusOr<bool>> {
    for (Toggle& one : batch) {
      QR_CO_ASSIGN_OR_RETURN(const LedgerEntry entry, DecodeEntry(one.quad));
      if (!order.Verdict(entry).second) subjects.insert(std::move(one.quad.subject));
      if (subjects.size() < kQuadsPerRead) continue;
      std::set<rdf::Term> full = std::exchange(subjects, {});
      QR_CO_RETURN_IF_ERROR(co_await ForgetIfDeleted(view, ended, std::move(full)));
    }
    co_return true;
  };
  ChangesRequest entries = view.Matches(std::move(patterns));
  QR_CO_RETURN_IF_ERROR(
      (co_await store_.quads().VisitBatches(std::move(entries), std::move(examine))).status());
  if (!subjects.empty())
    QR_CO_RETURN_IF_ERROR(co_await ForgetIfDeleted(view, ended, std::move(subjects)));
  std::function<void(LedgerRecord*)> note = [&](LedgerRecord* record) { record->swept = baseline; };
  co_return co_await store_.Change(view.record, std::move(note));
}

Task<Status> LedgerSweeper::ForgetIfDeleted(LedgerView view, const LedgerOrigins& ended,
                                            std::set<rdf::Term> subjects) {
  const std::string epoch = view.head.epoch;
  QR_CO_RETURN_IF_ERROR(co_await store_.LoadHead(&view));
  if (view.epoch != epoch) co_return Aborted("a recovery has come in between; erase again");
  const EntryOrder order(view.head, ended);
  std::map<rdf::Term, std::pair<LedgerRank, bool>> verdicts;
  InternalQuads::Visitor judge = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(const LedgerEntry entry, DecodeEntry(quad));
    std::pair<LedgerRank, bool>& verdict = verdicts[quad.subject];
    verdict = std::max(verdict, order.Verdict(entry));
    return OkStatus();
  };
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(subjects.size());
  for (const rdf::Term& subject : subjects) patterns.push_back(PatternOfLedgerSubject(subject));
  QR_CO_RETURN_IF_ERROR(co_await store_.Visit(view, std::move(patterns), std::move(judge)));
  // The appender needs the entries of an open leaf, whose change is younger than the erasure.
  const std::function<bool(const rdf::Quad&)> is_closed = [&view](const rdf::Quad& quad) {
    const StatusOr<LedgerEntry> entry = DecodeEntry(quad);
    return entry.ok() && !view.head.IsPending(entry->epoch, entry->leaf);
  };
  // The entries of deletions go last, or an interrupted sweep would leave the quad looking present.
  for (const LedgerPart part : {LedgerPart::kAdded, LedgerPart::kDeleted}) {
    std::vector<txn::ReadPattern> gone;
    for (const auto& [subject, verdict] : verdicts) {
      if (!verdict.second)
        gone.emplace_back(PatternOfLedger(view.record.id, part)).subject = subject;
    }
    QR_CO_RETURN_IF_ERROR(co_await store_.DeleteMatches(view, std::move(gone), is_closed));
  }
  co_return OkStatus();
}

Task<Status> LedgerSweeper::SetLife(LedgerView* view, LedgerHead::Life life) {
  if (view->head.life >= life) co_return OkStatus();
  LedgerStep step;
  step.head.id = view->record.id;
  step.head.life = life;
  co_return co_await store_.Commit(view, std::move(step), /*urgent=*/true);
}

// No appender can commit once the head says that the ledger is being dropped.
Task<Status> LedgerSweeper::Purge(LedgerRecord record) {
  LedgerView view;
  view.record = std::move(record);
  QR_CO_RETURN_IF_ERROR(co_await store_.LoadHead(&view));
  QR_CO_RETURN_IF_ERROR(co_await SetLife(&view, LedgerHead::Life::kDropping));
  for (const LedgerPart part :
       {LedgerPart::kAdded, LedgerPart::kDeleted, LedgerPart::kTree, LedgerPart::kOrigin}) {
    QR_CO_ASSIGN_OR_RETURN(view.at, co_await store_.quads().Now());
    std::vector<txn::ReadPattern> patterns = {PatternOfLedger(view.record.id, part)};
    QR_CO_RETURN_IF_ERROR(co_await store_.DeleteMatches(view, std::move(patterns), nullptr));
  }
  QR_CO_RETURN_IF_ERROR(co_await store_.LoadHead(&view));
  QR_CO_RETURN_IF_ERROR(co_await SetLife(&view, LedgerHead::Life::kGone));
  Catalog<LedgerRecord>::Edit remove = [&view](std::optional<LedgerRecord>* stored) {
    if (*stored && (*stored)->id == view.record.id) stored->reset();
    return OkStatus();
  };
  co_return co_await store_.catalog().Change(view.record.RecordKey(), std::move(remove));
}

// A record is older than its head, so the records are read last.
Task<Status> LedgerSweeper::PurgeUnrecorded() {
  // This has the dataset of each ledger, by the ledger's id.
  std::map<std::string, std::string> ids;
  InternalQuads::Visitor note = [&ids](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(const LedgerHead head, DecodeHead(quad));
    if (head.life != LedgerHead::Life::kGone)
      ids[head.id] = rdf::SplitInternalGraph(quad.graph).dataset;
    return OkStatus();
  };
  // One read with a pattern for each dataset could use no index.
  for (const auto& [dataset, name] : DatasetNamesIn(store_.context().records())) {
    txn::ReadPattern heads = PatternOfHeads();
    heads.graph = LedgerGraphIn(dataset);
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.quads().Now());
    QR_CO_RETURN_IF_ERROR(co_await store_.quads().Visit(QuadsAt(heads, now), note));
  }
  if (ids.empty()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::vector<LedgerRecord> recorded, store_.catalog().List());
  for (const LedgerRecord& record : recorded) ids.erase(record.id);
  for (const auto& [id, dataset] : ids) {
    LedgerRecord record;
    record.id = id;
    record.dataset = dataset;
    const Status purged = co_await Purge(std::move(record));
    // The dataset may have been dropped meanwhile, and its sweeper then deletes these quads.
    if (!absl::IsNotFound(purged)) QR_CO_RETURN_IF_ERROR(purged);
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
