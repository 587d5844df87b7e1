#include "store/state/space_merge.h"

#include <algorithm>
#include <utility>

namespace quadraft::store {

void SpaceMerge::AddRetired(const RetiredSpace& space, const KvSnapshot& snapshot) {
  Space& added = retired_.emplace_back();
  added.end = space.until.Next().value();
  for (const auto& run : space.runs->stored)
    added.merge.AddPaced(RunCursor(*run, snapshot, Permutation::kSpog, {}));
}

Status SpaceMerge::SeekTo(std::span<const uint64_t> target) {
  for (Space& space : retired_) QR_RETURN_IF_ERROR(space.merge.SeekTo(target));
  return present_.merge.SeekTo(target);
}

uint64_t SpaceMerge::TakeSkippedRows() {
  uint64_t rows = present_.merge.TakeSkippedRows();
  for (Space& space : retired_) rows += space.merge.TakeSkippedRows();
  return rows;
}

StatusOr<bool> SpaceMerge::NextOfAll() {
  const KeyIds* least = nullptr;
  QR_RETURN_IF_ERROR(Advance(&present_, &least));
  for (Space& space : retired_) QR_RETURN_IF_ERROR(Advance(&space, &least));
  if (least == nullptr) return false;
  ids_ = *least;
  toggles_.clear();
  TakeToggles(&present_);
  for (Space& space : retired_) TakeToggles(&space);
  std::ranges::sort(toggles_);
  return true;
}

Status SpaceMerge::Advance(Space* space, const KeyIds** least) {
  if (std::exchange(space->taken, false)) {
    QR_ASSIGN_OR_RETURN(space->has_quad, space->merge.Next());
  }
  if (space->has_quad && (*least == nullptr || space->merge.ids() < **least))
    *least = &space->merge.ids();
  return OkStatus();
}

// Rows that cancel out are kept, because a later snapshot of changes finds a quad by them.
void SpaceMerge::TakeToggles(Space* space) {
  space->taken = space->has_quad && space->merge.ids() == ids_;
  if (!space->taken) return;
  const std::vector<uint64_t>& own = space->merge.toggles();
  for (const uint64_t at : own) toggles_.push_back(std::min(at, space->end));
  if (space != &present_ && own.size() % 2 == 1) toggles_.push_back(space->end);
}

}  // namespace quadraft::store
