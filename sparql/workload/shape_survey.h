// Finds the costliest shapes of a cluster without copying every node's table. It is a pure state
// machine, whose caller sends the requests of each round and hands in all their outcomes:
//
//   ShapeSurvey survey(members, {.limit = 20});
//   for (auto round = survey.NextRound(); !round.empty(); round = survey.NextRound())
//     for (const auto& [node, request] : round) survey.Take(node, Ask(node, request));
//   ShapeReport report = survey.Finish();
//
// 1. Each node ranks its shapes, and sends the ids and values of its share of kRankedMax.
// 2. Each node sends its counts of the shapes with the highest sums. These counts are therefore
//    complete, even if the shape was not in that node's ranking.
// 3. One node that has a shape sends its text.
#ifndef QUADRAFT_SPARQL_WORKLOAD_SHAPE_SURVEY_H_
#define QUADRAFT_SPARQL_WORKLOAD_SHAPE_SURVEY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "sparql/workload/shape_messages.h"

namespace quadraft::sparql {

struct ShapeSurveyOptions {
  static constexpr size_t kLimitMax = 200;

  const ShapeCounter* sort = FindShapeSort("time");
  // The most shapes to list, from 1 to kLimitMax.
  size_t limit = 20;
  // If this is true, the survey has one round, which clears the nodes' tables.
  bool reset = false;
};

struct ShapeReport {
  struct Row {
    QueryShapeId id;
    ShapeCounts counts;
    // The number of nodes that have counted the shape, and the first of them that said so.
    uint64_t nodes = 0;
    NodeId holder;
    // This is empty if `holder` failed or dropped the shape before the third round.
    std::optional<QueryShape> shape;
  };

  // The costliest shape comes first.
  std::vector<Row> rows;
  // `total` covers all queries of the nodes that answered, whether or not their shapes are listed.
  ShapeCounts total, evicted;
  // This is true if a shape that the nodes have kept may be costlier than the last row.
  bool approximate = false;
  uint64_t nodes = 0;
  // The nodes that the counts do not include, each with its failure.
  std::map<NodeId, Status> missing;
};

class ShapeSurvey {
 public:
  // The first round collects this many values in all, but at least `limit` from each node.
  static constexpr size_t kRankedMax = 100'000;

  ShapeSurvey(std::set<NodeId> nodes, ShapeSurveyOptions options);

  // Returns an encoded request for each node to ask, or nothing if the survey has ended.
  std::map<NodeId, std::string> NextRound();
  void Take(NodeId node, const StatusOr<std::string>& answer);
  ShapeReport Finish();

 private:
  struct Candidate {
    uint64_t sum = 0;
    // The sum of the thresholds of the nodes that have ranked this shape.
    uint64_t thresholds = 0;
  };

  std::map<NodeId, std::string> AskAll(const ShapeRequest& request);
  std::map<NodeId, std::string> AskHolders();
  std::vector<QueryShapeId> ChooseShapes();

  const ShapeSurveyOptions options_;
  // The nodes that have answered so far.
  std::set<NodeId> nodes_;
  // The kind of the current round. It is empty before the first.
  std::optional<ShapeRequest::Kind> round_;
  std::map<QueryShapeId, Candidate> candidates_;
  uint64_t thresholds_ = 0;
  // No shape that was not chosen had a higher value than this in the first round.
  uint64_t unchosen_max_ = 0;
  std::map<QueryShapeId, ShapeReport::Row> chosen_;
  ShapeReport report_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_SHAPE_SURVEY_H_
