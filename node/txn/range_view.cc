#include "node/txn/range_view.h"

#include <algorithm>
#include <utility>

#include "store/index/union_view.h"
#include "store/read/forwarding_view.h"

namespace quadraft::node {
namespace {

using ViewPtr = std::shared_ptr<const store::ReadView>;

// Drops the rows of a scan that lie outside a range.
class ClippedScan : public store::QuadScan {
 public:
  ClippedScan(ViewPtr view, const store::ScanSpec& spec, BucketRange buckets,
              Partitioner partitioner)
      : view_(std::move(view)),
        scan_(view_->Scan(spec)),
        buckets_(buckets),
        partitioner_(std::move(partitioner)),
        prefix_(spec.prefix),
        subject_at_(IndexOf(store::Position::kSubject, spec)),
        predicate_at_(IndexOf(store::Position::kPredicate, spec)) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    const bool has_one_bucket = subject_at_ < prefix_.size() && !partitioner_.has_families();
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(batch));
      if (rows == 0) return rows;
      size_t kept = 0;
      for (size_t row = 0; row < rows; ++row) {
        QR_ASSIGN_OR_RETURN(const uint32_t bucket, BucketOfRow(*batch, row));
        if (!buckets_.Contains(bucket)) continue;
        for (std::vector<TermId>& column : batch->columns) column[kept] = column[row];
        ++kept;
      }
      for (std::vector<TermId>& column : batch->columns) column.resize(kept);
      if (kept > 0 || has_one_bucket) return kept;
    }
  }
  Status SeekTo(const std::vector<TermId>& key) override { return scan_->SeekTo(key); }

 private:
  static size_t IndexOf(store::Position position, const store::ScanSpec& spec) {
    const auto columns = store::PermutationColumns(spec.permutation);
    return static_cast<size_t>(std::ranges::find(columns, position) - columns.begin());
  }

  StatusOr<uint32_t> BucketOfRow(const store::ColumnBatch& batch, size_t row) {
    const auto id_at = [&](size_t index) {
      return index < prefix_.size() ? prefix_[index] : batch.columns[index - prefix_.size()][row];
    };
    return memo_.Of(id_at(subject_at_), id_at(predicate_at_),
                    [this](TermId subject, TermId predicate) {
                      return store::BucketInView(*view_, partitioner_, subject, predicate);
                    });
  }

  const ViewPtr view_;
  const std::unique_ptr<store::QuadScan> scan_;
  const BucketRange buckets_;
  const Partitioner partitioner_;
  const std::vector<TermId> prefix_;
  // These count through the prefix and then through the columns.
  const size_t subject_at_, predicate_at_;
  store::BucketMemo memo_;
};

// The view has no column scans, because they may omit the columns that decide a row's bucket. The
// characteristic sets of the whole shard remain useful, since the planner reads only their ratios.
class ClippedView : public store::RowScanView {
 public:
  ClippedView(ViewPtr view, BucketRange buckets, Partitioner partitioner)
      : RowScanView(std::move(view)), buckets_(buckets), partitioner_(std::move(partitioner)) {}

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return std::make_unique<ClippedScan>(base(), spec, buckets_, partitioner_);
  }
  Status CompanionsOf(const store::CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    return base()->CompanionsOf(request, out);
  }

 private:
  const BucketRange buckets_;
  const Partitioner partitioner_;
};

}  // namespace

ViewPtr ViewOfRange(std::vector<RangePart> parts, BucketRange buckets,
                    const Partitioner& partitioner) {
  std::vector<store::UnionView::Part> pieces;
  pieces.reserve(parts.size());
  Timestamp newest;
  for (RangePart& part : parts) {
    newest = std::max(newest, part.view->timestamp());
    if (part.buckets.begin < buckets.begin || part.buckets.end > buckets.end)
      part.view = std::make_shared<ClippedView>(std::move(part.view), buckets, partitioner);
    pieces.push_back({std::move(part.view), pieces.empty() ? 0 : part.buckets.begin});
  }
  return std::make_shared<store::UnionView>(std::move(pieces), newest, partitioner);
}

}  // namespace quadraft::node
