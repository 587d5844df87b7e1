// Spells GeoSPARQL's relations and Jena's spatial searches as triples and filters, which
// rewrite_filters.cc then lets use the index.
#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/mutant.h"
#include "core/geo/units.h"
#include "core/search/kinds.h"
#include "sparql/algebra/clone.h"
#include "sparql/functions/geo_budget.h"
#include "sparql/functions/value.h"
#include "sparql/search/rewriter.h"
#include "sparql/search/search_call.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kKilometre = "http://www.opengis.net/def/uom/OGC/1.0/kilometre";
constexpr std::string_view kDegree = "http://www.opengis.net/def/uom/OGC/1.0/degree";
constexpr double kLatitudeMax = 90, kLongitudeMax = 180;
constexpr double kMetresPerLatitudeMin = 110'500;
// An xsd:float is compared by its binary value, but placed by its digits, which differ by less.
constexpr double kBandMargin = 1e-4;

rdf::Term GeoIri(std::string_view name) { return rdf::Term::Iri(StrCat(kGeoNamespace, name)); }

std::unique_ptr<Path> AnyOf(std::span<const std::string_view> names) {
  auto path = std::make_unique<Path>(Path{PathKind::kAlternative});
  for (const std::string_view name : names)
    path->args.push_back(std::make_unique<Path>(Path{PathKind::kLink, GeoIri(name)}));
  return path;
}

std::unique_ptr<Path> ToGeometry() { return AnyOf(std::array{kHasDefaultGeometry, kHasGeometry}); }

OwnedExpression NewTest(ExpressionKind kind, TriplePattern triple) {
  OwnedExpression test = NewExpression(kind);
  test->pattern = PatternOfTriple(std::move(triple));
  return test;
}

// Each "#" in `form` takes the next of `numbers`.
OwnedExpression WktOf(std::string_view form, std::span<const VarOrTerm> numbers) {
  OwnedExpression text = NewCall("CONCAT");
  for (const VarOrTerm& number : numbers) {
    text->args.push_back(NewConstant(rdf::Term::Literal(form.substr(0, form.find('#')))));
    text->args.push_back(NewCall("STR", ExpressionOf(number)));
    form.remove_prefix(form.find('#') + 1);
  }
  text->args.push_back(NewConstant(rdf::Term::Literal(form)));
  return NewCall("STRDT", std::move(text), NewConstant(GeoIri("wktLiteral")));
}

Status CheckGeometry(const rdf::Term& geometry, std::optional<rdf::Term> unit) {
  const auto indexer = search::NewIndexer({.kind = search::IndexKind::kGeo});
  const geo::GeoRequest request{
      .kind = geo::GeoRequest::Kind::kNearest, .other = geometry, .unit = std::move(unit)};
  return geo::NewGeoSearch(*indexer, request).status();
}

Status CheckNumber(const VarOrTerm& argument, std::string_view what, double least, double most) {
  const auto* const term = std::get_if<rdf::Term>(&argument);
  if (term == nullptr) return OkStatus();
  const Value value = ValueFromTerm(*term);
  if (value.is_numeric() && value.AsDouble() >= least && value.AsDouble() <= most)
    return OkStatus();
  return InvalidArgument(
      "the ", what, " must be a number ",
      std::isinf(most) ? "that is not negative" : StrCat("from -", most, " to ", most));
}

