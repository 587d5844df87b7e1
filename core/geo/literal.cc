#include "core/geo/literal.h"

#include <array>
#include <utility>

#include "core/geo/budget.h"
#include "core/geo/formats.h"
#include "core/geo/projection.h"

namespace quadraft::geo {
namespace {

struct FormatRow {
  std::string_view name;
  std::string_view datatype;
  StatusOr<Geometry> (*read)(std::string_view text);
  std::string (*write)(const Geometry& geometry);
  bool names_systems;
};

// The rows are in the order of Format.
constexpr std::array<FormatRow, 4> kFormats = {{
    {"WKT", "http://www.opengis.net/ont/geosparql#wktLiteral", ReadWkt, WriteWkt, true},
    {"GeoJSON", "http://www.opengis.net/ont/geosparql#geoJSONLiteral", ReadGeoJson, WriteGeoJson,
     false},
    {"GML", "http://www.opengis.net/ont/geosparql#gmlLiteral", ReadGml, WriteGml, true},
    {"KML", "http://www.opengis.net/ont/geosparql#kmlLiteral", ReadKml, WriteKml, false},
}};

const FormatRow& RowOf(Format format) { return kFormats[static_cast<size_t>(format)]; }

Status CheckRing(const Shape& ring) {
  const auto& positions = ring.positions;
  if (positions.size() < 4) {
    return InvalidArgument("a ring has ", positions.size(), " positions, expected at least 4");
  }
  if (positions.front().x != positions.back().x || positions.front().y != positions.back().y) {
    return InvalidArgument("a ring does not end at its first position");
  }
  return OkStatus();
}

// Establishes the invariants of Shape.
Status CheckShape(Shape* shape) {
  if (shape->type == Type::kPoint && shape->positions.size() > 1) {
    return InvalidArgument("a point has ", shape->positions.size(), " positions, expected one");
  }
  if (shape->type == Type::kLineString && shape->positions.size() == 1) {
    return InvalidArgument("a line has one position, expected at least 2");
  }
  if (shape->type == Type::kPolygon && VertexCount(*shape) == 0) shape->parts.clear();
  for (Shape& part : shape->parts) {
    if (shape->has_members() && shape->type != Type::kCollection &&
        part.type != MemberTypeOf(shape->type)) {
      return InvalidArgument("a ", NameOf(shape->type), " has a ", NameOf(part.type),
                             " as a member");
    }
    QR_RETURN_IF_ERROR(shape->type == Type::kPolygon ? CheckRing(part) : CheckShape(&part));
  }
  return OkStatus();
}

void SwapAxes(Shape* shape) {
  ForEachPosition(shape, [](Position& position) { std::swap(position.x, position.y); });
}

}  // namespace

std::optional<Format> FormatOfDatatype(std::string_view datatype) {
  for (size_t i = 0; i < kFormats.size(); ++i) {
    if (kFormats[i].datatype == datatype) return static_cast<Format>(i);
  }
  if (datatype == "http://www.openlinksw.com/schemas/virtrdf#Geometry") return Format::kWkt;
  return std::nullopt;
}

std::string_view DatatypeOf(Format format) { return RowOf(format).datatype; }

StatusOr<Geometry> ParseLiteral(std::string_view text, Format format) {
  StatusOr<Geometry> geometry = Scanner(text).AtEnd() ? Geometry() : RowOf(format).read(text);
  Status status = geometry.ok() ? CheckShape(&geometry->shape) : geometry.status();
  if (absl::IsInvalidArgument(status))
    return Budget::Skip(Annotate(status, StrCat("malformed ", RowOf(format).name)));
  QR_RETURN_IF_ERROR(status);
  geometry->notation.format = format;
  const ReferenceSystem& system = geometry->notation.system;
  const StatusOr<bool> swaps =
      system.named_east_first ? IsNorthFirst(system) : system.axes == Axes::kLatitudeLongitude;
  // The positions of an unknown system stay as they are.
  if (!absl::IsInvalidArgument(swaps.status())) QR_RETURN_IF_ERROR(swaps.status());
  if (swaps.value_or(false)) SwapAxes(&geometry->shape);
  return geometry;
}

StatusOr<Geometry> ParseTerm(const rdf::TermView& term) {
  const std::optional<Format> format = FormatOfDatatype(term.datatype);
  if (format) return ParseLiteral(term.value, *format);
  return InvalidArgument(
      "a geometry must be a literal of the datatype geo:wktLiteral, geo:geoJSONLiteral, "
      "geo:gmlLiteral or geo:kmlLiteral");
}

StatusOr<std::string> WriteLiteral(const Geometry& geometry) {
  const FormatRow& row = RowOf(geometry.notation.format);
  const ReferenceSystem& system = geometry.notation.system;
  if (!row.names_systems && !system.geographic()) {
    Geometry degrees = geometry;
    QR_RETURN_IF_ERROR(Transform(system, ReferenceSystem(), &degrees.shape));
    return row.write(degrees);
  }
  if (!row.names_systems || system.axes != Axes::kLatitudeLongitude) return row.write(geometry);
  Geometry swapped = geometry;
  SwapAxes(&swapped.shape);
  return row.write(swapped);
}

}  // namespace quadraft::geo
