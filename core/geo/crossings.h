// Predicts what a call of GEOS costs. GEOS makes a node for each crossing of two edges, and n edges
// may have n * n / 2. It reports no memory, and cannot be interrupted while it links the nodes. So
// the crossings are counted first, which the Budget can interrupt.
//
//   QR_RETURN_IF_ERROR(CheckCrossings({&a, &b}, "an intersection"));
#ifndef QUADRAFT_CORE_GEO_CROSSINGS_H_
#define QUADRAFT_CORE_GEO_CROSSINGS_H_

#include <algorithm>
#include <span>
#include <string_view>

#include "absl/types/span.h"
#include "core/geo/geometry.h"

namespace quadraft::geo {

// At these bounds, GEOS 3.11 was seen to work for up to a second without looking for an
// interruption. Each further crossing costs more, above all in a repair.
inline constexpr size_t kCrossingsMax = 100'000;
inline constexpr size_t kRepairedCrossingsMax = 20'000;
inline constexpr size_t kNearEdgePairsMax = 100'000'000;

using ShapeList = absl::Span<const Shape* const>;

struct EdgePairs {
  // Two edges are near if their boxes intersect.
  size_t near = 0, crossing = 0;

  bool Exceeds(const EdgePairs& most) const { return near > most.near || crossing > most.crossing; }
};

// Counts the pairs among all edges of the shapes, and stops once they exceed `most`. Otherwise it
// reserves the memory that GEOS needs for them. A margin widens the boxes, and crossings are then
// not counted. Returns only the errors of the Budget.
StatusOr<EdgePairs> CountEdgePairs(ShapeList shapes, double margin, EdgePairs most);

// Does the same, and returns ResourceExhausted beyond the bounds. `what` names the operation.
Status CheckCrossings(ShapeList shapes, std::string_view what,
                      size_t crossings_max = kCrossingsMax);

// Returns the box around the items, which have a member `box`. It reorders them so that the first
// half lies before the second along the longer side of that box.
template <typename Item>
Box HalveByPlace(std::span<Item> items) {
  Box all;
  for (const Item& item : items) all.Include(item.box);
  const bool wide = all.max_x - all.min_x > all.max_y - all.min_y;
  std::ranges::nth_element(items, items.begin() + items.size() / 2, {}, [wide](const Item& item) {
    return wide ? item.box.min_x + item.box.max_x : item.box.min_y + item.box.max_y;
  });
  return all;
}

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_CROSSINGS_H_
