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

#include "core/audit/record.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/compliance.pb.h"
#include "node/audit/audit_log.h"
#include "node/auth/access.h"
#include "node/auth/account_records.h"
#include "node/auth/request_signer.h"
#include "node/base/rpc.h"

namespace quadraft::node {

struct ComplianceContext {
  Env& env;
  NodeId self;
  TaskScope& tasks;
  RpcEndpoint& rpc;
  Shard& system;
  AccountRecords& accounts;
  Access& access;
  RequestSigner& signer;
  // Returns the members of the cluster as this node knows them.
  std::function<std::vector<NodeId>()> members;
  // The value of the setting `audit`: "off", "changes" or "all".
  std::string_view audit_mode;
  // This is null if the node keeps no audit log.
  AuditLog* audit = nullptr;
  // These two are the methods of AuditTrail, and are null without an audit log.
  std::function<std::vector<audit::Record>()> under_way;
  std::function<void()> follow_rights;
  // As in NodeOptions. It may be null.
  std::function<std::map<std::string, int64_t>()> certificate_ends;
  // The number of requests that were answered with 403.
  std::shared_ptr<const uint64_t> denials;

  MonotonicTime Now() const { return env.clock().Now(); }
  const txn::RecordTable& records() const { return system.state().records(); }

  Task<StatusOr<std::string>> Call(NodeId to, proto::ComplianceCall call, Duration timeout) const {
    auto start = [&](auto done) {
      rpc.Call(to, RpcMethod::kCompliance, call.SerializeAsString(), timeout, std::move(done));
    };
    co_return co_await Callback<StatusOr<std::string>>(std::move(start));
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
