// The options that a node is started with (node.h).
#ifndef QUADRAFT_NODE_NODE_OPTIONS_H_
#define QUADRAFT_NODE_NODE_OPTIONS_H_

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/env/helper_threads.h"
#include "core/replica/codec.h"
#include "core/replica/replica_host.h"
#include "core/settings/setting.h"
#include "net/http/server.h"
#include "node/auth/logins.h"
#include "node/base/machine_stats.h"
#include "node/base/traces.h"
#include "node/cluster/runtime_settings.h"
#include "node/cluster/settings_comparison.h"
#include "node/http/audit_trail.h"
#include "node/http/console.h"
#include "node/placement/controller.h"
#include "node/query/remote.h"
#include "node/shard/scrub.h"
#include "node/shard/sessions.h"
#include "node/shard/storage.h"
#include "node/shard/storage_conversion.h"
#include "node/txn/shard_leader.h"
#include "node/update/batch_options.h"

namespace quadraft::alerts {
struct Config;
}  // namespace quadraft::alerts

namespace quadraft::node {

struct NodeOptions {
  NodeId id;
  // The number of shards of the dataset. Zero takes it from the node's data. Without data, a
  // founder then has one shard, and a node that joins asks the cluster.
  uint32_t shards = 0;
  // The nodes that found the cluster. If this is empty, the node waits until a leader adds it
  // (node/cluster/members.h).
  std::vector<NodeId> voters;
  // A witness keeps the log and no state (core/replica/witness_state.h). This is chosen once and
  // for good, when the folder is empty.
  bool witness = false;
  // All other nodes that may belong to the cluster one day.
  std::vector<NodeId> others;
  // If this is true, queries without a dataset of their own see the merge of all graphs.
  bool union_default_graph = false;
  // See RuntimeSettings.
  bool union_in_updates = false;
  // An address like "127.0.0.1:8001", or "tls://..." for HTTPS.
  std::string http_address;
  // The address at which other nodes reach this one, which the Raft configuration announces to all.
  // If it is empty, they take it from their flags.
  std::string peer_address;
  Duration query_timeout = seconds(60);
  // An update gets this long, plus one second for each megabyte of its request.
  Duration update_timeout = seconds(10);
  // See RuntimeSettings.
  Duration stop_delay{0};
  // See RuntimeSettings.
  Duration slow_query = seconds(1);
  // How long an update looks for a leader.
  Duration leader_timeout = seconds(10);
  // The most memory that one query or update may use for intermediate results.
  size_t query_memory_bytes_max = size_t{1} << 30;
  // The most memory that all of them together may use for intermediate results.
  size_t queries_memory_bytes_max = size_t{4} << 30;
  // The most disk space that one query, and all queries together, may use for what does not fit in
  // that memory. Zero disables spilling.
  uint64_t query_spill_bytes_max = uint64_t{4} << 30;
  uint64_t spill_bytes_max = uint64_t{16} << 30;
  // These threads share the work of large queries. If this is null, each query uses one thread.
  std::shared_ptr<HelperThreads> query_helpers;
  // If this is true, half of all queries and updates take the engine's fast paths even for a few
  // rows (sparql::FastPaths::eager). The simulator sets it, because its datasets are small.
  bool eager_fast_paths = false;
  // Tests of remote shards turn this off, because their clusters have a node with all shards.
  bool relays_queries = true;
  replica::Options replica;
  store::WriteAheadLog::Options log;
  store::KvOptions kv;
  store::GraphState::Options state;
  http::ServerOptions http = {.body_advice = "; `quadraft load` sends files of any size, in parts"};
  SessionOptions sessions;
  TransactionOptions transactions;
  PlacementOptions placement;
  RemoteOptions remote;
  ScrubOptions scrub;
  // See RuntimeSettings.
  bool auth_required = false;
  LoginOptions logins;
  AuditTrailOptions audit;
  // The origins whose pages may read responses in a browser: "*", a comma-separated list like
  // "https://host", or empty for none.
  std::string cors_origins;
  // The files of the console, or empty if the node has none.
  std::span<const ConsoleFile> console;
  // The formats that the node writes until `quadraft upgrade finalize` rules out a return to an
  // older program (node/cluster/upgrade.h).
  uint32_t formats_before_upgrade = replica::kWireVersion;
  // How a store of an older program is converted once that has happened.
  ConversionOptions conversion;
  // `settings` has every setting's value and origin, for /settings. `reload` reads them again and
  // reports what has changed. It is null if they cannot be reloaded.
  SettingsInForce settings;
  std::function<StatusOr<std::string>()> reload;
  // Reads the machine's figures for /metrics, which omits them if this is null. It is called on the
  // event loop for each response and each sample.
  std::function<MachineStats()> machine;
  // Whether to keep samples of /metrics (node/base/metrics_history.h), and the events and the usage
  // of node/operations. In the simulator this is off unless a test needs it, because its timers
  // would change every run.
  bool remembers_metrics = false;
  // The alerting rules over those samples, and their receivers (node/alerts). If this is null, the
  // node evaluates no rules.
  std::shared_ptr<const alerts::Config> alerts;
  TraceOptions traces;
  // The cluster's name in alerts and traces.
  std::string cluster_name = "quadraft";
  // Returns the last lines of the log for /log. It is null if no lines are kept.
  std::function<std::string()> recent_log;
  // Returns how much memory the process uses now. It is null if that is unknown.
  std::function<uint64_t()> process_memory_bytes;
  // Returns when each certificate, such as "clients", expires, in seconds since 1970, for /metrics.
  // It is null if there are no certificates.
  std::function<std::map<std::string, int64_t>()> certificate_ends;
  // Is called once when the node cannot go on because its disk, log or state has failed. The
  // process must then end, and may be started again.
  absl::AnyInvocable<void(Status)> on_fatal;
  // Whether messages go round a broken link (node/base/detours.h). Without that the node behaves as
  // an older program does, which is what tests use this for.
  bool detours = true;
  // The master keys of encryption at rest (node/keys/sealed_env.h). If this is null, the node
  // refuses an encrypted folder.
  std::shared_ptr<const struct MasterKeys> master_keys;
  // See RuntimeSettings.
  bool batch_updates = true;
  BatchOptions batches;
  // Features beyond those of the product (node/feature/feature.h). They must outlive the node.
  std::vector<const struct Feature*> further_features;
};

// Returns the settings that the node has until its settings file or the cluster changes them.
RuntimeSettings InitialSettings(const NodeOptions& options);

// Returns the settings that decide on answers and alerts, and so must be equal on all members.
// Limits that follow from a machine's memory and disk may differ.
SettingsComparison::Values SharedSettings(const RuntimeSettings& settings,
                                          const NodeOptions& options);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_NODE_OPTIONS_H_
