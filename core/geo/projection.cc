#include "core/geo/projection.h"

#include <dlfcn.h>
#include <proj.h>

#include <GeographicLib/Geodesic.hpp>
#include <GeographicLib/Math.hpp>
#include <cmath>
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: the threads of all queries share PROJ's objects
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/geo/budget.h"

namespace quadraft::geo {
namespace {

constexpr std::string_view kEpsgIris = "http://www.opengis.net/def/crs/EPSG/0/";
// All versions of PROJ from 9.0 on have this name.
constexpr char kProjLibrary[] = "libproj.so.25";
// Opening a system takes some tens of milliseconds, and keeping it about a megabyte. WGS 84 has 120
// zones of UTM, and a dataset may use them all.
constexpr size_t kKeptSystemsMax = 256;
constexpr size_t kWorkPerOpening = 1u << 20, kWorkPerPosition = 512;
// A cover is made of a grid of so many steps, and gets this share of its size as a margin.
constexpr int kCoverSteps = 4;
constexpr double kCoverMarginShare = 1.0 / 16;
// Transformations between two datums differ by less than these 110 m.
constexpr double kDatumMarginDegrees = 0.001;
// If a box has a pole or the 180th meridian, two neighbours of its grid are this far apart or more.
constexpr double kJumpDegrees = 80;

// PROJ brings about forty libraries, which would slow the start of every command. Among them is
// curl with OpenSSL, whose names clash with BoringSSL's. RTLD_LOCAL hides those from the program,
// and PROJ never calls curl, because its network access is off.
struct ProjLibrary {
  template <typename Function>
  Function Find(const char* name) {
    void* const found = handle == nullptr ? nullptr : dlsym(handle, name);
    is_complete = is_complete && found != nullptr;
    return reinterpret_cast<Function>(found);
  }

  void* handle = dlopen(kProjLibrary, RTLD_LAZY | RTLD_LOCAL);
  bool is_complete = true;
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member.
#define QR_PROJ(name) decltype(&proj_##name) name = Find<decltype(&proj_##name)>("proj_" #name)
  QR_PROJ(context_create);
  QR_PROJ(context_destroy);
  QR_PROJ(context_set_enable_network);
  QR_PROJ(log_level);
  QR_PROJ(create);
  QR_PROJ(destroy);
  QR_PROJ(get_type);
  QR_PROJ(get_area_of_use);
  QR_PROJ(crs_get_sub_crs);
  QR_PROJ(crs_get_coordinate_system);
  QR_PROJ(cs_get_axis_info);
  QR_PROJ(create_crs_to_crs_from_pj);
  QR_PROJ(trans);
#undef QR_PROJ
};

const ProjLibrary& Proj() {
  static const ProjLibrary* const kLibrary = new ProjLibrary();
  return *kLibrary;
}

Status ProjIsMissing(std::string_view what) {
  return FailedPrecondition("reference systems other than WGS 84 need PROJ, but this node lacks ",
                            what, "; install Debian's packages libproj25 and proj-data");
}

std::optional<uint32_t> EpsgCodeOf(const ReferenceSystem& system) {
  uint32_t code = 0;
  if (!system.iri.starts_with(kEpsgIris) ||
      !absl::SimpleAtoi(system.iri.c_str() + kEpsgIris.size(), &code)) {
    return std::nullopt;
  }
  return code;
}

// One system, and the transformation from it to CRS84.
class Projection {
 public:
  // Returns null if the code names no geographic or projected system.
  static StatusOr<std::shared_ptr<const Projection>> Open(uint32_t code) {
    if (!Proj().is_complete) return ProjIsMissing(kProjLibrary);
    auto opened = std::make_shared<Projection>();
    PJ_CONTEXT* const context = opened->context_.get();
    Proj().log_level(context, PJ_LOG_NONE);
    Proj().context_set_enable_network(context, 0);
    const Object degrees(Proj().create(context, "OGC:CRS84"));
    if (degrees == nullptr) return ProjIsMissing("its database proj.db");
    Object system(Proj().create(context, StrCat("EPSG:", code).c_str()));
    if (system != nullptr && Proj().get_type(system.get()) == PJ_TYPE_COMPOUND_CRS)
      system.reset(Proj().crs_get_sub_crs(context, system.get(), 0));
    const PJ_TYPE type = system == nullptr ? PJ_TYPE_UNKNOWN : Proj().get_type(system.get());
    if (type != PJ_TYPE_PROJECTED_CRS && type != PJ_TYPE_GEOGRAPHIC_2D_CRS &&
        type != PJ_TYPE_GEOGRAPHIC_3D_CRS) {
      return nullptr;
    }
    opened->operation_.reset(
        Proj().create_crs_to_crs_from_pj(context, system.get(), degrees.get(), nullptr, nullptr));
    const Object axes(Proj().crs_get_coordinate_system(context, system.get()));
    const char* name = nullptr;
    double unit = 0;
    if (opened->operation_ == nullptr || axes == nullptr ||
        Proj().cs_get_axis_info(context, axes.get(), 0, &name, nullptr, nullptr, &unit, nullptr,
                                nullptr, nullptr) == 0) {
      return nullptr;
    }
    const std::string_view first_axis = name;
    opened->north_first_ = first_axis.contains("atitude") || first_axis.starts_with("Northing");
    if (type == PJ_TYPE_PROJECTED_CRS && opened->IsTrueToScale(system.get(), unit))
      opened->metres_per_unit_ = unit;
    return opened;
  }

