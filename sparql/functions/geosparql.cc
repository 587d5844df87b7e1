// The functions of GeoSPARQL 1.1 (OGC 22-047r1). core/geo computes them, and this file converts
// their arguments and results. Each function has a geometry as its first argument.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "core/geo/constructions.h"
#include "core/geo/measures.h"
#include "core/geo/projection.h"
#include "core/geo/relations.h"
#include "sparql/functions/families.h"
#include "sparql/functions/figure_cache.h"
#include "sparql/functions/geo_budget.h"

#define QR_GEOF(name) "http://www.opengis.net/def/function/geosparql/" name

namespace quadraft::sparql {
namespace {

using geo::Figure;

constexpr std::string_view kAnyUri = "http://www.w3.org/2001/XMLSchema#anyURI";
// One call of GEOS on a vertex takes about as long as going over so many bytes.
constexpr size_t kWorkPerVertex = 256;

// The arguments of one call. InvalidArgument from any method is an expression error.
class GeoCall {
 public:
  GeoCall(EvaluationEnvironment& env, FunctionArguments args, Figure& first)
      : env_(env), args_(args), first_(first) {}

  Figure& first() const { return first_; }
  const geo::Geometry& geometry() const { return first_.geometry(); }
  size_t size() const { return args_.size(); }

  StatusOr<Figure*> Second() const {
    Figure* const second = FigureCache::Of(env_).Find(args_[1]);
    if (second == nullptr) return Wrong();
    return second;
  }
  StatusOr<double> Number(size_t i) const {
    if (!args_[i].is_numeric()) return Wrong();
    return args_[i].AsDouble();
  }
  // Accepts an IRI, an xsd:anyURI or a string.
  StatusOr<std::string_view> Name(size_t i) const {
    const Value& value = args_[i];
    if (value.kind != ValueKind::kIri && value.kind != ValueKind::kString &&
        (value.kind != ValueKind::kOther || value.extra != kAnyUri)) {
      return Wrong();
    }
    return std::string_view(value.text);
  }
  // A function without this argument measures in metres.
  StatusOr<geo::Unit> Unit(size_t i) const {
    if (i >= args_.size()) return geo::kMetre;
    QR_ASSIGN_OR_RETURN(const std::string_view name, Name(i));
    const std::optional<geo::Unit> unit = geo::FindUnit(name);
    if (!unit) return Wrong();
    return *unit;
  }
  static Status Wrong() { return InvalidArgument(""); }

  // This is the geo::WorkCounter of the call.
  Status operator()(size_t work) const { return env_.context().CountWork(work); }

  // These turn a result into a value. A shape gets the notation of the first argument.
  static Value Result(bool truth) { return Value::Boolean(truth); }
  static Value Result(double number) { return Value::Double(number); }
  static Value Result(int64_t number) { return Value::Integer(number); }
  static Value Result(std::string_view iri) {
    return ValueFromTerm(rdf::Term::Literal(iri, kAnyUri));
  }
  Value Result(const geo::Geometry& made) const {
    if (!env_.CountWork(kWorkPerVertex * first_.vertices())) return Value::Error();
    return ValueOfGeometry(env_, made);
  }
  Value Result(geo::Shape shape) const {
    return Result(geo::Geometry{.shape = std::move(shape), .notation = geometry().notation});
  }
  template <typename T>
  Value Result(StatusOr<T> result) const {
    return result.ok() ? Result(*std::move(result)) : GeoError(env_, result.status());
  }

