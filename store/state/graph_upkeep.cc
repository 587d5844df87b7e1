// Implements the interfaces of state_roles.h.
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "store/state/graph_state.h"
#include "store/state/range_counter.h"

namespace quadraft::store {

// A space that an entry is moving quads to needs no marks. Its rows are those of the present space,
// or come from a writer.
RunSet GraphState::OwnAndStagedRuns() const {
  RunSet runs = *index_->runs();
  if (staging_ == nullptr || QR_MUTANT("staged-terms-not-marked")) return runs;
  const std::shared_ptr<const RunSet> staged = staging_->index->runs();
  if (staging_->on_state) return *staged;  // These include the state's own.
  runs.recent.insert(runs.recent.end(), staged->recent.begin(), staged->recent.end());
  runs.stored.insert(runs.stored.end(), staged->stored.begin(), staged->stored.end());
  return runs;
}

Status GraphState::PrepareCompaction(bool erase) {
  if (erase) return PrepareErasure(newest());
  DropEarlyWork();
  retention_.ForgetExpiredSpaces();
  QR_RETURN_IF_ERROR(Store(applied_index()));
  index_->AllowDropBefore(Droppable(), meta_.quad_count);
  return OkStatus();
}

// A retired space is never merged, so it goes as a whole. The fold records the new horizon.
Status GraphState::PrepareErasure(Timestamp through) {
  QR_RETURN_IF_ERROR(failed_);
  DropEarlyWork();
  retention_.DropRetired();
  hand_over_.DropBequests();
  QR_RETURN_IF_ERROR(failed_ = DropStaging());
  const Timestamp erased = std::min(through, newest());
  meta_.horizon = std::max(meta_.horizon, erased);
  QR_RETURN_IF_ERROR(failed_ = FoldNow());
  index_->AllowDropBefore(std::max(erased, Droppable()), meta_.quad_count);
  return OkStatus();
}

void GraphState::AddCounter(RangeCounter* counter) {
  counters_.push_back(counter);
  StartCounters();
}

void GraphState::RemoveCounter(RangeCounter* counter) { std::erase(counters_, counter); }

CountedState::Rows GraphState::RowsToCount() const {
  return {kv_, index_->runs(), terms_->dictionary(), partitioner()};
}

void GraphState::StartCounters() {
  if (!PrepareWorkForCounters()) return;
  for (RangeCounter* const counter : counters_) counter->StartIfWaiting();
}

void GraphState::RestartCounters() {
  for (RangeCounter* const counter : counters_) counter->BeginAnew();
}

void GraphState::ReportToCounters(const BucketChanges& changes, bool from_empty) {
  for (RangeCounter* const counter : counters_) {
    if (from_empty) counter->FollowFromEmpty();
    counter->Follow(changes);
  }
}

void GraphState::DetachCounters() {
  for (RangeCounter* const counter : std::exchange(counters_, {})) counter->Detach();
}

}  // namespace quadraft::store
