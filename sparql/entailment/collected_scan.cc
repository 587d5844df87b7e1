#include "sparql/entailment/collected_scan.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "store/read/merged_scan.h"

namespace quadraft::sparql {
namespace {

// The ids of a quad, or the columns of a row after the scan's prefix.
using IdQuadruple = std::array<TermId, 4>;

class CollectedScan : public store::QuadScan {
 public:
  CollectedScan(const store::ScanSpec& spec, ExecContext* context, CollectQuads collect,
                std::unique_ptr<store::QuadScan> stored)
      : columns_(store::PermutationColumns(spec.permutation)),
        prefix_(spec.prefix.size()),
        charge_(context),
        collect_(std::move(collect)),
        stored_(std::move(stored)) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    if (stored_ != nullptr) {
      QR_ASSIGN_OR_RETURN(const size_t rows, stored_->Next(batch));
      for (size_t row = 0; row < rows; ++row) {
        IdQuadruple& returned = returned_.emplace_back();
        for (size_t i = 0; i < 4 - prefix_; ++i) returned[i] = batch->columns[i][row];
      }
      QR_RETURN_IF_ERROR(Charge());
      if (rows > 0) return rows;
    }
    QR_RETURN_IF_ERROR(CollectOnce());
    const size_t rows = std::min(rows_.size() - next_, store::kBatchRows);
    batch->columns.resize(4 - prefix_);
    for (size_t i = 0; i < batch->columns.size(); ++i) {
      batch->columns[i].resize(rows);
      for (size_t row = 0; row < rows; ++row) batch->columns[i][row] = rows_[next_ + row][i];
    }
    next_ += rows;
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    // The caller chose the key from the stored rows, and may still want derived ones before it.
    if (!returned_.empty()) return OkStatus();
    QR_RETURN_IF_ERROR(CollectOnce());
    IdQuadruple least{};
    std::copy_n(key.begin(), std::min(key.size(), least.size()), least.begin());
    next_ = std::max(next_,
                     static_cast<size_t>(std::ranges::lower_bound(rows_, least) - rows_.begin()));
    return OkStatus();
  }

 private:
  Status Charge() {
    const size_t bytes = (rows_.capacity() + returned_.capacity()) * sizeof(IdQuadruple);
    return bytes == charge_.bytes() ? OkStatus() : charge_.Set(bytes);
  }

  Status CollectOnce() {
    if (collect_ == nullptr) return status_;
    stored_ = nullptr;
    status_ = std::exchange(collect_, nullptr)([this](const IdTriple& triple, TermId graph) {
      const IdQuadruple quad = {triple[0], triple[1], triple[2], graph};
      IdQuadruple row{};
      for (size_t i = prefix_; i < 4; ++i)
        row[i - prefix_] = quad[static_cast<size_t>(columns_[i])];
      if (!std::ranges::binary_search(returned_, row)) rows_.push_back(row);
      return Charge();
    });
    if (!std::ranges::is_sorted(rows_)) std::ranges::sort(rows_);
    if (!QR_MUTANT("inferred-twice")) rows_.erase(std::ranges::unique(rows_).begin(), rows_.end());
    return status_;
  }

  const std::array<store::Position, 4> columns_;
  const size_t prefix_;
  MemoryCharge charge_;
  CollectQuads collect_;
  std::unique_ptr<store::QuadScan> stored_;
  Status status_;
  // These have the columns after the prefix, and ascend.
  std::vector<IdQuadruple> returned_, rows_;
  size_t next_ = 0;
};

}  // namespace

std::unique_ptr<store::QuadScan> NewCollectedScan(const store::ScanSpec& spec, ExecContext* context,
                                                  CollectQuads collect,
                                                  std::unique_ptr<store::QuadScan> first) {
  return std::make_unique<CollectedScan>(spec, context, std::move(collect), std::move(first));
}

std::unique_ptr<store::QuadScan> NewMergedScan(const store::ScanSpec& spec, ExecContext* context,
                                               CollectQuads collect,
                                               std::unique_ptr<store::QuadScan> stored) {
  std::vector<std::unique_ptr<store::QuadScan>> scans;
  scans.push_back(NewCollectedScan(spec, context, std::move(collect), nullptr));
  scans.push_back(std::move(stored));
  return store::MergeScans(std::move(scans), 4 - spec.prefix.size());
}

}  // namespace quadraft::sparql
