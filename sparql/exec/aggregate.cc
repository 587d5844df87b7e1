#include "sparql/exec/aggregate.h"

#include <numeric>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/exec/distinct_rows.h"
#include "sparql/exec/exact_sum.h"
#include "sparql/exec/geo_aggregates.h"
#include "sparql/exec/statistics.h"
#include "sparql/functions/arithmetic.h"
#include "sparql/functions/column_program.h"

namespace quadraft::sparql {

namespace {

// The rows of one DISTINCT aggregate: a group's number, then what must differ in it.
class DistinctInGroups {
 public:
  DistinctInGroups(ExecContext* context, bool distinct, size_t width)
      : context_(context), distinct_(distinct), width_(1 + width) {
    Clear();
  }

  void Clear() {
    if (distinct_) seen_.emplace(context_, width_);
  }
  bool distinct() const { return distinct_; }  // False: every row counts, and none need be asked for.
  // Whether the row counts now. A row that was put off does later, if at all.
  StatusOr<bool> Counts(const TermId* row) {
    QR_ASSIGN_OR_RETURN(const DistinctRows::Seen seen, seen_->Insert(row));
    return seen == DistinctRows::Seen::kNew || QR_MUTANT("count-with-duplicates");
  }
  // The same for a batch: `columns` are those after the group's. Replaces *counted by the rows that count now.
  Status Count(const std::vector<uint32_t>& group_of_row, std::vector<const TermId*> columns, size_t rows, std::vector<uint32_t>* counted) {
    groups_.resize(rows);
    for (size_t row = 0; row < rows; ++row) groups_[row] = TermId(group_of_row[row]);
    columns.insert(columns.begin(), groups_.data());
    QR_RETURN_IF_ERROR(seen_->InsertColumns(columns, rows, counted));
    if (QR_MUTANT("count-with-duplicates")) {
      counted->resize(rows);
      std::iota(counted->begin(), counted->end(), 0u);
    }
    return OkStatus();
  }

  // take(batch, row) for each row that was put off and counts.
  template <typename Take>
  Status TakeLater(Take take) {
    if (!distinct_) return OkStatus();
    QR_RETURN_IF_ERROR(seen_->Finish());
    Batch batch;
    while (true) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      batch.Reset(width_);
      QR_RETURN_IF_ERROR(seen_->NextLater(&batch));
      if (batch.rows == 0) return OkStatus();
      for (size_t row = 0; row < batch.rows; ++row) QR_RETURN_IF_ERROR(take(batch, row));
    }
  }

 private:
  ExecContext* const context_;
  const bool distinct_;
  const size_t width_;
  std::optional<DistinctRows> seen_;
  std::vector<TermId> groups_;
};

// One number for each group.
class GroupCounts {
 public:
  explicit GroupCounts(ExecContext* context) : charge_(context) {}
  Status Resize(size_t groups) {
    QR_RETURN_IF_ERROR(charge_.Set(groups * sizeof(uint64_t)));
    counts_.resize(groups);
    return OkStatus();
  }
  void Add(uint64_t group) { ++counts_[group]; }
  void AddAll(const std::vector<uint32_t>& group_of_row, size_t rows) {
    if (counts_.size() == 1) {
      counts_[0] += rows;
      return;
    }
    for (size_t row = 0; row < rows; ++row) ++counts_[group_of_row[row]];
  }
  void AppendResults(size_t first, size_t end, std::vector<TermId>* ids) const {
    for (size_t group = first; group < end; ++group) {
      ids->push_back(store::MakeTermId(store::IdTag::kInteger, store::kInlineBias + (group < counts_.size() ? counts_[group] : 0)));
    }
  }
  Status TakeLater(DistinctInGroups* seen) {
    return seen->TakeLater([this](const Batch& batch, size_t row) {
      Add(batch.columns[0][row].value());
      return OkStatus();
    });
  }
  Value Of(size_t group) const {
    return Value::Integer(group < counts_.size() ? static_cast<int64_t>(counts_[group]) : 0);
  }

