// Owns a context of GEOS's C interface, and converts between its geometries and ours. One thread
// uses a context at a time, and it must outlive the geometries that it made.
//
//   Geos geos;
//   QR_ASSIGN_OR_RETURN(const Geos::Owned input, geos.FromShape(shape));
//   QR_ASSIGN_OR_RETURN(const Shape hull, geos.Take(GEOSConvexHull_r(geos.handle(), input.get())));
#ifndef QUADRAFT_CORE_GEO_GEOS_H_
#define QUADRAFT_CORE_GEO_GEOS_H_

#define GEOS_USE_ONLY_R_API
#include <geos_c.h>

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/geo/geometry.h"

namespace quadraft::geo {

class Geos {
 public:
  struct Deleter {
    GEOSContextHandle_t handle = nullptr;
    void operator()(GEOSGeometry* geometry) const { GEOSGeom_destroy_r(handle, geometry); }
    void operator()(const GEOSPreparedGeometry* prepared) const {
      GEOSPreparedGeom_destroy_r(handle, prepared);
    }
  };
  using Owned = std::unique_ptr<GEOSGeometry, Deleter>;
  using Prepared = std::unique_ptr<const GEOSPreparedGeometry, Deleter>;

  Geos();
  Geos(const Geos&) = delete;
  Geos& operator=(const Geos&) = delete;
  ~Geos();

  GEOSContextHandle_t handle() const { return handle_; }
  // Returns the error of the Budget, or InvalidArgument with GEOS's message about the last call.
  Status Error() const;

  // These take what a call has returned, and turn its failure into Error().
  StatusOr<Owned> Own(GEOSGeometry* result) const;
  StatusOr<Shape> Take(GEOSGeometry* result) const { return Take(Own(result)); }
  StatusOr<Shape> Take(StatusOr<Owned> result) const;
  StatusOr<bool> Truth(char result) const;

  // Leaves out heights, measures and empty members.
  StatusOr<Owned> FromShape(const Shape& shape) const;
  // Returns a valid geometry for the shape. An invalid one is repaired by the even-odd rule, and
  // the members of a collection are united, because GEOS's tests fail on those that overlap.
  // *changed is set if either was done.
  StatusOr<Owned> ValidFromShape(const Shape& shape, bool* changed) const;
  Shape ToShape(const GEOSGeometry* geometry) const;

  // These two take valid geometries, and also return the errors of CheckCrossings.
  StatusOr<Owned> Apply(decltype(&GEOSUnion_r) overlay, const GEOSGeometry* a,
                        const GEOSGeometry* b) const;
  StatusOr<Owned> UnionOf(std::vector<Owned> parts) const;

 private:
  struct Member;

  StatusOr<Owned> UnionOfMembers(std::span<Member> members) const;
  GEOSCoordSequence* SequenceOf(const Shape& path) const;
  StatusOr<Owned> Assemble(Type type, std::vector<Owned> parts) const;

  GEOSContextHandle_t handle_;
  std::string message_;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_GEOS_H_
