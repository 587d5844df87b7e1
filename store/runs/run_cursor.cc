#include "store/runs/run_cursor.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

constexpr size_t kDistinctBlocksMax = 4;  // Blocks read to estimate how many values a column has.
constexpr std::ptrdiff_t kFewRows = 4;

// Returns the first of [first, last) that is not below `target`. Both candidates for the next probe
// are prefetched, because the rows of a look-up are seldom in the processor's cache.
const Row* LowerBound(const Row* first, const Row* last, std::span<const uint64_t> target) {
  for (std::ptrdiff_t count = last - first; count > 0;) {
    const std::ptrdiff_t half = count / 2;
    __builtin_prefetch(first + half / 2);
    __builtin_prefetch(first + half + half / 2);
    if (CompareToPrefix(first[half].ids, target) < 0) {
      first += half + 1;
      count -= half + 1;
    } else {
      count = half;
    }
  }
  return first;
}

// The first of [first, last) that is not below `target`, when it is likely to be near.
const Row* Gallop(const Row* first, const Row* last, std::span<const uint64_t> target) {
  std::ptrdiff_t step = 1;
  while (step < last - first && CompareToPrefix(first[step].ids, target) < 0) {
    first += step;
    step *= 2;
  }
  return std::partition_point(first, std::min(first + step + 1, last), [&](const Row& row) {
    return CompareToPrefix(row.ids, target) < 0;
  });
}

// Where rows at or after `target` begin: in the last block whose first ids are below it, or at the
// start of the next.
size_t FirstBlock(const std::vector<KeyIds>& fences, std::span<const uint64_t> target) {
  const bool after_equal = QR_MUTANT("fence-skips-equal");
  const auto it = std::partition_point(fences.begin(), fences.end(), [&](const KeyIds& fence) {
    const int compared = CompareToPrefix(fence, target);
    return compared < 0 || (after_equal && compared == 0);
  });
  return it == fences.begin() ? 0 : static_cast<size_t>(it - fences.begin()) - 1;
}

}  // namespace

RunCursor::RunCursor(const RecentRun& run, Permutation permutation, KeyPrefix prefix)
    : prefix_(std::move(prefix)), recent_(&run.rows[static_cast<size_t>(permutation)]) {
  const auto not_above = [&](const Row& row) { return CompareToPrefix(row.ids, prefix_) <= 0; };
  const Row* const begin = recent_->data();
  const Row* const end = begin + recent_->size();
  first_ = LowerBound(begin, end, prefix_);
  // Most prefixes have few rows, and then no distant row is read to find their end.
  const Row* const near = first_ + std::min<std::ptrdiff_t>(kFewRows, end - first_);
  last_ = std::find_if_not(first_, near, not_above);
  if (last_ == near) last_ = std::partition_point(near, end, not_above);
}

RunCursor::RunCursor(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                     KeyPrefix prefix, BlockCache* cache)
    : prefix_(std::move(prefix)), stored_(&run), snapshot_(&snapshot), cache_(cache), permutation_(permutation) {}

StatusOr<std::shared_ptr<const LoadedBlock>> RunCursor::ReadBlock(size_t block) const {
  if (cache_ != nullptr) return cache_->Read(*stored_, *snapshot_, permutation_, block);
  return LoadBlock(*stored_, *snapshot_, permutation_, block);
}

Status RunCursor::LoadFrom(size_t block, std::span<const uint64_t> target) {
  at_ = end_ = nullptr;
  for (; block < block_end_; ++block) {
    QR_ASSIGN_OR_RETURN(const auto read, ReadBlock(block));
    const size_t first = read->block.LowerBound(target), last = read->block.UpperBound(prefix_);
    if (first >= last) continue;  // All before the target, or the end of the prefix.
    read->block.Decode(first, last, &rows_);
    at_ = rows_.data();
    end_ = at_ + rows_.size();
    break;
  }
  block_ = block;
  return OkStatus();
}

