#include "core/geo/distance_bounds.h"

#include <cmath>
#include <numbers>

#include "core/base/mutant.h"
#include "core/geo/measures.h"

namespace quadraft::geo {
namespace {

constexpr double kRadiansPerDegree = std::numbers::pi / 180;
// These lie just outside the least and the greatest radius of curvature of WGS 84, in metres.
constexpr double kMetresPerDegreeMin = 6'335'000 * kRadiansPerDegree;
constexpr double kMetresPerDegreeMax = 6'400'000 * kRadiansPerDegree;
// These allow for rounding and for the error of Sine. The second is in degrees.
constexpr double kRelativeSlack = 1e-6;
constexpr double kAbsoluteSlack = 1e-9;

// Returns the sine of 0 to 90 degrees by its Taylor series, with a relative error below 6e-8.
double Sine(double degrees) {
  const double x = degrees * kRadiansPerDegree, s = x * x;
  return x * (1 + s * (-1.0 / 6 +
                       s * (1.0 / 120 + s * (-1.0 / 5040 + s * (1.0 / 362880 - s / 39916800)))));
}

double Haversine(double degrees) {
  const double sine = Sine(std::clamp(degrees, 0.0, 180.0) / 2);
  return sine * sine;
}

double LeastCosine(const Box& box) { return Sine(90 - std::max(-box.min_y, box.max_y)); }
double GreatestCosine(const Box& box) { return Sine(90 - std::max({0.0, box.min_y, -box.max_y})); }

// Returns the degrees of longitude between the middles of two boxes, the shorter way round.
double MiddlesApart(const Box& a, const Box& b) {
  double apart = std::fabs(a.min_x + a.max_x - b.min_x - b.max_x) / 2;
  if (apart > 360) apart -= 360;
  return std::min(apart, 360 - apart);
}

double HalfWidths(const Box& a, const Box& b) {
  return (a.max_x - a.min_x + b.max_x - b.min_x) / 2;
}

}  // namespace

DistanceBounds::DistanceBounds(const Box& box, const Unit& unit)
    : box_(box),
      unit_(unit),
      planar_(SurfaceOf(unit) == Surface::kPlane),
      least_cosine_(planar_ ? 1 : LeastCosine(box)),
      greatest_cosine_(planar_ ? 1 : GreatestCosine(box)) {}

double DistanceBounds::Low(const Box& other) const {
  const double y = std::max({0.0, box_.min_y - other.max_y, other.min_y - box_.max_y});
  if (planar_) {
    const double x = std::max({0.0, box_.min_x - other.max_x, other.min_x - box_.max_x});
    return x * x + y * y;
  }
  if (!kMeasurableBox.Covers(other)) return -1;
  const double x = MiddlesApart(box_, other) - HalfWidths(box_, other);
  return Haversine(y) + least_cosine_ * LeastCosine(other) * Haversine(x);
}

double DistanceBounds::High(const Box& other) const {
  const double y = std::max(box_.max_y - other.min_y, other.max_y - box_.min_y);
  if (planar_) {
    const double x = std::max(box_.max_x - other.min_x, other.max_x - box_.min_x);
    return x * x + y * y;
  }
  if (!kMeasurableBox.Covers(other)) return Box::kInfinity;
  const double x = MiddlesApart(box_, other) + HalfWidths(box_, other);
  return Haversine(y) + greatest_cosine_ * GreatestCosine(other) * Haversine(x);
}

double DistanceBounds::SurelyNearer(double distance) const {
  const double degrees =
      std::max(0.0, distance * unit_.size / (planar_ ? 1 : kMetresPerDegreeMax) - kAbsoluteSlack);
  return (planar_ ? degrees * degrees : Haversine(degrees)) * (1 - kRelativeSlack);
}

double DistanceBounds::SurelyFarther(double distance) const {
  const double degrees =
      distance * unit_.size / (planar_ ? 1 : kMetresPerDegreeMin) + kAbsoluteSlack;
  return (planar_ ? degrees * degrees : Haversine(degrees)) * (1 + kRelativeSlack);
}

std::vector<Box> DistanceBounds::WindowsWithin(double distance) const {
  const double degrees =
      distance * unit_.size / (planar_ ? 1 : kMetresPerDegreeMin) * (1 + kRelativeSlack) +
      kAbsoluteSlack;
  Box window = {box_.min_x - degrees, box_.min_y - degrees, box_.max_x + degrees,
                box_.max_y + degrees};
  if (planar_) return {window};
  // A path of this length stays between the window's parallels, and gains most longitude on the
  // shorter one. Over a pole it reaches all longitudes.
  const bool over_pole = window.min_y <= kWorld.min_y || window.max_y >= kWorld.max_y;
  const double reach = over_pole ? 360 : degrees / LeastCosine(window);
  window.min_x = box_.min_x - reach;
  window.max_x = box_.max_x + reach;
  if (QR_MUTANT("circle-ends-at-meridian")) return {window};
  if (window.max_x - window.min_x >= 360) {
    return {{kWorld.min_x, window.min_y, kWorld.max_x, window.max_y}};
  }
  std::vector<Box> windows;
  for (const double turn : {-720.0, -360.0, 0.0, 360.0, 720.0}) {
    const Box turned = {window.min_x + turn, window.min_y, window.max_x + turn, window.max_y};
    if (turned.Intersects(kWorld)) windows.push_back(turned);
  }
  return windows;
}

}  // namespace quadraft::geo
