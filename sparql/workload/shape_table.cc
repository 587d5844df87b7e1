#include "sparql/workload/shape_table.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quadraft::sparql {

ShapeTable::Ticket ShapeTable::Begin(const Query& query) {
  const QueryShapeId id = ShapeIdOf(query);
  auto found = entries_.find(id);
  if (found == entries_.end()) {
    if (entries_.size() == kShapesMax) Evict();
    if (entries_.size() == kShapesMax) return {generation_, nullptr};
    Entry entry{.shape = DescribeShape(query), .weight = evicted_weight_};
    found = entries_.emplace(id, std::move(entry)).first;
  }
  ++found->second.running;
  return {generation_, &found->second};
}

void ShapeTable::End(Ticket ticket, const ShapeCounts& counts) {
  if (ticket.generation != generation_) return;
  if (ticket.entry == nullptr) return evicted_.Add(counts);
  --ticket.entry->running;
  ticket.entry->counts.Add(counts);
  ticket.entry->weight += std::max<uint64_t>(counts.time_us, 1);
}

void ShapeTable::Clear() {
  entries_.clear();
  evicted_ = {};
  evicted_weight_ = 0;
  ++generation_;
}

void ShapeTable::Evict() {
  std::vector<std::pair<uint64_t, QueryShapeId>> idle;
  for (const auto& [id, entry] : entries_) {
    if (entry.running == 0) idle.emplace_back(entry.weight, id);
  }
  std::sort(idle.begin(), idle.end());
  idle.resize((idle.size() + 9) / 10);
  for (const auto& [weight, id] : idle) {
    evicted_weight_ = std::max(evicted_weight_, weight);
    evicted_.Add(entries_.extract(id).mapped().counts);
  }
}

}  // namespace quadraft::sparql
