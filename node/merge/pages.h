// The JSON in which the routes below /merges answer (docs/merging.md).
#ifndef QUADRAFT_NODE_MERGE_PAGES_H_
#define QUADRAFT_NODE_MERGE_PAGES_H_

#include <optional>
#include <string>
#include <vector>

#include "node/merge/inspection.h"
#include "node/merge/peers.h"

namespace quadraft::node::merging {

struct GraphFacts {
  GraphPtr graph;
  // This counts the site itself.
  uint64_t sites = 1;
  std::vector<proto::MergeMeeting> meetings = {};
  std::optional<ContentDigest> content = std::nullopt;
  // Peers and visitors are shown only to a caller who may operate the cluster or manage the graph.
  bool shows_peers = true;
};

std::string_view StateNameOf(const MergeableGraph& graph);
// Returns how long ago the older of the wanted directions last completed, or nullopt if it never
// has.
std::optional<double> LagOf(const proto::MergeMeeting& meeting, bool pull_only, WallTime now);

std::string GraphJson(const GraphFacts& facts, WallTime now);
std::string RoundsJson(const std::vector<RoundReport>& rounds);
std::string ConflictsJson(const Conflicts& conflicts);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_PAGES_H_
