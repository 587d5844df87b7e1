// The name of the read-only graph that describes the cluster (docs/system-graph.md).
#ifndef QUADRAFT_NODE_QUERY_SYSTEM_GRAPH_NAME_H_
#define QUADRAFT_NODE_QUERY_SYSTEM_GRAPH_NAME_H_

#include <string_view>

#include "core/base/status.h"

namespace quadraft::node {

inline constexpr std::string_view kSystemGraph = "urn:quadraft:system";
// This graph is not stored either. It lists the conflicts of mergeable graphs (docs/merging.md).
inline constexpr std::string_view kConflictsGraph = "urn:quadraft:conflicts";

inline Status SystemGraphInUpdate() {
  return InvalidArgument(
      "nothing was done: the graph <", kSystemGraph,
      "> describes the cluster, and only queries can use it; choose another graph");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_SYSTEM_GRAPH_NAME_H_
