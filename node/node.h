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
#include "node/base/machine_stats.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/base/traces.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/same_members.h"
#include "node/cluster/upgrade.h"
#include "node/http/audit_trail.h"
#include "node/http/console.h"
#include "node/query/queries.h"
#include "node/query/remote.h"
#include "node/shard/disk_space.h"
#include "node/shard/scrub.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "node/txn/cross_shard_snapshots.h"
#include "node/txn/oracle.h"
#include "node/txn/transactions.h"
#include "node/update/cross_shard_update.h"
#include "node/update/mutations.h"

namespace quadraft::alerts {
struct Config;
}  // namespace quadraft::alerts

namespace quadraft::node {

struct NodeOptions {
  NodeId id;
  uint32_t shards = 0;           // Of the dataset; 0: as the data says. Without data a founder has one, and a node that joins asks.
  std::vector<NodeId> voters;    // Who founds the cluster. None: this node waits until a leader adds it (node/cluster/members.h).
  bool witness = false;          // It keeps the log and no state, for good (core/replica/witness_state.h). With an empty folder.
  std::vector<NodeId> others;    // All other nodes that may belong to it one day.
  bool union_default_graph = false;  // Queries without a dataset of their own see the merge of all graphs.
  bool union_in_updates = false;     // As Rules has it.
  std::string http_address;      // "127.0.0.1:8001"; "tls://..." for https.
  std::string peer_address;      // Where the other nodes reach this one: the configuration says it to all. Empty: flags do.
  Duration query_timeout = seconds(60);
  Duration update_timeout = seconds(10);  // And a second for each megabyte of its request.
  Duration stop_delay{0};  // As Rules has it.
  Duration slow_query = seconds(1);  // The same.
  Duration leader_timeout = seconds(10);  // An update looks for a leader no longer.
  size_t query_memory_bytes_max = size_t{1} << 30;    // Of one query or update, for intermediate results,
  size_t queries_memory_bytes_max = size_t{4} << 30;  // and of all.
  // On disk, for what that does not hold: of one query, and of all. Zero: none.
  uint64_t query_spill_bytes_max = uint64_t{4} << 30;
  uint64_t spill_bytes_max = uint64_t{16} << 30;
  replica::Options replica;
  store::WriteAheadLog::Options log;
  store::KvOptions kv;
  store::GraphState::Options state;
  http::ServerOptions http = {.body_advice = "; `quadraft load` sends files of any size, in parts"};
  SessionOptions sessions;
  TransactionOptions transactions;
  RemoteOptions remote;
  ScrubOptions scrub;
  bool auth_required = false;  // As Rules has it.
  LoginOptions logins;
  AuditTrailOptions audit;
  // Whose pages may read answers in a browser: "*", or origins ("https://host"), comma-separated; empty: none.
  std::string cors_origins;
  std::span<const ConsoleFile> console;  // Empty: it has none.
  // The formats that it writes until `quadraft upgrade finalize` says that no older program comes back (upgrade.h).
  uint32_t formats_before_upgrade = replica::kWireVersion;
  // Every setting's value and where it comes from, for /settings; and how they are read anew, which answers what has changed. Null: they are not.
  SettingsInForce settings;
  std::function<StatusOr<std::string>()> reload;
  // For /metrics; null: nothing is said of them. Called on the loop, for each answer and each sample.
  std::function<MachineStats()> machine;
  // Keeps samples of /metrics for /metrics/history (metrics_history.h). Not in the simulator unless a test wants it: its timer would
  // change every run.
  bool remembers_metrics = false;
  // Rules over those samples, and who is told (node/alerts). Null: this node evaluates none.
  std::shared_ptr<const alerts::Config> alerts;
  TraceOptions traces;
  std::string cluster_name = "quadraft";    // Alerts and traces say it.
  std::function<std::string()> recent_log;  // For /log. Null: no lines are kept.
  // How much memory the process takes now. Null: nobody knows.
  std::function<uint64_t()> process_memory_bytes;
  std::function<std::map<std::string, int64_t>()> certificate_ends;  // For /metrics: "clients" and when it ends, since 1970. Null: there are none.
  // Called once when the node cannot go on (disk, log or state failed): the process must end, and may be started again.
  absl::AnyInvocable<void(Status)> on_fatal;
};

// Of the first shard, which is the only one in most clusters. The members of the cluster are those of this group.
inline constexpr GroupId kDataGroup = meta::MetaData::kFirstGroup;

class Node {
 public:
  Node(Env& env, NodeOptions options);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  ~Node();

  // Recovers from the disk and begins to serve. Errors say which file, why, and what to do.
  // A node that joins with an empty folder and without a number of shards only listens at first (joining.h). It opens its storage once a
  // cluster has added it, and reports errors of that to on_fatal.
  Status Start();