// A circle has a latitude, a longitude, a radius and a unit, and a box has two corners. Both may
// end with a limit, which this removes and returns.
StatusOr<std::optional<uint64_t>> CheckJenaArguments(SearchForm form,
                                                     std::vector<VarOrTerm>* arguments) {
  const bool is_circle = form == SearchForm::kCircle;
  if (is_circle && arguments->size() == 3) arguments->emplace_back(rdf::Term::Iri(kKilometre));
  if (arguments->size() < 4 || arguments->size() > 5) {
    return InvalidArgument(
        "it takes the list (",
        is_circle ? "LATITUDE LONGITUDE RADIUS [UNIT [LIMIT]]" : "SOUTH WEST NORTH EAST [LIMIT]",
        ")");
  }
  for (size_t i = 0; i < (is_circle ? 2 : 4); i += 2) {
    QR_RETURN_IF_ERROR(CheckNumber((*arguments)[i], "latitude", -kLatitudeMax, kLatitudeMax));
    QR_RETURN_IF_ERROR(
        CheckNumber((*arguments)[i + 1], "longitude", -kLongitudeMax, kLongitudeMax));
  }
  if (is_circle) QR_RETURN_IF_ERROR(CheckNumber((*arguments)[2], "radius", 0, INFINITY));
  if (const auto* const unit = std::get_if<rdf::Term>(&(*arguments)[3]);
      unit != nullptr && is_circle)
    QR_RETURN_IF_ERROR(
        CheckGeometry(rdf::Term::Literal("POINT(0 0)", GeoIri("wktLiteral").value), *unit));
  if (arguments->size() == 4) return std::optional<uint64_t>();
  const auto* const last = std::get_if<rdf::Term>(&arguments->back());
  const Value limit = last == nullptr ? Value() : ValueFromTerm(*last);
  if (limit.kind != ValueKind::kInteger)
    return InvalidArgument("the limit must be a constant integer");
  arguments->pop_back();
  if (limit.AsDouble() < 0 || limit.AsDouble() >= 0x1p63) return std::optional<uint64_t>();
  return std::optional(static_cast<uint64_t>(limit.AsDouble()));
}

// Returns the centre of a circle, or a box. One whose western edge lies east of its eastern one
// crosses the 180th meridian.
OwnedExpression PlaceOf(SearchForm form, std::span<const VarOrTerm> arguments) {
  const auto& [south, west, north, east] =
      std::tie(arguments[0], arguments[1], arguments[2], arguments[3]);
  if (form == SearchForm::kCircle) return WktOf("POINT(# #)", std::array{west, south});
  return NewCall("IF",
                 NewExpression(ExpressionKind::kLessEqual, ExpressionOf(west), ExpressionOf(east)),
                 WktOf("POLYGON((# #,# #,# #,# #,# #))",
                       std::array{west, south, east, south, east, north, west, north, west, south}),
                 WktOf("MULTIPOLYGON(((# #,180 #,180 #,# #,# #)),((# #,-180 #,-180 #,# #,# #)))",
                       std::array{west, south, south, north, west, north, west, south, east, south,
                                  south, north, east, north, east, south}));
}

// Returns the least and the greatest latitude of a match, if the arguments are constants.
std::optional<std::array<double, 2>> LatitudesOf(SearchForm form,
                                                 std::span<const VarOrTerm> arguments) {
  const auto* const first = std::get_if<rdf::Term>(arguments.data());
  const auto* const third = std::get_if<rdf::Term>(&arguments[2]);
  if (first == nullptr || third == nullptr) return std::nullopt;
  const double one = ValueFromTerm(*first).AsDouble(), other = ValueFromTerm(*third).AsDouble();
  if (form != SearchForm::kCircle)
    return std::array{std::min(one, other) - kBandMargin, std::max(one, other) + kBandMargin};
  const auto* const name = std::get_if<rdf::Term>(&arguments[3]);
  const std::optional<geo::Unit> unit = name == nullptr ? std::nullopt : geo::FindUnit(name->value);
  if (!unit || !std::isfinite(other)) return std::nullopt;
  const double degrees =
      other * unit->size / (unit->kind == geo::Unit::Kind::kAngle ? 1 : kMetresPerLatitudeMin);
  return std::array{one - degrees - kBandMargin, one + degrees + kBandMargin};
}

