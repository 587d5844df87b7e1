#include "store/runs/run_store.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/runs/run_horizon.h"
#include "store/runs/run_watcher.h"
#include "store/runs/shared_runs.h"

namespace quadraft::store {
namespace {

constexpr Duration kRoomInterval = seconds(1);
constexpr uint64_t kLivePerDeadWhenLow = 4;
constexpr uint64_t kStoredRowBytes = 24;  // Of one permutation, about, in LevelDB's tables.
constexpr uint64_t kPackedRowBytes = 5;
// An idle store merges all runs if those beside the largest have this part of its rows. So each such merge is paid for by
// new rows.
constexpr uint64_t kScatteredPart = 8;
constexpr uint64_t kMainGraphRowsMin = 8 * kBulkRunRows;
constexpr uint64_t kShareMarginPart = 8;
// With this fan-in, a load of 60 million quads merges each row once, and one of two billion twice.
constexpr size_t kBulkQuadRunsPerLevel = 32;
// A false answer of a filter costs a block, so the many runs of a load get filters of this many times the size.
constexpr uint64_t kBulkFilterGrowth = 3;

// The numbers of a share are estimates, so the filter of a merged run gets room for more keys.
uint64_t AtMostIn(const StoredRun& run, uint64_t StoredRun::*number) {
  return std::min(run.whole().*number, run.*number + run.*number / kShareMarginPart + kBlockRowsMax);
}

RunContents ContentsOf(const StoredRuns& runs) {
  RunContents contents{.subjects = 0, .graph = runs.front()->graph};
  for (const auto& run : runs) {
    contents.rows += AtMostIn(*run, &StoredRun::rows);
    contents.subjects += AtMostIn(*run, &StoredRun::subjects);
    if (run->graph != contents.graph && !QR_MUTANT("merge-assumes-one-graph")) contents.graph = 0;
  }
  return contents;
}

// Returns the users' runs and then the internal ones, without a kind that has none.
std::vector<StoredRuns> ByKind(const StoredRuns& runs) {
  std::vector<StoredRuns> kinds(2);
  for (const auto& run : runs) kinds[IsInternal(*run) ? 1 : 0].push_back(run);
  std::erase(kinds, StoredRuns());
  return kinds;
}

// A run with several graphs has twice the orders. If one large graph has nearly all rows, its runs are therefore merged only
// with each other, and a few quads of other graphs do not double its size.
std::vector<StoredRuns> ByKindAndMainGraph(const StoredRuns& runs) {
  std::map<uint64_t, uint64_t> rows_by_graph;
  uint64_t rows = 0;
  for (const auto& run : runs) {
    if (IsInternal(*run)) continue;
    rows += run->rows;
    if (run->graph != 0) rows_by_graph[run->graph] += run->rows;
  }
  std::vector<StoredRuns> kinds = ByKind(runs);
  for (const auto& [graph, own] : rows_by_graph) {
    if (own == rows || rows - own >= own / kScatteredPart || own < kMainGraphRowsMin) continue;
    StoredRuns users = std::exchange(kinds.front(), {}), others;
    for (auto& run : users) (run->graph == graph ? kinds.front() : others).push_back(std::move(run));
    kinds.push_back(std::move(others));
  }
  return kinds;
}

// Returns the level that merges of small runs would give to so many rows.
uint32_t LevelOfRows(uint64_t rows) {
  uint32_t level = 0;
  for (; rows >= kBulkRunRows; rows /= kRunsPerLevel) ++level;
  return level;
}

}  // namespace

StatusOr<std::unique_ptr<RunStore>> RunStore::Open(KvStore& kv, GroupId group, SpaceId space,
                                                   const Options& options, Hooks hooks,
                                                   const RunStore* beside) {
  std::unique_ptr<RunStore> store(new RunStore(kv, group, space, options, std::move(hooks)));
  store->next_run_ = beside == nullptr ? std::make_shared<RunId>(1) : beside->next_run_;
  RunId& next_run = *store->next_run_;
  QR_ASSIGN_OR_RETURN(store->stored_,
                      LoadRuns(kv, space, options.shape, options.staged ? kStagedRunKind : kRunKind, options.shared_runs.get(), group));
  QR_ASSIGN_OR_RETURN(const RunId never_shared, ReadNextRun(kv, space));
  next_run = std::max(next_run, never_shared);
  QR_ASSIGN_OR_RETURN(store->horizon_, ReadHorizon(kv, space));
  for (const auto& run : store->stored_) {
    next_run = std::max(next_run, run->id + 1);
    store->horizon_ = std::max(store->horizon_, run->horizon);
  }
  // Nor a number that is still being swept.
  const std::string prefix = OldRunPrefix(group);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    const auto old = OldRunOf(it->key(), prefix);
    if (!old) return DataLoss("index: malformed key of an old run");
    if (old->first == space) next_run = std::max(next_run, old->second + 1);
  }
  QR_RETURN_IF_ERROR(it->status());
  store->PickMerges();
  store->AwaitIdleness();
  if (store->has_shares()) store->AwaitRewriteOfShares();
  return store;
}

