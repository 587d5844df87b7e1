#include "store/index/column_scan.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "store/index/object_filter.h"
#include "store/read/visible_scan.h"
#include "store/runs/column_cursor.h"

namespace quadraft::store {
namespace {

// A caller that seeks may soon seek again, so batches begin short after a seek and then grow.
constexpr size_t kRowsAfterSeek = 32, kBatchGrowth = 4;
// The matches of a range may lie far apart and a caller may need few, so the first batch is short.
constexpr size_t kFirstRowsInRange = 64;
// SampleFences picks its result from so many times more fences.
constexpr size_t kFencesPerSample = 4;

KeyPrefix IdsOfPrefix(const ScanSpec& spec) {
  KeyPrefix prefix;
  for (const TermId id : spec.prefix) prefix.push_back(id.value());
  return prefix;
}

// Returns the lowest key that begins with the prefix and then has `next`.
KeyIds KeyAfterPrefix(const KeyPrefix& prefix, uint64_t next) {
  KeyIds key{};
  *std::copy(prefix.begin(), prefix.end(), key.begin()) = next;
  return key;
}

class ColumnScan : public QuadScan {
 public:
  ColumnScan(ColumnScanSource source, const ScanSpec& spec, const ColumnNeed& need)
      : source_(std::move(source)),
        range_{spec.permutation, IdsOfPrefix(spec), {}, source_.at.value()},
        width_(4 - spec.prefix.size()),
        wanted_columns_(need.columns),
        next_rows_(std::clamp<size_t>(spec.first_rows, 1, kBatchRows)) {
    QR_CHECK(spec.prefix.size() < 4);
    // No stored id has all bits set.
    range_.end =
        KeyAfterPrefix(range_.prefix, need.end == TermId() ? UINT64_MAX : need.end.value());
    size_t needed = width_;
    while (needed > 1 && !IsWanted(needed - 1)) --needed;
    range_.depth = spec.prefix.size() + needed;
    const std::optional<TermId> graph = GraphOf(spec);
    cursors_.reserve(source_.runs->stored.size() + 1);
    if (!source_.runs->recent.empty()) cursors_.emplace_back(range_, source_.runs->recent);
    for (const auto& run : source_.runs->stored) {
      if (graph && run->graph != 0 && run->graph != graph->value()) continue;
      cursors_.emplace_back(range_, *run, *source_.snapshot, source_.blocks.get());
    }
    if (need.objects == nullptr || source_.dictionary == nullptr) return;
    next_rows_ = std::min(next_rows_, kFirstRowsInRange);
    for (ColumnCursor& cursor : cursors_) {
      filters_.push_back(NewObjectFilter(&source_, &range_, *need.objects));
      cursor.set_filter(filters_.back().get());
    }
  }

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    if (!started_) QR_RETURN_IF_ERROR(SeekCursors(0));
    const size_t rows_max = next_rows_;
    next_rows_ = std::min(rows_max * kBatchGrowth, kBatchRows);
    Resize(rows_max, batch);
    size_t rows = 0;
    while (rows < rows_max) {
      if (next_merged_ < merged_.size()) {
        rows += TakeMerged(rows, rows_max - rows, batch);
        continue;
      }
      std::erase_if(cursors_, [](const ColumnCursor& cursor) { return cursor.done(); });
      if (cursors_.empty()) break;
      QR_ASSIGN_OR_RETURN(const size_t copied, CopyOrMerge(rows, rows_max - rows, batch));
      rows += copied;
    }
    if (rows < rows_max) Resize(rows, batch);
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    QR_CHECK(key.size() == 1);
    next_rows_ = kRowsAfterSeek;
    while (next_merged_ < merged_.size() && ids_[0][merged_[next_merged_]] < key[0]) ++next_merged_;
    return SeekCursors(key[0].value());
  }

 private:
  bool IsWanted(size_t column) const { return (wanted_columns_ >> column & 1) != 0; }

  void Resize(size_t rows, ColumnBatch* batch) const {
    batch->columns.resize(width_);
    for (size_t c = 0; c < width_; ++c) batch->columns[c].resize(IsWanted(c) ? rows : 0);
  }

  Status SeekCursors(uint64_t first_id) {
    started_ = true;
    const KeyIds key = KeyAfterPrefix(range_.prefix, first_id);
    for (ColumnCursor& cursor : cursors_) QR_RETURN_IF_ERROR(cursor.SeekTo(key));
    return OkStatus();
  }

  // Copies up to `count` rows into the batch if one cursor has them all, and returns their number.
  // Otherwise it fills merged_ and returns 0.
  StatusOr<size_t> CopyOrMerge(size_t position, size_t count, ColumnBatch* batch) {
    ColumnCursor& first = *std::min_element(
        cursors_.begin(), cursors_.end(),
        [](const ColumnCursor& a, const ColumnCursor& b) { return IdsBelow(a.key(), b.key()); });
    const size_t rows = std::min(count, first.end() - first.row());
    const KeyIds last = first.block().HighestKeyAt(first.row() + rows - 1);
    const bool alone = std::all_of(
        cursors_.begin(), cursors_.end(),
        [&](const ColumnCursor& other) { return &other == &first || IdsBelow(last, other.key()); });
    if (!alone) {
      QR_RETURN_IF_ERROR(Merge(last));
      return size_t{0};
    }
    for (size_t c = 0; c < width_; ++c) {
      if (!IsWanted(c)) continue;
      first.block().Copy(4 - width_ + c, first.row(), rows, batch->columns[c].data() + position);
    }
    QR_RETURN_IF_ERROR(first.Skip(rows));
    return rows;
  }

