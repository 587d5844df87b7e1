#include "sparql/distributed/remote_procedures.h"

#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "sparql/distributed/distributed_run.h"
#include "sparql/exec/procedure_runner.h"

namespace quadraft::sparql {
namespace {

// Results up to this size stay in the query as terms, so that the rest of it can have fragments.
constexpr size_t kListedResultsMax = 4096;

// What the steps on a worker share with the coroutine that waits for them.
struct Progress {
  std::shared_ptr<Query> query;
  std::shared_ptr<ExecContext> context;
  std::unique_ptr<ProcedureRunner> runner;
  std::vector<Query> questions;
};

// A query of a procedure, which has a gatherer of its own so that its memory is freed with it.
struct Question {
  std::shared_ptr<Query> query;
  std::shared_ptr<Gatherer> gatherer;
  std::shared_ptr<DistributedRun> steps;
  RowsPtr rows;
};

Task<StatusOr<RowsPtr>> Answer(Query query, GatherOptions options,
                               std::shared_ptr<ExecContext> context) {
  const auto question = std::make_shared<Question>();
  question->query = std::make_shared<Query>(std::move(query));
  question->gatherer = std::make_shared<Gatherer>(std::move(options));
  QR_CO_RETURN_IF_ERROR(co_await RunRemoteProcedures(question->query, question->gatherer));
  question->steps = std::make_shared<DistributedRun>(question->gatherer);
  quadraft::Closure plan = [question] {
    Query& whole = *question->query;
    // Sites sort only for a projection right above ORDER BY. A second one keeps the rows a table.
    whole.pattern = NewProjection(std::move(whole.pattern), whole.projection);
    question->steps->Begin(std::move(whole));
  };
  co_await RunOffloaded(*question->gatherer->options().executor, std::move(plan));
  QR_CO_RETURN_IF_ERROR(co_await question->steps->Run());
  Gatherer::Work select = [question, context](const GatherRun& run) -> Status {
    std::shared_ptr<const store::ReadView> view = question->steps->ViewWithoutQuads();
    question->rows = nullptr;
    QR_ASSIGN_OR_RETURN(question->rows,
                        SelectRows(question->steps->residual(), view ? view : run.view, run.limits,
                                   /*same_ids=*/false, context));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await question->gatherer->Evaluate(std::move(select)));
  co_return std::move(question->rows);
}

GatherOptions OptionsWithin(GatherOptions options, const Progress& progress) {
  options.limits = progress.runner->NextLimits();
  if (QR_MUTANT("path-through-hidden-graph") && progress.runner->runs_graph_service())
    options.grants = {};
  if (QR_MUTANT("validation-sees-hidden-graph") && !progress.runner->runs_graph_service())
    options.grants = {};
  return options;
}

}  // namespace

Task<Status> RunRemoteProcedures(std::shared_ptr<Query> query, std::shared_ptr<Gatherer> gatherer) {
  if (query->pattern == nullptr || !HasProcedure(*query->pattern)) co_return OkStatus();
  const auto progress = std::make_shared<Progress>();
  progress->query = std::move(query);
  const Gatherer::Work step = [progress](const GatherRun& run) -> Status {
    if (progress->runner == nullptr) {
      const Query& own = *progress->query;
      progress->context = std::make_shared<ExecContext>(run.view, run.limits);
      progress->runner = std::make_unique<ProcedureRunner>(
          own.pattern.get(), own.variables, own.dataset, progress->context, kListedResultsMax);
    }
    QR_ASSIGN_OR_RETURN(progress->questions, progress->runner->Next(run.view, run.missed));
    return OkStatus();
  };
  while (true) {
    QR_CO_RETURN_IF_ERROR(co_await gatherer->Evaluate(step));
    if (progress->questions.empty()) co_return OkStatus();
    std::vector<RowsPtr> answers;
    for (Query& question : progress->questions) {
      GatherOptions options = OptionsWithin(gatherer->options(), *progress);
      Task<StatusOr<RowsPtr>> answer =
          Answer(std::move(question), std::move(options), progress->context);
      QR_CO_ASSIGN_OR_RETURN(RowsPtr rows, co_await std::move(answer));
      answers.push_back(std::move(rows));
    }
    progress->runner->Take(std::move(answers));
  }
}

}  // namespace quadraft::sparql