Status RunCursor::SeekTo(std::span<const uint64_t> target) {
  const bool first_time = !std::exchange(started_, true);
  if (stored_ == nullptr) {
    if (first_time) at_ = first_, end_ = last_;
    if (at_ != end_) at_ = Gallop(at_, end_, target);
    return OkStatus();
  }
  if (first_time) {
    // Behind the last block that begins at or before the last row of the prefix.
    const auto behind = std::partition_point(
        fences().begin(), fences().end(),
        [&](const KeyIds& fence) { return CompareToPrefix(fence, prefix_) <= 0; });
    block_end_ = static_cast<size_t>(behind - fences().begin());
    return LoadFrom(FirstBlock(fences(), target), target);
  }
  if (at_ == end_) return OkStatus();
  if (CompareToPrefix((end_ - 1)->ids, target) >= 0) {
    at_ = Gallop(at_, end_, target);
    return OkStatus();
  }
  return LoadFrom(std::max(FirstBlock(fences(), target), block_ + 1), target);
}

StatusOr<uint64_t> RunCursor::RowsBefore(bool above) const {
  const int limit = above ? 1 : 0;
  const auto it = std::partition_point(
      fences().begin(), fences().end(),
      [&](const KeyIds& fence) { return CompareToPrefix(fence, prefix_) < limit; });
  if (it == fences().begin()) return uint64_t{0};
  const auto block = static_cast<size_t>(it - fences().begin()) - 1;
  QR_ASSIGN_OR_RETURN(const auto read, ReadBlock(block));
  return block * stored_->block_rows + (above ? read->block.UpperBound(prefix_) : read->block.LowerBound(prefix_));
}

StatusOr<uint64_t> RunCursor::Rows() const {
  if (stored_ == nullptr) return static_cast<uint64_t>(last_ - first_);
  QR_ASSIGN_OR_RETURN(const uint64_t end, RowsBefore(true));
  QR_ASSIGN_OR_RETURN(const uint64_t begin, RowsBefore(false));
  return end - begin;
}

std::pair<size_t, size_t> RunCursor::BlocksBegunInside() const {
  const auto [first, last] = std::equal_range(
      fences().begin(), fences().end(), prefix_, [](const auto& a, const auto& b) {
        if constexpr (std::is_same_v<std::decay_t<decltype(a)>, KeyIds>) {
          return CompareToPrefix(a, b) < 0;
        } else {
          return CompareToPrefix(b, a) > 0;
        }
      });
  return {static_cast<size_t>(first - fences().begin()), static_cast<size_t>(last - fences().begin())};
}

uint64_t RunCursor::RowsAtLeast() const {
  if (stored_ == nullptr) return static_cast<uint64_t>(last_ - first_);
  const auto [first, last] = BlocksBegunInside();
  const uint64_t blocks = last - first;
  return blocks < 2 ? blocks : (blocks - 1) * stored_->block_rows + 1;
}

// The column is sorted: there are as many values as changes from one row to the next, and one. A block whose first row has the
// value of the next block's has none; of the others a few are looked at.
StatusOr<uint64_t> RunCursor::Distinct() const {
  const size_t column = prefix_.size();
  if (stored_ == nullptr) {
    uint64_t values = first_ != last_;
    for (const Row* row = first_; row != last_ && row + 1 != last_; ++row) values += row[0].ids[column] != row[1].ids[column];
    return values;
  }
  const auto [first, last] = BlocksBegunInside();
  if (first == last) return uint64_t{0};
  std::vector<uint32_t> changing;  // Those with a change in or behind them.
  for (size_t block = first; block + 1 < last; ++block) {
    if (fences()[block][column] != fences()[block + 1][column]) changing.push_back(static_cast<uint32_t>(block));
  }
  if (changing.empty()) return uint64_t{1};
  const size_t looks = std::min(changing.size(), kDistinctBlocksMax);
  uint64_t changes = 0;
  for (size_t i = 0; i < looks; ++i) {
    const size_t block = changing[(2 * i + 1) * changing.size() / (2 * looks)];
    QR_ASSIGN_OR_RETURN(const auto read, ReadBlock(block));
    changes += std::max<uint64_t>(1, read->block.Changes(column));
  }
  return 1 + changes * changing.size() / looks;
}

