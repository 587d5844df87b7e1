#include "core/geo/outline.h"

#include <GeographicLib/Geocentric.hpp>
#include <cmath>
#include <numbers>

namespace quadraft::geo {
namespace {

using Vector3 = std::array<double, 3>;

// On the ellipsoid, a piece spans at most one degree in each direction.
constexpr size_t kPiecesMax = 2 * kVerticesMax;
constexpr double kRadiusAboveAll = 6.4e6;
constexpr int kRefinements = 3;
constexpr size_t kWorkPerPair = 256;

Vector3 Minus(const Vector3& a, const Vector3& b) {
  return {a[0] - b[0], a[1] - b[1], a[2] - b[2]};
}
double Dot(const Vector3& a, const Vector3& b) { return a[0] * b[0] + a[1] * b[1] + a[2] * b[2]; }
double SquaredDistance(const Vector3& a, const Vector3& b) { return Dot(Minus(a, b), Minus(a, b)); }

// Returns the value at `share` of the way, which never leaves the interval.
double Between(double from, double to, double share) {
  return std::clamp(std::lerp(from, to, share), std::min(from, to), std::max(from, to));
}

}  // namespace

// A branch-and-bound search over pairs of nodes.
class Outline::NearestSearch {
 public:
  NearestSearch(const Outline& a, const Outline& b, WorkCounter count)
      : a_(a), b_(b), count_(count) {}

  Status Visit(uint32_t i, uint32_t j) {
    if (Gap(i, j) >= best_) return OkStatus();
    const Node& a = a_.nodes_[i];
    const Node& b = b_.nodes_[j];
    if (a.second == 0 && b.second == 0) {
      Compare(a_.pieces_[a.piece], b_.pieces_[b.piece]);
      return count_(kWorkPerPair);
    }
    const bool splits_a = b.second == 0 || (a.second != 0 && SquaredDistance(a.low, a.high) >=
                                                                 SquaredDistance(b.low, b.high));
    std::pair near(splits_a ? i + 1 : i, splits_a ? j : j + 1);
    std::pair far(splits_a ? a.second : i, splits_a ? j : b.second);
    if (Gap(far.first, far.second) < Gap(near.first, near.second)) std::swap(near, far);
    QR_RETURN_IF_ERROR(count_(1));
    QR_RETURN_IF_ERROR(Visit(near.first, near.second));
    return Visit(far.first, far.second);
  }

  const std::pair<Position, Position>& nearest() const { return nearest_; }

 private:
  double Gap(uint32_t i, uint32_t j) const {
    const Node& a = a_.nodes_[i];
    const Node& b = b_.nodes_[j];
    Vector gap{};
    for (size_t axis = 0; axis < gap.size(); ++axis) {
      gap[axis] = std::max({0.0, a.low[axis] - b.high[axis], b.low[axis] - a.high[axis]});
    }
    return Dot(gap, gap);
  }

  void Compare(const Piece& a, const Piece& b) {
    Offer(a.from, b_.NearestOn(b, a.from.in_space));
    if (a.from.in_space != a.to.in_space) Offer(a.to, b_.NearestOn(b, a.to.in_space));
    Offer(a_.NearestOn(a, b.from.in_space), b.from);
    if (b.from.in_space != b.to.in_space) Offer(a_.NearestOn(a, b.to.in_space), b.to);
  }

  void Offer(const Vertex& a, const Vertex& b) {
    const double squared = SquaredDistance(a.in_space, b.in_space);
    if (squared >= best_) return;
    best_ = squared;
    nearest_ = {{a.x, a.y}, {b.x, b.y}};
  }

