// Distances, lengths and areas. A unit of length or area measures on the WGS 84 ellipsoid, and an
// angle measures in the plane of longitude and latitude. Only figures of one projection that is
// true to scale (projection.h) are measured in its own plane, as surveyors and PostGIS do.
//
// All return InvalidArgument for a unit of the wrong kind, and the errors of CheckMeasurable.
#ifndef QUADRAFT_CORE_GEO_MEASURES_H_
#define QUADRAFT_CORE_GEO_MEASURES_H_

#include "core/geo/figure.h"
#include "core/geo/units.h"

namespace quadraft::geo {

// Positions on the ellipsoid must lie here. Longitudes repeat after 360 degrees.
inline constexpr Box kMeasurableBox = {-360, -90, 360, 90};

inline Surface SurfaceOf(const Unit& unit) {
  return unit.kind == Unit::Kind::kAngle ? Surface::kPlane : Surface::kEllipsoid;
}

// Returns the metres in a unit of the figure's axes if `unit` measures in the plane of its
// projection, and otherwise 0.
StatusOr<double> UnitOfPlane(const Figure& figure, const Unit& unit);

// Returns InvalidArgument unless the system is geographic and the positions lie on the surface.
Status CheckMeasurable(const Figure& figure, Surface surface);

// Returns the distance between the nearest points, which lie in the boxes of the two figures. Also
// returns the errors of CheckPair, and InvalidArgument if a figure is empty.
StatusOr<double> Distance(Figure& a, Figure& b, const Unit& unit, WorkCounter count);
// Returns the sum of the lengths of all lines and rings.
StatusOr<double> Length(const Figure& figure, const Unit& unit, WorkCounter count);
// A unit of length or an angle stands for its square.
StatusOr<double> Area(Figure& figure, const Unit& unit, WorkCounter count);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_MEASURES_H_
