// Cheap and safe bounds on the distance between a point of one fixed box and a point of another.
// They are compared as levels, which grow with the distance and need no inverse sine.
//
// A path on the ellipsoid is between 6,335 km and 6,400 km long for each radian that the same
// longitudes and latitudes span on a sphere, so the bounds of two points are about 1 % apart.
#ifndef QUADRAFT_CORE_GEO_DISTANCE_BOUNDS_H_
#define QUADRAFT_CORE_GEO_DISTANCE_BOUNDS_H_

#include <vector>

#include "core/geo/geometry.h"
#include "core/geo/units.h"

namespace quadraft::geo {

class DistanceBounds {
 public:
  // With a unit of length, the box must lie in kMeasurableBox. Distances are in that unit.
  DistanceBounds(const Box& box, const Unit& unit);

  // These return a level that no pair of points is below, and one that none is above. For a box
  // that cannot be measured they return -1 and infinity.
  double Low(const Box& other) const;
  double High(const Box& other) const;
  // Pairs below the first level are nearer than `distance`, and pairs above the second are farther.
  double SurelyNearer(double distance) const;
  double SurelyFarther(double distance) const;

  // Returns boxes that cover all points of kWorld within `distance`, which is not negative.
  std::vector<Box> WindowsWithin(double distance) const;

 private:
  const Box box_;
  const Unit unit_;
  const bool planar_;
  const double least_cosine_, greatest_cosine_;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_DISTANCE_BOUNDS_H_
