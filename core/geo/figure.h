// A geometry together with the structures that tests and measures derive from it. Each is made on
// first use, so a caller that keeps the figure of a constant pays for them once. No result depends
// on which of them exist already. One thread uses a figure at a time.
//
//   Figure area(std::move(polygon));
//   for (Figure& place : places) { QR_ASSIGN_OR_RETURN(bool in, Holds(within, place, area)); ... }
#ifndef QUADRAFT_CORE_GEO_FIGURE_H_
#define QUADRAFT_CORE_GEO_FIGURE_H_

#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "core/base/ids.h"
#include "core/geo/geometry.h"
#include "core/geo/outline.h"
#include "core/geo/region.h"

struct GEOSGeom_t;
struct GEOSPrepGeom_t;

namespace quadraft::geo {

class Geos;

class Figure {
 public:
  // A figure with the structures of a test holds about so much memory for each vertex.
  static constexpr size_t kBytesPerVertex = 256;

  explicit Figure(Geometry geometry);
  Figure(const Figure&) = delete;
  Figure& operator=(const Figure&) = delete;
  ~Figure();

  const Geometry& geometry() const { return geometry_; }
  const Shape& shape() const { return geometry_.shape; }
  const ReferenceSystem& system() const { return geometry_.notation.system; }
  const Box& box() const { return box_; }
  size_t vertices() const { return vertices_; }
  // Returns about how much memory it holds. A repair may add to that.
  size_t bytes() const { return bytes_; }
  bool empty() const { return vertices_ == 0; }

  // These four describe the repaired geometry (Geos::ValidFromShape). The results live as long as
  // the figure. They return InvalidArgument if GEOS fails.
  StatusOr<const Shape*> ValidShape();
  StatusOr<const GEOSGeom_t*> Valid();
  StatusOr<const GEOSPrepGeom_t*> Prepared();
  StatusOr<const Region*> AsRegion();
  // The figure must not be empty.
  StatusOr<const Outline*> OutlineOn(Surface surface);
  // Returns this figure if its system is geographic, and otherwise one that it owns, in CRS84.
  // Returns the errors of InDegrees (projection.h).
  StatusOr<Figure*> Geographic();
  const Geos& geos();

 private:
  struct Derived;
  Derived& Derive();

  const Geometry geometry_;
  const Box box_;
  const size_t vertices_;
  size_t bytes_;
  std::unique_ptr<Derived> derived_;
  std::unique_ptr<Figure> geographic_;
};

// Keeps the figures of the literals that a join visits again and again. It never evicts one,
// because a join visits them in cycles.
class KeptFigures {
 public:
  // `take` reserves more memory, or returns false if there is no room.
  explicit KeptFigures(std::function<bool(size_t bytes)> take) : take_(std::move(take)) {}

  // Returns null if the figure was not kept.
  Figure* Find(TermId literal) const;
  // Keeps a figure when it is offered for the second time, so that a single pass keeps none.
  void Offer(TermId literal, std::unique_ptr<Figure> figure);

 private:
  const std::function<bool(size_t)> take_;
  // A literal that was offered once has null.
  std::map<TermId, std::unique_ptr<Figure>> figures_;
};

// Returns the figures themselves if they have the same system or one is empty, and otherwise both
// in CRS84.
StatusOr<std::pair<Figure*, Figure*>> InOneSystem(Figure& a, Figure& b);

// Returns InvalidArgument if the two have different systems and neither is empty, and
// ResourceExhausted if they have more than `vertices_max` vertices together.
Status CheckPair(const Figure& a, const Figure& b, size_t vertices_max, std::string_view what);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_FIGURE_H_
