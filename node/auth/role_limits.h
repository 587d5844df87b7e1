// /roles: what each role gives, and what the queries of those who have it may take of a node (core/auth/limits.h).
//
//   GET /roles
//   PUT /roles/reader {"queries": 4, "seconds": 30}     limits that are not named stay as they are; 0 lifts one
//   DELETE /roles/reader                                lifts all of them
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

// What is set for a role; none where nothing is, or nothing that can be read.
auth::Limits LimitsIn(const txn::RecordTable& records, std::string_view role);

class RoleLimits {
 public:
  static constexpr Duration kTimeout = seconds(10);  // Of one change.

  // `system`: the shard that keeps them.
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
