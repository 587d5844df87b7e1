#include "core/geo/measures.h"

#include <GeographicLib/Geodesic.hpp>
#include <GeographicLib/Math.hpp>
#include <GeographicLib/PolygonArea.hpp>
#include <cmath>

#include "core/geo/budget.h"
#include "core/geo/projection.h"
#include "core/geo/relations.h"

namespace quadraft::geo {
namespace {

constexpr size_t kWorkPerGeodesic = 1024;

double Separation(const Position& a, const Position& b, Surface surface) {
  if (surface == Surface::kPlane) {
    return std::sqrt((a.x - b.x) * (a.x - b.x) + (a.y - b.y) * (a.y - b.y));
  }
  double metres = 0;
  GeographicLib::Geodesic::WGS84().Inverse(a.y, a.x, b.y, b.x, metres);
  return metres;
}

// Visits the edges of a path. An edge across half the world or more is divided, so that it goes the
// same way round as in the plane.
Status ForEachEdge(const Shape& path, Surface surface, WorkCounter count,
                   absl::FunctionRef<void(const Position&, const Position&)> visit) {
  for (size_t i = 1; i < path.positions.size(); ++i) {
    const Position& from = path.positions[i - 1];
    const Position& to = path.positions[i];
    const double span = std::fabs(to.x - from.x);
    const int steps = surface == Surface::kEllipsoid && span >= 180 ? static_cast<int>(span) : 1;
    Position last = from;
    for (int step = 1; step <= steps; ++step) {
      const double share = static_cast<double>(step) / steps;
      const Position next = {std::lerp(from.x, to.x, share), std::lerp(from.y, to.y, share)};
      visit(std::exchange(last, next), next);
      QR_RETURN_IF_ERROR(count(kWorkPerGeodesic));
    }
  }
  return OkStatus();
}

StatusOr<double> AreaOfRing(const Shape& ring, Surface surface, WorkCounter count) {
  const GeographicLib::Geodesic& earth = GeographicLib::Geodesic::WGS84();
  GeographicLib::PolygonArea polygon(earth);
  const double base = ring.positions.front().y;
  double planar = 0, spherical = 0;
  QR_RETURN_IF_ERROR(ForEachEdge(ring, surface, count, [&](const Position& a, const Position& b) {
    planar += (a.x - b.x) * ((a.y - base) + (b.y - base)) / 2;
    if (surface == Surface::kPlane) return;
    polygon.AddPoint(a.y, a.x);
    spherical += (a.x - b.x) * GeographicLib::Math::sind((a.y + b.y) / 2);
  }));
  if (surface == Surface::kPlane) return std::fabs(planar);
  double perimeter = 0, area = 0;
  polygon.Compute(/*reverse=*/false, /*sign=*/true, perimeter, area);
  // A ring divides the ellipsoid in two. The rough area on a sphere says which part it means.
  const double whole = earth.EllipsoidArea();
  return std::fabs(area + whole * std::round(spherical / 720 - area / whole));
}

StatusOr<double> AreaOfShape(const Shape& shape, Surface surface, WorkCounter count) {
  double sum = 0;
  for (const Shape& part : shape.parts) {
    const bool ring = shape.type == Type::kPolygon;
    QR_ASSIGN_OR_RETURN(const double area, ring ? AreaOfRing(part, surface, count)
                                                : AreaOfShape(part, surface, count));
    sum += ring && &part != shape.parts.data() ? -area : area;
  }
  return std::max(sum, 0.0);
}

StatusOr<bool> InContact(Figure& a, Figure& b, Surface surface) {
  const Relation& intersects = *FindRelation("sfIntersects");
  QR_ASSIGN_OR_RETURN(bool contact, Holds(intersects, a, b));
  if (surface == Surface::kPlane || (kWorld.Covers(a.box()) && kWorld.Covers(b.box()))) {
    return contact;
  }
  const bool moves_a = a.vertices() < b.vertices();
  for (const double turn : {-360.0, 360.0}) {
    if (contact) break;
    Geometry moved = (moves_a ? a : b).geometry();
    ForEachPosition(&moved.shape, [&](Position& position) { position.x += turn; });
    Figure figure(std::move(moved));
    QR_ASSIGN_OR_RETURN(contact, Holds(intersects, figure, moves_a ? b : a));
  }
  return contact;
}

Status CheckLengthUnit(const Unit& unit) {
  if (unit.kind != Unit::Kind::kArea) return OkStatus();
  return InvalidArgument("a unit of area cannot measure a length");
}

// The result is in metres on the ellipsoid, and in the units of the axes in the plane.
StatusOr<double> DistanceOn(Surface surface, Figure& a, Figure& b, WorkCounter count) {
  QR_RETURN_IF_ERROR(CheckPair(a, b, kVerticesMax, "a distance"));
  if (a.empty() || b.empty()) return InvalidArgument("an empty geometry has no distance");
  QR_RETURN_IF_ERROR(count(kWorkPerGeodesic));
  if (a.shape().type == Type::kPoint && b.shape().type == Type::kPoint) {
    return Separation(a.shape().positions[0], b.shape().positions[0], surface);
  }
  QR_ASSIGN_OR_RETURN(const bool contact, InContact(a, b, surface));
  if (contact) return 0.0;
  QR_ASSIGN_OR_RETURN(const Outline* const first, a.OutlineOn(surface));
  QR_ASSIGN_OR_RETURN(const Outline* const second, b.OutlineOn(surface));
  QR_ASSIGN_OR_RETURN(const auto nearest, first->Nearest(*second, count));
  return Separation(nearest.first, nearest.second, surface);
}

}  // namespace

StatusOr<double> UnitOfPlane(const Figure& figure, const Unit& unit) {
  return unit.kind == Unit::Kind::kAngle ? 0.0 : MetresPerUnit(figure.system());
}

Status CheckMeasurable(const Figure& figure, Surface surface) {
  if (!figure.system().geographic()) {
    return InvalidArgument("a geometry in <", figure.system().iri,
                           "> must be transformed before it is measured in degrees");
  }
  if (surface == Surface::kPlane || kMeasurableBox.Covers(figure.box())) return OkStatus();
  return Budget::Skip(InvalidArgument(
      "a geometry has a latitude beyond 90 degrees or a longitude beyond 360; check the order of "
      "its axes"));
}

StatusOr<double> Distance(Figure& a, Figure& b, const Unit& unit, WorkCounter count) {
  QR_RETURN_IF_ERROR(CheckLengthUnit(unit));
  QR_ASSIGN_OR_RETURN(const double plane_unit,
                      a.system().Matches(b.system()) ? UnitOfPlane(a, unit) : 0.0);
  if (plane_unit > 0) {
    QR_ASSIGN_OR_RETURN(const double distance, DistanceOn(Surface::kPlane, a, b, count));
    return distance * plane_unit / unit.size;
  }
  // Edges take other ways on the ellipsoid than in the plane of the topological tests.
  if (NeedsProjection(a.system()) && a.system().Matches(b.system())) {
    QR_ASSIGN_OR_RETURN(const bool contact, InContact(a, b, Surface::kPlane));
    if (contact) return 0.0;
  }
  const Surface surface = SurfaceOf(unit);
  QR_ASSIGN_OR_RETURN(Figure* const first, a.Geographic());
  QR_ASSIGN_OR_RETURN(Figure* const second, b.Geographic());
  QR_RETURN_IF_ERROR(CheckMeasurable(*first, surface));
  QR_RETURN_IF_ERROR(CheckMeasurable(*second, surface));
  QR_ASSIGN_OR_RETURN(const double distance, DistanceOn(surface, *first, *second, count));
  return distance / unit.size;
}

StatusOr<double> Length(const Figure& figure, const Unit& unit, WorkCounter count) {
  QR_RETURN_IF_ERROR(CheckLengthUnit(unit));
  QR_ASSIGN_OR_RETURN(const double plane_unit, UnitOfPlane(figure, unit));
  if (plane_unit == 0 && !figure.system().geographic()) {
    QR_ASSIGN_OR_RETURN(Geometry degrees, InDegrees(figure.geometry()));
    return Length(Figure(std::move(degrees)), unit, count);
  }
  const Surface surface = plane_unit > 0 ? Surface::kPlane : SurfaceOf(unit);
  if (plane_unit == 0) QR_RETURN_IF_ERROR(CheckMeasurable(figure, surface));
  double sum = 0;
  Status status;
  ForEachPath(figure.shape(), [&](const Shape& path, bool) {
    if (!status.ok()) return;
    status = ForEachEdge(path, surface, count, [&](const Position& a, const Position& b) {
      sum += Separation(a, b, surface);
    });
  });
  QR_RETURN_IF_ERROR(status);
  return (plane_unit > 0 ? sum * plane_unit : sum) / unit.size;
}

StatusOr<double> Area(Figure& figure, const Unit& unit, WorkCounter count) {
  QR_ASSIGN_OR_RETURN(const double plane_unit, UnitOfPlane(figure, unit));
  const Surface surface = plane_unit > 0 ? Surface::kPlane : SurfaceOf(unit);
  QR_ASSIGN_OR_RETURN(Figure* const measured, plane_unit > 0 ? &figure : figure.Geographic());
  if (plane_unit == 0) QR_RETURN_IF_ERROR(CheckMeasurable(*measured, surface));
  if (DimensionOf(figure.shape()) < 2) return 0.0;
  QR_ASSIGN_OR_RETURN(const Shape* const valid, measured->ValidShape());
  QR_ASSIGN_OR_RETURN(double area, AreaOfShape(*valid, surface, count));
  if (plane_unit > 0) area *= plane_unit * plane_unit;
  return area / (unit.kind == Unit::Kind::kArea ? unit.size : unit.size * unit.size);
}

}  // namespace quadraft::geo
