#include "core/geo/relations.h"

#include <string>

#include "core/geo/crossings.h"
#include "core/geo/geos.h"
#include "core/geo/matrix.h"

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

// Returns the answer if the box of one geometry lies wholly inside or outside the other geometry.
StatusOr<std::optional<bool>> HoldsByBox(const Relation& relation, Figure& a, Figure& b) {
  const bool b_covers = b.box().Covers(a.box()), a_covers = a.box().Covers(b.box());
  Side side = a.box().Intersects(b.box()) ? Side::kUnknown : Side::kOutside;
  if (a_covers != b_covers) {
    QR_ASSIGN_OR_RETURN(const Region* const region, (b_covers ? b : a).AsRegion());
    side = region->SideOf((b_covers ? a : b).box());
  }
  if (side == Side::kUnknown) return std::optional<bool>();
  if (side == Side::kInside) return HoldsInside(relation, /*inner_first=*/b_covers);
  if (relation.kind != RelationKind::kAreas || !HoldsApart(relation)) {
    return std::optional<bool>(HoldsApart(relation));
  }
  QR_ASSIGN_OR_RETURN(const bool holds, HoldsByMatrix(relation, a, b, /*apart=*/true));
  return std::optional<bool>(holds);
}

// Uses a prepared geometry, where GEOS has a faster test than the whole matrix.
StatusOr<std::optional<bool>> HoldsByIndex(const Relation& relation, Figure& a, Figure& b) {
  const RelationKind kind = relation.kind;
  const bool contains = kind == RelationKind::kWithin || kind == RelationKind::kContains;
  if (!contains && kind != RelationKind::kDisjoint && kind != RelationKind::kIntersects) {
    return std::optional<bool>();
  }
  const bool prepares_a = contains ? kind == RelationKind::kContains : a.vertices() >= b.vertices();
  Figure& outer = prepares_a ? a : b;
  Figure& inner = prepares_a ? b : a;
  if (contains && !outer.box().Covers(inner.box())) return std::optional<bool>(false);
  QR_ASSIGN_OR_RETURN(const Shape* const outer_shape, outer.ValidShape());
  QR_ASSIGN_OR_RETURN(const Shape* const inner_shape, inner.ValidShape());
  // GEOS's prepared tests overlook some members of mixed collections.
  if (outer_shape->type == Type::kCollection || inner_shape->type == Type::kCollection) {
    return std::optional<bool>();
  }
  // A prepared test cannot be interrupted. It may compare all pairs of edges, and a containment
  // may fall back to the matrix, which has a node wherever a line crosses itself.
  if (outer.vertices() * inner.vertices() > kNearEdgePairsMax)
    QR_RETURN_IF_ERROR(CheckCrossings({outer_shape, inner_shape}, kTestName));
  for (const Shape* const shape : {outer_shape, inner_shape}) {
    if (contains && (shape->type == Type::kLineString || shape->type == Type::kMultiLineString))
      QR_RETURN_IF_ERROR(CheckCrossings({shape}, kTestName));
  }
  QR_ASSIGN_OR_RETURN(const GEOSPreparedGeometry* const prepared, outer.Prepared());
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const other, inner.Valid());
  const auto test = contains ? GEOSPreparedContains_r : GEOSPreparedIntersects_r;
  QR_ASSIGN_OR_RETURN(const bool truth,
                      outer.geos().Truth(test(outer.geos().handle(), prepared, other)));
  return std::optional<bool>(truth != (kind == RelationKind::kDisjoint));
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

StatusOr<bool> Holds(const Relation& relation, Figure& first, Figure& second) {
  QR_ASSIGN_OR_RETURN(const auto pair, InOneSystem(first, second));
  Figure &a = *pair.first, &b = *pair.second;
  QR_RETURN_IF_ERROR(CheckPair(a, b, kVerticesMax, kTestName));
  if (a.empty() || b.empty()) {
    return relation.kind == RelationKind::kDisjoint ||
           (relation.kind == RelationKind::kEquals && a.empty() && b.empty());
  }
  QR_ASSIGN_OR_RETURN(std::optional<bool> known, HoldsByBox(relation, a, b));
  if (known) return *known;
  QR_ASSIGN_OR_RETURN(known, HoldsByIndex(relation, a, b));
  if (known) return *known;
  return HoldsByMatrix(relation, a, b, /*apart=*/false);
}

StatusOr<bool> Relates(Figure& a, Figure& b, std::string_view pattern) {
  if (pattern.size() != kMatrixSize ||
      pattern.find_first_not_of("TFtf*012") != std::string_view::npos) {
    return InvalidArgument("a DE-9IM pattern has nine of the characters T, F, *, 0, 1 and 2");
  }
  QR_ASSIGN_OR_RETURN(const auto pair, InOneSystem(a, b));
  QR_RETURN_IF_ERROR(CheckPair(*pair.first, *pair.second, kVerticesMax, kTestName));
  std::string upper(pattern);
  std::ranges::replace(upper, 't', 'T');
  std::ranges::replace(upper, 'f', 'F');
  QR_ASSIGN_OR_RETURN(const std::string matrix, MatrixOf(*pair.first, *pair.second));
  return MatchesPattern(matrix, upper);
}

}  // namespace quadraft::geo
