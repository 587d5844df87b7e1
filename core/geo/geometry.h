// Geometries as plain values: the types of Simple Features (OGC 06-103r4) with their reference
// system. In a geographic system x is always the longitude, whatever order the literal has.
//
//   QR_ASSIGN_OR_RETURN(const Geometry geometry, ParseLiteral(text, Format::kWkt));
//   if (BoxOf(geometry.shape).Intersects(window)) ...
#ifndef QUADRAFT_CORE_GEO_GEOMETRY_H_
#define QUADRAFT_CORE_GEO_GEOMETRY_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "core/base/status.h"

namespace quadraft::geo {

// GEOS cannot be interrupted everywhere, so the size of its input is bounded. The first limit holds
// for one literal and for all arguments of one call, and the second for the calls that cost most.
inline constexpr size_t kVerticesMax = 1'000'000;
inline constexpr size_t kConstructionVerticesMax = 250'000;
inline constexpr double kCoordinateMax = 1e15;
// So many collections may lie inside each other.
inline constexpr int kNestingMax = 16;

inline constexpr std::string_view kCrs84 = "http://www.opengis.net/def/crs/OGC/1.3/CRS84";

struct Position {
  double x = 0, y = 0, z = 0, m = 0;
  friend bool operator==(const Position&, const Position&) = default;
};

enum class Type : uint8_t {
  kPoint,
  kLineString,
  kPolygon,
  kMultiPoint,
  kMultiLineString,
  kMultiPolygon,
  kCollection,
};

// A point has at most one position, and a line has none or at least two. The parts of a polygon are
// closed lines of at least four positions, and the first is its shell.
struct Shape {
  Type type = Type::kCollection;
  absl::InlinedVector<Position, 1> positions;
  std::vector<Shape> parts;

  bool has_members() const { return type >= Type::kMultiPoint; }
  friend bool operator==(const Shape&, const Shape&) = default;
};

// A closed rectangle. The default one is empty.
struct Box {
  static constexpr double kInfinity = std::numeric_limits<double>::infinity();
  double min_x = kInfinity, min_y = kInfinity, max_x = -kInfinity, max_y = -kInfinity;

  bool empty() const { return min_x > max_x; }
  bool Intersects(const Box& other) const {
    return min_x <= other.max_x && other.min_x <= max_x && min_y <= other.max_y &&
           other.min_y <= max_y;
  }
  bool Covers(const Box& other) const {
    return min_x <= other.min_x && other.max_x <= max_x && min_y <= other.min_y &&
           other.max_y <= max_y;
  }
  void Include(const Box& other) {
    *this = {std::min(min_x, other.min_x), std::min(min_y, other.min_y),
             std::max(max_x, other.max_x), std::max(max_y, other.max_y)};
  }
};
inline constexpr Box kWorld = {-180, -90, 180, 90};

enum class Axes : uint8_t { kLongitudeLatitude, kLatitudeLongitude, kOther };

struct ReferenceSystem {
  // The IRI is empty if the literal names no system, which means CRS84.
  std::string iri;
  Axes axes = Axes::kLongitudeLatitude;
  // The system had a short name, under which a literal has the longitude or the easting first.
  // ParseLiteral puts such positions into the order that the EPSG defines.
  bool named_east_first = false;

  // Also understands URNs and the short forms of GML, and keeps the OGC's IRI in their place.
  static ReferenceSystem Named(std::string_view name);
  std::string_view Iri() const { return iri.empty() ? kCrs84 : std::string_view(iri); }
  // Returns true for degrees on WGS 84, in either order.
  bool geographic() const { return axes != Axes::kOther; }
  bool Matches(const ReferenceSystem& other) const {
    return geographic() ? other.geographic() : iri == other.iri;
  }
};

enum class Format : uint8_t { kWkt, kGeoJson, kGml, kKml };
enum class GmlVersion : uint8_t { k2, k31, k32 };

// How a geometry is written. A computed geometry takes this from the first argument.
struct Notation {
  Format format = Format::kWkt;
  GmlVersion gml = GmlVersion::k32;
  ReferenceSystem system;
};

struct Geometry {
  Shape shape;
  bool has_z = false, has_m = false;
  Notation notation;
};

// Counts work in bytes that were gone over. An error stops the computation, which returns it.
using WorkCounter = absl::FunctionRef<Status(size_t work)>;

// These call `visit` for each point, line and ring, and for each position.
void ForEachPath(const Shape& shape, absl::FunctionRef<void(const Shape& path, bool ring)> visit);
void ForEachPosition(Shape* shape, absl::FunctionRef<void(Position&)> visit);

size_t VertexCount(const Shape& shape);
Box BoxOf(const Shape& shape);
// Returns 0 for points, 1 for lines and 2 for areas, and the highest of a collection's members.
int DimensionOf(const Shape& shape);
// Returns the name in Simple Features, such as "MultiPoint".
std::string_view NameOf(Type type);
// Returns the type of the members of a MultiPoint, MultiLineString or MultiPolygon.
Type MemberTypeOf(Type type);
// Returns the box as a polygon, or as a line or a point if it has no area.
Shape ShapeOfBox(const Box& box);
// Returns the points, the lines and the areas of a shape that has no collection as a member.
std::array<Shape, 3> LayersOf(const Shape& valid);
// Returns ResourceExhausted if `vertices` is above `limit`. `what` names the operation.
Status CheckVertices(size_t vertices, size_t limit, std::string_view what);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_GEOMETRY_H_
