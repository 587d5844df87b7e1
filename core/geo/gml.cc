// The geometries of GML 2.1, 3.1 and 3.2 that have straight edges (the Simple Features profile).
#include <array>
#include <utility>

#include "core/geo/formats.h"
#include "core/geo/xml_tree.h"

namespace quadraft::geo {
namespace {

constexpr std::string_view kGmlNamespace = "http://www.opengis.net/gml";

struct GmlElement {
  std::string_view name;
  Type type;
};

constexpr auto kGmlGeometries = std::to_array<GmlElement>({
    {"Point", Type::kPoint},
    {"LineString", Type::kLineString},
    {"LinearRing", Type::kLineString},
    {"LineStringSegment", Type::kLineString},
    {"Curve", Type::kLineString},
    {"CompositeCurve", Type::kLineString},
    {"Ring", Type::kLineString},
    {"Polygon", Type::kPolygon},
    {"PolygonPatch", Type::kPolygon},
    {"Triangle", Type::kPolygon},
    {"Rectangle", Type::kPolygon},
    {"MultiPoint", Type::kMultiPoint},
    {"MultiLineString", Type::kMultiLineString},
    {"MultiCurve", Type::kMultiLineString},
    {"MultiPolygon", Type::kMultiPolygon},
    {"MultiSurface", Type::kMultiPolygon},
    {"CompositeSurface", Type::kMultiPolygon},
    {"Surface", Type::kMultiPolygon},
    {"PolyhedralSurface", Type::kMultiPolygon},
    {"TriangulatedSurface", Type::kMultiPolygon},
    {"MultiGeometry", Type::kCollection},
});

// These elements describe a geometry, and do not change it.
bool IsGmlMetadata(std::string_view name) {
  return name == "name" || name == "description" || name == "descriptionReference" ||
         name == "identifier" || name == "metaDataProperty";
}

class GmlReader {
 public:
  StatusOr<Geometry> Read(const XmlElement& root) && {
    for (const auto& [name, value] : root.attributes) {
      if (name.starts_with("xmlns") && value == kGmlNamespace) {
        geometry_.notation.gml = GmlVersion::k31;
      }
    }
    QR_RETURN_IF_ERROR(ReadGeometry(root, Inherited(), &geometry_.shape));
    return std::move(geometry_);
  }

 private:
  // An element passes this on to those inside it.
  struct Inherited {
    size_t dimension = 0;  // It is 0 unless an attribute has given it.
    int depth = 0;
  };

  Status ReadAttributes(const XmlElement& element, Inherited* inherited) {
    if (const auto name = element.Attribute("srsName"); name && !name->empty()) {
      if (name->find_first_of("<>\" \t\r\n") != std::string_view::npos) {
        return InvalidArgument("the srsName of <", element.name, "> is not an IRI");
      }
      ReferenceSystem named = ReferenceSystem::Named(*name);
      ReferenceSystem& system = geometry_.notation.system;
      if (!system.iri.empty() && system.iri != named.iri) {
        return InvalidArgument("the members of a geometry have different reference systems");
      }
      system = std::move(named);
    }
    for (const std::string_view attribute : {"srsDimension", "dimension"}) {
      const auto dimension = element.Attribute(attribute);
      if (!dimension) continue;
      if (dimension != "2" && dimension != "3")
        return InvalidArgument(attribute, " must be 2 or 3");
      inherited->dimension = dimension == "2" ? 2 : 3;
    }
    return OkStatus();
  }

