// The part of BatchedUpdates that takes part in erasures. An unfinished update has copies of users'
// quads, and could write erased ones back, so an erasure waits for its end.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/batched/batched_updates.h"
#include "node/cluster/dataset_records.h"
#include "node/feature/owners.h"

namespace quadraft::node {
namespace {

constexpr Duration kBatchedPollInterval = milliseconds(200);
// A forced erasure waits so long for the runner to discard the batches.
constexpr Duration kBatchedRemovalTime = seconds(600);

// Returns true if any quad has gone.
bool EraseFromBatch(privacy::NodePredicate is_erased, txn::WriteSet* batch) {
  const auto names_erased = [&](const rdf::Quad& quad) {
    return privacy::AnyNodeIn(quad, is_erased);
  };
  return std::erase_if(batch->deletes, names_erased) + std::erase_if(batch->inserts, names_erased) >
         0;
}

std::string BatchedTitleOf(const FeatureContext& context, const batched::Head& head) {
  const std::string dataset = FurtherDatasetName(context.access, head.dataset);
  return StrCat("the batched update ", head.name, dataset.empty() ? "" : " in the dataset ",
                dataset);
}

std::string BatchedLossOf(const FeatureContext& context, const batched::Head& head) {
  return StrCat(BatchedTitleOf(context, head), ", with its staged insertions");
}

}  // namespace

Task<StatusOr<bool>> BatchedUpdates::IsInTheWay(const Head& head, const privacy::TermSet* terms) {
  if (head.progress.phase == batched::Phase::kDone) co_return false;
  if (terms == nullptr || !head.progress.stopped()) co_return true;
  bool names_erased = false;
  InternalQuads::Visitor examine = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(txn::WriteSet batch, batched::UnpackBatch(quad));
    names_erased |=
        EraseFromBatch([terms](const rdf::Term& node) { return terms->contains(node); }, &batch);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await heads_.quads().Visit(QuadsAt(head.BatchesPattern(), head.at), std::move(examine)));
  co_return names_erased;
}

Task<StatusOr<std::vector<batched::Head>>> BatchedUpdates::FindInTheWay(const Wait& wait) {
  std::vector<Head> in_the_way;
  std::function<Task<Status>(Timestamp)> read = [&](Timestamp now) -> Task<Status> {
    in_the_way.clear();
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Head> heads,
                           co_await heads_.LoadAll(wait.datasets, now));
    for (const Head& head : heads) {
      QR_CO_ASSIGN_OR_RETURN(const bool blocks, co_await IsInTheWay(head, wait.terms));
      if (blocks) in_the_way.push_back(head);
    }
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await heads_.quads().ReadPresent(std::move(read)));
  co_return in_the_way;
}

Task<StatusOr<bool>> BatchedUpdates::AwaitUnfinished(Wait wait) {
  for (bool waited = false;; waited = true) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Head> heads, co_await FindInTheWay(wait));
    if (heads.empty()) co_return waited;
    // Nothing is lost with a stopped update that has changed nothing, and its text must go.
    const auto idle = std::ranges::find_if(heads, [](const Head& head) {
      return head.progress.stopped() && !head.progress.has_committed();
    });
    if (wait.terms == nullptr && idle != heads.end() && context_.Now() < wait.until) {
      const Status removed = co_await Abandon(*idle, /*insists=*/false);
      if (!absl::IsUnavailable(removed)) QR_CO_RETURN_IF_ERROR(removed);
      co_await Sleep(context_.env.executor(), kBatchedPollInterval);
      continue;
    }
    const bool hopeless =
        std::ranges::all_of(heads, [](const Head& head) { return head.progress.stopped(); });
    if (context_.Now() < wait.until && !hopeless) {
      co_await Sleep(context_.env.executor(), kBatchedPollInterval);
      continue;
    }
    if (!std::exchange(wait.force, false)) {
      co_return Aborted(
          BatchedTitleOf(context_, heads.front()),
          " is unfinished, and may have copies of the data; finish it (`quadraft batched resume`), "
          "or run `quadraft batched drop` if it has changed nothing. "
          "--force would discard its staged insertions, which LOSES the data that it is rewriting, "
          "and may leave its blank nodes behind");
    }
    for (const Head& head : heads) {
      context_.env.Log(
          LogLevel::kWarning,
          StrCat("a forced erasure removes the unfinished batched update ", head.name));
      QR_CO_RETURN_IF_ERROR(co_await Abandon(head));
      wait.report_loss(BatchedLossOf(context_, head));
    }
    wait.until = context_.Now() + kBatchedRemovalTime;
  }
}

// The commit reads all progress, so it begins again if an update has gone on or started meanwhile.
Task<Status> BatchedUpdates::AddToErasure(ErasureAttempt& attempt) {
  if (context_.system.formats() < batched::kFormats || QR_MUTANT("batch-revives-erased"))
    co_return OkStatus();
  for (const std::string& dataset : attempt.datasets)
    attempt.commit.reads.push_back(batched::PatternOfAllProgress(dataset));
  // Only an operator may decide to lose an update's insertions, and the cluster repeats by itself.
  const Wait wait{attempt.datasets, &attempt.selected.terms,
                  attempt.dry_run ? context_.Now() : attempt.until,
                  attempt.force && !attempt.repeats, attempt.report_loss};
  if (attempt.dry_run && attempt.force) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Head> heads, co_await FindInTheWay(wait));
    for (const Head& head : heads) attempt.report_loss(BatchedLossOf(context_, head));
    co_return OkStatus();
  }
  const StatusOr<bool> waited = co_await AwaitUnfinished(wait);
  co_return absl::IsAborted(waited.status()) ? Annotate(waited.status(), "nothing was erased")
                                             : waited.status();
}

// The second call has no time to wait. An update that has started since has read no erased quad.
Task<StatusOr<bool>> BatchedUpdates::BeforeCompaction(ErasureRequest request) {
  if (context_.system.formats() < batched::kFormats || request.blocked_timeout == Duration(0))
    co_return false;
  Wait wait{.until = context_.Now() + request.blocked_timeout,
            .force = request.force,
            .report_loss = request.report_loss};
  for (const auto& dataset : DatasetNamesIn(context_.records()))
    wait.datasets.push_back(dataset.first);
  co_return co_await AwaitUnfinished(std::move(wait));
}

// A text may spell an IRI in many ways, so it goes as a whole, and so does the text of an error.
Task<Status> EraseFromRestoredBatches(RestoredDataset& dataset) {
  if (!dataset.compacts) co_return OkStatus();
  const auto is_erased = [&dataset](const rdf::Term& node) {
    return dataset.selected.contains(node) || dataset.later.Contains(node);
  };
  const RestoredDataset::Visitor examine = [&](const rdf::Quad& quad) -> Status {
    rdf::Quad stripped = quad;
    if (batched::IsBatchQuad(quad)) {
      QR_ASSIGN_OR_RETURN(txn::WriteSet batch, batched::UnpackBatch(quad));
      if (!EraseFromBatch(is_erased, &batch)) return OkStatus();
      stripped.object.value = batched::Pack(txn::EncodeWriteSet(batch));
    } else if (!batched::IsTextQuad(quad)) {
      QR_ASSIGN_OR_RETURN(stripped.object.value, batched::ProgressWithoutTerms(quad));
      if (stripped == quad) return OkStatus();
    }
    dataset.writes.deletes.push_back(quad);
    if (!batched::IsTextQuad(quad)) dataset.writes.inserts.push_back(std::move(stripped));
    return OkStatus();
  };
  co_return co_await dataset.visit(batched::GraphOf(dataset.id), examine);
}

}  // namespace quadraft::node
