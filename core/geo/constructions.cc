#include "core/geo/constructions.h"

#include <array>
#include <cmath>

#include "core/geo/budget.h"
#include "core/geo/geos.h"
#include "core/geo/projection.h"

namespace quadraft::geo {
namespace {

constexpr int kCircleSegments = 48;
// A regular polygon of 4 * kCircleSegments sides with this radius just covers the unit circle.
constexpr double kCoveringRadius = 1.000134;
// This was measured for the triangulation of a concave hull in GEOS 3.11.
constexpr size_t kBytesPerTriangulatedVertex = 1024;

// Hulls depend only on the vertices, so they need no repair.
StatusOr<Geos::Owned> HullOf(Figure& figure) {
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const Geos::Owned plain, geos.FromShape(figure.shape()));
  return geos.Own(GEOSConvexHull_r(geos.handle(), plain.get()));
}

// GEOS has no boundary of a mixed collection, so it is that of the members.
StatusOr<Shape> BoundaryOf(const Geos& geos, const Shape& valid) {
  if (valid.type != Type::kCollection) {
    QR_ASSIGN_OR_RETURN(const Geos::Owned plain, geos.FromShape(valid));
    return geos.Take(GEOSBoundary_r(geos.handle(), plain.get()));
  }
  Shape lines = {.type = Type::kMultiLineString}, areas = {.type = Type::kMultiPolygon}, all;
  for (const Shape& part : valid.parts) {
    if (part.type == Type::kLineString) lines.parts.push_back(part);
    if (part.type == Type::kPolygon) areas.parts.push_back(part);
  }
  for (const Shape* const members : {&lines, &areas}) {
    if (members->parts.empty()) continue;
    QR_ASSIGN_OR_RETURN(all.parts.emplace_back(), BoundaryOf(geos, *members));
  }
  return all;
}

// GEOS's overlays take no mixed collections, so this combines them one dimension at a time. It
// appends the pieces of the intersection or the difference to `pieces`.
Status AddPieces(const Geos& geos, const Shape& a, const Shape& b, bool intersection,
                 Shape* pieces) {
  for (const Shape& layer : LayersOf(a)) {
    QR_ASSIGN_OR_RETURN(Geos::Owned rest, geos.FromShape(layer));
    for (const Shape& other_layer : LayersOf(b)) {
      if (VertexCount(layer) == 0 || VertexCount(other_layer) == 0) continue;
      QR_ASSIGN_OR_RETURN(const Geos::Owned other, geos.FromShape(other_layer));
      if (intersection) {
        QR_ASSIGN_OR_RETURN(pieces->parts.emplace_back(),
                            geos.Take(geos.Apply(GEOSIntersection_r, rest.get(), other.get())));
      } else {
        QR_ASSIGN_OR_RETURN(rest, geos.Apply(GEOSDifference_r, rest.get(), other.get()));
      }
    }
    if (!intersection) pieces->parts.push_back(geos.ToShape(rest.get()));
  }
  return OkStatus();
}

StatusOr<Shape> CombineMixed(Overlay overlay, const Geos& geos, const Shape& a, const Shape& b) {
  Shape pieces;
  if (overlay == Overlay::kUnion) {
    pieces.parts = {a, b};
  } else {
    QR_RETURN_IF_ERROR(AddPieces(geos, a, b, overlay == Overlay::kIntersection, &pieces));
  }
  if (overlay == Overlay::kSymmetricDifference) {
    QR_RETURN_IF_ERROR(AddPieces(geos, b, a, /*intersection=*/false, &pieces));
  }
  bool changed = false;
  QR_ASSIGN_OR_RETURN(const Geos::Owned united, geos.ValidFromShape(pieces, &changed));
  return geos.ToShape(united.get());
}

}  // namespace

