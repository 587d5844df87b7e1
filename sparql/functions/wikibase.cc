// The functions of Wikibase's query service (docs/develop/wikibase.md). The parser turns its
// distance into GeoSPARQL's, so that the spatial index serves it.
#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/rdf/text.h"
#include "sparql/functions/families.h"

#define QR_WIKIBASE(name) "http://wikiba.se/ontology#" name
#define QR_WIKIBASE_GEOF(name) "http://www.opengis.net/def/geosparql/function/" name

namespace quadraft::sparql::functions {
namespace {

constexpr std::string_view kWktLiteral = "http://www.opengis.net/ont/geosparql#wktLiteral";

// Wikibase writes an unknown value as a blank node, or as an IRI that stands for one.
Value IsSomeValue(EvaluationEnvironment&, FunctionArguments args) {
  const bool is_skolem = args[0].kind == ValueKind::kIri &&
                         args[0].text.find("/.well-known/genid/") != std::string::npos;
  return Value::Boolean(is_skolem || args[0].kind == ValueKind::kBlank);
}

// Decodes as for a form, so a plus sign becomes a space.
Value DecodeUri(EvaluationEnvironment& env, FunctionArguments args) {
  const std::string_view text = args[0].text;
  if (!args[0].is_string() || !env.CountWork(text.size())) return Value::Error();
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded.push_back(text[i] == '+' ? ' ' : text[i]);
      continue;
    }
    const std::string_view digits = text.substr(i + 1, 2);
    if (digits.size() < 2 || !std::ranges::all_of(digits, absl::ascii_isxdigit))
      return Value::Error();
    decoded += absl::HexStringToBytes({digits.data(), digits.size()});
    i += digits.size();
  }
  return rdf::CheckUtf8(decoded).ok() ? Value::String(std::move(decoded)) : Value::Error();
}

// A coordinate of Wikibase. A point that is not on the Earth begins with the IRI of its globe.
struct Coordinate {
  std::string globe;
  double longitude = 0, latitude = 0;
};

std::optional<Coordinate> CoordinateOf(EvaluationEnvironment& env, const Value& value) {
  static const auto& pattern = *new re2::RE2(
      R"((?i)\s*(?:<([^<>\s]*)>\s*)?point\s*\(\s*([-+.e\d]+)[\s,]+([-+.e\d]+)\s*\)\s*)");
  Coordinate point;
  if (!value.is_literal() || !env.CountWork(value.text.size()) ||
      !re2::RE2::FullMatch(value.text, pattern, &point.globe, &point.longitude, &point.latitude))
    return std::nullopt;
  return point;
}

template <double Coordinate::* kPart>
Value PartOfCoordinate(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<Coordinate> point = CoordinateOf(env, args[0]);
  return point ? Value::Double((*point).*kPart) : Value::Error();
}

Value GlobeOf(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<Coordinate> point = CoordinateOf(env, args[0]);
  if (!point) return Value::Error();
  return point->globe.empty() ? Value::String("") : Value::Iri(point->globe);
}

// Returns the area between a western and an eastern corner, which may span the 180th meridian.
Value BoxBetween(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<Coordinate> west = CoordinateOf(env, args[0]);
  const std::optional<Coordinate> east = CoordinateOf(env, args[1]);
  if (!west || !east || !west->globe.empty() || !east->globe.empty()) return Value::Error();
  const auto polygon = [&](double from, double to) {
    std::string ring;
    for (const auto& [x, y] : {std::pair(from, west->latitude), std::pair(to, west->latitude),
                               std::pair(to, east->latitude), std::pair(from, east->latitude),
                               std::pair(from, west->latitude)})
      StrAppend(&ring, ring.empty() ? "" : ",", CanonicalDouble(x), " ", CanonicalDouble(y));
    return StrCat("((", ring, "))");
  };
  constexpr double kLongitudeMax = 180;
  const std::string text = west->longitude <= east->longitude
                               ? StrCat("POLYGON", polygon(west->longitude, east->longitude))
                               : StrCat("MULTIPOLYGON(", polygon(west->longitude, kLongitudeMax),
                                        ",", polygon(-kLongitudeMax, east->longitude), ")");
  return ValueFromTerm(rdf::Term::Literal(text, kWktLiteral));
}

}  // namespace

std::span<const FunctionRow> WikibaseFunctions() {
  static constexpr FunctionRow kRows[] = {
      {QR_WIKIBASE("isSomeValue"), 1, 1, true, "17.6", IsSomeValue},
      {QR_WIKIBASE("decodeUri"), 1, 1, true, "17.6", DecodeUri},
      {QR_WIKIBASE_GEOF("longitude"), 1, 1, true, "17.6", PartOfCoordinate<&Coordinate::longitude>},
      {QR_WIKIBASE_GEOF("latitude"), 1, 1, true, "17.6", PartOfCoordinate<&Coordinate::latitude>},
      {QR_WIKIBASE_GEOF("globe"), 1, 1, true, "17.6", GlobeOf},
      {"urn:quadraft:box", 2, 2, true, "17.6", BoxBetween},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
