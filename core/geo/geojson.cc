// The geometry objects of GeoJSON (RFC 7946, section 3.1). A Feature stands for its geometry.
#include <array>
#include <optional>
#include <utility>

#include "core/geo/formats.h"

namespace quadraft::geo {
namespace {

constexpr int kJsonDepthMax = 64;

// The members of an object may come in any order, so the reader first notes where their values
// begin, and then reads those that the type calls for.
class GeoJsonReader {
 public:
  explicit GeoJsonReader(std::string_view text) : in_(text) {}

  StatusOr<Geometry> Read() && {
    QR_RETURN_IF_ERROR(ReadObject(&geometry_.shape, 0));
    if (!in_.AtEnd()) return in_.Unexpected("the end");
    return std::move(geometry_);
  }

 private:
  struct Members {
    std::string_view type;
    std::optional<size_t> coordinates, geometries, geometry;
  };

  // Returns the text between the quotes, with its escapes as they are.
  StatusOr<std::string_view> ReadString() {
    QR_RETURN_IF_ERROR(in_.Expect('"'));
    const std::string_view rest = in_.rest();
    size_t end = 0;
    while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2 : 1;
    if (end >= rest.size()) return in_.Unexpected("a string with a closing quote");
    in_.MoveTo(in_.offset() + end + 1);
    return rest.substr(0, end);
  }

  Status ReadList(char open, char close, absl::FunctionRef<Status()> element) {
    QR_RETURN_IF_ERROR(in_.Expect(open));
    if (in_.Accept(close)) return OkStatus();
    do {
      QR_RETURN_IF_ERROR(element());
    } while (in_.Accept(','));
    return in_.Expect(close);
  }

  Status ReadMembers(absl::FunctionRef<Status(std::string_view name)> value) {
    return ReadList('{', '}', [&]() -> Status {
      QR_ASSIGN_OR_RETURN(const std::string_view name, ReadString());
      QR_RETURN_IF_ERROR(in_.Expect(':'));
      return value(name);
    });
  }

  Status SkipValue(int depth) {
    if (depth > kJsonDepthMax) return in_.Unexpected("fewer levels of arrays and objects");
    const char first = in_.Peek();
    if (first == '"') return ReadString().status();
    if (first == '[') return ReadList('[', ']', [&] { return SkipValue(depth + 1); });
    if (first == '{') return ReadMembers([&](std::string_view) { return SkipValue(depth + 1); });
    if (in_.AtNumber()) {
      const std::string_view rest = in_.rest();
      in_.MoveTo(in_.offset() + std::min(rest.size(), rest.find_first_not_of("0123456789.-+eE")));
      return OkStatus();
    }
    const std::string_view word = in_.Word();
    if (word == "true" || word == "false" || word == "null") return OkStatus();
    in_.MoveTo(in_.offset() - word.size());
    return in_.Unexpected("a value");
  }

  Status NoteMember(std::string_view name, Members* members) {
    if (name == "type") {
      QR_ASSIGN_OR_RETURN(members->type, ReadString());
      return OkStatus();
    }
    if (name == "coordinates") members->coordinates = in_.offset();
    if (name == "geometries") members->geometries = in_.offset();
    if (name == "geometry") members->geometry = in_.offset();
    const bool null = in_.Peek() == 'n';
    const std::string_view rest = in_.rest();
    QR_RETURN_IF_ERROR(SkipValue(0));
    if (name != "crs" || null) return OkStatus();
    // Older GeoJSON could name another system, whose numbers must not pass for degrees.
    const std::string_view value = rest.substr(0, rest.size() - in_.rest().size());
    for (const std::string_view known : {"CRS84\"", ":4326\"", "/4326\""}) {
      if (value.find(known) != std::string_view::npos) return OkStatus();
    }
    return InvalidArgument("the member \"crs\" names a system other than CRS84");
  }

