#include "sparql/exec/procedure_runner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/pre_binding.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/exec/explain.h"
#include "sparql/exec/extension_tasks.h"
#include "sparql/exec/solution_table.h"
#include "sparql/graph/services.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

// An estimate runs no procedure, and assumes so many results.
constexpr double kAssumedResults = 1000;
// These are the bytes of a call in its map, and of an id in a map.
constexpr size_t kBytesPerCall = 200, kBytesPerKnownId = 40;
// ExecContext::CountWork takes this much for each result and each solution that it is joined with.
constexpr size_t kWorkPerResult = 64;
constexpr size_t kNoColumn = SIZE_MAX;

class ResultTable : public SolutionTable {
 public:
  ResultTable(RowsPtr rows, std::string name, bool is_estimate)
      : rows_(std::move(rows)), name_(std::move(name)), is_estimate_(is_estimate) {
    for (size_t i = 0; i < rows_->width(); ++i)
      always_bound_.push_back(std::ranges::count(rows_->column(i), kNoTerm) == 0);
  }

  double ExpectedRows() const override {
    return is_estimate_ ? kAssumedResults : static_cast<double>(rows_->size());
  }
  double DistinctValues(size_t) const override { return ExpectedRows(); }
  bool IsAlwaysBound(size_t column) const override { return always_bound_[column]; }
  size_t batch_count() const override { return (rows_->size() + kBatchRows - 1) / kBatchRows; }

  Status ReadBatch(size_t number, Batch* batch) const override {
    batch->Reset(rows_->width());
    batch->rows = std::min(kBatchRows, rows_->size() - number * kBatchRows);
    for (size_t i = 0; i < rows_->width(); ++i) {
      const TermId* const first = rows_->column(i).data() + number * kBatchRows;
      batch->columns[i].assign(first, first + batch->rows);
    }
    return OkStatus();
  }

  void Describe(ReportedOperator* report) const override {
    report->name = "procedure";
    StrAppend(&report->details, " <", name_, ">");
  }

 private:
  const RowsPtr rows_;
  const std::string name_;
  const bool is_estimate_;
  std::vector<bool> always_bound_;
};

struct FoundCall {
  Pattern* pattern = nullptr;
  // EXISTS may put outer values into its pattern, which works with a list but not with a table.
  bool in_exists = false;
};

FoundCall FindCall(Pattern* pattern, bool in_exists);

FoundCall FindCallInExists(const Expression& expression) {
  FoundCall found;
  if (expression.pattern != nullptr) found = FindCall(expression.pattern.get(), true);
  for (size_t i = 0; found.pattern == nullptr && i < expression.args.size(); ++i)
    found = FindCallInExists(*expression.args[i]);
  return found;
}

// Returns an outermost call. Those inside of it run with the queries that it asks for.
FoundCall FindCall(Pattern* pattern, bool in_exists) {
  if (pattern->call != nullptr) return {pattern, in_exists};
  for (const auto& child : pattern->children) {
    if (const FoundCall found = FindCall(child.get(), in_exists); found.pattern) return found;
  }
  for (const Expression* const expression : ExpressionsOf(*pattern)) {
    if (const FoundCall found = FindCallInExists(*expression); found.pattern) return found;
  }
  return {};
}

size_t ColumnIn(const VarSet& variables, Var variable) {
  const auto found = std::ranges::find(variables, variable);
  return found == variables.end() ? kNoColumn : static_cast<size_t>(found - variables.begin());
}

}  // namespace

// Runs one call. It first asks for the solutions of the call's first child, which are its inputs.
class ProcedureRunner::Host : public ProcedureHost {
 public:
  Host(const ProcedureRunner& runner, FoundCall found)
      : runner_(runner),
        found_(found),
        call_(found.pattern->call),
        input_variables_(InScope(*found.pattern->children[0])),
        variables_(InScope(*found.pattern)),
        charge_(runner.context_.get()),
        results_(std::make_shared<ChargedRows>(runner.context_, variables_.size())) {}

  const ProcedureCall& call() const { return *call_; }

