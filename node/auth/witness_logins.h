// Logins at a witness, which keeps no accounts: it asks the node that leads what somebody may do there.
//
//   const Status allowed = co_await witness.Judge(request, auth::kSee, deadline);
//
// What was allowed is known for kKnownFor, so that a witness can be watched while there is no leader for a moment. A witness has no data, so
// only the rights to see, to operate and to administer are asked for.
#ifndef QUADRAFT_NODE_AUTH_WITNESS_LOGINS_H_
#define QUADRAFT_NODE_AUTH_WITNESS_LOGINS_H_

#include <map>
#include <string>
#include <string_view>

#include "core/auth/roles.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"
#include "node/auth/logins.h"
#include "node/base/rpc.h"
#include "node/shard/leader_call.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class WitnessLogins {
 public:
  static constexpr Duration kKnownFor = seconds(60);
  static constexpr size_t kKnownMax = 1000;
  static constexpr Duration kPatience = seconds(2),
                            kOpenPatience = milliseconds(200);  // With and without logins.

  // On every node: those that lead answer.
  WitnessLogins(Env& env, Shard& system, Access& access, Logins& logins, RpcEndpoint& rpc,
                TaskScope& tasks);

  // Unauthenticated, PermissionDenied: as the leader says. Unavailable: it cannot be asked.
  // Where it has not heard that logins are asked for, and nobody can be asked, everything goes on as without them.
  Task<Status> Judge(const http::Request& request, auth::Right needed);

 private:
  Task<StatusOr<std::string>> Answer(std::string question);

  Env& env_;
  Shard& system_;
  Access& access_;
  Logins& logins_;
  TaskScope& tasks_;
  LeaderCalls calls_;
  bool required_ = false;  // As a leader said last.
  std::map<std::string, MonotonicTime>
      known_;  // Digests of questions that were answered with yes, and until when that counts.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_WITNESS_LOGINS_H_
