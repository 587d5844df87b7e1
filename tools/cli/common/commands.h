// The client commands of `quadraft`. Each takes its options, runs to its end on a world of its own, and returns the exit code:
// 0 done, 1 the cluster or the data said no (the reason is on stderr), 2 used wrongly or not readable.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_COMMON_COMMANDS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/alerts/standard_rules.h"
#include "tools/cli/common/inputs.h"

namespace CLI {
class App;
}

namespace quadraft::cli {

struct ClientCommon {
  std::string endpoint = "http://127.0.0.1:8001";
  uint64_t timeout_s = 60;
  std::string tls_ca;             // PEM file: whom to believe that they are the https endpoint; empty: the system's authorities.
  std::string tls_cert, tls_key;  // What to show where the nodes want a certificate.
  std::string tls_ciphers = {};   // The suites of TLS 1.2, as in the node's setting of that name.
  // If this is set, all requests go to a node of this process (inner_link.h).
  class InnerLink* link = nullptr;
};

// How a command waits for work that an elastic cluster does in the background.
struct WaitOptions {
  bool no_wait = false;
  uint32_t wait_s = 86'400;
};

struct LoadOptions {
  ClientCommon common;
  InputOptions input;
  std::string graph;              // For quads without a graph.
  uint64_t batch_bytes = 4 << 20;
  uint64_t in_flight = 4;
  bool dry_run = false;
  bool quiet = false;
  bool no_resume = false;         // Ignore what an interrupted run has stored.
  bool blank_nodes_by_base = false;  // As in LoadReader::Options.
  bool no_prefixes = false;       // The prefixes that the files declare are not stored.
  bool no_summary = false;        // Unlike `quiet`, this keeps the progress line.
  bool no_disk_check = false;     // The load begins even if the disks seem too small for it.
};
int RunLoad(const LoadOptions& options);

struct ConvertOptions {
  InputOptions input;
  std::string to = "nq";          // nt nq ttl trig rdf jsonld canonical
};
int RunConvert(const ConvertOptions& options);

struct QueryOptions {
  ClientCommon common;
  std::string text, file;         // One of them; file "-" is standard input.
  std::string output = "table";   // table json csv tsv xml, and of triples nt ttl rdf jsonld
  std::string consistency = "linearizable";
  uint64_t max_staleness_ms = 0;  // Not 0: a bounded read.
  bool union_default_graph = false;  // Patterns outside GRAPH match in all graphs, whatever the node's own rule is.
  bool explain = false;           // The plan with true rows and times; the rows themselves are not shown.
  bool estimate = false;          // The query is only planned, and the plan shows its expected rows and cost.
  std::string at;                 // If set, the query reads the data of this time or timestamp.
  uint64_t after = 0;             // If set, a stale answer reflects at least this timestamp.
  std::string transaction;        // If set, the request runs inside the transaction with this id.
  bool strict = false;            // The node accepts only standard SPARQL.
};
int RunQuery(const QueryOptions& options);
int RunUpdate(const QueryOptions& options);

struct CertOptions {
  std::string verb;                // list revoke invite join; empty: make one.
  std::string folder;              // Of ca.crt, ca.key and all that they signed.
  std::string name;                // Of the two files.
  std::vector<std::string> hosts;  // At which the node is reached; none: for a client.
  int days = 365;
  std::string at;                  // invite: where it waits,
  int minutes = 60;                // and for how long.
  bool replaced = false;           // revoke: only those that a newer one has replaced.
  std::string output = "table";    // table json
};
// The words behind `quadraft cert` as CLI11 took them: "list FOLDER" stands in folder and name.
void FindCertVerb(CertOptions* options);
int RunCert(const CertOptions& options);

struct StatusOptions {
  ClientCommon common;
  std::string output = "table";   // table json
  bool all = false;               // The members that `common` does not name are listed, too.
};
int RunStatus(const StatusOptions& options);

struct QueriesOptions {
  ClientCommon common;
  std::string verb = "list";      // list cancel shapes
  bool slow = false;              // list: the slowest of the last hour, in place of those that run.
  uint64_t id = 0;                // Of what is cancelled.
  std::string output = "table";   // table json
  // These apply to `shapes`. An empty `sort` and a `limit` of 0 select the node's defaults.
  std::string sort;
  uint64_t limit = 0;
  bool reset = false;
  // The shapes are added up by predicate.
  bool predicates = false;
  // One node is asked for the queries of all members.
  bool all = false;
  // This is the member on which the query to cancel runs, or 0 for the node of the endpoint.
  uint64_t node = 0;
};
int RunQueries(const QueriesOptions& options);

struct BundleOptions {
  ClientCommon common;
  std::string verb;                // bundle
  std::string file;                // Of the archive; it must not be there yet.
};
int RunBundle(const BundleOptions& options);

struct AccountOptions {
  ClientCommon common;
  std::string command;             // user group token grant revoke auth whoami
  std::string verb;                // Of the first three: list add create change remove
  std::string name;
  std::string role, password_file, user;
  std::vector<std::string> groups;
  uint64_t days = 0;               // Until a token ends; zero: never.
  bool no_code = false;            // Of a user: one-time codes end.
  std::string actions;             // Of a grant: "read,insert".
  std::string graph, prefix;       // On which data it is: one of these,
  bool default_graph = false, all = false;
  bool deny = false;
  std::string purpose, until;      // The limits of a grant.
  std::string dataset;             // The dataset of a grant, "*" for all, or empty for ds.
  std::string to = "user";         // Of what kind `name` is.
  std::string text;                // Of auth check: a query or an update.
  std::string output = "table";    // table json
};
using AddCommonOptions = std::function<void(CLI::App*, ClientCommon*)>;
void AddAccounts(CLI::App* app, const AddCommonOptions& common, AccountOptions* options);
int RunAccounts(const AccountOptions& options);

struct DeviceLoginOptions {
  ClientCommon common;
  std::string client;              // Its id at the identity provider; empty: the cluster's own.
  std::string provider_ca;         // PEM file, as tls_ca, for the provider.
};
void AddDeviceLogin(CLI::App* app, const AddCommonOptions& common, DeviceLoginOptions* options);
int RunLogin(const DeviceLoginOptions& options);
int RunLogout();

struct ShardOptions {
  ClientCommon common;
  std::string verb = "list";      // list explain move split merge recover
  std::string subject;            // An IRI for explain, and the shard's number for the verbs after it.
  std::string output = "table";   // table json
  uint64_t from = 0, to = 0;      // The nodes of a move.
  WaitOptions wait;
  uint64_t other = 0;             // The second shard of a merge.
  uint64_t at = 0;                // The first bucket of a split's upper half; 0 is the middle.
  bool yes = false;               // A recovery is made, and not only described.
  bool empty = false;             // It may bring the shard back without its data.
  bool last = false;              // The last recovery is described.
  bool dry_run = false;           // A move, a split or a merge is only described.
};
int RunShard(const ShardOptions& options);

struct ConfigOptions {
  ClientCommon common;
  std::string verb = "show";       // show explain check set unset reload
  std::vector<std::string> words;  // The setting and its values, or a file.
  std::string output = "table";    // table json
  bool dry_run = false;            // A change by set or unset is only described.
};
int RunConfig(const ConfigOptions& options);

struct UpkeepOptions {
  ClientCommon common;
  // `node` takes drain, undrain, list, decommission or recommission.
  // `upgrade` takes status or finalize.
  std::string verb;
  std::string output = "table";    // table json
  std::vector<uint64_t> nodes;     // The nodes that the verb applies to.
  bool dry_run = false;
  WaitOptions wait;
};
int RunNode(const UpkeepOptions& options);
int RunUpgrade(const UpkeepOptions& options);

struct BackupOptions {
  ClientCommon common;             // Of create and schedule: the nodes.
  std::string verb;                // create list verify restore schedule prune
  std::string place;               // A folder, or s3://BUCKET/PREFIX.
  bool full = false;               // create, schedule: upon nothing.
  uint64_t number = 0;             // restore, verify: which one; 0: the last.
  std::string data;                // restore: the new node's folder.
  uint64_t node = 1;               // restore: its number.
  uint32_t shards = 0;             // restore: of the new cluster; 0: as many as the old one had.
  uint64_t to_index = 0;           // restore: the last entry of the log that counts; 0: none is taken from the archived log.
  std::string to_time;             // restore: the last moment.
  std::string cluster_name;        // restore: of the new cluster; empty: one is made.
  std::string scratch;             // verify: where there is room for the state; empty: the system's folder for temporary files.
  uint64_t every_s = 3600;         // schedule.
  uint64_t full_every = 24;        // schedule: so many backups build upon each other at most.
  uint64_t keep = 48;              // schedule: so many at least.
  bool log = true;                 // schedule: archive the log, too.
  std::string output = "table";    // table json
  std::string into;                // restore: the endpoints of a running, empty elastic cluster, in place of `data`.
  uint64_t before = 0;             // prune: the oldest backup that is wanted, or 0.
  bool has_keep = false;           // prune: `keep` was given. Its default never deletes anything.
  bool dry_run = false;            // prune: only report what would be deleted.
  std::string backup_key;          // The provider of the master key that seals the place, or empty.
  std::string old_backup_key;      // A provider that only unwraps, or empty.
  bool plain = false;              // create, schedule: an encrypted cluster may get plain backups.
  std::string master_key;          // restore: the provider that seals the new folder, or empty.
  bool erased = false;             // expire: delete all backups that hold erased data.
  bool foreign = false;            // confirm: the place is that of the cluster that this one was restored from.
  bool keep_expired = false;       // restore: keep the graphs whose time to live has ended.
  std::string dataset;             // restore: the only dataset to bring back, or empty.
  std::string new_dataset;         // restore: the name that it gets, or empty for its own.
  bool no_disk_check = false;      // create, restore, verify: begin even if the disks seem too small.
};
int RunBackup(const BackupOptions& options);

struct FolderOptions {
  std::string data;                // Of a stopped node.
  uint64_t node = 0;               // Whose it is; 0: as it says.
  std::string cluster_name;        // recover: of the new cluster; empty: one is made.
  bool yes = false;                // recover: do it; else it only says what would be.
  std::string report;              // recover: the file that gets the report on this folder.
  std::vector<std::string> with;   // recover: the files with the reports of all survivors.
  std::string master_key;          // The provider of the key of an encrypted folder.
};
int RunFsck(const FolderOptions& options);
int RunRecover(const FolderOptions& options);

struct GenerateOptions {
  std::string kind;                // systemd haproxy nginx prometheus alerts grafana kubernetes bash fish zsh man markdown
  std::string endpoint = ClientCommon().endpoint;  // Of the nodes that the text is about.
  uint64_t nodes = 3;              // Of a StatefulSet.
  std::string image;               // That it runs.
  std::string docs{alerts::kInstalledDocs};  // Where alerts link to: as the package installs it.
  uint32_t shards = 1;             // The number of shards with which a StatefulSet founds its cluster.
  std::string token_file;          // The file from which Prometheus reads its token; empty: it sends none.
  std::string program = "/usr/bin/quadraft";  // The path that the systemd unit starts.
  uint32_t replicas = 0;           // If this is not zero, a StatefulSet founds an elastic cluster.
  bool zones = false;              // Its pods take the zones of their machines.
  bool keep_size = false;          // The StatefulSet has no size, so that applying it keeps the current one.
  uint16_t pods = 0;               // If this is not zero, it is the StatefulSet's size in place of `nodes`.
};
// `about_commands`: of the program's own command line, for the last five kinds.
int RunGenerate(const GenerateOptions& options, const std::function<std::string(std::string_view kind)>& about_commands);

struct MemberOptions {
  ClientCommon common;            // Of any node or of several; the leader is found.
  std::string verb = "list";      // list add update promote demote remove replace transfer cancel
  std::vector<std::string> words;  // Numbers of nodes, and after one of them its address.
  bool witness = false;           // Who is added keeps the log and no data.
  std::string output = "table";   // table json
  WaitOptions wait;               // For the decommission that remove and replace begin in an elastic cluster.
  bool dry_run = false;           // A cancel is only described.
};
int RunMember(const MemberOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_COMMANDS_H_
