// The spatial aggregates of GeoSPARQL 1.1 (section 10.10).
//
//   Aggregation all(Aggregation::Kind::kUnion);
//   for (...) QR_RETURN_IF_ERROR(all.Add(std::move(geometry)));
//   QR_ASSIGN_OR_RETURN(const Geometry united, std::move(all).Finish());
//
// The vertices of a result, and their last digits, depend on the order of the calls to Add. A
// caller that needs one result for a set must sort it.
#ifndef QUADRAFT_CORE_GEO_AGGREGATION_H_
#define QUADRAFT_CORE_GEO_AGGREGATION_H_

#include <optional>
#include <string_view>

#include "core/geo/constructions.h"

namespace quadraft::geo {

class Aggregation {
 public:
  enum class Kind : uint8_t {
    kBoundingBox,
    kBoundingCircle,
    kCentroid,
    kConcaveHull,
    kConvexHull,
    kUnion,
  };
  // Returns the kind for an IRI such as geof:aggUnion.
  static std::optional<Kind> KindOf(std::string_view iri);

  // The ratio is that of ConcaveHull.
  explicit Aggregation(Kind kind, double ratio = kDefaultConcaveRatio)
      : kind_(kind), ratio_(ratio) {}

  // Returns InvalidArgument if systems are mixed. A union and a concave hull need all vertices at
  // once, and return ResourceExhausted for too many. The others take any number.
  Status Add(Geometry geometry);
  // The result has the notation of the first geometry that is not empty, or else of the first.
  StatusOr<Geometry> Finish() &&;

  size_t bytes() const { return vertices_ * Figure::kBytesPerVertex; }

 private:
  Status AddToCentroid(Geometry geometry);
  StatusOr<Shape> Result();

  const Kind kind_;
  const double ratio_;
  std::optional<Notation> notation_;
  Box box_;
  Shape members_;
  size_t vertices_ = 0;
  // A centroid is the weighted mean of those of the geometries of the highest dimension.
  int dimension_ = 0;
  double weight_ = 0, x_sum_ = 0, y_sum_ = 0;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_AGGREGATION_H_
