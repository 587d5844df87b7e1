// What a node is started with (node.h).
#ifndef QUADRAFT_NODE_NODE_OPTIONS_H_
#define QUADRAFT_NODE_NODE_OPTIONS_H_

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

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
#include "node/query/remote.h"
#include "node/shard/scrub.h"
#include "node/shard/sessions.h"
#include "node/shard/storage.h"
#include "node/txn/shard_leader.h"

namespace quadraft::alerts {
struct Config;
}  // namespace quadraft::alerts

namespace quadraft::node {

struct NodeOptions {
  NodeId id;
  uint32_t shards =
      0;  // Of the dataset; 0: as the data says. Without data a founder has one, and a node that joins asks.
  std::vector<NodeId>
      voters;  // Who founds the cluster. None: this node waits until a leader adds it (node/cluster/members.h).
  bool witness =
      false;  // It keeps the log and no state, for good (core/replica/witness_state.h). With an empty folder.
  std::vector<NodeId> others;  // All other nodes that may belong to it one day.
  bool union_default_graph =
      false;  // Queries without a dataset of their own see the merge of all graphs.
  bool union_in_updates = false;  // As RuntimeSettings has it.
  std::string http_address;       // "127.0.0.1:8001"; "tls://..." for https.
  std::string
      peer_address;  // Where the other nodes reach this one: the configuration says it to all. Empty: flags do.
  Duration query_timeout = seconds(60);
  Duration update_timeout = seconds(10);  // And a second for each megabyte of its request.
  Duration stop_delay{0};                 // As RuntimeSettings has it.
  Duration slow_query = seconds(1);       // The same.
  Duration leader_timeout = seconds(10);  // An update looks for a leader no longer.
  size_t query_memory_bytes_max = size_t{1}
                                  << 30;  // Of one query or update, for intermediate results,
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
  bool auth_required = false;  // As RuntimeSettings has it.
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
  std::function<std::map<std::string, int64_t>()>
      certificate_ends;  // For /metrics: "clients" and when it ends, since 1970. Null: there are none.
  // Called once when the node cannot go on (disk, log or state failed): the process must end, and may be started again.
  absl::AnyInvocable<void(Status)> on_fatal;
};

// Returns the settings that the node has until its settings file or the cluster changes them.
RuntimeSettings InitialSettings(const NodeOptions& options);

// Returns the settings that decide on answers and alerts, and so must be equal on all members.
// Limits that follow from a machine's memory and disk may differ.
SettingsComparison::Values SharedSettings(const RuntimeSettings& settings,
                                          const NodeOptions& options);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_NODE_OPTIONS_H_
