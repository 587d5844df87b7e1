#include "store/read/renamed_scan.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace quadraft::store {
namespace {

class LastColumnRenamed : public QuadScan {
 public:
  LastColumnRenamed(std::unique_ptr<QuadScan> stored, size_t columns,
                    std::shared_ptr<DatasetNames> names)
      : stored_(std::move(stored)), columns_(columns), names_(std::move(names)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    for (SkipSought(); next_ == sorted_ && !ended_; SkipSought()) QR_RETURN_IF_ERROR(ReadMore());
    const size_t rows = std::min(sorted_ - next_, kBatchRows);
    batch->columns.resize(columns_);
    for (size_t column = 0; column < columns_; ++column) {
      batch->columns[column].resize(rows);
      for (size_t row = 0; row < rows; ++row)
        batch->columns[column][row] = rows_[next_ + row][column];
    }
    next_ += rows;
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    Row sought{};
    std::copy_n(key.begin(), std::min(key.size(), columns_), sought.begin());
    sought_ = std::max(sought_, sought);
    const size_t of_triple = std::min(key.size(), columns_ - 1);
    if (ended_ || of_triple == 0) return OkStatus();
    return stored_->SeekTo({key.begin(), key.begin() + static_cast<ptrdiff_t>(of_triple)});
  }

 private:
  using Row = std::array<TermId, 4>;

  void SkipSought() {
    while (next_ < sorted_ && rows_[next_] < sought_) ++next_;
  }

  bool HaveSameTriple(const Row& a, const Row& b) const {
    return std::equal(a.begin(), a.begin() + static_cast<ptrdiff_t>(columns_ - 1), b.begin());
  }

  // The rows of the last triple stay unsorted, because the next batch may have more of them.
  Status ReadMore() {
    rows_.erase(rows_.begin(), rows_.begin() + static_cast<ptrdiff_t>(next_));
    next_ = sorted_ = 0;
    const size_t held = rows_.size();
    QR_ASSIGN_OR_RETURN(const size_t read, stored_->Next(&batch_));
    ended_ = read == 0;
    for (size_t row = 0; row < read; ++row) {
      Row& renamed = rows_.emplace_back();
      for (size_t column = 0; column + 1 < columns_; ++column)
        renamed[column] = batch_.columns[column][row];
      if (const TermId graph = batch_.columns[columns_ - 1][row]; graph != last_stored_) {
        QR_ASSIGN_OR_RETURN(last_own_, names_->OwnId(graph));
        last_stored_ = graph;
      }
      renamed[columns_ - 1] = last_own_;
    }
    const auto sort_up_to = [this](size_t end) {
      std::sort(rows_.begin() + static_cast<ptrdiff_t>(sorted_),
                rows_.begin() + static_cast<ptrdiff_t>(end));
      sorted_ = end;
    };
    for (size_t row = std::max<size_t>(held, 1); row < rows_.size(); ++row) {
      if (!HaveSameTriple(rows_[row - 1], rows_[row])) sort_up_to(row);
    }
    if (ended_) sort_up_to(rows_.size());
    return OkStatus();
  }

  const std::unique_ptr<QuadScan> stored_;
  const size_t columns_;
  const std::shared_ptr<DatasetNames> names_;
  ColumnBatch batch_;
  // The rows from next_ to sorted_ are ready to be returned.
  std::vector<Row> rows_;
  size_t next_ = 0, sorted_ = 0;
  Row sought_{};
  TermId last_stored_, last_own_;
  bool ended_ = false;
};

class FirstColumnRenamed : public QuadScan {
 public:
  FirstColumnRenamed(std::unique_ptr<QuadScan> stored, const ReadView& store, ScanSpec spec,
                     std::shared_ptr<DatasetNames> names)
      : lister_(std::move(stored)),
        store_(store),
        spec_(std::move(spec)),
        names_(std::move(names)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    QR_RETURN_IF_ERROR(ListGraphs());
    for (; next_ < graphs_.size(); ++next_, scan_ = nullptr) {
      QR_ASSIGN_OR_RETURN(const size_t rows, ScanOfGraph().Next(batch));
      if (rows == 0) continue;
      batch->columns.emplace(batch->columns.begin(), rows, graphs_[next_].first);
      return rows;
    }
    batch->columns.assign(4, {});
    return size_t{0};
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    QR_RETURN_IF_ERROR(ListGraphs());
    if (key.empty()) return OkStatus();
    for (; next_ < graphs_.size() && graphs_[next_].first < key.front(); ++next_) scan_ = nullptr;
    if (next_ == graphs_.size() || graphs_[next_].first != key.front() || key.size() == 1)
      return OkStatus();
    return ScanOfGraph().SeekTo({key.begin() + 1, key.end()});
  }

 private:
  Status ListGraphs() {
    ColumnBatch batch;
    for (TermId last; lister_ != nullptr;) {
      QR_ASSIGN_OR_RETURN(const size_t rows, lister_->Next(&batch));
      if (rows == 0) {
        lister_ = nullptr;
        std::ranges::sort(graphs_);
        break;
      }
      for (const TermId stored : batch.columns[0]) {
        if (std::exchange(last, stored) == stored) continue;
        QR_ASSIGN_OR_RETURN(const TermId own, names_->OwnId(stored));
        graphs_.emplace_back(own, stored);
      }
      QR_RETURN_IF_ERROR(lister_->SeekTo({last.Next()}));
    }
    return OkStatus();
  }

  QuadScan& ScanOfGraph() {
    if (scan_ == nullptr) {
      scan_ = store_.Scan({.permutation = spec_.permutation,
                           .prefix = {graphs_[next_].second},
                           .first_rows = spec_.first_rows});
    }
    return *scan_;
  }

  // This is null once the graphs are listed.
  std::unique_ptr<QuadScan> lister_;
  const ReadView& store_;
  const ScanSpec spec_;
  const std::shared_ptr<DatasetNames> names_;
  // Each has the id of its own name and its stored id.
  std::vector<std::pair<TermId, TermId>> graphs_;
  size_t next_ = 0;
  std::unique_ptr<QuadScan> scan_;
};

}  // namespace

std::unique_ptr<QuadScan> RenameLastColumn(std::unique_ptr<QuadScan> stored, size_t columns,
                                           std::shared_ptr<DatasetNames> names) {
  return std::make_unique<LastColumnRenamed>(std::move(stored), columns, std::move(names));
}

std::unique_ptr<QuadScan> RenameFirstColumn(std::unique_ptr<QuadScan> stored, const ReadView& store,
                                            const ScanSpec& spec,
                                            std::shared_ptr<DatasetNames> names) {
  return std::make_unique<FirstColumnRenamed>(std::move(stored), store, spec, std::move(names));
}

}  // namespace quadraft::store
