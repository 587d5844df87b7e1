// The parts of a node that this room uses. All of them outlive it.
#ifndef QUADRAFT_NODE_COMPLIANCE_CONTEXT_H_
#define QUADRAFT_NODE_COMPLIANCE_CONTEXT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/proto/compliance.pb.h"
#include "node/audit/audit_log.h"
#include "node/auth/access.h"
#include "node/auth/account_records.h"
#include "node/auth/request_signer.h"
#include "node/cluster/node_calls.h"
#include "node/feature/context.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// What the node's HTTP front knows, which this room may not include.
struct AuditedFront {
  // The value of the setting `audit`: "off", "changes" or "all".
  std::string_view audit_mode;
  // These two are the methods of AuditTrail, and are null without an audit log.
  std::function<std::vector<audit::Record>()> under_way;
  std::function<void()> follow_rights;
  // As in NodeOptions. It may be null.
  std::function<std::map<std::string, int64_t>()> certificate_ends;
  // The number of requests that were answered with 403.
  std::shared_ptr<const uint64_t> denials;
};

struct ComplianceContext : FeatureContext, AuditedFront {
  AccountRecords& accounts;
  RequestSigner& signer;

  // A removal holds before its departure record is applied, so the member counts until then.
  std::vector<NodeId> members() const {
    raft::NodeSet all;
    for (const auto& [index, one] : replicas.raft(kSystemGroup).configurations())
      all = index <= system.state().applied_index() ? one.Members() : Union(all, one.Members());
    return all.nodes();
  }
};

// Calls `visit` with the name and the text of the record of each user, group and token.
template <typename Visit>
void VisitAccounts(const txn::RecordTable& table, Visit visit) {
  const txn::RecordTable::Records& records = table.records();
  for (const std::string_view folder :
       {auth::kUserRecords, auth::kGroupRecords, auth::kTokenRecords}) {
    for (auto record = records.lower_bound(folder);
         record != records.end() && record->first.starts_with(folder); ++record)
      visit(record->first, record->second);
  }
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_CONTEXT_H_