StatusOr<Shape> Combine(Overlay overlay, Figure& a, Figure& b) {
  QR_ASSIGN_OR_RETURN(const auto pair, InOneSystem(a, b));
  if (pair != std::pair(&a, &b)) {
    QR_ASSIGN_OR_RETURN(Shape shape, Combine(overlay, *pair.first, *pair.second));
    QR_RETURN_IF_ERROR(Transform(ReferenceSystem(), a.system(), &shape));
    return shape;
  }
  QR_RETURN_IF_ERROR(
      CheckPair(a, b, kConstructionVerticesMax, "an intersection, union or difference"));
  QR_ASSIGN_OR_RETURN(const Shape* const first_shape, a.ValidShape());
  QR_ASSIGN_OR_RETURN(const Shape* const second_shape, b.ValidShape());
  if (first_shape->type == Type::kCollection || second_shape->type == Type::kCollection) {
    return CombineMixed(overlay, a.geos(), *first_shape, *second_shape);
  }
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const first, a.Valid());
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const second, b.Valid());
  constexpr std::array kOverlays = {GEOSIntersection_r, GEOSUnion_r, GEOSDifference_r,
                                    GEOSSymDifference_r};
  return a.geos().Take(a.geos().Apply(kOverlays[static_cast<size_t>(overlay)], first, second));
}

StatusOr<Shape> Boundary(Figure& figure) {
  QR_ASSIGN_OR_RETURN(const Shape* const valid, figure.ValidShape());
  return BoundaryOf(figure.geos(), *valid);
}

StatusOr<Shape> Centroid(Figure& figure) {
  if (figure.empty()) return Shape{.type = Type::kPoint};
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const valid, figure.Valid());
  return figure.geos().Take(GEOSGetCentroid_r(figure.geos().handle(), valid));
}

StatusOr<Shape> ConvexHull(Figure& figure) {
  QR_ASSIGN_OR_RETURN(const Geos::Owned hull, HullOf(figure));
  return figure.geos().ToShape(hull.get());
}

StatusOr<Shape> BoundingCircle(Figure& figure) {
  if (figure.empty()) return Shape{.type = Type::kPolygon};
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const Geos::Owned hull, HullOf(figure));
  double radius = 0;
  GEOSGeometry* found = nullptr;
  QR_RETURN_IF_ERROR(
      geos.Own(GEOSMinimumBoundingCircle_r(geos.handle(), hull.get(), &radius, &found)).status());
  QR_ASSIGN_OR_RETURN(const Geos::Owned centre, geos.Own(found));
  if (radius == 0) return geos.ToShape(centre.get());
  return geos.Take(
      GEOSBuffer_r(geos.handle(), centre.get(), radius * kCoveringRadius, kCircleSegments));
}

StatusOr<Shape> ConcaveHull(Figure& figure, double ratio) {
  if (std::isnan(ratio) || ratio < 0 || ratio > 1) {
    return InvalidArgument("the ratio of a concave hull must be between 0 and 1");
  }
  QR_RETURN_IF_ERROR(CheckVertices(figure.vertices(), kConstructionVerticesMax, "a concave hull"));
  QR_ASSIGN_OR_RETURN(Shape convex, ConvexHull(figure));
  if (convex.type != Type::kPolygon || ratio == 1) return convex;
  QR_RETURN_IF_ERROR(Budget::Reserve(figure.vertices() * kBytesPerTriangulatedVertex));
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const Geos::Owned plain, geos.FromShape(figure.shape()));
  Shape pieces;
  QR_ASSIGN_OR_RETURN(pieces.parts.emplace_back(),
                      geos.Take(GEOSConcaveHull_r(geos.handle(), plain.get(), ratio, 0)));
  // GEOS encloses only the vertices, and may cut into an area.
  QR_ASSIGN_OR_RETURN(const Shape* const valid, figure.ValidShape());
  pieces.parts.push_back(LayersOf(*valid)[2]);
  bool changed = false;
  QR_ASSIGN_OR_RETURN(const Geos::Owned united, geos.ValidFromShape(pieces, &changed));
  Shape hull = geos.ToShape(united.get());
  if (hull.type != Type::kPolygon || hull.parts.empty()) return convex;
  hull.parts.resize(1);
  return hull;
}

StatusOr<bool> IsSimple(Figure& figure) {
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const Geos::Owned plain, geos.FromShape(figure.shape()));
  return geos.Truth(GEOSisSimple_r(geos.handle(), plain.get()));
}

}  // namespace quadraft::geo
