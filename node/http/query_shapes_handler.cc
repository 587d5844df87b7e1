// Serves /queries/shapes, which lists the costliest query shapes or resets their counts.
#include <set>
#include <utility>

#include "core/base/unavailable_here.h"
#include "core/replica/replica_host.h"
#include "node/http/handlers.h"
#include "node/query/cluster_shapes.h"
#include "node/query/shapes_json.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {

HttpAnswer OnQueryingMember(const Call& call, OperationFunction function) {
  const Front& node = call.Get<Front>();
  // A witness keeps no accounts, so it would take every operator for a reader of all graphs.
  if (node.storage.is_witness())
    co_return UnavailableHere("this node is a witness, which runs no queries: ask another node");
  if (!node.replicas.raft(kSystemGroup).configuration().IsMember(node.self))
    co_return UnavailableHere("this node is not a member of the cluster: ask another node");
  co_return co_await function(call);
}

HttpAnswer SurveyQueryShapes(const Call& call) {
  const Front& node = call.Get<Front>();
  const raft::NodeSet members = node.replicas.raft(kSystemGroup).configuration().Members();
  std::set<NodeId> nodes(members.begin(), members.end());
  sparql::ShapeSurveyOptions options{.reset = call.request.method == "DELETE"};
  options.limit = call.Number("limit", options.limit);
  if (call.Has("sort")) options.sort = sparql::FindShapeSort(call.Text("sort"));
  QR_CHECK(options.sort != nullptr) << "the row of `sort` names an unknown counter";
  const bool reads_all = call.MayReadAll();
  if (options.sort->reveals_data && !reads_all) {
    co_return Status(absl::StatusCode::kPermissionDenied,
                     StrCat("sort=", options.sort->sort, " needs the right to read every graph"));
  }
  QR_CO_ASSIGN_OR_RETURN(const sparql::ShapeReport report,
                         co_await call.Get<ClusterShapes>().Survey(std::move(nodes), options));
  if (options.reset) co_return JsonTextResponse(ShapeResetJson(report));
  co_return JsonTextResponse(ShapeReportJsonWithKeys(report, reads_all, &node.shards));
}

}  // namespace quadraft::node
