#include "core/geo/units.h"

#include <array>
#include <numbers>

namespace quadraft::geo {
namespace {

// The names of one unit in each vocabulary are separated by spaces.
struct UnitRow {
  std::array<std::string_view, 3> names;
  Unit unit;
};

constexpr std::array<std::string_view, 3> kUnitNamespaces = {"://www.opengis.net/def/uom/OGC/1.0/",
                                                             "://qudt.org/vocab/unit/",
                                                             "://www.opengis.net/def/uom/EPSG/0/"};

constexpr Unit Long(double metres) { return {Unit::Kind::kLength, metres}; }
constexpr Unit Wide(double degrees) { return {Unit::Kind::kAngle, degrees}; }
constexpr Unit Large(double square_metres) { return {Unit::Kind::kArea, square_metres}; }

constexpr double kFoot = 0.3048, kYard = 0.9144, kInch = 0.0254, kMile = 1609.344;

constexpr auto kUnits = std::to_array<UnitRow>({
    {{"metre meter", "M", "9001"}, Long(1)},
    {{"kilometre kilometer", "KiloM", "9036"}, Long(1000)},
    {{"degree", "DEG", "9102 9122"}, Wide(1)},
    {{"radian", "RAD", "9101"}, Wide(180 / std::numbers::pi)},
    {{"centimetre centimeter", "CentiM", "1033"}, Long(0.01)},
    {{"millimetre millimeter", "MilliM", "1025"}, Long(0.001)},
    {{"mile statuteMile", "MI", "9093"}, Long(kMile)},
    {{"nauticalMile", "MI_N", "9030"}, Long(1852)},
    {{"yard", "YD", "9096"}, Long(kYard)},
    {{"foot", "FT", "9002"}, Long(kFoot)},
    {{"surveyFootUS", "FT_US", "9003"}, Long(1200.0 / 3937)},
    {{"inch", "IN", ""}, Long(kInch)},
    {{"minute", "ARCMIN", "9103"}, Wide(1.0 / 60)},
    {{"second", "ARCSEC", "9104"}, Wide(1.0 / 3600)},
    {{"grad", "GON GRAD", "9105"}, Wide(0.9)},
    {{"squareMetre squareMeter square_metre", "M2", ""}, Large(1)},
    {{"squareKilometre squareKilometer", "KiloM2", ""}, Large(1e6)},
    {{"", "CentiM2", ""}, Large(1e-4)},
    {{"", "MilliM2", ""}, Large(1e-6)},
    {{"hectare", "HA", ""}, Large(1e4)},
    {{"", "ARE", ""}, Large(100)},
    {{"acre", "AC", ""}, Large(4046.8564224)},
    {{"", "MI2", ""}, Large(kMile * kMile)},
    {{"", "YD2", ""}, Large(kYard * kYard)},
    {{"", "FT2", ""}, Large(kFoot * kFoot)},
    {{"", "IN2", ""}, Large(kInch * kInch)},
});

bool ListsName(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    const size_t end = std::min(names.size(), names.find(' '));
    if (names.substr(0, end) == name) return true;
    names.remove_prefix(std::min(names.size(), end + 1));
  }
  return false;
}

}  // namespace

std::optional<Unit> FindUnit(std::string_view iri) {
  if (!iri.starts_with("http")) return std::nullopt;
  iri.remove_prefix(iri.starts_with("https") ? 5 : 4);
  for (size_t vocabulary = 0; vocabulary < kUnitNamespaces.size(); ++vocabulary) {
    if (!iri.starts_with(kUnitNamespaces[vocabulary])) continue;
    const std::string_view name = iri.substr(kUnitNamespaces[vocabulary].size());
    for (const UnitRow& row : kUnits) {
      if (ListsName(row.names[vocabulary], name)) return row.unit;
    }
  }
  return std::nullopt;
}

StatusOr<Unit> UnitOfTerm(const rdf::TermView& term) {
  const bool names =
      term.is_iri() ||
      (term.is_literal() && term.language.empty() &&
       (term.datatype.empty() || term.datatype == "http://www.w3.org/2001/XMLSchema#anyURI"));
  if (const std::optional<Unit> unit = names ? FindUnit(term.value) : std::nullopt) return *unit;
  return InvalidArgument("<", term.value, "> is not a known unit; use one such as ",
                         "<http://www.opengis.net/def/uom/OGC/1.0/metre>");
}

}  // namespace quadraft::geo
