#include "sparql/exec/statistics.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "sparql/exec/distinct_rows.h"
#include "sparql/exec/row_sorter.h"
#include "sparql/functions/arithmetic.h"

namespace quadraft::sparql {
namespace {

// Evaluates the argument, applies DISTINCT, and hands each remaining number to Take. `State` is
// what the subclass keeps for one group.
template <typename State>
class NumberAggregate : public Aggregate {
 public:
  NumberAggregate(ExecContext* context, EvaluationEnvironment* env, bool distinct,
                  std::unique_ptr<BoundExpression> argument)
      : context_(context), env_(env), argument_(std::move(argument)), charge_(context) {
    if (distinct) seen_.emplace(context, kSeenColumns);
  }

  Status Add(const Batch& batch, const std::vector<uint32_t>& group_of_row,
             size_t group_count) override {
    QR_RETURN_IF_ERROR(Grow(group_count));
    for (size_t row = 0; row < batch.rows; ++row) {
      const uint32_t group = group_of_row[row];
      if (groups_[group].failed) continue;
      const Value value = argument_->Evaluate(batch, row);
      if (!value.is_numeric()) {
        QR_RETURN_IF_ERROR(env_->status());
        groups_[group].failed = true;
        continue;
      }
      if (seen_) {
        const TermId key[kSeenColumns] = {TermId(group), env_->IdOf(value)};
        QR_ASSIGN_OR_RETURN(const DistinctRows::Seen seen, seen_->Insert(key));
        if (seen != DistinctRows::Seen::kNew) continue;
      }
      QR_RETURN_IF_ERROR(Take(group, value));
    }
    return OkStatus();
  }

  // Takes the distinct values that were put on disk.
  Status EndInput() override {
    if (!seen_) return OkStatus();
    QR_RETURN_IF_ERROR(seen_->Finish());
    Batch batch;
    do {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      batch.Reset(kSeenColumns);
      QR_RETURN_IF_ERROR(seen_->NextLater(&batch));
      for (size_t row = 0; row < batch.rows; ++row) {
        const Value& value = env_->ValueOf(batch.columns[1][row]);
        QR_RETURN_IF_ERROR(env_->status());
        QR_RETURN_IF_ERROR(Take(batch.columns[0][row].value(), value));
      }
    } while (batch.rows > 0);
    return OkStatus();
  }

  Value Finish(size_t group) final {
    if (group >= groups_.size()) return ResultOf(State());
    return groups_[group].failed ? Value::Error() : ResultOf(groups_[group].state);
  }

  Status Clear() override {
    if (seen_) seen_.emplace(context_, kSeenColumns);
    std::vector<Group>().swap(groups_);
    return charge_.Set(0);
  }

 protected:
  virtual Status Take(size_t group, const Value& number) = 0;
  virtual Value ResultOf(const State& state) const = 0;

  ExecContext* context() const { return context_; }
  EvaluationEnvironment* env() const { return env_; }
  State& StateOf(size_t group) { return groups_[group].state; }

 private:
  // A row of seen_ is the number of a group and the id of a value.
  static constexpr size_t kSeenColumns = 2;

  struct Group {
    State state;
    bool failed = false;
  };

  Status Grow(size_t group_count) {
    if (group_count > groups_.capacity()) {
      const size_t capacity = std::max(group_count, groups_.capacity() * 3 / 2);
      QR_RETURN_IF_ERROR(charge_.Set(capacity * sizeof(Group)));
      groups_.reserve(capacity);
    }
    if (group_count > groups_.size()) groups_.resize(group_count);
    return OkStatus();
  }

  ExecContext* const context_;
  EvaluationEnvironment* const env_;
  const std::unique_ptr<BoundExpression> argument_;
  std::optional<DistinctRows> seen_;  // It is present for DISTINCT.
  MemoryCharge charge_;
  std::vector<Group> groups_;
};

// A sum whose rounding error does not grow with the number of terms (Neumaier's summation).
class CompensatedSum {
 public:
  void Include(double term) {
    const double next = sum_ + term;
    lost_ += std::fabs(sum_) >= std::fabs(term) ? (sum_ - next) + term : (term - next) + sum_;
    sum_ = next;
  }
  double total() const { return sum_ + lost_; }

