// The parts of the node that mergeable graphs use, and a few steps that all classes of this room
// share. Use all of this room on the event loop only.
#ifndef QUADRAFT_NODE_MERGE_CONTEXT_H_
#define QUADRAFT_NODE_MERGE_CONTEXT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/update/mergeable_graphs.h"
#include "sparql/federation/remote_logins.h"

namespace quadraft::node {
class AuditLog;
class Changes;
class ClusterMetadata;
class Mutations;
class Privacy;
class Shards;
class VersionHolds;
}  // namespace quadraft::node

namespace quadraft::node::merging {

using GraphPtr = MergeableGraphs::Ptr;
using GraphRecord = proto::MergeableGraphRecord;

// This bounds the wait for a timestamp, for fresh records and for a leader.
inline constexpr Duration kStepTimeout = seconds(10);

struct Context {
  Env& env;
  NodeId self;
  TaskScope& tasks;
  Shards& shards;
  Changes& changes;
  Mutations& mutations;
  ClusterMetadata& metadata;
  VersionHolds& holds;
  MergeableGraphs& graphs;
  Privacy& privacy;
  const sparql::RemoteLogins& logins;
  // This is null if the node keeps no audit log.
  AuditLog* audit = nullptr;

  MonotonicTime Deadline() const { return env.clock().Now() + kStepTimeout; }
  // Brings the records up to date. Returns Unavailable on a witness and during a restore, and
  // FailedPrecondition until the upgrade is finalized.
  Task<Status> Freshen() const;
  // The same, and then returns the graph or NotFound.
  Task<StatusOr<GraphPtr>> FindFresh(std::string iri) const;
  // Returns a number that is not zero, and that a copy of this node's folder would not draw.
  uint64_t DrawName() const;
};

// Returns an error with the HTTP status 409.
Status Conflict(std::string_view why);

// Runs `work` on a worker. It must own what it touches.
template <typename T>
Task<T> OnWorker(Env& env, std::function<T()> work) {
  const auto result = std::make_shared<std::optional<T>>();
  Closure run = [result, work = std::move(work)] { *result = work(); };
  co_await RunOffloaded(env.executor(), std::move(run));
  co_return std::move(**result);
}

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_CONTEXT_H_