  const Outline& a_;
  const Outline& b_;
  WorkCounter count_;
  double best_ = Box::kInfinity;
  std::pair<Position, Position> nearest_;
};

StatusOr<Outline> Outline::Of(const Shape& shape, Surface surface) {
  Outline outline(surface);
  ForEachPath(shape, [&](const Shape& path, bool) {
    const auto& at = path.positions;
    if (at.size() == 1) outline.AddEdge(at[0], at[0]);
    for (size_t i = 1; i < at.size() && outline.pieces_.size() <= kPiecesMax; ++i) {
      outline.AddEdge(at[i - 1], at[i]);
    }
  });
  QR_RETURN_IF_ERROR(CheckVertices(outline.pieces_.size(), kPiecesMax,
                                   "a distance, for which long edges are divided,"));
  outline.nodes_.reserve(2 * outline.pieces_.size());
  outline.Build(0, outline.pieces_.size());
  return outline;
}

Outline::Vertex Outline::VertexAt(double x, double y) const {
  Vertex vertex = {x, y, {x, y, 0}};
  if (surface_ == Surface::kEllipsoid) {
    Vector& to = vertex.in_space;
    GeographicLib::Geocentric::WGS84().Forward(y, x, 0, to[0], to[1], to[2]);
  }
  return vertex;
}

void Outline::AddEdge(const Position& from, const Position& to) {
  const double span = std::max(std::fabs(to.x - from.x), std::fabs(to.y - from.y));
  const int count = surface_ == Surface::kPlane ? 1 : static_cast<int>(span) + 1;
  Vertex last = VertexAt(from.x, from.y);
  for (int i = 1; i <= count; ++i) {
    const double share = static_cast<double>(i) / count;
    const Vertex next = VertexAt(Between(from.x, to.x, share), Between(from.y, to.y, share));
    pieces_.push_back({std::exchange(last, next), next});
  }
}

void Outline::Build(size_t begin, size_t end) {
  Node node = {pieces_[begin].from.in_space, pieces_[begin].from.in_space,
               static_cast<uint32_t>(begin)};
  for (size_t i = begin; i < end; ++i) {
    const auto& [from, to] = pieces_[i];
    // A curve leaves its chord by at most an eighth of its largest second derivative.
    const double angle =
        (std::fabs(to.x - from.x) + std::fabs(to.y - from.y)) * std::numbers::pi / 180;
    const double bulge = surface_ == Surface::kPlane ? 0 : kRadiusAboveAll * angle * angle / 8;
    for (size_t axis = 0; axis < node.low.size(); ++axis) {
      const auto [low, high] = std::minmax(from.in_space[axis], to.in_space[axis]);
      node.low[axis] = std::min(node.low[axis], low - bulge);
      node.high[axis] = std::max(node.high[axis], high + bulge);
    }
  }
  const size_t self = nodes_.size();
  nodes_.push_back(node);
  if (end - begin == 1) return;
  const Vector size = Minus(node.high, node.low);
  const auto axis = static_cast<size_t>(std::ranges::max_element(size) - size.begin());
  const size_t middle = begin + (end - begin) / 2;
  Piece* const pieces = pieces_.data();
  std::ranges::nth_element(pieces + begin, pieces + middle, pieces + end, {}, [&](const Piece& p) {
    return p.from.in_space[axis] + p.to.in_space[axis];
  });
  Build(begin, middle);
  nodes_[self].second = static_cast<uint32_t>(nodes_.size());
  Build(middle, end);
}

// Projects the target on the chord, and then corrects for the curve's bend.
Outline::Vertex Outline::NearestOn(const Piece& piece, const Vector& target) const {
  const Vector chord = Minus(piece.to.in_space, piece.from.in_space);
  const double squared = Dot(chord, chord);
  if (squared == 0) return piece.from;
  Vertex vertex = piece.from;
  double share = 0;
  for (int step = 0; step < (surface_ == Surface::kPlane ? 1 : kRefinements); ++step) {
    const double next =
        std::clamp(share + Dot(Minus(target, vertex.in_space), chord) / squared, 0.0, 1.0);
    if (next == share) break;
    share = next;
    vertex = VertexAt(Between(piece.from.x, piece.to.x, share),
                      Between(piece.from.y, piece.to.y, share));
  }
  return vertex;
}

StatusOr<std::pair<Position, Position>> Outline::Nearest(const Outline& other,
                                                         WorkCounter count) const {
  NearestSearch search(*this, other, count);
  QR_RETURN_IF_ERROR(search.Visit(0, 0));
  return search.nearest();
}

}  // namespace quadraft::geo
