#include "node/query/shapes_json.h"

#include "core/base/bytes.h"
#include "node/base/json.h"

namespace quadraft::node {
namespace {

// Returns an array with one object for each item, whose members `fill` adds.
template <typename Items, typename Fill>
std::string ArrayOfObjects(const Items& items, const Fill& fill) {
  std::string text;
  for (const auto& item : items) {
    JsonObject object;
    fill(item, &object);
    StrAppend(&text, text.empty() ? "" : ", ", object.Text());
  }
  return StrCat("[", text, "]");
}

std::string ShapeCountsJson(const sparql::ShapeCounts& counts, bool reads_all) {
  JsonObject object;
  for (const sparql::ShapeCounter& counter : sparql::kShapeCounters) {
    if (reads_all || !counter.reveals_data) object.Add(counter.name, counts.*counter.field);
  }
  return object.Text();
}

void AddShapePattern(const sparql::ShapePattern& pattern, JsonObject* out) {
  for (size_t i = 0; i < pattern.size(); ++i) out->Add(sparql::kShapePositions[i], pattern[i]);
}

void AddShapeJoin(const sparql::ShapeJoin& join, JsonObject* out) {
  out->Add("left", uint64_t{join.left});
  out->Add("left_position", sparql::kShapePositions[join.left_position]);
  out->Add("right", uint64_t{join.right});
  out->Add("right_position", sparql::kShapePositions[join.right_position]);
}

JsonObject SurveyedNodesJson(const sparql::ShapeReport& report) {
  const auto add_missing = [](const auto& missing, JsonObject* out) {
    const auto& [node, failure] = missing;
    out->Add("node", node.value());
    out->Add("reason", absl::IsUnimplemented(failure)      ? "unsupported"
                       : absl::IsDeadlineExceeded(failure) ? "unreachable"
                                                           : "error");
    out->Add("detail", Message(failure));
  };
  JsonObject object;
  object.Add("nodes", report.nodes);
  object.AddRaw("missing", ArrayOfObjects(report.missing, add_missing));
  return object;
}

}  // namespace

std::string ShapeReportJson(const sparql::ShapeReport& report, bool reads_all) {
  const auto add_row = [reads_all](const sparql::ShapeReport::Row& row, JsonObject* out) {
    std::string id;
    PutBigEndian64(&id, row.id.value());
    out->Add("id", HexEncode(id));
    out->Add("nodes", row.nodes);
    out->AddRaw("counts", ShapeCountsJson(row.counts, reads_all));
    if (!row.shape) return;
    out->Add("shape", row.shape->text);
    out->AddRaw("patterns", ArrayOfObjects(row.shape->patterns, AddShapePattern));
    out->AddRaw("joins", ArrayOfObjects(row.shape->joins, AddShapeJoin));
    out->AddRaw("truncated", StrCat(row.shape->truncated));
  };
  JsonObject object = SurveyedNodesJson(report);
  object.AddRaw("approximate", StrCat(report.approximate));
  object.AddRaw("total", ShapeCountsJson(report.total, reads_all));
  object.AddRaw("evicted", ShapeCountsJson(report.evicted, reads_all));
  object.AddRaw("shapes", ArrayOfObjects(report.rows, add_row));
  return object.Text();
}

std::string ShapeResetJson(const sparql::ShapeReport& report) {
  return SurveyedNodesJson(report).Text();
}

}  // namespace quadraft::node
