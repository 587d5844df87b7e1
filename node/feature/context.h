// The kernel of a node as its features see it. The node has one context, which outlives all
// features, so they keep a reference. `tasks` is destroyed before them.
//
//   void InstallLedgers(const FeatureContext& context) { context.services.Add<Ledgers>(context); }
//
// Use it on the event loop only.
#ifndef QUADRAFT_NODE_FEATURE_CONTEXT_H_
#define QUADRAFT_NODE_FEATURE_CONTEXT_H_

#include <functional>
#include <string_view>

#include "core/audit/record.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/base/service_set.h"
#include "sparql/federation/remote_logins.h"

namespace quadraft::replica {
class ReplicaHost;
}  // namespace quadraft::replica

namespace quadraft::node {

class Access;
class AuditLog;
class Changes;
class ClusterMetadata;
class Compaction;
class Draining;
class LeaderJobs;
class LiveSettings;
class Mutations;
class Queries;
struct QueryResources;
class ReadSnapshots;
class RpcEndpoint;
class Shard;
class Shards;
class Storage;
class VersionHolds;

// This bounds one wait for a timestamp, for fresh records or for a small commit. It leaves time for
// several elections.
inline constexpr Duration kFeatureStepTimeout = seconds(10);

struct FeatureContext {
  Env& env;
  NodeId self;
  TaskScope& tasks;
  // This also finds the parts of the kernel that few features need (Node::InstallFeatures).
  ServiceSet& services;
  LeaderJobs& jobs;
  RpcEndpoint& rpc;
  replica::ReplicaHost& replicas;
  Storage& storage;
  Shards& shards;
  Shard& system;
  ReadSnapshots& snapshots;
  Changes& changes;
  VersionHolds& holds;
  ClusterMetadata& metadata;
  LiveSettings& settings;
  Compaction& compaction;
  const Draining& draining;
  Access& access;
  Queries& queries;
  QueryResources& resources;
  Mutations& mutations;
  // The credentials with which the node calls other servers.
  const sparql::RemoteLogins& logins;
  // This is null if the node keeps no audit log.
  AuditLog* audit;
  // How long a client's request waits for a leader.
  Duration leader_timeout;
  // Makes the node ask its services again which versions they hold.
  std::function<void()> holds_changed;
  // Stops the node, which cannot go on.
  std::function<void(const Status&)> on_fatal;

  MonotonicTime Now() const { return env.clock().Now(); }
  WallTime WallNow() const { return env.clock().WallNow(); }
  MonotonicTime Deadline() const { return Now() + kFeatureStepTimeout; }
  MonotonicTime LeaderDeadline() const { return Now() + leader_timeout; }

  // Returns the cluster metadata as this node has applied it.
  const txn::RecordTable& records() const;

  // Waits until `records` has every change that was acknowledged before the call. Returns
  // Unavailable on a witness, and FailedPrecondition until the upgrade is finalized. `feature`
  // appears in that error, and must be a literal.
  Task<Status> Freshen(std::string_view feature) const { return Freshen(feature, Deadline()); }
  Task<Status> Freshen(std::string_view feature, MonotonicTime deadline) const;

  // Logs work that the node did without a client's request, if it keeps an audit log. It sets the
  // record's time and node, and `from` unless the caller has.
  void Audit(audit::Record record) const;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_CONTEXT_H_
