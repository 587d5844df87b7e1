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
constexpr std::ptrdiff_t kDerivedRows = 64;  // A cursor reorders this many recent rows at a time.
// The values of a column in more recent rows than this are estimated, with twice kDistinctSamples searches.
constexpr size_t kCountedRecentRowsMax = 2048, kDistinctSamples = 64;

size_t ColumnOfPosition(Permutation permutation, Position position) {
  const auto columns = PermutationColumns(permutation);
  return static_cast<size_t>(std::ranges::find(columns, position) - columns.begin());
}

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

// Returns the end of the rows from `first` on that have the prefix. Most prefixes have few rows, and
// then no distant row is read.
const Row* EndOfPrefix(const Row* first, const Row* last, std::span<const uint64_t> prefix) {
  const auto not_above = [&](const Row& row) { return CompareToPrefix(row.ids, prefix) <= 0; };
  const Row* const near = first + std::min(kFewRows, last - first);
  const Row* const end = std::find_if_not(first, near, not_above);
  if (end != near || near == last) return end;
  return not_above(last[-1]) ? last : std::partition_point(near, last, not_above);
}

// `key` is the quad in the order GSPO.
StatusOr<bool> MayHaveQuad(const StoredRun& run, const KvSnapshot& snapshot, const KeyIds& key) {
  if (run.graph != 0 && run.graph != key[0]) return false;
  const KeyIds spog = GraphToEnd(key);
  return run.MayHave(std::span(spog).first(run.filter_whole ? spog.size() : 1), &snapshot);
}

// Calls `visit` with the timestamp of each row of the quad, in no order.
template <typename Visit>
Status VisitToggles(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad, BlockCache* cache, Visit visit) {
  const KeyIds key = KeyOf(quad, Permutation::kGspo);
  for (const auto& run : set.recent) {
    const auto& rows = run->rows[static_cast<size_t>(Permutation::kGspo)];
    if (rows.empty() || IdsBelow(rows.back().ids, key)) continue;
    const Row* const end = rows.data() + rows.size();
    for (const Row* row = LowerBound(rows.data(), end, key); row != end && SameIds(row->ids, key); ++row) visit(row->at);
  }
  for (const auto& run : set.stored) {
    QR_ASSIGN_OR_RETURN(const bool may_have, MayHaveQuad(*run, snapshot, key));
    if (!may_have) continue;
    RunCursor cursor(*run, snapshot, Permutation::kGspo, KeyPrefix(key.begin(), key.end()), cache);
    QR_RETURN_IF_ERROR(cursor.SeekTo(key));
    while (cursor.row() != nullptr) {
      visit(cursor.row()->at);
      QR_RETURN_IF_ERROR(cursor.Next());
    }
  }
  return OkStatus();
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

// Returns about how many values the ascending column has. A path search plans a query for each level, so this must not read
// all rows. The first values are counted, and a sampled row among n with the same value counts as 1/n of a value.
uint64_t DistinctInColumn(std::span<const Row> rows, size_t column) {
  const auto value_of = [column](const Row& row) { return row.ids[column]; };
  uint64_t values = 0;
  for (; values < kDistinctSamples && rows.size() > kCountedRecentRowsMax; ++values)
    rows = {std::ranges::upper_bound(rows, value_of(rows.front()), {}, value_of), rows.end()};
  if (rows.size() <= kCountedRecentRowsMax) {
    for (size_t i = 0; i < rows.size(); ++i) values += i == 0 || value_of(rows[i - 1]) != value_of(rows[i]);
    return values;
  }
  uint64_t sum = 0;
  for (size_t i = 0; i < kDistinctSamples; ++i) {
    const Row& sample = rows[(2 * i + 1) * rows.size() / (2 * kDistinctSamples)];
    sum += rows.size() / std::ranges::equal_range(rows, value_of(sample), {}, value_of).size();
  }
  return values + sum / kDistinctSamples;
}

}  // namespace

