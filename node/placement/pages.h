// The JSON with which an elastic cluster describes its placement. The schemas Nodes, Shard and
// Balance of node/http/openapi_schemas.cc document the fields.
#ifndef QUADRAFT_NODE_PLACEMENT_PAGES_H_
#define QUADRAFT_NODE_PLACEMENT_PAGES_H_

#include <string>
#include <vector>

#include "core/placement/placer.h"
#include "node/base/json_text.h"
#include "node/placement/context.h"
#include "node/placement/cutter.h"
#include "node/placement/mover.h"
#include "node/placement/reports.h"

namespace quadraft::node {

// Only the leader of the system group has the reports that these need.
class PlacementPages {
 public:
  PlacementPages(const PlacementContext& context, const PlacementReports& reports,
                 const Mover& mover, const Cutter& cutter)
      : context_(context), reports_(reports), mover_(mover), cutter_(cutter) {}

  std::string Nodes() const;
  std::string Shards() const;
  std::string Balance() const;
  // Any node can answer this one, from its directory and its own report.
  std::string ShardsWithoutLeader(const proto::PlacementReport& own) const;

 private:
  Json ShardJson(const placement::ShardRow& row, const PlacementReports::ShardFacts& facts,
                 bool with_progress) const;
  Json RunningMoveJson(const placement::ShardRow& row, const placement::Move& move,
                       uint64_t bytes) const;
  Json RunningCutJson(ShardId shard, const placement::Cut& cut) const;
  // Returns the plan, with a wait for everything that is about to begin or keeps it from beginning.
  placement::Plan PlanWithWaits(const placement::Observations& seen) const;
  void AddEnded(Json* out) const;

  const PlacementContext& context_;
  const PlacementReports& reports_;
  const Mover& mover_;
  const Cutter& cutter_;
};

// Returns the members of the schema Cut that do not change. `shard` is either one of a merge.
JsonObject CutFields(ShardId shard, const placement::Cut& cut);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_PAGES_H_
