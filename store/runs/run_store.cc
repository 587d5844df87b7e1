#include "store/runs/run_store.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"

namespace quadraft::store {
namespace {

constexpr Duration kPause = milliseconds(1);  // So that requests come in between.
constexpr Duration kRoomInterval = seconds(1);
constexpr uint64_t kLivePerDeadWhenLow = 4;
constexpr uint64_t kStoredRowBytes = 24;  // Of one permutation, about, in LevelDB's tables.

}  // namespace

StatusOr<std::unique_ptr<RunStore>> RunStore::Open(KvStore& kv, GroupId group, SpaceId space,
                                                   const Options& options, Hooks hooks,
                                                   const RunStore* beside) {
  std::unique_ptr<RunStore> store(new RunStore(kv, group, space, options, std::move(hooks)));
  store->next_run_ = beside == nullptr ? std::make_shared<RunId>(1) : beside->next_run_;
  RunId& next_run = *store->next_run_;
  QR_ASSIGN_OR_RETURN(store->stored_,
                      LoadRuns(kv, space, options.shape, options.staged ? kStagedRunKind : kRunKind));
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
  return store;
}

RunWriter RunStore::NewRun(uint32_t level, uint64_t rows_max, Timestamp horizon) {
  const uint32_t block_rows =
      SIM_MAYBE("tiny-index-blocks") ? std::min(8u, options_.block_rows) : options_.block_rows;
  return RunWriter(kv_, {group_, space_, (*next_run_)++, level, horizon, options_.staged},
                   options_.shape, rows_max, block_rows);
}

Status RunStore::Add(RunWriter* writer, KvBatch* more) {
  QR_RETURN_IF_ERROR(failed_);
  const RunId id = writer->id();
  const Timestamp horizon = writer->horizon();
  std::shared_ptr<const StoredRun> run;
  KvBatch batch;
  if (writer->rows() > 0) run = writer->Finish(&batch);
  if (QR_MUTANT("applied-index-written-apart")) QR_RETURN_IF_ERROR(failed_ = kv_.Write(more, false));
  batch.Append(*more);
  failed_ = kv_.Write(&batch, false);
  QR_RETURN_IF_ERROR(failed_);
  if (run != nullptr) {
    const auto behind = [id](const auto& stored) { return stored->id > id; };
    stored_.insert(std::find_if(stored_.begin(), stored_.end(), behind), run);
  } else {
    SIM_SOMETIMES(true, "fold-left-nothing");
    hooks_.on_old_run(space_, id);
  }
  horizon_ = std::max(horizon_, horizon);
  hooks_.on_change();
  PickMerges();
  return run != nullptr ? PayFor(*run) : failed_;
}

Status RunStore::PayFor(const StoredRun& added) {
  uint32_t levels = 1;
  for (const auto& run : stored_) levels = std::max(levels, run->level + 1);
  const uint64_t owed = added.rows * static_cast<uint64_t>(options_.shape.permutations) * levels;
  rows_owed_ += owed;
  rows_owed_max_ = kRunsOwedMax * owed;
  uint64_t paid = 0;
  while (!merges_.empty() && rows_owed_ > rows_owed_max_ && paid < kPaidAtOnceMax * owed && failed_.ok()) {
    SIM_SOMETIMES(true, "merge-hurried");
    const uint64_t before = rows_merged_;
    failed_ = MergeSlice();
    // A slice without rows is one of a long filter: work, too.
    paid += rows_merged_ > before ? rows_merged_ - before : options_.merged_rows_per_slice;
  }
  return failed_;
}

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
  PickMerges();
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
  for (const auto& merge : std::exchange(merges_, {})) hooks_.on_old_run(space_, merge->writer.id());
}

void RunStore::AllowDropBefore(Timestamp horizon, uint64_t live_rows) {
  droppable_ = std::max(droppable_, horizon);
  live_rows_ = live_rows;
  const auto all = [](const auto& merge) { return merge->all; };
  if (!failed_.ok() || std::any_of(merges_.begin(), merges_.end(), all) || !WorthMergingAll(live_rows)) return;
  if (!HasRoomToMergeAll(live_rows)) return LookForRoomLater();
  SIM_SOMETIMES(true, "all-runs-merged");
  SIM_SOMETIMES(!merges_.empty(), "merge-given-up");
  all_merged_at_ = droppable_;
  GiveUpMerges();
  StartMerge(stored_, 0, /*all=*/true);
}

