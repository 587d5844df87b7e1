// The JSON with which an elastic cluster describes its placement. The schemas Nodes, Shard and
// Balance of node/http/openapi_schemas.cc document the fields.
#ifndef QUADRAFT_NODE_PLACEMENT_PAGES_H_
#define QUADRAFT_NODE_PLACEMENT_PAGES_H_

#include <string>

#include "node/placement/context.h"
#include "node/placement/mover.h"
#include "node/placement/reports.h"

namespace quadraft::node {

// Only the leader of the system group has the reports that these need.
class PlacementPages {
 public:
  PlacementPages(const PlacementContext& context, const PlacementReports& reports,
                 const Mover& mover)
      : context_(context), reports_(reports), mover_(mover) {}

  std::string Nodes() const;
  std::string Shards() const;
  std::string Balance() const;
  // Any node can answer this one, from its directory and its own report.
  std::string ShardsWithoutLeader(const proto::PlacementReport& own) const;

 private:
  std::string ShardJson(const placement::ShardRow& row, const PlacementReports::ShardFacts& facts,
                        bool with_progress) const;
  std::string RunningMoveJson(const placement::ShardRow& row, const placement::Move& move,
                              uint64_t bytes) const;

  const PlacementContext& context_;
  const PlacementReports& reports_;
  const Mover& mover_;
};

// Returns a JSON array of strings.
std::string JsonStrings(const std::vector<std::string>& texts);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_PAGES_H_
