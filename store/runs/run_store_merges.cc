// The part of RunStore that carries out the merges which run_store.cc has chosen.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/runs/run_horizon.h"
#include "store/runs/run_store.h"
#include "store/runs/run_watcher.h"
#include "store/runs/shared_runs.h"

namespace quadraft::store {
namespace {

// Requests are served between two slices.
constexpr Duration kMergePauseMin = milliseconds(1);
// A paused merge checks this often whether it has fallen behind.
constexpr Duration kMergePauseMax = milliseconds(20);
// A worker does the rows of this many slices at a time.
constexpr size_t kOffloadedSlices = 64;

}  // namespace

void RunStore::ScheduleMerge(Duration pause) {
  if (scheduled_ || merges_.empty() || !failed_.ok()) return;
  scheduled_ = true;
  kv_.env().executor().RunAfter(
      std::clamp(pause, kMergePauseMin, kMergePauseMax),
      [this, alive = std::weak_ptr<bool>(alive_)] {
        if (alive.expired()) return;
        scheduled_ = false;
        if (!merges_.empty() && RoomOn(kv_.env().disk()) == DiskRoom::kNone) {
          GiveUpMerges();  // Others have filled the disk: what is written so far only takes space.
          return LookForRoomLater();
        }
        OffloadSlice();
      });
}

size_t RunStore::SliceRows() const {
  const uint64_t growth =
      std::min(rows_owed_, rows_owed_max_) * (kSliceGrowthMax - 1) / rows_owed_max_;
  return options_.merged_rows_per_slice * (1 + growth);
}

// One slice of a store is on a worker at a time, and its end schedules the next.
void RunStore::OffloadSlice() {
  const auto offloaded = [](const auto& merge) { return merge->job.pending(); };
  if (merges_.empty() || !failed_.ok() || std::ranges::any_of(merges_, offloaded)) return;
  MergeTask& task = *merges_.front();
  if (kv_.lags()) return ScheduleMerge();
  if (task.copier.writer().sealed()) {
    failed_ = FinishMerge();
    return ScheduleMerge();
  }
  // With half of the allowed debt the merges stop pausing, because a writer would soon have to
  // merge on the loop.
  const bool behind = 2 * rows_owed_ >= rows_owed_max_;
  const WorkAccount account{WorkKind::kMerge, group_};
  // The pause is taken here and not in the queue, where a slice would go on pausing however far the
  // merges fell behind.
  if (const Duration pause = kv_.budget()->Pause(account); !behind && pause > Duration(0))
    return ScheduleMerge(pause);
  const size_t wanted = SIM_MAYBE("short-merge-slice") ? 16 : SliceRows() * kOffloadedSlices;
  const size_t rows_max = behind ? wanted : kv_.budget()->Portion(account, wanted);
  task.job = background_->Run([&task, rows_max] { task.copied = task.copier.CopySome(rows_max); },
                              [this, &task] {
                                failed_.Update(Collect(task));
                                ScheduleMerge();
                              },
                              account, /*urgent=*/true);
}

Status RunStore::Collect(MergeTask& task) {
  QR_ASSIGN_OR_RETURN(const size_t rows, std::exchange(task.copied, size_t{0}));
  rows_merged_ += rows;
  rows_owed_ -= std::min<uint64_t>(rows_owed_, rows);
  return task.copier.writer().WriteFullBatch();
}

// Does a slice on the loop, because the workers do not keep up.
Status RunStore::MergeSlice() {
  const WorkBudget::Slice slice(*kv_.budget(), {WorkKind::kMerge, group_});
  MergeTask& task = *merges_.front();
  task.job.Cancel();
  QR_RETURN_IF_ERROR(Collect(task));
  if (task.copier.writer().sealed()) return FinishMerge();
  task.copied = task.copier.CopySome(SIM_MAYBE("short-merge-slice") ? 16 : SliceRows());
  return Collect(task);
}

// The sweeper decides whether another space still needs a run.
Status RunStore::Retire(const StoredRuns& inputs, KvBatch* batch) const {
  ShareChanges shares(kv_, batch);
  for (const auto& input : inputs) {
    const StoredRun& whole = input->whole();
    SIM_SOMETIMES(input->share != nullptr, "shared-run-rewritten");
    if (input->share == nullptr) {
      batch->Delete(KeyOf(input->id));
    } else {
      QR_RETURN_IF_ERROR(shares.Remove({space_, input->id}, {whole.space, whole.id}));
    }
    batch->Put(OldRunKey(group_, whole.space, whole.id), EncodeRunExtent(whole));
  }
  return OkStatus();
}

// A slice of the filter, or the end.
Status RunStore::FinishMerge() {
  QR_ASSIGN_OR_RETURN(const bool more, merges_.front()->copier.writer().WriteFilterSlice());
  if (more) return OkStatus();
  const std::unique_ptr<MergeTask> task = std::move(merges_.front());
  merges_.erase(merges_.begin());
  const RunId id = task->copier.writer().id();
  const uint64_t run_rows = task->copier.writer().rows();
  const Timestamp horizon = task->copier.writer().horizon();
  KvBatch batch;
  std::shared_ptr<const StoredRun> run;
  if (run_rows > 0) run = task->copier.writer().Finish(&batch);
  if (run == nullptr) PutHorizon(space_, std::max(horizon_, horizon), &batch);
  QR_RETURN_IF_ERROR(Retire(task->inputs, &batch));
  QR_RETURN_IF_ERROR(kv_.Write(&batch, false));
  SIM_SOMETIMES(true, "runs-merged");
  if (const auto watcher = RunWatcher::Of(kv_)) watcher->RunsMerged(task->inputs, run.get());
  const bool all = QR_MUTANT("merge-replaces-all-runs");
  std::erase_if(stored_, [&](const auto& stored) {
    return all || std::find(task->inputs.begin(), task->inputs.end(), stored) != task->inputs.end();
  });
  if (run != nullptr) {
    stored_.push_back(std::move(run));
    std::sort(stored_.begin(), stored_.end(),
              [](const auto& a, const auto& b) { return a->id < b->id; });
  } else {
    hooks_.on_old_run(space_, id);
  }
  if (task->all) rows_of_finished_kinds_ += run_rows;
  if (task->all && !merging_all()) {
    rows_after_all_ = rows_of_finished_kinds_;
    ++full_merges_;
  }
  dropped_rows_ += task->rows - std::min(task->rows, run_rows);
  horizon_ = std::max(horizon_, horizon);
  hooks_.on_change();
  for (const auto& input : task->inputs) hooks_.on_old_run(input->whole().space, input->whole().id);
  PickMerges();
  return failed_;
}

}  // namespace quadraft::store
