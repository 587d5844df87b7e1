#include "sparql/exec/solutions.h"

#include <algorithm>
#include <utility>

#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/exec/builder.h"
#include "sparql/exec/direct_lookup.h"
#include "sparql/exec/operator_times.h"
#include "sparql/exec/procedure_runner.h"
#include "sparql/exec/query_learner.h"
#include "sparql/exec/supported.h"
#include "sparql/planner/ordered_plans.h"
#include "sparql/planner/plan_nodes.h"
#include "sparql/planner/plan_time.h"
#include "sparql/search/rewrite.h"

namespace quadraft::sparql {

namespace {

constexpr double kUnknownRows = 1e9;  // Of paths and of patterns that are planned as they run.
constexpr double kManyRows = 50'000;   // An operator that yields or looks at so many takes milliseconds; to measure it takes microseconds.

// ASK first looks for a solution among so many rows of each scan, and then among ever more, as long as that costs a small share of
// what the whole plan does before its first row.
constexpr uint64_t kFirstTrialRows = 2048, kTrialGrowth = 8;
constexpr double kTrialShareMax = 0.05;

// Returns true if every solution over some of the scans' rows is also one over all of them.
bool IsMonotone(const Plan& plan) {
  if (plan.optional || plan.kind == PlanKind::kMinus || plan.kind == PlanKind::kGroup || plan.kind == PlanKind::kSlice ||
      plan.kind == PlanKind::kGraphLoop || plan.kind == PlanKind::kParallel) {
    return false;
  }
  const auto is_plain = [](const Expression& expression) { return !HasExists(expression) && IsDeterministic(expression); };
  return std::all_of(plan.conditions.begin(), plan.conditions.end(), [&](const PlannedFilter& one) { return is_plain(*one.expression); }) &&
         std::all_of(plan.extensions.begin(), plan.extensions.end(), [&](const auto& one) { return is_plain(*one.second); }) &&
         std::all_of(plan.children.begin(), plan.children.end(), [](const PlanPtr& child) { return IsMonotone(*child); });
}

// Returns the rows that the planner expects of all scans, with at most `rows_max` of each.
double ExpectedScanRows(const Plan& plan, double rows_max) {
  double rows = plan.kind == PlanKind::kScan ? std::min(plan.rows, rows_max) : 0;
  for (const PlanPtr& child : plan.children) rows += ExpectedScanRows(*child, rows_max);
  return rows;
}

double ScannedRows(const Plan& plan, const store::ReadView& view) {
  if (plan.kind == PlanKind::kPath || plan.kind == PlanKind::kGraphLoop || plan.kind == PlanKind::kSearch) return kUnknownRows;
  double rows = 0;
  if (plan.kind == PlanKind::kScan) {
    const auto estimate = view.EstimateRows(SpecFor(plan.quad, plan.permutation));
    rows = estimate.ok() ? static_cast<double>(*estimate) : kUnknownRows;  // The scan will say what is wrong.
  }
  for (const PlanPtr& child : plan.children) rows += ScannedRows(*child, view);
  return rows;
}

// By what the planner has worked out already.
bool HasManyRows(const Plan& plan) {
  if (plan.kind == PlanKind::kPath || plan.kind == PlanKind::kGraphLoop || std::max(plan.rows, plan.cost) >= kManyRows) return true;
  return std::any_of(plan.children.begin(), plan.children.end(), [](const PlanPtr& child) { return HasManyRows(*child); });
}

class PatternSolutions : public Solutions {
 public:
  PatternSolutions(const std::vector<std::string>& variables, std::shared_ptr<const store::ReadView> view,
                   const QueryLimits& limits, std::vector<Var> columns)
      : variables_(variables), columns_(std::move(columns)), context_(std::move(view), limits) {}

  // A query that failed or was broken off has still seen rows.
  ~PatternSolutions() override {
    if (learner_ != nullptr) learner_->Finish(0, Duration(0));
    const QueryLimits& limits = context_.limits();
    if (measured_ && !limits.estimate_only && limits.observe_operators != nullptr) ReportOperatorTimes(*plan_, measures_, *limits.observe_operators);
  }

