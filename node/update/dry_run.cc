#include "node/update/dry_run.h"

#include <memory>
#include <utility>

namespace quadraft::node {

Task<StatusOr<QuadCounts>> DryRun(Executor& executor, UpdateEvaluation& evaluation,
                                  Queries& queries, proto::MutationRequest request, PrincipalPtr by,
                                  MonotonicTime deadline) {
  const auto shared = std::make_shared<const proto::MutationRequest>(std::move(request));
  QR_CO_ASSIGN_OR_RETURN(ChangePtr change, co_await evaluation.Prepare(shared, deadline));
  QR_CO_ASSIGN_OR_RETURN(const DatasetView dataset,
                         co_await queries.Read(Freshness(), deadline, std::move(by)));
  QR_CO_ASSIGN_OR_RETURN(Evaluated done,
                         co_await evaluation.Evaluate(std::move(change), dataset, deadline));
  const auto counts = std::make_shared<StatusOr<QuadCounts>>();
  Closure count = [counts, done = std::move(done), view = dataset.view,
                   limits = evaluation.Limits(deadline)] {
    *counts = CountChanges(done, *view, limits);
  };
  co_await RunOffloaded(executor, std::move(count));
  co_return *counts;
}

}  // namespace quadraft::node