 private:
  MemoryCharge charge_;
  std::vector<uint64_t> counts_;
};

// COUNT(*), COUNT(DISTINCT *).
class CountRows : public Aggregate {
 public:
  CountRows(ExecContext* context, bool distinct, std::vector<size_t> columns)
      : columns_(std::move(columns)), seen_(context, distinct, columns_.size()), counts_(context) {}

  Status Add(const Batch& batch, const std::vector<uint32_t>& group_of_row,
             size_t group_count) override {
    QR_RETURN_IF_ERROR(counts_.Resize(group_count));
    if (!seen_.distinct()) {
      counts_.AddAll(group_of_row, batch.rows);
      return OkStatus();
    }
    std::vector<const TermId*> columns;
    for (const size_t column : columns_) columns.push_back(batch.columns[column].data());
    QR_RETURN_IF_ERROR(seen_.Count(group_of_row, std::move(columns), batch.rows, &counted_));
    for (const uint32_t row : counted_) counts_.Add(group_of_row[row]);
    return OkStatus();
  }
  Status EndInput() override { return counts_.TakeLater(&seen_); }
  Value Finish(size_t group) override { return counts_.Of(group); }
  void AppendResults(size_t first, size_t end, EvaluationEnvironment*, std::vector<TermId>* ids) override { counts_.AppendResults(first, end, ids); }
  Status Clear() override {
    seen_.Clear();
    return counts_.Resize(0);
  }

 private:
  const std::vector<size_t> columns_;  // None unless DISTINCT.
  DistinctInGroups seen_;
  GroupCounts counts_;
  std::vector<uint32_t> counted_;
};

// COUNT of an expression: needs ids only when DISTINCT, and never a value for a variable.
class CountValues : public Aggregate {
 public:
  CountValues(ExecContext* context, bool distinct, std::unique_ptr<BoundExpression> expression)
      : expression_(std::move(expression)), seen_(context, distinct, 1), counts_(context) {}

  Status Add(const Batch& batch, const std::vector<uint32_t>& group_of_row,
             size_t group_count) override {
    QR_RETURN_IF_ERROR(counts_.Resize(group_count));
    const std::vector<TermId>& ids = IdsOf(batch);
    if (!seen_.distinct()) {
      for (size_t row = 0; row < batch.rows; ++row) {
        if (ids[row] != kNoTerm) counts_.Add(group_of_row[row]);
      }
      return OkStatus();
    }
    bound_groups_.clear();
    bound_ids_.clear();
    for (size_t row = 0; row < batch.rows; ++row) {
      if (ids[row] == kNoTerm || (row > 0 && ids[row] == ids[row - 1] && group_of_row[row] == group_of_row[row - 1])) continue;
      bound_groups_.push_back(group_of_row[row]);
      bound_ids_.push_back(ids[row]);
    }
    QR_RETURN_IF_ERROR(seen_.Count(bound_groups_, {bound_ids_.data()}, bound_ids_.size(), &counted_));
    for (const uint32_t row : counted_) counts_.Add(bound_groups_[row]);
    return OkStatus();
  }
  Status EndInput() override { return counts_.TakeLater(&seen_); }
  Value Finish(size_t group) override { return counts_.Of(group); }
  void AppendResults(size_t first, size_t end, EvaluationEnvironment*, std::vector<TermId>* ids) override { counts_.AppendResults(first, end, ids); }
  Status Clear() override {
    seen_.Clear();
    return counts_.Resize(0);
  }

 private:
  const std::vector<TermId>& IdsOf(const Batch& batch) {
    if (const std::optional<size_t> column = expression_->column()) return batch.columns[*column];
    if (ColumnProgram* const program = expression_->ProgramFor(batch.rows)) {
      program->EvaluateIds(batch, &ids_);
      return ids_;
    }
    ids_.resize(batch.rows);
    for (size_t row = 0; row < batch.rows; ++row) ids_[row] = expression_->EvaluateId(batch, row);
    return ids_;
  }

