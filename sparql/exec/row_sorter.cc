#include "sparql/exec/row_sorter.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/exec/prefix_sort.h"
#include "sparql/exec/shared_work.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kLongRowBytes = 4096;  // Of values: texts that take long to compare when they begin alike.
constexpr size_t kLongRowRun = 16;      // So many of them are sorted between two looks at the deadline.
// Fewer rows are compared in less time than the buffers for their prefixes take to allocate.
constexpr size_t kPrefixSortRowsMin = 8;

// Negative: row `i` of the one comes before row `j` of the other. Inline: sorts spend their time here.
[[gnu::always_inline]] inline int CompareRows(const RowOrder& order, const Columns& a, const Value* a_values, size_t i,
                const Columns& b, const Value* b_values, size_t j) {
  for (const size_t column : order.columns) {
    const TermId left = a[column][i], right = b[column][j];
    if (left != right) return left < right ? -1 : 1;
  }
  const size_t values = order.descending.size();
  for (size_t k = 0; k < values; ++k) {
    const auto compared = OrderCompare(a_values[i * values + k], b_values[j * values + k]);
    if (compared != 0) return (compared < 0) == order.descending[k] ? 1 : -1;
  }
  return 0;
}

}  // namespace

// The table holds row numbers instead of keys, so it stays small when a sorter is short of memory.
Status KeepDistinctRows(ExecContext* context, const Columns& columns, const std::vector<size_t>& keys,
                        size_t rows_max, std::vector<uint32_t>* rows) {
  std::vector<uint32_t> slots(std::bit_ceil(2 * std::min(rows_max, rows->size())), kNoRow);
  const size_t mask = slots.size() - 1;
  size_t kept = 0;
  for (const uint32_t row : *rows) {
    if (kept == rows_max) break;
    QR_RETURN_IF_ERROR(context->CountWork((1 + keys.size()) * sizeof(TermId)));
    size_t at = HashKeys(columns, keys, row) & mask;
    const auto differs = [&](size_t key) { return columns[key][row] != columns[key][slots[at]]; };
    while (slots[at] != kNoRow && std::ranges::any_of(keys, differs)) at = (at + 1) & mask;
    if (slots[at] == kNoRow) slots[at] = (*rows)[kept++] = row;
  }
  rows->resize(kept);
  return OkStatus();
}

// The rows of several sorted runs as one sorted run.
class RunMerger {
 public:
  RunMerger(const RowOrder& order, std::vector<RowStream> runs) : order_(order) {
    for (RowStream& run : runs) runs_.push_back(std::make_unique<Run>(std::move(run)));
  }

  Status Open() {
    for (size_t i = 0; i < runs_.size(); ++i) {
      QR_RETURN_IF_ERROR(ReadPage(i));
      if (runs_[i]->batch.rows > 0) Push(i);
    }
    return OkStatus();
  }

  // The first row that is left, good until Pop; false: there is none.
  bool Top(const Columns** columns, size_t* row, const Value** values) const {
    if (heap_.empty()) return false;
    const Run& run = *runs_[heap_.front()];
    *columns = &run.batch.columns;
    *row = run.row;
    *values = run.values.data() + run.row * order_.descending.size();
    return true;
  }

  Status Pop() {
    std::pop_heap(heap_.begin(), heap_.end(), After{this});
    const size_t number = heap_.back();
    heap_.pop_back();
    Run& run = *runs_[number];
    if (++run.row == run.batch.rows) QR_RETURN_IF_ERROR(ReadPage(number));
    if (run.batch.rows > 0) Push(number);
    return OkStatus();
  }

 private:
  struct Run {
    explicit Run(RowStream stream) : reader(std::move(stream)) {}
    RowReader reader;
    Batch batch;
    std::vector<Value> values;
    size_t row = 0;
  };
  // The heap's order: its first is the run whose row comes first; of equal rows the earlier run's.
  struct After {
    const RunMerger* merger;
    bool operator()(size_t a, size_t b) const {
      const Run &left = *merger->runs_[a], &right = *merger->runs_[b];
      const int compared =
          CompareRows(merger->order_, left.batch.columns, left.values.data(), left.row,
                      right.batch.columns, right.values.data(), right.row);
      return compared != 0 ? compared > 0 : a > b;
    }
  };

  Status ReadPage(size_t number) {
    Run& run = *runs_[number];
    run.row = 0;
    return run.reader.Next(&run.batch, &run.values).status();
  }
  void Push(size_t number) {
    heap_.push_back(number);
    std::push_heap(heap_.begin(), heap_.end(), After{this});
  }

