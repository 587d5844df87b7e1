// Serves /roles, which shows the rights of each role and limits the resources that its users'
// queries may take on a node (core/auth/limits.h).
//
// - GET /roles lists the roles.
// - PUT /roles/reader {"queries": 4, "seconds": 30} sets limits. Those that it does not name stay
//   as they are, and 0 lifts a limit.
// - DELETE /roles/reader lifts all limits of the role.
#ifndef QUADRAFT_NODE_AUTH_ROLE_LIMITS_H_
#define QUADRAFT_NODE_AUTH_ROLE_LIMITS_H_

#include <string_view>

#include "core/auth/limits.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "core/txn/records.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// Returns the limits of a role. There are none if nothing is set or the record cannot be decoded.
auth::Limits LimitsIn(const txn::RecordTable& records, std::string_view role);

class RoleLimits {
 public:
  // The timeout of one change.
  static constexpr Duration kTimeout = seconds(10);

  // `system` is the shard that keeps the limits.
  RoleLimits(Env& env, Shard& system, ClusterMetadata& records)
      : env_(env), system_(system), records_(records) {}

  Task<StatusOr<http::Response>> Answer(http::Request request);

 private:
  Env& env_;
  Shard& system_;
  ClusterMetadata& records_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ROLE_LIMITS_H_