  Status ReadGeometry(const XmlElement& element, Inherited inherited, Shape* shape) {
    QR_RETURN_IF_ERROR(ReadAttributes(element, &inherited));
    if (!Scanner(element.text).AtEnd()) {
      return InvalidArgument("<", element.name, "> has text outside <pos> or <posList>");
    }
    if (element.name == "Envelope" || element.name == "Box") {
      return ReadEnvelope(element, inherited, shape);
    }
    const auto* const known = std::ranges::find(kGmlGeometries, element.name, &GmlElement::name);
    if (known == kGmlGeometries.end()) {
      return InvalidArgument("<", element.name, "> is not a geometry of the Simple Features");
    }
    shape->type = known->type;
    if (shape->type == Type::kCollection) ++inherited.depth;
    for (const XmlElement& child : element.children) {
      if (IsGmlMetadata(child.name)) continue;
      QR_RETURN_IF_ERROR(shape->type <= Type::kLineString ? ReadPath(child, inherited, shape)
                                                          : ReadParts(child, inherited, shape));
    }
    if (element.name == "Surface" && shape->parts.size() == 1) {
      *shape = Shape(std::move(shape->parts.front()));
    }
    return OkStatus();
  }

  Status ReadEnvelope(const XmlElement& element, Inherited inherited, Shape* shape) {
    Shape corners = {.type = Type::kLineString};
    for (const XmlElement& child : element.children) {
      QR_RETURN_IF_ERROR(ReadPath(child, inherited, &corners));
    }
    const auto& at = corners.positions;
    if (!at.empty() && (at.size() != 2 || at[0].x > at[1].x || at[0].y > at[1].y)) {
      return InvalidArgument("<", element.name, "> needs a lower and then an upper corner");
    }
    *shape = ShapeOfBox(BoxOf(corners));
    ForEachPosition(shape, [&](Position& position) { position.z = at[0].z; });
    return OkStatus();
  }

  // Reads the geometries inside a property, such as <exterior> or <surfaceMembers>.
  Status ReadParts(const XmlElement& property, Inherited inherited, Shape* shape) {
    if (property.children.empty() && !property.attributes.empty()) {
      return InvalidArgument("<", property.name, "> must contain its geometry, not refer to it");
    }
    if (property.name.front() < 'a' || !Scanner(property.text).AtEnd()) {
      return InvalidArgument("found <", property.name, ">, expected a property with geometries");
    }
    for (const XmlElement& child : property.children) {
      QR_RETURN_IF_ERROR(limit_.AddMember(inherited.depth));
      Shape part;
      QR_RETURN_IF_ERROR(ReadGeometry(child, inherited, &part));
      if (shape->type == Type::kPolygon) {
        const bool shell = property.name == "exterior" || property.name == "outerBoundaryIs";
        if (part.type != Type::kLineString || shell != shape->parts.empty()) {
          return InvalidArgument("a polygon needs one exterior ring, and then its interior rings");
        }
      }
      if (shape->type == Type::kMultiPolygon && part.type == Type::kMultiPolygon) {
        std::ranges::move(part.parts, std::back_inserter(shape->parts));
      } else {
        shape->parts.push_back(std::move(part));
      }
    }
    return OkStatus();
  }

  // Appends the positions that one child of a point or a curve gives.
  Status ReadPath(const XmlElement& child, Inherited inherited, Shape* path) {
    QR_RETURN_IF_ERROR(ReadAttributes(child, &inherited));
    if (child.name == "coordinates") return ReadTuples(child, path, &geometry_, &limit_);
    if (child.name == "posList") return ReadNumbers(child.text, ListDimension(inherited), path);
    if (child.name == "pos" || child.name == "lowerCorner" || child.name == "upperCorner") {
      return ReadNumbers(child.text, 0, path);
    }
    if (child.name == "coord") {
      std::string numbers;
      for (const XmlElement& axis : child.children) StrAppend(&numbers, axis.text, " ");
      return ReadNumbers(numbers, 0, path);
    }
    Shape pieces;
    QR_RETURN_IF_ERROR(ReadParts(child, inherited, &pieces));
    for (const Shape& piece : pieces.parts) {
      if (piece.type > Type::kLineString) return InvalidArgument("a curve contains an area");
      std::span<const Position> added = piece.positions;
      if (piece.type == Type::kLineString && !added.empty() && !path->positions.empty()) {
        if (added.front() != path->positions.back()) {
          return InvalidArgument("a segment of a curve does not begin where the last one ends");
        }
        added = added.subspan(1);
      }
      path->positions.insert(path->positions.end(), added.begin(), added.end());
    }
    return OkStatus();
  }