RunCursor::RunCursor(const RecentRun& run, Permutation permutation, KeyPrefix prefix)
    : prefix_(std::move(prefix)), derives_(!run.Holds(permutation)) {
  const std::vector<Row>& rows = run.rows[static_cast<size_t>(derives_ ? WithGraphFirst(permutation) : permutation)];
  std::span<const uint64_t> held = prefix_;
  KeyIds graph_first{run.graph};
  if (derives_) {
    if (prefix_.size() == graph_first.size()) graph_first[0] = prefix_.back();
    const size_t size = std::min(prefix_.size() + 1, graph_first.size());
    std::copy_n(prefix_.begin(), size - 1, graph_first.begin() + 1);
    held = std::span(graph_first).first(size);
  }
  const Row* const end = rows.data() + rows.size();
  underived_ = first_ = LowerBound(rows.data(), end, held);
  last_ = EndOfPrefix(first_, end, held);
}

RunCursor::RunCursor(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                     KeyPrefix prefix, BlockCache* cache)
    : prefix_(std::move(prefix)), stored_(&run), snapshot_(&snapshot), cache_(cache), permutation_(permutation) {
  if (run.share == nullptr) return;
  stored_ = &run.whole();
  snapshot_ = run.SnapshotFor(&snapshot);
  if (run.share->buckets != kAllBuckets) share_ = &run;
}

Status RunCursor::KeepRowsOfShare() {
  const RunShare& share = *share_->share;
  const size_t subject = ColumnOfPosition(permutation_, Position::kSubject);
  const size_t predicate = ColumnOfPosition(permutation_, Position::kPredicate);
  const std::span<const Row> rows(std::exchange(at_, nullptr), std::exchange(end_, nullptr));
  derived_.clear();
  BucketMemo memo;
  for (const Row& row : rows) {
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, memo.Of(TermId(row.ids[subject]), TermId(row.ids[predicate]), share.bucket_of));
    if (share.buckets.Contains(bucket) || QR_MUTANT("share-ignores-range")) derived_.push_back(row);
  }
  if (paced_) {
    skipped_rows_ += static_cast<uint32_t>(rows.size() - derived_.size());
    if (derived_.empty()) derived_.assign(2, {rows.back().ids, 0});
  }
  at_ = derived_.data();
  end_ = at_ + derived_.size();
  return OkStatus();
}

// A reader that names a subject asks the shard that has it.
uint64_t RunCursor::InShare(uint64_t rows) const {
  if (share_ == nullptr || ColumnOfPosition(permutation_, Position::kSubject) < prefix_.size()) return rows;
  return static_cast<uint64_t>((static_cast<unsigned __int128>(rows) * share_->rows + stored_->rows - 1) / stored_->rows);
}

StatusOr<std::shared_ptr<const LoadedBlock>> RunCursor::ReadBlock(size_t block) const {
  if (cache_ != nullptr) return cache_->Read(*stored_, *snapshot_, permutation_, block);
  if (ahead_ != nullptr) return LoadBlockOnce(*stored_, *snapshot_, permutation_, block, ahead_.get());
  return LoadBlock(*stored_, *snapshot_, permutation_, block);
}

Status RunCursor::LoadFrom(size_t block, std::span<const uint64_t> target) {
  at_ = end_ = nullptr;
  for (; block < block_end_; ++block) {
    if (skips_up_to_ != 0 && stored_->block_times.EndsBy(block, skips_up_to_)) continue;
    QR_ASSIGN_OR_RETURN(loaded_, ReadBlock(block));
    if (skips_up_to_ != 0) stored_->block_times.Note(block, loaded_->rows);
    const Row* const end = loaded_->rows.data() + loaded_->rows.size();
    const Row* const first = LowerBound(loaded_->rows.data(), end, target);
    const Row* const last = EndOfPrefix(first, end, prefix_);
    if (first == last) continue;  // All before the target, or the end of the prefix.
    at_ = first;
    end_ = last;
    if (share_ == nullptr) break;
    QR_RETURN_IF_ERROR(KeepRowsOfShare());
    if (at_ != end_) break;
  }
  block_ = block;
  return OkStatus();
}