  // Before it ends on purpose: hands leadership over, takes no new connections, finishes what is under way for clients and for other
  // nodes, and calls `done`, soon after `grace` at the latest. Once, after Start.
  void Drain(Duration grace, absl::AnyInvocable<void()> done);

  // New rules for requests that begin from now on, with the settings that they were made of. InvalidArgument: nothing has changed.
  Status Follow(RuntimeSettings rules, SettingsInForce settings);
  void FollowAlerts(std::shared_ptr<const alerts::Config> config);  // Of a node that was started with alerts.
  const RuntimeSettings& own_rules() const { return rules_->own(); }

  // "host:port" as bound. After Start.
  std::string http_address() const { return http_->address(); }

  // For the simulator's checkers and for tests, once started() is true.
  const replica::ReplicaHost& replicas() const { return *replicas_; }
  replica::ReplicaHost& replicas() { return *replicas_; }
  store::GraphState& state() { return shards_->first().state(); }
  Shards& shards() { return *shards_; }
  const Transactions* transactions() const { return transactions_.get(); }  // Null with one shard.
  const SameMembers& same_members() const { return *same_members_; }  // With several shards only.
  bool started() const { return http_ != nullptr && routes_ != nullptr; }
  const class SettingsComparison& settings() const { return *settings_; }

 private:
  friend class Routes;
  friend class ClusterView;
  friend class Monitoring;

  Status StartMember();
  Status AwaitCluster();
  Task<void> Join();
  Status Listen();
  void ConnectPeers(raft::NodeSet peers);
  Status OpenReplicas();
  Status StartParts();
  void OpenSpillSpace();
  Status OpenStorage();
  RuntimeSettings FirstRules() const;
  void MakeShards();
  Status MakeAccounts();
  void ShareSettings();
  void FollowFormats();
  // Writes the map of the shards into the log, once, and looks whether the others have the same.
  Task<void> AgreeOnShards();
  // Lets somebody make the first admin, for as long as there is none.
  Task<void> AwaitFirstAdmin();
  void Fatal(const Status& status);
  Task<void> Leave(Duration grace, absl::AnyInvocable<void()> done);

  Env& env_;
  NodeOptions options_;
  bool failed_ = false;
  bool leaving_ = false;  // Clients are told to make their next connection elsewhere.
  WallTime started_at_;
  Metrics metrics_;
  // In the order of dependence; tasks_ last, so that waiting flows go first.
  std::shared_ptr<trace::Tracer> tracer_;  // Null: nothing is traced.
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<replica::ReplicaHost> replicas_;
  std::unique_ptr<RpcEndpoint> rpc_;
  std::unique_ptr<class Joining> joining_;  // Null unless the node had to wait for a cluster.
  std::optional<std::pair<RuntimeSettings, SettingsInForce>> reloaded_;  // What a reload brought while it waited.
  std::unique_ptr<class ShardAgreement> shard_agreement_;
  std::unique_ptr<class SettingsComparison> settings_;
  std::unique_ptr<DiskGuard> disk_guard_;
  std::unique_ptr<LiveSettings> rules_;
  std::unique_ptr<Access> access_;
  std::unique_ptr<Logins> logins_;
  std::unique_ptr<Remote> remote_;
  std::shared_ptr<sparql::MemoryPool> query_memory_;
  std::shared_ptr<sparql::SpillSpace> spill_;
  QueryResources resources_;
  std::unique_ptr<Shards> shards_;
  // Only in a cluster with several shards.
  std::unique_ptr<Oracle> oracle_;
  std::unique_ptr<Transactions> transactions_;
  std::unique_ptr<CrossShardSnapshots> moments_;
  std::unique_ptr<WideUpdates> wide_updates_;
  std::unique_ptr<SameMembers> same_members_;
  std::unique_ptr<ClusterMetadata> records_;
  std::unique_ptr<RequestSigner> signer_;
  std::unique_ptr<AccountRecords> account_records_;
  std::unique_ptr<OneTimeCodes> codes_;
  std::unique_ptr<class RoleLimits> roles_;
  std::unique_ptr<class BrowserLogin> browser_login_;
  std::unique_ptr<Accounts> accounts_;
  std::unique_ptr<AuditTrail> audit_;  // Null: there is none.
  std::unique_ptr<Upgrade> upgrade_;
  std::unique_ptr<Draining> draining_;
  std::unique_ptr<Backups> backups_;
  std::unique_ptr<Scrub> scrub_;
  std::unique_ptr<Queries> queries_;
  std::unique_ptr<Mutations> mutations_;
  std::unique_ptr<class Members> members_;
  std::unique_ptr<class ClusterView> cluster_view_;
  std::unique_ptr<class Monitoring> monitoring_;
  std::unique_ptr<class Routes> routes_;
  std::unique_ptr<http::HttpServer> http_;
  TaskScope tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_NODE_H_