  const std::unique_ptr<BoundExpression> expression_;
  DistinctInGroups seen_;
  GroupCounts counts_;
  std::vector<TermId> ids_, bound_ids_;
  std::vector<uint32_t> bound_groups_, counted_;
};

enum class Folding : uint8_t { kSum, kAvg, kMin, kMax, kSample, kConcat };

// The aggregates that fold values into one.
class FoldValues : public Aggregate {
 public:
  FoldValues(ExecContext* context, Folding folding, const Expression& aggregate,
             std::unique_ptr<BoundExpression> expression, EvaluationEnvironment* env)
      : charge_(context),
        folding_(folding),
        separator_(aggregate.separator),
        expression_(std::move(expression)),
        env_(env),
        seen_(context, aggregate.distinct, 1) {}

  Status Add(const Batch& batch, const std::vector<uint32_t>& group_of_row,
             size_t group_count) override {
    if (group_count > groups_.size()) {
      QR_RETURN_IF_ERROR(charge_.Add((group_count - groups_.size()) * sizeof(Group)));
      groups_.resize(group_count);
    }
    const bool by_column = !seen_.distinct() && !weights_ && folding_ != Folding::kSample;
    if (ColumnProgram* const program = by_column ? expression_->ProgramFor(batch.rows, /*reads_iris=*/!sums()) : nullptr) {
      return program->Evaluate(batch, [&](size_t first, std::span<const Cell> cells) { return AddCells(batch, group_of_row, first, cells); });
    }
    for (size_t row = 0; row < batch.rows; ++row) {
      const Group& group = groups_[group_of_row[row]];
      if (group.failed || (folding_ == Folding::kSample && group.count > 0)) continue;
      QR_RETURN_IF_ERROR(AddRow(batch, row, group_of_row[row]));
    }
    return OkStatus();
  }

  // Each row is a sum of as many values as this column says.
  void SetWeights(size_t column) { weights_ = column; }

  Status EndInput() override {
    return seen_.TakeLater([this](const Batch& batch, size_t row) {
      Group& group = groups_[batch.columns[0][row].value()];
      return group.failed ? OkStatus() : Take(env_->ValueOf(batch.columns[1][row]), &group);
    });
  }

  Status Clear() override {
    seen_.Clear();
    std::vector<Group>().swap(groups_);
    return charge_.Set(0);
  }

  Value Finish(size_t number) override {
    static const Group kNone;
    if (number < groups_.size()) Settle(&groups_[number]);
    const Group& group = number < groups_.size() ? groups_[number] : kNone;
    if (group.failed) return Value::Error();
    const bool none = group.count == 0;
    switch (folding_) {
      case Folding::kSum:
        return none ? Value::Integer(0) : group.value;
      case Folding::kAvg:
        if (none) return Value::Integer(0);
        return Arithmetic(ExpressionKind::kDivide, group.value,
                          Value::Integer(static_cast<int64_t>(group.count)));
      case Folding::kConcat:
        return none ? Value::String("") : group.value;
      default:
        return none ? Value::Error() : group.value;
    }
  }

 private:
  struct Group {
    uint64_t count = 0;
    bool failed = false;
    ExactSum pending;  // A sum is this plus `value`.
    Value value;
  };

  bool sums() const { return folding_ == Folding::kSum || folding_ == Folding::kAvg; }

  Status AddRow(const Batch& batch, size_t row, uint32_t number) {
    Group& group = groups_[number];
    Value value = expression_->Evaluate(batch, row);
    if (value.is_error()) {
      group.failed = folding_ != Folding::kSample;
      return env_->status();
    }
    if (seen_.distinct()) {
      const TermId key[2] = {TermId(number), env_->IdOf(value)};
      QR_ASSIGN_OR_RETURN(const bool counts, seen_.Counts(key));
      if (!counts) return OkStatus();
    }
    QR_RETURN_IF_ERROR(Take(std::move(value), &group));
    if (weights_) group.count += static_cast<uint64_t>(CellOfInline(batch.columns[*weights_][row]).number) - 1;
    return OkStatus();
  }

  Status AddCells(const Batch& batch, const std::vector<uint32_t>& group_of_row, size_t first, std::span<const Cell> cells) {
    const uint32_t* const numbers = group_of_row.data() + first;
    size_t text_bytes = 0;
    const bool sums = this->sums();
    for (size_t i = 0; i < cells.size(); ++i) {
      Group& group = groups_[numbers[i]];
      const Cell& cell = cells[i];
      if (group.failed) continue;
      if (sums ? AddToSum(cell, &group) : folding_ == Folding::kConcat ? AddToText(cell, &group, &text_bytes) : Loses(cell, group)) {
        ++group.count;
      } else {
        QR_RETURN_IF_ERROR(AddRow(batch, first + i, numbers[i]));
      }
    }
    return text_bytes == 0 ? OkStatus() : charge_.Add(text_bytes);
  }

