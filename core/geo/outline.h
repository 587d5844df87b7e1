// The points and edges of a geometry in a tree of boxes, which finds where two geometries come
// nearest to each other.
//
// Edges are straight in longitude and latitude, as in the tests. On the ellipsoid, nearness is the
// length of the chord through the Earth, which orders pairs of points almost as geodesics do.
#ifndef QUADRAFT_CORE_GEO_OUTLINE_H_
#define QUADRAFT_CORE_GEO_OUTLINE_H_

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/geo/geometry.h"

namespace quadraft::geo {

enum class Surface : uint8_t { kPlane, kEllipsoid };

class Outline {
 public:
  // The shape must not be empty. Returns ResourceExhausted if its edges make too many pieces.
  static StatusOr<Outline> Of(const Shape& shape, Surface surface);

  // Returns the nearest positions of this outline and of `other`, which must not cross it.
  StatusOr<std::pair<Position, Position>> Nearest(const Outline& other, WorkCounter count) const;

 private:
  using Vector = std::array<double, 3>;
  struct Vertex {
    double x, y;
    Vector in_space;
  };
  // A piece is a point, or a part of an edge that is nearly straight in space.
  struct Piece {
    Vertex from, to;
  };
  // The children of a node with several pieces are the next node and the one at `second`.
  struct Node {
    Vector low, high;
    uint32_t piece = 0, second = 0;
  };
  class NearestSearch;

  explicit Outline(Surface surface) : surface_(surface) {}
  Vertex VertexAt(double x, double y) const;
  void AddEdge(const Position& from, const Position& to);
  void Build(size_t begin, size_t end);
  Vertex NearestOn(const Piece& piece, const Vector& target) const;

  Surface surface_;
  std::vector<Piece> pieces_;
  std::vector<Node> nodes_;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_OUTLINE_H_
