#include "node/update/planned_update.h"

#include <iterator>
#include <memory>
#include <utility>

#include "node/query/dataset_work.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/distributed/distributed_run.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/update/read_patterns.h"
#include "sparql/update/scan_recorder.h"
#include "sparql/update/templates.h"

namespace quadraft::node {
namespace {

// The workers share this with the coroutine that waits for them.
struct PlannedUpdate {
  ChangePtr change;
  std::shared_ptr<sparql::DistributedRun> steps;
  StatusOr<Evaluated> done;
};

sparql::Query QueryOfWhere(const sparql::UpdateOperation& operation) {
  sparql::Query query{.variables = operation.variables,
                      .projection = sparql::VariablesOf(operation.deletes, operation.inserts),
                      .dataset = operation.dataset};
  // Sites sort only for a projection right above ORDER BY. A second one keeps the rows a table.
  query.pattern = sparql::NewProjection(
      sparql::NewProjection(sparql::ClonePattern(*operation.where), query.projection),
      query.projection);
  return query;
}

// Returns a copy of the change whose first operation has the residual query as its WHERE part.
Change WithResidual(const Change& change, const sparql::Query& residual) {
  // These bindings stop compiling when a field is added.
  const auto& [request, clear, update, fetched, optimistic, guards, mergeable, exempt, any_size] =
      change;
  Change copy{request,   clear,      {.triple_terms = update.triple_terms},
              fetched,   optimistic, guards,
              mergeable, exempt,     any_size};
  for (const auto& [kind, quads, deletes, inserts, variables, where, dataset, silent, target,
                    source, destination, entailment] : update.operations) {
    const bool is_first = copy.update.operations.empty();
    const sparql::Pattern* const pattern = is_first ? residual.pattern.get() : where.get();
    copy.update.operations.push_back({kind, quads, deletes, inserts,
                                      is_first ? residual.variables : variables,
                                      pattern == nullptr ? nullptr : sparql::ClonePattern(*pattern),
                                      dataset, silent, target, source, destination, entailment});
  }
  return copy;
}

}  // namespace

bool HasPlannedWhere(const Change& change, const DatasetView& dataset) {
  if (dataset.shards == nullptr || !dataset.allows_fragments || change.optimistic != nullptr ||
      change.update.operations.empty() ||
      sparql::LayeredShards::Of(dataset.shards.get()) != nullptr)
    return false;
  const sparql::UpdateOperation& first = change.update.operations.front();
  // Only the engine turns the triples of a search into that search.
  return first.kind == sparql::UpdateKind::kModify &&
         first.entailment == sparql::Entailment::kSimple && !sparql::MaySearch(*first.where);
}

Task<StatusOr<Evaluated>> EvaluatePlanned(Env& env, const QueryResources& resources,
                                          ChangePtr change, DatasetView dataset,
                                          std::string blank_prefix, sparql::QueryLimits limits) {
  const auto scans = std::make_shared<sparql::RecordedScans>();
  // The evaluation of the update records its own scans, but not those of a step that gathers.
  const auto runs_steps = std::make_shared<bool>(true);
  sparql::LayeredShards::Layer layer = [scans, runs_steps](sparql::LayeredShards::ViewPtr view) {
    if (*runs_steps) view = std::make_shared<sparql::ScanRecorder>(std::move(view), scans);
    return view;
  };
  dataset.shards = std::make_shared<sparql::LayeredShards>(
      std::move(dataset.shards), std::move(layer),
      [scans](txn::ReadPattern read) { scans->Add(std::move(read)); });
  UseIndexesOfDataset(dataset.rights.get(), &limits);
  sparql::GatherOptions options =
      GatherOptionsOf(env, resources.metrics, dataset, std::move(limits));
  resources.ConfigureFragments(&options);
  dataset.shards = nullptr;
  const auto gatherer = std::make_shared<sparql::Gatherer>(std::move(options));
  const auto planned = std::make_shared<PlannedUpdate>();
  planned->change = std::move(change);
  planned->steps = std::make_shared<sparql::DistributedRun>(gatherer);
  planned->steps->ShareTerms();
  Closure plan = [planned] {
    planned->steps->Begin(QueryOfWhere(planned->change->update.operations.front()));
  };
  co_await RunOffloaded(env.executor(), std::move(plan));
  QR_CO_RETURN_IF_ERROR(co_await planned->steps->Run());
  *runs_steps = false;
  sparql::Gatherer::Work evaluate = [planned, scans, dataset,
                                     blank_prefix](const sparql::GatherRun& run) {
    DatasetView gathered = dataset;
    gathered.view = run.view;
    // The result of the last run may be large.
    planned->done = StatusOr<Evaluated>();
    planned->done = EvaluateChange(WithResidual(*planned->change, planned->steps->residual()),
                                   gathered, blank_prefix, run.limits);
    if (!planned->done.ok()) return OkStatus();
    const sparql::UpdateOperation& first = planned->change->update.operations.front();
    sparql::ReadPatterns written;
    written.AddWhere(*first.where, first.dataset);
    std::ranges::move(scans->Narrow(written.Take()),
                      std::back_inserter(planned->done->effect.reads));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await gatherer->Evaluate(std::move(evaluate)));
  co_return std::move(planned->done);
}

}  // namespace quadraft::node