 private:
  double sum_ = 0;
  double lost_ = 0;
};

// The sums are of the distances from the group's first value. That avoids the cancellation of the
// textbook formula when the values lie close together, and keeps the sums of small integers exact.
struct Moments {
  uint64_t count = 0;
  double origin = 0;
  CompensatedSum distances;
  CompensatedSum squares;
};

struct SpreadKind {
  std::string_view function;
  bool of_sample;    // The divisor is n - 1 instead of n.
  bool square_root;  // The result is the standard deviation instead of the variance.
};

constexpr std::string_view kMedianName = "MEDIAN";
constexpr SpreadKind kSpreadKinds[] = {
    {"STDEV_SAMP", true, true},
    {"STDEV_POP", false, true},
    {"VAR_SAMP", true, false},
    {"VAR_POP", false, false},
};

const SpreadKind* FindSpreadKind(std::string_view function) {
  for (const SpreadKind& kind : kSpreadKinds) {
    if (kind.function == function) return &kind;
  }
  return nullptr;
}

class SpreadAggregate final : public NumberAggregate<Moments> {
 public:
  SpreadAggregate(ExecContext* context, EvaluationEnvironment* env, bool distinct,
                  std::unique_ptr<BoundExpression> argument, const SpreadKind& kind)
      : NumberAggregate(context, env, distinct, std::move(argument)), kind_(kind) {}

 private:
  Status Take(size_t group, const Value& number) override {
    Moments& moments = StateOf(group);
    const double value = number.AsDouble();
    if (moments.count++ == 0) moments.origin = value;
    const double distance = value - moments.origin;
    moments.distances.Include(distance);
    moments.squares.Include(distance * distance);
    return OkStatus();
  }

  Value ResultOf(const Moments& moments) const override {
    const auto count = static_cast<double>(moments.count);
    const double divisor = kind_.of_sample ? count - 1 : count;
    if (divisor <= 0) return Value::Error();
    const double sum = moments.distances.total();
    double variance = (count * moments.squares.total() - sum * sum) / (count * divisor);
    if (variance < 0) variance = 0;  // Only rounding can make it negative.
    return Value::Double(kind_.square_root ? std::sqrt(variance) : variance);
  }

  const SpreadKind kind_;
};

// A number of a group as a row of unsigned words whose lexicographic order is that of the groups
// and then of the numbers. RowSorter sorts such rows without comparing values:
//
//   group | nearest double | integer part (2 words) | fraction * 10^37 (2 words) | ValueKind
//
// The integer part and the fraction order the exact numbers that share a double, and restore them.
// Both are zero for a float or a double. A wide number has no such row.
class SortableNumber {
 public:
  static constexpr size_t kColumns = 7;

  static void Append(size_t group, const Value& number, Batch* out) {
    Int128 whole = 0, fraction = 0;
    if (number.is_exact()) {
      const Decimal& exact = number.decimal();
      const Int128 unit = kPowersOfTen[static_cast<size_t>(exact.scale())];
      whole = exact.unscaled() / unit;
      fraction = exact.unscaled() % unit *
                 kPowersOfTen[static_cast<size_t>(kDecimalScaleMax - exact.scale())];
    }
    const auto bits = std::bit_cast<uint64_t>(number.AsDouble());
    const std::array<uint64_t, kColumns> words = {
        group,
        (bits & kSignBit) != 0 ? ~bits : bits | kSignBit,
        HighWord(whole),
        static_cast<uint64_t>(whole),
        HighWord(fraction),
        static_cast<uint64_t>(fraction),
        static_cast<uint64_t>(number.kind),
    };
    for (size_t i = 0; i < kColumns; ++i) out->columns[i].push_back(TermId(words[i]));
    ++out->rows;
  }

