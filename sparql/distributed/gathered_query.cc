#include "sparql/distributed/gathered_query.h"

#include <string>
#include <utility>

#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/distributed_run.h"
#include "sparql/distributed/explained_query.h"
#include "sparql/distributed/remote_inference.h"
#include "sparql/distributed/remote_procedures.h"
#include "sparql/distributed/simple_patterns.h"
#include "sparql/distributed/solution_writer.h"
#include "sparql/distributed/sorted_runs.h"
#include "sparql/distributed/streamed_fragment.h"
#include "sparql/distributed/streamed_query.h"
#include "sparql/exec/context.h"
#include "sparql/fragment/locality.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/gather/page_store.h"
#include "sparql/search/rewrite.h"

namespace quadraft::sparql {
namespace {

// A worker makes about this much of the answer before it lets other work have its turn.
constexpr size_t kAnswerPageBytes = 64u << 10;
// An answer goes to the spill space when it takes this part of the memory.
constexpr size_t kAnswerShare = 8;

using StreamablePatterns = std::optional<std::vector<SimplePattern>>;

// What the client wants in return for a query.
struct AnswerForm {
  ResultFormat format;
  std::optional<ExplainForm> explain;
  // This is null without inference on demand.
  std::shared_ptr<const RemoteInference> inference = nullptr;

  bool IsEstimate(const GatherOptions& options) const {
    return explain && options.limits.estimate_only;
  }

  StatusOr<std::unique_ptr<RunningQuery>> Start(const Query& query, const GatherRun& run) const {
    QueryLimits limits = run.limits;
    if (inference != nullptr) limits.ontologies = inference->ontologies;
    if (explain) return StartExplain(CloneQuery(query), run.view, *explain, limits);
    return StartQuery(CloneQuery(query), run.view, format, limits);
  }
};

// Runs the steps of a query's plan, and then its residual query. If that reads quads, it runs in
// rounds. Otherwise its first run counts, and streams.
class QueryInSteps : public GatheredQuery, public std::enable_shared_from_this<QueryInSteps> {
 public:
  // A stream of quads has no planner, so its estimate is that of the same query in steps. Only such
  // an estimate has `streamed`.
  QueryInSteps(std::shared_ptr<DistributedRun> steps, std::shared_ptr<Gatherer> gatherer,
               AnswerForm form, StreamablePatterns streamed)
      : gatherer_(std::move(gatherer)),
        budget_(gatherer_->budget()),
        steps_(std::move(steps)),
        form_(std::move(form)),
        streamed_(std::move(streamed)) {}

  std::string_view content_type() const override { return ContentType(form_.format); }
  bool done() const override { return done_; }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return running_ == nullptr ? std::string() : running_->PlanText(edit);
  }
  void Describe(ReportedOperator* parent) override {
    if (running_ != nullptr) running_->Describe(parent);
    steps_->Describe(parent);
    gatherer_->DescribeFrontier(parent);
    if (streamed_) DescribeStream(*streamed_, parent);
  }
  void Rest() override {
    if (running_ != nullptr) running_->Rest();
  }

  Task<Status> Fill() override {
    if (counts_) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(co_await steps_->Run());
    if (auto view = steps_->ViewWithoutQuads();
        view != nullptr || steps_->sorted_runs() != nullptr) {
      run_ = gatherer_->BeginRun();
      run_.view = std::move(view);
      counts_ = true;
    }
    while (!counts_) {
      run_ = gatherer_->BeginRun();
      for (run_ended_ = false; !run_ended_;) {
        quadraft::Closure step = [self = shared_from_this()] { self->Step(); };
        co_await RunOffloaded(*gatherer_->options().executor, std::move(step));
      }
      QR_CO_ASSIGN_OR_RETURN(counts_, co_await gatherer_->EndRun());
    }
    co_return run_status_;
  }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(CheckInterrupted(run_.limits));
    if (answer_ == nullptr) {
      if (running_ == nullptr) QR_RETURN_IF_ERROR(Start());
      StatusOr<std::string> next = running_->NextPiece(bytes_target);
      done_ = running_->done();
      return next;
    }
    std::string piece;
    while (piece.size() < bytes_target && next_page_ < answer_->size()) {
      QR_ASSIGN_OR_RETURN(const PageStore::Bytes page, answer_->Get(next_page_++));
      piece += *page;
    }
    done_ = next_page_ == answer_->size();
    return piece;
  }