// The scan of the latitudes seeks the numbers of the band. Those that are written as text stay.
OwnedPattern WithinBand(OwnedPattern latitudes, Var north, const std::array<double, 2>& band) {
  const auto bound = [north](ExpressionKind kind, double degrees) {
    return NewExpression(
        kind, NewVariable(north),
        NewConstant(rdf::Term::Literal(absl::StrFormat("%.17e", degrees), rdf::kXsdDouble)));
  };
  OwnedPattern texts =
      NewFilter(ClonePattern(*latitudes),
                NewExpression(ExpressionKind::kNot, NewCall("ISNUMERIC", NewVariable(north))));
  OwnedPattern numbers =
      NewFilter(std::move(latitudes),
                NewExpression(ExpressionKind::kAnd, bound(ExpressionKind::kGreaterEqual, band[0]),
                              bound(ExpressionKind::kLessEqual, band[1])));
  return NewPattern(PatternKind::kUnion, std::move(numbers), std::move(texts));
}

// Keeps the first features by `distance`, which may be null, and then by their names.
OwnedPattern FirstFeatures(OwnedPattern places, Var feature, OwnedExpression distance, Var least,
                           uint64_t limit) {
  OwnedPattern group = NewPattern(PatternKind::kGroup, std::move(places));
  group->group_keys = {feature};
  OwnedPattern sorted = NewPattern(PatternKind::kOrderBy);
  if (distance != nullptr) {
    OwnedExpression minimum = NewExpression(ExpressionKind::kAggregate, std::move(distance));
    minimum->function = "MIN";
    group->aggregates.emplace_back(least, std::move(minimum));
    sorted->order.push_back({NewVariable(least)});
  }
  sorted->order.push_back({NewVariable(feature)});
  sorted->children.push_back(std::move(group));
  OwnedPattern first = NewPattern(PatternKind::kSlice, NewProjection(std::move(sorted), {feature}));
  first->limit = limit;
  // This projection keeps the values of an EXISTS from applying before the limit.
  return NewProjection(std::move(first), {feature});
}

// Joins two patterns below their filters, so that a search may take the place of a triple.
OwnedPattern JoinFiltered(const Pattern& a, const Pattern& b, OwnedExpression condition) {
  OwnedPattern join;
  for (const Pattern* side : {&a, &b}) {
    if (side->kind == PatternKind::kFilter) {
      AddConjunct(CloneExpression(*side->condition), &condition);
      side = side->children[0].get();
    }
    join = Conjoin(std::move(join), ClonePattern(*side));
  }
  return NewFilter(std::move(join), std::move(condition));
}

}  // namespace

StatusOr<std::vector<OwnedPattern>> SearchRewriter::GeometriesOf(const Group& group,
                                                                 const VarOrTerm& side,
                                                                 Var geometry) {
  std::vector<OwnedPattern> alternatives;
  if (const auto* const term = std::get_if<rdf::Term>(&side);
      term != nullptr && term->is_literal()) {
    ExecContext context(nullptr, limits_);
    GeoBudget budget(&context);
    QR_RETURN_IF_ERROR(
        budget.Explain(Annotate(CheckGeometry(*term, std::nullopt), "a spatial relation")));
    alternatives.push_back(
        NewExtension(NewPattern(PatternKind::kBasic), geometry, NewConstant(*term)));
    return alternatives;
  }
  const Var holder = NewHiddenVariable();
  auto itself_or_geometry = std::make_unique<Path>(Path{PathKind::kZeroOrOne});
  itself_or_geometry->args.push_back(ToGeometry());
  OwnedPattern stored = PatternOfTriple({side, {}, holder, std::move(itself_or_geometry)});
  stored->triples.push_back({holder, {}, geometry, AnyOf(kSerializations)});
  // These copies only narrow the search, since the join with the group repeats them.
  bool is_subject = false;
  for (const TriplePattern& triple : group.triples) {
    if (triple.path != nullptr || !triple.terms.empty() ||
        SearchFormOf(triple) != SearchForm::kNone)
      continue;
    is_subject = is_subject || triple.subject == side;
    const VarOrTerm& other = triple.subject == side ? triple.object : triple.subject;
    if ((triple.subject == side || triple.object == side) && std::holds_alternative<Var>(side) &&
        std::holds_alternative<rdf::Term>(other) &&
        std::holds_alternative<rdf::Term>(triple.predicate))
      stored->triples.push_back({triple.subject, triple.predicate, triple.object});
  }
  const rdf::Term by_default = GeoIri(kHasDefaultGeometry);
  alternatives.push_back(NewFilter(
      std::move(stored),
      NewExpression(ExpressionKind::kOr,
                    NewCall("SAMETERM", ExpressionOf(side), NewVariable(holder)),
                    NewTest(ExpressionKind::kNotExists, {side, by_default, NewHiddenVariable()}),
                    NewTest(ExpressionKind::kExists, {side, by_default, holder}))));
  const Var* const variable = std::get_if<Var>(&side);
  if (variable == nullptr || is_subject) return alternatives;
  QR_ASSIGN_OR_RETURN(OwnedPattern supplier, SupplierOf({*variable}));
  if (supplier == nullptr) return alternatives;
  supplier = NewFilter(std::move(supplier), NewCall("ISLITERAL", NewVariable(*variable)));
  alternatives.push_back(NewExtension(std::move(supplier), geometry, NewVariable(*variable)));
  return alternatives;
}

