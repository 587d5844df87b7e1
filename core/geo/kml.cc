// The geometries of KML 2.2. Elements that only say how to draw them are ignored.
#include <utility>

#include "core/geo/formats.h"
#include "core/geo/xml_tree.h"

namespace quadraft::geo {
namespace {

class KmlReader {
 public:
  StatusOr<Geometry> Read(const XmlElement& root) && {
    QR_RETURN_IF_ERROR(ReadGeometry(root, 0, &geometry_.shape));
    return std::move(geometry_);
  }

 private:
  Status ReadGeometry(const XmlElement& element, int depth, Shape* shape) {
    if (element.name == "MultiGeometry") return ReadMembers(element, depth + 1, shape);
    if (element.name == "Polygon") return ReadPolygon(element, shape);
    if (element.name != "Point" && element.name != "LineString" && element.name != "LinearRing") {
      return InvalidArgument("<", element.name, "> is not a geometry of the Simple Features");
    }
    shape->type = element.name == "Point" ? Type::kPoint : Type::kLineString;
    for (const XmlElement& child : element.children) {
      if (child.name != "coordinates") continue;
      QR_RETURN_IF_ERROR(ReadTuples(child, shape, &geometry_, &limit_));
    }
    return OkStatus();
  }

  Status ReadPolygon(const XmlElement& element, Shape* shape) {
    shape->type = Type::kPolygon;
    for (const XmlElement& child : element.children) {
      const bool shell = child.name == "outerBoundaryIs";
      if (!shell && child.name != "innerBoundaryIs") continue;
      for (const XmlElement& ring : child.children) {
        if (ring.name != "LinearRing" || shell != shape->parts.empty()) {
          return InvalidArgument("a polygon needs one outer ring, and then its inner rings");
        }
        QR_RETURN_IF_ERROR(limit_.AddMember(0));
        QR_RETURN_IF_ERROR(ReadGeometry(ring, 0, &shape->parts.emplace_back()));
      }
    }
    return OkStatus();
  }

  // KML has one kind of collection, so members of one simple type make a MultiPoint and so on.
  Status ReadMembers(const XmlElement& element, int depth, Shape* shape) {
    for (const XmlElement& child : element.children) {
      QR_RETURN_IF_ERROR(limit_.AddMember(depth - 1));
      QR_RETURN_IF_ERROR(ReadGeometry(child, depth, &shape->parts.emplace_back()));
    }
    for (const Type type : {Type::kMultiPoint, Type::kMultiLineString, Type::kMultiPolygon}) {
      const auto fits = [&](const Shape& part) { return part.type == MemberTypeOf(type); };
      if (!shape->parts.empty() && std::ranges::all_of(shape->parts, fits)) shape->type = type;
    }
    const bool nests = shape->type == Type::kCollection && !shape->parts.empty();
    return nests ? limit_.AddMember(depth) : OkStatus();
  }

  SizeLimit limit_;
  Geometry geometry_;
};

void AppendKml(std::string* out, const Shape& shape, bool has_z, bool ring,
               std::string_view attributes = "") {
  std::string_view name = shape.has_members() ? "MultiGeometry" : NameOf(shape.type);
  if (ring) name = "LinearRing";
  StrAppend(out, "<", name, attributes, ">");
  if (shape.type <= Type::kLineString) {
    AppendPositions(&out->append("<coordinates>"), shape, has_z, ",", " ");
    out->append("</coordinates>");
  }
  for (const Shape& part : shape.parts) {
    if (shape.has_members()) {
      AppendKml(out, part, has_z, /*ring=*/false);
      continue;
    }
    const std::string_view side = &part == shape.parts.data() ? "outer" : "inner";
    StrAppend(out, "<", side, "BoundaryIs>");
    AppendKml(out, part, has_z, /*ring=*/true);
    StrAppend(out, "</", side, "BoundaryIs>");
  }
  StrAppend(out, "</", name, ">");
}

}  // namespace

StatusOr<Geometry> ReadKml(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const XmlElement root, ParseXml(text));
  return KmlReader().Read(root);
}

std::string WriteKml(const Geometry& geometry) {
  std::string out;
  AppendKml(&out, geometry.shape, geometry.has_z, /*ring=*/false,
            R"( xmlns="http://www.opengis.net/kml/2.2")");
  return out;
}

}  // namespace quadraft::geo
