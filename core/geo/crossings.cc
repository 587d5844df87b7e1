#include "core/geo/crossings.h"

#include <span>
#include <vector>

#include "core/geo/budget.h"

namespace quadraft::geo {
namespace {

// GEOS 3.11 was measured to take 1.2 kB for a crossing in an overlay, and 3.5 kB in a repair.
constexpr size_t kBytesPerCrossing = 3584, kBytesPerEdge = 128;
// So few edges have at most 2,016 crossings, and are not examined.
constexpr size_t kUnexaminedEdgesMax = 64;
constexpr size_t kEdgesPerChain = 8;

using EdgeEnds = std::span<const Position, 2>;

Box BoxAround(std::span<const Position> positions, double margin) {
  Box box;
  for (const Position& at : positions)
    box.Include({at.x - margin, at.y - margin, at.x + margin, at.y + margin});
  return box;
}

// Returns 1 or -1 for a position on the left or the right of the edge, and 0 for one on its line.
int TurnTo(EdgeEnds edge, const Position& at) {
  const double left = (edge[1].x - edge[0].x) * (at.y - edge[0].y);
  const double right = (edge[1].y - edge[0].y) * (at.x - edge[0].x);
  return (left > right ? 1 : 0) - (left < right ? 1 : 0);
}

// The boxes of the edges must intersect. Edges with a common end do not count, because neighbouring
// areas have many of those.
bool EdgesCross(EdgeEnds a, EdgeEnds b) {
  for (const Position& end : a) {
    if ((end.x == b[0].x && end.y == b[0].y) || (end.x == b[1].x && end.y == b[1].y)) return false;
  }
  return TurnTo(a, b[0]) * TurnTo(a, b[1]) <= 0 && TurnTo(b, a[0]) * TurnTo(b, a[1]) <= 0;
}

// A binary tree of boxes, whose leaves are chains of consecutive edges.
class EdgeTree {
 public:
  EdgeTree(ShapeList shapes, double margin, EdgePairs most) : margin_(margin), most_(most) {
    std::vector<Node> leaves;
    for (const Shape* const shape : shapes) {
      ForEachPath(*shape, [&](const Shape& path, bool) {
        const std::span<const Position> all(path.positions.data(), path.positions.size());
        for (size_t first = 0; first + 1 < all.size(); first += kEdgesPerChain) {
          const auto chain = all.subspan(first, std::min(kEdgesPerChain + 1, all.size() - first));
          leaves.push_back({BoxAround(chain, margin), chain});
        }
      });
    }
    nodes_.reserve(2 * leaves.size());
    if (!leaves.empty()) Build(leaves);
  }

  StatusOr<EdgePairs> Count() && {
    if (!nodes_.empty()) QR_RETURN_IF_ERROR(Visit(nodes_.back(), nodes_.back()));
    return found_;
  }

 private:
  struct Node {
    Box box;
    // A leaf has a chain, and any other node has two children.
    std::span<const Position> chain;
    size_t low = 0, high = 0;
  };

  size_t Build(std::span<Node> leaves) {
    Node node = leaves.front();
    if (leaves.size() > 1) {
      const Box box = HalveByPlace(leaves);
      node = {box,
              {},
              Build(leaves.first(leaves.size() / 2)),
              Build(leaves.subspan(leaves.size() / 2))};
    }
    nodes_.push_back(node);
    return nodes_.size() - 1;
  }

  Status Visit(const Node& a, const Node& b) {
    if (found_.Exceeds(most_) || !a.box.Intersects(b.box)) return OkStatus();
    if (!a.chain.empty()) return b.chain.empty() ? Visit(b, a) : CompareChains(a, b);
    const Node &low = nodes_[a.low], &high = nodes_[a.high];
    if (&a != &b) {
      QR_RETURN_IF_ERROR(Visit(b, low));
      return Visit(b, high);
    }
    QR_RETURN_IF_ERROR(Visit(low, low));
    QR_RETURN_IF_ERROR(Visit(high, high));
    return Visit(low, high);
  }

  Status CompareChains(const Node& a, const Node& b) {
    for (size_t i = 0; i + 1 < a.chain.size(); ++i) {
      const EdgeEnds edge = a.chain.subspan(i).first<2>();
      const Box box = BoxAround(edge, margin_);
      if (!box.Intersects(b.box)) continue;
      for (size_t j = &a == &b ? i + 2 : 0; j + 1 < b.chain.size(); ++j) {
        const EdgeEnds other = b.chain.subspan(j).first<2>();
        if (!box.Intersects(BoxAround(other, margin_))) continue;
        ++found_.near;
        if (margin_ == 0 && EdgesCross(edge, other)) ++found_.crossing;
      }
    }
    return Budget::Spend(a.chain.size() * b.chain.size());
  }

  const double margin_;
  const EdgePairs most_;
  std::vector<Node> nodes_;
  EdgePairs found_;
};

size_t VerticesOfAll(ShapeList shapes) {
  size_t vertices = 0;
  for (const Shape* const shape : shapes) vertices += VertexCount(*shape);
  return vertices;
}

}  // namespace

StatusOr<EdgePairs> CountEdgePairs(ShapeList shapes, double margin, EdgePairs most) {
  const size_t edges = VerticesOfAll(shapes);
  if (edges <= kUnexaminedEdgesMax) return EdgePairs();
  QR_RETURN_IF_ERROR(Budget::Reserve(edges * kBytesPerEdge));
  QR_ASSIGN_OR_RETURN(const EdgePairs found, EdgeTree(shapes, margin, most).Count());
  if (!found.Exceeds(most))
    QR_RETURN_IF_ERROR(Budget::Reserve(edges * kBytesPerEdge + found.crossing * kBytesPerCrossing));
  return found;
}

Status CheckCrossings(ShapeList shapes, std::string_view what, size_t crossings_max) {
  const EdgePairs most = {.near = kNearEdgePairsMax, .crossing = crossings_max};
  QR_ASSIGN_OR_RETURN(const EdgePairs found, CountEdgePairs(shapes, /*margin=*/0, most));
  if (!found.Exceeds(most)) return OkStatus();
  return ResourceExhausted(what, " involves more than ",
                           found.crossing > most.crossing
                               ? StrCat(most.crossing, " crossings of edges")
                               : StrCat(most.near, " pairs of edges whose bounding boxes overlap"),
                           "; simplify the geometries or divide them into parts");
}

}  // namespace quadraft::geo
