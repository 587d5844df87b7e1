#include "store/index/index_view.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/companions/view_companions.h"
#include "store/index/column_scan.h"
#include "store/index/term_prefetch.h"
#include "store/runs/run_cursor.h"

namespace quadraft::store {
namespace {

// So many, as the fences tell, are surely more than kExactCountRows, though some may not be seen.
constexpr uint64_t kRowsNotCounted = 8 * kExactCountRows;

KeyPrefix PrefixOf(const ScanSpec& spec) {
  QR_CHECK(spec.prefix.size() <= 4);
  KeyPrefix prefix;
  for (const TermId id : spec.prefix) prefix.push_back(id.value());
  return prefix;
}

// Returns the id that the prefix has at `position`, or null.
const uint64_t* BoundAt(Position position, Permutation permutation, const KeyPrefix& prefix) {
  const auto columns = PermutationColumns(permutation);
  for (size_t i = 0; i < prefix.size(); ++i) {
    if (columns[i] == position) return &prefix[i];
  }
  return nullptr;
}

StatusOr<std::vector<RunCursor>> CursorsOf(const RunSet& runs, const KvSnapshot& snapshot, BlockCache* blocks,
                                           Permutation permutation, const KeyPrefix& prefix) {
  std::vector<RunCursor> cursors;
  cursors.reserve(runs.recent.size() + runs.stored.size());
  for (const auto& run : runs.recent) cursors.emplace_back(*run, permutation, prefix);
  const uint64_t* const subject = BoundAt(Position::kSubject, permutation, prefix);
  const uint64_t* const graph = BoundAt(Position::kGraph, permutation, prefix);
  for (const auto& run : runs.stored) {
    if (graph != nullptr && run->graph != 0 && run->graph != *graph) continue;
    if (subject != nullptr && run->filter_first) {
      QR_ASSIGN_OR_RETURN(const bool may_have, run->MayHave({subject, 1}, &snapshot));
      if (!may_have) continue;
    }
    cursors.emplace_back(*run, snapshot, permutation, prefix, blocks);
  }
  return cursors;
}

class IndexScan : public QuadScan {
 public:
  IndexScan(std::shared_ptr<const KvSnapshot> snapshot, std::shared_ptr<const RunSet> runs, std::shared_ptr<BlockCache> blocks,
            Timestamp at, Permutation permutation, KeyPrefix prefix, size_t first_rows = kBatchRows)
      : snapshot_(std::move(snapshot)),
        runs_(std::move(runs)),
        blocks_(std::move(blocks)),
        at_(at),
        permutation_(permutation),
        prefix_(std::move(prefix)),
        columns_(4 - prefix_.size()),
        next_rows_(std::clamp<size_t>(first_rows, 1, kBatchRows)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    batch->columns.resize(columns_);
    for (auto& column : batch->columns) column.clear();  // Most scans find a few rows: grown as needed.
    QR_RETURN_IF_ERROR(Start(prefix_));
    const size_t next_rows = std::exchange(next_rows_, kBatchRows);
    const size_t rows_max = SIM_MAYBE("short-scan-batch") ? 1 : next_rows;
    size_t rows = 0;
    while (rows < rows_max) {
      if (const std::span<const Row> singles = merge_.NextSingles(rows_max - rows); !singles.empty()) {
        rows += AppendVisible(singles, rows, batch);
        continue;
      }
      QR_ASSIGN_OR_RETURN(const bool found, merge_.Next());
      if (!found) return rows;
      if (!IsVisible()) continue;
      for (size_t i = 0; i < columns_; ++i)
        batch->columns[i].push_back(TermId(merge_.ids()[4 - columns_ + i]));
      ++rows;
    }
    if (QR_MUTANT("batch-end-drops-row")) QR_RETURN_IF_ERROR(NextRow().status());
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    QR_CHECK(key.size() <= columns_);
    KeyPrefix target = prefix_;
    for (const TermId id : key) target.push_back(id.value());
    const bool first_time = !started_;
    QR_RETURN_IF_ERROR(Start(target));
    return first_time ? OkStatus() : merge_.SeekTo(target);
  }

