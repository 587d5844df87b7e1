#include "store/state/store_compaction.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "store/companions/companion_keeper.h"
#include "store/state/graph_state.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

std::shared_ptr<TermCollector> CollectorOf(KvStore& kv) {
  const auto collector = kv.Shared<TermCollector>(
      []() -> StatusOr<std::shared_ptr<TermCollector>> { return NotFound("no state is open"); });
  QR_CHECK(collector.ok()) << Message(collector.status());
  return *collector;
}

// A merge counts each row once for every order that it writes.
uint64_t RowsToMerge(const StoredRuns& runs, bool of_quads) {
  uint64_t rows = 0;
  bool one_graph = true;
  for (const auto& run : runs) {
    rows += run->whole().rows;
    one_graph &= run->graph != 0 && run->graph == runs.front()->graph;
  }
  if (!of_quads) return rows;
  return rows * (one_graph ? kGraphFirstOrders.size() : size_t{kOrderCount});
}

}  // namespace

StoreCompaction::StoreCompaction(KvStore& kv, bool erase)
    : StoreCompaction(kv, erase, Timestamp(UINT64_MAX)) {}

StoreCompaction::StoreCompaction(KvStore& kv, bool erase, Timestamp erased_through)
    : erase_(erase),
      erased_through_(erased_through),
      collector_(CollectorOf(kv)),
      companions_(CompanionKeeper::Of(kv)) {}

StatusOr<CompactionProgress> StoreCompaction::Advance() {
  if (collector_->terms().dictionary()->layout() != Layout::kDense)
    return FailedPrecondition("the store must be converted before it can be compacted");
  while (stage_ != Stage::kFinished) {
    QR_ASSIGN_OR_RETURN(CompactionProgress progress, AdvanceStage());
    if (!progress.finished) return progress;
    stage_ = static_cast<Stage>(static_cast<int>(stage_) + 1);
    done_.clear();
    merge_.reset();
  }
  return CompactionProgress{.finished = true};
}

StatusOr<CompactionProgress> StoreCompaction::AdvanceStage() {
  if (stage_ == Stage::kTerms) return ForgetTerms();
  if (stage_ == Stage::kOldRuns) return AwaitOldRuns();
  if (stage_ == Stage::kCompanions) return PurgeCompanions();
  if (stage_ == Stage::kIndex) {
    if (!merge_) collector_->terms().ReviewIndex(0);
    return MergeAll(collector_->terms().index(), "merges the index of the terms");
  }
  // One state is merged at a time, so that the disk needs room for only one more copy.
  GraphState* const state = NextState();
  if (state == nullptr) return CompactionProgress{.finished = true};
  QR_ASSIGN_OR_RETURN(CompactionProgress progress, MergeState(*state));
  if (std::exchange(progress.finished, false)) done_.insert(state->group());
  return progress;
}

GraphState* StoreCompaction::NextState() const {
  for (GraphState* const state : collector_->states()) {
    if (!done_.contains(state->group())) return state;
  }
  return nullptr;
}

StatusOr<CompactionProgress> StoreCompaction::MergeState(GraphState& state) {
  QR_RETURN_IF_ERROR(state.failed());
  std::string step = StrCat("merges the runs of group ", state.group());
  CompactedState& compacted = state.for_compaction();
  // A snapshot or a large drop may have replaced the space.
  if (merge_ && merge_->space != compacted.quad_index().space()) merge_.reset();
  if (!merge_) {
    QR_RETURN_IF_ERROR(erase_ ? compacted.PrepareErasure(erased_through_)
                              : compacted.PrepareCompaction(/*erase=*/false));
    const QuadIndex& index = compacted.quad_index();
    // A shared run also has the rows of other buckets, which may have been deleted since.
    if (!state.shares_runs() && index.runs()->stored.size() <= 1 &&
        index.stored_rows() == state.whole_content().quads)
      return CompactionProgress{.finished = true, .step = std::move(step)};
  }
  return MergeAll(compacted.quad_index().stored(), std::move(step));
}

StatusOr<CompactionProgress> StoreCompaction::MergeAll(RunStore& runs, std::string step) {
  CompactionProgress progress{.step = std::move(step), .unit = "rows"};
  if (!merge_) {
    progress.finished = runs.runs().empty();
    if (progress.finished) return progress;
    merge_ = {.space = runs.space(),
              .full_merges = runs.full_merges(),
              .rows_merged = runs.rows_merged(),
              .rows = RowsToMerge(runs.runs(), runs.space() != kDenseDictionarySpace)};
    if (!runs.HasRoomToMergeAll())
      return ResourceExhausted(
          "its disk has no room for a second copy of the rows that it merges; enlarge the disk, or "
          "drop graphs that hold most of the data, which needs no such copy");
    runs.MergeAll();
  }
  QR_RETURN_IF_ERROR(runs.failed());
  const Merge merge = merge_.value_or(Merge());
  progress.total = merge.rows;
  progress.done = std::min(merge.rows, runs.rows_merged() - merge.rows_merged);
  progress.finished = runs.full_merges() > merge.full_merges;
  if (progress.finished) {
    merge_.reset();
  } else if (!runs.merging_all()) {
    return ResourceExhausted("its disk became full during a merge: free some space");
  }
  return progress;
}

StatusOr<CompactionProgress> StoreCompaction::ForgetTerms() {
  if (!forgotten_before_) {
    // A round that is running may have marked rows that are gone now.
    collector_->BeginRound();
    forgotten_before_ = collector_->forgotten();
  }
  const TermCollector::Progress round = collector_->progress();
  CompactionProgress progress{.done = round.done, .total = round.total};
  switch (round.phase) {
    case TermCollector::Phase::kIdle:
      QR_RETURN_IF_ERROR(collector_->outcome());
      terms_forgotten_ = collector_->forgotten() - *forgotten_before_;
      progress.finished = true;
      break;
    case TermCollector::Phase::kWaiting:
      progress.step = "waits for running queries";
      progress.blocked_by = kLongReaders;
      break;
    case TermCollector::Phase::kMarking:
      progress.step = "looks for unused terms";
      progress.unit = "rows";
      break;
    case TermCollector::Phase::kSweeping:
      progress.step = "forgets unused terms";
      progress.unit = "terms";
      break;
  }
  return progress;
}

// A sweeper works in order, so one moment without work suffices for each.
CompactionProgress StoreCompaction::AwaitOldRuns() {
  for (const GraphState* const state : collector_->states()) {
    if (!state->sweeps()) done_.insert(state->group());
  }
  return {.finished = NextState() == nullptr && !collector_->terms().sweeps(),
          .step = "deletes the old runs"};
}

// The companions of the old runs stay until they have been merged into those of the new runs.
StatusOr<CompactionProgress> StoreCompaction::PurgeCompanions() {
  if (!companion_mark_) companion_mark_ = companions_->Mark();
  QR_ASSIGN_OR_RETURN(const bool purged, companions_->Purge(*companion_mark_));
  return CompactionProgress{.finished = purged, .step = "rewrites the search indexes"};
}

}  // namespace quadraft::store
