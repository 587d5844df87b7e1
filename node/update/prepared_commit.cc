#include "node/update/prepared_commit.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "core/rdf/syntax.h"
#include "node/auth/readable_graphs.h"
#include "node/auth/write_rights.h"
#include "node/query/read_set.h"
#include "node/txn/changes.h"
#include "node/update/update_dialect.h"
#include "node/update/write_overlay.h"
#include "sparql/exec/solutions.h"
#include "sparql/federation/federation.h"
#include "sparql/parser/parser.h"
#include "sparql/update/scan_recorder.h"

namespace quadraft::node {
namespace {

// A session keeps only the beginning of a message, so a conflict shows this much of each term.
constexpr size_t kShownTermBytesMax = 90;

std::string ShortTextOf(const rdf::Quad& quad) {
  std::string text;
  for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    if (term->is_default_graph()) continue;
    std::string shown;
    rdf::AppendNTerm(&shown, *term);
    size_t end = std::min(shown.size(), kShownTermBytesMax);
    // The cut must not fall inside a UTF-8 sequence.
    while (end < shown.size() && (static_cast<unsigned char>(shown[end]) & 0xc0) == 0x80) --end;
    StrAppend(&text, text.empty() ? "" : " ", shown.substr(0, end),
              end < shown.size() ? "..." : "");
  }
  return text;
}

Status CheckRequirement(const sparql::Query& ask, std::shared_ptr<const store::ReadView> view,
                        const sparql::QueryLimits& limits, std::vector<txn::ReadPattern>* reads) {
  std::shared_ptr<sparql::ScanRecorder> recorder;
  if (view->is_gathered()) view = recorder = std::make_shared<sparql::ScanRecorder>(view);
  QR_ASSIGN_OR_RETURN(const auto solutions,
                      sparql::Solutions::OpenForAny(*ask.pattern, ask.variables, ask.dataset,
                                                    std::move(view), limits));
  sparql::Batch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, solutions->Next(&batch));
  if (rows == 0) return UnmetRequirement();
  std::vector<txn::ReadPattern> read = PatternsReadBy(ask);
  if (recorder != nullptr) read = recorder->Narrow(std::move(read));
  reads->insert(reads->end(), read.begin(), read.end());
  return OkStatus();
}

void Append(const std::vector<rdf::Quad>& more, std::vector<rdf::Quad>* quads) {
  quads->insert(quads->end(), more.begin(), more.end());
}

}  // namespace

bool PreparedCommit::ReadsAtCommit() const {
  return requirement ||
         std::ranges::any_of(tail, [](const ChangePtr& step) { return ReadsDataset(*step); });
}

StatusOr<std::optional<sparql::Query>> ParseRequirement(const proto::MutationRequest& requirement) {
  if (requirement.update().empty()) return std::optional<sparql::Query>();
  sparql::ParseOptions options;
  options.base = requirement.base();
  QR_ASSIGN_OR_RETURN(sparql::Query ask, sparql::ParseQuery(requirement.update(), options));
  if (ask.form != sparql::QueryForm::kAsk || ask.entailment != sparql::Entailment::kSimple ||
      sparql::HasService(*ask.pattern)) {
    return InvalidArgument("a requirement must be an ASK query without SERVICE and ENTAILMENT");
  }
  if (requirement.has_dialect()) {
    QR_ASSIGN_OR_RETURN(const sparql::Dialect dialect, DecodeDialect(requirement.dialect()));
    QR_RETURN_IF_ERROR(sparql::ApplyDialect(dialect, &ask));
  }
  return std::optional(std::move(ask));
}

uint64_t ReadRightsFingerprint(const Access::RightsPtr& rights) {
  const std::string grants = ReadGrantsText(rights.get());
  return grants.empty() ? 1 : Fingerprint64(grants) | 1;
}

