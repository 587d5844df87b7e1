#include "core/geo/figure.h"

#include <utility>

#include "core/geo/budget.h"
#include "core/geo/geos.h"
#include "core/geo/projection.h"

namespace quadraft::geo {
namespace {

// A kept figure has an entry in the map, and its own context of GEOS.
constexpr size_t kBytesPerKeptEntry = 64, kBytesPerGeosContext = 2048;

}  // namespace

struct Figure::Derived {
  Geos geos;
  Geos::Owned valid;
  Geos::Prepared prepared;
  std::optional<Shape> repaired;
  std::optional<Region> region;
  std::array<std::optional<Outline>, 2> outlines;
};

Figure::Figure(Geometry geometry)
    : geometry_(std::move(geometry)),
      box_(BoxOf(geometry_.shape)),
      vertices_(VertexCount(geometry_.shape)),
      bytes_(vertices_ * kBytesPerVertex) {}

Figure::~Figure() = default;

Figure::Derived& Figure::Derive() {
  if (derived_ == nullptr) derived_ = std::make_unique<Derived>();
  return *derived_;
}

const Geos& Figure::geos() { return Derive().geos; }

StatusOr<const GEOSGeom_t*> Figure::Valid() {
  Derived& derived = Derive();
  if (derived.valid == nullptr) {
    QR_RETURN_IF_ERROR(Budget::Reserve(bytes_));
    bool changed = false;
    QR_ASSIGN_OR_RETURN(derived.valid, derived.geos.ValidFromShape(shape(), &changed));
    if (changed) {
      derived.repaired = derived.geos.ToShape(derived.valid.get());
      bytes_ = std::max(bytes_, VertexCount(*derived.repaired) * kBytesPerVertex);
    }
  }
  return derived.valid.get();
}

StatusOr<const Shape*> Figure::ValidShape() {
  if (shape().type == Type::kPoint) return &shape();
  QR_RETURN_IF_ERROR(Valid().status());
  const std::optional<Shape>& repaired = derived_->repaired;
  return repaired ? &*repaired : &shape();
}

StatusOr<const GEOSPrepGeom_t*> Figure::Prepared() {
  Derived& derived = Derive();
  if (derived.prepared == nullptr) {
    QR_ASSIGN_OR_RETURN(const GEOSGeometry* const valid, Valid());
    GEOSContextHandle_t handle = derived.geos.handle();
    derived.prepared = Geos::Prepared(GEOSPrepare_r(handle, valid), Geos::Deleter{handle});
    if (derived.prepared == nullptr) return derived.geos.Error();
  }
  return derived.prepared.get();
}

StatusOr<const Region*> Figure::AsRegion() {
  std::optional<Region>& region = Derive().region;
  if (region) return &*region;
  QR_ASSIGN_OR_RETURN(const Shape* const valid, ValidShape());
  return &region.emplace(*valid);
}

StatusOr<const Outline*> Figure::OutlineOn(Surface surface) {
  std::optional<Outline>& outline = Derive().outlines[static_cast<size_t>(surface)];
  if (outline) return &*outline;
  QR_ASSIGN_OR_RETURN(Outline made, Outline::Of(shape(), surface));
  return &outline.emplace(std::move(made));
}

StatusOr<Figure*> Figure::Geographic() {
  if (system().geographic()) return this;
  if (geographic_ == nullptr) {
    QR_RETURN_IF_ERROR(Budget::Reserve(bytes_));
    QR_ASSIGN_OR_RETURN(Geometry degrees, InDegrees(geometry_));
    geographic_ = std::make_unique<Figure>(std::move(degrees));
    bytes_ += geographic_->bytes();
  }
  return geographic_.get();
}

Figure* KeptFigures::Find(TermId literal) const {
  const auto found = figures_.find(literal);
  return found == figures_.end() ? nullptr : found->second.get();
}

void KeptFigures::Offer(TermId literal, std::unique_ptr<Figure> figure) {
  // Points are cheap to read again, and would take the room of the figures that are not.
  if (figure->vertices() <= 1) return;
  const auto found = figures_.find(literal);
  if (found == figures_.end()) {
    if (take_(kBytesPerKeptEntry)) figures_.emplace(literal, nullptr);
  } else if (found->second == nullptr && take_(figure->bytes() + kBytesPerGeosContext)) {
    found->second = std::move(figure);
  }
}

StatusOr<std::pair<Figure*, Figure*>> InOneSystem(Figure& a, Figure& b) {
  if (a.system().Matches(b.system()) || a.empty() || b.empty()) return std::pair(&a, &b);
  QR_ASSIGN_OR_RETURN(Figure* const first, a.Geographic());
  QR_ASSIGN_OR_RETURN(Figure* const second, b.Geographic());
  return std::pair(first, second);
}

Status CheckPair(const Figure& a, const Figure& b, size_t vertices_max, std::string_view what) {
  if (!a.system().Matches(b.system()) && !a.empty() && !b.empty()) {
    return InvalidArgument("the geometries have the reference systems <", a.system().Iri(),
                           "> and <", b.system().Iri(), ">, which cannot be mixed");
  }
  return CheckVertices(a.vertices() + b.vertices(), vertices_max, what);
}

}  // namespace quadraft::geo