  bool north_first() const { return north_first_; }
  double metres_per_unit() const { return metres_per_unit_; }

  // PJ_FWD converts to CRS84. Returns false if the position has no image.
  bool Convert(PJ_DIRECTION direction, Position* at) const {
    const std::scoped_lock lock(mutex_);
    const PJ_COORD image = Proj().trans(operation_.get(), direction, {{at->x, at->y, 0, HUGE_VAL}});
    at->x = image.v[0];
    at->y = image.v[1];
    return std::fabs(at->x) <= kCoordinateMax && std::fabs(at->y) <= kCoordinateMax;
  }

 private:
  struct Deleter {
    void operator()(PJ* object) const { Proj().destroy(object); }
    void operator()(PJ_CONTEXT* context) const { Proj().context_destroy(context); }
  };
  using Object = std::unique_ptr<PJ, Deleter>;

  // Compares short steps with their images, at the middle and near the edges of the area of use.
  bool IsTrueToScale(const PJ* system, double unit) const {
    constexpr double kShares[] = {0.01, 0.5, 0.99}, kStepDegrees = 0.001;
    Box area;
    if (Proj().get_area_of_use(context_.get(), system, &area.min_x, &area.min_y, &area.max_x,
                               &area.max_y, nullptr) == 0) {
      return false;
    }
    if (area.max_x < area.min_x) area.max_x += 360;
    for (const double east : kShares) {
      for (const double north : kShares) {
        const Position from = {std::remainder(std::lerp(area.min_x, area.max_x, east), 360),
                               std::lerp(area.min_y, area.max_y, north)};
        for (Position to :
             {Position{from.x + kStepDegrees, from.y}, Position{from.x, from.y + kStepDegrees}}) {
          double metres = 0;
          GeographicLib::Geodesic::WGS84().Inverse(from.y, from.x, to.y, to.x, metres);
          Position start = from;
          if (!Convert(PJ_INV, &start) || !Convert(PJ_INV, &to)) return false;
          const double dx = to.x - start.x, dy = to.y - start.y;
          if (std::fabs(std::sqrt(dx * dx + dy * dy) * unit / metres - 1) > kScaleErrorMax)
            return false;
        }
      }
    }
    return true;
  }

  const std::unique_ptr<PJ_CONTEXT, Deleter> context_{Proj().context_create()};
  Object operation_;
  bool north_first_ = false;
  double metres_per_unit_ = 0;
  mutable std::mutex mutex_;
};

// No result depends on which systems it has kept.
class ProjectionCache {
 public:
  StatusOr<std::shared_ptr<const Projection>> Find(uint32_t code) {
    const std::scoped_lock lock(mutex_);
    if (const auto found = kept_.find(code); found != kept_.end()) return found->second;
    QR_RETURN_IF_ERROR(Budget::Spend(kWorkPerOpening));
    QR_ASSIGN_OR_RETURN(std::shared_ptr<const Projection> opened, Projection::Open(code));
    if (kept_.size() == kKeptSystemsMax) kept_.erase(kept_.begin());
    return kept_[code] = std::move(opened);
  }