StatusOr<OwnedPattern> SearchRewriter::RewriteRelation(const Group& group, size_t number) {
  const TriplePattern& triple = group.triples[number];
  const auto& relation = std::get<rdf::Term>(triple.predicate);
  // The stored triples are asked for in a way that a second rewriting leaves alone.
  const Var predicate = NewHiddenVariable();
  OwnedPattern pairs = NewPattern(
      PatternKind::kUnion, NewFilter(PatternOfTriple({triple.subject, predicate, triple.object}),
                                     NewExpression(ExpressionKind::kEqual, NewVariable(predicate),
                                                   NewConstant(relation))));
  const Var first = NewHiddenVariable(), second = NewHiddenVariable();
  QR_ASSIGN_OR_RETURN(const auto subjects, GeometriesOf(group, triple.subject, first));
  QR_ASSIGN_OR_RETURN(const auto objects, GeometriesOf(group, triple.object, second));
  const std::string test = StrCat(kGeoFunctions, relation.value.substr(kGeoNamespace.size()));
  for (const OwnedPattern& subject : subjects) {
    for (const OwnedPattern& object : objects) {
      pairs->children.push_back(
          JoinFiltered(*subject, *object, NewCall(test, NewVariable(first), NewVariable(second))));
      QR_RETURN_IF_ERROR(UseSpatialIndexes(&pairs->children.back()));
    }
  }
  std::vector<Var> columns;
  for (const VarOrTerm* const side : {&triple.subject, &triple.object}) {
    if (const Var* const variable = std::get_if<Var>(side)) columns.push_back(*variable);
  }
  if (QR_MUTANT("relation-found-twice")) return NewProjection(std::move(pairs), MakeSet(columns));
  return DistinctValues(std::move(pairs), MakeSet(columns));
}

StatusOr<OwnedPattern> SearchRewriter::PointsOf(const VarOrTerm& feature,
                                                std::array<Var, 2> coordinates,
                                                const Pattern& supplier, SearchForm form,
                                                std::span<const VarOrTerm> arguments) {
  const std::array predicates = {rdf::Term::Iri(kLatitude), rdf::Term::Iri(kLongitude)};
  // Without an index, a search indexes the predicates in memory, which only many places repay.
  const bool searches =
      std::holds_alternative<Var>(feature) && !limits_.has_older_nodes &&
      limits_.fast_paths.column_scans &&
      (HasIndex(search::IndexKind::kGeo, predicates) || !InScope(supplier).empty());
  if (!searches) {
    OwnedPattern points = PatternOfTriple({feature, predicates[0], coordinates[0]});
    if (const auto band = LatitudesOf(form, arguments))
      points = WithinBand(std::move(points), coordinates[0], *band);
    points = Conjoin(std::move(points), PatternOfTriple({feature, predicates[1], coordinates[1]}));
    return Conjoin(ClonePattern(supplier), std::move(points));
  }
  OwnedPattern points;
  for (const size_t axis : {0, 1}) {
    const Var place = NewHiddenVariable();
    SearchPattern search{
        .kind = SearchKind::kSpatial,
        .arguments = {place, rdf::Term::Literal("0", rdf::kXsdInteger), rdf::Term::Iri(kDegree)},
        .predicates = {predicates[axis]},
        .function = std::string(axis == 0 ? kLatitudesNear : kLongitudesNear)};
    if (form == SearchForm::kCircle) search.arguments = {place, arguments[2], arguments[3]};
    search.outputs[kFoundSubject] = feature;
    search.outputs[kFoundLiteral] = coordinates[axis];
    QR_ASSIGN_OR_RETURN(OwnedPattern band,
                        NewSearch(std::move(search), NewExtension(ClonePattern(supplier), place,
                                                                  PlaceOf(form, arguments))));
    points = Conjoin(std::move(points), std::move(band));
  }
  return points;
}