  // Procedures may take long, so they wait for the first call of Next, and the plan waits for them.
  Status Open(const Pattern& written, const Dataset& dataset, bool for_any) {
    for_any_ = for_any;
    if (!HasProcedure(written)) return Prepare(written, dataset);
    rewritten_ = ClonePattern(written);
    dataset_of_procedures_ = dataset;
    if (context_.limits().estimate_only) return RunProcedures();
    // A search would be refused here, because only Prepare rewrites it.
    return MaySearch(written) ? OkStatus() : CheckSupported(written, context_.view());
  }

  Status Prepare(const Pattern& written, const Dataset& dataset) {
    const bool has_results = rewritten_ != nullptr;
    if (MaySearch(written)) {
      if (!has_results) rewritten_ = ClonePattern(written);
      QR_RETURN_IF_ERROR(RewriteSearches(context_.view(), context_.limits(), SearchSite::kHere, &rewritten_, &variables_));
    }
    const Pattern& pattern = rewritten_ != nullptr ? *rewritten_ : written;
    QR_RETURN_IF_ERROR(CheckSupported(pattern, context_.view()));
    QR_ASSIGN_OR_RETURN(dataset_, ResolvedDataset::Resolve(dataset, &context_));
    pattern_ = &pattern;
    const QueryLimits& limits = context_.limits();
    if (limits.fast_paths.direct_lookups && !limits.measure && limits.plan_memory == nullptr && !context_.view().is_gathered()) {
      direct_ = DirectLookup::Of(pattern, dataset, columns_);
      if (direct_) return direct_->Open(context_.view());
    }
    if (context_.limits().plan_memory != nullptr && !context_.view().is_gathered() && !has_results) {
      const auto trial = [this](ExecContext* context, const RowCorrections* corrections) {
        Planner planner(context, variables_.size(), dataset_);
        return Choose(&planner, corrections);
      };
      learner_ = std::make_unique<QueryLearner>(&context_, TraitsOfQuery(pattern, dataset), columns_.size(), trial);
    }
    QR_RETURN_IF_ERROR(PlanAndBuild());
    if (context_.limits().measure) expected_time_ = ExpectedTime();
    return OkStatus();
  }

  StatusOr<size_t> Next(Batch* batch) override {
    if (dataset_of_procedures_) QR_RETURN_IF_ERROR(RunProcedures());
    if (!direct_) return learner_ == nullptr ? Pull(batch) : PullAndLearn(batch);
    QR_RETURN_IF_ERROR(context_.CheckInterrupted());
    return direct_->Next(batch);
  }

  ExecContext& context() override { return context_; }
  void Rest() override {
    if (run_) run_->env().DropCaches();
    context_.DropCaches();
  }
  // The planner counts no rows where there is only one way to go.
  double cost() const override {
    if (direct_) return 1;
    return plan_ == nullptr ? kUnknownRows : std::max(plan_->cost, ScannedRows(*plan_, context_.view()));
  }
  std::string Explain() const override {
    if (direct_) return "direct lookup\n";
    return plan_ == nullptr ? "procedures that have not run\n" : PrintPlan(*plan_, variables_);
  }
  std::string Report(ExplainForm form) override {
    if (!HasPlan()) return {};
    ReportedOperator parent;
    Describe(&parent);
    ReportedOperator& root = parent.children[0];
    root.expected_time = expected_time_;
    root.replaced_plans = replaced_plans_.size();
    root.time += replaced_time_;
    root.own_time += replaced_time_;
    return FormatPlan(root, form);
  }
  void Describe(ReportedOperator* parent) override {
    if (!HasPlan()) return;
    DescribePlan(*plan_, variables_, measures_, &context_, parent);
    if (add_to_report != nullptr) add_to_report(&parent->children.back());
  }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    if (!HasPlan()) return {};
    return PlanForLog(*plan_, variables_, measured_ ? &measures_ : nullptr, &context_, edit);
  }

 private:
  // A direct lookup gets its plan only if that is to be shown.
  bool HasPlan() { return plan_ != nullptr || (direct_ && PlanAndBuild().ok()); }

