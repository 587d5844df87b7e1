#include "node/update/dry_run.h"

#include <memory>
#include <utility>

namespace quadraft::node {
namespace {

Task<StatusOr<QuadCounts>> CountAt(Executor& executor, UpdateEvaluation& evaluation,
                                   Queries& queries, ChangePtr change, DatasetView dataset,
                                   MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(Evaluated done,
                         co_await evaluation.Evaluate(std::move(change), dataset, deadline));
  if (dataset.shards != nullptr) {
    auto shared = std::make_shared<const Evaluated>(std::move(done));
    sparql::GatherOptions options = queries.GatherOptionsFor(dataset, deadline);
    co_return co_await CountChangesOnShards(std::move(shared), std::move(options));
  }
  const auto counts = std::make_shared<StatusOr<QuadCounts>>();
  Closure count = [counts, done = std::move(done), view = dataset.view,
                   limits = evaluation.Limits(deadline)] {
    *counts = CountChanges(done, *view, limits);
  };
  co_await RunOffloaded(executor, std::move(count));
  co_return *counts;
}

}  // namespace

Task<StatusOr<QuadCounts>> DryRun(Executor& executor, UpdateEvaluation& evaluation,
                                  Queries& queries, proto::MutationRequest request, PrincipalPtr by,
                                  MonotonicTime deadline) {
  const auto shared = std::make_shared<const proto::MutationRequest>(std::move(request));
  QR_CO_ASSIGN_OR_RETURN(const ChangePtr change, co_await evaluation.Prepare(shared, deadline));
  Queries::DatasetUse<QuadCounts> count = [&](DatasetView dataset) {
    return CountAt(executor, evaluation, queries, change, std::move(dataset), deadline);
  };
  co_return co_await queries.ReadAndUse<QuadCounts>(Freshness(), deadline, std::move(by),
                                                    shared->has_condition(), std::move(count));
}

}  // namespace quadraft::node
