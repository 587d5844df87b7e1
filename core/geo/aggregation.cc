#include "core/geo/aggregation.h"

#include <array>
#include <utility>

#include "core/geo/geos.h"
#include "core/geo/relations.h"

namespace quadraft::geo {
namespace {

// These are in the order of Aggregation::Kind.
constexpr std::array<std::string_view, 6> kAggregateNames = {"aggBoundingBox", "aggBoundingCircle",
                                                             "aggCentroid",    "aggConcaveHull",
                                                             "aggConvexHull",  "aggUnion"};

// The members of a hull are replaced by their own hull once they have so many vertices.
constexpr size_t kHullVerticesKept = 1U << 16;

}  // namespace

std::optional<Aggregation::Kind> Aggregation::KindOf(std::string_view iri) {
  if (!iri.starts_with(kFunctionNamespace)) return std::nullopt;
  const auto* const found =
      std::ranges::find(kAggregateNames, iri.substr(kFunctionNamespace.size()));
  if (found == kAggregateNames.end()) return std::nullopt;
  return static_cast<Kind>(found - kAggregateNames.begin());
}

Status Aggregation::Add(Geometry geometry) {
  const Box box = BoxOf(geometry.shape);
  if (!notation_ || (box_.empty() && !box.empty())) notation_ = geometry.notation;
  if (box.empty()) return OkStatus();
  if (!notation_->system.Matches(geometry.notation.system)) {
    return InvalidArgument("an aggregate cannot mix reference systems");
  }
  box_.Include(box);
  if (kind_ == Kind::kBoundingBox) return OkStatus();
  if (kind_ == Kind::kCentroid) return AddToCentroid(std::move(geometry));
  vertices_ += VertexCount(geometry.shape);
  members_.parts.push_back(std::move(geometry.shape));
  const std::string_view name = kAggregateNames[static_cast<size_t>(kind_)];
  if (kind_ == Kind::kConcaveHull) return CheckVertices(vertices_, kConstructionVerticesMax, name);
  if (kind_ != Kind::kUnion && vertices_ > kHullVerticesKept &&
      vertices_ > 2 * VertexCount(members_.parts.front())) {
    Figure all({.shape = std::exchange(members_, {})});
    QR_ASSIGN_OR_RETURN(members_.parts.emplace_back(), ConvexHull(all));
    vertices_ = VertexCount(members_);
  }
  return CheckVertices(vertices_, kVerticesMax, name);
}

Status Aggregation::AddToCentroid(Geometry geometry) {
  Figure figure(std::move(geometry));
  QR_ASSIGN_OR_RETURN(const Shape* const valid, figure.ValidShape());
  const int dimension = DimensionOf(*valid);
  if (dimension < dimension_) return OkStatus();
  if (std::exchange(dimension_, dimension) < dimension) weight_ = x_sum_ = y_sum_ = 0;
  auto weight = static_cast<double>(VertexCount(*valid));
  if (dimension > 0) {
    QR_ASSIGN_OR_RETURN(const GEOSGeometry* const measured, figure.Valid());
    const auto measure = dimension == 2 ? GEOSArea_r : GEOSLength_r;
    if (measure(figure.geos().handle(), measured, &weight) == 0) return figure.geos().Error();
  }
  QR_ASSIGN_OR_RETURN(const Shape centre, valid->type == Type::kPoint ? *valid : Centroid(figure));
  for (const Position& at : centre.positions) {
    weight_ += weight;
    x_sum_ += weight * at.x;
    y_sum_ += weight * at.y;
  }
  return OkStatus();
}

StatusOr<Shape> Aggregation::Result() {
  if (kind_ == Kind::kBoundingBox) return ShapeOfBox(box_);
  if (kind_ == Kind::kCentroid) {
    if (weight_ == 0) return Shape{.type = Type::kPoint};
    return Shape{Type::kPoint, {{x_sum_ / weight_, y_sum_ / weight_}}};
  }
  Figure all({.shape = std::move(members_)});
  if (kind_ == Kind::kBoundingCircle) return BoundingCircle(all);
  if (kind_ == Kind::kConvexHull) return ConvexHull(all);
  if (kind_ == Kind::kConcaveHull) return ConcaveHull(all, ratio_);
  QR_ASSIGN_OR_RETURN(const Shape* const united, all.ValidShape());
  return *united;
}

StatusOr<Geometry> Aggregation::Finish() && {
  QR_ASSIGN_OR_RETURN(Shape shape, Result());
  return Geometry{.shape = std::move(shape), .notation = notation_.value_or(Notation())};
}

}  // namespace quadraft::geo
