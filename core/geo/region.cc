#include "core/geo/region.h"

#include <cmath>
#include <numeric>

namespace quadraft::geo {
namespace {

// An edge is in about so many further bands on average, at most.
constexpr double kBandsPerEdge = 4;
// This is far above the relative rounding error of a cross product.
constexpr double kCrossProductError = 1e-12;
constexpr double kHeightMin = 1e-100;

}  // namespace

Region::Region(const Shape& valid) : box_(BoxOf(valid)) {
  double heights = 0;
  ForEachPath(valid, [&](const Shape& path, bool ring) {
    const auto& at = path.positions;
    for (size_t i = at.size() == 1 ? 0 : 1; i < at.size(); ++i) {
      const Position& previous = at[i == 0 ? 0 : i - 1];
      const Position& low = previous.y <= at[i].y ? previous : at[i];
      const Position& high = previous.y <= at[i].y ? at[i] : previous;
      edges_.push_back({low.x, low.y, high.x, high.y, ring});
      heights += high.y - low.y;
    }
  });
  if (const double height = box_.max_y - box_.min_y; height > kHeightMin) {
    const auto edges = static_cast<double>(edges_.size());
    bands_ += static_cast<size_t>(edges * kBandsPerEdge / std::max(heights / height, 2.0));
    bands_per_unit_ = static_cast<double>(bands_) / height;
  }
  starts_.assign(bands_ + 1, 0);
  for (const Edge& edge : edges_) {
    for (size_t band = BandOf(edge.y1); band <= BandOf(edge.y2); ++band) ++starts_[band];
  }
  std::partial_sum(starts_.begin(), starts_.end(), starts_.begin());
  members_.resize(starts_.back());
  for (uint32_t i = 0; i < edges_.size(); ++i) {
    for (size_t band = BandOf(edges_[i].y1); band <= BandOf(edges_[i].y2); ++band) {
      members_[--starts_[band]] = i;
    }
  }
}

size_t Region::BandOf(double y) const {
  const double band = (std::clamp(y, box_.min_y, box_.max_y) - box_.min_y) * bands_per_unit_;
  return std::min(static_cast<size_t>(band), bands_ - 1);
}

int Region::SideOfEdge(const Edge& edge, const Box& box) {
  if (box.max_x < std::min(edge.x1, edge.x2)) return 1;
  if (box.min_x > std::max(edge.x1, edge.x2)) return -1;
  const double dx = edge.x2 - edge.x1, dy = edge.y2 - edge.y1;
  const double low = dx * (box.min_y - edge.y1), high = dx * (box.max_y - edge.y1);
  const double left = dy * (box.min_x - edge.x1), right = dy * (box.max_x - edge.x1);
  const double error =
      kCrossProductError * (std::fabs(low) + std::fabs(high) + std::fabs(left) + std::fabs(right)) +
      std::numeric_limits<double>::min();
  if (std::min(low, high) - right > error) return 1;
  return std::max(low, high) - left < -error ? -1 : 0;
}

Side Region::SideOf(const Box& box) const {
  if (!box_.Intersects(box)) return Side::kOutside;
  const size_t first = BandOf(box.min_y);
  bool inside = false;
  for (size_t i = starts_[first], end = starts_[BandOf(box.max_y) + 1]; i < end; ++i) {
    const Edge& edge = edges_[members_[i]];
    if (edge.y2 < box.min_y || edge.y1 > box.max_y) continue;
    const int side = SideOfEdge(edge, box);
    if (side == 0) return Side::kUnknown;
    // The ray goes to the right from the lower corners, whose band has each edge once.
    if (side > 0 && edge.of_ring && i < starts_[first + 1] && edge.y1 <= box.min_y &&
        box.min_y < edge.y2) {
      inside = !inside;
    }
  }
  return inside ? Side::kInside : Side::kOutside;
}

}  // namespace quadraft::geo