 private:
  Status Start() {
    const Query& query = steps_->residual();
    SortedRuns* const sorted = steps_->sorted_runs();
    QR_ASSIGN_OR_RETURN(running_, sorted != nullptr
                                      ? StartMerge(query, sorted, form_.format, run_.limits)
                                      : form_.Start(query, run_));
    return OkStatus();
  }

  // Takes the current run one piece further.
  void Step() {
    run_status_ = AddPiece();
    run_ended_ = !run_status_.ok() || running_->done();
    if (!run_.missed()) return;
    answer_ = nullptr;
    if (run_ended_) running_ = nullptr;
  }

  Status AddPiece() {
    if (running_ == nullptr) {
      QR_RETURN_IF_ERROR(Start());
      answer_ = std::make_unique<PageStore>(budget_.get(),
                                            budget_->limits().memory_bytes_max / kAnswerShare);
    }
    QR_ASSIGN_OR_RETURN(std::string piece, running_->NextPiece(kAnswerPageBytes));
    if (piece.empty() || run_.missed()) return OkStatus();
    return answer_->Add(std::move(piece)).status();
  }

  const std::shared_ptr<Gatherer> gatherer_;
  const std::shared_ptr<ExecContext> budget_;
  const std::shared_ptr<DistributedRun> steps_;
  const AnswerForm form_;
  const StreamablePatterns streamed_;

  // The current run. The one that counts is kept for its plan.
  GatherRun run_;
  std::unique_ptr<RunningQuery> running_;
  std::unique_ptr<PageStore> answer_;
  Status run_status_;
  bool run_ended_ = false;
  bool counts_ = false;

  uint32_t next_page_ = 0;
  bool done_ = false;
};

// A fragment sends subjects in a tenth of the bytes of their quads. Other listings may be far
// larger, and a stream of quads needs no spill space.
bool ListsOnlySubjects(const std::vector<SimplePattern>& patterns) {
  if (patterns.size() != 1) return false;
  const auto& [subject, predicate, object, graph] = patterns.front().selection.terms;
  return !subject && predicate && object;
}

// Returns the patterns of a query for which a stream of quads is possible and worthwhile. With
// OFFSET or LIMIT it always is worthwhile, because the pages of a stream fit together.
StreamablePatterns PatternsToStream(const Query& query, const GatherOptions& options) {
  if (LayeredShards::Of(options.shards.get()) != nullptr) return std::nullopt;
  StreamablePatterns patterns = StreamedPatterns(query);
  if (patterns && query.pattern->kind != PatternKind::kSlice &&
      ((options.pushes && ListsOnlySubjects(*patterns)) || SIM_MAYBE("single-pattern-as-fragment")))
    patterns.reset();
  return patterns;
}

// If the query is one fragment, with at most OFFSET and LIMIT above it, this moves the fragment
// into a stage and leaves the residual query.
std::optional<Stage> TakeStreamedFragment(const GatherOptions& options, Query* query) {
  if (!SolutionWriter::CanWrite(*query) || LayeredShards::Of(options.shards.get()) != nullptr)
    return std::nullopt;
  const Partitioner& partitioner = options.shards->partitioner();
  const auto fragment_of = [](const Query& whole) {
    Pattern* const top = whole.pattern.get();
    return top->kind == PatternKind::kSlice ? top->children[0].get() : top;
  };
  Query prepared = CloneQuery(*query);
  if (!PrepareForPlanner(options, &prepared) ||
      !IsDistributive(partitioner, *fragment_of(prepared)))
    return std::nullopt;
  *query = std::move(prepared);
  Pattern* const slot = fragment_of(*query);
  const VarSet visible = InScope(*slot);
  VarSet columns = Intersection(visible, DemandOfAnswer(*query).variables);
  // Rows that may go to disk need a column.
  if (columns.empty() && !visible.empty()) columns = {visible.front()};
  Stage stage = LocatedStageOf(*options.shards, *slot);
  stage.slot = slot;
  stage.pattern = NewProjection(std::make_unique<Pattern>(std::move(*slot)), columns);
  *slot = {.kind = PatternKind::kValues, .value_variables = std::move(columns)};
  if (const Pattern& top = *query->pattern; top.limit && *top.limit <= kAllRows - top.offset) {
    stage.pattern = NewPattern(PatternKind::kSlice, std::move(stage.pattern));
    stage.pattern->limit = stage.enough_rows = top.offset + *top.limit;
  }
  return stage;
}