  static Value Read(const Batch& batch, size_t row) {
    const auto word = [&](size_t column) { return batch.columns[column][row].value(); };
    const auto kind = static_cast<ValueKind>(word(6));
    if (kind == ValueKind::kFloat || kind == ValueKind::kDouble) {
      const auto value =
          std::bit_cast<double>((word(1) & kSignBit) != 0 ? word(1) ^ kSignBit : ~word(1));
      return kind == ValueKind::kFloat ? Value::Float(value) : Value::Double(value);
    }
    const Decimal whole = Decimal::Normalized(FromWords(word(2), word(3)), 0);
    if (kind == ValueKind::kInteger) return Value::Integer(whole);
    const Decimal fraction = Decimal::Normalized(FromWords(word(4), word(5)), kDecimalScaleMax);
    return Arithmetic(ExpressionKind::kAdd, Value::Integer(whole), Value::DecimalNumber(fraction));
  }

 private:
  static constexpr uint64_t kSignBit = uint64_t{1} << 63;
  static constexpr auto kPowersOfTen = [] {
    std::array<Int128, kDecimalScaleMax + 1> powers = {1};
    for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
    return powers;
  }();

  static uint64_t HighWord(Int128 value) { return static_cast<uint64_t>(value >> 64) ^ kSignBit; }
  static Int128 FromWords(uint64_t high, uint64_t low) {
    return static_cast<Int128>((UInt128{high ^ kSignBit} << 64) | low);
  }
};

// Returns the mean of two numbers, with the type that AVG gives it.
Value MeanOfTwo(const Value& a, const Value& b) {
  const auto half = [](const Value& number) {
    return Arithmetic(ExpressionKind::kMultiply, number,
                      Value::DecimalNumber(Decimal::Normalized(5, 1)));
  };
  const Value sum = Arithmetic(ExpressionKind::kAdd, a, b);
  if (sum.is_error() || !std::isinf(sum.AsDouble())) return half(sum);
  return Arithmetic(ExpressionKind::kAdd, half(a), half(b));  // The sum may have overflowed.
}

struct MedianState {
  uint64_t count = 0;  // The sorters have this many numbers of the group.
  bool has_nan = false;
  Value median = Value::Integer(0);  // An empty group has the median 0, as it has the average 0.
};

// Sorts rows that begin with the number of their group, and then hands them out one by one.
class SortedGroupRows {
 public:
  SortedGroupRows(ExecContext* context, size_t columns, RowOrder order)
      : context_(context), columns_(columns), sorter_(context, columns, std::move(order)) {
    batch_.Reset(columns_);
  }

  // The caller appends rows to batch(), and calls Flush before it has more than kBatchRows.
  Batch& batch() { return batch_; }
  RowSorter& sorter() { return sorter_; }
  Status Flush() {
    if (batch_.rows > 0) QR_RETURN_IF_ERROR(sorter_.Append(batch_));
    batch_.Reset(columns_);
    return OkStatus();
  }

  // Ends the input, and goes to the first row.
  Status Finish() {
    QR_RETURN_IF_ERROR(Flush());
    QR_RETURN_IF_ERROR(sorter_.Finish());
    return Advance();
  }
  Status Advance() {
    if (++row_ < batch_.rows) return OkStatus();
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    row_ = 0;
    batch_.Reset(columns_);
    return sorter_.Next(&batch_);
  }
  size_t row() const { return row_; }
  // Returns the group of the current row, or kNoGroup at the end.
  uint64_t group() const { return batch_.rows == 0 ? kNoGroup : batch_.columns[0][row_].value(); }

  static constexpr uint64_t kNoGroup = UINT64_MAX;

 private:
  ExecContext* const context_;
  const size_t columns_;
  RowSorter sorter_;
  Batch batch_;
  size_t row_ = 0;
};

class MedianAggregate final : public NumberAggregate<MedianState> {
 public:
  MedianAggregate(ExecContext* context, EvaluationEnvironment* env, bool distinct,
                  std::unique_ptr<BoundExpression> argument)
      : NumberAggregate(context, env, distinct, std::move(argument)) {
    ResetSorters();
  }

