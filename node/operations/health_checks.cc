#include "node/operations/health_checks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/env/executor.h"
#include "node/alerts/samples.h"
#include "node/query/dataset_work.h"
#include "node/query/read_set.h"
#include "sparql/dialect/dialect.h"
#include "sparql/exec/solutions.h"
#include "sparql/parser/parser.h"

namespace quadraft::node {
namespace {

StatusOr<bool> AnswerOfAsk(const sparql::Query& ask, const DatasetView& dataset,
                           const sparql::QueryLimits& limits) {
  QR_ASSIGN_OR_RETURN(const auto solutions,
                      sparql::Solutions::OpenForAny(*ask.pattern, ask.variables, ask.dataset,
                                                    dataset.view, limits));
  sparql::Batch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, solutions->Next(&batch));
  return rows > 0;
}

Status OutcomeOfRule(const alerts::Rule& rule, NodeId self, const std::vector<HistoryRange>& ranges,
                     int64_t now_ms) {
  alerts::Answers answers;
  alerts::AddSamples(ranges, &answers[self]);
  const alerts::Evaluation evaluation =
      alerts::EvaluateRules({rule}, answers, HistoryRange(), now_ms, {});
  const alerts::Findings& found = evaluation.findings.front();
  QR_RETURN_IF_ERROR(found.status());
  if (found->empty()) return OkStatus();
  return FailedPrecondition("its rule finds the value ", found->front().value);
}

}  // namespace

void HealthChecks::RunDue() {
  const std::shared_ptr<const alerts::Config> config = context_.monitoring.alerts_config();
  if (config == nullptr || context_.storage.is_witness()) return;
  std::map<std::string, std::shared_ptr<State>> states;
  for (const alerts::HealthCheck& check : config->checks) {
    std::shared_ptr<State>& state = states[check.name];
    if (const auto known = states_.find(check.name); known != states_.end()) {
      state = known->second;
      continue;
    }
    // A starting node must pass its queries first. A reload must not take it out of service.
    state = std::make_shared<State>();
    state->is_new = !started_ && !check.rule;
    state->passes = !state->is_new;
    state->due = context_.Now();
  }
  states_ = std::move(states);
  started_ = true;
  for (const alerts::HealthCheck& check : config->checks) {
    const std::shared_ptr<State> state = states_.at(check.name);
    if (!state->running && context_.Now() >= state->due) context_.tasks.Spawn(Run(check, state));
  }
}

Task<void> HealthChecks::Run(alerts::HealthCheck check, std::shared_ptr<State> state) {
  const MonotonicTime began = context_.Now();
  state->running = true;
  Task<Status> work = check.rule ? RunRule(*check.rule) : RunAsk(check);
  const Status outcome = co_await std::move(work);
  state->running = false;
  NoteOutcome(check, outcome, state.get());
  // A slow query that fails must not run without a pause.
  const Duration every = milliseconds(check.every_ms), took = context_.Now() - began;
  state->due = began + (outcome.ok() ? every : std::min(every, std::max(kRetryAfter, 10 * took)));
}

void HealthChecks::NoteOutcome(const alerts::HealthCheck& check, const Status& outcome,
                               State* state) {
  const MonotonicTime now = context_.Now();
  const MonotonicTime since = state->failing_since.value_or(now);
  state->failing_since = outcome.ok() ? std::nullopt : std::optional(since);
  const bool passes = outcome.ok() || (state->passes && now - since < milliseconds(check.for_ms));
  if (!passes && outcome.code() != state->failure.code()) {
    context_.env.Log(LogLevel::kWarning, StrCat("the health check ", check.name, " fails, so this ",
                                                "node is not ready: ", Message(outcome)));
  }
  state->failure = passes ? OkStatus() : outcome;
  if (std::exchange(state->passes, passes) == passes || std::exchange(state->is_new, false)) return;
  history_.AddEvent("node", StrCat("The health check ", check.name, " of node ", context_.id,
                                   passes ? " passes again." : " fails."));
}

Task<Status> HealthChecks::RunAsk(alerts::HealthCheck check) const {
  QR_CO_ASSIGN_OR_RETURN(sparql::Query parsed, sparql::ParseQuery(check.ask, {}));
  sparql::Dialect dialect;
  dialect.union_default_graph = context_.settings.Now().union_default_graph;
  QR_CO_RETURN_IF_ERROR(sparql::ApplyDialect(dialect, &parsed));
  const auto ask = std::make_shared<const sparql::Query>(std::move(parsed));
  const MonotonicTime deadline = context_.Now() + milliseconds(check.timeout_ms);
  ReadRequest request{
      .read_set = ReadSetOf(*ask, context_.shards.size()), .deadline = deadline, .only_view = true};
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot,
                         co_await context_.read_snapshots.Take(std::move(request)));
  DatasetWork<bool> work = [ask](const DatasetView& dataset, const sparql::QueryLimits& limits) {
    return AnswerOfAsk(*ask, dataset, limits);
  };
  sparql::QueryLimits limits = context_.resources.Limits(context_.env, deadline);
  QR_CO_ASSIGN_OR_RETURN(const bool answer, co_await RunOverDataset<bool>(
                                                context_.env, nullptr, std::move(snapshot.dataset),
                                                std::move(limits), std::move(work)));
  co_return answer ? OkStatus() : FailedPrecondition("its query answers false");
}

Task<Status> HealthChecks::RunRule(alerts::Rule rule) const {
  const auto outcome = std::make_shared<Status>();
  const int64_t now_ms = context_.UnixMilliseconds() / alerts::kIntervalMs * alerts::kIntervalMs;
  std::vector<HistoryRange> ranges =
      alerts::RangesFor(context_.monitoring.history(), alerts::PollFor(rule.needs));
  Closure work = [outcome, now_ms, self = context_.id, rule = std::move(rule),
                  ranges = std::move(ranges)] {
    *outcome = OutcomeOfRule(rule, self, ranges, now_ms);
  };
  co_await RunOffloaded(context_.env.executor(), std::move(work));
  co_return *outcome;
}

bool HealthChecks::AddReadiness(std::string* lines) const {
  for (const auto& [name, state] : states_) {
    StrAppend(lines, state->passes ? "[+]" : "[-]", "check ", name,
              state->passes ? " ok\n" : " failed: the node's log says why\n");
  }
  return failing() == 0;
}

size_t HealthChecks::failing() const {
  return static_cast<size_t>(
      std::ranges::count_if(states_, [](const auto& entry) { return !entry.second->passes; }));
}

}  // namespace quadraft::node
