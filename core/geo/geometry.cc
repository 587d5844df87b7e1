#include "core/geo/geometry.h"

#include <array>
#include <utility>

namespace quadraft::geo {
namespace {

constexpr std::string_view kEpsg = "http://www.opengis.net/def/crs/EPSG/0/";

// By the convention of GML 2, these two forms have the longitude first.
bool IsShortName(std::string_view name) {
  return name.starts_with("EPSG:") || name.starts_with("http://www.opengis.net/gml/srs/epsg.xml#");
}

// Returns the OGC's IRI for the other spellings of a system's name.
std::string CanonicalName(std::string_view name) {
  const std::string_view code = name.substr(name.find_last_of(":#/") + 1);
  if (name.starts_with("urn:ogc:def:crs:EPSG:") || name.starts_with("urn:x-ogc:def:crs:EPSG:")) {
    return StrCat(kEpsg, code);
  }
  if (IsShortName(name)) return code == "4326" ? std::string(kCrs84) : StrCat(kEpsg, code);
  std::string iri(name);
  if (name.starts_with("https://www.opengis.net/def/crs/")) iri.erase(4, 1);
  // The version of the EPSG's database does not change what a code means.
  if (iri.starts_with("http://www.opengis.net/def/crs/EPSG/")) return StrCat(kEpsg, code);
  const bool of_ogc = iri.starts_with("urn:ogc:def:crs:OGC:") ||
                      iri.starts_with("http://www.opengis.net/def/crs/OGC/");
  return (of_ogc && code == "CRS84") || name == "CRS:84" ? std::string(kCrs84) : iri;
}

}  // namespace

ReferenceSystem ReferenceSystem::Named(std::string_view name) {
  std::string iri = CanonicalName(name);
  Axes axes = Axes::kOther;
  // CRS84h and EPSG:4979 add a height to CRS84 and EPSG:4326.
  if (iri == kCrs84 || iri == "http://www.opengis.net/def/crs/OGC/0/CRS84h") {
    axes = Axes::kLongitudeLatitude;
  } else if (iri.starts_with(kEpsg) && (iri.ends_with("/4326") || iri.ends_with("/4979"))) {
    axes = Axes::kLatitudeLongitude;
  }
  return {std::move(iri), axes, axes == Axes::kOther && IsShortName(name)};
}

void ForEachPath(const Shape& shape, absl::FunctionRef<void(const Shape& path, bool ring)> visit) {
  if (!shape.positions.empty()) visit(shape, false);
  for (const Shape& part : shape.parts) {
    if (shape.type == Type::kPolygon) {
      visit(part, true);
    } else {
      ForEachPath(part, visit);
    }
  }
}

void ForEachPosition(Shape* shape, absl::FunctionRef<void(Position&)> visit) {
  for (Position& position : shape->positions) visit(position);
  for (Shape& part : shape->parts) ForEachPosition(&part, visit);
}

size_t VertexCount(const Shape& shape) {
  size_t count = shape.positions.size();
  for (const Shape& part : shape.parts) count += VertexCount(part);
  return count;
}

Box BoxOf(const Shape& shape) {
  Box box;
  for (const Position& at : shape.positions) box.Include({at.x, at.y, at.x, at.y});
  for (const Shape& part : shape.parts) box.Include(BoxOf(part));
  return box;
}

int DimensionOf(const Shape& shape) {
  if (shape.type != Type::kCollection) return static_cast<int>(shape.type) % 3;
  int dimension = 0;
  for (const Shape& part : shape.parts) dimension = std::max(dimension, DimensionOf(part));
  return dimension;
}

std::string_view NameOf(Type type) {
  static constexpr std::array<std::string_view, 7> kNames = {
      "Point",           "LineString",   "Polygon",           "MultiPoint",
      "MultiLineString", "MultiPolygon", "GeometryCollection"};
  return kNames[static_cast<size_t>(type)];
}

Type MemberTypeOf(Type type) { return static_cast<Type>(static_cast<int>(type) % 3); }

Shape ShapeOfBox(const Box& box) {
  if (box.empty()) return {.type = Type::kPolygon};
  const Position low = {box.min_x, box.min_y}, high = {box.max_x, box.max_y};
  if (low == high) return {Type::kPoint, {low}};
  if (low.x == high.x || low.y == high.y) return {Type::kLineString, {low, high}};
  const Shape ring = {Type::kLineString, {low, {high.x, low.y}, high, {low.x, high.y}, low}};
  return {.type = Type::kPolygon, .parts = {ring}};
}

std::array<Shape, 3> LayersOf(const Shape& valid) {
  std::array<Shape, 3> layers = {
      {{Type::kMultiPoint}, {Type::kMultiLineString}, {Type::kMultiPolygon}}};
  if (valid.type != Type::kCollection) layers[static_cast<size_t>(DimensionOf(valid))] = valid;
  for (size_t i = 0; valid.type == Type::kCollection && i < valid.parts.size(); ++i) {
    const Shape& part = valid.parts[i];
    std::vector<Shape>& layer = layers[static_cast<size_t>(DimensionOf(part))].parts;
    if (part.has_members()) {
      layer.insert(layer.end(), part.parts.begin(), part.parts.end());
    } else {
      layer.push_back(part);
    }
  }
  return layers;
}

Status CheckVertices(size_t vertices, size_t limit, std::string_view what) {
  if (vertices <= limit) return OkStatus();
  return ResourceExhausted(what, " involves more than ", limit,
                           " vertices; simplify the geometries or divide them into parts");
}

}  // namespace quadraft::geo