Status RunCursor::LoadNext() {
  if (cache_ == nullptr && ahead_ == nullptr && block_ + 1 < block_end_) ahead_ = std::make_shared<ReadAhead>();
  if (stored_ != nullptr) return LoadFrom(block_ + 1, prefix_);
  if (derives_) DeriveRowsFrom(underived_);
  return OkStatus();
}

void RunCursor::DeriveRowsFrom(const Row* first) {
  underived_ = first + std::min(kDerivedRows, last_ - first);
  derived_.assign(first, underived_);
  for (Row& row : derived_) row.ids = GraphToEnd(row.ids);
  at_ = derived_.data();
  end_ = at_ + derived_.size();
}

void RunCursor::SeekRecent(std::span<const uint64_t> target, bool first_time) {
  if (first_time && !derives_) at_ = first_, end_ = last_;
  if (at_ != end_) at_ = Gallop(at_, end_, target);
  if (at_ != end_ || !derives_) return;
  const auto below = [&](const Row& row) { return CompareToPrefix(GraphToEnd(row.ids), target) < 0; };
  DeriveRowsFrom(std::partition_point(underived_, last_, below));
}

Status RunCursor::SeekTo(std::span<const uint64_t> target) {
  const bool first_time = !std::exchange(started_, true);
  if (stored_ == nullptr) {
    SeekRecent(target, first_time);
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
  return InShare(end - begin);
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
  return InShare(blocks < 2 ? blocks : (blocks - 1) * stored_->block_rows + 1);
}

// The column is sorted: there are as many values as changes from one row to the next, and one. A block whose first row has the
// value of the next block's has none; of the others a few are looked at.
StatusOr<uint64_t> RunCursor::Distinct() const {
  const size_t column = prefix_.size();
  if (stored_ == nullptr) return DistinctInColumn({first_, last_}, derives_ ? (column + 1) % 4 : column);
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
    changes += std::max<uint64_t>(1, read->Changes(column));
  }
  const uint64_t values = 1 + changes * changing.size() / looks;
  if (share_ == nullptr) return values;
  // A share has its part of the subjects. It has any other value unless it has too few rows.
  return column == ColumnOfPosition(permutation_, Position::kSubject) ? InShare(values) : std::min(values, RowsAtLeast());
}

void RunMerge::AddPaced(RunCursor cursor) {
  cursor.paced_ = true;
  paces_ |= cursor.share_ != nullptr;
  Add(std::move(cursor));
}

uint64_t RunMerge::CollectSkippedRows() {
  uint64_t rows = 0;
  for (RunCursor& cursor : cursors_) rows += std::exchange(cursor.skipped_rows_, 0);
  return rows;
}

Status RunMerge::SeekTo(std::span<const uint64_t> target) {
  for (RunCursor& cursor : cursors_) QR_RETURN_IF_ERROR(cursor.SeekTo(target));
  std::erase_if(cursors_, [](const RunCursor& cursor) { return cursor.row() == nullptr; });
  others_.clear();
  for (RunCursor& cursor : cursors_) Enqueue(&cursor);
  Pick(nullptr);
  return OkStatus();
}

// The runs of a large merge take turns at random, so the search has no branch that depends on a row.
void RunMerge::Enqueue(RunCursor* cursor) {
  const Row* const row = cursor->row();
  if (row == nullptr) return;
  const size_t count = others_.size();
  others_.push_back({row, cursor});
  if (count == 0) return;
  const auto half = [](const Row* of, size_t at) { return static_cast<unsigned __int128>(of->ids[at]) << 64 | of->ids[at + 1]; };
  const auto high = half(row, 0), low = half(row, 2);
  const auto is_above = [&](const Head& head) {
    return static_cast<size_t>(high < half(head.row, 0)) | (static_cast<size_t>(high == half(head.row, 0)) & static_cast<size_t>(low < half(head.row, 2)));
  };
  Head* place = others_.data();
  for (size_t left = count; left > 1; left -= left / 2) place += left / 2 * is_above(place[left / 2]);
  place += is_above(*place);
  std::copy_backward(place, others_.data() + count, others_.data() + count + 1);
  *place = {row, cursor};
}

