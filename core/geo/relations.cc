#include "core/geo/relations.h"

#include <string>

#include "core/geo/geos.h"

namespace quadraft::geo {
namespace {

using RelationKind = Relation::Kind;

constexpr size_t kMatrixSize = 9;
// These are the matrices of two areas that lie apart, and of one in the interior of the other.
constexpr std::string_view kApart = "FF2FF1212", kFirstInside = "2FF1FF212",
                           kSecondInside = "212FF1FF2";
constexpr std::string_view kTestName = "a test of geometries";

bool MatchesPattern(std::string_view matrix, std::string_view pattern) {
  return std::ranges::equal(matrix, pattern, [](char found, char wanted) {
    return wanted == '*' || wanted == found || (wanted == 'T' && found != 'F');
  });
}

bool MatchesAny(std::string_view matrix, std::string_view patterns) {
  for (size_t at = 0; at < patterns.size(); at += kMatrixSize + 1) {
    if (MatchesPattern(matrix, patterns.substr(at, kMatrixSize))) return true;
  }
  return false;
}

StatusOr<std::string> MatrixOf(Figure& a, Figure& b) {
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const first, a.Valid());
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const second, b.Valid());
  char* const text = GEOSRelate_r(a.geos().handle(), first, second);
  if (text == nullptr) return a.geos().Error();
  std::string matrix = text;
  GEOSFree_r(a.geos().handle(), text);
  return matrix;
}

// Returns true if the relation is defined for geometries of these dimensions.
bool AppliesTo(const Relation& relation, int a, int b) {
  if (relation.kind == RelationKind::kAreas) return a == 2 && b == 2;
  if (relation.kind == RelationKind::kOverlaps) return a == b;
  return relation.kind != RelationKind::kCrosses || a != b || a == 1;
}

StatusOr<bool> HoldsByMatrix(const Relation& relation, Figure& a, Figure& b, bool apart) {
  QR_ASSIGN_OR_RETURN(const Shape* const first, a.ValidShape());
  QR_ASSIGN_OR_RETURN(const Shape* const second, b.ValidShape());
  const int dimension = DimensionOf(*first), other_dimension = DimensionOf(*second);
  if (!AppliesTo(relation, dimension, other_dimension)) return false;
  if (apart) return MatchesAny(kApart, relation.patterns);
  QR_ASSIGN_OR_RETURN(const std::string matrix, MatrixOf(a, b));
  if (dimension == 1 && other_dimension == 1) {
    if (relation.kind == RelationKind::kCrosses) return MatchesPattern(matrix, "0********");
    if (relation.kind == RelationKind::kOverlaps) return MatchesPattern(matrix, "1*T***T**");
  }
  return MatchesAny(matrix, relation.patterns);
}

// Uses the indexes of `large`, where GEOS has a faster test than the whole matrix.
StatusOr<std::optional<bool>> HoldsByIndex(const Relation& relation, Figure& large, Figure& small,
                                           bool small_first) {
  const bool contains =
      relation.kind == (small_first ? RelationKind::kWithin : RelationKind::kContains);
  const bool disjoint = relation.kind == RelationKind::kDisjoint;
  if (!contains && !disjoint && relation.kind != RelationKind::kIntersects) {
    return std::optional<bool>();
  }
  QR_ASSIGN_OR_RETURN(const Shape* const large_shape, large.ValidShape());
  QR_ASSIGN_OR_RETURN(const Shape* const small_shape, small.ValidShape());
  // GEOS's prepared tests overlook some members of mixed collections.
  if (large_shape->type == Type::kCollection || small_shape->type == Type::kCollection) {
    return std::optional<bool>();
  }
  QR_ASSIGN_OR_RETURN(const GEOSPreparedGeometry* const prepared, large.Prepared());
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const other, small.Valid());
  const auto test = contains ? GEOSPreparedContains_r : GEOSPreparedIntersects_r;
  QR_ASSIGN_OR_RETURN(const bool truth,
                      large.geos().Truth(test(large.geos().handle(), prepared, other)));
  return std::optional<bool>(truth != disjoint);
}

}  // namespace

const Relation* FindRelation(std::string_view name) {
  const auto* const found = std::ranges::find(kRelations, name, &Relation::name);
  return found == kRelations.end() ? nullptr : found;
}

bool HoldsApart(const Relation& relation) { return MatchesAny(kApart, relation.patterns); }

std::optional<bool> HoldsInside(const Relation& relation, bool inner_first) {
  const bool holds = MatchesAny(inner_first ? kFirstInside : kSecondInside, relation.patterns);
  if (holds && relation.kind == RelationKind::kAreas) return std::nullopt;
  return holds;
}

StatusOr<bool> Holds(const Relation& relation, Figure& a, Figure& b) {
  QR_RETURN_IF_ERROR(CheckPair(a, b, kVerticesMax, kTestName));
  if (a.empty() || b.empty()) {
    return relation.kind == RelationKind::kDisjoint ||
           (relation.kind == RelationKind::kEquals && a.empty() && b.empty());
  }
  const bool small_first = a.vertices() < b.vertices();
  Figure& small = small_first ? a : b;
  Figure& large = small_first ? b : a;
  Side side = a.box().Intersects(b.box()) ? Side::kUnknown : Side::kOutside;
  if (side == Side::kUnknown && large.box().Covers(small.box())) {
    QR_ASSIGN_OR_RETURN(const Region* const region, large.AsRegion());
    side = region->SideOf(small.box());
  }
  if (side == Side::kOutside) {
    if (relation.kind == RelationKind::kDisjoint) return true;
    if (!HoldsApart(relation)) return false;
    return HoldsByMatrix(relation, a, b, /*apart=*/true);
  }
  std::optional<bool> known;
  if (side == Side::kInside) known = HoldsInside(relation, small_first);
  if (known) return *known;
  QR_ASSIGN_OR_RETURN(known, HoldsByIndex(relation, large, small, small_first));
  if (known) return *known;
  return HoldsByMatrix(relation, a, b, /*apart=*/false);
}

StatusOr<bool> Relates(Figure& a, Figure& b, std::string_view pattern) {
  if (pattern.size() != kMatrixSize ||
      pattern.find_first_not_of("TFtf*012") != std::string_view::npos) {
    return InvalidArgument("a DE-9IM pattern has nine of the characters T, F, *, 0, 1 and 2");
  }
  QR_RETURN_IF_ERROR(CheckPair(a, b, kVerticesMax, kTestName));
  std::string upper(pattern);
  std::ranges::replace(upper, 't', 'T');
  std::ranges::replace(upper, 'f', 'F');
  QR_ASSIGN_OR_RETURN(const std::string matrix, MatrixOf(a, b));
  return MatchesPattern(matrix, upper);
}

}  // namespace quadraft::geo
