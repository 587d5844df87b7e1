// From settings to the parts of a node.
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <climits>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "core/base/build_info.h"
#include "net/env/helper_pool.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/partitioner_file.h"
#include "tools/cli/server/discovery.h"
#include "tools/cli/server/load_folder.h"
#include "tools/cli/server/login_sources.h"
#include "tools/cli/server/memory_limit.h"
#include "tools/cli/server/start.h"
#include "tools/cli/server/start_checks.h"
#include "tools/cli/server/watch_options.h"

namespace quadraft::cli {
namespace {

std::string_view WithoutBlanks(std::string_view text) {
  return Std(absl::StripAsciiWhitespace(Absl(text)));
}

std::vector<std::string_view> SplitAtCommas(std::string_view text) {
  std::vector<std::string_view> parts;
  text = WithoutBlanks(text);
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    parts.push_back(WithoutBlanks(text.substr(0, comma)));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return parts;
}

StatusOr<std::map<NodeId, std::string>> ParsePeers(std::string_view text) {
  std::map<NodeId, std::string> peers;
  for (const std::string_view one : SplitAtCommas(text)) {
    const size_t equals = one.find('=');
    uint64_t id = 0;
    const std::string_view number = WithoutBlanks(one.substr(0, equals));
    const char* const end = number.data() + number.size();
    const auto parsed = std::from_chars(number.data(), end, id);
    if (equals == std::string_view::npos || parsed.ptr != end || id == 0 ||
        equals + 1 == one.size()) {
      return InvalidArgument("--peers: \"", one, "\" is not NUMBER=HOST:PORT with a number from 1");
    }
    if (!peers.emplace(NodeId{id}, WithoutBlanks(one.substr(equals + 1))).second) {
      return InvalidArgument("--peers: node ", id, " is named twice");
    }
  }
  return peers;
}

// `founders` is empty if the node joins, or if it has yet to discover them. A partitioner that
// cannot be read goes into `mistakes`, because only the founding of a cluster needs it.
StatusOr<node::PlacementOptions> PlacementOf(const StartOptions& options,
                                             const std::set<NodeId>& founders,
                                             std::vector<Status>* mistakes) {
  constexpr size_t kLocalityBytesMax = 255;
  if (std::max(options.zone.size(), options.rack.size()) > kLocalityBytesMax)
    return InvalidArgument("--zone and --rack may have at most ", kLocalityBytesMax, " bytes");
  if (options.region.size() > kLocalityBytesMax || options.region.find(',') != std::string::npos)
    return InvalidArgument("--region may have at most ", kLocalityBytesMax, " bytes and no comma");
  if (options.replicas != 0 && (options.witness || options.founding_witness != 0)) {
    return InvalidArgument(
        "--replicas with a witness: an elastic cluster has none; a node with --weight 0 holds no "
        "shard");
  }
  // The weights of the other founders are not known yet.
  const bool holds_nothing = options.weight == 0 && founders.contains(NodeId{options.node});
  const size_t holders = founders.size() - (holds_nothing ? 1 : 0);
  if (!founders.empty() && options.discover.empty() && options.replicas > holders) {
    return InvalidArgument("--replicas ", options.replicas, ": only ", holders,
                           " founders can hold shards; name more in --peers, or begin with fewer "
                           "copies and run `quadraft config set replicas` later");
  }
  node::PlacementOptions placement{
      .replicas = static_cast<uint32_t>(options.replicas),
      .locality = {options.zone, options.rack, static_cast<uint32_t>(options.weight),
                   options.region}};
  if (options.partitioner.empty()) return placement;
  const StatusOr<Partitioner> partitioner = PartitionerNamed(
      options.partitioner, "; once the cluster is founded, you can leave the flag out");
  if (!partitioner.ok()) {
    mistakes->push_back(Annotate(partitioner.status(), "--partitioner"));
    placement.partitioner_is_unreadable = true;
    return placement;
  }
  if (!partitioner->is_hash() && options.replicas == 0 && !options.join)
    return InvalidArgument(
        "--partitioner needs --replicas, because a classic cluster always hashes subjects");
  placement.partitioner = *partitioner;
  return placement;
}

// None: the node waits to be added.
StatusOr<std::set<NodeId>> Founders(const StartOptions& options,
                                    const std::map<NodeId, std::string>& peers) {
  std::set<NodeId> founders;
  if (options.join && !options.founders.empty())
    return InvalidArgument("--join and --founders: a node that joins cannot be a founder");
  if (options.witness && !options.join)
    return InvalidArgument(
        "--witness without --join: to make a founder a witness, pass --founding-witness to all "
        "founders");
  if (options.join) return founders;
  if (options.founders.empty()) {
    for (const auto& [id, address] : peers) founders.insert(id);
  }
  for (const std::string_view one : SplitAtCommas(options.founders)) {
    uint64_t id = 0;
    const auto parsed = std::from_chars(one.data(), one.data() + one.size(), id);
    const bool number =
        parsed.ec == std::errc() && parsed.ptr == one.data() + one.size() && id != 0;
    if (!number || (!peers.contains(NodeId{id}) && options.discover.empty())) {
      return InvalidArgument("--founders: \"", one, "\" is not in --peers");
    }
    founders.insert(NodeId{id});
  }
  if (!founders.contains(NodeId{options.node})) {
    return InvalidArgument("--founders does not name node ", options.node,
                           " itself; start it with --join");
  }
  return founders;
}

StatusOr<net::TlsOptions> TlsOf(const StartOptions& options) {
  if (options.tls_cert.empty() != options.tls_key.empty())
    return InvalidArgument("--tls-cert and --tls-key: one needs the other");
  if (options.peer_cert.empty() != options.peer_key.empty())
    return InvalidArgument("--peer-cert and --peer-key: one needs the other");
  if (options.tls_cert.empty() && !options.tls_client_ca.empty()) {
    return InvalidArgument(
        "--tls-client-ca needs --tls-cert: a node that requires certificates must present its own");
  }
  const bool has_secret = !options.peer_secret.empty();
  if (options.tls_cert.empty() && options.peer_cert.empty() && !options.peer_ca.empty() &&
      !has_secret) {
    return InvalidArgument(
        "--peer-ca needs --peer-cert or --tls-cert: a node that requires certificates must present "
        "its own");
  }
  if (options.tls_client_ca.empty() && !options.tls_crl.empty())
    return InvalidArgument("--tls-crl needs --tls-client-ca, the authority whose list it is");
  const bool has_peer_tls = has_secret || !options.peer_ca.empty();
  if ((options.peer_ca.empty() && (!options.peer_cert.empty() || !options.peer_crl.empty())) ||
      (!has_peer_tls && (options.peer_plain_too || options.peer_strict))) {
    return InvalidArgument(
        "--peer-cert, --peer-crl, --peer-strict and --peer-plain-too go with --peer-ca; the last "
        "two also work with --peer-secret");
  }
  if (!has_peer_tls && !options.peer_groups.empty())
    return InvalidArgument("--peer-groups needs --peer-ca or --peer-secret, which turn TLS on");
  net::TlsOptions tls;
  QR_ASSIGN_OR_RETURN(tls.policy, TlsPolicyOf(options));
  tls.server = {.certificate = options.tls_cert,
                .key = options.tls_key,
                .authorities = options.tls_client_ca,
                .revoked = options.tls_crl};
  tls.server_of_all = options.tls_client_cert == "optional";
  tls.client.authorities = options.tls_ca;
  tls.peers_plain_too = options.peer_plain_too;
  tls.peers_strict = options.peer_strict;
  // With a secret, the node issues its own certificate unless --peer-cert names one.
  const bool own = !options.peer_cert.empty() || has_secret;
  if (has_peer_tls) {
    tls.peers = {.certificate = own ? options.peer_cert : options.tls_cert,
                 .key = own ? options.peer_key : options.tls_key,
                 .authorities = options.peer_ca,
                 .revoked = options.peer_crl,
                 .secret = options.peer_secret};
  }
  return tls;
}

Status CheckSaid(const StartOptions& options) {
  const std::pair<std::string_view, bool> needed[] = {{"node", options.node != 0},
                                                      {"http", !options.http.empty()},
                                                      {"data", !options.data.empty()}};
  std::string flags, variables;
  size_t missing = 0;
  for (const auto& [name, said] : needed) {
    if (said) continue;
    const std::string_view comma = missing++ == 0 ? "" : ", ";
    StrAppend(&flags, comma, "--", name);
    StrAppend(&variables, comma, EnvironmentName(*FindSetting(name)));
  }
  if (missing == 0) return OkStatus();
  return InvalidArgument(flags,
                         missing == 1 ? " is required: as a flag" : " are required: as flags",
                         ", as ", variables, " or in the settings file (--config)");
}

// Where this node is reached, in `peers`; returns what it listens at, when that is something else.
StatusOr<std::string> PlaceSelf(const StartOptions& options, std::map<NodeId, std::string>* peers) {
  const NodeId self{options.node};
  if (!options.advertise.empty() && !options.bind.empty())
    return InvalidArgument(
        "--advertise and --bind: with --advertise, --listen says what to listen at");
  if (!options.listen.empty()) (*peers)[self] = options.listen;
  if (!options.advertise.empty()) (*peers)[self] = options.advertise;
  if (!peers->contains(self))
    return InvalidArgument("--peers does not name node ", self,
                           " itself, and there is no --listen");
  return options.advertise.empty() ? options.bind : options.listen;
}

void SetResources(const StartOptions& options, StartPlan* plan) {
  const MemoryShares shares = ShareMemory(MemoryLimit(), options.cache_mb << 20);
  node::NodeOptions& node = plan->node;
  node.queries_memory_bytes_max =
      options.queries_memory_mb > 0 ? options.queries_memory_mb << 20 : shares.queries;
  if (shares.cache < options.cache_mb << 20) {
    plan->warnings.push_back(StrCat("--cache-mb ", options.cache_mb,
                                    " is more than the available memory allows: the cache gets ",
                                    shares.cache >> 20, " MB"));
  }
  node.http.bodies_bytes_max = shares.request_bodies;
  node.spill_bytes_max = options.spill_mb << 20;
  constexpr int64_t kDaySeconds = 86'400;
  node.scrub = {.every = seconds(static_cast<int64_t>(options.scrub_days) * kDaySeconds),
                .bytes_per_second_max = options.scrub_mb << 20};
  node.kv.block_cache_bytes = shares.cache;
  node.kv.write_buffer_bytes = std::min<uint64_t>(node.kv.write_buffer_bytes, shares.write_buffer);
  for (size_t* bound :
       {&node.replica.retained_bytes_max, &node.replica.retained_bytes_per_node_max})
    *bound = std::min<uint64_t>(*bound, shares.log_entries);
}

Status SetThreads(const StartOptions& options, StartPlan* plan) {
  net::PinningOptions pins{.cpus = options.cpus, .loop_cpus = options.loop_cpus};
  if (options.numa_memory == "local") pins.memory = net::NumaMemory::kLocal;
  if (options.numa_memory == "interleave") pins.memory = net::NumaMemory::kInterleave;
  QR_ASSIGN_OR_RETURN(plan->pinning, net::Pinning::Plan(pins));
  const uint64_t cores = std::min(CoreLimit(), plan->pinning.cpu_count().value_or(SIZE_MAX));
  plan->cores = cores;
  node::NodeOptions& node = plan->node;
  node.kv.background_workers =
      options.background_workers > 0 ? options.background_workers : DefaultBackgroundWorkers(cores);
  plan->env.offload_threads = static_cast<int>(OffloadThreads(cores));
  // The setting counts the event loop too.
  const uint64_t io_threads = options.io_threads > 0 ? options.io_threads : DefaultIoThreads(cores);
  plan->env.io_threads = static_cast<int>(io_threads - 1);
  const uint64_t query_threads = options.query_threads > 0 ? options.query_threads : cores;
  if (query_threads > 1) node.query_helpers = std::make_shared<net::HelperPool>(query_threads);
  return OkStatus();
}

std::string HostName() {
  char name[HOST_NAME_MAX + 1] = {};
  return gethostname(name, sizeof(name) - 1) == 0 ? name : "";
}

void SetRules(const SettingsInForce& settings, node::NodeOptions* node) {
  node::RuntimeSettings rules;
  for (const auto& [name, in_force] : settings) node::SetRule(name, in_force.value, &rules);
  node->query_timeout = rules.query_timeout;
  node->update_timeout = rules.update_timeout;
  node->query_memory_bytes_max = rules.query_memory_bytes_max;
  node->query_spill_bytes_max = rules.query_spill_bytes_max;
  node->union_default_graph = rules.union_default_graph;
  node->union_in_updates = rules.union_in_updates;
  node->remote.service_allow = rules.service_allow;
  node->remote.load_allow = rules.load_allow;
  node->cors_origins = rules.cors_origins;
  node->auth_required = rules.auth_required;
  node->state.retention = rules.retention;
  node->stop_delay = rules.stop_delay;
  node->slow_query = rules.slow_query;
  node->batch_updates = rules.batch_updates;
}

// Of the http setting: HOST:PORT.
bool IsLoopback(std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

void SetAudit(const StartOptions& options, node::AuditTrailOptions* audit) {
  using Of = node::AuditTrailOptions::Of;
  audit->of = options.audit == "none"      ? Of::kNothing
              : options.audit == "changes" ? Of::kChanges
                                           : Of::kAll;
  audit->text = options.audit_text;
  audit->log = {.must = options.audit_must,
                .keep_days = static_cast<uint32_t>(options.audit_days),
                .syslog = options.audit_syslog,
                .webhook = options.audit_webhook,
                .host = HostName(),
                .syslog_bytes_max = options.audit_syslog_bytes,
                .head_interval = seconds(options.audit_sign_every)};
}

Status ReadNamedFiles(const StartOptions& options, node::NodeOptions* node) {
  if (!options.remote_logins.empty()) {
    QR_ASSIGN_OR_RETURN(const std::string text, ReadSecrets(options.remote_logins));
    auto logins = sparql::RemoteLogins::Parse(text);
    if (!logins.ok())
      return Annotate(logins.status(), StrCat("--remote-logins ", options.remote_logins));
    node->remote.logins = *std::move(logins);
  }
  if (!options.load_folder.empty()) {
    QR_ASSIGN_OR_RETURN(node->remote.read_file, LoadFolder(options.load_folder));
  }
  QR_ASSIGN_OR_RETURN(node->alerts, AlertsOf(options));
  QR_ASSIGN_OR_RETURN(node->traces, TracesOf(options));
  return OkStatus();
}

void WarnOfOpenDoors(const StartOptions& options, StartPlan* plan) {
  const bool open = options.auth == "none" &&
                    (options.tls_client_ca.empty() || options.tls_client_cert == "optional");
  if (open && !options.insecure && !IsLoopback(options.http)) {
    plan->warnings.push_back(
        StrCat("no login is required, so every client that reaches ", options.http,
               " may read, change and delete all data and administer the cluster: use --auth "
               "required (docs/security.md); --insecure suppresses this warning"));
  }
  if (options.auth == "required" && options.tls_cert.empty() && !IsLoopback(options.http)) {
    plan->warnings.push_back(
        "passwords and tokens are sent unencrypted: set --tls-cert and --tls-key to use TLS");
  }
}

void WarnOfWeakTls(const StartOptions& options, StartPlan* plan) {
  if (!options.tls_cert.empty() && options.peer_ca.empty() && options.peer_secret.empty() &&
      plan->node.voters.size() + plan->node.others.size() > 1) {
    plan->warnings.push_back(
        "clients use TLS, but the traffic between nodes is unencrypted: set --peer-ca to encrypt "
        "it, or --peer-secret");
  }
  const net::TlsPolicy& policy = plan->env.tls.policy;
  if (policy.strong_keys && net::TlsGroupsInUse(policy, net::TlsParty::kNodes).size() > 1) {
    plan->warnings.push_back(
        "--peer-groups allows a classical key exchange with nodes that have another TLS library; "
        "remove the classical groups once all hosts have the same one");
  }
  if (policy.tls13_only && !policy.ciphers.empty()) {
    plan->warnings.push_back(
        "--tls-ciphers has no effect with --tls-min-version 1.3, because it chooses only among the "
        "suites of TLS 1.2");
  } else if (const auto weak = net::WeakCiphersOf(policy); !weak.empty()) {
    plan->warnings.push_back(
        StrCat("--tls-ciphers allows weak suites, which lack forward secrecy or an AEAD: ",
               absl::StrJoin(weak, ", ")));
  }
}

Status CheckPeerAddresses(const StartOptions& options, const std::map<NodeId, std::string>& peers) {
  for (const auto& [id, address] : peers) {
    std::string_view flag = "--peers";
    if (id == NodeId{options.node} && !options.listen.empty()) flag = "--listen";
    if (id == NodeId{options.node} && !options.advertise.empty()) flag = "--advertise";
    QR_RETURN_IF_ERROR(Annotate(raft::CheckAddress(address), StrCat(flag, ": node ", id)));
  }
  return OkStatus();
}

StatusOr<StartPlan> AssemblePlan(const SettingsInForce& settings) {
  const StartOptions options = OptionsOf(settings);
  QR_RETURN_IF_ERROR(CheckSaid(options));
  QR_ASSIGN_OR_RETURN(auto peers, ParsePeers(options.peers));
  const NodeId self{options.node};
  StartPlan plan;
  QR_ASSIGN_OR_RETURN(plan.env.peer_bind, PlaceSelf(options, &peers));
  QR_RETURN_IF_ERROR(CheckPeerAddresses(options, peers));
  QR_ASSIGN_OR_RETURN(const std::set<NodeId> founders, Founders(options, peers));
  if (founders.size() > raft::kVotersMax) {
    return InvalidArgument(
        "a cluster has at most ", raft::kVotersMax, " founders, and ", founders.size(),
        " are named; choose some with --founders, and start the others with --join");
  }
  plan.node.voters.assign(founders.begin(), founders.end());
  for (const auto& [id, address] : peers) {
    if (!founders.contains(id)) plan.node.others.push_back(id);
  }
  QR_RETURN_IF_ERROR(CheckDiscovery(options.discover, DiscoveryServersOf(options)));
  QR_ASSIGN_OR_RETURN(plan.env.tls, TlsOf(options));
  plan.env.node = self;
  plan.env.data_dir = options.data;
  if (settings.at("cluster-name").origin != "default") plan.env.cluster = options.cluster_name;
  plan.env.peer_listen = plan.node.peer_address = peers[self];
  plan.env.pin_peers = options.pin_peers;
  peers.erase(self);
  plan.env.peers = std::move(peers);
  QR_ASSIGN_OR_RETURN(const net::LogOptions log, LogOptionsOf(options));
  plan.env.log_level = log.level;
  plan.env.log_json = log.json;
  plan.env.log_file = log.file;
  const BuildInfo& build = ThisBuild();
  plan.env.log_first_line = StrCat("quadraft ", build.version,
                                   build.commit.empty() ? "" : StrCat(", commit ", build.commit),
                                   ", ", build.mode, ", begins as node ", self);
  WarnOfWeakTls(options, &plan);
  plan.node.id = self;
  plan.node.http_address = StrCat(options.tls_cert.empty() ? "" : kTlsScheme, options.http);
  const NodeId witness{options.founding_witness};
  if (witness != NodeId{} && !founders.contains(witness)) {
    return InvalidArgument("--founding-witness: node ", witness, " is not one of the founders");
  }
  plan.node.replica.founding_witness = witness;
  plan.node.witness = options.witness || witness == self;
  plan.node.replica.raft.priority = static_cast<uint32_t>(options.priority);
  plan.node.replica.raft.lease_reads = options.lease_reads;
  plan.node.replica.raft.clock_drift_ppm_max = static_cast<int64_t>(options.clock_drift_ppm);
  plan.node.shards = static_cast<uint32_t>(options.shards);
  QR_ASSIGN_OR_RETURN(plan.node.placement, PlacementOf(options, founders, &plan.mistakes));
  plan.node.formats_before_upgrade = replica::kWireVersionReleased;
  plan.node.conversion.enabled = options.convert_storage;
  SetResources(options, &plan);
  QR_RETURN_IF_ERROR(SetThreads(options, &plan));
  SetRules(settings, &plan.node);
  WarnOfOpenDoors(options, &plan);
  QR_RETURN_IF_ERROR(SetLoginSources(options, &plan.node.logins));
  SetAudit(options, &plan.node.audit);
  QR_RETURN_IF_ERROR(ReadNamedFiles(options, &plan.node));
  plan.node.settings = settings;
  return plan;
}

}  // namespace

StatusOr<StartPlan> PlanStart(const SettingsInForce& settings) {
  QR_RETURN_IF_ERROR(CheckProfile(settings));
  StatusOr<StartPlan> plan = AssemblePlan(settings);
  if (!plan.ok()) return WithOrigin(plan.status(), settings);
  QR_RETURN_IF_ERROR(CheckStartable(settings, plan->env));
  for (Status& mistake : plan->mistakes) mistake = WithOrigin(mistake, settings);
  for (const Status& mistake : FindMistakes(settings, plan->env)) plan->mistakes.push_back(mistake);
  if (!plan->mistakes.empty() && !IsUsedFolder(plan->env.data_dir)) return plan->mistakes.front();
  for (const Status& mistake : plan->mistakes) plan->warnings.push_back(Message(mistake));
  return plan;
}

StatusOr<net::LogOptions> LogOptionsOf(const StartOptions& options) {
  constexpr std::pair<std::string_view, LogLevel> kLevels[] = {{"debug", LogLevel::kDebug},
                                                               {"info", LogLevel::kInfo},
                                                               {"warning", LogLevel::kWarning},
                                                               {"error", LogLevel::kError}};
  for (const auto& [name, level] : kLevels) {
    if (name == options.log_level)
      return net::LogOptions{
          .level = level, .json = options.log_format == "json", .file = options.log_file};
  }
  return InvalidArgument("--log-level: \"", options.log_level,
                         "\" is none of debug, info, warning, error");
}

}  // namespace quadraft::cli
