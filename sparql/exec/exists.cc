#include "sparql/exec/exists.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/exec/builder.h"
#include "sparql/exec/compatible_index.h"
#include "sparql/exec/distinct_rows.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

namespace {

// The whole pattern is evaluated once the probes have taken this share of its cost. Many rows then
// lose at most this share, and a few rows do not pay for a large pattern.
constexpr double kProbedShare = 0.125;
// With FastPaths::eager, a few rows meet both the probes and the whole pattern.
constexpr size_t kEagerProbes = 3;

// The solutions of a pattern, as far as rows share their variables: a set of keys as long as every variable is bound, in the
// solutions and in the rows that ask. From the first that is not on, compatible ones are searched for.
class SharedSolutions {
 public:
  SharedSolutions(ExecContext* context, SharedColumns shared)
      : context_(context),
        shared_(std::move(shared)),
        keys_(std::in_place, context, shared_.loose.size()),
        key_(shared_.loose.size()) {}

  // `columns` of the input, in the order of shared.loose.
  Status Build(Operator* input, const std::vector<size_t>& columns) {
    QR_RETURN_IF_ERROR(InsertAll(input, columns, &*keys_));
    for (size_t i = 0; i < keys_->size(); ++i) {
      if (!AllBound(keys_->key(i))) return BuildIndex();
    }
    return OkStatus();
  }

  StatusOr<bool> HasCompatible(const Batch& batch, size_t row) {
    if (keys_) {
      bool all_bound = true;
      for (size_t i = 0; i < key_.size(); ++i) {
        key_[i] = batch.columns[shared_.loose[i].probe][row];
        all_bound = all_bound && key_[i] != kNoTerm;
      }
      if (all_bound) return keys_->Find(key_.data());
      QR_RETURN_IF_ERROR(BuildIndex());
    }
    index_->Start(batch, row, /*hash=*/0);  // There are no keys: any variable may be unbound.
    QR_RETURN_IF_ERROR(index_->status());
    return index_->row() != kNoRow;
  }

 private:
  bool AllBound(const TermId* key) const {
    return std::find(key, key + key_.size(), kNoTerm) == key + key_.size();
  }
  Status BuildIndex() {
    table_.emplace(context_, key_.size());
    QR_RETURN_IF_ERROR(AppendKeys(*keys_, &*table_));
    keys_.reset();
    index_.emplace(context_, shared_);
    return index_->Build(&*table_);
  }

  ExecContext* const context_;
  const SharedColumns shared_;
  std::optional<KeySet> keys_;  // Until index_ is there.
  std::vector<TermId> key_;
  std::optional<RowTable> table_;
  std::optional<CompatibleIndex> index_;
};

class Checker : public ExistsChecker {
 public:
  Checker(QueryRun* run, const Pattern& pattern, const std::vector<Var>& columns,
          const PlanScope& scope)
      : run_(run), pattern_(pattern), scope_(scope) {
    const VarSet mentioned = WithGraphColumn(Mentioned(pattern), scope);
    for (size_t c = 0; c < columns.size(); ++c) {
      if (!Contains(mentioned, columns[c])) continue;
      columns_.push_back(c);
      vars_.push_back(columns[c]);
    }
    key_.resize(columns_.size());
    if (run->context().limits().fast_paths.eager) probes_max_ = kEagerProbes;
    answered_.emplace(&run->context(), columns_.size());
    selectable_ = IsSelectable(pattern, MakeSet(vars_)) && (scope.substitution == nullptr || !HasMinus(pattern));
    remembers_ = selectable_ || IsDeterministic(pattern);
  }

