// Converts positions between WGS 84 and the other reference systems of the EPSG, through PROJ.
// Positions of such a system are in the order of axes that the EPSG defines.
//
//   QR_RETURN_IF_ERROR(Transform(geometry.notation.system, ReferenceSystem(), &geometry.shape));
//
// Any thread may call these functions. They return InvalidArgument for a system or a position that
// PROJ cannot convert, and FailedPrecondition if PROJ is not installed.
#ifndef QUADRAFT_CORE_GEO_PROJECTION_H_
#define QUADRAFT_CORE_GEO_PROJECTION_H_

#include "core/geo/geometry.h"

namespace quadraft::geo {

// No other box leaves this one.
inline constexpr Box kEverywhere = {-kCoordinateMax, -kCoordinateMax, kCoordinateMax,
                                    kCoordinateMax};
// A projection is true to scale if it changes no length in its area of use by more than this share.
inline constexpr double kScaleErrorMax = 0.01;

// Returns true if the system has a code of the EPSG and is not WGS 84. It does not load PROJ.
bool NeedsProjection(const ReferenceSystem& system);

// Converts each position, and keeps its height and measure. *shape is undefined after an error.
Status Transform(const ReferenceSystem& from, const ReferenceSystem& to, Shape* shape);

// Returns the shape in CRS84, for tests and measures. Unlike Transform, it refuses a shape with an
// edge across the 180th meridian, because that edge would afterwards go the other way round.
StatusOr<Geometry> InDegrees(const Geometry& geometry);

// Returns a box in CRS84 that covers all points of a box of the system, with a margin for the
// transformations of other versions of PROJ. It returns kEverywhere if it finds none.
Box CoverInDegrees(const ReferenceSystem& system, const Box& box);

// Returns the length of a unit of the system's axes if it is a projection that is true to scale,
// and otherwise 0.
StatusOr<double> MetresPerUnit(const ReferenceSystem& system);

// Returns true if the first axis is the latitude or the northing.
StatusOr<bool> IsNorthFirst(const ReferenceSystem& system);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_PROJECTION_H_