StatusOr<OwnedPattern> SearchRewriter::RewriteJenaSearch(Group* group, size_t number,
                                                         SearchForm form) {
  const TriplePattern& triple = group->triples[number];
  const std::string local =
      std::get<rdf::Term>(triple.predicate).value.substr(kSpatialNamespace.size());
  const std::string name = "spatial:" + local;
  std::vector<VarOrTerm> arguments = TakeList(group, triple.object);
  const StatusOr<std::optional<uint64_t>> limit = CheckJenaArguments(form, &arguments);
  QR_RETURN_IF_ERROR(Annotate(limit.status(), name));
  QR_ASSIGN_OR_RETURN(const OwnedPattern supplier, ArgumentSupplier(arguments, name));
  VarSet columns = InScope(*supplier);
  if (*limit && !columns.empty()) {
    return Unimplemented(name,
                         " with a limit needs constant arguments; leave the limit out, or "
                         "send one query for each place");
  }
  const Var geometry = NewHiddenVariable();
  OwnedExpression distance, condition;
  if (form == SearchForm::kCircle) {
    distance = NewCall(StrCat(kGeoFunctions, "distance"), NewVariable(geometry),
                       PlaceOf(form, arguments), ExpressionOf(arguments[3]));
    condition = NewExpression(ExpressionKind::kLessEqual, CloneExpression(*distance),
                              ExpressionOf(arguments[2]));
  } else {
    condition = NewCall(StrCat(kGeoFunctions, local == "withinBox" ? "sfWithin" : "sfIntersects"),
                        NewVariable(geometry), PlaceOf(form, arguments));
  }
  const Var* const variable = std::get_if<Var>(&triple.subject);
  // A limit comes before the test of a constant subject.
  const VarOrTerm feature = variable == nullptr && *limit ? NewHiddenVariable() : triple.subject;
  // As in Jena, a feature's place is one of its geometries, or its WGS 84 latitude and longitude.
  const Var holder = NewHiddenVariable(), north = NewHiddenVariable(), east = NewHiddenVariable();
  OwnedPattern shapes = PatternOfTriple({feature, {}, holder, ToGeometry()});
  shapes->triples.push_back({holder, {}, geometry, AnyOf(kSerializations)});
  QR_ASSIGN_OR_RETURN(OwnedPattern points,
                      PointsOf(feature, {north, east}, *supplier, form, arguments));
  OwnedPattern places =
      NewPattern(PatternKind::kUnion, Conjoin(ClonePattern(*supplier), std::move(shapes)),
                 NewExtension(std::move(points), geometry,
                              WktOf("POINT(# #)", std::array<VarOrTerm, 2>{east, north})));
  for (OwnedPattern& branch : places->children)
    branch = NewFilter(std::move(branch), CloneExpression(*condition));
  QR_RETURN_IF_ERROR(UseSpatialIndexes(places->children.data()));
  if (!*limit) {
    return DistinctValues(std::move(places),
                          variable == nullptr ? columns : Union(columns, {*variable}));
  }
  places = FirstFeatures(std::move(places), std::get<Var>(feature), std::move(distance),
                         NewHiddenVariable(), **limit);
  if (variable != nullptr) return places;
  return NewFilter(std::move(places),
                   NewCall("SAMETERM", ExpressionOf(feature), ExpressionOf(triple.subject)));
}

}  // namespace quadraft::sparql
