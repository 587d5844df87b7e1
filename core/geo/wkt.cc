// Well-known text (Simple Features, section 7), after an optional IRI of the reference system.
#include <array>
#include <optional>
#include <utility>

#include "core/geo/formats.h"

namespace quadraft::geo {
namespace {

struct WktKeyword {
  std::string_view word;
  Type type;
};

// The first seven are in the order of Type. The others are read as their nearest relatives.
constexpr std::array<WktKeyword, 11> kWktKeywords = {{
    {"POINT", Type::kPoint},
    {"LINESTRING", Type::kLineString},
    {"POLYGON", Type::kPolygon},
    {"MULTIPOINT", Type::kMultiPoint},
    {"MULTILINESTRING", Type::kMultiLineString},
    {"MULTIPOLYGON", Type::kMultiPolygon},
    {"GEOMETRYCOLLECTION", Type::kCollection},
    {"LINEARRING", Type::kLineString},
    {"TRIANGLE", Type::kPolygon},
    {"TIN", Type::kMultiPolygon},
    {"POLYHEDRALSURFACE", Type::kMultiPolygon},
}};

// `letters` has only ASCII letters, and `upper` only capitals.
bool Spells(std::string_view letters, std::string_view upper) {
  return std::ranges::equal(letters, upper, [](char a, char b) { return (a & ~0x20) == b; });
}

class WktReader {
 public:
  explicit WktReader(std::string_view text) : in_(text) {}

  StatusOr<Geometry> Read() && {
    if (in_.Accept('<')) {
      QR_RETURN_IF_ERROR(ReadSystem());
    } else if (AcceptWord("SRID")) {
      QR_RETURN_IF_ERROR(ReadSrid());
    }
    if (!in_.AtEnd()) QR_RETURN_IF_ERROR(ReadTagged(&geometry_.shape, 0));
    if (!in_.AtEnd()) return in_.Unexpected("the end");
    return std::move(geometry_);
  }

 private:
  Status ReadSystem() {
    const std::string_view rest = in_.rest();
    const size_t end = rest.find_first_of("<>\" \t\r\n");
    if (end == 0 || end == std::string_view::npos || rest[end] != '>') {
      return in_.Unexpected("the IRI of a reference system and '>'");
    }
    geometry_.notation.system = ReferenceSystem::Named(rest.substr(0, end));
    in_.MoveTo(in_.offset() + end + 1);
    return OkStatus();
  }

  // Reads the rest of "SRID=4326;", with which PostGIS names a system.
  Status ReadSrid() {
    const bool has_code = in_.Accept('=');
    const std::string_view rest = in_.rest();
    const size_t end = rest.find_first_not_of("0123456789");
    if (!has_code || end == 0 || end == std::string_view::npos || rest[end] != ';')
      return in_.Unexpected("'=', the code of a reference system and ';'");
    geometry_.notation.system = ReferenceSystem::Named(StrCat("EPSG:", rest.substr(0, end)));
    in_.MoveTo(in_.offset() + end + 1);
    return OkStatus();
  }

  bool AcceptWord(std::string_view upper) {
    const size_t before = in_.offset();
    if (Spells(in_.Word(), upper)) return true;
    in_.MoveTo(before);
    return false;
  }

  // All members of a literal must agree on which coordinates they have.
  Status SetCoordinates(bool has_z, bool has_m) {
    if (coordinates_known_ && (has_z != geometry_.has_z || has_m != geometry_.has_m)) {
      return in_.Unexpected("the same coordinates in all positions");
    }
    coordinates_known_ = true;
    geometry_.has_z = has_z;
    geometry_.has_m = has_m;
    return OkStatus();
  }