Task<Status> CheckReadsUnchanged(Changes& changes, const Clock& clock,
                                 const OptimisticCommit& commit, Timestamp until,
                                 Access::RightsPtr rights, MonotonicTime deadline) {
  // If the evaluation is behind the snapshot, its route validates the reads over both spans.
  if (until <= commit.snapshot || commit.reads.empty()) co_return OkStatus();
  const RequestScope scope(std::move(rights));
  ChangesRequest request{.since = commit.snapshot,
                         .until = until,
                         .patterns = scope.Stored(commit.reads),
                         .order = ChangeOrder::kNet};
  request.shard_timeout = std::min<Duration>(request.shard_timeout, deadline - clock.Now());
  const std::unique_ptr<ChangeStream> stream = changes.Read(std::move(request));
  while (clock.Now() < deadline) {
    const StatusOr<std::vector<Toggle>> toggles = co_await stream->Next();
    if (OldestLeft(toggles.status())) {
      co_return TransactionAborted(
          StrCat("the versions of its snapshot at ", commit.snapshot,
                 " are gone, so its reads cannot be validated; they were older than the setting "
                 "`history`, or a recovery, an erasure or a full disk has ended the history"));
    }
    // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
    if (absl::IsDeadlineExceeded(toggles.status())) break;
    QR_CO_RETURN_IF_ERROR(toggles.status());
    if (toggles->empty()) co_return OkStatus();
    for (const Toggle& toggle : *toggles) {
      rdf::Quad renamed;
      const bool always_counts =
          ExemptionsOf(commit.origin()).rights || rdf::IsInternalGraph(toggle.quad.graph);
      const rdf::Quad* const shown =
          always_counts ? &toggle.quad : scope.Shown(toggle.quad, &renamed);
      if (shown == nullptr) continue;
      co_return TransactionAborted(StrCat("another update has ",
                                          toggle.added ? "inserted " : "deleted ",
                                          ShortTextOf(*shown), " where this one had read"));
    }
  }
  co_return Unavailable(
      "nothing was done: the reads of the transaction were not validated in time");
}

bool HasLostItsDataset(const Change& change, const RequestScope& scope,
                       const txn::RecordTable& records) {
  const OptimisticCommit& commit = change.optimistic->commit;
  if (commit.dataset_id.empty() || commit.origin() == Origin::kDroppedDataset) return false;
  if (change.request->has_by()) return scope.dataset_id() != commit.dataset_id;
  // Without a user, this node may not have heard of the dataset's creation yet.
  return records.Find(StrCat(kDroppedDatasetRecords, commit.dataset_id)) != nullptr;
}

StatusOr<Evaluated> EvaluateCommit(const Change& change, const DatasetView& dataset,
                                   std::string_view blank_prefix,
                                   const sparql::QueryLimits& limits) {
  const PreparedCommit& prepared = *change.optimistic;
  const OptimisticCommit& commit = prepared.commit;
  if (dataset.rights != nullptr && !QR_MUTANT("commit-after-revocation"))
    QR_RETURN_IF_ERROR(CheckWrites(commit.writes, change.clear, dataset.rights->graphs));
  if (commit.read_rights != 0 && commit.read_rights != ReadRightsFingerprint(dataset.rights))
    return TransactionAborted("its user's rights to read have changed since it began to read");
  sparql::UpdateEffect effect;
  if (!QR_MUTANT("old-reads-not-locked")) effect.reads = commit.reads;
  if (prepared.tail.empty() && !prepared.requirement) {
    effect.writes = commit.writes;
  } else {
    WriteOverlay overlay(dataset, limits.memory_bytes_max);
    QR_RETURN_IF_ERROR(overlay.Add(commit.writes));
    if (prepared.requirement) {
      QR_ASSIGN_OR_RETURN(DatasetView written, overlay.View());
      QR_RETURN_IF_ERROR(
          CheckRequirement(*prepared.requirement, std::move(written.view), limits, &effect.reads));
    }
    QR_RETURN_IF_ERROR(overlay.Evaluate(prepared.tail, blank_prefix, limits, &effect.reads));
    effect.writes = overlay.TakeWrites();
  }
  Append(commit.internal_writes.deletes, &effect.writes.deletes);
  Append(commit.internal_writes.inserts, &effect.writes.inserts);
  return WithPayload(std::move(effect), change.clear);
}

}  // namespace quadraft::node
