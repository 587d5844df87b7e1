// Serves /queries/shapes, which lists the costliest query shapes of the cluster or resets their
// counts.
#ifndef QUADRAFT_NODE_HTTP_QUERY_SHAPES_HANDLER_H_
#define QUADRAFT_NODE_HTTP_QUERY_SHAPES_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/query/cluster_shapes.h"

namespace quadraft::node {

class QueryShapesHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    NodeId id;
    RpcEndpoint& rpc;
    replica::ReplicaHost& replicas;
    Access& access;
    sparql::ShapeTable& table;
    bool witness = false;
  };
  explicit QueryShapesHandler(const Parts& parts)
      : parts_(parts), cluster_(parts.id, parts.rpc, parts.table) {}

  void ShapesPage(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Serve(http::Request request, http::ResponseWriter writer);
  Task<StatusOr<std::string>> Answer(const http::Request& request);

  const Parts parts_;
  ClusterShapes cluster_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_QUERY_SHAPES_HANDLER_H_
