#include "store/runs/quad_index.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

RunContents ContentsOf(const RecentRuns& runs) {
  RunContents contents{.subjects = 0, .graph = runs.empty() ? 0 : runs.front()->graph};
  for (const auto& run : runs) {
    contents.rows += run->size();
    if (run->graph != contents.graph) contents.graph = 0;
    const std::vector<Row>& rows = run->rows[static_cast<size_t>(Permutation::kGspo)];
    for (size_t i = 0; i < rows.size(); ++i) contents.subjects += i == 0 || rows[i].ids[1] != rows[i - 1].ids[1];
  }
  return contents;
}

}  // namespace

StatusOr<std::unique_ptr<QuadIndex>> QuadIndex::Open(KvStore& kv, GroupId group, SpaceId space,
                                                     const Options& options, OnOldRun on_old_run) {
  return Make(kv, group, space, options, std::move(on_old_run), nullptr);
}

StatusOr<std::unique_ptr<QuadIndex>> QuadIndex::OpenStaged(KvStore& kv, GroupId group, const QuadIndex& under,
                                                           OnOldRun on_old_run) {
  return Make(kv, group, under.space(), under.options_, std::move(on_old_run), &under);
}

StatusOr<std::unique_ptr<QuadIndex>> QuadIndex::Make(KvStore& kv, GroupId group, SpaceId space,
                                                     const Options& options, OnOldRun on_old_run,
                                                     const QuadIndex* under) {
  std::unique_ptr<QuadIndex> index(new QuadIndex(kv, options));
  QuadIndex* const self = index.get();
  self->under_ = under;
  QR_ASSIGN_OR_RETURN(
      index->stored_,
      RunStore::Open(kv, group, space,
                     {.shape = options.layout == Layout::kDense ? kDenseQuadShape : kQuadShape,
                      .block_rows = options.block_rows,
                      .merged_rows_per_slice = options.merged_rows_per_slice,
                      .dead_rows_min = options.recent_rows_max / 8,
                      .staged = under != nullptr,
                      .shared_runs = options.shared_runs},
                     {.on_old_run = std::move(on_old_run), .on_change = [self] { self->Changed(); }},
                     under == nullptr ? nullptr : under->stored_.get()));
  return index;
}

std::shared_ptr<const RunSet> QuadIndex::runs() const {
  std::shared_ptr<const RunSet> under;
  if (under_ != nullptr) under = under_->runs();
  if (taken_ == nullptr || taken_under_ != under) {
    RunSet set{.stored = stored_->runs()};
    for (const RunCopier& fold : folds_) set.recent.insert(set.recent.end(), fold.inputs().recent.begin(), fold.inputs().recent.end());
    set.recent.insert(set.recent.end(), recent_.begin(), recent_.end());
    if (under != nullptr) {
      set.recent.insert(set.recent.end(), under->recent.begin(), under->recent.end());
      set.stored.insert(set.stored.end(), under->stored.begin(), under->stored.end());
    }
    taken_under_ = std::move(under);
    taken_ = std::make_shared<const RunSet>(std::move(set));
  }
  return taken_;
}

const std::shared_ptr<const RunSet>& QuadIndex::user_runs() const {
  if (taken_for_users_ == nullptr || under_ != nullptr) taken_for_users_ = UserRunsOf(runs());
  return taken_for_users_;
}

std::shared_ptr<const RunSet> UserRunsOf(std::shared_ptr<const RunSet> runs) {
  const auto internal = [](const auto& run) { return IsInternal(*run); };
  if (std::ranges::none_of(runs->recent, internal) && std::ranges::none_of(runs->stored, internal)) return runs;
  RunSet set = *runs;
  std::erase_if(set.recent, internal);
  if (!QR_MUTANT("internal-quad-visible")) std::erase_if(set.stored, internal);
  return std::make_shared<const RunSet>(std::move(set));
}

void QuadIndex::Add(const std::vector<QuadChange>& changes) {
  if (changes.empty()) return;
  recent_rows_ += changes.size();
  AddRecentChanges(changes, &recent_);
  Changed();
}

void QuadIndex::Add(std::shared_ptr<const RecentRun> run) {
  recent_rows_ += run->size();
  AddRecent(std::move(run), &recent_);
  Changed();
}

