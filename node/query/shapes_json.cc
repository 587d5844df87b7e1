#include "node/query/shapes_json.h"

#include "core/base/bytes.h"
#include "node/base/json_text.h"

namespace quadraft::node {
namespace {

Json ShapeCountsJson(const sparql::ShapeCounts& counts, bool reads_all) {
  Json object;
  for (const sparql::ShapeCounter& counter : sparql::kShapeCounters) {
    if (reads_all || !counter.reveals_data)
      object[std::string(counter.name)] = counts.*counter.field;
  }
  return object;
}

Json ShapePatternJson(const sparql::ShapePattern& pattern) {
  Json out;
  for (size_t i = 0; i < pattern.size(); ++i)
    out[std::string(sparql::kShapePositions[i])] = pattern[i];
  return out;
}

Json ShapeJoinJson(const sparql::ShapeJoin& join) {
  return {{"left", join.left},
          {"left_position", sparql::kShapePositions[join.left_position]},
          {"right", join.right},
          {"right_position", sparql::kShapePositions[join.right_position]}};
}

Json SurveyedNodesJson(const sparql::ShapeReport& report) {
  Json missing = Json::array();
  for (const auto& [node, failure] : report.missing) {
    const char* const reason = absl::IsUnimplemented(failure)      ? "unsupported"
                               : absl::IsDeadlineExceeded(failure) ? "unreachable"
                                                                   : "error";
    missing.push_back({{"node", node}, {"reason", reason}, {"detail", Message(failure)}});
  }
  return {{"nodes", report.nodes}, {"missing", missing}};
}

}  // namespace

std::string ShapeReportJson(const sparql::ShapeReport& report, bool reads_all) {
  Json page = SurveyedNodesJson(report);
  page["approximate"] = report.approximate;
  page["total"] = ShapeCountsJson(report.total, reads_all);
  page["evicted"] = ShapeCountsJson(report.evicted, reads_all);
  page["shapes"] = JsonList(report.rows, [reads_all](const sparql::ShapeReport::Row& row) {
    std::string id;
    PutBigEndian64(&id, row.id.value());
    Json out = {{"id", HexEncode(id)}, {"nodes", row.nodes}};
    out["counts"] = ShapeCountsJson(row.counts, reads_all);
    if (!row.shape) return out;
    out["shape"] = row.shape->text;
    out["patterns"] = JsonList(row.shape->patterns, ShapePatternJson);
    out["joins"] = JsonList(row.shape->joins, ShapeJoinJson);
    out["truncated"] = row.shape->truncated;
    return out;
  });
  return JsonText(page);
}

std::string ShapeResetJson(const sparql::ShapeReport& report) {
  return JsonText(SurveyedNodesJson(report));
}

}  // namespace quadraft::node