bool RunStore::has_shares() const {
  return std::ranges::any_of(stored_, [](const auto& run) { return run->share != nullptr; });
}

void RunStore::AwaitRewriteOfShares() {
  kv_.env().executor().RunAfter(kShareRewriteDelay, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    rewrites_shares_ = true;
    PickMerges();
  });
}

RunWriter RunStore::NewRun(uint32_t level, const RunContents& contents, Timestamp horizon) {
  const uint32_t block_rows =
      SIM_MAYBE("tiny-index-blocks") ? std::min(8u, options_.block_rows) : options_.block_rows;
  if (options_.shape.packed && level == 0) level = LevelOfRows(contents.rows);
  const uint64_t subjects = std::min(contents.subjects, contents.rows) * (IsLoading() ? kBulkFilterGrowth : 1);
  // If a load's file is not grouped by subject, many runs have each subject. Only a filter of whole quads then spares their blocks.
  const bool ungrouped = IsLoading() && contents.subjects > contents.rows / 2;
  RunShape shape = options_.shape;
  if (shape.packed && contents.rows > kWholeFilterRowsMax && !ungrouped) shape.filter_whole = false;
  return RunWriter(kv_, {group_, space_, (*next_run_)++, level, horizon, options_.staged, contents.graph, subjects},
                   shape, contents.rows, block_rows);
}

Status RunStore::Add(RunWriter* writer, KvBatch* more) { return AddAll({&writer, 1}, more); }

Status RunStore::AddAll(std::span<RunWriter* const> writers, KvBatch* more) {
  QR_RETURN_IF_ERROR(failed_);
  struct Written {
    RunId id;
    int orders;
    std::shared_ptr<const StoredRun> run;  // It is null if the writer has no rows.
  };
  std::vector<Written> written;
  Timestamp horizon = horizon_;
  KvBatch batch;
  for (RunWriter* const writer : writers) {
    horizon = std::max(horizon, writer->horizon());
    Written& one = written.emplace_back(Written{writer->id(), writer->orders(), nullptr});
    KvBatch own;
    if (writer->rows() > 0) one.run = writer->Finish(&own);
    batch.Append(own);
    if (one.run == nullptr) PutHorizon(space_, horizon, &batch);
  }
  if (QR_MUTANT("applied-index-written-apart")) QR_RETURN_IF_ERROR(failed_ = kv_.Write(more, false));
  batch.Append(*more);
  failed_ = kv_.Write(&batch, false);
  QR_RETURN_IF_ERROR(failed_);
  for (const Written& one : written) {
    if (one.run == nullptr) {
      SIM_SOMETIMES(true, "fold-left-nothing");
      hooks_.on_old_run(space_, one.id);
      continue;
    }
    const auto behind = [&one](const auto& stored) { return stored->id > one.id; };
    stored_.insert(std::find_if(stored_.begin(), stored_.end(), behind), one.run);
    if (one.run->packed && one.run->rows >= kBulkRunRows) loads_until_ = kv_.env().clock().Now() + kIdleMergeDelay;
  }
  horizon_ = horizon;
  hooks_.on_change();
  RunWatcher::NoteChange(kv_);
  PickMerges();
  AwaitIdleness();
  uint64_t rows = 0;
  for (const Written& one : written) rows += one.run == nullptr ? 0 : one.run->rows * static_cast<uint64_t>(one.orders);
  return rows > 0 ? PayFor(rows) : failed_;
}