// An answer that only lists quads, or the rows of one fragment, streams without any table. `steps`
// runs any other, and every estimate. `memory` may be null.
StatusOr<std::shared_ptr<GatheredQuery>> PlanAndStart(Query query, StreamablePatterns patterns,
                                                      const std::shared_ptr<Gatherer>& gatherer,
                                                      const std::shared_ptr<DistributedRun>& steps,
                                                      const AnswerForm& form,
                                                      const ShapeMemory* memory) {
  const GatherOptions& options = gatherer->options();
  const bool estimates = form.IsEstimate(options);
  Query residual = estimates ? CloneQuery(query) : Query();
  std::optional<Stage> fragment;
  if (!patterns) fragment = TakeStreamedFragment(options, estimates ? &residual : &query);
  std::string method = patterns ? "as a stream of quads" : fragment ? "as a streamed fragment" : "";
  std::shared_ptr<GatheredQuery> running;
  if (patterns && !estimates) {
    QR_ASSIGN_OR_RETURN(
        running, StartStreamed(std::move(query), *std::move(patterns), options, form.format));
  } else if (fragment && !estimates) {
    QR_ASSIGN_OR_RETURN(running,
                        StartStreamedFragment(std::move(query), *std::move(fragment), gatherer,
                                              form.format, form.explain.has_value()));
  } else {
    if (memory != nullptr && memory->may_correct()) steps->LearnIn(*memory);
    steps->Begin(std::move(query));
    if (method.empty()) method = steps->gathers() ? "in rounds" : "over tables of fragments";
    running = std::make_shared<QueryInSteps>(steps, gatherer, form, std::move(patterns));
  }
  if (!form.explain) return running;
  ReportedOperator root{.details = std::move(method)};
  if (memory != nullptr) root.expected_time = memory->PredictTime();
  if (form.inference != nullptr) root.children = form.inference->axioms;
  return ExplainWith(std::move(running), std::move(root), options, *form.explain);
}

// Plans a query at the first call of Fill, on a worker, and then stands for the query that runs.
class UnplannedQuery : public GatheredQuery, public std::enable_shared_from_this<UnplannedQuery> {
 public:
  UnplannedQuery(Query query, StreamablePatterns patterns, std::shared_ptr<Gatherer> gatherer,
                 AnswerForm form)
      : query_(std::move(query)),
        patterns_(std::move(patterns)),
        gatherer_(std::move(gatherer)),
        form_(std::move(form)) {}

  // It plans with the estimates that are at hand, so call it before Fill.
  double cost() const override {
    const auto running = form_.Start(query_, gatherer_->BeginRun());
    return running.ok() ? (*running)->cost() : 0;
  }

  Task<Status> Fill() override {
    const MonotonicTime start = Now();
    Task<Status> fill = planned_.ok() ? (*planned_)->Fill() : PlanAndFill();
    const Status status = co_await std::move(fill);
    time_ += Now() - start;
    co_return status;
  }

