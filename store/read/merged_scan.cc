#include "store/read/merged_scan.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace quadraft::store {
namespace {

// One scan's rows, a batch at a time.
class Source {
 public:
  explicit Source(std::unique_ptr<QuadScan> scan) : scan_(std::move(scan)) {}

  // The next row, or the end; `rows` at once.
  Status Advance(size_t rows) {
    row_ += rows;
    return row_ < rows_ ? OkStatus() : Load();
  }
  Status Load() {
    row_ = 0;
    QR_ASSIGN_OR_RETURN(rows_, scan_->Next(&batch_));
    return OkStatus();
  }
  // The first row whose columns are `key` or behind it.
  Status SeekTo(const std::vector<TermId>& key) {
    while (row_ < rows_ && IsBefore(row_, key)) ++row_;
    if (row_ < rows_ || rows_ == 0) return OkStatus();
    QR_RETURN_IF_ERROR(scan_->SeekTo(key));
    return Load();
  }
  Status SkipTo(const std::vector<TermId>& key) {
    return scan_->SeekTo(key);
  }  // Before the first Load.

  bool at_end() const { return rows_ == 0; }
  size_t row() const { return row_; }
  size_t rows() const { return rows_; }
  const ColumnBatch& batch() const { return batch_; }

  // Whether that row of this scan comes before the other one's next row.
  bool IsBefore(size_t row, const Source& other) const {
    for (size_t i = 0; i < batch_.columns.size(); ++i) {
      const TermId own = batch_.columns[i][row], its = other.batch_.columns[i][other.row_];
      if (own != its) return own < its;
    }
    return false;
  }

 private:
  bool IsBefore(size_t row, const std::vector<TermId>& key) const {
    for (size_t i = 0; i < key.size(); ++i) {
      const TermId own = batch_.columns[i][row];
      if (own != key[i]) return own < key[i];
    }
    return false;
  }

  std::unique_ptr<QuadScan> scan_;
  ColumnBatch batch_;
  size_t row_ = 0, rows_ = 0;
};

// Keeps the scans in a heap by their next rows, so that a row costs a comparison or two however
// many scans there are.
class MergedScan : public QuadScan {
 public:
  MergedScan(std::vector<Source> sources, size_t columns)
      : sources_(std::move(sources)), columns_(columns) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    if (!std::exchange(started_, true)) {
      for (Source& source : sources_) QR_RETURN_IF_ERROR(source.Load());
      MakeHeap();
    }
    batch->columns.resize(columns_);
    for (auto& column : batch->columns) column.clear();
    size_t rows = 0;
    while (rows < kBatchRows && !heap_.empty()) {
      std::pop_heap(heap_.begin(), heap_.end(), &ComesLater);
      Source& first = *heap_.back();
      const size_t taken =
          TakeFrom(first, heap_.size() > 1 ? heap_.front() : nullptr, kBatchRows - rows, batch);
      rows += taken;
      QR_RETURN_IF_ERROR(first.Advance(taken));
      if (first.at_end()) {
        heap_.pop_back();
      } else {
        std::push_heap(heap_.begin(), heap_.end(), &ComesLater);
      }
    }
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    QR_CHECK(key.size() <= columns_);
    for (Source& source : sources_)
      QR_RETURN_IF_ERROR(started_ ? source.SeekTo(key) : source.SkipTo(key));
    if (started_) MakeHeap();
    return OkStatus();
  }

 private:
  static bool ComesLater(const Source* a, const Source* b) { return b->IsBefore(b->row(), *a); }

  // The rows of `first` up to the one where `next` has its turn go over together.
  static size_t TakeFrom(const Source& first, const Source* next, size_t rows_max,
                         ColumnBatch* batch) {
    const size_t begin = first.row(), last = std::min(first.rows(), begin + rows_max);
    size_t end = begin + 1;
    while (end < last && (next == nullptr || first.IsBefore(end, *next))) ++end;
    for (size_t i = 0; i < batch->columns.size(); ++i) {
      const std::vector<TermId>& from = first.batch().columns[i];
      batch->columns[i].insert(batch->columns[i].end(),
                               from.begin() + static_cast<ptrdiff_t>(begin),
                               from.begin() + static_cast<ptrdiff_t>(end));
    }
    return end - begin;
  }
  void MakeHeap() {
    heap_.clear();
    for (Source& source : sources_) {
      if (!source.at_end()) heap_.push_back(&source);
    }
    std::make_heap(heap_.begin(), heap_.end(), &ComesLater);
  }

  std::vector<Source> sources_;  // Never moved again: the heap points into it.
  const size_t columns_;
  std::vector<Source*> heap_;
  bool started_ = false;
};

}  // namespace

std::unique_ptr<QuadScan> MergeScans(std::vector<std::unique_ptr<QuadScan>> scans, size_t columns) {
  if (scans.size() == 1) return std::move(scans.front());
  std::vector<Source> sources;
  sources.reserve(scans.size());
  for (auto& scan : scans) sources.emplace_back(std::move(scan));
  return std::make_unique<MergedScan>(std::move(sources), columns);
}

}  // namespace quadraft::store