 private:
  std::mutex mutex_;
  std::map<uint32_t, std::shared_ptr<const Projection>> kept_;
};

StatusOr<std::shared_ptr<const Projection>> ProjectionOf(const ReferenceSystem& system) {
  static ProjectionCache* const kCache = new ProjectionCache();
  std::shared_ptr<const Projection> projection;
  if (const std::optional<uint32_t> code = EpsgCodeOf(system)) {
    QR_ASSIGN_OR_RETURN(projection, kCache->Find(*code));
  }
  if (projection != nullptr) return projection;
  return Budget::Skip(
      InvalidArgument("<", system.iri, "> is no geographic or projected system of the EPSG"));
}

Status ConvertShape(const ReferenceSystem& system, PJ_DIRECTION direction, Shape* shape) {
  if (system.geographic()) return OkStatus();
  QR_ASSIGN_OR_RETURN(const auto projection, ProjectionOf(system));
  Status status;
  ForEachPosition(shape, [&](Position& at) {
    if (status.ok()) status = Budget::Spend(kWorkPerPosition);
    if (status.ok() && !projection->Convert(direction, &at))
      status =
          Budget::Skip(InvalidArgument("a position lies outside the system <", system.iri, ">"));
  });
  return status;
}

// An edge that spans more than half the world is right only if its middle lies between its ends.
bool HasWrappedEdge(const Projection& projection, const Shape& own, const Shape& degrees) {
  for (size_t i = 1; i < own.positions.size(); ++i) {
    const auto [west, east] = std::minmax(degrees.positions[i - 1].x, degrees.positions[i].x);
    if (east - west <= 180) continue;
    Position middle = {std::midpoint(own.positions[i - 1].x, own.positions[i].x),
                       std::midpoint(own.positions[i - 1].y, own.positions[i].y)};
    if (!projection.Convert(PJ_FWD, &middle) || middle.x <= west || middle.x >= east) return true;
  }
  for (size_t i = 0; i < own.parts.size(); ++i) {
    if (HasWrappedEdge(projection, own.parts[i], degrees.parts[i])) return true;
  }
  return false;
}

}  // namespace

bool NeedsProjection(const ReferenceSystem& system) {
  return !system.geographic() && EpsgCodeOf(system).has_value();
}

Status Transform(const ReferenceSystem& from, const ReferenceSystem& to, Shape* shape) {
  if (from.Matches(to)) return OkStatus();
  QR_RETURN_IF_ERROR(ConvertShape(from, PJ_FWD, shape));
  return ConvertShape(to, PJ_INV, shape);
}

StatusOr<Geometry> InDegrees(const Geometry& geometry) {
  const ReferenceSystem& system = geometry.notation.system;
  Geometry degrees = geometry;
  if (system.geographic()) return degrees;
  degrees.notation.system = ReferenceSystem();
  QR_RETURN_IF_ERROR(ConvertShape(system, PJ_FWD, &degrees.shape));
  QR_ASSIGN_OR_RETURN(const auto projection, ProjectionOf(system));
  if (!HasWrappedEdge(*projection, geometry.shape, degrees.shape)) return degrees;
  return Budget::Skip(
      InvalidArgument("a geometry in <", system.iri, "> crosses the 180th meridian; cut it there"));
}

Box CoverInDegrees(const ReferenceSystem& system, const Box& box) {
  const std::shared_ptr<const Projection> projection = ProjectionOf(system).value_or(nullptr);
  if (projection == nullptr) return kEverywhere;
  const int steps = box.min_x == box.max_x && box.min_y == box.max_y ? 0 : kCoverSteps;
  Box cover;
  std::array<double, kCoverSteps + 1> longitudes{};
  for (int row = 0; row <= steps; ++row) {
    for (int column = 0; column <= steps; ++column) {
      Position at = {std::lerp(box.min_x, box.max_x, static_cast<double>(column) / kCoverSteps),
                     std::lerp(box.min_y, box.max_y, static_cast<double>(row) / kCoverSteps)};
      if (!projection->Convert(PJ_FWD, &at)) return kEverywhere;
      const auto jumps = [&](int other) {
        return std::fabs(at.x - longitudes[other]) >= kJumpDegrees;
      };
      if ((row > 0 && jumps(column)) || (column > 0 && jumps(column - 1))) return kEverywhere;
      longitudes[column] = at.x;
      cover.Include({at.x, at.y, at.x, at.y});
    }
  }
  const double cosine = GeographicLib::Math::cosd(std::max(-cover.min_y, cover.max_y));
  const double east =
      (cover.max_x - cover.min_x) * kCoverMarginShare + kDatumMarginDegrees / cosine;
  const double north = (cover.max_y - cover.min_y) * kCoverMarginShare + kDatumMarginDegrees;
  const Box wider = {cover.min_x - east, cover.min_y - north, cover.max_x + east,
                     cover.max_y + north};
  return kWorld.Covers(cover) && kWorld.Covers(wider) ? wider : kEverywhere;
}

StatusOr<double> MetresPerUnit(const ReferenceSystem& system) {
  if (system.geographic()) return 0.0;
  QR_ASSIGN_OR_RETURN(const auto projection, ProjectionOf(system));
  return projection->metres_per_unit();
}

StatusOr<bool> IsNorthFirst(const ReferenceSystem& system) {
  QR_ASSIGN_OR_RETURN(const auto projection, ProjectionOf(system));
  return projection->north_first();
}

}  // namespace quadraft::geo
