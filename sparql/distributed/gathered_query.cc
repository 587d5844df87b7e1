#include "sparql/distributed/gathered_query.h"

#include <string>
#include <utility>

#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/explained_query.h"
#include "sparql/distributed/pushdown.h"
#include "sparql/distributed/remote_procedures.h"
#include "sparql/distributed/simple_patterns.h"
#include "sparql/distributed/sorted_runs.h"
#include "sparql/distributed/streamed_fragment.h"
#include "sparql/distributed/streamed_query.h"
#include "sparql/exec/context.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/gather/page_store.h"
#include "sparql/own_limit.h"
#include "sparql/search/rewrite.h"

namespace quadraft::sparql {
namespace {

// A worker makes about this much of the answer before it lets other work have its turn.
constexpr size_t kAnswerPageBytes = 64u << 10;
// An answer goes to the spill space when it takes this part of the memory.
constexpr size_t kAnswerShare = 8;
// These bound the trials for a join below ASK or a small LIMIT (UnplannedQuery::TryMethods). With
// FastPaths::eager, both are the last number.
constexpr uint64_t kTrialStageRowsMax = 32'768, kTrialQuadsMax = 16'384, kEagerTrialMax = 4;

// What the client wants in return for a query.
struct AnswerForm {
  ResultFormat format;
  std::optional<ExplainForm> explain;
  // This is null unless the query learns. It is used only while the query is planned.
  const ShapeMemory* memory = nullptr;
  // See the methods of Pushdown.
  std::optional<double> stage_rows_max;
  bool breaks_ties_last = false;
  // Methods that were given up have taken this long.
  std::optional<Duration> spent;

  bool IsEstimate(const GatherOptions& options) const {
    return explain && options.limits.estimate_only;
  }

  StatusOr<std::unique_ptr<RunningQuery>> Start(const Query& query, const GatherRun& run) const {
    if (explain) return StartExplain(CloneQuery(query), run.view, *explain, run.limits);
    return StartQuery(CloneQuery(query), run.view, format, run.limits);
  }
};

// Fills the tables of a query's stages, and then runs the residual query. If that reads quads, it
// runs in rounds. Otherwise its first run counts, and streams.
class QueryInStages : public GatheredQuery, public std::enable_shared_from_this<QueryInStages> {
 public:
  QueryInStages(Query residual, Stage root, std::shared_ptr<Gatherer> gatherer, AnswerForm form)
      : gatherer_(std::move(gatherer)),
        budget_(gatherer_->budget()),
        pushdown_(std::make_shared<Pushdown>(std::move(residual), std::move(root), gatherer_,
                                             form.explain.has_value())),
        form_(form) {
    if (form.memory != nullptr && form.memory->may_correct()) pushdown_->LearnIn(*form.memory);
    if (form.stage_rows_max) pushdown_->LimitStages(*form.stage_rows_max);
    if (form.breaks_ties_last) pushdown_->BreakTiesLast();
  }

  std::string_view content_type() const override { return content_type_; }
  bool done() const override { return done_; }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return running_ == nullptr ? std::string() : running_->PlanText(edit);
  }
  void Describe(ReportedOperator* parent) override {
    if (running_ != nullptr) running_->Describe(parent);
    pushdown_->DescribeSamples(parent);
    gatherer_->DescribeFrontier(parent);
  }
  void Rest() override {
    if (running_ != nullptr) running_->Rest();
  }