  const RowOrder& order_;
  std::vector<std::unique_ptr<Run>> runs_;
  std::vector<size_t> heap_;  // Numbers of runs that have a row.
};

RowSorter::RowSorter(ExecContext* context, size_t column_count, RowOrder order,
                     std::optional<uint64_t> limit)
    : context_(context),
      order_(std::move(order)),
      limit_(limit),
      rows_(context, column_count),
      values_charge_(context) {}

RowSorter::~RowSorter() = default;

Status RowSorter::MakeRoom(size_t rows) {
  const size_t held = rows_.bytes() + values_charge_.bytes();
  return context_->ShouldSpill(held, rows_.BytesToAppend(rows)) ? Spill() : OkStatus();
}

Status RowSorter::Append(const Batch& batch) {
  if (order_.descending.empty()) QR_RETURN_IF_ERROR(MakeRoom(batch.rows));
  size_t bytes = 0;
  for (size_t i = rows_.rows() * order_.descending.size(); i < values_.size(); ++i) {
    bytes += sizeof(Value) + values_[i].text.size() + values_[i].extra.size();
  }
  QR_RETURN_IF_ERROR(values_charge_.Add(bytes));
  QR_RETURN_IF_ERROR(rows_.Append(batch));
  const bool cut = limit_ && rows_.rows() > kTopRowsSlack && rows_.rows() / 2 > *limit_;
  return cut ? Sort() : OkStatus();
}

bool RowSorter::MayCome(const Value& first) const {
  if (!last_) return true;
  const auto compared = OrderCompare(first, *last_);
  if (compared == 0) return order_.descending.size() > 1;  // Of equal rows the earlier ones.
  return (compared < 0) != order_.descending[0];
}

bool RowSorter::Before(uint32_t a, uint32_t b) const {
  return CompareRows(order_, rows_.columns(), values_.data(), a, rows_.columns(), values_.data(),
                     b) < 0;
}

Status RowSorter::SortNumbers(std::vector<uint32_t>* numbers) const {
  if (order_.columns.size() == 1 && order_.descending.empty()) {
    return OrderByIdsTogether(context_, rows_.column(order_.columns[0]), numbers);
  }
  if (!order_.columns.empty() || order_.descending.empty() || numbers->size() < kPrefixSortRowsMin) return SortByComparing(*numbers);
  const auto fallback = [this](std::span<uint32_t> tied) { return SortByComparing(tied); };
  return SortByPrefixes({values_, order_.descending}, context_, fallback, *numbers);
}

// Runs of a batch by the library, then merged bottom-up, so that no step is long: the deadline is
// felt in between.
Status RowSorter::SortByComparing(std::span<uint32_t> numbers) const {
  std::span<uint32_t> order = numbers;
  const size_t rows = order.size();
  const size_t row_bytes = 16 + values_charge_.bytes() / std::max<size_t>(1, rows_.rows());
  const size_t run = row_bytes > kLongRowBytes ? kLongRowRun : kBatchRows;
  std::vector<uint32_t> buffer(rows > run ? rows : 0);
  std::span<uint32_t> merged = buffer;
  const auto before = [this](uint32_t a, uint32_t b) { return Before(a, b); };
  for (size_t at = 0; at < rows; at += run) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    std::stable_sort(order.begin() + static_cast<ptrdiff_t>(at),
                     order.begin() + static_cast<ptrdiff_t>(std::min(rows, at + run)),
                     before);
  }
  size_t work = 0;  // Since the last look at the deadline.
  for (size_t width = run; width < rows; width *= 2) {
    for (size_t at = 0; at < rows; at += 2 * width) {
      const size_t middle = std::min(rows, at + width), end = std::min(rows, at + 2 * width);
      size_t left = at, right = middle;
      for (size_t to = at; to < end; ++to) {
        if ((work += row_bytes) >= kWorkPerLook) {
          QR_RETURN_IF_ERROR(context_->CheckInterrupted());
          work = 0;
        }
        const bool take_right =
            left == middle || (right < end && Before(order[right], order[left]));
        merged[to] = take_right ? order[right++] : order[left++];
      }
    }
    std::swap(order, merged);
  }
  if (order.data() != numbers.data()) std::ranges::copy(order, numbers.begin());
  return OkStatus();
}