bool RunStore::ReviewDeadRows(Timestamp horizon) {
  if (std::ranges::any_of(merges_, [](const auto& merge) { return merge->all; })) return false;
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

void RunStore::PickMerges() {
  const auto merged = [this](const auto& run) {
    return std::any_of(merges_.begin(), merges_.end(), [&run](const auto& merge) {
      return std::find(merge->inputs.begin(), merge->inputs.end(), run) != merge->inputs.end();
    });
  };
  std::vector<StoredRuns> levels;
  for (const auto& run : stored_) {
    if (merged(run)) continue;
    if (levels.size() <= run->level) levels.resize(run->level + 1);
    levels[run->level].push_back(run);
  }
  for (uint32_t level = 0; level < levels.size() && failed_.ok(); ++level) {
    if (levels[level].size() < kRunsPerLevel) continue;
    if (!HasRoomToMerge(levels[level])) {
      LookForRoomLater();
      continue;
    }
    StartMerge(std::move(levels[level]), level + 1, /*all=*/false);
  }
  if (merges_.empty()) rows_owed_ = 0;
}

void RunStore::StartMerge(StoredRuns inputs, uint32_t level, bool all) {
  uint64_t rows = 0;
  Timestamp horizon;
  for (const auto& run : inputs) {
    rows += run->rows;
    level = std::max(level, run->level);
    horizon = std::max(horizon, run->horizon);
  }
  RunWriter writer = NewRun(level, rows, horizon);
  failed_ = writer.Begin();
  if (!failed_.ok()) return;
  SIM_SOMETIMES(!merges_.empty(), "merges-side-by-side");
  const auto larger = [rows](const auto& merge) { return merge->rows > rows; };
  merges_.insert(std::find_if(merges_.begin(), merges_.end(), larger),
                 std::unique_ptr<MergeTask>(new MergeTask{
                     std::move(inputs), rows, all, kv_.Snapshot(), droppable_, std::move(writer), 0, {}}));
  ScheduleMerge();
}

bool RunStore::HasRoomToMerge(const StoredRuns& inputs) const {
  uint64_t rows = 0;
  for (const auto& run : inputs) rows += run->rows;
  const StatusOr<DiskSpace> space = SpaceOn(kv_.env().disk());
  return !space.ok() || HasRoomFor(*space, rows * static_cast<uint64_t>(options_.shape.permutations) * kStoredRowBytes);
}

// What goes gives back more than the result takes, so half of the reserve may be used for it.
bool RunStore::HasRoomToMergeAll(uint64_t live_rows) const {
  if (droppable_ < Newest()) return HasRoomToMerge(stored_);  // Much of what is dead has to stay.
  const StatusOr<DiskSpace> space = SpaceOn(kv_.env().disk());
  const uint64_t bytes = live_rows * static_cast<uint64_t>(options_.shape.permutations) * kStoredRowBytes;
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

void RunStore::ScheduleMerge() {
  if (scheduled_ || merges_.empty()) return;
  scheduled_ = true;
  kv_.env().executor().RunAfter(kPause, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    scheduled_ = false;
    if (!merges_.empty() && RoomOn(kv_.env().disk()) == DiskRoom::kNone) {
      GiveUpMerges();  // Others have filled the disk: what is written so far only takes space.
      return LookForRoomLater();
    }
    if (!merges_.empty() && failed_.ok() && !kv_.lags()) failed_ = MergeSlice();
    if (failed_.ok()) ScheduleMerge();
  });
}

Status RunStore::MergeSlice() {
  const uint64_t growth = std::min(rows_owed_, rows_owed_max_) * (kSliceGrowthMax - 1) / rows_owed_max_;
  size_t rows_max = options_.merged_rows_per_slice * (1 + growth);
  if (SIM_MAYBE("short-merge-slice")) rows_max = std::min<size_t>(rows_max, 16);
  MergeTask& task = *merges_.front();
  if (task.writer.complete()) return FinishMerge();
  const auto permutation = static_cast<Permutation>(task.permutation);
  if (!task.merge) {
    task.merge.emplace();
    for (const auto& run : task.inputs)
      task.merge->Add(RunCursor(*run, *task.snapshot, permutation, {}));
    QR_RETURN_IF_ERROR(task.merge->SeekTo({}));
  }
  for (size_t rows = 0; rows < rows_max;) {
    QR_ASSIGN_OR_RETURN(const bool found, task.merge->Next());
    if (!found) {
      QR_RETURN_IF_ERROR(task.writer.EndPermutation());
      task.merge.reset();
      ++task.permutation;
      return task.writer.complete() ? FinishMerge() : OkStatus();
    }
    const size_t toggles = task.merge->toggles().size();
    rows += toggles;
    rows_merged_ += toggles;
    rows_owed_ -= std::min<uint64_t>(rows_owed_, toggles);
    task.writer.NoteDropped(DropToggles(task.merge->mutable_toggles(), task.droppable.value()));
    SIM_SOMETIMES(task.merge->toggles().size() < toggles, "old-versions-dropped");
    if (QR_MUTANT("merge-drops-returned") && toggles == 3) continue;
    for (const uint64_t at : task.merge->toggles())
      QR_RETURN_IF_ERROR(task.writer.Add({task.merge->ids(), at}));
  }
  return OkStatus();
}

// A slice of the filter, or the end.
Status RunStore::FinishMerge() {
  QR_ASSIGN_OR_RETURN(const bool more, merges_.front()->writer.WriteFilterSlice());
  if (more) return OkStatus();
  const std::unique_ptr<MergeTask> task = std::move(merges_.front());
  merges_.erase(merges_.begin());
  const RunId id = task->writer.id();
  const uint64_t run_rows = task->writer.rows();
  const Timestamp horizon = task->writer.horizon();
  KvBatch batch;
  std::shared_ptr<const StoredRun> run;
  if (run_rows > 0) run = task->writer.Finish(&batch);
  for (const auto& input : task->inputs) {
    batch.Delete(KeyOf(input->id));
    batch.Put(OldRunKey(group_, space_, input->id), EncodeRunExtent(*input));
  }
  QR_RETURN_IF_ERROR(kv_.Write(&batch, false));
  SIM_SOMETIMES(true, "runs-merged");
  const bool all = QR_MUTANT("merge-replaces-all-runs");
  std::erase_if(stored_, [&](const auto& stored) {
    return all || std::find(task->inputs.begin(), task->inputs.end(), stored) != task->inputs.end();
  });
  if (run != nullptr) {
    stored_.push_back(std::move(run));
    std::sort(stored_.begin(), stored_.end(), [](const auto& a, const auto& b) { return a->id < b->id; });
  } else {
    hooks_.on_old_run(space_, id);
  }
  if (task->all) rows_after_all_ = run_rows;
  horizon_ = std::max(horizon_, horizon);
  hooks_.on_change();
  for (const auto& input : task->inputs) hooks_.on_old_run(space_, input->id);
  PickMerges();
  return failed_;
}

}  // namespace quadraft::store
