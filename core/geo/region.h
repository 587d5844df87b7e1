// Says quickly whether a box lies wholly inside or wholly outside a valid geometry. That decides
// most tests of small geometries against a large one, and those of an index's boxes and cells.
//
// The edges are kept in horizontal bands. A box that no edge comes near is on one side as a whole,
// and the number of rings that a ray from its corner crosses says on which.
#ifndef QUADRAFT_CORE_GEO_REGION_H_
#define QUADRAFT_CORE_GEO_REGION_H_

#include <cstdint>
#include <vector>

#include "core/geo/geometry.h"

namespace quadraft::geo {

enum class Side : uint8_t {
  kOutside,  // The box has no point in common with the geometry.
  kInside,   // The box lies in the interior of one of the geometry's polygons.
  kUnknown,
};

class Region {
 public:
  explicit Region(const Shape& valid);

  // Rounding can only turn an answer into kUnknown.
  Side SideOf(const Box& box) const;

 private:
  struct Edge {
    double x1, y1, x2, y2;  // y1 <= y2.
    bool of_ring;
  };
  size_t BandOf(double y) const;
  // Returns 1 or -1 if the whole box is surely to the left or to the right of the edge, and else 0.
  static int SideOfEdge(const Edge& edge, const Box& box);

  Box box_;
  std::vector<Edge> edges_;
  size_t bands_ = 1;
  double bands_per_unit_ = 0;
  // The numbers of the edges of band i are members_[starts_[i]] up to members_[starts_[i + 1]].
  std::vector<uint32_t> starts_, members_;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_REGION_H_