  Status RunProcedures() {
    const Dataset dataset = *std::exchange(dataset_of_procedures_, std::nullopt);
    const Clock* const clock = context_.limits().clock;
    const MonotonicTime start = clock == nullptr ? MonotonicTime() : clock->Now();
    // The tables that refer to the context are destroyed before it.
    const std::shared_ptr<ExecContext> unowned(std::shared_ptr<void>(), &context_);
    QR_RETURN_IF_ERROR(ProcedureRunner(rewritten_.get(), variables_, dataset, unowned).RunHere());
    if (clock != nullptr) replaced_time_ += clock->Now() - start;
    return Prepare(*rewritten_, dataset);
  }

  StatusOr<PlanPtr> Choose(Planner* planner, const RowCorrections* corrections) const {
    if (for_any_) planner->ExpectFirstRows(*pattern_, 1);
    planner->set_corrections(corrections);
    StatusOr<PlanPtr> plan = planner->Plan(*pattern_, PlanScope{});
    planner->set_corrections(nullptr);  // What is planned for each row or graph is not watched.
    return plan;
  }

  Status PlanAndBuild() {
    SIM_SOMETIMES(true, "pattern-planned");
    planner_.emplace(&context_, variables_.size(), dataset_);
    run_.emplace(&context_, &*planner_, &variables_);
    QR_ASSIGN_OR_RETURN(const PlanPtr chosen, Choose(&*planner_, learner_ == nullptr ? nullptr : learner_->corrections()));
    const QueryLimits& limits = context_.limits();
    tries_parts_ = for_any_ && limits.fast_paths.early_answers && PlansByColumn(context_) && IsMonotone(*chosen);
    plan_ = planner_->Finish(chosen, columns_, for_any_, /*parallel=*/!tries_parts_);
    if (learner_ != nullptr) learner_->Watch(*chosen, *plan_);
    measured_ = limits.measure || HasManyRows(*plan_);
    if (measured_ && limits.progress != nullptr) {
      limits.progress->scan_rows_expected += static_cast<uint64_t>(ExpectedScanRows(*plan_, kUnknownRows * kUnknownRows));
    }
    run_->set_stops_early(columns_.empty());  // ASK wants no column, and only one row.
    QR_ASSIGN_OR_RETURN(root_, measured_ ? run_->BuildMeasured(*plan_, &measures_) : run_->Build(*plan_));
    run_->set_stops_early(false);
    sources_.clear();
    for (const Var var : columns_) sources_.push_back(ColumnOf(root_->vars(), var));
    return OkStatus();
  }

  StatusOr<size_t> Pull(Batch* batch) {
    batch->Reset(columns_.size());
    if (std::exchange(tries_parts_, false)) {
      QR_ASSIGN_OR_RETURN(done_, TryParts());
      if (done_) return batch->rows = 1;
    }
    if (done_) return size_t{0};
    QR_ASSIGN_OR_RETURN(const size_t rows, root_->Next(&batch_));
    done_ = rows == 0;
    for (size_t c = 0; c < sources_.size(); ++c) {
      if (sources_[c] < 0) {
        batch->columns[c].assign(rows, kNoTerm);
      } else {
        batch->columns[c] = batch_.columns[static_cast<size_t>(sources_[c])];
      }
    }
    batch->rows = rows;
    return rows;
  }

  StatusOr<size_t> PullAndLearn(Batch* batch) {
    const Clock* const clock = context_.limits().clock;
    do {
      const MonotonicTime start = clock == nullptr ? MonotonicTime() : clock->Now();
      const Status status = Pull(batch).status();
      if (clock != nullptr) time_ += clock->Now() - start;
      if (learner_->wants_new_plan()) {
        batch->Reset(columns_.size());
        QR_RETURN_IF_ERROR(ReplacePlan());
      } else {
        QR_RETURN_IF_ERROR(status);
        learner_->Deliver(batch);
      }
    } while (batch->rows == 0 && !done_);
    if (done_ || for_any_) learner_->Finish(ModelledNanoseconds(*plan_, for_any_), time_);
    return batch->rows;
  }