  size_t ListDimension(Inherited inherited) const {
    if (inherited.dimension != 0) return inherited.dimension;
    const std::string& system = geometry_.notation.system.iri;
    return system.ends_with("/4979") || system.ends_with("/CRS84h") ? 3 : 2;
  }

  // With the dimension 0, all numbers make one position.
  Status ReadNumbers(std::string_view text, size_t dimension, Shape* path) {
    for (Scanner in(text); !in.AtEnd();) {
      absl::InlinedVector<double, 4> numbers;
      while (dimension == 0 ? numbers.size() < 4 && !in.AtEnd() : numbers.size() < dimension) {
        QR_ASSIGN_OR_RETURN(numbers.emplace_back(), in.Number());
      }
      QR_RETURN_IF_ERROR(AddPosition(numbers, path, &geometry_, &limit_));
    }
    return OkStatus();
  }

  SizeLimit limit_;
  Geometry geometry_;
};

class GmlWriter {
 public:
  explicit GmlWriter(const Geometry& geometry)
      : geometry_(geometry), old_(geometry.notation.gml == GmlVersion::k2) {}

  std::string Write() && {
    std::string attributes =
        StrCat(" xmlns:gml=\"", kGmlNamespace,
               geometry_.notation.gml == GmlVersion::k32 ? "/3.2" : "", "\" srsName=\"");
    for (const char c : geometry_.notation.system.Iri()) {
      StrAppend(&attributes, c, c == '&' ? "amp;" : "");
    }
    Append(geometry_.shape, /*ring=*/false, attributes + '"');
    return std::move(out_);
  }

 private:
  // Returns the names of the element and of the property that holds a part.
  std::pair<std::string_view, std::string_view> NamesOf(Type type) const {
    using Names = std::pair<std::string_view, std::string_view>;
    switch (type) {
      case Type::kPolygon:
        return {"Polygon", old_ ? "innerBoundaryIs" : "interior"};
      case Type::kMultiPoint:
        return {"MultiPoint", "pointMember"};
      case Type::kMultiLineString:
        return old_ ? Names("MultiLineString", "lineStringMember")
                    : Names("MultiCurve", "curveMember");
      case Type::kMultiPolygon:
        return old_ ? Names("MultiPolygon", "polygonMember")
                    : Names("MultiSurface", "surfaceMember");
      case Type::kCollection:
        return {"MultiGeometry", "geometryMember"};
      default:
        return {NameOf(type), ""};
    }
  }

  void Append(const Shape& shape, bool ring, std::string_view attributes) {
    auto [name, member] = NamesOf(shape.type);
    if (ring) name = "LinearRing";
    StrAppend(&out_, "<gml:", name, attributes, ">");
    if (shape.type <= Type::kLineString) AppendPath(shape);
    for (const Shape& part : shape.parts) {
      std::string_view property = member;
      if (shape.type == Type::kPolygon && &part == shape.parts.data()) {
        property = old_ ? "outerBoundaryIs" : "exterior";
      }
      StrAppend(&out_, "<gml:", property, ">");
      Append(part, shape.type == Type::kPolygon, "");
      StrAppend(&out_, "</gml:", property, ">");
    }
    StrAppend(&out_, "</gml:", name, ">");
  }

  void AppendPath(const Shape& path) {
    std::string_view name = path.type == Type::kPoint ? "pos" : "posList";
    if (old_) name = "coordinates";
    StrAppend(&out_, "<gml:", name, geometry_.has_z && !old_ ? " srsDimension=\"3\">" : ">");
    AppendPositions(&out_, path, geometry_.has_z, old_ ? "," : " ", " ");
    StrAppend(&out_, "</gml:", name, ">");
  }

  const Geometry& geometry_;
  const bool old_;
  std::string out_;
};

}  // namespace

StatusOr<Geometry> ReadGml(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const XmlElement root, ParseXml(text));
  return GmlReader().Read(root);
}

std::string WriteGml(const Geometry& geometry) { return GmlWriter(geometry).Write(); }

}  // namespace quadraft::geo
