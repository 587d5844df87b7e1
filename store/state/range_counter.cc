// A counter's sum has two parts: a pass over the runs that the state had at one moment between two
// entries, and the changes of all later entries. A large entry that was being worked out at that
// moment has not recorded its changes, so the pass starts only after that entry.
#include "store/state/range_counter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/sim_points.h"
#include "store/kv/background_work.h"
#include "store/runs/run_cursor.h"
#include "store/state/graph_state.h"
#include "store/state/quad_sums.h"

namespace quadraft::store {
namespace {

// A worker reads this many rows at a time, which takes some milliseconds.
constexpr uint64_t kCountedRowsPerSlice = 8u << 10;
constexpr uint64_t kCountedRowsPerShortSlice = 16;

}  // namespace

struct RangeCounter::Pass {
  Status Begin() {
    for (const auto& run : runs->recent) merge.Add(RunCursor(*run, Permutation::kSpog, {}));
    for (const auto& run : runs->stored)
      merge.AddPaced(RunCursor(*run, *snapshot, Permutation::kSpog, {}));
    return merge.SeekTo({});
  }

  StatusOr<RangeSum> CountSome(uint32_t first_bucket, uint64_t rows_max) {
    if (!std::exchange(begun, true)) QR_RETURN_IF_ERROR(Begin());
    std::vector<TermId> ids;
    BucketMemo memo;
    for (slice_rows = 0; slice_rows < rows_max;) {
      QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
      ended = !found;
      if (ended) break;
      slice_rows += merge.toggles().size() + merge.TakeSkippedRows();
      if (merge.toggles().size() % 2 == 0) continue;
      const IdQuad quad = QuadOf(merge.ids(), Permutation::kSpog);
      QR_ASSIGN_OR_RETURN(const uint32_t bucket, terms->BucketOfQuad(partitioner, quad, &memo));
      if (bucket >= first_bucket) ids.insert(ids.end(), quad.begin(), quad.end());
    }
    return SumOfQuads(*terms, ids);
  }

  std::shared_ptr<const RunSet> runs;
  std::shared_ptr<const KvSnapshot> snapshot;
  // Holding the dictionary keeps the terms of the runs from being forgotten.
  std::shared_ptr<const Dictionary> terms;
  Partitioner partitioner;
  std::shared_ptr<BackgroundWork> work;
  uint64_t rows = 0, rows_counted = 0;

  // The worker owns the following members while `job` is pending.
  RunMerge merge;
  bool begun = false, ended = false;
  uint64_t slice_rows = 0;
  StatusOr<RangeSum> slice_sum = RangeSum();

  // This is the last member, so that its worker has stopped before the others are destroyed.
  BackgroundJob job;
};

RangeCounter::RangeCounter(GraphState& state, uint32_t first_bucket)
    : state_(&state), first_bucket_(first_bucket) {
  state.for_counters().AddCounter(this);
}

RangeCounter::~RangeCounter() {
  if (state_ != nullptr) state_->for_counters().RemoveCounter(this);
}

const Status& RangeCounter::status() const { return status_.ok() ? state_->failed() : status_; }

double RangeCounter::share() const {
  if (waiting_ || !status().ok()) return 0;
  if (pass_ == nullptr) return 1;
  const uint64_t rows = std::max(pass_->rows, pass_->rows_counted) + 1;
  return static_cast<double>(pass_->rows_counted) / static_cast<double>(rows);
}

std::optional<RangeSum> RangeCounter::sum() const {
  if (waiting_ || pass_ != nullptr || !status().ok()) return std::nullopt;
  return sum_;
}

void RangeCounter::StartIfWaiting() {
  if (!waiting_ || !status().ok()) return;
  waiting_ = false;
  sum_ = {};
  pass_ = std::make_unique<Pass>();
  const CountedState::Rows rows = state_->for_counters().RowsToCount();
  pass_->runs = rows.runs;
  pass_->snapshot = rows.kv.Snapshot();
  pass_->terms = rows.terms;
  pass_->partitioner = rows.partitioner;
  pass_->work = BackgroundWork::Of(rows.kv);
  for (const auto& run : pass_->runs->recent) pass_->rows += run->size();
  for (const auto& run : pass_->runs->stored) pass_->rows += run->whole().rows;
  CountSlice();
}

void RangeCounter::CountSlice() {
  Pass& pass = *pass_;
  const uint64_t rows_max =
      SIM_MAYBE("short-merge-slice") ? kCountedRowsPerShortSlice : kCountedRowsPerSlice;
  auto count = [&pass, first = first_bucket_, rows_max] {
    pass.slice_sum = pass.CountSome(first, rows_max);
  };
  auto collect = [this, &pass] {
    if (!pass.slice_sum.ok()) return Fail(pass.slice_sum.status());
    sum_.Add(*pass.slice_sum);
    pass.rows_counted += pass.slice_rows;
    pass.ended ? pass_.reset() : CountSlice();
  };
  pass.job = pass.work->Run(count, collect);
}

void RangeCounter::BeginAnew() {
  pass_.reset();
  waiting_ = true;
}

// What a waiting counter adds here is discarded when it starts.
void RangeCounter::Follow(const BucketChanges& changes) {
  const StatusOr<RangeSum> difference = changes.From(first_bucket_);
  difference.ok() ? sum_.Add(*difference) : Fail(difference.status());
}

void RangeCounter::FollowFromEmpty() {
  pass_.reset();
  waiting_ = false;
  sum_ = {};
}

void RangeCounter::Detach() {
  Fail(Unavailable("the replica of group ", state_->group(), " is closed on this node"));
  state_ = nullptr;
}

void RangeCounter::Fail(const Status& status) {
  status_.Update(status);
  pass_.reset();
}

}  // namespace quadraft::store