 private:
  EvaluationEnvironment& env_;
  const FunctionArguments args_;
  Figure& first_;
};

template <auto kFunction>
Value Geo(EvaluationEnvironment& env, FunctionArguments args) {
  Figure* const first = FigureCache::Of(env).Find(args[0]);
  if (first == nullptr) return Value::Error();
  const GeoCall call(env, args, *first);
  GeoBudget budget(&env.context());
  auto result = kFunction(call);
  return budget.status().ok() ? call.Result(std::move(result)) : env.Fail(budget.status());
}

template <auto kFunction>
auto OfFigure(const GeoCall& call) {
  return kFunction(call.first());
}

// ---- Tests

StatusOr<bool> TestRelation(const GeoCall& call, const geo::Relation& relation) {
  QR_ASSIGN_OR_RETURN(Figure* const second, call.Second());
  return geo::Holds(relation, call.first(), *second);
}

template <size_t kNumber>
StatusOr<bool> RelationAt(const GeoCall& call) {
  return TestRelation(call, geo::kRelations[kNumber]);
}

// Returns the row of the relation with this number. It compiles only if `iri` names that relation.
template <size_t kNumber>
consteval FunctionRow RelationRow(std::string_view iri) {
  if (iri.substr(geo::kFunctionNamespace.size()) != geo::kRelations[kNumber].name) std::abort();
  return {iri, 2, 2, true, "GeoSPARQL 11", Geo<RelationAt<kNumber>>};
}

StatusOr<bool> RelateByPattern(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(Figure* const second, call.Second());
  QR_ASSIGN_OR_RETURN(const std::string_view pattern, call.Name(2));
  return geo::Relates(call.first(), *second, pattern);
}

// ---- Measures

StatusOr<double> MeasureDistance(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(Figure* const second, call.Second());
  QR_ASSIGN_OR_RETURN(const geo::Unit unit, call.Unit(2));
  return geo::Distance(call.first(), *second, unit, call);
}

template <auto kMeasure>
StatusOr<double> Measure(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(const geo::Unit unit, call.Unit(1));
  return kMeasure(call.first(), unit, call);
}

StatusOr<geo::Shape> MakeBuffer(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(const double radius, call.Number(1));
  QR_ASSIGN_OR_RETURN(const geo::Unit unit, call.Unit(2));
  return geo::Buffer(call.first(), radius, unit, call);
}

// ---- Geometries

template <geo::Overlay kOverlay>
StatusOr<geo::Shape> Overlay(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(Figure* const second, call.Second());
  QR_ASSIGN_OR_RETURN(geo::Shape shape, geo::Combine(kOverlay, call.first(), *second));
  // An empty geometry goes with any system, but must not lend its own to the other's points.
  if (!call.first().system().Matches(second->system()) && call.first().empty() &&
      geo::VertexCount(shape) > 0) {
    return GeoCall::Wrong();
  }
  return shape;
}

geo::Shape Envelope(const GeoCall& call) { return geo::ShapeOfBox(call.first().box()); }

StatusOr<geo::Shape> MakeConcaveHull(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(const double ratio,
                      call.size() > 1 ? call.Number(1) : geo::kDefaultConcaveRatio);
  return geo::ConcaveHull(call.first(), ratio);
}

int64_t MemberCount(const GeoCall& call) {
  const geo::Shape& shape = call.first().shape();
  if (shape.has_members()) return static_cast<int64_t>(shape.parts.size());
  return call.first().empty() ? 0 : 1;
}

StatusOr<geo::Geometry> MemberAt(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(const double number, call.Number(1));
  if (number != std::floor(number) || number < 1 ||
      number > static_cast<double>(MemberCount(call))) {
    return GeoCall::Wrong();
  }
  const geo::Geometry& whole = call.geometry();
  if (!whole.shape.has_members()) return whole;
  return geo::Geometry{whole.shape.parts[static_cast<size_t>(number) - 1], whole.has_z, whole.has_m,
                       whole.notation};
}

template <geo::Format kFormat>
geo::Geometry InFormat(const GeoCall& call) {
  geo::Geometry geometry = call.geometry();
  geometry.notation.format = kFormat;
  geometry.notation.gml = geo::GmlVersion::k32;
  return geometry;
}

// The standard does not say how a profile is spelled, so only the version in it counts.
StatusOr<geo::Geometry> InGml(const GeoCall& call) {
  geo::Geometry geometry = InFormat<geo::Format::kGml>(call);
  QR_ASSIGN_OR_RETURN(std::string_view profile,
                      call.size() > 1 ? call.Name(1) : std::string_view());
  profile.remove_prefix(std::min(profile.size(), profile.find_first_of("0123456789")));
  if (profile.starts_with('2')) geometry.notation.gml = geo::GmlVersion::k2;
  if (profile.starts_with("3.0") || profile.starts_with("3.1")) {
    geometry.notation.gml = geo::GmlVersion::k31;
  }
  return geometry;
}

StatusOr<geo::Geometry> Transform(const GeoCall& call) {
  QR_ASSIGN_OR_RETURN(const std::string_view name, call.Name(1));
  geo::Geometry geometry = call.geometry();
  geo::Notation& notation = geometry.notation;
  notation.system = geo::ReferenceSystem::Named(name);
  QR_RETURN_IF_ERROR(geo::Transform(call.first().system(), notation.system, &geometry.shape));
  // GeoJSON and KML cannot name a system.
  if (notation.format != geo::Format::kGml && notation.system.iri != geo::kCrs84) {
    notation.format = geo::Format::kWkt;
  }
  return geometry;
}

// ---- Properties

std::string_view SystemIri(const GeoCall& call) { return call.first().system().Iri(); }
std::string TypeIri(const GeoCall& call) {
  return StrCat("http://www.opengis.net/ont/sf#", geo::NameOf(call.first().shape().type));
}
int64_t Dimension(const GeoCall& call) { return geo::DimensionOf(call.first().shape()); }
int64_t SpatialDimension(const GeoCall& call) { return call.geometry().has_z ? 3 : 2; }
int64_t CoordinateDimension(const GeoCall& call) {
  return SpatialDimension(call) + (call.geometry().has_m ? 1 : 0);
}
bool HasNoPoint(const GeoCall& call) { return call.first().empty(); }
bool HasHeights(const GeoCall& call) { return call.geometry().has_z; }
bool HasMeasures(const GeoCall& call) { return call.geometry().has_m; }

template <double geo::Box::* kSide>
StatusOr<double> SideOfBox(const GeoCall& call) {
  if (call.first().empty()) return GeoCall::Wrong();
  const geo::Box& box = call.first().box();
  const geo::ReferenceSystem& system = call.first().system();
  // A code that PROJ does not know keeps its written axes, but a missing PROJ is an error.
  const StatusOr<bool> is_turned = geo::NeedsProjection(system) ? geo::IsNorthFirst(system) : false;
  if (!absl::IsInvalidArgument(is_turned.status())) QR_RETURN_IF_ERROR(is_turned.status());
  return (is_turned.value_or(false) ? geo::Box{box.min_y, box.min_x, box.max_y, box.max_x} : box).*
         kSide;
}

template <bool kHighest>
StatusOr<double> ExtremeHeight(const GeoCall& call) {
  if (call.first().empty() || !call.geometry().has_z) return GeoCall::Wrong();
  double low = geo::Box::kInfinity, high = -low;
  geo::ForEachPath(call.first().shape(), [&](const geo::Shape& path, bool) {
    for (const geo::Position& at : path.positions) {
      low = std::min(low, at.z);
      high = std::max(high, at.z);
    }
  });
  return kHighest ? high : low;
}

constexpr std::string_view kSection = "GeoSPARQL 10";

constexpr FunctionRow kGeoRows[] = {
    RelationRow<0>(QR_GEOF("sfEquals")),
    RelationRow<1>(QR_GEOF("sfDisjoint")),
    RelationRow<2>(QR_GEOF("sfIntersects")),
    RelationRow<3>(QR_GEOF("sfTouches")),
    RelationRow<4>(QR_GEOF("sfCrosses")),
    RelationRow<5>(QR_GEOF("sfWithin")),
    RelationRow<6>(QR_GEOF("sfContains")),
    RelationRow<7>(QR_GEOF("sfOverlaps")),
    RelationRow<8>(QR_GEOF("ehEquals")),
    RelationRow<9>(QR_GEOF("ehDisjoint")),
    RelationRow<10>(QR_GEOF("ehMeet")),
    RelationRow<11>(QR_GEOF("ehOverlap")),
    RelationRow<12>(QR_GEOF("ehCovers")),
    RelationRow<13>(QR_GEOF("ehCoveredBy")),
    RelationRow<14>(QR_GEOF("ehInside")),
    RelationRow<15>(QR_GEOF("ehContains")),
    RelationRow<16>(QR_GEOF("rcc8eq")),
    RelationRow<17>(QR_GEOF("rcc8dc")),
    RelationRow<18>(QR_GEOF("rcc8ec")),
    RelationRow<19>(QR_GEOF("rcc8po")),
    RelationRow<20>(QR_GEOF("rcc8tppi")),
    RelationRow<21>(QR_GEOF("rcc8tpp")),
    RelationRow<22>(QR_GEOF("rcc8ntpp")),
    RelationRow<23>(QR_GEOF("rcc8ntppi")),
    {QR_GEOF("relate"), 3, 3, true, "GeoSPARQL 11", Geo<RelateByPattern>},
    {QR_GEOF("distance"), 2, 3, true, kSection, Geo<MeasureDistance>},
    {QR_GEOF("metricDistance"), 2, 2, true, kSection, Geo<MeasureDistance>},
    {QR_GEOF("length"), 1, 2, true, kSection, Geo<Measure<geo::Length>>},
    {QR_GEOF("metricLength"), 1, 1, true, kSection, Geo<Measure<geo::Length>>},
    {QR_GEOF("perimeter"), 1, 2, true, kSection, Geo<Measure<geo::Length>>},
    {QR_GEOF("metricPerimeter"), 1, 1, true, kSection, Geo<Measure<geo::Length>>},
    {QR_GEOF("area"), 1, 2, true, kSection, Geo<Measure<geo::Area>>},
    {QR_GEOF("metricArea"), 1, 1, true, kSection, Geo<Measure<geo::Area>>},
    {QR_GEOF("buffer"), 3, 3, true, kSection, Geo<MakeBuffer>},
    {QR_GEOF("metricBuffer"), 2, 2, true, kSection, Geo<MakeBuffer>},
    {QR_GEOF("intersection"), 2, 2, true, kSection, Geo<Overlay<geo::Overlay::kIntersection>>},
    {QR_GEOF("union"), 2, 2, true, kSection, Geo<Overlay<geo::Overlay::kUnion>>},
    {QR_GEOF("difference"), 2, 2, true, kSection, Geo<Overlay<geo::Overlay::kDifference>>},
    {QR_GEOF("symDifference"), 2, 2, true, kSection,
     Geo<Overlay<geo::Overlay::kSymmetricDifference>>},
    {QR_GEOF("boundary"), 1, 1, true, kSection, Geo<OfFigure<geo::Boundary>>},
    {QR_GEOF("boundingCircle"), 1, 1, true, kSection, Geo<OfFigure<geo::BoundingCircle>>},
    {QR_GEOF("centroid"), 1, 1, true, kSection, Geo<OfFigure<geo::Centroid>>},
    {QR_GEOF("convexHull"), 1, 1, true, kSection, Geo<OfFigure<geo::ConvexHull>>},
    {QR_GEOF("concaveHull"), 1, 2, true, kSection, Geo<MakeConcaveHull>},
    {QR_GEOF("envelope"), 1, 1, true, kSection, Geo<Envelope>},
    {QR_GEOF("geometryN"), 2, 2, true, kSection, Geo<MemberAt>},
    {QR_GEOF("transform"), 2, 2, true, kSection, Geo<Transform>},
    {QR_GEOF("asWKT"), 1, 1, true, kSection, Geo<InFormat<geo::Format::kWkt>>},
    {QR_GEOF("asGeoJSON"), 1, 1, true, kSection, Geo<InFormat<geo::Format::kGeoJson>>},
    {QR_GEOF("asKML"), 1, 1, true, kSection, Geo<InFormat<geo::Format::kKml>>},
    {QR_GEOF("asGML"), 1, 2, true, kSection, Geo<InGml>},
    {QR_GEOF("getSRID"), 1, 1, true, kSection, Geo<SystemIri>},
    {QR_GEOF("geometryType"), 1, 1, true, kSection, Geo<TypeIri>},
    {QR_GEOF("dimension"), 1, 1, true, kSection, Geo<Dimension>},
    {QR_GEOF("coordinateDimension"), 1, 1, true, kSection, Geo<CoordinateDimension>},
    {QR_GEOF("spatialDimension"), 1, 1, true, kSection, Geo<SpatialDimension>},
    {QR_GEOF("numGeometries"), 1, 1, true, kSection, Geo<MemberCount>},
    {QR_GEOF("isEmpty"), 1, 1, true, kSection, Geo<HasNoPoint>},
    {QR_GEOF("isSimple"), 1, 1, true, kSection, Geo<OfFigure<geo::IsSimple>>},
    {QR_GEOF("is3D"), 1, 1, true, kSection, Geo<HasHeights>},
    {QR_GEOF("isMeasured"), 1, 1, true, kSection, Geo<HasMeasures>},
    {QR_GEOF("minX"), 1, 1, true, kSection, Geo<SideOfBox<&geo::Box::min_x>>},
    {QR_GEOF("minY"), 1, 1, true, kSection, Geo<SideOfBox<&geo::Box::min_y>>},
    {QR_GEOF("maxX"), 1, 1, true, kSection, Geo<SideOfBox<&geo::Box::max_x>>},
    {QR_GEOF("maxY"), 1, 1, true, kSection, Geo<SideOfBox<&geo::Box::max_y>>},
    {QR_GEOF("minZ"), 1, 1, true, kSection, Geo<ExtremeHeight<false>>},
    {QR_GEOF("maxZ"), 1, 1, true, kSection, Geo<ExtremeHeight<true>>},
};

}  // namespace

std::span<const FunctionRow> functions::GeoFunctions() { return kGeoRows; }

}  // namespace quadraft::sparql