Status RunStore::PayFor(uint64_t added_rows) {
  uint32_t levels = 1;
  for (const auto& run : stored_) levels = std::max(levels, run->level + 1);
  // The wide merges of a load begin seldom, and each has time until the next one of its level.
  const bool wide = IsLoading() && options_.shape.permutations > 1;
  const auto large_merges = std::ranges::count_if(merges_, [](const auto& merge) { return merge->rows >= kBulkRunRows; });
  const uint64_t owed = added_rows * (wide ? std::max<uint64_t>(static_cast<uint64_t>(large_merges), 1) : levels);
  rows_owed_ += owed;
  // During a load the allowance falls gradually, so that a writer who heeds lags() never has to merge.
  const uint64_t kept = IsLoading() ? rows_owed_max_ - std::min(rows_owed_max_, owed) : 0;
  rows_owed_max_ = std::max(kept, (wide ? kBulkQuadRunsPerLevel / 2 : kRunsOwedMax) * owed);
  uint64_t paid = 0;
  while (!merges_.empty() && rows_owed_ > rows_owed_max_ && paid < kPaidAtOnceMax * owed && failed_.ok()) {
    SIM_SOMETIMES(true, "merge-hurried");
    const uint64_t before = rows_merged_;
    failed_ = MergeSlice();
    // A slice without rows is one of a long filter: work, too.
    paid += rows_merged_ > before ? rows_merged_ - before : options_.merged_rows_per_slice;
  }
  ScheduleMerge();  // A hurried slice has cancelled the worker's job.
  return failed_;
}

bool RunStore::lags() const { return merging() && rows_owed_ > rows_owed_max_ - rows_owed_max_ / kRunsOwedMax; }

Status RunStore::Adopt(RunStore* staged, KvBatch* more) {
  QR_RETURN_IF_ERROR(failed_);
  KvBatch batch;
  for (const auto& run : staged->stored_) {
    batch.Delete(StagedRunKey(space_, run->id));
    batch.Delete(OldRunKey(group_, space_, run->id));
    batch.Put(RunKey(space_, run->id), EncodeRunMeta(*run));
  }
  batch.Append(*more);
  failed_ = kv_.Write(&batch, false);
  QR_RETURN_IF_ERROR(failed_);
  stored_.insert(stored_.end(), staged->stored_.begin(), staged->stored_.end());
  std::sort(stored_.begin(), stored_.end(), [](const auto& a, const auto& b) { return a->id < b->id; });
  staged->stored_.clear();
  staged->SweepAll();  // Merges that were under way.
  hooks_.on_change();
  RunWatcher::NoteChange(kv_);
  PickMerges();
  AwaitIdleness();
  return failed_;
}

void RunStore::GiveUp(KvBatch* batch) {
  for (const auto& run : stored_) batch->Delete(StagedRunKey(space_, run->id));
}

void RunStore::SweepAll() {
  GiveUpMerges();
  for (const auto& run : std::exchange(stored_, {})) hooks_.on_old_run(space_, run->id);
}

void RunStore::GiveUpMerges() {
  for (const auto& merge : std::exchange(merges_, {})) {
    merge->job.Cancel();
    hooks_.on_old_run(space_, merge->copier.writer().id());
  }
}

void RunStore::AllowDropBefore(Timestamp horizon, uint64_t live_rows) {
  droppable_ = std::max(droppable_, horizon);
  live_rows_ = live_rows;
  if (!failed_.ok() || merging_all() || !WorthMergingAll(live_rows)) return;
  if (!HasRoomToMergeAll(live_rows)) return LookForRoomLater();
  SIM_SOMETIMES(true, "all-runs-merged");
  MergeAll();
}

