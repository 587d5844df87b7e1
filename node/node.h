// One QuadRaft node: wires log, LevelDB, state, Raft, queries, updates and HTTP on one Env. The same class runs in
// production (tools/quadraft start) and in the simulator.
//
//   node::Node node(env, {.id = NodeId{1}, .voters = {NodeId{1}, NodeId{2}, NodeId{3}}, .http_address = "127.0.0.1:8001"});
//   QR_RETURN_IF_ERROR(node.Start());
//
// Loop only. Destroying a node drops what is under way (clients see broken connections) and leaves on disk what was synced:
// the same as a crash. Before it is destroyed in production the loop must have ended and its workers have been joined.
#ifndef QUADRAFT_NODE_NODE_H_
#define QUADRAFT_NODE_NODE_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/codec.h"
#include "core/replica/replica_host.h"
#include "core/settings/setting.h"
#include "net/http/server.h"
#include "node/auth/accounts.h"
#include "node/auth/logins.h"
#include "node/auth/request_signer.h"
#include "node/backup/backups.h"
#include "node/base/lifecycle.h"
#include "node/base/machine_stats.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/base/service_set.h"
#include "node/base/traces.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/same_members.h"
#include "node/cluster/upgrade.h"
#include "node/http/audit_trail.h"
#include "node/http/console.h"
#include "node/node_options.h"
#include "node/query/queries.h"
#include "node/query/remote.h"
#include "node/shard/disk_space.h"
#include "node/shard/scrub.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "node/txn/oracle.h"
#include "node/txn/read_snapshots.h"
#include "node/txn/transactions.h"
#include "node/update/mutations.h"
#include "third_party/released/names.h"

namespace quadraft::node {

class Node {
 public:
  Node(Env& env, NodeOptions options);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  ~Node();

  // Recovers from the disk and begins to serve. Errors say which file, why, and what to do.
  // A node that joins with an empty folder and without a number of shards only listens at first (joining.h). It opens its storage once a
  // cluster has added it, and reports errors of that to on_fatal.
  // A node that converts its store only listens at first, too (storage_conversion.h).
  Status Start();

  // Before it ends on purpose: hands leadership over, takes no new connections, finishes what is under way for clients and for other
  // nodes, and calls `done`, soon after `grace` at the latest. Once, after Start.
  void Drain(Duration grace, absl::AnyInvocable<void()> done);

  // New rules for requests that begin from now on, with the settings that they were made of. InvalidArgument: nothing has changed.
  Status Follow(RuntimeSettings rules, SettingsInForce settings);
  void FollowAlerts(std::shared_ptr<const alerts::Config> config);  // Of a node that was started with alerts.
  const RuntimeSettings& own_rules() const { return live_settings_->own(); }

  // "host:port" as bound. After Start.
  std::string http_address() const { return http_->address(); }

  // Returns what /readyz answers now.
  http::Response ReadyResponse();

  // For the simulator's checkers and for tests, once started() is true.
  const replica::ReplicaHost& replicas() const { return *replicas_; }
  replica::ReplicaHost& replicas() { return *replicas_; }
  store::GraphState& state() { return shards_->system().state(); }
  Shards& shards() { return *shards_; }
  const Transactions* transactions() const { return shards_->stamped() ? transactions_.get() : nullptr; }  // Null with one shard.
  PlacementController& placement() { return *placement_; }
  const SameMembers& same_members() const { return *same_members_; }  // With several shards only.
  bool started() const { return started_; }
  // This is true while the node waits for the provider of its master key, and has no storage yet.
  bool awaits_key() const { return awaits_key_; }
  class SealedEnv* sealed_env() { return sealed_env_.get(); }  // Null without a master key.
  bool converts() const { return conversion_ != nullptr && conversion_->running(); }
  Storage& storage() { return *storage_; }
  const QueryResources& resources() const { return resources_; }
  class LeaderJobs& jobs() { return *jobs_; }
  ServiceSet& services() { return services_; }
  class Changes& changes() { return *changes_; }
  const class SettingsComparison& settings() const { return *comparison_; }

 private:
  Status StartSealed();
  Task<void> Unlock(std::shared_ptr<std::optional<Status>> result);
  Status StartUnlocked();
  Status StartMember();
  Status AwaitCluster();
  Task<void> Join();
  Status StartConversion();
  Task<void> Convert();
  void FinishLateStart(const Status& started);
  Status WithRepairAdvice(const Status& started) const;
  Status Listen();
  void ConnectPeers(raft::NodeSet peers);
  Status OpenReplicas();
  Status StartParts();
  Status MakeResources();
  Status MakeClusterParts();
  void MakeServices();
  void StartBackgroundWork();
  void OpenSpillSpace();
  Status OpenStorage();
  void MakeShards();
  void MakeTransactions();
  Status MakePlacement();
  void FollowDirectory();
  void ConfigureStates();
  Status MakeAccounts();
  void ShareSettings();
  void FollowFormats();
  void MakeWatchers();
  void LendFront();
  void MakeRoutes();
  void AddDataHandlers();
  void AddOperatorHandlers();
  void MakeChanges();
  void InstallFeatures();
  std::optional<Timestamp> HeldFrom();
  Task<StatusOr<bool>> BeforeErasure(ErasureRequest request);
  Task<void> AgreeOnShards();
  void Fatal(const Status& status);
  std::unique_ptr<class DetourEnv> MakeDetourEnv(Env& env, const NodeOptions& options);

