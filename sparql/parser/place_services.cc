// Turns Wikibase's services `around` and `box` into a triple and a GeoSPARQL filter, which the
// spatial index serves like any other (sparql/search/rewrite_filters.cc).
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kGeoSparqlFunctions = "http://www.opengis.net/def/function/geosparql/";
constexpr std::string_view kWikibaseDistance =
    "http://www.opengis.net/def/geosparql/function/distance";
constexpr std::string_view kKilometre = "http://www.opengis.net/def/uom/OGC/1.0/kilometre";

using Parameters = std::map<std::string, VarOrTerm, std::less<>>;

ExpressionPtr MakeCall(std::string_view function, ExpressionPtr first,
                       ExpressionPtr second = nullptr) {
  ExpressionPtr call =
      MakeExpression(ExpressionKind::kFunction, std::move(first), std::move(second));
  call->function = function;
  TranslateWikibaseDistance(call.get());
  return call;
}

// Removes the parameter that has one of the names, and returns its value.
std::optional<VarOrTerm> Take(Parameters* parameters, const std::string& name,
                              const std::string& other_name = {}) {
  auto found = parameters->extract(parameters->contains(name) ? name : other_name);
  return found.empty() ? std::nullopt : std::optional(std::move(found.mapped()));
}

// Users write the radius as a string. Returns null for a constant that is no number.
ExpressionPtr RadiusOf(const VarOrTerm& radius) {
  const auto* const constant = std::get_if<rdf::Term>(&radius);
  double value = 0;
  if (constant != nullptr && !absl::SimpleAtod(constant->value, &value)) return nullptr;
  return MakeCall(rdf::kXsdDouble, MakeOperand(radius));
}

// The globe is written as an IRI or as the number of its item.
bool IsEarth(const VarOrTerm& globe) {
  const auto* const term = std::get_if<rdf::Term>(&globe);
  return term != nullptr && (term->value == "2" || term->value.ends_with("/entity/Q2"));
}

// Returns false for a constant that is no point on the Earth, around which nothing would be found.
bool MayBePoint(const std::optional<VarOrTerm>& place) {
  const auto* const term = place ? std::get_if<rdf::Term>(&*place) : nullptr;
  return term == nullptr ||
         absl::StartsWithIgnoreCase(absl::StripLeadingAsciiWhitespace(term->value), "point");
}

}  // namespace

void TranslateWikibaseDistance(Expression* call) {
  if (call->function != kWikibaseDistance || call->args.size() != 2) return;
  call->function = StrCat(kGeoSparqlFunctions, "distance");
  call->args.push_back(MakeOperand(rdf::Term::Iri(kKilometre)));
}

Status Parser::AddPlaceService(std::string_view name, std::vector<TriplePattern> triples, size_t at,
                               Group* group) {
  Parameters parameters;
  bool is_valid = true;
  std::erase_if(triples, [&](const TriplePattern& triple) {
    const std::string_view parameter = WikibaseParameterOf(triple);
    if (parameter.empty()) return false;
    is_valid &= parameters.emplace(parameter, triple.object).second;
    const Var* const variable = std::get_if<Var>(&triple.object);
    if (variable != nullptr && parameter != "distance")
      group->place_arguments.emplace_back(*variable, at);
    return true;
  });
  if (const auto globe = Take(&parameters, "globe"); globe && !IsEarth(*globe)) {
    return Unimplemented(source_->Where(at), ": SERVICE wikibase:", name, " searches only the ",
                         "Earth; filter other globes by geof:latitude and geof:longitude");
  }
  const bool is_box = name == "box";
  const auto first =
      is_box ? Take(&parameters, "cornerWest", "cornerSouthWest") : Take(&parameters, "center");
  const auto second =
      is_box ? Take(&parameters, "cornerEast", "cornerNorthEast") : Take(&parameters, "radius");
  const auto distance = is_box ? std::nullopt : Take(&parameters, "distance");
  if (!is_valid || !first || !second || !parameters.empty() || triples.size() != 1 ||
      (distance && !std::holds_alternative<Var>(*distance)) || (!is_box && !RadiusOf(*second))) {
    return ErrorAt(at,
                   StrCat("found SERVICE wikibase:", name, " with other contents, expected one ",
                          "triple such as ?place wdt:P625 ?location, and bd:serviceParam with ",
                          is_box ? "wikibase:cornerWest and wikibase:cornerEast"
                                 : "wikibase:center, wikibase:radius in kilometres and "
                                   "optionally wikibase:distance ?variable"));
  }
  const auto* const centre_term = is_box ? nullptr : std::get_if<rdf::Term>(&*first);
  const bool is_untyped = centre_term != nullptr && !centre_term->datatype.ends_with("#wktLiteral");
  if (is_untyped || !MayBePoint(first) || (is_box && !MayBePoint(second))) {
    return ErrorAt(at, StrCat("found SERVICE wikibase:", name, " with a place that is no point on ",
                              "the Earth, expected \"Point(LONGITUDE LATITUDE)\"^^geo:wktLiteral"));
  }
  const VarOrTerm location = triples[0].object;
  const auto measure = [&] {
    return MakeCall(kWikibaseDistance, MakeOperand(location), MakeOperand(*first));
  };
  group->filters.push_back(
      is_box ? MakeCall(StrCat(kGeoSparqlFunctions, "sfIntersects"), MakeOperand(location),
                        MakeCall("urn:quadraft:box", MakeOperand(*first), MakeOperand(*second)))
             : MakeExpression(ExpressionKind::kLessEqual, measure(), RadiusOf(*second)));
  PatternPtr places = MakePattern(PatternKind::kBasic);
  places->triples = std::move(triples);
  QR_RETURN_IF_ERROR(JoinInto(group, std::move(places)));
  if (!distance) return OkStatus();
  // Later patterns may read the distance, unless one of them binds the centre.
  const Var* const centre = std::get_if<Var>(&*first);
  if (centre != nullptr && !ScopeOf(*group->pattern).contains(*centre)) {
    group->distances.push_back({std::get<Var>(*distance), measure(), at});
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(group->pattern,
                      Extend(std::move(group->pattern), std::get<Var>(*distance), measure(), at));
  return OkStatus();
}

Status Parser::FinishPlaceServices(Group* group, bool is_optional) {
  if (group->place_arguments.empty() || (is_optional && group->distances.empty()))
    return OkStatus();
  const std::set<Var> scope = ScopeOf(*group->pattern);
  for (const auto& [variable, at] : group->place_arguments) {
    if (scope.contains(variable)) continue;
    return ErrorAt(at, StrCat("found ?", NameOf(variable), " as a parameter of this service, ",
                              "expected a variable that the same group binds"));
  }
  for (Selection::Item& distance : group->distances) {
    QR_ASSIGN_OR_RETURN(group->pattern, Extend(std::move(group->pattern), distance.variable,
                                               std::move(distance.expression), distance.at));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