  // Counts rows from here on, up to `limit`.
  StatusOr<uint64_t> Count(uint64_t limit) {
    QR_RETURN_IF_ERROR(Start(prefix_));
    uint64_t rows = 0;
    while (rows < limit) {
      if (const std::span<const Row> singles = merge_.NextSingles(limit - rows); !singles.empty()) {
        rows += CountVisible(singles);
        continue;
      }
      QR_ASSIGN_OR_RETURN(const bool found, NextRow());
      if (!found) break;
      ++rows;
    }
    return rows;
  }

 private:
  Status Start(const KeyPrefix& target) {
    if (started_) return OkStatus();
    const bool short_by_one = !prefix_.empty() && QR_MUTANT("prefix-one-id-short");
    const KeyPrefix prefix(prefix_.begin(), prefix_.end() - (short_by_one ? 1 : 0));
    QR_ASSIGN_OR_RETURN(std::vector<RunCursor> cursors, CursorsOf(*runs_, *snapshot_, blocks_.get(), permutation_, prefix));
    merge_ = RunMerge(std::move(cursors));
    started_ = true;
    return merge_.SeekTo(target);
  }
  uint64_t newest_seen() const { return at_.value() - (QR_MUTANT("view-one-version-back") ? 1 : 0); }
  size_t CountVisible(std::span<const Row> singles) const {
    return static_cast<size_t>(std::ranges::count_if(singles, [at = newest_seen()](const Row& row) { return row.at <= at; }));
  }
  // Appends the quads of `singles` that are there at at_ to a batch of `rows`, and returns their number.
  size_t AppendVisible(std::span<const Row> singles, size_t rows, ColumnBatch* batch) const {
    const uint64_t at = newest_seen();
    if (columns_ == 0) return CountVisible(singles);
    size_t end = rows;
    for (size_t i = 0; i < columns_; ++i) {
      std::vector<TermId>& column = batch->columns[i];
      column.resize(rows + singles.size());
      end = rows;
      for (const Row& row : singles) {
        column[end] = TermId(row.ids[4 - columns_ + i]);
        end += row.at <= at;
      }
      column.resize(end);
    }
    return end - rows;
  }
  // Whether the quad in merge_.ids() is there at at_.
  bool IsVisible() const {
    const std::vector<uint64_t>& toggles = merge_.toggles();
    return (std::upper_bound(toggles.begin(), toggles.end(), newest_seen()) - toggles.begin()) % 2 == 1;
  }
  // The next quad that is there at at_, in merge_.ids().
  StatusOr<bool> NextRow() {
    while (true) {
      QR_ASSIGN_OR_RETURN(const bool found, merge_.Next());
      if (!found || IsVisible()) return found;
    }
  }