Status RowSorter::Sort(bool is_last) {
  std::vector<uint32_t> order(rows_.rows());
  std::iota(order.begin(), order.end(), 0u);
  QR_RETURN_IF_ERROR(SortNumbers(&order));
  if (distinct_ && limit_ && order.size() >= *limit_) {
    QR_RETURN_IF_ERROR(KeepDistinctRows(context_, rows_.columns(), *distinct_, *limit_, &order));
  }
  const uint64_t off = QR_MUTANT("order-limit-off-by-one") && limit_ > 0u ? 1 : 0;
  if (limit_ && order.size() > *limit_) order.resize(static_cast<size_t>(*limit_ - off));
  if (is_last && order.size() == rows_.rows()) return rows_.Rearrange(order);
  const size_t per_row = order_.descending.size();
  std::vector<Value> values;
  values.reserve(order.size() * per_row);
  size_t bytes = 0;
  for (const uint32_t row : order) {
    for (size_t k = 0; k < per_row; ++k) {
      values.push_back(std::move(values_[row * per_row + k]));
      bytes += sizeof(Value) + values.back().text.size() + values.back().extra.size();
    }
  }
  values_ = std::move(values);
  if (limit_ && order.size() == *limit_ && !values_.empty() && order_.columns.empty()) last_ = values_[values_.size() - per_row];
  QR_RETURN_IF_ERROR(values_charge_.Set(bytes));
  return rows_.Rearrange(order);
}

Status RowSorter::Spill() {
  if (rows_.rows() == 0) return OkStatus();
  QR_RETURN_IF_ERROR(Sort());
  if (file_ == nullptr) {
    QR_ASSIGN_OR_RETURN(file_, RowFile::New(context_, shape()));
  }
  RowWriter writer(file_);
  for (size_t row = 0; row < rows_.rows(); ++row) {
    const Value* const values = values_.data() + row * order_.descending.size();
    QR_RETURN_IF_ERROR(writer.Add(rows_.columns(), row, values));
  }
  QR_ASSIGN_OR_RETURN(RowStream run, writer.Finish());
  runs_.push_back(std::move(run));
  rows_.Clear();
  std::vector<Value>().swap(values_);
  return values_charge_.Set(0);
}

Status RowSorter::MergeUntilFew() {
  while (runs_.size() > kMergeRunsMax) {
    std::vector<RowStream> merged;
    QR_ASSIGN_OR_RETURN(file_, RowFile::New(context_, shape()));
    for (size_t at = 0; at < runs_.size(); at += kMergeRunsMax) {
      const size_t end = std::min(runs_.size(), at + kMergeRunsMax);
      std::vector<RowStream> few;
      for (size_t i = at; i < end; ++i) few.push_back(std::move(runs_[i]));
      RunMerger merger(order_, std::move(few));
      QR_RETURN_IF_ERROR(merger.Open());
      RowWriter writer(file_);
      const Columns* columns = nullptr;
      const Value* values = nullptr;
      size_t row = 0;
      for (uint64_t i = 0; i < merged_rows_max(); ++i) {
        if (!merger.Top(&columns, &row, &values)) break;
        QR_RETURN_IF_ERROR(writer.Add(*columns, row, values));
        QR_RETURN_IF_ERROR(merger.Pop());
      }
      QR_ASSIGN_OR_RETURN(RowStream run, writer.Finish());
      merged.push_back(std::move(run));
    }
    runs_ = std::move(merged);
  }
  return OkStatus();
}

Status RowSorter::Finish() {
  // Sorting takes some more.
  if (runs_.empty() && !context_->ShouldSpill(rows_.bytes() + values_charge_.bytes(), 0)) return Sort(/*is_last=*/true);
  QR_RETURN_IF_ERROR(Spill());
  QR_RETURN_IF_ERROR(MergeUntilFew());
  file_.reset();  // The runs keep it.
  merger_ = std::make_unique<RunMerger>(order_, std::move(runs_));
  return merger_->Open();
}

Status RowSorter::Next(Batch* out) {
  if (merger_ != nullptr) {
    const Columns* columns = nullptr;
    const Value* values = nullptr;
    size_t row = 0;
    for (; out->rows < kBatchRows && next_ < merged_rows_max(); ++out->rows, ++next_) {
      if (!merger_->Top(&columns, &row, &values)) break;
      for (size_t c = 0; c < out->columns.size(); ++c) out->columns[c].push_back((*columns)[c][row]);
      QR_RETURN_IF_ERROR(merger_->Pop());
    }
    return OkStatus();
  }
  const auto begin = static_cast<ptrdiff_t>(next_);
  next_ = std::min<uint64_t>(rows_.rows(), next_ + kBatchRows);
  const auto end = static_cast<ptrdiff_t>(next_);
  for (size_t c = 0; c < out->columns.size(); ++c) {
    out->columns[c].assign(rows_.column(c).begin() + begin, rows_.column(c).begin() + end);
  }
  out->rows = static_cast<size_t>(end - begin);
  return OkStatus();
}

}  // namespace quadraft::sparql