  StatusOr<std::vector<Query>> Step(std::shared_ptr<const store::ReadView> view,
                                    std::function<bool()> missed,
                                    const std::vector<RowsPtr>& answers) {
    view_ = std::move(view);
    missed_ = std::move(missed);
    const bool has_started = task_ != nullptr;
    if (!has_started) {
      if (answers.empty()) return InputQuery();
      QR_RETURN_IF_ERROR(Start(answers.front()));
    }
    const size_t emitted = results_->size();
    auto queries = task_->Step(has_stepped_ ? answers : std::vector<RowsPtr>());
    if (this->missed()) results_->Truncate(emitted);
    has_stepped_ = has_stepped_ || !this->missed();
    return queries;
  }

  // Puts the results in the place of the call. The host must not be used afterwards.
  Status Replace() {
    task_ = nullptr;
    Pattern values{.kind = PatternKind::kValues, .value_variables = variables_};
    const bool is_estimate = context().limits().estimate_only;
    const bool lists = runner_.listed_rows_max_ > 0 && results_->size() <= runner_.listed_rows_max_;
    if (found_.in_exists || lists) {
      QR_RETURN_IF_ERROR(ListAsValues(*results_, context(), &values));
    } else {
      values.table = std::make_shared<ResultTable>(results_, call_->name.value, is_estimate);
    }
    *found_.pattern = std::move(values);
    return OkStatus();
  }

  ExecContext& context() override { return *runner_.context_; }
  const Dataset& dataset() const override { return runner_.dataset_; }
  const std::shared_ptr<const store::ReadView>& view() const override { return view_; }
  bool missed() const override { return missed_ && missed_(); }
  QueryLimits InnerLimits() override { return LimitsWithin(context()); }
  size_t call_count() const override { return calls_.size(); }
  bool Uses(size_t position) const override { return call_->positions[position].has_value(); }
  bool has_parameters() const override { return !call_->parameters.empty(); }

  TermId Argument(size_t call, size_t position) const override {
    const Slot& slot = slots_[position];
    return slot.input == kNoColumn ? slot.constant : inputs_->column(slot.input)[calls_[call][0]];
  }

  StatusOr<Query> PatternOf(size_t call, size_t number) override {
    QR_ASSIGN_OR_RETURN(Query query, PlainPatternOf(number));
    QR_ASSIGN_OR_RETURN(const Pattern values, ParametersOf(call));
    if (!values.value_variables.empty()) PreBind(values, query.pattern->children.data());
    return query;
  }

  StatusOr<Query> PlainPatternOf(size_t number) override {
    const Pattern& projection = *found_.pattern->children[1 + number];
    return SelectOf(ClonePattern(projection), projection.variables);
  }

  StatusOr<Pattern> ParametersOf(size_t call) override {
    Pattern values{.kind = PatternKind::kValues};
    auto& row = values.value_rows.emplace_back();
    for (const Var parameter : call_->parameters) {
      const size_t column = ColumnIn(input_variables_, parameter);
      const TermId id = column == kNoColumn ? kNoTerm : inputs_->column(column)[calls_[call][0]];
      if (id == kNoTerm) continue;
      values.value_variables.push_back(parameter);
      QR_ASSIGN_OR_RETURN(row.emplace_back(), context().Lookup(id));
    }
    return values;
  }

  Status Emit(size_t call, std::span<const TermId> result) override {
    for (const size_t input : calls_[call]) {
      QR_RETURN_IF_ERROR(context().CountWork(kWorkPerResult));
      row_.assign(variables_.size(), kNoTerm);
      for (size_t i = 0; i < passed_.size(); ++i) row_[passed_[i]] = inputs_->column(i)[input];
      if (Merge(result)) QR_RETURN_IF_ERROR(results_->Append(row_));
    }
    return OkStatus();
  }

 private:
  // What stands in one position of the call.
  struct Slot {
    TermId constant;
    // These are the columns of its variable in the inputs and in the results.
    size_t input = kNoColumn, output = kNoColumn;
  };

  Query SelectOf(std::unique_ptr<Pattern> pattern, std::vector<Var> columns) const {
    return {.variables = runner_.variables_,
            .pattern = std::move(pattern),
            .projection = std::move(columns),
            .dataset = runner_.dataset_};
  }

  std::vector<Query> InputQuery() const {
    auto projection = std::make_unique<Pattern>(
        Pattern{.kind = PatternKind::kProject, .variables = input_variables_});
    projection->children.push_back(ClonePattern(*found_.pattern->children[0]));
    std::vector<Query> queries;
    queries.push_back(SelectOf(std::move(projection), input_variables_));
    return queries;
  }