  Status ReadObject(Shape* shape, int depth) {
    Members members;
    QR_RETURN_IF_ERROR(
        ReadMembers([&](std::string_view name) { return NoteMember(name, &members); }));
    const size_t end = in_.offset();
    QR_RETURN_IF_ERROR(ReadContent(members, shape, depth));
    in_.MoveTo(end);
    return OkStatus();
  }

  Status ReadContent(const Members& members, Shape* shape, int depth) {
    if (members.geometry && (members.type.empty() || members.type == "Feature")) {
      in_.MoveTo(*members.geometry);
      QR_RETURN_IF_ERROR(limit_.AddMember(depth + 1));
      return in_.Peek() == 'n' ? OkStatus() : ReadObject(shape, depth + 1);
    }
    if (members.type == NameOf(Type::kCollection) && members.geometries) {
      in_.MoveTo(*members.geometries);
      return ReadList('[', ']', [&]() -> Status {
        QR_RETURN_IF_ERROR(limit_.AddMember(depth + 1));
        return ReadObject(&shape->parts.emplace_back(), depth + 1);
      });
    }
    for (int type = 0; type < static_cast<int>(Type::kCollection); ++type) {
      if (members.type != NameOf(static_cast<Type>(type)) || !members.coordinates) continue;
      shape->type = static_cast<Type>(type);
      in_.MoveTo(*members.coordinates);
      return ReadCoordinates(shape);
    }
    return InvalidArgument(
        "an object needs the \"type\" of a geometry, and its \"coordinates\" or \"geometries\"");
  }

  Status ReadCoordinates(Shape* shape) {
    if (shape->type == Type::kPoint) return ReadPosition(shape);
    return ReadList('[', ']', [&]() -> Status {
      if (shape->type == Type::kLineString) return ReadPosition(shape);
      QR_RETURN_IF_ERROR(limit_.AddMember(0));
      Shape& part = shape->parts.emplace_back();
      part.type = shape->type == Type::kPolygon ? Type::kLineString : MemberTypeOf(shape->type);
      return ReadCoordinates(&part);
    });
  }

  // Numbers after the third have no defined meaning, and the RFC lets a reader ignore them.
  Status ReadPosition(Shape* path) {
    std::array<double, 3> numbers{};
    size_t count = 0;
    QR_RETURN_IF_ERROR(ReadList('[', ']', [&]() -> Status {
      QR_ASSIGN_OR_RETURN(const double number, in_.Number());
      if (count < numbers.size()) numbers[count++] = number;
      return OkStatus();
    }));
    if (count == 0 && path->type == Type::kPoint) return OkStatus();
    return AddPosition(std::span(numbers).first(count), path, &geometry_, &limit_);
  }

  Scanner in_;
  SizeLimit limit_;
  Geometry geometry_;
};

void AppendCoordinates(std::string* out, const Shape& shape, bool has_z) {
  const bool nested = shape.type == Type::kLineString && !shape.positions.empty();
  out->append(nested ? "[[" : "[");
  AppendPositions(out, shape, has_z, ",", "],[");
  for (const Shape& part : shape.parts) {
    if (&part != shape.parts.data()) out->push_back(',');
    AppendCoordinates(out, part, has_z);
  }
  out->append(nested ? "]]" : "]");
}

void AppendGeoJson(std::string* out, const Shape& shape, bool has_z) {
  StrAppend(out, R"({"type":")", NameOf(shape.type), R"(",)");
  if (shape.type != Type::kCollection) {
    AppendCoordinates(&out->append(R"("coordinates":)"), shape, has_z);
    return out->push_back('}');
  }
  out->append(R"("geometries":[)");
  for (const Shape& part : shape.parts) {
    if (&part != shape.parts.data()) out->push_back(',');
    AppendGeoJson(out, part, has_z);
  }
  out->append("]}");
}

}  // namespace

StatusOr<Geometry> ReadGeoJson(std::string_view text) { return GeoJsonReader(text).Read(); }

std::string WriteGeoJson(const Geometry& geometry) {
  std::string out;
  AppendGeoJson(&out, geometry.shape, geometry.has_z);
  return out;
}

}  // namespace quadraft::geo