  // Merges the rows up to `last`, or as far as all cursors have their rows at hand. If
  // shallow blocks cannot decide, it only deepens them, and the caller tries again.
  Status Merge(KeyIds last) {
    for (const ColumnCursor& cursor : cursors_) {
      const KeyIds own = cursor.block().HighestKeyAt(cursor.end() - 1);
      if (IdsBelow(own, last)) last = own;
    }
    ++last.back();
    shares_.clear();
    size_t all = 0, depth = kKeyColumns;
    for (size_t i = 0; i < cursors_.size(); ++i) {
      const ColumnCursor& cursor = cursors_[i];
      const size_t rows =
          cursor.block().LowerBound(cursor.row(), cursor.end(), last) - cursor.row();
      if (rows == 0) continue;
      shares_.emplace_back(rows, i);
      depth = std::min(depth, cursor.block().depth());
      all += rows;
    }
    // The longest share is merged last, so that its rows are touched once.
    std::sort(shares_.begin(), shares_.end());
    merged_width_ = depth - range_.prefix.size();
    for (size_t c = 0; c < merged_width_; ++c) ids_[c].resize(std::max(all, ids_[c].size()));
    merged_.clear();
    next_merged_ = 0;
    size_t first = 0;
    for (const auto& [rows, index] : shares_) {
      const ColumnCursor& cursor = cursors_[index];
      for (size_t c = 0; c < merged_width_; ++c)
        cursor.block().Copy(4 - width_ + c, cursor.row(), rows, ids_[c].data() + first);
      Toggle(static_cast<uint32_t>(first), static_cast<uint32_t>(first + rows));
      first += rows;
    }
    const bool undecided = depth < kKeyColumns && merged_.size() < all;
    if (undecided) merged_.clear();
    for (const auto& [rows, index] : shares_)
      QR_RETURN_IF_ERROR(undecided ? cursors_[index].Deepen() : cursors_[index].Skip(rows));
    return OkStatus();
  }

  // Compares two rows of ids_ whose first columns are equal.
  std::strong_ordering CompareRest(uint32_t a, uint32_t b) const {
    for (size_t c = 1; c < merged_width_; ++c) {
      if (ids_[c][a] != ids_[c][b]) return ids_[c][a] <=> ids_[c][b];
    }
    return std::strong_ordering::equal;
  }

  // Adds the rows [row, end) of ids_ to merged_, or removes them if it has them already.
  void Toggle(uint32_t row, uint32_t end) {
    spare_.resize(merged_.size() + (end - row));
    const TermId* const keys = ids_[0].data();
    uint32_t* out = spare_.data();
    for (const uint32_t known : merged_) {
      const TermId key = keys[known];
      while (row < end && keys[row] < key) *out++ = row++;
      while (row < end && keys[row] == key && CompareRest(row, known) < 0) *out++ = row++;
      const bool cancels = row < end && keys[row] == key && CompareRest(row, known) == 0;
      *out = known;
      out += cancels ? 0 : 1;
      row += cancels ? 1 : 0;
    }
    while (row < end) *out++ = row++;
    spare_.resize(static_cast<size_t>(out - spare_.data()));
    merged_.swap(spare_);
  }

  size_t TakeMerged(size_t position, size_t count, ColumnBatch* batch) {
    const size_t rows = std::min(count, merged_.size() - next_merged_);
    const uint32_t* const order = merged_.data() + next_merged_;
    for (size_t c = 0; c < width_; ++c) {
      if (!IsWanted(c)) continue;
      const TermId* const from = ids_[c].data();
      TermId* const to = batch->columns[c].data() + position;
      for (size_t i = 0; i < rows; ++i) to[i] = from[order[i]];
    }
    next_merged_ += rows;
    return rows;
  }

  const ColumnScanSource source_;
  ColumnRange range_;
  const size_t width_;  // So many columns follow the prefix.
  const uint8_t wanted_columns_;
  size_t next_rows_;
  bool started_ = false;
  std::vector<std::unique_ptr<BlockFilter>> filters_;
  std::vector<ColumnCursor> cursors_;

  // These hold the rows of the last merge: how many each cursor gave, their columns after the
  // prefix, and the indexes of those that remain, in order.
  std::vector<std::pair<size_t, size_t>> shares_;
  std::array<std::vector<TermId>, 4> ids_;
  std::vector<uint32_t> merged_, spare_;
  size_t next_merged_ = 0;
  size_t merged_width_ = 0;  // So many columns of ids_ are filled.
};

}  // namespace

std::unique_ptr<QuadScan> NewColumnScan(ColumnScanSource source, const ScanSpec& spec,
                                        const ColumnNeed& need) {
  return std::make_unique<ColumnScan>(std::move(source), spec, need);
}

std::vector<TermId> SampleFences(const RunSet& runs, const ScanSpec& spec, size_t count) {
  const KeyPrefix prefix = IdsOfPrefix(spec);
  if (prefix.size() == 4 || count == 0) return {};
  std::vector<std::span<const KeyIds>> ranges;
  size_t all = 0;
  for (const auto& run : runs.stored) {
    const std::vector<KeyIds>& fences = run->whole().fences[static_cast<size_t>(spec.permutation)];
    const auto first = std::lower_bound(fences.begin(), fences.end(), KeyAfterPrefix(prefix, 0));
    const auto end = std::lower_bound(first, fences.end(), KeyAfterPrefix(prefix, UINT64_MAX));
    all += ranges.emplace_back(first, end).size();
  }
  const size_t step = std::max<size_t>(1, all / (kFencesPerSample * count));
  std::vector<TermId> keys;
  size_t at = step / 2;
  for (const std::span<const KeyIds> range : ranges) {
    for (; at < range.size(); at += step) keys.emplace_back(range[at][prefix.size()]);
    at -= range.size();
  }
  ThinOutKeys(count, &keys);
  return keys;
}

}  // namespace quadraft::store
