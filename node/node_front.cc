// The part of Node that describes its front to the rooms operations and compliance.
#include <utility>

#include "node/api/responses.h"
#include "node/compliance/context.h"
#include "node/http/authorizer.h"
#include "node/http/handlers.h"
#include "node/monitor/cluster_view.h"
#include "node/node.h"
#include "node/operations/context.h"

namespace quadraft::node {

void Node::LendFront() {
  OperationsContext context{monitoring_->parts(),
                            *monitoring_,
                            cluster_view_->stop_check(),
                            *live_settings_,
                            *members_,
                            *snapshots_,
                            *placement_,
                            remote_shards_->signatures(),
                            same_members_.get(),
                            options_.cluster_name,
                            options_.recent_log,
                            options_.remembers_metrics};
  services_.Add<OperationsContext>(std::move(context));

  AuditedFront& front = services_.Add<AuditedFront>();
  front.audit_mode = options_.audit.of == AuditTrailOptions::Of::kAll ? "all" : "changes";
  if (options_.audit.of == AuditTrailOptions::Of::kNothing) front.audit_mode = "off";
  front.certificate_ends = options_.certificate_ends;
  front.denials = authorizer_->denials();
  if (audit_ == nullptr) return;
  audit_->UseAccess(access_.get());
  front.under_way = [this] { return audit_->UnderWay(); };
  front.follow_rights = [this] { audit_->FollowRights(); };
}

http::Response Node::ReadyResponse() {
  if (!started_) return TextResponse(503, "[-]started failed: the node is starting or joining\n");
  return ReadyResponseOf(services_.Get<Front>());
}

}  // namespace quadraft::node
