// The part of Node that wires limited grants, logins and audit reports.
#include <string_view>
#include <utility>
#include <vector>

#include "node/compliance/compliance.h"
#include "node/http/authorizer.h"
#include "node/http/compliance_handler.h"
#include "node/http/handlers.h"
#include "node/node.h"

namespace quadraft::node {
namespace {

std::string_view AuditModeName(AuditTrailOptions::Of of) {
  if (of == AuditTrailOptions::Of::kNothing) return "off";
  return of == AuditTrailOptions::Of::kAll ? "all" : "changes";
}

}  // namespace

void Node::MakeCompliance() {
  access_->UseClock(&env_.clock());
  const auto members = [this] {
    // A removal holds before its departure record is applied, so the member counts until then.
    raft::NodeSet all;
    for (const auto& [index, one] : replicas_->raft(kSystemGroup).configurations())
      all = index <= state().applied_index() ? one.Members() : Union(all, one.Members());
    return std::vector<NodeId>(all.begin(), all.end());
  };
  ComplianceContext context{.env = env_,
                            .self = options_.id,
                            .tasks = tasks_,
                            .rpc = *rpc_,
                            .system = shards_->system(),
                            .accounts = *account_records_,
                            .access = *access_,
                            .signer = *signer_,
                            .members = members,
                            .audit_mode = AuditModeName(options_.audit.of),
                            .certificate_ends = options_.certificate_ends,
                            .denials = authorizer_->denials()};
  if (audit_ != nullptr) {
    audit_->UseAccess(access_.get());
    context.audit = &audit_->log();
    context.under_way = [this] { return audit_->UnderWay(); };
    context.follow_rights = [this] { audit_->FollowRights(); };
  }
  Compliance* const compliance = AddService<Compliance>(std::move(context));
  services_.Add<ComplianceHandler>({.env = env_, .tasks = tasks_, .compliance = *compliance});
}

}  // namespace quadraft::node