  Status Start(RowsPtr inputs) {
    inputs_ = std::move(inputs);
    for (const Var variable : input_variables_) passed_.push_back(ColumnIn(variables_, variable));
    for (const std::optional<VarOrTerm>& position : call_->positions) {
      Slot& slot = slots_.emplace_back();
      if (!position) continue;
      if (const Var* const variable = std::get_if<Var>(&*position)) {
        slot.input = ColumnIn(input_variables_, *variable);
        slot.output = ColumnIn(variables_, *variable);
      } else {
        QR_ASSIGN_OR_RETURN(slot.constant, context().IdOf(std::get<rdf::Term>(*position)));
      }
    }
    QR_RETURN_IF_ERROR(GroupInputs());
    if (call_->procedure != nullptr) {
      task_ = call_->procedure->Start(this);
    } else if (IsExtension(call_->service)) {
      task_ = StartExtension(*call_, this);
    } else {
      task_ = (IsSearch(call_->service) ? graph::StartSearch : graph::StartAlgorithm)(*call_, this);
    }
    return OkStatus();
  }

  // Makes one call for each combination of arguments and parameters.
  Status GroupInputs() {
    std::vector<size_t> columns;
    columns.reserve(call_->argument_count + call_->parameters.size());
    for (size_t i = 0; i < call_->argument_count; ++i) columns.push_back(slots_[i].input);
    for (const Var parameter : call_->parameters)
      columns.push_back(ColumnIn(input_variables_, parameter));
    std::erase(columns, kNoColumn);
    QR_RETURN_IF_ERROR(charge_.Add(inputs_->size() * 2 * sizeof(size_t)));
    // LATERAL draws its random values anew for each solution.
    const bool shares_calls =
        call_->service != GraphService::kLateral || IsDeterministic(*found_.pattern->children[1]);
    absl::flat_hash_map<std::vector<TermId>, size_t> numbers;  // It is never iterated.
    std::vector<TermId> key(columns.size());
    for (size_t input = 0; input < inputs_->size(); ++input) {
      QR_RETURN_IF_ERROR(context().CountWork(kWorkPerResult));
      for (size_t i = 0; i < columns.size(); ++i) key[i] = inputs_->column(columns[i])[input];
      if (!shares_calls) numbers.clear();
      const auto [found, is_new] = numbers.try_emplace(key, calls_.size());
      if (is_new) QR_RETURN_IF_ERROR(charge_.Add(kBytesPerCall));
      (is_new ? calls_.emplace_back() : calls_[found->second]).push_back(input);
    }
    return OkStatus();
  }

  // Puts a result into row_, and returns false if it contradicts a value there or a constant.
  bool Merge(std::span<const TermId> result) {
    for (size_t i = 0; i < slots_.size(); ++i) {
      const Slot& slot = slots_[i];
      if (result[i] == kNoTerm) continue;
      const TermId given = slot.output == kNoColumn ? slot.constant : row_[slot.output];
      if (given != kNoTerm && given != result[i]) return false;
      if (slot.output != kNoColumn) row_[slot.output] = result[i];
    }
    return true;
  }

  const ProcedureRunner& runner_;
  const FoundCall found_;
  const std::shared_ptr<const ProcedureCall> call_;
  const VarSet input_variables_, variables_;
  MemoryCharge charge_;
  std::shared_ptr<const store::ReadView> view_;
  std::function<bool()> missed_;

  RowsPtr inputs_;
  // For each column of the inputs, this is its column in the results.
  std::vector<size_t> passed_;
  std::vector<Slot> slots_;
  // For each call, these are the inputs that it is joined with.
  std::vector<std::vector<size_t>> calls_;
  const std::shared_ptr<ChargedRows> results_;
  std::vector<TermId> row_;
  // Until a step of the task has counted, the answers are still those of the input query.
  bool has_stepped_ = false;
  std::unique_ptr<ProcedureTask> task_;
};

std::shared_ptr<const SolutionTable> TableOfRows(RowsPtr rows, std::string name) {
  return std::make_shared<ResultTable>(std::move(rows), std::move(name), /*is_estimate=*/false);
}