  // These three return false if the general evaluator has to fold the cell. Floating sums depend on their order, so an exact
  // number waits only as long as there was none of them.
  static bool AddToSum(const Cell& cell, Group* group) {
    if (cell.is_exact()) return group->value.kind < ValueKind::kFloat && group->pending.Add(cell);
    const bool as_floats = cell.kind == CellKind::kFloat && group->value.kind == ValueKind::kFloat;
    if (!as_floats && (!cell.is_floating() || group->value.kind != ValueKind::kDouble)) return false;
    double& sum = std::get<double>(group->value.payload);
    sum = as_floats ? static_cast<float>(sum) + static_cast<float>(cell.floating()) : sum + cell.floating();
    return true;
  }

  bool AddToText(const Cell& cell, Group* group, size_t* text_bytes) const {
    if (!cell.has_text() || separator_.size() > kCellTextBytesMax) return false;
    if (group->count == 0) group->value = Value::String("");
    if (group->count > 0) group->value.text += separator_;
    group->value.text += cell.text();
    // A single plain string is its own result, which then needs no search in the dictionary.
    group->value.id = group->count == 0 && cell.kind == CellKind::kString ? cell.id : kNoTerm;
    *text_bytes += separator_.size() + cell.text_size;
    return true;
  }

  bool Loses(const Cell& cell, const Group& group) const {
    if (group.count == 0) return false;
    if (cell.id != kNoTerm && cell.id == group.value.id) return true;
    const ExpressionKind loses = folding_ == Folding::kMin ? ExpressionKind::kGreaterEqual : ExpressionKind::kLessEqual;
    const bool same_texts = (cell.kind == CellKind::kString && group.value.kind == ValueKind::kString) ||
                            (cell.kind == CellKind::kIri && group.value.kind == ValueKind::kIri) ||
                            (cell.kind == CellKind::kLangString && group.value.kind == ValueKind::kLangString && cell.tag() == group.value.extra);
    if (same_texts) return Compares(loses, cell.text(), std::string_view(group.value.text));
    Cell best = CellOfInline(group.value.id);
    if (best.kind <= CellKind::kError && !group.value.is_string()) best = CellOfValue(group.value);
    // ORDER BY and `<` agree on two exact numbers, and on two of any other one kind but NaN, for which this comparison is false.
    const bool alike = (cell.is_exact() && best.is_exact()) || (cell.kind == best.kind && !cell.is_name());
    return alike && CompareCells(loses, cell, best).number != 0;
  }

  static void Settle(Group* group) {
    if (group->pending.empty() || group->failed) return;
    AddValue(std::exchange(group->pending, {}).ToValue(), group);
  }

  // The value is added to zero even when it is alone: SUM of one xsd:byte is an xsd:integer, and of one string an error.
  static void AddValue(const Value& value, Group* group) {
    group->value = Arithmetic(ExpressionKind::kAdd, group->value.is_error() ? Value::Integer(0) : group->value, value);
    group->failed = group->value.is_error();
  }

  Status Take(Value value, Group* group) {
    const size_t text_before = group->value.text.size();
    Fold(std::move(value), group);
    ++group->count;
    const size_t text_after = group->value.text.size();
    // Each addition to a wide sum goes over all of its digits.
    if (group->value.is_wide() && sums() && !env_->CountWork(text_after)) return env_->status();
    return text_after == text_before ? OkStatus() : charge_.Set(charge_.bytes() + text_after - text_before);
  }

