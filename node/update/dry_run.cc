#include "node/update/dry_run.h"

#include <memory>
#include <utility>

#include "node/update/write_stages.h"

namespace quadraft::node {
namespace {

Task<StatusOr<QuadCounts>> CountAt(UpdateEvaluation& evaluation, Queries& queries, ChangePtr change,
                                   DatasetView dataset, bool commits, MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(Evaluated done, co_await evaluation.Evaluate(change, dataset, deadline));
  QR_CO_ASSIGN_OR_RETURN(done, co_await RehearseStages(evaluation, change, dataset, std::move(done),
                                                       commits, deadline));
  if (HasPlainRemoteShards(dataset)) {
    done.clears_any_size = change->clears_any_size;
    auto shared = std::make_shared<const Evaluated>(std::move(done));
    sparql::GatherOptions options = queries.GatherOptionsFor(dataset, deadline);
    co_return co_await CountChangesOnShards(std::move(shared), std::move(options));
  }
  DatasetWork<QuadCounts> count = [done = std::move(done)](const DatasetView& content,
                                                           const sparql::QueryLimits& limits) {
    return CountChanges(done, *content.view, limits);
  };
  co_return co_await queries.RunOver<QuadCounts>(dataset, deadline, std::move(count));
}

}  // namespace

Task<StatusOr<QuadCounts>> DryRun(Executor&, UpdateEvaluation& evaluation, Queries& queries,
                                  proto::MutationRequest request, PrincipalPtr by,
                                  MonotonicTime deadline,
                                  std::shared_ptr<TransactionScope> transaction) {
  const auto shared = std::make_shared<const proto::MutationRequest>(std::move(request));
  QR_CO_ASSIGN_OR_RETURN(const ChangePtr change, co_await evaluation.Prepare(shared, deadline));
  // Shapes judge only the commit of a transaction, and not its single updates.
  const bool commits = transaction == nullptr;
  Queries::DatasetUse<QuadCounts> count = [&](DatasetView dataset) {
    return CountAt(evaluation, queries, change, std::move(dataset), commits, deadline);
  };
  co_return co_await ReadAndUseIn<QuadCounts>(std::move(transaction), queries, WholeDataset(),
                                              Freshness(), deadline, std::move(by),
                                              shared->has_condition(), std::move(count));
}

}  // namespace quadraft::node