  // This is null if the node has no master key. Otherwise every other part uses its disk.
  const std::shared_ptr<class SealedEnv> sealed_env_;
  // This is null if the node takes no detours. Otherwise `env_` refers to it.
  const std::unique_ptr<class DetourEnv> detour_env_;
  Env& env_;
  NodeOptions options_;
  bool started_ = false;
  bool joins_elastic_ = false;  // The cluster that has added this node says so.
  bool joins_dense_ = false;    // It also says whether the store may be dense.
  bool listens_ = false;
  bool awaits_key_ = false;
  Lifecycle lifecycle_;
  Metrics metrics_;
  // In the order of dependence; tasks_ last, so that waiting flows go first.
  std::shared_ptr<trace::Tracer> tracer_;  // Null: nothing is traced.
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<StorageConversion> conversion_;
  std::unique_ptr<replica::ReplicaHost> replicas_;
  std::unique_ptr<RpcEndpoint> rpc_;
  std::unique_ptr<class Joining> joining_;  // Null unless the node had to wait for a cluster.
  std::optional<std::pair<RuntimeSettings, SettingsInForce>> reloaded_;  // What a reload brought while it waited.
  std::unique_ptr<class ShardAgreement> shard_agreement_;
  std::unique_ptr<class SettingsComparison> comparison_;
  std::unique_ptr<DiskGuard> disk_guard_;
  std::unique_ptr<LiveSettings> live_settings_;
  std::unique_ptr<Access> access_;
  std::unique_ptr<Logins> logins_;
  std::unique_ptr<Remote> remote_;
  std::shared_ptr<sparql::MemoryPool> query_memory_;
  std::shared_ptr<sparql::SpillSpace> spill_;
  QueryResources resources_;
  std::unique_ptr<Shards> shards_;
  // These four are idle in a classic cluster with one shard.
  std::unique_ptr<Oracle> oracle_;
  std::unique_ptr<Transactions> transactions_;
  std::unique_ptr<RemoteShards> remote_shards_;
  std::unique_ptr<CrossShardSnapshots> cross_shard_snapshots_;
  std::unique_ptr<SameMembers> same_members_;  // Only in a classic cluster with several shards.
  std::unique_ptr<class LocalReplicas> local_replicas_;
  std::unique_ptr<ReadSnapshots> snapshots_;
  std::unique_ptr<ClusterMetadata> metadata_;
  std::unique_ptr<RequestSigner> signer_;
  std::unique_ptr<AccountRecords> account_records_;
  std::unique_ptr<OneTimeCodes> codes_;
  std::unique_ptr<class RoleLimits> roles_;
  std::unique_ptr<class BrowserLogin> browser_login_;
  std::unique_ptr<Accounts> accounts_;
  std::unique_ptr<AuditTrail> audit_;  // Null: there is none.
  std::unique_ptr<MemberLayouts> layouts_;
  std::unique_ptr<Upgrade> upgrade_;
  std::unique_ptr<Draining> draining_;
  std::unique_ptr<PlacementController> placement_;
  std::unique_ptr<class VersionHolds> holds_;
  std::unique_ptr<class RangeService> ranges_;
  std::unique_ptr<class Changes> changes_;
  std::unique_ptr<Backups> backups_;
  std::unique_ptr<Scrub> scrub_;
  std::unique_ptr<class Compaction> compaction_;
  std::unique_ptr<Queries> queries_;
  std::unique_ptr<Mutations> mutations_;
  std::unique_ptr<class Members> members_;
  std::unique_ptr<class ClusterView> cluster_view_;
  std::unique_ptr<class Monitoring> monitoring_;
  std::unique_ptr<class WitnessLogins> witness_logins_;
  std::unique_ptr<class Authorizer> authorizer_;
  std::unique_ptr<class StoredPrefixes> prefixes_;
  std::unique_ptr<struct FeatureContext> context_;
  ServiceSet services_;
  class LeaderJobs* jobs_ = nullptr;
  std::unique_ptr<class Routes> routes_;
  std::unique_ptr<http::HttpServer> http_;
  std::unique_ptr<class ClusterIdentity> identity_;
  std::unique_ptr<class Newcomers> newcomers_;
  TaskScope tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_NODE_H_
