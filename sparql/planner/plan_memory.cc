#include "sparql/planner/plan_memory.h"

#include <algorithm>

namespace quadraft::sparql {

std::shared_ptr<const LearnedRows> PlanMemory::RowsOf(uint64_t shape) const {
  const std::lock_guard lock(mutex_);
  const auto found = places_.find(shape);
  return found == places_.end() ? nullptr : shapes_[found->second].rows;
}

Observations PlanMemory::TimesOf(uint64_t shape) const {
  const std::lock_guard lock(mutex_);
  const auto found = places_.find(shape);
  return found == places_.end() ? Observations() : shapes_[found->second].times;
}

size_t PlanMemory::shape_count() const {
  const std::lock_guard lock(mutex_);
  return shapes_.size();
}

PlanMemory::Shape& PlanMemory::FindOrAdd(uint64_t shape) {
  if (const auto found = places_.find(shape); found != places_.end()) return shapes_[found->second];
  if (shapes_.size() < shapes_max_) {
    places_[shape] = shapes_.size();
    return shapes_.emplace_back(Shape{.shape = shape});
  }
  const auto oldest = std::ranges::min_element(shapes_, {}, &Shape::learned_at);
  places_.erase(oldest->shape);
  places_[shape] = static_cast<size_t>(oldest - shapes_.begin());
  return *oldest = Shape{.shape = shape};
}

void PlanMemory::Learn(uint64_t shape, std::span<const ObservedRows> rows,
                       const std::optional<Observation>& time) {
  const std::lock_guard lock(mutex_);
  Shape& known = FindOrAdd(shape);
  known.learned_at = ++queries_;
  if (time) known.times.Add(*time);
  const auto is_known = [&known](const ObservedRows& one) {
    const Observations* const seen = known.rows == nullptr ? nullptr : known.rows->Find(one.key);
    return seen != nullptr && seen->Has(one.rows);
  };
  if (std::ranges::all_of(rows, is_known)) return;
  auto next = std::make_shared<LearnedRows>(known.rows == nullptr ? LearnedRows() : *known.rows);
  for (const ObservedRows& one : rows) next->Add(one.key, one.rows);
  known.rows = std::move(next);
}

std::shared_ptr<PlanMemory> PlanMemories::For(const auth::GraphRights* rights) {
  if (rights == nullptr || rights->SeesStoreAsItIs()) return unrestricted_;
  Hash128 grants = Fingerprint(rights->dataset().value_or(""));
  for (const auth::Grant& grant : rights->grants()) grants.Add(Fingerprint(grant.Text()));
  const std::lock_guard lock(mutex_);
  const auto found =
      std::ranges::find(restricted_, grants, [](const auto& one) { return one.first; });
  if (found != restricted_.end()) {
    std::rotate(found, found + 1, restricted_.end());
  } else {
    if (restricted_.size() == kRestrictedMemoriesMax) restricted_.erase(restricted_.begin());
    restricted_.emplace_back(grants, std::make_shared<PlanMemory>(kRestrictedShapesMax));
  }
  return restricted_.back().second;
}

}  // namespace quadraft::sparql