void RunMerge::Pick(RunCursor* cursor) {
  if (cursor != nullptr) Enqueue(cursor);
  current_ = others_.empty() ? nullptr : others_.back().cursor;
  if (current_ != nullptr) others_.pop_back();
  bound_ = others_.empty() ? nullptr : others_.back().row;
}

Status RunMerge::Gather(RunCursor& cursor) {
  while (cursor.row() != nullptr && SameIds(cursor.row()->ids, ids_)) {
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
  if (bound_ != nullptr && SameIds(bound_->ids, ids_)) {
    SIM_SOMETIMES(true, "quad-in-several-runs");
    for (Pick(current_); current_ != nullptr && SameIds(current_->row()->ids, ids_); Pick(current_)) QR_RETURN_IF_ERROR(Gather(*current_));
    std::sort(toggles_.begin(), toggles_.end());
  } else if (const Row* next = current_->row();
             next == nullptr || (bound_ != nullptr && !IdsBelow(next->ids, bound_->ids))) {
    Pick(current_);
  }
  return true;
}

// The last row at hand is left to Next, because its quad may have more rows in the next block.
std::span<const Row> RunMerge::NextSingles(size_t rows_max) {
  if (current_ == nullptr) return {};
  const std::span<const Row> rows = current_->rows_at_hand();
  const auto is_first = [&](size_t i) { return bound_ == nullptr || IdsBelow(rows[i].ids, bound_->ids); };
  const size_t limit = std::min(rows_max, rows.size() - 1);
  size_t count = 0;
  while (count < limit && is_first(count) && !SameIds(rows[count].ids, rows[count + 1].ids)) ++count;
  current_->Skip(count);
  if (count > 0 && !is_first(count)) Pick(current_);
  return rows.first(count);
}

StatusOr<bool> IsThere(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad,
                       Timestamp at, BlockCache* cache) {
  size_t toggles = 0;
  QR_RETURN_IF_ERROR(VisitToggles(set, snapshot, quad, cache, [&](uint64_t toggle) { toggles += toggle <= at.value(); }));
  return toggles % 2 == 1;
}

StatusOr<bool> IsThere(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad,
                       Timestamp at) {
  return IsThere(set, snapshot, quad, at, nullptr);
}

StatusOr<RunSet> RunsWithSubject(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad) {
  const KeyIds key = KeyOf(quad, Permutation::kGspo);
  const auto prefix = std::span(key).first(2), subject = prefix.subspan(1);
  const uint64_t hash = HashForFilters(subject);
  for (const auto& run : set.stored) run->filter.Prefetch(hash);
  RunSet some;
  for (const auto& run : set.recent) {
    const auto& rows = run->rows[static_cast<size_t>(Permutation::kGspo)];
    if (rows.empty() || CompareToPrefix(rows.back().ids, prefix) < 0) continue;
    if (CompareToPrefix(LowerBound(rows.data(), rows.data() + rows.size(), prefix)->ids, prefix) == 0) some.recent.push_back(run);
  }
  for (const auto& run : set.stored) {
    if (run->graph != 0 && run->graph != key[0]) continue;
    if (run->filter_first) {
      if (run->filter.Excludes(hash)) continue;
      QR_ASSIGN_OR_RETURN(const bool may_have, run->MayHave(subject, &snapshot));
      if (!may_have) continue;
    }
    some.stored.push_back(run);
  }
  return some;
}

StatusOr<std::vector<uint64_t>> TogglesOf(const RunSet& set, const KvSnapshot& snapshot,
                                          const IdQuad& quad, BlockCache* cache) {
  std::vector<uint64_t> toggles;
  QR_RETURN_IF_ERROR(VisitToggles(set, snapshot, quad, cache, [&](uint64_t toggle) { toggles.push_back(toggle); }));
  std::sort(toggles.begin(), toggles.end());
  return toggles;
}

}  // namespace quadraft::store
