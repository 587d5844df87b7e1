#include "node/query/queries.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/spreading_executor.h"
#include "node/base/errors.h"
#include "node/base/traces.h"
#include "node/query/query_answering.h"
#include "node/query/query_reading.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/lookup.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/exec/context.h"
#include "sparql/federation/federation.h"
#include "sparql/protocol/vendor_errors.h"
#include "sparql/planner/query_traits.h"
#include "store/read/dataset_view.h"

namespace quadraft::node {
namespace {

constexpr size_t kShortPieceBytes = 16;
constexpr size_t kLookupBytes = 4u << 10;  // Of a lookup's answer are made on the loop.
constexpr double kCheapCost = 20'000;      // Rows touched: such a query takes some milliseconds, and waits for nobody.
constexpr size_t kFreedOnLoopBytes = 1u << 20;

}  // namespace

std::string MoreTimeAdvice(sparql::Vendor vendor) {
  return StrCat("Nothing was changed. Give the query more time (`timeout` in ", vendor == sparql::Vendor::kRdf4j ? "seconds" : "milliseconds",
                ", or the node's --query-timeout), or ask for less.");
}

bool Queries::Answering::MustParseAgain() const {
  return transaction == nullptr && request.reading != nullptr && request.reading->IsOutdated() && !QR_MUTANT("query-keeps-stale-regime");
}

Queries::Queries(Env& env, ReadSnapshots& snapshots, Remote& remote, Metrics& metrics, QueryResources resources)
    : env_(env),
      snapshots_(snapshots),
      remote_(remote),
      metrics_(metrics),
      resources_(std::move(resources)),
      random_(env.random("query")),
      turns_(env, resources_.memory),
      slow_(env) {}

Task<void> Queries::Serve(sparql::Query query, QueryRequest request, http::ResponseWriter writer) {
  const MonotonicTime start = env_.clock().Now();
  metrics_.queries_total.Add();
  Status status;
  bool begun = false;
  const bool lookup = !request.explain && sparql::IsLookup(query);
  if (const uint64_t limit = resources_.rules->Number("max-queries"); running_.size() >= limit + (lookup ? kLookupsMax : 0)) {
    status = ResourceExhausted("this node runs as many queries as max-queries allows (", limit, "); retry later or elsewhere");
  } else if (const uint64_t most = resources_.access->LimitsOf(request.by).queries; most != 0 && RunningOf(request.by->name) >= most) {
    status = sparql::WithAdvice(ResourceExhausted("the roles of ", request.by->name, " allow ", most, " queries at once on a node"),
                                "Nothing was changed. Send it again when one of them has ended.");
  } else {
    const uint64_t id = ++last_id_;
    Running& running = running_[id];
    running.started = start;
    running.text = std::move(request.text);
    if (request.by != nullptr) running.user = request.by->name;
    running.wakeup = std::make_shared<Wakeup>(env_);
    const auto step = std::make_shared<Step>(request.coding, resources_.memory);
    const Duration slow = resources_.rules->Now().slow_query;
    step->clock = &env_.clock();
    step->slow_from = start + slow;
    Answering answering{request, running, writer, step, QueryTurn(&turns_)};
    sparql::ShapeTable::Ticket shape;
    if (!request.estimate) shape = shapes_.Begin(query);
    status = co_await Answer(query, lookup, answering);
    if (running.by_operator && absl::IsCancelled(status)) status = Cancelled("the query was cancelled by an operator");
    begun = answering.begun;
    const Duration took = env_.clock().Now() - start - running.waited;
    const bool left = status.ok() && !step->done && writer.client_gone();
    shapes_.End(shape, answering.Counts(took, left || !status.ok()));
    if (took >= slow && slow_.Wants(took)) {
      const std::string_view outcome = left ? "cancelled" : SlowQueries::OutcomeOf(status);
      co_await NoteSlow(took, running, outcome, step);
    }
    if (step->run != nullptr && running.progress->memory_bytes > kFreedOnLoopBytes) {
      env_.executor().Offload([step] { step->Close(); }, [] {});
    }
    running_.erase(id);
  }
  metrics_.query_seconds.Observe(env_.clock().Now() - start);
  if (status.ok()) co_return;
  metrics_.query_errors_total.Add();
  if (begun) {
    writer.Abort(Message(status));
  } else {
    const uint64_t allowed = resources_.access->LimitsOf(request.by).seconds;
    const bool by_role = allowed != 0 && env_.clock().Now() - start >= seconds(allowed);
    if (absl::IsDeadlineExceeded(status) && by_role) {
      status = sparql::WithAdvice(std::move(status), StrCat("Nothing was changed. The roles of ", request.by->name, " allow ", allowed,
                                                            " s for a query: ask for less, or an administrator for more."));
    } else if (absl::IsDeadlineExceeded(status)) {
      status = sparql::WithAdvice(std::move(status), MoreTimeAdvice(request.vendor));
    }
    RespondError(writer, sparql::AsReadError(request.vendor, std::move(status)), request.accept);
  }
}

Task<Status> Queries::ListWhile(const QueryRequest& request, Forward forward) {
  const uint64_t id = ++last_id_;
  Running& running = running_[id];
  running.started = env_.clock().Now();
  // The other node reports a query that works for long.
  running.waits_since = running.started;
  running.text = request.text;
  if (request.by != nullptr) running.user = request.by->name;
  running.wakeup = std::make_shared<Wakeup>(env_);
  const Status status = co_await forward(*running.cancelled);
  running_.erase(id);
  co_return status;
}

size_t Queries::RunningOf(const std::string& user) const {
  return static_cast<size_t>(std::count_if(running_.begin(), running_.end(), [&](const auto& one) { return one.second.user == user; }));
}

Task<void> Queries::NoteSlow(Duration took, const Running& running, std::string_view outcome, std::shared_ptr<Step> step) {
  if (step->run != nullptr) {  // It was broken off between two pieces.
    Closure keep = [step] { step->KeepPlan(); };
    co_await RunOffloaded(env_.executor(), std::move(keep));
  }
  const sparql::QueryProgress& progress = *running.progress;
  slow_.Note({.took = took,
              .rows = progress.rows,
              .memory_bytes = progress.memory_bytes_peak,
              .spilled_bytes = progress.spilled_bytes_peak,
              .outcome = outcome,
              .text = running.text,
              .plan = std::move(step->plan)});
}

void Queries::CountRead(sparql::Consistency consistency) {
  switch (consistency) {
    case sparql::Consistency::kLinearizable:
      return metrics_.reads_linearizable.Add();
    case sparql::Consistency::kBounded:
      return metrics_.reads_bounded.Add();
    case sparql::Consistency::kLocal:
      return metrics_.reads_local.Add();
  }
}

bool Queries::Cancel(uint64_t id) {
  const auto found = running_.find(id);
  if (found == running_.end()) return false;
  found->second.by_operator = true;
  found->second.cancelled->store(true);
  found->second.wakeup->Wake();
  return true;
}

sparql::QueryLimits Queries::Limits(const QueryRequest& request, const Running& running) {
  sparql::QueryLimits limits = resources_.Limits(env_, request.deadline);
  limits.cancelled = running.cancelled.get();
  resources_.Seed(random_.Next(), &limits);
  limits.estimate_only = request.estimate;
  limits.progress = running.progress.get();
  limits.skipped_geometry = {running.progress, &running.progress->skipped_geometry};
  limits.places = request.places;
  Narrow(resources_.access->LimitsOf(request.by), env_.clock(), &limits);
  return limits;
}

Task<Status> Queries::Evaluate(sparql::Query& query, bool lookup, size_t* piece_bytes, Answering& a) {
  const bool has_service = !lookup && query.pattern != nullptr && sparql::HasService(*query.pattern);
  const trace::Context traced = TraceOf(a.writer);
  const MonotonicTime began = env_.clock().Now();
  DatasetView content = a.request.gathered.value_or(DatasetView{.view = a.request.view});
  if (content.view == nullptr && content.shards == nullptr) {
    const trace::Span span(resources_.tracer, traced, "read barrier");
    QR_CO_ASSIGN_OR_RETURN(content, co_await SnapshotFor(query, lookup, a));
    if (a.MustParseAgain()) {
      QR_CO_ASSIGN_OR_RETURN(query, a.request.reading->Parse(a.running.text));
      co_return co_await Evaluate(query, /*lookup=*/false, piece_bytes, a);
    }
    if (lookup && content.rights != nullptr && !content.rights->graphs.SeesStoreAsItIs()) {
      // To pass over what is hidden may take long.
      auto direct = store::ViewForLookup(content.view.get());
      lookup = direct != nullptr;
      if (lookup) content.view = std::move(direct);
    }
    NoteSnapshot(query, content, /*plans=*/!lookup && !has_service, a);
  }
  CompleteLimits(content, &a.limits);
  const MonotonicTime has_snapshot = env_.clock().Now();
  metrics_.SecondsOf(QueryPhase::kSnapshot).Observe(has_snapshot - began);

  if (has_service && content.shards == nullptr) QR_CO_RETURN_IF_ERROR(co_await AnswerServices(query, content.view, a));
  *piece_bytes = SIM_MAYBE("short-result-piece") ? kShortPieceBytes : Answering::kPieceBytes;
  trace::Span evaluating(resources_.tracer, traced, "evaluate");
  if (content.shards != nullptr) {
    // The query is kept for the next snapshot.
    sparql::Query copy = sparql::CloneQuery(query);
    Status begun = co_await BeginGathered(std::move(copy), content, *piece_bytes, a);
    if (!begun.ok()) a.step->piece = std::move(begun);
  } else if (lookup && !SIM_MAYBE("lookup-off-loop")) {
    // A lookup begins on the loop, because it costs less than two switches between threads.
    // Under load many lookups share those switches.
    const size_t bytes = std::min(*piece_bytes, kLookupBytes);
    auto* const spreading = dynamic_cast<SpreadingExecutor*>(&env_.executor());
    if (spreading != nullptr && spreading->loaded()) {
      Closure look_up = [step = a.step, query = std::move(query), view = std::move(content.view), format = a.request.format, limits = a.limits,
                         bytes]() mutable {
        step->Open(std::move(query), std::move(view), {.format = format}, limits);
        step->Append(bytes);
      };
      co_await RunSpread(*spreading, std::move(look_up));
    } else {
      a.step->Open(std::move(query), std::move(content.view), a.request, a.limits);
      a.step->Append(bytes);
    }
    const bool needs_worker = a.step->piece.ok() && (!a.step->done || a.step->encoder.Compresses(a.step->piece->size()));
    if (needs_worker) co_await AppendOffLoop(*piece_bytes, a);
  } else {
    co_await Begin(query, std::move(content.view), *piece_bytes, a);
  }
  evaluating.Set("quadraft.memory_bytes", a.running.progress->memory_bytes_peak.load());
  evaluating.End(a.step->piece.status());
  // A query over remote shards plans in several rounds, which count as its evaluation.
  if (a.step->planning) metrics_.SecondsOf(QueryPhase::kPlan).Observe(*a.step->planning);
  const Duration apart = std::exchange(a.step->planning, std::nullopt).value_or(Duration(0)) + std::exchange(a.queued, Duration(0));
  metrics_.SecondsOf(QueryPhase::kEvaluate).Observe(env_.clock().Now() - has_snapshot - apart);
  co_return OkStatus();
}

Task<Status> Queries::Answer(sparql::Query& query, bool lookup, Answering& a) {
  a.writer.OnClientGone([cancelled = a.running.cancelled, wakeup = a.running.wakeup] {
    cancelled->store(true);
    wakeup->Wake();
  });
  CountRead(a.request.freshness.consistency);
  a.limits = Limits(a.request, a.running);
  // The eager paths give rows another order, so a test takes them for all pages or for none.
  if (resources_.eager_fast_paths && query.pattern != nullptr && query.pattern->kind == sparql::PatternKind::kSlice)
    a.limits.fast_paths.eager = (sparql::TraitsOfQuery(*query.pattern, query.dataset).paging_key & 2) != 0;
  a.step->progress = a.running.progress;
  a.step->cancelled = a.running.cancelled;
  size_t piece_bytes = Answering::kPieceBytes;
  for (int snapshots = 1;; ++snapshots) {
    a.step->piece = a.request.preamble;
    QR_CO_RETURN_IF_ERROR(co_await Evaluate(query, lookup && (snapshots == 1 || sparql::IsLookup(query)), &piece_bytes, a));
    // The answer must belong to the caller's dataset, if it gave one.
    if (a.step->piece.ok() || a.request.gathered || !BeginsAnew(a.step->piece.status(), snapshots, a.limits.deadline)) break;
    a.turn.End();
    Closure close = [step = a.step] { step->Close(); };
    co_await RunOffloaded(env_.executor(), std::move(close));
    a.running.progress->rows = 0;
    a.running.progress->scan_rows_expected = a.running.progress->scan_rows_done = 0;
  }
  a.writer.notes().rows = a.running.progress->rows.load();
  if (!a.step->piece.ok()) co_return a.step->piece.status();
  QR_CO_RETURN_IF_ERROR(CheckRows(a));

  const bool named = !a.request.content_type.empty() && !a.request.explain;
  constexpr size_t kHeadersMax = 5;
  http::Headers headers;
  headers.reserve(kHeadersMax);
  headers.emplace_back("content-type", named ? a.request.content_type : a.step->content_type);
  AddMomentHeaders(a.at, a.moment.get(), &headers);
  a.step->encoder.AddHeaders(&headers);
  if (a.running.progress->skipped_geometry) {
    headers.emplace_back("quadraft-warning",
                         "Some geometries were skipped, because they are malformed or cannot be converted to the other reference "
                         "system. To find them, BIND the function's result and keep the rows where it is unbound.");
  }
  if (a.request.not_found_when_empty && a.step->done && a.running.progress->rows == 0) {
    co_return NotFound("the graph does not exist");
  }
  if (a.step->done) {
    a.writer.Respond({.status = 200, .headers = std::move(headers), .body = *std::move(a.step->piece)}).IgnoreError();
    co_return OkStatus();
  }
  a.begun = true;
  a.writer.StartStream(200, headers).IgnoreError();
  if (!a.request.head_only) {
    const MonotonicTime began = env_.clock().Now();
    const Status streamed = co_await Stream(piece_bytes, a);
    metrics_.SecondsOf(QueryPhase::kStream).Observe(env_.clock().Now() - began - a.running.waited);
    QR_CO_RETURN_IF_ERROR(streamed);
  }
  a.writer.Finish().IgnoreError();
  co_return OkStatus();
}

Task<Status> Queries::AnswerServices(sparql::Query& query, std::shared_ptr<const store::ReadView> view, Answering& a) {
  const auto shared = std::make_shared<sparql::Query>(std::move(query));
  const trace::Context traced = TraceOf(a.writer);
  QR_CO_RETURN_IF_ERROR(co_await remote_.AnswerServices(shared, std::move(view), a.limits, a.running.cancelled, &traced));
  query = std::move(*shared);
  co_return OkStatus();
}

Task<void> Queries::AppendOffLoop(size_t bytes, Answering& a) {
  if (sparql::GatheredQuery* const gathered = a.step->gathered) {
    Status filled = co_await gathered->Fill();
    if (!filled.ok()) {
      a.step->piece = std::move(filled);
      co_return;
    }
    a.step->content_type = gathered->content_type();
  }
  Closure append = [step = a.step, bytes] { step->AppendAndEncode(bytes); };
  co_await RunOffloaded(env_.executor(), std::move(append));
}

// Makes the first piece on a worker.
Task<void> Queries::Begin(sparql::Query& query, std::shared_ptr<const store::ReadView> view, size_t piece_bytes, Answering& a) {
  Step& step = *a.step;
  const bool at_once = a.turn.TryBegin();
  Closure open = [step = a.step, query = std::move(query), view = std::move(view), request = a.request, limits = a.limits, at_once,
                  piece_bytes]() mutable {
    step->Open(std::move(query), std::move(view), request, limits);
    if (at_once) return step->AppendAndEncode(piece_bytes);
    if (step->run != nullptr) step->cost = step->run->cost();
  };
  co_await RunOffloaded(env_.executor(), std::move(open));
  if (at_once || !step.piece.ok()) co_return;
  co_await AwaitTurn(a);
  if (step.piece.ok()) co_await AppendOffLoop(piece_bytes, a);
}

// Makes the first piece of a query over remote shards.
Task<Status> Queries::BeginGathered(sparql::Query query, const DatasetView& dataset, size_t piece_bytes, Answering& a) {
  sparql::GatherOptions options = GatherOptionsOf(env_, &metrics_, dataset, a.limits);
  options.owner = std::make_shared<std::pair<std::shared_ptr<sparql::QueryProgress>, Remote::Flag>>(a.running.progress, a.running.cancelled);
  resources_.ConfigureFragments(&options);
  if (a.moved == nullptr) a.moved = std::make_shared<sparql::ShapeCounts>();
  options.report = [to_metrics = std::move(options.report), moved = a.moved](const sparql::GatherCounts& counts) {
    to_metrics(counts);
    moved->moved_bytes += counts.bytes + counts.sent_bytes;
    moved->moved_rows += counts.rows + counts.quads;
  };
  auto gatherer = std::make_shared<sparql::Gatherer>(std::move(options));
  const auto shared = std::make_shared<sparql::Query>(std::move(query));
  const trace::Context traced = TraceOf(a.writer);
  QR_CO_RETURN_IF_ERROR(co_await remote_.AnswerServices(shared, gatherer, a.running.cancelled, &traced));
  QR_CO_ASSIGN_OR_RETURN(auto run, sparql::StartGathered(std::move(*shared), std::move(gatherer), a.request.format, a.request.explain));
  a.step->gathered = run.get();
  a.step->run = std::move(run);
  if (!a.turn.TryBegin()) {
    Closure estimate = [step = a.step] { step->cost = step->run->cost(); };
    co_await RunOffloaded(env_.executor(), std::move(estimate));
    co_await AwaitTurn(a);
  }
  if (a.step->piece.ok()) co_await AppendOffLoop(piece_bytes, a);
  co_return OkStatus();
}

// Waits for the queries ahead, unless the step's cost is low. A refusal becomes the step's piece.
Task<void> Queries::AwaitTurn(Answering& a) {
  if (a.step->cost <= kCheapCost) {
    a.turn.BeginAnyway();
    co_return;
  }
  const MonotonicTime start = env_.clock().Now();
  const trace::Span span(resources_.tracer, TraceOf(a.writer), "wait for a turn");
  Status turn = co_await a.turn.Wait(a.running.wakeup, a.limits);
  a.queued = env_.clock().Now() - start;
  metrics_.query_wait_seconds.Observe(a.queued);
  if (!turn.ok()) a.step->piece = std::move(turn);
}

}  // namespace quadraft::node