bool RunStore::merging_all() const {
  return std::ranges::any_of(merges_, [](const auto& merge) { return merge->all; });
}

void RunStore::MergeAll() {
  if (stored_.empty() || !failed_.ok()) return;
  SIM_SOMETIMES(!merges_.empty(), "merge-given-up");
  all_merged_at_ = droppable_;
  GiveUpMerges();
  rows_of_finished_kinds_ = 0;
  for (StoredRuns& runs : ByKind(stored_)) {
    if (failed_.ok()) StartMerge(std::move(runs), 0, /*all=*/true);
  }
}

void RunStore::AwaitIdleness() {
  last_added_ = kv_.env().clock().Now();
  if (!options_.shape.packed || options_.staged || stored_.size() < 2 || std::exchange(awaits_idleness_, true)) return;
  MergeIfScattered();
}

// Reads are fastest, and rows smallest, in one run.
void RunStore::MergeIfScattered() {
  const Duration left = last_added_ + kIdleMergeDelay - kv_.env().clock().Now();
  if (failed_.ok() && (left > Duration(0) || merging())) {
    kv_.env().executor().RunAfter(std::max(left, kRoomInterval), [this, alive = std::weak_ptr<bool>(alive_)] {
      if (!alive.expired()) MergeIfScattered();
    });
    return;
  }
  awaits_idleness_ = false;
  if (stored_.size() < 2 || !failed_.ok()) return;
  for (StoredRuns& runs : ByKindAndMainGraph(stored_)) {
    if (runs.size() < 2 || !failed_.ok()) continue;
    const uint64_t rows = ContentsOf(runs).rows;
    uint64_t largest = 0;
    for (const auto& run : runs) largest = std::max(largest, run->rows);
    const bool scattered = rows >= kBulkRunRows && rows - largest >= largest / kScatteredPart;
    if (!(scattered || SIM_MAYBE("eager-idle-merge")) || !HasRoomToMerge(runs)) continue;
    SIM_SOMETIMES(true, "idle-runs-merged");
    StartMerge(std::move(runs), LevelOfRows(rows), /*all=*/false);
  }
  PickMerges();
}

bool RunStore::ReviewDeadRows(Timestamp horizon) {
  if (merging_all()) return false;
  if (horizon > all_merged_at_) rows_after_all_ = 0;
  return true;
}

// There is more to drop than to keep: again twice as much as after the last time, or all that could
// not be dropped then.
bool RunStore::WorthMergingAll(uint64_t live_rows) const {
  uint64_t rows = 0;
  for (const auto& run : stored_) rows += run->rows;
  const bool low = RoomOn(kv_.env().disk()) != DiskRoom::kAmple;
  if (rows <= live_rows + (low ? live_rows / kLivePerDeadWhenLow : live_rows) + options_.dead_rows_min) return false;
  return rows > 2 * rows_after_all_ || (droppable_ >= Newest() && all_merged_at_ < Newest());
}

Timestamp RunStore::Newest() const {
  Timestamp newest;
  for (const auto& run : stored_) newest = std::max(newest, run->newest);
  return newest;
}

bool RunStore::IsLoading() const { return kv_.env().clock().Now() < loads_until_; }

// A load asks each run of terms about every term, and each run of quads only about every subject.
size_t RunStore::RunsToMerge(const StoredRuns& level) const {
  if (!IsLoading() || level.empty() || level.front()->level == 0) return kRunsPerLevel;
  if (std::ranges::all_of(level, [](const auto& run) { return run->rows < kBulkRunRows; })) return kRunsPerLevel;
  return options_.shape.permutations == 1 ? kBulkRunsPerLevel : kBulkQuadRunsPerLevel;
}

void RunStore::PickMerges() {
  for (const StoredRuns& runs : ByKindAndMainGraph(stored_)) PickMergesOf(runs);
  if (merges_.empty()) rows_owed_ = 0;
}

