// The shape of a query is what remains of its algebra without variable names and without the
// constants that vary between calls (docs/query-shapes.md). Predicates, classes and functions stay.
//
//   SELECT ?n { :ada :name ?n } LIMIT 5    has the shape    SELECT ?v1 { _ <name> ?v1 . } LIMIT _
//
// One traversal defines both the id and the text of a shape, so the two cannot disagree.
#ifndef QUADRAFT_SPARQL_WORKLOAD_QUERY_SHAPE_H_
#define QUADRAFT_SPARQL_WORKLOAD_QUERY_SHAPE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

using QueryShapeId = StrongId<struct QueryShapeIdTag>;

// The subject, the predicate or path, and the object of a triple pattern, as in the shape's text.
using ShapePattern = std::array<std::string, 3>;
inline constexpr std::array<std::string_view, 3> kShapePositions = {"subject", "predicate",
                                                                    "object"};

// Two patterns that share a variable. `left` and `right` are indexes into the shape's patterns, and
// the positions are indexes into those two patterns.
struct ShapeJoin {
  uint8_t left = 0, left_position = 0, right = 0, right_position = 0;

  friend bool operator==(const ShapeJoin&, const ShapeJoin&) = default;
};

struct QueryShape {
  static constexpr size_t kTextBytesMax = 4096;
  static constexpr size_t kPatternsMax = 64;
  static constexpr size_t kJoinsMax = 128;

  std::string text;
  // The patterns that read the store, which excludes those inside SERVICE.
  std::vector<ShapePattern> patterns;
  // A variable in n patterns makes n - 1 joins. The branches of a UNION do not join each other.
  std::vector<ShapeJoin> joins;
  // This is true if one of the limits above has left something out.
  bool truncated = false;

  friend bool operator==(const QueryShape&, const QueryShape&) = default;
};

// Returns a hash of the whole shape, which is the same on every node. It allocates nothing.
QueryShapeId ShapeIdOf(const Query& query);
QueryShape DescribeShape(const Query& query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_QUERY_SHAPE_H_
