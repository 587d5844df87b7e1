// Authorizes requests at a witness. A witness keeps no accounts, so it asks the leader what the
// user may do.
//
//   const Status allowed = co_await witness.Judge(request, auth::kSee);
//
// A positive answer is cached for kKnownFor, so that a witness can be monitored while there is
// briefly no leader. A witness has no data, so it only asks for the rights to see, to operate and
// to administer.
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
  // The timeouts for asking the leader when logins are required, and when they are not.
  static constexpr Duration kTimeout = seconds(2), kOpenTimeout = milliseconds(200);

  // Every node has this object, because any node may have to answer as the leader.
  WitnessLogins(Env& env, Shard& system, Access& access, Logins& logins, RpcEndpoint& rpc,
                TaskScope& tasks);

  // Returns Unauthenticated or PermissionDenied if the leader says so, and Unavailable if the
  // leader cannot be asked. If the witness has not heard that logins are required and cannot ask a
  // leader, it acts as if they were not.
  Task<Status> Judge(const http::Request& request, auth::Right needed);
  // Returns true if Judge has just allowed the request for a user who may not read every graph.
  bool HidesGraphsFrom(const http::Request& request, auth::Right needed) const;
  // Returns true if logins were required when Judge last heard from a leader.
  bool required() const { return required_; }

 private:
  struct Allowed {
    MonotonicTime until;
    bool hides_graphs = false;
  };

  Task<StatusOr<std::string>> Answer(std::string question);

  Env& env_;
  Shard& system_;
  Access& access_;
  Logins& logins_;
  TaskScope& tasks_;
  LeaderCalls calls_;
  // Whether logins are required, according to the last answer of a leader.
  bool required_ = false;
  // The digests of the requests that the leader allowed.
  std::map<std::string, Allowed> known_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_WITNESS_LOGINS_H_