void RunStore::PickMergesOf(const StoredRuns& runs) {
  const auto merged = [this](const auto& run) {
    return std::any_of(merges_.begin(), merges_.end(), [&run](const auto& merge) {
      return std::find(merge->inputs.begin(), merge->inputs.end(), run) != merge->inputs.end();
    });
  };
  std::vector<StoredRuns> levels;
  StoredRuns shares;
  for (const auto& run : runs) {
    if (merged(run)) continue;
    if (run->share != nullptr) {
      shares.push_back(run);
      continue;
    }
    if (levels.size() <= run->level) levels.resize(run->level + 1);
    levels[run->level].push_back(run);
  }
  for (uint32_t level = 0; level < levels.size() && failed_.ok(); ++level) {
    if (levels[level].size() < RunsToMerge(levels[level])) continue;
    if (!HasRoomToMerge(levels[level])) {
      LookForRoomLater();
      continue;
    }
    StartMerge(std::move(levels[level]), level + 1, /*all=*/false);
  }
  if (rewrites_shares_ && !shares.empty() && failed_.ok()) {
    HasRoomToMerge(shares) ? StartMerge(std::move(shares), 0, /*all=*/false) : LookForRoomLater();
  }
}

void RunStore::StartMerge(StoredRuns inputs, uint32_t level, bool all) {
  const RunContents contents = ContentsOf(inputs);
  uint64_t rows = 0;  // That the merge reads.
  Timestamp horizon;
  for (const auto& run : inputs) {
    rows += run->whole().rows;
    level = std::max(level, run->level);
    horizon = std::max(horizon, run->horizon);
  }
  RunWriter writer = NewRun(level, contents, horizon);
  failed_ = writer.Begin();
  if (!failed_.ok()) return;
  writer.HoldWrites();
  SIM_SOMETIMES(!merges_.empty(), "merges-side-by-side");
  RunCopier copier({.stored = inputs}, kv_.Snapshot(), std::move(writer), droppable_);
  const auto larger = [rows](const auto& merge) { return merge->rows > rows; };
  merges_.insert(std::find_if(merges_.begin(), merges_.end(), larger),
                 std::unique_ptr<MergeTask>(new MergeTask{std::move(inputs), rows, all, std::move(copier)}));
  ScheduleMerge();
}

uint64_t RunStore::BytesOfRows(uint64_t rows) const {
  const bool one_graph = !stored_.empty() && ContentsOf(ByKind(stored_).front()).graph != 0;
  const uint64_t orders = one_graph ? kGraphFirstOrders.size() : static_cast<uint64_t>(options_.shape.permutations);
  return rows * orders * (options_.shape.packed ? kPackedRowBytes : kStoredRowBytes);
}

bool RunStore::HasRoomToMerge(const StoredRuns& inputs) const {
  const StatusOr<DiskSpace> space = SpaceOn(kv_.env().disk());
  return !space.ok() || HasRoomFor(*space, BytesOfRows(ContentsOf(inputs).rows));
}

// What goes gives back more than the result takes, so half of the reserve may be used for it.
bool RunStore::HasRoomToMergeAll(uint64_t live_rows) const {
  if (droppable_ < Newest()) return HasRoomToMerge(stored_);  // Much of what is dead has to stay.
  const StatusOr<DiskSpace> space = SpaceOn(kv_.env().disk());
  const uint64_t bytes = BytesOfRows(live_rows);
  return !space.ok() || space->free_bytes + space->reserve_bytes >= ReserveFor(space->total_bytes) / 2 + bytes;
}

void RunStore::LookForRoomLater() {
  SIM_SOMETIMES(true, "merge-without-room");
  if (std::exchange(waits_for_room_, true)) return;
  kv_.env().executor().RunAfter(kRoomInterval, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    waits_for_room_ = false;
    AllowDropBefore(droppable_, live_rows_);
    PickMerges();
  });
}

}  // namespace quadraft::store
