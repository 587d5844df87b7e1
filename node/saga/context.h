// The parts of a node that sagas and triggers use, and what their classes share.
#ifndef QUADRAFT_NODE_SAGA_CONTEXT_H_
#define QUADRAFT_NODE_SAGA_CONTEXT_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>

#include "core/auth/principal.h"
#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "sparql/federation/remote_logins.h"

namespace quadraft::node {
class Access;
class AuditLog;
class Changes;
class ClusterMetadata;
class LiveSettings;
class Mutations;
class Shards;
}  // namespace quadraft::node

namespace quadraft::node::saga {

// How long a read, or a commit without a step's update, may take.
inline constexpr Duration kRequestTimeout = seconds(10);
inline constexpr Duration kBackoffMin = milliseconds(100);
inline constexpr Duration kBackoffMax = seconds(60);

// The pointer is null if no login was required.
using User = std::shared_ptr<const auth::Principal>;

struct Context {
  Env& env;
  NodeId self;
  TaskScope& tasks;
  Shards& shards;
  Changes& changes;
  Mutations& mutations;
  ClusterMetadata& metadata;
  LiveSettings& settings;
  Access& access;
  sparql::RemoteLogins logins;
  // This is null if the node keeps no audit log.
  AuditLog* audit = nullptr;
  // Makes the node ask its services again which versions they hold.
  std::function<void()> holds_changed;

  MonotonicTime Now() const { return env.clock().Now(); }
  WallTime WallNow() const { return env.clock().WallNow(); }
  MonotonicTime Deadline() const { return Now() + kRequestTimeout; }
};

// Returns the pause after the given number of failures in a row, which doubles up to `most`.
inline Duration Backoff(uint32_t failures, Duration most = kBackoffMax) {
  return std::min(most, kBackoffMin * (int64_t{1} << (std::clamp(failures, 1u, 20u) - 1)));
}

inline WallTime Later(WallTime time, Duration by) { return {time.unix_us + by / microseconds(1)}; }
inline Duration Between(WallTime from, WallTime to) {
  return microseconds(to.unix_us - from.unix_us);
}

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_CONTEXT_H_