  // Merges the sorted narrow and wide numbers, and picks the middle ones of each group.
  Status EndInput() override {
    QR_RETURN_IF_ERROR(NumberAggregate::EndInput());
    QR_RETURN_IF_ERROR(narrow_->Finish());
    QR_RETURN_IF_ERROR(wide_->Finish());
    uint64_t position = 0;  // This counts the rows within a group.
    while (std::min(narrow_->group(), wide_->group()) != SortedGroupRows::kNoGroup) {
      const bool wide = narrow_->group() == wide_->group()
                            ? OrderCompare(CurrentWide(), CurrentNarrow()) < 0
                            : wide_->group() < narrow_->group();
      SortedGroupRows& rows = wide ? *wide_ : *narrow_;
      MedianState& state = StateOf(rows.group());
      const bool first = position == (state.count - 1) / 2;
      if (!state.has_nan && (first || position == state.count / 2)) {
        const Value number = wide ? CurrentWide() : CurrentNarrow();
        state.median = first ? number : MeanOfTwo(state.median, number);
        QR_RETURN_IF_ERROR(digits_charge_.Add(state.median.text.size()));
      }
      if (!env()->status().ok()) return env()->status();
      if (++position == state.count) position = 0;
      QR_RETURN_IF_ERROR(rows.Advance());
    }
    ResetSorters();  // This returns their memory and their files.
    return OkStatus();
  }

  Status Clear() override {
    ResetSorters();
    QR_RETURN_IF_ERROR(digits_charge_.Set(0));
    return NumberAggregate::Clear();
  }

 private:
  Status Take(size_t group, const Value& number) override {
    MedianState& state = StateOf(group);
    if (!number.is_exact() && std::isnan(number.floating())) {
      state.has_nan = true;
      state.median = Value::Double(number.floating());
      return OkStatus();
    }
    ++state.count;
    if (number.is_wide()) return TakeWide(group, number);
    SortableNumber::Append(group, number, &narrow_->batch());
    return narrow_->batch().rows < kBatchRows ? OkStatus() : narrow_->Flush();
  }

  // The row has the id of the canonical term, because a sorter does not return its values.
  Status TakeWide(size_t group, const Value& number) {
    Value canonical = Value::ExactNumber(number.kind, CanonicalExact(number));
    wide_->batch() = {.columns = {{TermId(group)}, {env()->IdOf(canonical)}}, .rows = 1};
    QR_RETURN_IF_ERROR(env()->status());
    QR_RETURN_IF_ERROR(wide_->sorter().MakeRoom(1));
    wide_->sorter().AddValue(std::move(canonical));
    return wide_->Flush();
  }

  Value CurrentNarrow() { return SortableNumber::Read(narrow_->batch(), narrow_->row()); }
  const Value& CurrentWide() { return env()->ValueOf(wide_->batch().columns[1][wide_->row()]); }

  Value ResultOf(const MedianState& state) const override { return state.median; }

  void ResetSorters() {
    RowOrder order;
    order.columns.resize(SortableNumber::kColumns);
    std::iota(order.columns.begin(), order.columns.end(), size_t{0});
    narrow_.emplace(context(), SortableNumber::kColumns, std::move(order));
    wide_.emplace(context(), 2, RowOrder{.columns = {0}, .descending = {false}});
  }

  std::optional<SortedGroupRows> narrow_, wide_;
  MemoryCharge digits_charge_{context()};  // This counts the texts of wide medians.
};

}  // namespace

bool IsStatistic(std::string_view function) {
  return function == kMedianName || FindSpreadKind(function) != nullptr;
}

StatusOr<std::unique_ptr<Aggregate>> NewStatistic(const Expression& aggregate, ExecContext* context,
                                                  const ExpressionScope& scope) {
  if (!IsStatistic(aggregate.function)) return Unimplemented("the aggregate ", aggregate.function);
  if (aggregate.args.size() != 1) return InvalidArgument(aggregate.function, " needs one argument");
  QR_ASSIGN_OR_RETURN(auto argument, BoundExpression::Bind(*aggregate.args[0], scope));
  if (const SpreadKind* const kind = FindSpreadKind(aggregate.function)) {
    return std::unique_ptr<Aggregate>(std::make_unique<SpreadAggregate>(
        context, scope.env, aggregate.distinct, std::move(argument), *kind));
  }
  return std::unique_ptr<Aggregate>(std::make_unique<MedianAggregate>(
      context, scope.env, aggregate.distinct, std::move(argument)));
}

}  // namespace quadraft::sparql
