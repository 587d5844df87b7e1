// The messages in which nodes exchange their counts of shapes (shape_survey.h), and the side that
// answers. Decoders ignore trailing bytes and unknown counters, which later programs may add.
#ifndef QUADRAFT_SPARQL_WORKLOAD_SHAPE_MESSAGES_H_
#define QUADRAFT_SPARQL_WORKLOAD_SHAPE_MESSAGES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "sparql/workload/shape_table.h"

namespace quadraft::sparql {

struct ShapeRequest {
  enum class Kind : uint8_t { kRank = 1, kCount = 2, kDescribe = 3, kReset = 4 };

  Kind kind = Kind::kRank;
  // kRank asks for the `limit` shapes with the highest values of the counter that `sort` names.
  std::string sort;
  uint64_t limit = 0;
  // kCount and kDescribe ask for these shapes. The reply leaves out those that the node lacks.
  std::vector<QueryShapeId> ids;
};

// Shapes with their values of one counter.
using ShapeRanking = std::vector<std::pair<QueryShapeId, uint64_t>>;

// Keeps the `limit` highest values in descending order, with ties broken by id. Returns the highest
// value that it has dropped, or 0.
uint64_t KeepHighest(size_t limit, ShapeRanking* ranking);

struct ShapeReply {
  // These answer kRank. No shape outside the ranking has a value above `threshold`.
  ShapeRanking ranking;
  uint64_t threshold = 0;
  // These answer kCount. `total` covers all queries of the node, including the evicted ones.
  std::vector<std::pair<QueryShapeId, ShapeCounts>> counts;
  ShapeCounts total, evicted;
  // This answers kDescribe.
  std::vector<std::pair<QueryShapeId, QueryShape>> shapes;
};

std::string EncodeShapeRequest(const ShapeRequest& request);
// Returns the encoded reply. It fails with DataLoss for a malformed request, and with Unimplemented
// for a kind or a counter that this program does not know.
StatusOr<std::string> AnswerShapeRequest(std::string_view bytes, ShapeTable* table);
// Fails with DataLoss if the reply is malformed or exceeds the limits of a table or a shape.
StatusOr<ShapeReply> DecodeShapeReply(std::string_view bytes);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_SHAPE_MESSAGES_H_