  StatusOr<bool> Check(const Batch& batch, size_t row) override {
    // Expressions keep a failure in the environment, and their callers may see it only at the end of a batch. A failed check has
    // left its key without an answer, so no check may follow it.
    if (!run_->env().status().ok() && !QR_MUTANT("exists-after-failed-read")) return run_->env().status();
    if (solutions_ != nullptr) return solutions_->HasCompatible(batch, row);
    for (size_t i = 0; i < columns_.size(); ++i) key_[i] = batch.columns[columns_[i]][row];
    if (!remembers_) return Probe();
    QR_ASSIGN_OR_RETURN(const KeySet::Place place, answered_->Insert(key_.data()));
    QR_CHECK(answered_->size() == answers_.size() + (place.added ? 1 : 0)) << "EXISTS goes on after a failed read";
    if (!place.added) return static_cast<bool>(answers_[place.number]);
    const bool many =
        answers_.size() >= probes_max_ || SIM_MAYBE("early-semi-join");
    if (selectable_ && many) {
      QR_RETURN_IF_ERROR(TrySemiJoin());
      if (solutions_ != nullptr) return solutions_->HasCompatible(batch, row);
    }
    QR_ASSIGN_OR_RETURN(const bool answer, Probe());
    answers_.push_back(answer);
    return answer;
  }

 private:
  StatusOr<bool> Probe() {
    auto substitution = std::make_shared<Substitution>();
    if (scope_.substitution != nullptr) *substitution = *scope_.substitution;
    for (size_t i = 0; i < vars_.size(); ++i) {
      if (key_[i] != kNoTerm) (*substitution)[vars_[i].index] = key_[i];
    }
    PlanScope scope = scope_;
    if (scope.graph.kind == ActiveGraph::Kind::kVariable) {
      const auto graph = substitution->find(scope.graph.variable.index);
      if (graph == substitution->end()) return Internal("a row that asks EXISTS lacks its graph");
      scope.graph = ActiveGraph{ActiveGraph::Kind::kNamed, graph->second, {}};
    }
    scope.substitution = std::move(substitution);
    QR_ASSIGN_OR_RETURN(OperatorPtr root, run_->Open(pattern_, scope));
    Batch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, root->Next(&batch));
    return rows > 0;
  }

  Status TrySemiJoin() {
    QR_ASSIGN_OR_RETURN(const PlanPtr plan,
                        run_->planner().Plan(pattern_, scope_, /*compare_cost=*/true));
    selectable_ = plan->cost <= kSemiJoinCostMax;
    if (!selectable_) return OkStatus();
    // A probe of remote shards may cost a round trip, so no further ones are made.
    const auto probes = static_cast<size_t>(kProbedShare * plan->cost / kProbeCost);
    if (probes > probes_max_ && !run_->context().view().is_gathered()) {
      probes_max_ = probes;
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(OperatorPtr root, run_->Build(*plan));
    SharedColumns shared;
    std::vector<size_t> sources;
    for (size_t i = 0; i < vars_.size(); ++i) {
      const int column = ColumnOf(root->vars(), vars_[i]);
      if (column < 0) continue;  // Only mentioned inside a subquery, which hides it.
      shared.loose.push_back({columns_[i], sources.size()});
      sources.push_back(static_cast<size_t>(column));
    }
    auto solutions = std::make_unique<SharedSolutions>(&run_->context(), std::move(shared));
    QR_RETURN_IF_ERROR(solutions->Build(root.get(), sources));
    solutions_ = std::move(solutions);
    answered_.reset();
    return OkStatus();
  }

  QueryRun* const run_;
  const Pattern& pattern_;
  const PlanScope scope_;
  std::vector<size_t> columns_;  // Of the batches: those that the pattern mentions.
  std::vector<Var> vars_;
  std::vector<TermId> key_;
  std::optional<KeySet> answered_;
  std::vector<bool> answers_;  // By number in answered_.
  bool selectable_ = false;
  size_t probes_max_ = kExistsProbesBeforeSemiJoin;
  // Equal rows get equal answers, unless the pattern calls a function such as RAND.
  bool remembers_ = true;
  std::unique_ptr<SharedSolutions> solutions_;  // Once all of them were made.
};

}  // namespace

StatusOr<std::unique_ptr<ExistsChecker>> MakeExistsChecker(QueryRun* run, const Pattern& pattern,
                                                           const std::vector<Var>& columns,
                                                           const PlanScope& scope) {
  return std::unique_ptr<ExistsChecker>(new Checker(run, pattern, columns, scope));
}

}  // namespace quadraft::sparql