Status RunMerge::SeekTo(std::span<const uint64_t> target) {
  for (RunCursor& cursor : cursors_) QR_RETURN_IF_ERROR(cursor.SeekTo(target));
  std::erase_if(cursors_, [](const RunCursor& cursor) { return cursor.row() == nullptr; });
  Pick();
  return OkStatus();
}

void RunMerge::Pick() {
  current_ = nullptr;
  bound_ = nullptr;
  for (RunCursor& cursor : cursors_) {
    const Row* const row = cursor.row();
    if (row == nullptr) continue;
    if (current_ == nullptr || row->ids < current_->row()->ids) {
      if (current_ != nullptr) bound_ = current_->row();
      current_ = &cursor;
    } else if (bound_ == nullptr || row->ids < bound_->ids) {
      bound_ = row;
    }
  }
}

Status RunMerge::Gather(RunCursor& cursor) {
  while (cursor.row() != nullptr && cursor.row()->ids == ids_) {
    toggles_.push_back(cursor.row()->at);
    QR_RETURN_IF_ERROR(cursor.Next());
  }
  return OkStatus();
}

StatusOr<bool> RunMerge::Next() {
  if (current_ == nullptr) return false;
  ids_ = current_->row()->ids;
  toggles_.clear();
  QR_RETURN_IF_ERROR(Gather(*current_));
  if (bound_ != nullptr && bound_->ids == ids_) {
    SIM_SOMETIMES(true, "quad-in-several-runs");
    for (RunCursor& cursor : cursors_) QR_RETURN_IF_ERROR(Gather(cursor));
    std::sort(toggles_.begin(), toggles_.end());
    Pick();
  } else if (const Row* next = current_->row();
             next == nullptr || (bound_ != nullptr && !(next->ids < bound_->ids))) {
    Pick();
  }
  return true;
}

StatusOr<bool> IsThere(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad,
                       Timestamp at) {
  const KeyIds key = KeyOf(quad, Permutation::kSpog);
  size_t toggles = 0;
  for (const auto& run : set.recent) {
    const auto& rows = run->rows[static_cast<size_t>(Permutation::kSpog)];
    for (auto it = std::lower_bound(rows.begin(), rows.end(), Row{key, 0});
         it != rows.end() && it->ids == key && it->at <= at.value(); ++it) {
      ++toggles;
    }
  }
  for (const auto& run : set.stored) {
    if (!run->filter.MayHave(key)) continue;
    RunCursor cursor(*run, snapshot, Permutation::kSpog, KeyPrefix(key.begin(), key.end()));
    QR_RETURN_IF_ERROR(cursor.SeekTo(key));
    for (; cursor.row() != nullptr; ) {
      toggles += cursor.row()->at <= at.value();
      QR_RETURN_IF_ERROR(cursor.Next());
    }
  }
  return toggles % 2 == 1;
}

StatusOr<std::vector<uint64_t>> TogglesOf(const RunSet& set, const KvSnapshot& snapshot,
                                          const IdQuad& quad) {
  const KeyIds key = KeyOf(quad, Permutation::kSpog);
  const KeyPrefix prefix(key.begin(), key.end());
  RunMerge merge;
  for (const auto& run : set.recent) merge.Add(RunCursor(*run, Permutation::kSpog, prefix));
  for (const auto& run : set.stored) {
    if (run->filter.MayHave(key)) merge.Add(RunCursor(*run, snapshot, Permutation::kSpog, prefix));
  }
  QR_RETURN_IF_ERROR(merge.SeekTo(key));
  QR_RETURN_IF_ERROR(merge.Next().status());
  return std::move(*merge.mutable_toggles());
}

}  // namespace quadraft::store