  std::string_view content_type() const override { return (*planned_)->content_type(); }
  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    const MonotonicTime start = Now();
    StatusOr<std::string> piece = (*planned_)->NextPiece(bytes_target);
    time_ += Now() - start;
    if (piece.ok() && done() && memory_ && !form_.IsEstimate(gatherer_->options()))
      memory_->LearnTime(time_);
    return piece;
  }
  void Rest() override { (*planned_)->Rest(); }
  bool done() const override { return planned_.ok() && (*planned_)->done(); }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return planned_.ok() ? (*planned_)->PlanText(edit) : std::string();
  }

 private:
  MonotonicTime Now() const {
    const Clock* const clock = gatherer_->options().limits.clock;
    return clock == nullptr ? MonotonicTime() : clock->Now();
  }

  Task<Status> PlanAndFill() {
    const GatherOptions& options = gatherer_->options();
    const std::shared_ptr<Query> query(shared_from_this(), &query_);
    // The queries of a procedure would lack the entailed quads, and an estimate runs none.
    if (query_.entailment == Entailment::kSimple && !options.limits.estimate_only)
      QR_CO_RETURN_IF_ERROR(co_await RunRemoteProcedures(query, gatherer_));
    if (IsOnDemand(query_.entailment) && options.pushes && !options.limits.estimate_only) {
      QR_CO_ASSIGN_OR_RETURN(
          form_.inference, co_await PrepareInference(query, gatherer_, form_.explain.has_value()));
    }
    QR_CO_RETURN_IF_ERROR(co_await RewriteForShards());
    steps_ = std::make_shared<DistributedRun>(gatherer_, form_.explain.has_value());
    quadraft::Closure plan = [self = shared_from_this()] { self->MakePlan(); };
    co_await RunOffloaded(*gatherer_->options().executor, std::move(plan));
    QR_CO_RETURN_IF_ERROR(planned_.status());
    co_return co_await (*planned_)->Fill();
  }

  // Searches must be patterns of their own before the query is cut. Under an entailment regime it
  // is not cut, and the estimates would lack the entailed quads.
  Task<Status> RewriteForShards() {
    if (query_.pattern == nullptr || query_.entailment != Entailment::kSimple ||
        !gatherer_->options().pushes || !MaySearch(*query_.pattern))
      co_return OkStatus();
    Gatherer::Work rewrite = [self = shared_from_this()](const GatherRun& run) {
      Query query = CloneQuery(self->query_);
      QR_RETURN_IF_ERROR(RewriteSearches(*run.view, run.limits, SearchSite::kShards, &query.pattern,
                                         &query.variables));
      if (!run.missed()) self->query_ = std::move(query);
      return OkStatus();
    };
    co_return co_await gatherer_->Evaluate(std::move(rewrite));
  }

  void MakePlan() {
    const GatherOptions& options = gatherer_->options();
    if (options.plan_memory != nullptr && query_.pattern != nullptr)
      memory_.emplace(options.plan_memory, query_);
    planned_ = PlanAndStart(CloneQuery(query_), patterns_, gatherer_,
                            std::exchange(steps_, nullptr), form_, memory_ ? &*memory_ : nullptr);
  }

  Query query_;
  const StreamablePatterns patterns_;
  const std::shared_ptr<Gatherer> gatherer_;
  std::shared_ptr<DistributedRun> steps_;
  AnswerForm form_;
  std::optional<ShapeMemory> memory_;
  // This excludes the waits for the client.
  Duration time_{0};
  StatusOr<std::shared_ptr<GatheredQuery>> planned_;
};

}  // namespace

bool IsStreamed(const Query& query) {
  if (!StreamedPatterns(query)) return false;
  const Pattern& root = *query.pattern;
  return root.kind != PatternKind::kSlice || root.limit.value_or(kAllRows) > kFilledQuads;
}

StatusOr<std::shared_ptr<GatheredQuery>> StartGathered(Query query,
                                                       std::shared_ptr<Gatherer> gatherer,
                                                       ResultFormat format,
                                                       std::optional<ExplainForm> explain) {
  // An explained stream discards its answer, and the caller's format need not fit the query.
  if (explain)
    format = query.form == QueryForm::kSelect ? ResultFormat::kJson : ResultFormat::kNQuads;
  const AnswerForm form{format, explain};
  StreamablePatterns patterns = PatternsToStream(query, gatherer->options());
  if (query.pattern != nullptr && TraitsOfQuery(*query.pattern, query.dataset).pins_plan)
    gatherer->options().shards->PinReplicas();
  // Only the planner takes long enough to need a worker.
  if (patterns && !form.IsEstimate(gatherer->options()))
    return PlanAndStart(std::move(query), std::move(patterns), gatherer, nullptr, form, nullptr);
  return std::shared_ptr<GatheredQuery>(std::make_shared<UnplannedQuery>(
      std::move(query), std::move(patterns), std::move(gatherer), form));
}

}  // namespace quadraft::sparql
