#include "store/runs/column_cursor.h"

#include <algorithm>
#include <utility>

namespace quadraft::store {
namespace {

// After a seek, so many recent quads are converted at first.
constexpr size_t kFirstRecentRows = 16;
// A cursor asks for all columns at once while it had to deepen more than one in so many blocks.
constexpr size_t kBlocksPerDeepened = 4;
// So many blocks after a seek are always cached, because a short range may be read often.
constexpr size_t kShortRangeBlocks = 4;

// Returns the quads of `block` with the quad `first` toggled, which is not above any of them.
std::shared_ptr<const ColumnBlock> WithFirstToggled(const ColumnBlock& block, const KeyIds& first) {
  std::vector<Row> rows = {{first, 0}};
  for (size_t row = 0; row < block.rows(); ++row) rows.push_back({block.KeyAt(row), 0});
  return std::make_shared<const ColumnBlock>(rows, 0);
}

}  // namespace

ColumnCursor::ColumnCursor(const ColumnRange& range, const StoredRun& run,
                           const KvSnapshot& snapshot, BlockCache* cache)
    : range_(&range), run_(&run), snapshot_(&snapshot), cache_(cache) {}

ColumnCursor::ColumnCursor(const ColumnRange& range,
                           std::span<const std::shared_ptr<const RecentRun>> runs)
    : range_(&range) {
  for (const auto& run : runs) recent_.Add(RunCursor(*run, range.permutation, range.prefix));
}

const std::vector<KeyIds>& ColumnCursor::fences() const {
  return run_->whole().fences[static_cast<size_t>(range_->permutation)];
}

Status ColumnCursor::SeekTo(const KeyIds& key) {
  if (!done()) {
    row_ = block_->LowerBound(row_, end_, key);
    if (!done()) return Fill();
  }
  if (ended_) return OkStatus();
  wanted_ = key;
  if (run_ == nullptr) {
    recent_rows_ = kFirstRecentRows;
    QR_RETURN_IF_ERROR(recent_.SeekTo(key));
    return Fill();
  }
  // The rows of the key begin in the last block whose fence is below it, or in the one after.
  const auto unread = fences().begin() + static_cast<ptrdiff_t>(next_block_);
  const auto behind = std::partition_point(
      unread, fences().end(), [&key](const KeyIds& fence) { return IdsBelow(fence, key); });
  if (behind - unread > 1) {
    sought_block_ = next_block_ = static_cast<size_t>(behind - fences().begin()) - 1;
    carries_ = false;
  }
  return Fill();
}

Status ColumnCursor::Skip(size_t rows) {
  row_ += rows;
  return Fill();
}

Status ColumnCursor::Deepen() {
  if (block_->depth() == kKeyColumns) return OkStatus();
  ++deepened_;
  QR_RETURN_IF_ERROR(ReadBlock(next_block_ - 1, kKeyColumns));
  return Fill();
}

Status ColumnCursor::ReadBlock(size_t number, size_t depth) {
  const bool is_long = number >= sought_block_ + kShortRangeBlocks;
  const ColumnRead read{range_->at, depth, is_long ? &long_read_ : nullptr};
  QR_ASSIGN_OR_RETURN(
      block_, filter_ != nullptr
                  ? filter_->Read(*run_, number)
                  : cache_->ReadColumns(*run_, *snapshot_, range_->permutation, number, read));
  return OkStatus();
}

Status ColumnCursor::Fill() {
  while (done() && !ended_) {
    QR_ASSIGN_OR_RETURN(const bool loaded, run_ != nullptr ? LoadStored() : LoadRecent());
    ended_ = !loaded;
  }
  if (!done()) key_ = block_->KeyAt(row_);
  return OkStatus();
}

StatusOr<bool> ColumnCursor::LoadStored() {
  const size_t number = next_block_;
  if (number == fences().size() || !IdsBelow(fences()[number], range_->end)) return false;
  ++next_block_;
  const bool often_deepened = deepened_ * kBlocksPerDeepened > ++loaded_ + kBlocksPerDeepened;
  QR_RETURN_IF_ERROR(ReadBlock(number, carries_ || often_deepened ? kKeyColumns : range_->depth));
  if (carries_) block_ = WithFirstToggled(*block_, fences()[number]);
  size_t rows = block_->rows();
  carries_ = rows > 0 && next_block_ < fences().size() &&
             SameIds(block_->last_key(), fences()[next_block_]);
  if (carries_) --rows;
  // The fences show that most blocks lie inside the range, without a look at their columns.
  const bool ends_later =
      next_block_ < fences().size() && IdsBelow(fences()[next_block_], range_->end);
  row_ = IdsBelow(fences()[number], wanted_) ? block_->LowerBound(0, rows, wanted_) : 0;
  end_ = ends_later ? rows : block_->LowerBound(row_, rows, range_->end);
  return true;
}

StatusOr<bool> ColumnCursor::LoadRecent() {
  std::vector<Row> rows;
  while (rows.size() < recent_rows_) {
    QR_ASSIGN_OR_RETURN(const bool found, recent_.Next());
    if (!found || !IdsBelow(recent_.ids(), range_->end)) break;
    for (const uint64_t at : recent_.toggles()) rows.push_back({recent_.ids(), at});
  }
  if (rows.empty()) return false;
  recent_rows_ = std::min(4 * recent_rows_, kBlockRowsMax);
  block_ = std::make_shared<const ColumnBlock>(rows, range_->at);
  if (filter_ != nullptr) {
    QR_ASSIGN_OR_RETURN(block_, filter_->Filter(*block_));
  }
  row_ = 0;
  end_ = block_->rows();
  return true;
}

}  // namespace quadraft::store
