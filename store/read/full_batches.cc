#include "store/read/full_batches.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quadraft::store {
namespace {

class FullBatchScan : public QuadScan {
 public:
  FullBatchScan(std::unique_ptr<QuadScan> scan, const ScanSpec& spec)
      : scan_(std::move(scan)),
        columns_(4 - spec.prefix.size()),
        next_rows_(std::clamp<size_t>(spec.first_rows, 1, kBatchRows)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    batch->columns.resize(columns_);
    for (auto& column : batch->columns) column.clear();
    const size_t wanted = std::exchange(next_rows_, kBatchRows);
    size_t rows = 0;
    while (rows < wanted && !ended_) {
      if (at_ == buffered_) {
        at_ = 0;
        QR_ASSIGN_OR_RETURN(buffered_, scan_->Next(&buffer_));
        ended_ = buffered_ == 0;
        continue;
      }
      const size_t taken = std::min(wanted - rows, buffered_ - at_);
      for (size_t i = 0; i < columns_; ++i) {
        const TermId* const first = buffer_.columns[i].data() + at_;
        batch->columns[i].insert(batch->columns[i].end(), first, first + taken);
      }
      at_ += taken;
      rows += taken;
    }
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    while (at_ < buffered_ && IsBefore(at_, key)) ++at_;
    return at_ < buffered_ || ended_ ? OkStatus() : scan_->SeekTo(key);
  }

 private:
  bool IsBefore(size_t row, const std::vector<TermId>& key) const {
    for (size_t i = 0; i < key.size(); ++i) {
      if (buffer_.columns[i][row] != key[i]) return buffer_.columns[i][row] < key[i];
    }
    return false;
  }

  const std::unique_ptr<QuadScan> scan_;
  const size_t columns_;
  size_t next_rows_;
  // The rows of buffer_ from at_ to buffered_ were read and not handed on yet.
  ColumnBatch buffer_;
  size_t at_ = 0, buffered_ = 0;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<QuadScan> InFullBatches(std::unique_ptr<QuadScan> scan, const ScanSpec& spec) {
  return std::make_unique<FullBatchScan>(std::move(scan), spec);
}

}  // namespace quadraft::store
