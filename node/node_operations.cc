// The part of Node that wires the charts, events, forecasts, the doctor and the health checks.
#include <utility>

#include "node/api/responses.h"
#include "node/http/handlers.h"
#include "node/http/operations_handler.h"
#include "node/monitor/cluster_view.h"
#include "node/node.h"
#include "node/operations/operations.h"

namespace quadraft::node {

void Node::MakeOperations() {
  OperationsContext context{monitoring_->parts(),
                            *monitoring_,
                            cluster_view_->stop_check(),
                            *keys_,
                            *live_settings_,
                            *members_,
                            *snapshots_,
                            *placement_,
                            remote_shards_->signatures(),
                            same_members_.get(),
                            options_.cluster_name,
                            options_.recent_log,
                            options_.remembers_metrics};
  services_.Add<OperationsHandler>({.operations = *AddService<Operations>(std::move(context))});
}

http::Response Node::ReadyResponse() {
  if (!started_) return TextResponse(503, "[-]started failed: the node is starting or joining\n");
  return ReadyResponseOf(services_.Get<Front>());
}

}  // namespace quadraft::node
