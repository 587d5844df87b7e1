// Runs surveys of query shapes (sparql/workload/shape_survey.h) over the network, and answers those
// of other nodes. A survey needs no leader and no quorum. Use this on the event loop only.
#ifndef QUADRAFT_NODE_QUERY_CLUSTER_SHAPES_H_
#define QUADRAFT_NODE_QUERY_CLUSTER_SHAPES_H_

#include <cstddef>
#include <set>

#include "core/base/task.h"
#include "node/base/rpc.h"
#include "sparql/workload/shape_survey.h"

namespace quadraft::node {

class ClusterShapes {
 public:
  // A node that does not answer a request within this time is reported as missing.
  static constexpr Duration kTimeout = seconds(3);
  static constexpr size_t kSurveysMax = 4;

  // `table` has this node's counts. It and `rpc` must outlive this object.
  ClusterShapes(NodeId self, RpcEndpoint& rpc, sparql::ShapeTable& table);

  // `members` includes this node. It fails with ResourceExhausted if kSurveysMax are running.
  Task<StatusOr<sparql::ShapeReport>> Survey(std::set<NodeId> members,
                                             sparql::ShapeSurveyOptions options);

 private:
  const NodeId self_;
  RpcEndpoint& rpc_;
  sparql::ShapeTable& table_;
  size_t surveys_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_CLUSTER_SHAPES_H_
