// The functions that make a geometry of others. They work in the plane on the repaired geometries,
// and their results have only x and y.
//
// All return ResourceExhausted for too many vertices or crossings, InvalidArgument if GEOS fails,
// and the errors of the Budget.
#ifndef QUADRAFT_CORE_GEO_CONSTRUCTIONS_H_
#define QUADRAFT_CORE_GEO_CONSTRUCTIONS_H_

#include "core/geo/figure.h"
#include "core/geo/units.h"

namespace quadraft::geo {

// So many segments approximate a quarter of a circle in a buffer.
inline constexpr int kBufferSegments = 16;
// A larger buffer could contain both poles.
inline constexpr double kBufferMetresMax = 9e6;
inline constexpr double kDefaultConcaveRatio = 0.5;

enum class Overlay : uint8_t { kIntersection, kUnion, kDifference, kSymmetricDifference };
// Also returns the errors of CheckPair.
StatusOr<Shape> Combine(Overlay overlay, Figure& a, Figure& b);

StatusOr<Shape> Boundary(Figure& figure);
StatusOr<Shape> Centroid(Figure& figure);
StatusOr<Shape> ConvexHull(Figure& figure);
// Returns a polygon that touches the smallest enclosing circle from outside.
StatusOr<Shape> BoundingCircle(Figure& figure);
// The ratio goes from 0 for the most concave hull to 1 for the convex one. The hull has no holes.
StatusOr<Shape> ConcaveHull(Figure& figure, double ratio);

// Returns the points within `radius`, or for a negative one those that lie so deep inside. With a
// unit of length the result is cut at the 180th meridian. Returns InvalidArgument for a unit of
// area, for a radius above kBufferMetresMax, and for a geometry that cannot be measured.
StatusOr<Shape> Buffer(Figure& figure, double radius, const Unit& unit, WorkCounter count);

// Returns false if a line crosses itself, or a MultiPoint has a point twice.
StatusOr<bool> IsSimple(Figure& figure);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_CONSTRUCTIONS_H_