Status QuadIndex::BeginFold() {
  QR_CHECK(!folding()) << "a fold is under way";
  QR_RETURN_IF_ERROR(failed());
  const auto begin = [this](RecentRuns runs) {
    RunWriter writer = stored_->NewRun(ContentsOf(runs));
    folds_.emplace_back(RunSet{.recent = std::move(runs)}, nullptr, std::move(writer), stored_->droppable());
  };
  const auto users = std::ranges::find_if_not(recent_, [](const auto& run) { return IsInternal(*run); });
  if (users != recent_.begin()) begin({recent_.begin(), users});
  // The rows of a load into one graph get a run of their own, which has half of the orders.
  const auto bulk = std::find_if(users, recent_.end(), [](const auto& run) { return run->graph != 0 && run->size() >= kBulkRunRows; });
  auto others = users;
  if (bulk != recent_.end() && options_.layout == Layout::kDense) {
    others = std::stable_partition(users, recent_.end(), [graph = (*bulk)->graph](const auto& run) { return run->graph == graph; });
    begin({users, others});
  }
  if (others != recent_.end() || folds_.empty()) begin({others, recent_.end()});
  recent_.clear();
  recent_rows_ = 0;
  DrawFoldRows();
  Changed();
  for (RunCopier& fold : folds_) QR_RETURN_IF_ERROR(failed_ = fold.writer().Begin());
  OffloadFold();
  return OkStatus();
}

// The job has a queue of its own, because writes depend on it and must not wait for slices of merges.
void QuadIndex::OffloadFold() {
  std::vector<RunCopier*> offloaded;
  for (RunCopier& fold : folds_) {
    if (!fold.writer().has_table()) continue;
    fold.writer().HoldWrites();
    offloaded.push_back(&fold);
  }
  if (offloaded.empty()) return;
  auto write = [this, offloaded] {
    for (RunCopier* const fold : offloaded) {
      while (offloaded_fold_.ok() && !fold->writer().sealed()) offloaded_fold_ = fold->CopySome(SIZE_MAX).status();
    }
  };
  const auto queue = std::make_shared<BackgroundWork>(kv_.env().executor(), 1, kv_.budget());
  fold_job_ = queue->Run(std::move(write), [] {}, {WorkKind::kFold, stored_->group()}, /*urgent=*/true);
}

StatusOr<bool> QuadIndex::FoldSlice() {
  QR_RETURN_IF_ERROR(failed());
  fold_job_.Cancel();
  QR_RETURN_IF_ERROR(failed_ = offloaded_fold_);
  const auto is_sealed = [](RunCopier& fold) { return fold.writer().sealed(); };
  const auto fold = std::ranges::find_if_not(folds_, is_sealed);
  if (fold == folds_.end()) return true;
  const size_t rows_max = options_.folded_rows_per_slice;
  failed_ = fold->CopySome(SIM_MAYBE("short-fold-slice") ? std::min<size_t>(rows_max, 16) : rows_max).status();
  QR_RETURN_IF_ERROR(failed_);
  return std::ranges::all_of(folds_, is_sealed);
}

Status QuadIndex::FinishFold(KvBatch* more) {
  QR_CHECK(folding() && folds_.back().writer().complete());
  QR_RETURN_IF_ERROR(failed());
  std::vector<RunWriter*> writers;
  for (RunCopier& fold : folds_) {
    uint64_t rows = 0;
    for (const auto& run : fold.inputs().recent) rows += run->size();
    dropped_rows_ += rows - std::min(rows, fold.writer().rows());
    writers.push_back(&fold.writer());
  }
  failed_ = stored_->AddAll(writers, more);
  QR_RETURN_IF_ERROR(failed_);  // The rows stay in memory: views go on to tell the truth.
  folds_.clear();
  Changed();
  return OkStatus();
}

Status QuadIndex::Fold(KvBatch* more) {
  QR_CHECK(!folding() || recent_.empty()) << "rows have come during the fold";
  if (!folding() && recent_.empty()) {
    QR_RETURN_IF_ERROR(failed());
    failed_ = kv_.Write(more, false);
    return failed_;
  }
  if (!folding()) QR_RETURN_IF_ERROR(BeginFold());
  for (bool done = false; !done;) {
    QR_ASSIGN_OR_RETURN(done, FoldSlice());
  }
  return FinishFold(more);
}

Status QuadIndex::Adopt(QuadIndex* staged, KvBatch* more) {
  QR_CHECK(recent_.empty() && !folding() && staged->recent_.empty() && !staged->folding());
  QR_RETURN_IF_ERROR(failed());
  failed_ = stored_->Adopt(staged->stored_.get(), more);
  return failed_;
}

uint64_t QuadIndex::stored_rows() const {
  uint64_t rows = 0;
  for (const auto& run : stored_->runs()) rows += run->rows;
  return rows;
}

}  // namespace quadraft::store