  Status ReadTagged(Shape* shape, int depth) {
    const size_t begin = in_.offset();
    const std::string_view word = in_.Word();
    const auto* const keyword = std::ranges::find_if(kWktKeywords, [&](const WktKeyword& known) {
      return Spells(word.substr(0, known.word.size()), known.word);
    });
    if (keyword == kWktKeywords.end()) {
      in_.MoveTo(begin);
      return in_.Unexpected("a type of geometry, such as POINT or POLYGON");
    }
    shape->type = keyword->type;
    // The letters Z and M may follow the keyword without a space.
    in_.MoveTo(in_.offset() - word.size() + keyword->word.size());
    if (in_.Peek() == '(') return ReadBody(shape, depth);
    if (AcceptWord("ZM")) {
      QR_RETURN_IF_ERROR(SetCoordinates(true, true));
    } else if (AcceptWord("Z")) {
      QR_RETURN_IF_ERROR(SetCoordinates(true, false));
    } else if (AcceptWord("M")) {
      QR_RETURN_IF_ERROR(SetCoordinates(false, true));
    }
    return ReadBody(shape, depth);
  }

  Status ReadBody(Shape* shape, int depth) {
    if (!in_.Accept('(')) return AcceptWord("EMPTY") ? OkStatus() : in_.Unexpected("'(' or EMPTY");
    do {
      QR_RETURN_IF_ERROR(shape->type <= Type::kLineString ? ReadPosition(shape)
                                                          : ReadPart(shape, depth));
    } while (in_.Accept(','));
    return in_.Accept(')') ? OkStatus() : in_.Unexpected("',' or ')'");
  }

  Status ReadPart(Shape* shape, int depth) {
    const bool tagged = shape->type == Type::kCollection;
    QR_RETURN_IF_ERROR(limit_.AddMember(tagged ? depth + 1 : depth));
    Shape& part = shape->parts.emplace_back();
    if (tagged) return ReadTagged(&part, depth + 1);
    part.type = shape->type == Type::kPolygon ? Type::kLineString : MemberTypeOf(shape->type);
    if (part.type == Type::kPoint && in_.AtNumber()) return ReadPosition(&part);
    return ReadBody(&part, depth);
  }

  Status ReadPosition(Shape* path) {
    std::array<double, 4> numbers{};
    size_t count = 0;
    while (count < 2 || (count < numbers.size() && in_.AtNumber())) {
      QR_ASSIGN_OR_RETURN(numbers[count++], in_.Number());
    }
    const bool only_m = geometry_.has_m && !geometry_.has_z && count == 3;
    QR_RETURN_IF_ERROR(SetCoordinates(count > 2 && !only_m, count == 4 || only_m));
    if (only_m) std::swap(numbers[2], numbers[3]);
    path->positions.push_back({numbers[0], numbers[1], numbers[2], numbers[3]});
    return limit_.AddVertex();
  }

  Scanner in_;
  SizeLimit limit_;
  Geometry geometry_;
  bool coordinates_known_ = false;
};

void AppendWkt(std::string* out, const Geometry& geometry, const Shape& shape, bool tagged) {
  const bool empty = shape.positions.empty() && shape.parts.empty();
  if (tagged) {
    out->append(kWktKeywords[static_cast<size_t>(shape.type)].word);
    if (geometry.has_z || geometry.has_m) {
      StrAppend(out, geometry.has_z ? " Z" : " ", geometry.has_m ? "M " : " ");
    } else if (empty) {
      out->push_back(' ');
    }
  }
  if (empty) return StrAppend(out, "EMPTY");
  char separator = '(';
  for (const Position& position : shape.positions) {
    out->push_back(std::exchange(separator, ','));
    AppendNumber(out, position.x);
    AppendNumber(&out->append(" "), position.y);
    if (geometry.has_z) AppendNumber(&out->append(" "), position.z);
    if (geometry.has_m) AppendNumber(&out->append(" "), position.m);
  }
  for (const Shape& part : shape.parts) {
    out->push_back(std::exchange(separator, ','));
    AppendWkt(out, geometry, part, shape.type == Type::kCollection);
  }
  out->push_back(')');
}

}  // namespace

StatusOr<Geometry> ReadWkt(std::string_view text) { return WktReader(text).Read(); }

std::string WriteWkt(const Geometry& geometry) {
  const std::string& system = geometry.notation.system.iri;
  std::string out = system.empty() ? "" : StrCat("<", system, "> ");
  AppendWkt(&out, geometry, geometry.shape, /*tagged=*/true);
  return out;
}

}  // namespace quadraft::geo
