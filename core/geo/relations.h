// The topological relations of GeoSPARQL 1.1 (section 7), which are tested in the plane. Each is
// defined by patterns for the DE-9IM matrix, which says how the interiors, boundaries and exteriors
// of two geometries intersect.
//
//   QR_ASSIGN_OR_RETURN(const bool within, Holds(*FindRelation("sfWithin"), place, area));
#ifndef QUADRAFT_CORE_GEO_RELATIONS_H_
#define QUADRAFT_CORE_GEO_RELATIONS_H_

#include <array>
#include <optional>
#include <string_view>

#include "core/geo/figure.h"

namespace quadraft::geo {

inline constexpr std::string_view kFunctionNamespace =
    "http://www.opengis.net/def/function/geosparql/";

struct Relation {
  enum class Kind : uint8_t {
    kPatterns,
    kAreas,  // The patterns apply only to two areas, and the relation is false for all others.
    kEquals,
    kDisjoint,
    kIntersects,
    kWithin,
    kContains,
    kCrosses,
    kOverlaps,
  };

  std::string_view name;
  Kind kind;
  // The relation holds if one of these matches. They are separated by spaces.
  std::string_view patterns;
};

inline constexpr std::array<Relation, 24> kRelations = {{
    {"sfEquals", Relation::Kind::kEquals, "T*F**FFF*"},
    {"sfDisjoint", Relation::Kind::kDisjoint, "FF*FF****"},
    {"sfIntersects", Relation::Kind::kIntersects, "T******** *T******* ***T***** ****T****"},
    {"sfTouches", Relation::Kind::kPatterns, "FT******* F**T***** F***T****"},
    {"sfCrosses", Relation::Kind::kCrosses, "T*T***T**"},
    {"sfWithin", Relation::Kind::kWithin, "T*F**F***"},
    {"sfContains", Relation::Kind::kContains, "T*****FF*"},
    {"sfOverlaps", Relation::Kind::kOverlaps, "T*T***T**"},
    {"ehEquals", Relation::Kind::kEquals, "T*F**FFF*"},
    {"ehDisjoint", Relation::Kind::kDisjoint, "FF*FF****"},
    {"ehMeet", Relation::Kind::kPatterns, "FT******* F**T***** F***T****"},
    {"ehOverlap", Relation::Kind::kPatterns, "T*T***T**"},
    {"ehCovers", Relation::Kind::kPatterns, "T*TFT*FF*"},
    {"ehCoveredBy", Relation::Kind::kPatterns, "TFF*TFT**"},
    {"ehInside", Relation::Kind::kPatterns, "TFF*FFT**"},
    {"ehContains", Relation::Kind::kPatterns, "T*TFF*FF*"},
    {"rcc8eq", Relation::Kind::kAreas, "TFFFTFFFT"},
    {"rcc8dc", Relation::Kind::kAreas, "FFTFFTTTT"},
    {"rcc8ec", Relation::Kind::kAreas, "FFTFTTTTT"},
    {"rcc8po", Relation::Kind::kAreas, "TTTTTTTTT"},
    {"rcc8tppi", Relation::Kind::kAreas, "TTTFTTFFT"},
    {"rcc8tpp", Relation::Kind::kAreas, "TFFTTFTTT"},
    {"rcc8ntpp", Relation::Kind::kAreas, "TFFTFFTTT"},
    {"rcc8ntppi", Relation::Kind::kAreas, "TTTFFTFFT"},
}};

// Returns the relation with this local name, or null.
const Relation* FindRelation(std::string_view name);

// Returns true if the relation can hold between geometries that have no point in common.
bool HoldsApart(const Relation& relation);
// Returns the answer for a geometry that lies in the interior of an area, or nothing if that also
// depends on its dimension. `inner_first` says that it is the first argument.
std::optional<bool> HoldsInside(const Relation& relation, bool inner_first);

// Both compare figures of different systems in CRS84.
// They return the errors of CheckPair, and InvalidArgument if GEOS fails or the pattern is not nine
// of the characters T, F, *, 0, 1 and 2.
StatusOr<bool> Holds(const Relation& relation, Figure& first, Figure& second);
StatusOr<bool> Relates(Figure& a, Figure& b, std::string_view pattern);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_RELATIONS_H_