bool HasProcedure(const Pattern& pattern) {
  if (pattern.call != nullptr) return true;
  // This runs for every query, so the common patterns are walked without allocating.
  const auto is_call = [](const Pattern& part) { return part.call != nullptr; };
  if (pattern.condition != nullptr || !pattern.order.empty() || !pattern.aggregates.empty())
    return AnyPattern(pattern, is_call);
  return std::ranges::any_of(pattern.children, [](const auto& one) { return HasProcedure(*one); });
}

ProcedureRunner::ProcedureRunner(Pattern* pattern, const std::vector<std::string>& variables,
                                 const Dataset& dataset, std::shared_ptr<ExecContext> context,
                                 size_t listed_rows_max)
    : root_(pattern),
      variables_(variables),
      dataset_(dataset),
      context_(std::move(context)),
      listed_rows_max_(listed_rows_max) {}

ProcedureRunner::~ProcedureRunner() = default;

bool ProcedureRunner::runs_graph_service() const { return host_->call().procedure == nullptr; }

StatusOr<std::vector<Query>> ProcedureRunner::Next(std::shared_ptr<const store::ReadView> view,
                                                   std::function<bool()> missed) {
  while (true) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    if (host_ == nullptr) {
      const FoundCall found = FindCall(root_, /*in_exists=*/false);
      if (found.pattern == nullptr) return std::vector<Query>();
      host_ = std::make_unique<Host>(*this, found);
    }
    if (!context_->limits().estimate_only) {
      StatusOr<std::vector<Query>> queries = host_->Step(view, missed, answers_);
      if (host_->missed()) return queries;
      answers_.clear();
      if (!queries.ok() || !queries->empty()) return queries;
    }
    QR_RETURN_IF_ERROR(std::exchange(host_, nullptr)->Replace());
  }
}

QueryLimits ProcedureRunner::NextLimits() {
  QueryLimits limits = LimitsWithin(*context_);
  limits.random_seed = context_->random().Next();
  return limits;
}

Status ProcedureRunner::RunHere() {
  const std::shared_ptr<const store::ReadView> view(context_, &context_->view());
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::vector<Query> queries, Next(view, nullptr));
    if (queries.empty()) return OkStatus();
    for (const Query& query : queries) {
      QR_ASSIGN_OR_RETURN(answers_.emplace_back(), SelectRows(query, view, NextLimits(),
                                                              /*same_ids=*/true, context_));
    }
  }
}

QueryLimits LimitsWithin(const ExecContext& context) {
  QueryLimits limits = context.limits();
  limits.memory_bytes_max -= context.used_bytes();
  limits.measure = false;
  limits.plan_memory = nullptr;
  return limits;
}

StatusOr<RowsPtr> SelectRows(const Query& query, std::shared_ptr<const store::ReadView> view,
                             const QueryLimits& limits, bool same_ids,
                             const std::shared_ptr<ExecContext>& context) {
  QR_ASSIGN_OR_RETURN(const auto solutions,
                      Solutions::Open(*query.pattern, query.variables, query.dataset,
                                      std::move(view), limits, query.projection));
  const auto rows = std::make_shared<ChargedRows>(context, query.projection.size());
  absl::flat_hash_map<TermId, TermId> own_ids;  // It is never iterated.
  MemoryCharge charge(context.get());
  const auto translate = [&](TermId* id) -> Status {
    const auto [own, is_new] = own_ids.try_emplace(*id);
    if (is_new) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, solutions->Lookup(*id));
      QR_ASSIGN_OR_RETURN(own->second, context->IdOf(term));
      if (term.is_blank() && solutions->context().IsOwnBlankLabel(term.value))
        QR_RETURN_IF_ERROR(context->AdoptBlanks(term));
    }
    *id = own->second;
    return OkStatus();
  };
  Batch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t count, solutions->Next(&batch));
    if (count == 0) return RowsPtr(rows);
    for (std::vector<TermId>& column : batch.columns) {
      for (TermId& id : column) {
        const bool differs = same_ids ? store::TagOf(id) == store::IdTag::kLocal : id != kNoTerm;
        if (differs) QR_RETURN_IF_ERROR(translate(&id));
      }
    }
    QR_RETURN_IF_ERROR(charge.Set(own_ids.size() * kBytesPerKnownId));
    QR_RETURN_IF_ERROR(rows->Append(batch));
  }
}

}  // namespace quadraft::sparql