  const std::shared_ptr<const KvSnapshot> snapshot_;
  const std::shared_ptr<const RunSet> runs_;
  const std::shared_ptr<BlockCache> blocks_;
  const Timestamp at_;
  const Permutation permutation_;
  const KeyPrefix prefix_;
  const size_t columns_;
  size_t next_rows_;  // At most, in the next batch.
  RunMerge merge_;
  bool started_ = false;
};

uint64_t AllRows(const RunSet& runs) {
  uint64_t rows = 0;
  for (const auto& run : runs.recent) rows += run->size();
  for (const auto& run : runs.stored) rows += run->rows;
  return rows;
}

// Runs may hold rows that are not seen (any more): the share of all quads that this share of all rows is.
uint64_t QuadsOf(uint64_t rows, uint64_t all_rows, uint64_t all_quads) {
  return static_cast<uint64_t>(static_cast<unsigned __int128>(rows) * all_quads /
                               std::max<uint64_t>(all_rows, 1));
}

}  // namespace

Status IndexView::LookupAll(std::span<const TermId> ids, EncodedTerms* out) const {
  if (ids.size() > 1 && dictionary_->layout() == Layout::kDense && KvSnapshot::ShouldPrefetch())
    snapshot_->Prefetch(ScatteredTermBlocks(ids));
  return dictionary_->LookupAll(ids, out);
}

std::unique_ptr<QuadScan> IndexView::Scan(const ScanSpec& spec) const {
  QR_CHECK(HasOrder(spec.permutation));
  return std::make_unique<IndexScan>(snapshot_, place_.runs, blocks_, place_.timestamp, spec.permutation,
                                     PrefixOf(spec), spec.first_rows);
}

std::unique_ptr<QuadScan> IndexView::ScanColumns(const ScanSpec& spec, const ColumnNeed& need) const {
  QR_CHECK(HasOrder(spec.permutation));
  return NewColumnScan({snapshot_, place_.runs, blocks_, place_.timestamp, need.objects != nullptr ? dictionary_ : nullptr}, spec, need);
}

std::vector<TermId> IndexView::SampleKeys(const ScanSpec& spec, size_t count) const {
  return SampleFences(*place_.runs, spec, count);
}

Status IndexView::CompanionsOf(const CompanionRequest& request, search::Companions* out) const {
  return AppendCompanions({*this, *place_.runs, *snapshot_, *dictionary_, *blocks_, place_.companions.get()}, request, out);
}

StatusOr<uint64_t> IndexView::EstimateRows(const ScanSpec& spec) const {
  if (spec.prefix.empty() && place_.quad_count >= kExactCountRows) return place_.quad_count;
  const KeyPrefix prefix = PrefixOf(spec);
  QR_ASSIGN_OR_RETURN(const std::vector<RunCursor> cursors,
                      CursorsOf(*place_.runs, *snapshot_, blocks_.get(), spec.permutation, prefix));
  const uint64_t all = AllRows(*place_.runs);
  uint64_t rows = 0;
  for (const RunCursor& cursor : cursors) rows += cursor.RowsAtLeast();
  const uint64_t at_least = QuadsOf(rows, all, place_.quad_count);
  if (at_least > kRowsNotCounted) return at_least;
  IndexScan scan(snapshot_, place_.runs, blocks_, place_.timestamp, spec.permutation, prefix);
  QR_ASSIGN_OR_RETURN(const uint64_t counted, scan.Count(kExactCountRows + 1));
  if (counted <= kExactCountRows) return counted;
  rows = 0;
  for (const RunCursor& cursor : cursors) {
    QR_ASSIGN_OR_RETURN(const uint64_t more, cursor.Rows());
    rows += more;
  }
  return std::max(counted, QuadsOf(rows, all, place_.quad_count));
}

// Runs may share values. Few among many rows (classes, years) are taken for the same ones in every run; where nearly every row
// has its own, so has every run.
StatusOr<std::optional<uint64_t>> IndexView::EstimateDistinct(const ScanSpec& spec) const {
  const KeyPrefix prefix = PrefixOf(spec);
  // The quads of a subject are mostly written together, so runs share few subjects.
  const bool of_subjects = PermutationColumns(spec.permutation)[prefix.size()] == Position::kSubject;
  uint64_t most = 0, sum = 0;
  QR_ASSIGN_OR_RETURN(const std::vector<RunCursor> cursors,
                      CursorsOf(*place_.runs, *snapshot_, blocks_.get(), spec.permutation, prefix));
  for (const RunCursor& cursor : cursors) {
    const uint64_t rows = cursor.RowsAtLeast();
    if (rows == 0) continue;
    QR_ASSIGN_OR_RETURN(const uint64_t values, cursor.Distinct());
    most = std::max(most, values);
    sum += of_subjects ? values : values * std::min(values, rows) / rows;
  }
  const uint64_t distinct = std::max(most, sum);
  return distinct == 0 ? std::optional<uint64_t>() : std::optional<uint64_t>(distinct);
}

StatusOr<std::shared_ptr<const CharacteristicSets>> IndexView::SetsOf(TermId graph) const {
  const KeyPrefix prefix{graph.value()};
  RunRows recent;
  for (const auto& run : place_.runs->recent) recent.rows += RunCursor(*run, Permutation::kGspo, prefix).RowsAtLeast();
  std::vector<RunRows> now{recent};
  for (const auto& run : place_.runs->stored)
    now.push_back({run->space, run->id, RunCursor(*run, *snapshot_, Permutation::kGspo, prefix).RowsAtLeast()});
  if (auto known = sets_->Find(graph, now)) return known;
  QR_ASSIGN_OR_RETURN(auto sets, CharacteristicSets::Collect(*this, graph));
  sets_->Put(graph, std::move(now), sets);
  return sets;
}

}  // namespace quadraft::store
