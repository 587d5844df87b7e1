// Buffers. One in metres is computed tile by tile, each in an azimuthal equidistant projection
// around the tile's middle, whose distances are true to 0.1 % within 500 km of it.
#include <GeographicLib/AzimuthalEquidistant.hpp>
#include <GeographicLib/Math.hpp>
#include <cmath>
#include <utility>
#include <vector>

#include "core/geo/budget.h"
#include "core/geo/constructions.h"
#include "core/geo/crossings.h"
#include "core/geo/geos.h"
#include "core/geo/measures.h"
#include "core/geo/projection.h"

namespace quadraft::geo {
namespace {

constexpr std::string_view kBufferName = "a buffer";
constexpr double kTileDegrees = 5;
constexpr double kMetresPerDegree = 111'700;
// An edge that is straight in degrees bends in the projection, and the other way round. Edges of
// sqrt(kBendFactor * radius) metres bend by about a thousandth of the radius.
constexpr double kBendFactor = 50'000;
constexpr double kEdgeMetresMin = 200;
constexpr size_t kWorkPerProjection = 1024;
// The outlines around two near edges cross each other up to four times, and GEOS compares each
// separate outline with all others. Beyond these bounds, a buffer is a union of smaller ones.
constexpr EdgePairs kPairsBufferedAtOnce = {.near = 10'000};
constexpr size_t kPathsBufferedAtOnce = 100;
constexpr size_t kEdgesPerBufferedPiece = 64;
// A vertex of a piece is held by GEOS, as a Shape, and in the union.
constexpr size_t kBytesPerPieceVertex = 192;

// Divides all edges that are longer than `step`. *vertices counts those of all results.
Status DivideEdges(Shape* shape, double step, size_t* vertices) {
  for (Shape& part : shape->parts) QR_RETURN_IF_ERROR(DivideEdges(&part, step, vertices));
  if (shape->positions.empty()) return OkStatus();
  const auto old = std::exchange(shape->positions, {shape->positions.front()});
  for (size_t i = 1; i < old.size(); ++i) {
    const double dx = old[i].x - old[i - 1].x, dy = old[i].y - old[i - 1].y;
    const auto count = static_cast<size_t>(std::sqrt(dx * dx + dy * dy) / step) + 1;
    QR_RETURN_IF_ERROR(CheckVertices(*vertices += count, kVerticesMax,
                                     "a buffer, for which long edges are divided,"));
    QR_RETURN_IF_ERROR(Budget::Reserve(*vertices * kBytesPerPieceVertex));
    for (size_t j = 1; j <= count; ++j) {
      const double share = static_cast<double>(j) / static_cast<double>(count);
      shape->positions.push_back(
          {std::lerp(old[i - 1].x, old[i].x, share), std::lerp(old[i - 1].y, old[i].y, share)});
    }
  }
  return OkStatus();
}

// Returns the buffers of the paths, which it cuts into pieces. The radius must be positive.
StatusOr<std::vector<Geos::Owned>> BuffersOfPieces(const Geos& geos, ShapeList paths,
                                                   double radius) {
  std::vector<Geos::Owned> buffers;
  size_t bytes = 0;
  for (const Shape* const path : paths) {
    const auto& all = path->positions;
    // GEOS buffers a closed line by a heuristic for its hole, so no piece is a whole ring.
    const size_t edges = std::clamp<size_t>(all.size() / 2, 1, kEdgesPerBufferedPiece);
    for (size_t first = 0; first == 0 || first + 1 < all.size(); first += edges) {
      const size_t end = std::min(all.size(), first + edges + 1);
      const Shape piece = {all.size() == 1 ? Type::kPoint : Type::kLineString,
                           {all.begin() + first, all.begin() + end}};
      QR_ASSIGN_OR_RETURN(const Geos::Owned plain, geos.FromShape(piece));
      QR_ASSIGN_OR_RETURN(buffers.emplace_back(), geos.Own(GEOSBuffer_r(geos.handle(), plain.get(),
                                                                        radius, kBufferSegments)));
      bytes += kBytesPerPieceVertex * GEOSGetNumCoordinates_r(geos.handle(), buffers.back().get());
      QR_RETURN_IF_ERROR(Budget::Reserve(bytes));
    }
  }
  return buffers;
}

StatusOr<Geos::Owned> PlanarBuffer(const Geos& geos, const GEOSGeometry* valid, double radius) {
  const Shape shape = geos.ToShape(valid);
  std::vector<const Shape*> paths;
  ForEachPath(shape, [&](const Shape& path, bool ring) {
    if (ring || radius > 0) paths.push_back(&path);
  });
  QR_ASSIGN_OR_RETURN(const EdgePairs pairs,
                      CountEdgePairs(paths, std::fabs(radius), kPairsBufferedAtOnce));
  if (paths.size() <= kPathsBufferedAtOnce && !pairs.Exceeds(kPairsBufferedAtOnce))
    return geos.Own(GEOSBuffer_r(geos.handle(), valid, radius, kBufferSegments));
  const Shape polygons = std::move(LayersOf(shape)[2]);
  QR_ASSIGN_OR_RETURN(Geos::Owned areas, geos.FromShape(polygons));
  if (radius == 0) return areas;
  QR_ASSIGN_OR_RETURN(auto pieces, BuffersOfPieces(geos, paths, std::fabs(radius)));
  QR_ASSIGN_OR_RETURN(Geos::Owned rim, geos.UnionOf(std::move(pieces)));
  if (polygons.parts.empty()) return rim;
  return geos.Apply(radius > 0 ? GEOSUnion_r : GEOSDifference_r, areas.get(), rim.get());
}

class MetricBuffer {
 public:
  MetricBuffer(const Geos& geos, double metres, WorkCounter count)
      : geos_(geos), metres_(metres), count_(count) {}

  // The radius must be positive.
  StatusOr<Geos::Owned> Around(const Shape& valid) {
    QR_RETURN_IF_ERROR(AddParts(valid));
    return Unite(pieces_);
  }

 private:
  StatusOr<Geos::Owned> Unite(const Shape& shape) const {
    bool changed = false;
    return geos_.ValidFromShape(shape, &changed);
  }

  // Halves the shape until each part fits a tile.
  Status AddParts(const Shape& valid) {
    const Box box = BoxOf(valid);
    if (box.empty()) return OkStatus();
    const double width = box.max_x - box.min_x, height = box.max_y - box.min_y;
    if (std::max(width, height) <= kTileDegrees) return AddTile(valid, box);
    if (valid.type == Type::kCollection) {
      for (const Shape& part : valid.parts) QR_RETURN_IF_ERROR(AddParts(part));
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(const Geos::Owned whole, geos_.FromShape(valid));
    Box low = {box.min_x - 1, box.min_y - 1, box.max_x + 1, box.max_y + 1}, high = low;
    if (width > height) {
      low.max_x = high.min_x = box.min_x + width / 2;
    } else {
      low.max_y = high.min_y = box.min_y + height / 2;
    }
    for (const Box& half : {low, high}) {
      QR_ASSIGN_OR_RETURN(const Shape part, Clip(whole.get(), half));
      QR_RETURN_IF_ERROR(AddParts(part));
    }
    return OkStatus();
  }

  StatusOr<Shape> Clip(const GEOSGeometry* geometry, const Box& box) const {
    QR_ASSIGN_OR_RETURN(const Geos::Owned frame, geos_.FromShape(ShapeOfBox(box)));
    return geos_.Take(geos_.Apply(GEOSIntersection_r, geometry, frame.get()));
  }

  Status AddTile(Shape shape, const Box& box) {
    middle_ = {(box.min_x + box.max_x) / 2, (box.min_y + box.max_y) / 2};
    const double latitude = std::max(-box.min_y, box.max_y) + metres_ / kMetresPerDegree;
    const double cosine = GeographicLib::Math::cosd(std::min(latitude, 89.9));
    const double step = std::max(kEdgeMetresMin, std::sqrt(kBendFactor * metres_ * cosine));
    QR_RETURN_IF_ERROR(DivideEdges(&shape, step / kMetresPerDegree, &vertices_));
    QR_RETURN_IF_ERROR(count_(kWorkPerProjection * VertexCount(shape)));
    ForEachPosition(&shape, [&](Position& at) {
      const Position degrees = at;
      projection_.Forward(middle_.y, middle_.x, degrees.y, degrees.x, at.x, at.y);
    });
    QR_ASSIGN_OR_RETURN(const Geos::Owned projected, Unite(shape));
    QR_ASSIGN_OR_RETURN(shape, geos_.Take(PlanarBuffer(geos_, projected.get(), metres_)));
    QR_RETURN_IF_ERROR(DivideEdges(&shape, step, &vertices_));
    if (shape.type == Type::kPolygon) return AddPolygon(shape);
    for (const Shape& polygon : shape.parts) QR_RETURN_IF_ERROR(AddPolygon(polygon));
    return OkStatus();
  }

  Status AddPolygon(const Shape& projected) {
    if (projected.parts.empty()) return OkStatus();
    Shape shell, holes;
    for (const Shape& ring : projected.parts) {
      QR_RETURN_IF_ERROR(count_(kWorkPerProjection * ring.positions.size()));
      QR_RETURN_IF_ERROR(AddInside(ring, &ring == projected.parts.data() ? &shell : &holes));
    }
    QR_ASSIGN_OR_RETURN(Geos::Owned area, Unite(shell));
    if (!holes.parts.empty()) {
      QR_ASSIGN_OR_RETURN(const Geos::Owned cut, Unite(holes));
      QR_ASSIGN_OR_RETURN(area, geos_.Apply(GEOSDifference_r, area.get(), cut.get()));
    }
    pieces_.parts.push_back(geos_.ToShape(area.get()));
    return OkStatus();
  }

  // Returns the ring in degrees, with longitudes that do not jump at the 180th meridian. A ring
  // around a pole does not come back to its first longitude, and is closed over that pole.
  Shape Unproject(Shape ring) const {
    double previous = middle_.x;
    ForEachPosition(&ring, [&](Position& at) {
      const Position metres = at;
      projection_.Reverse(middle_.y, middle_.x, metres.x, metres.y, at.y, at.x);
      previous = at.x += 360 * std::round((previous - at.x) / 360);
    });
    const Position first = ring.positions.front(), last = ring.positions.back();
    if (first == last) return ring;
    const double pole = middle_.y < 0 ? kWorld.min_y : kWorld.max_y;
    // With two more laps, one window of 360 degrees cuts the area out without a seam.
    const double turn = last.x > first.x ? 360 : -360;
    const auto once = ring.positions;
    for (int laps = 1; laps <= 2; ++laps) {
      for (size_t i = 1; i < once.size(); ++i) {
        ring.positions.push_back({once[i].x + laps * turn, once[i].y});
      }
    }
    ring.positions.insert(ring.positions.end(),
                          {{ring.positions.back().x, pole}, {first.x, pole}, first});
    return ring;
  }

  // Adds the polygons inside kWorld that a projected ring encloses.
  Status AddInside(const Shape& ring, Shape* polygons) const {
    Shape polygon = {.type = Type::kPolygon, .parts = {Unproject(ring)}};
    const Box box = BoxOf(polygon);
    if (kWorld.Covers(box)) {
      polygons->parts.push_back(std::move(polygon));
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(const Geos::Owned valid, Unite(polygon));
    int first = static_cast<int>(std::round(box.min_x / 360));
    int last = static_cast<int>(std::round(box.max_x / 360));
    if (last - first >= 3) first = last = (first + last) / 2;
    for (int turns = first; turns <= last; ++turns) {
      const double shift = 360.0 * turns;
      QR_ASSIGN_OR_RETURN(Shape part, Clip(valid.get(), {shift - 180, -91, shift + 180, 91}));
      ForEachPosition(&part, [&](Position& at) { at.x -= shift; });
      if (DimensionOf(part) == 2) polygons->parts.push_back(std::move(part));
    }
    return OkStatus();
  }

  const Geos& geos_;
  const double metres_;
  WorkCounter count_;
  const GeographicLib::AzimuthalEquidistant projection_;
  Position middle_;
  size_t vertices_ = 0;
  Shape pieces_;
};

}  // namespace

StatusOr<Shape> Buffer(Figure& figure, double radius, const Unit& unit, WorkCounter count) {
  const double size = radius * unit.size;
  if (unit.kind == Unit::Kind::kArea || std::isnan(size) || std::fabs(size) > kBufferMetresMax) {
    return InvalidArgument("the radius of a buffer must be a length of at most 9,000 km");
  }
  QR_ASSIGN_OR_RETURN(const double plane_unit, UnitOfPlane(figure, unit));
  if (plane_unit == 0 && !figure.system().geographic()) {
    QR_ASSIGN_OR_RETURN(Figure* const degrees, figure.Geographic());
    QR_ASSIGN_OR_RETURN(Shape shape, Buffer(*degrees, radius, unit, count));
    QR_RETURN_IF_ERROR(Transform(ReferenceSystem(), figure.system(), &shape));
    return shape;
  }
  if (plane_unit == 0) QR_RETURN_IF_ERROR(CheckMeasurable(figure, SurfaceOf(unit)));
  QR_RETURN_IF_ERROR(CheckVertices(figure.vertices(), kConstructionVerticesMax, kBufferName));
  if (figure.empty()) return Shape{.type = Type::kPolygon};
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const valid, figure.Valid());
  if (plane_unit > 0) return geos.Take(PlanarBuffer(geos, valid, size / plane_unit));
  if (SurfaceOf(unit) == Surface::kPlane || size == 0) {
    return geos.Take(PlanarBuffer(geos, valid, size));
  }
  if (size > 0) {
    QR_ASSIGN_OR_RETURN(const Geos::Owned around,
                        MetricBuffer(geos, size, count).Around(geos.ToShape(valid)));
    return geos.ToShape(around.get());
  }
  // A buffer of zero keeps only the areas. Their rim is then cut off.
  QR_ASSIGN_OR_RETURN(const Geos::Owned areas, PlanarBuffer(geos, valid, 0));
  QR_ASSIGN_OR_RETURN(const Shape rings, geos.Take(GEOSBoundary_r(geos.handle(), areas.get())));
  if (VertexCount(rings) == 0) return Shape{.type = Type::kPolygon};
  QR_ASSIGN_OR_RETURN(const Geos::Owned rim, MetricBuffer(geos, -size, count).Around(rings));
  return geos.Take(geos.Apply(GEOSDifference_r, areas.get(), rim.get()));
}

}  // namespace quadraft::geo