  Task<Status> Fill() override {
    if (counts_) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(co_await pushdown_->Run());
    if (auto view = pushdown_->ViewWithoutQuads();
        view != nullptr || pushdown_->sorted_runs() != nullptr) {
      run_ = gatherer_->BeginRun();
      run_.view = std::move(view);
      quadraft::Closure start = [self = shared_from_this()] { self->run_status_ = self->Start(); };
      co_await RunOffloaded(*gatherer_->options().executor, std::move(start));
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
    const Query& query = pushdown_->residual();
    SortedRuns* const sorted = pushdown_->sorted_runs();
    QR_ASSIGN_OR_RETURN(running_, sorted != nullptr
                                      ? StartMerge(query, sorted, form_.format, run_.limits)
                                      : form_.Start(query, run_));
    content_type_ = running_->content_type();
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
  const std::shared_ptr<Pushdown> pushdown_;
  const AnswerForm form_;
  std::string content_type_;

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

// A stream of quads has no planner, so its estimate is that of the same query in stages.
class EstimatedStream : public QueryInStages {
 public:
  EstimatedStream(Query residual, Stage root, std::vector<SimplePattern> patterns,
                  std::shared_ptr<Gatherer> gatherer, AnswerForm form)
      : QueryInStages(std::move(residual), std::move(root), std::move(gatherer), form),
        patterns_(std::move(patterns)) {}

  void Describe(ReportedOperator* parent) override {
    QueryInStages::Describe(parent);
    DescribeStream(patterns_, parent);
  }

 private:
  const std::vector<SimplePattern> patterns_;
};

// A fragment sends subjects in a tenth of the bytes of their quads. Other listings may be far
// larger, and a stream of quads needs no spill space.
bool ListsOnlySubjects(const std::vector<SimplePattern>& patterns) {
  if (patterns.size() != 1) return false;
  const auto& [subject, predicate, object, graph] = patterns.front().selection.terms;
  return !subject && predicate && object;
}

using StreamablePatterns = std::optional<std::vector<SimplePattern>>;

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

Stage TakeStages(const GatherOptions& options, Query* query) {
  if (!options.pushes || SIM_MAYBE("query-without-fragments")) return {};
  return CutIntoStages(options.shards->partitioner(), query, options.gathers_first_rows);
}

enum class RemoteMethod : uint8_t { kQuadStream, kStreamedFragment, kFragmentTables, kRounds };
// EXPLAIN shows these names, which are in the order of RemoteMethod.
constexpr const char* kRemoteMethodNames[] = {"as a stream of quads", "as a streamed fragment",
                                              "over tables of fragments", "in rounds"};

// Chooses how a query runs, whether or not it is explained. Unless quads are streamed, it moves the
// stages to *root and leaves the residual query. The first method that fits is taken, because each
// holds less than the next: some pages, the rows of some shards, all rows, and quads as well.
RemoteMethod ChooseMethod(const StreamablePatterns& patterns, const GatherOptions& options,
                          Query* query, Stage* root) {
  if (patterns) return RemoteMethod::kQuadStream;
  *root = TakeStages(options, query);
  if (StreamsFromFragment(*query, *root)) return RemoteMethod::kStreamedFragment;
  return ReadsOnlyFragments(*query, *root) ? RemoteMethod::kFragmentTables : RemoteMethod::kRounds;
}

StatusOr<std::shared_ptr<GatheredQuery>> PlanAndStart(Query query, StreamablePatterns patterns,
                                                      const std::shared_ptr<Gatherer>& gatherer,
                                                      AnswerForm form,
                                                      RemoteMethod* chosen = nullptr) {
  const GatherOptions& options = gatherer->options();
  const bool estimates = form.IsEstimate(options);
  form.breaks_ties_last = !patterns && BreakTies(options.shards->partitioner(), &query);
  Stage root;
  const RemoteMethod method = ChooseMethod(patterns, options, &query, &root);
  if (query.pattern != nullptr) gatherer->FollowClosuresOf(*query.pattern);
  if (chosen != nullptr) *chosen = method;
  std::shared_ptr<GatheredQuery> running;
  if (method == RemoteMethod::kQuadStream && estimates) {
    root = TakeStages(options, &query);
    running = std::make_shared<EstimatedStream>(std::move(query), std::move(root),
                                                *std::move(patterns), gatherer, form);
  } else if (method == RemoteMethod::kQuadStream) {
    QR_ASSIGN_OR_RETURN(
        running, StartStreamed(std::move(query), *std::move(patterns), options, form.format));
  } else if (method == RemoteMethod::kStreamedFragment && !estimates) {
    QR_ASSIGN_OR_RETURN(running, StartStreamedFragment(std::move(query), std::move(root), gatherer,
                                                       form.format, form.explain.has_value()));
  } else {
    running = std::make_shared<QueryInStages>(std::move(query), std::move(root), gatherer, form);
  }
  if (!form.explain) return running;
  const auto learned_time = form.memory != nullptr ? form.memory->PredictTime() : std::nullopt;
  std::string name = kRemoteMethodNames[static_cast<size_t>(method)];
  if (form.spent)
    StrAppend(&name, ", after ", *form.spent / milliseconds(1), " ms in other methods");
  return ExplainGathered(std::move(running), std::move(name), options, *form.explain, learned_time);
}

// A limit of the whole node has no such payload, and the client is told to retry.
bool IsOverOwnLimit(const Status& status) {
  return absl::IsResourceExhausted(status) && status.GetPayload(Absl(kHttpStatusPayload));
}

// Plans a query at the first call of Fill, on a worker, and then stands for the query that runs.
class UnplannedQuery : public GatheredQuery, public std::enable_shared_from_this<UnplannedQuery> {
 public:
  UnplannedQuery(Query query, StreamablePatterns patterns, std::shared_ptr<Gatherer> gatherer,
                 AnswerForm form)
      : query_(std::move(query)),
        patterns_(std::move(patterns)),
        gatherer_(std::move(gatherer)),
        form_(form) {}

  // It plans with the estimates that are at hand, so call it before Fill.
  double cost() const override {
    const auto running = form_.Start(query_, gatherer_->BeginRun());
    return running.ok() ? (*running)->cost() : 0;
  }

  Task<Status> Fill() override {
    const MonotonicTime start = Now();
    Task<Status> fill = planned_.ok() ? (*planned_)->Fill() : TryMethods();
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

  // Nothing is sent before a method has succeeded, so each one begins anew with an empty budget.
  //
  // The first rows of a join may take a few quads or all of them. Such a query tries fragments
  // while those are small, then gathers a few quads, and then takes fragments of any size.
  Task<Status> TryMethods() {
    const MonotonicTime start = Now();
    const GatherOptions given = gatherer_->options();
    // The queries of a procedure would lack the entailed quads, and an estimate runs none.
    if (query_.entailment == Entailment::kSimple && !given.limits.estimate_only) {
      const std::shared_ptr<Query> query(shared_from_this(), &query_);
      QR_CO_RETURN_IF_ERROR(co_await RunRemoteProcedures(query, gatherer_));
    }
    may_try_ = given.pushes && given.joins != JoinStrategy::kCentral && MayStopEarly() &&
               gatherer_->link().ChooseNodes().front() != 0;
    QR_CO_RETURN_IF_ERROR(co_await RewriteForShards());
    Status status = co_await PlanAndFill();
    if (!absl::IsResourceExhausted(status)) co_return status;
    GatherOptions options = gatherer_->options();
    const bool is_trial = std::exchange(form_.stage_rows_max, std::nullopt).has_value();
    const uint64_t quads = given.limits.fast_paths.eager ? kEagerTrialMax : kTrialQuadsMax;
    if (is_trial) status = co_await BeginAnew(given, start, quads);
    if (is_trial && absl::IsResourceExhausted(status)) status = co_await BeginAnew(options, start);
    // Estimates miss skew and long texts, so a central join may turn out too large.
    if (IsOverOwnLimit(status) && may_distribute_) {
      options.joins = JoinStrategy::kNeverCentral;
      // All sites of a shard fail during its election, which the central join has waited out.
      options.shards->ForgetFailedSites();
      const Status distributed = co_await BeginAnew(options, start);
      if (!absl::IsResourceExhausted(distributed)) status = distributed;
    }
    // The first rows may fit even if the whole join does not.
    if (IsOverOwnLimit(status) && is_trial) status = co_await BeginAnew(given, start);
    co_return status;
  }

  bool MayStopEarly() const {
    const auto limits = [](const Pattern& part) { return part.limit.has_value(); };
    return query_.form == QueryForm::kAsk ||
           (query_.pattern != nullptr && AnyPattern(*query_.pattern, limits));
  }

  Task<Status> BeginAnew(const GatherOptions& options, MonotonicTime start,
                         uint64_t quads_max = kAllRows) {
    gatherer_ = std::make_shared<Gatherer>(options);
    gatherer_->link().LimitQuads(quads_max);
    form_.spent = Now() - start;
    return PlanAndFill();
  }

  Task<Status> PlanAndFill() {
    // Only the event loop can choose the nodes, which a streamed fragment needs on the worker.
    gatherer_->link().ChooseNodes();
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
      form_.memory = &memory_.emplace(options.plan_memory, query_);
    RemoteMethod method = RemoteMethod::kRounds;
    planned_ = PlanAndStart(CloneQuery(query_), patterns_, gatherer_, form_, &method);
    may_distribute_ =
        method == RemoteMethod::kFragmentTables && options.joins == JoinStrategy::kByCost;
    if (!std::exchange(may_try_, false) || method != RemoteMethod::kRounds) return;
    Query residual = CloneQuery(query_);
    const Stage root =
        CutIntoStages(options.shards->partitioner(), &residual, /*gathers_first_rows=*/false);
    if (!ReadsOnlyFragments(residual, root)) return;
    form_.stage_rows_max = options.limits.fast_paths.eager ? kEagerTrialMax : kTrialStageRowsMax;
    GatherOptions with_fragments = options;
    with_fragments.gathers_first_rows = false;
    gatherer_ = std::make_shared<Gatherer>(std::move(with_fragments));
    MakePlan();
  }

  Query query_;
  const StreamablePatterns patterns_;
  std::shared_ptr<Gatherer> gatherer_;
  AnswerForm form_;
  std::optional<ShapeMemory> memory_;
  bool may_distribute_ = false;
  bool may_try_ = false;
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
  // Only the search for stages takes long enough to need a worker.
  if (patterns && !form.IsEstimate(gatherer->options()))
    return PlanAndStart(std::move(query), std::move(patterns), gatherer, form);
  return std::shared_ptr<GatheredQuery>(std::make_shared<UnplannedQuery>(
      std::move(query), std::move(patterns), std::move(gatherer), form));
}

}  // namespace quadraft::sparql