  Status ReplacePlan() {
    root_.reset();
    run_.reset();
    done_ = false;
    replaced_plans_.push_back(plan_);
    replaced_time_ += std::exchange(time_, Duration(0));
    if (QueryProgress* const progress = context_.limits().progress) progress->scan_rows_expected = progress->scan_rows_done.load();
    QR_RETURN_IF_ERROR(learner_->Restart());
    return PlanAndBuild();
  }

  Duration ExpectedTime() const {
    const double modelled = ModelledNanoseconds(*plan_, for_any_);
    const double expected = learner_ == nullptr ? modelled : learner_->ExpectedNanoseconds(modelled);
    return Duration(static_cast<int64_t>(std::min(kPredictedNanosecondsMax, expected)));
  }

  // Returns true if the first rows of the scans have a solution.
  StatusOr<bool> TryParts() {
    const bool eager = context_.limits().fast_paths.eager;
    const double budget = StartupCost(*plan_) * kTrialShareMax;
    for (uint64_t rows = eager ? 1 : kFirstTrialRows; rows < kNoRow; rows *= kTrialGrowth) {
      if (rows > 1 && ExpectedScanRows(*plan_, static_cast<double>(rows)) >= (eager ? 0 : budget)) break;
      QueryRun run(&context_, &*planner_, &variables_);
      run.set_scan_rows_max(rows);
      // A plan that is shown counts the rows of its trials, too.
      QR_ASSIGN_OR_RETURN(const OperatorPtr root, run.BuildMeasured(*plan_, context_.limits().measure ? &measures_ : nullptr));
      QR_ASSIGN_OR_RETURN(const size_t found, root->Next(&batch_));
      if (found > 0) return true;
    }
    return false;
  }

  std::vector<std::string> variables_;
  const std::vector<Var> columns_;
  // The members below count their memory here until they are destroyed.
  PlanMeasures measures_;
  ExecContext context_;
  std::unique_ptr<Pattern> rewritten_;  // It is null unless the pattern may search or has procedures.
  std::optional<Dataset> dataset_of_procedures_;  // It is set until they have run.
  const Pattern* pattern_ = nullptr;
  ResolvedDataset dataset_;
  bool for_any_ = false;
  std::optional<DirectLookup> direct_;
  std::unique_ptr<QueryLearner> learner_;  // It is null if the query does not learn.
  std::optional<Planner> planner_;
  std::optional<QueryRun> run_;
  PlanPtr plan_;
  // They are kept because measures_ knows operators by the addresses of their plans.
  std::vector<PlanPtr> replaced_plans_;
  Duration time_{0}, replaced_time_{0};
  std::optional<Duration> expected_time_;
  bool measured_ = false;
  bool tries_parts_ = false;
  OperatorPtr root_;
  std::vector<int> sources_;
  Batch batch_;
  bool done_ = false;
};

}  // namespace

StatusOr<std::unique_ptr<Solutions>> Solutions::Open(const Pattern& pattern,
                                                     const std::vector<std::string>& variables,
                                                     const Dataset& dataset,
                                                     std::shared_ptr<const store::ReadView> view,
                                                     const QueryLimits& limits, std::vector<Var> columns) {
  auto solutions = std::make_unique<PatternSolutions>(variables, std::move(view), limits, std::move(columns));
  QR_RETURN_IF_ERROR(solutions->Open(pattern, dataset, /*for_any=*/false));
  return std::unique_ptr<Solutions>(std::move(solutions));
}

StatusOr<std::unique_ptr<Solutions>> Solutions::OpenForAny(const Pattern& pattern, const std::vector<std::string>& variables,
                                                           const Dataset& dataset, std::shared_ptr<const store::ReadView> view,
                                                           const QueryLimits& limits) {
  auto solutions = std::make_unique<PatternSolutions>(variables, std::move(view), limits, std::vector<Var>());
  QR_RETURN_IF_ERROR(solutions->Open(pattern, dataset, /*for_any=*/true));
  return std::unique_ptr<Solutions>(std::move(solutions));
}

}  // namespace quadraft::sparql
