// Turns the setting `preferred-regions` into priorities for leadership. Elections, handovers and
// the placer all follow priorities, so this one rule keeps the leaders of every group in a region.
#ifndef QUADRAFT_CORE_PLACEMENT_REGIONS_H_
#define QUADRAFT_CORE_PLACEMENT_REGIONS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/raft/peer_health.h"

namespace quadraft::placement {

// The most regions that the setting may name.
inline constexpr size_t kPreferredRegionsMax = 32;
static_assert((kPreferredRegionsMax + 1) * raft::kPriorityMax <= raft::kRaisedPriorityMax);

// Returns the priority of a node whose own setting is `priority`. Any node of a better region has a
// higher one, except that a node with the priority zero still leads only if no other can.
inline uint32_t PriorityInRegion(uint32_t priority, std::string_view region,
                                 std::span<const std::string> preferred) {
  const auto found = std::ranges::find(preferred, region);
  const auto position = static_cast<size_t>(found - preferred.begin());
  if (priority == 0 || found == preferred.end() || position >= kPreferredRegionsMax)
    return priority;
  return priority + static_cast<uint32_t>(kPreferredRegionsMax - position) * raft::kPriorityMax;
}

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_REGIONS_H_
