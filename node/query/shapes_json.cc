#include "node/query/shapes_json.h"

#include <algorithm>
#include <map>

#include "core/base/bytes.h"
#include "node/base/json_text.h"
#include "node/query/key_indexes.h"
#include "sparql/workload/predicate_costs.h"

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

// Returns about the least number of nodes that together hold all shards.
size_t CoverNodesOf(const Shards& shards) {
  std::map<NodeId, size_t> held;
  size_t most = 1;
  for (const placement::ShardRow& row : shards.directory().shards) {
    for (const NodeId voter : row.voters) most = std::max(most, ++held[voter]);
  }
  return (shards.directory().shards.size() + most - 1) / most;
}

Json PredicateCostsJson(const sparql::ShapeReport& report, bool reads_all, const Shards* shards) {
  const auto builds = shards == nullptr ? nullptr : KeyIndexes(*shards).InUse();
  const size_t cover_nodes = shards == nullptr ? 1 : CoverNodesOf(*shards);
  return JsonList(sparql::CostsByPredicate(report), [&](const sparql::PredicateCost& cost) {
    Json out = {{"predicate", cost.iri}, {"lookups", cost.lookups.calls}};
    out["counts"] = ShapeCountsJson(cost.counts, reads_all);
    const auto covers = [iri = rdf::Term::Iri(cost.iri)](const KeyBuild& build) {
      return build.Covers(iri);
    };
    if (builds != nullptr && std::ranges::any_of(*builds, covers)) {
      out["key_index"] = "exists";
    } else if (reads_all && sparql::KeyIndexWouldPay(cost, report.total, cover_nodes)) {
      // The advice follows from the numbers of rows.
      out["key_index"] = "advised";
    }
    return out;
  });
}

}  // namespace

std::string ShapeReportJson(const sparql::ShapeReport& report, bool reads_all) {
  return ShapeReportJsonWithKeys(report, reads_all, nullptr);
}

std::string ShapeReportJsonWithKeys(const sparql::ShapeReport& report, bool reads_all,
                                    const Shards* shards) {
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
  page["predicates"] = PredicateCostsJson(report, reads_all, shards);
  return JsonText(page);
}

std::string ShapeResetJson(const sparql::ShapeReport& report) {
  return JsonText(SurveyedNodesJson(report));
}

}  // namespace quadraft::node