  void Fold(Value value, Group* group) {
    const bool first = group->count == 0;
    switch (folding_) {
      case Folding::kSum:
      case Folding::kAvg:
        Settle(group);
        if (!group->failed) AddValue(value, group);
        return;
      case Folding::kMin:
        if (first || OrderCompare(value, group->value) < 0) group->value = std::move(value);
        return;
      case Folding::kMax:
        if (first || OrderCompare(value, group->value) > 0) group->value = std::move(value);
        return;
      case Folding::kSample:
        if (first) group->value = std::move(value);
        return;
      case Folding::kConcat:
        if (value.kind == ValueKind::kBlank || value.kind == ValueKind::kTriple) {  // STR has nothing for them.
          group->failed = true;
          return;
        }
        if (first) group->value = Value::String("");
        if (!first) group->value.text += separator_;
        group->value.text += LexicalForm(value);
        group->value.id = first && value.kind == ValueKind::kString ? value.id : kNoTerm;
        return;
    }
  }

  MemoryCharge charge_;
  const Folding folding_;
  const std::string separator_;
  const std::unique_ptr<BoundExpression> expression_;
  EvaluationEnvironment* const env_;
  DistinctInGroups seen_;
  std::vector<Group> groups_;
  std::optional<size_t> weights_;
};

std::optional<Folding> FoldingByName(std::string_view name) {
  if (name == "SUM") return Folding::kSum;
  if (name == "AVG") return Folding::kAvg;
  if (name == "MIN") return Folding::kMin;
  if (name == "MAX") return Folding::kMax;
  if (name == "SAMPLE") return Folding::kSample;
  if (name == "GROUP_CONCAT") return Folding::kConcat;
  return std::nullopt;
}

}  // namespace

StatusOr<std::unique_ptr<Aggregate>> NewAggregate(const Expression& aggregate, ExecContext* context,
                                                  const ExpressionScope& scope,
                                                  std::vector<size_t> row_columns) {
  if (aggregate.kind != ExpressionKind::kAggregate)
    return Internal("a group's result that is no aggregate");
  if (IsStatistic(aggregate.function)) return NewStatistic(aggregate, context, scope);
  if (IsGeoAggregate(aggregate.function)) return NewGeoAggregate(aggregate, context, scope);
  const bool count = aggregate.function == "COUNT";
  if (count && aggregate.args.empty()) {
    return std::unique_ptr<Aggregate>(
        new CountRows(context, aggregate.distinct, aggregate.distinct ? std::move(row_columns) : std::vector<size_t>()));
  }
  const auto folding = FoldingByName(aggregate.function);
  if (!count && !folding) return Unimplemented("the aggregate ", aggregate.function);
  if (aggregate.args.size() != 1) return InvalidArgument(aggregate.function, " needs one argument");
  QR_ASSIGN_OR_RETURN(auto expression, BoundExpression::Bind(*aggregate.args[0], scope));
  if (count) {
    return std::unique_ptr<Aggregate>(
        new CountValues(context, aggregate.distinct, std::move(expression)));
  }
  return std::unique_ptr<Aggregate>(
      new FoldValues(context, *folding, aggregate, std::move(expression), scope.env));
}

StatusOr<std::unique_ptr<Aggregate>> NewAggregate(const PlannedAggregate& planned, ExecContext* context,
                                                  const ExpressionScope& scope, std::vector<size_t> row_columns) {
  using Role = PlannedAggregate::Role;
  const Expression& aggregate = *planned.expression;
  if (planned.role == Role::kAsWritten) return NewAggregate(aggregate, context, scope, std::move(row_columns));
  if (planned.role == Role::kCountRows) return std::unique_ptr<Aggregate>(new CountRows(context, /*distinct=*/false, {}));
  const bool merges = planned.role == Role::kMerge;
  const Expression partial{.kind = ExpressionKind::kVariable, .variable = planned.partial};
  QR_ASSIGN_OR_RETURN(auto expression, BoundExpression::Bind(merges ? partial : *aggregate.args[0], scope));
  // Partial counts are summed.
  const Folding folding = merges ? FoldingByName(aggregate.function).value_or(Folding::kSum) : Folding::kSum;
  auto fold = std::make_unique<FoldValues>(context, folding, partial, std::move(expression), scope.env);
  if (folding == Folding::kAvg) fold->SetWeights(static_cast<size_t>(ColumnOf(scope.columns, planned.partial_count)));
  return std::unique_ptr<Aggregate>(std::move(fold));
}

}  // namespace quadraft::sparql
