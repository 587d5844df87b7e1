#include "sparql/gather/gatherer.h"

#include <algorithm>
#include <vector>

#include "sparql/exec/explain.h"
#include "sparql/gather/frontier.h"
#include "sparql/gather/gathered_data.h"
#include "sparql/gather/gathered_view.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/gather/rounds.h"

namespace quadraft::sparql {

Gatherer::Gatherer(GatherOptions options)
    : link_(std::move(options)), data_(std::make_shared<GatheredData>(link_.options())) {}

std::shared_ptr<ExecContext> Gatherer::budget() const { return {data_, &data_->budget}; }

void Gatherer::FollowClosuresOf(const Pattern& pattern) { data_->look_ahead.Add(pattern); }

void Gatherer::DescribeFrontier(ReportedOperator* parent) const {
  if (data_->frontier_rounds == 0) return;
  parent->children.push_back(
      {.name = "frontier",
       .details = StrCat("of closures, rounds ", data_->frontier_rounds, ", runs ", runs_),
       .expected_rows = data_->frontier_quads,
       .rows = data_->frontier_quads,
       .has_estimate = false});
}

GatherRun Gatherer::BeginRun() {
  data_->coverage.BeginRun();
  data_->searches.TakeMisses();
  GatherRun run{.view = NewGatheredView(data_, options().grants),
                .limits = options().limits,
                .missed = [data = data_] { return data->coverage.missed(); }};
  if (const LayeredShards* const layered = LayeredShards::Of(options().shards.get()))
    run.view = layered->Cover(std::move(run.view));
  run.limits.memory_bytes_max =
      data_->budget.limits().memory_bytes_max - data_->budget.used_bytes();
  run.limits.spill_bytes_max -= data_->budget.spilled_bytes();
  if (QueryProgress* const progress = run.limits.progress) {
    progress->rows = progress->scan_rows_expected = progress->scan_rows_done = 0;
  }
  return run;
}

void Gatherer::ShowProgress() const {
  QueryProgress* const progress = options().limits.progress;
  if (progress == nullptr) return;
  const uint64_t memory = data_->budget.used_bytes(), spilled = data_->budget.spilled_bytes();
  progress->memory_bytes = memory;
  progress->spilled_bytes = spilled;
  progress->memory_bytes_peak = std::max(progress->memory_bytes_peak.load(), memory);
  progress->spilled_bytes_peak = std::max(progress->spilled_bytes_peak.load(), spilled);
}

Task<StatusOr<bool>> Gatherer::EndRun() {
  ++runs_;
  if (!data_->coverage.missed()) co_return true;
  // The rows of a run that does not count are no progress.
  if (options().limits.progress != nullptr) options().limits.progress->rows = 0;
  const std::vector<ClosureStep>& steps = data_->look_ahead.closure_steps();
  if (steps.size() > (frontier_ == nullptr ? 0 : frontier_->step_count()))
    frontier_ = std::make_shared<Frontier>(data_, steps);
  QR_CO_RETURN_IF_ERROR(co_await FetchSearches(*this));
  QR_CO_RETURN_IF_ERROR(co_await FetchInRounds(*this, frontier_));
  co_return false;
}

Task<Status> Gatherer::Evaluate(Work work) {
  struct Job {
    Work work;
    Status status;
  };
  const auto job = std::make_shared<Job>();
  job->work = std::move(work);
  while (true) {
    Closure step = [job, run = BeginRun()] { job->status = job->work(run); };
    co_await RunOffloaded(*options().executor, std::move(step));
    QR_CO_ASSIGN_OR_RETURN(const bool counts, co_await EndRun());
    if (counts) co_return job->status;
  }
}

}  // namespace quadraft::sparql
