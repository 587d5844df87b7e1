#include "core/geo/geos.h"

#include <array>
#include <exception>
#include <utility>

#include "core/base/check.h"
#include "core/geo/budget.h"
#include "core/geo/crossings.h"

namespace quadraft::geo {
namespace {

// These are in the order of Type.
constexpr std::array<int, 7> kGeosTypes = {
    GEOS_POINT,           GEOS_LINESTRING,   GEOS_POLYGON,           GEOS_MULTIPOINT,
    GEOS_MULTILINESTRING, GEOS_MULTIPOLYGON, GEOS_GEOMETRYCOLLECTION};

// GEOS may work for a millisecond between two callbacks.
constexpr size_t kWorkPerCallback = 16U << 10;
// Members with more pairs are united half by half, which removes the edges inside each half.
constexpr EdgePairs kPairsUnitedAtOnce = {.near = 10'000'000, .crossing = 10'000};

// GEOS frees its noded edges only for a std::exception. After a std::runtime_error it would retry
// with snapping, which takes long between two callbacks.
struct Interruption : std::exception {};

// GEOS_interruptRequest would stop the calls of all threads, so the callback throws by itself.
void RegisterInterruption() {
  [[maybe_unused]] static GEOSInterruptCallback* const kReplaced =
      GEOS_interruptRegisterCallback([] {
        if (!Budget::Spend(kWorkPerCallback).ok()) throw Interruption();
      });
}

}  // namespace

struct Geos::Member {
  Owned geometry;
  Shape shape;
  Box box;
};

Geos::Geos() : handle_(GEOS_init_r()) {
  QR_CHECK(handle_ != nullptr) << "no memory for a context of GEOS";
  RegisterInterruption();
  GEOSContext_setErrorMessageHandler_r(
      handle_, [](const char* message, void* to) { *static_cast<std::string*>(to) = message; },
      &message_);
}

Geos::~Geos() { GEOS_finish_r(handle_); }

Status Geos::Error() const {
  QR_RETURN_IF_ERROR(Budget::Spend(0));
  return InvalidArgument("GEOS cannot do this: ", message_);
}

StatusOr<Geos::Owned> Geos::Own(GEOSGeometry* result) const {
  if (result == nullptr) return Error();
  return Owned(result, Deleter{handle_});
}

StatusOr<Shape> Geos::Take(StatusOr<Owned> result) const {
  QR_ASSIGN_OR_RETURN(const Owned owned, std::move(result));
  return ToShape(owned.get());
}

StatusOr<bool> Geos::Truth(char result) const {
  if (result != 0 && result != 1) return Error();
  return result == 1;
}

GEOSCoordSequence* Geos::SequenceOf(const Shape& path) const {
  std::vector<double> numbers;
  numbers.reserve(2 * path.positions.size());
  for (const Position& at : path.positions) numbers.insert(numbers.end(), {at.x, at.y});
  GEOSCoordSequence* const sequence = GEOSCoordSeq_copyFromBuffer_r(
      handle_, numbers.data(), static_cast<unsigned>(path.positions.size()), 0, 0);
  QR_CHECK(sequence != nullptr) << "no memory for the vertices of a geometry";
  return sequence;
}

StatusOr<Geos::Owned> Geos::Assemble(Type type, std::vector<Owned> parts) const {
  std::vector<GEOSGeometry*> given;
  given.reserve(parts.size());
  for (Owned& part : parts) given.push_back(part.release());
  const auto count = static_cast<unsigned>(given.size());
  if (type != Type::kPolygon) {
    return Own(GEOSGeom_createCollection_r(handle_, kGeosTypes[static_cast<size_t>(type)],
                                           given.data(), count));
  }
  if (given.empty()) return Own(GEOSGeom_createEmptyPolygon_r(handle_));
  return Own(GEOSGeom_createPolygon_r(handle_, given[0], given.data() + 1, count - 1));
}

StatusOr<Geos::Owned> Geos::FromShape(const Shape& shape) const {
  const auto& positions = shape.positions;
  if (shape.type == Type::kPoint) {
    return Own(positions.empty()
                   ? GEOSGeom_createEmptyPoint_r(handle_)
                   : GEOSGeom_createPointFromXY_r(handle_, positions[0].x, positions[0].y));
  }
  if (shape.type == Type::kLineString) {
    return Own(positions.empty() ? GEOSGeom_createEmptyLineString_r(handle_)
                                 : GEOSGeom_createLineString_r(handle_, SequenceOf(shape)));
  }
  std::vector<Owned> parts;
  for (const Shape& part : shape.parts) {
    if (VertexCount(part) == 0) continue;
    QR_ASSIGN_OR_RETURN(parts.emplace_back(),
                        shape.type == Type::kPolygon
                            ? Own(GEOSGeom_createLinearRing_r(handle_, SequenceOf(part)))
                            : FromShape(part));
  }
  return Assemble(shape.type, std::move(parts));
}

StatusOr<Geos::Owned> Geos::ValidFromShape(const Shape& shape, bool* changed) const {
  if (shape.type != Type::kCollection) {
    QR_ASSIGN_OR_RETURN(Owned plain, FromShape(shape));
    if (DimensionOf(shape) == 0 || GEOSisValid_r(handle_, plain.get()) == 1) return plain;
    *changed = true;
    if (shape.type != Type::kMultiPolygon) {
      QR_RETURN_IF_ERROR(
          CheckCrossings({&shape}, "the repair of an invalid geometry", kRepairedCrossingsMax));
      return Own(GEOSMakeValid_r(handle_, plain.get()));
    }
  }
  *changed = true;
  std::vector<Owned> parts;
  for (const Shape& part : shape.parts) {
    if (VertexCount(part) == 0) continue;
    QR_ASSIGN_OR_RETURN(parts.emplace_back(), ValidFromShape(part, changed));
  }
  return UnionOf(std::move(parts));
}

StatusOr<Geos::Owned> Geos::Apply(decltype(&GEOSUnion_r) overlay, const GEOSGeometry* a,
                                  const GEOSGeometry* b) const {
  const Shape first = ToShape(a), second = ToShape(b);
  QR_RETURN_IF_ERROR(CheckCrossings({&first, &second}, "an intersection, union or difference"));
  return Own(overlay(handle_, a, b));
}

StatusOr<Geos::Owned> Geos::UnionOf(std::vector<Owned> parts) const {
  if (parts.size() == 1) return std::move(parts.front());
  std::vector<Member> members;
  for (Owned& part : parts) {
    Shape shape = ToShape(part.get());
    const Box box = BoxOf(shape);
    if (!box.empty()) members.push_back({std::move(part), std::move(shape), box});
  }
  return UnionOfMembers(members);
}

StatusOr<Geos::Owned> Geos::UnionOfMembers(std::span<Member> members) const {
  std::vector<const Shape*> shapes;
  for (const Member& member : members) shapes.push_back(&member.shape);
  std::vector<Owned> parts;
  if (members.size() <= 2) {
    QR_RETURN_IF_ERROR(CheckCrossings(shapes, "a union"));
  } else {
    QR_ASSIGN_OR_RETURN(const EdgePairs pairs,
                        CountEdgePairs(shapes, /*margin=*/0, kPairsUnitedAtOnce));
    if (pairs.Exceeds(kPairsUnitedAtOnce)) {
      HalveByPlace(members);
      QR_ASSIGN_OR_RETURN(parts.emplace_back(), UnionOfMembers(members.first(members.size() / 2)));
      QR_ASSIGN_OR_RETURN(parts.emplace_back(),
                          UnionOfMembers(members.subspan(members.size() / 2)));
      return UnionOf(std::move(parts));
    }
  }
  for (Member& member : members) parts.push_back(std::exchange(member, {}).geometry);
  QR_ASSIGN_OR_RETURN(const Owned all, Assemble(Type::kCollection, std::move(parts)));
  return Own(GEOSUnaryUnion_r(handle_, all.get()));
}

Shape Geos::ToShape(const GEOSGeometry* geometry) const {
  const int geos_type = GEOSGeomTypeId_r(handle_, geometry);
  const auto* const known = std::ranges::find(kGeosTypes, geos_type);
  Shape shape = {.type = geos_type == GEOS_LINEARRING
                             ? Type::kLineString
                             : static_cast<Type>(known - kGeosTypes.begin())};
  if (GEOSisEmpty_r(handle_, geometry) != 0) return shape;
  if (shape.has_members()) {
    for (int i = 0, count = GEOSGetNumGeometries_r(handle_, geometry); i < count; ++i) {
      shape.parts.push_back(ToShape(GEOSGetGeometryN_r(handle_, geometry, i)));
    }
  } else if (shape.type == Type::kPolygon) {
    shape.parts.push_back(ToShape(GEOSGetExteriorRing_r(handle_, geometry)));
    for (int i = 0, count = GEOSGetNumInteriorRings_r(handle_, geometry); i < count; ++i) {
      shape.parts.push_back(ToShape(GEOSGetInteriorRingN_r(handle_, geometry, i)));
    }
  } else {
    const GEOSCoordSequence* const sequence = GEOSGeom_getCoordSeq_r(handle_, geometry);
    unsigned size = 0;
    GEOSCoordSeq_getSize_r(handle_, sequence, &size);
    shape.positions.resize(size);
    for (unsigned i = 0; i < size; ++i) {
      GEOSCoordSeq_getXY_r(handle_, sequence, i, &shape.positions[i].x, &shape.positions[i].y);
    }
  }
  return shape;
}

}  // namespace quadraft::geo
