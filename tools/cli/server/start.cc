// quadraft start: one node in production, until a signal.
#include "tools/cli/server/start.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/settings/usable.h"
#include "net/env/file_disk.h"
#include "net/http/percent.h"
#include "net/tls/context.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/cluster/runtime_settings.h"
#include "node/keys/sealed_env.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/control_group.h"
#include "tools/cli/common/inner_link.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/signal_watch.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load.h"
#include "tools/cli/data/load_journal.h"
#include "tools/cli/keys/command_provider.h"
#include "tools/cli/keys/providers.h"
#include "tools/cli/server/discovery.h"
#include "tools/cli/server/first_admin.h"
#include "tools/cli/server/memory_limit.h"
#include "tools/cli/server/process_stats.h"
#include "tools/cli/server/service_manager.h"
#include "tools/cli/server/start_checks.h"
#include "tools/cli/server/watch_options.h"
#include "tools/console/console_files.h"

namespace quadraft::cli {
namespace {

// The first batch of --load also waits for the other founders to start.
constexpr uint64_t kStartLoadTimeoutSeconds = 600;

// Returns null if the setting is empty.
StatusOr<std::shared_ptr<keys::KeyProvider>> ProviderOf(const SettingInForce& setting, const std::string& data) {
  if (setting.value.front().empty()) return nullptr;
  auto provider = MakeKeyProvider(setting.value.front(), data);
  if (!provider.ok()) return Annotate(provider.status(), setting.origin);
  return *std::move(provider);
}

Status SetMasterKeys(const SettingsInForce& settings, const std::string& data, node::NodeOptions* options) {
  node::MasterKeys keys;
  QR_ASSIGN_OR_RETURN(keys.master, ProviderOf(settings.at("master-key"), data));
  QR_ASSIGN_OR_RETURN(keys.old_master, ProviderOf(settings.at("old-master-key"), data));
  if (keys.master != nullptr) options->master_keys = std::make_shared<const node::MasterKeys>(keys);
  if (keys.master != nullptr || keys.old_master == nullptr) return OkStatus();
  return InvalidArgument(settings.at("old-master-key").origin, ": the new key is missing; give it with --master-key");
}

int ExitCodeOf(const Status& failure, const SettingsInForce& settings) {
  return IsWrongPin(failure) ? static_cast<int>(node::NumberOf(settings.at("wrong-pin-exit-code").value)) : 1;
}

http::Response ResponseWhileLoading(const http::Request& request) {
  return node::InterimResponse(
      request, "startup",
      "the node is still loading the files of --load, which needs a quorum of every shard");
}

void AnswerWhileLoading(const http::Request& request, http::ResponseWriter writer) {
  node::SendResponse(writer, ResponseWhileLoading(request));
}

// The notes are those of `quadraft load`, so that either command can finish the other's load. A service may have no home.
std::string FolderOfLoadNotes(const std::string& data) {
  const std::string shared = LoadJournal::DefaultFolder();
  std::error_code ignored;
  std::filesystem::create_directories(shared, ignored);
  return access(shared.c_str(), W_OK) == 0 ? shared + "/blank-nodes" : data + "/load-notes";
}

// Returns the stamp of the file of each setting that EpollEnv::ReadCertificates follows.
std::map<std::string, std::string> StampsOfTlsSettings(const SettingsInForce& settings) {
  std::map<std::string, std::string> stamps;
  for (const char* const name : {"tls-cert", "tls-key", "tls-client-ca", "tls-crl", "tls-ca",
                                 "peer-ca", "peer-cert", "peer-key", "peer-crl", "peer-secret"}) {
    for (const std::string& path : settings.at(name).value)
      stamps[name] = net::StampOfTlsFile(path);
  }
  return stamps;
}

// The node of this process, and what it goes by.
class Running {
 public:
  Running(const SettingSources& sources, SettingsInForce settings) : sources_(sources), settings_(std::move(settings)) {}

  // Finds the files of --load, before Run.
  Status PlanLoading(const std::vector<std::string>& paths);
  // The exit code.
  int Run(SignalWatch& signals);

 private:
  // Takes over what has changed in the sources: all that can change while the node runs, or with an error nothing. Answers what did, as JSON.
  StatusOr<std::string> Reload();
  // Reloads, and also fails if a certificate was refused. That does not hold up the settings, since
  // the rotation of the log depends on them.
  StatusOr<std::string> ReloadForClient();
  // Gives the node its callbacks into this process. `first_admin` must outlive the event loop.
  void ConnectToProcess(const FirstAdmin& first_admin, node::NodeOptions* options);
  void OnSignal(uint32_t signal);
  void BeginToStop();
  Task<void> Stop();
  Task<void> LoadFiles();
  void AnnounceReadiness();
  Task<void> RelieveMemory();
  node::MachineStats Machine() const;  // For /metrics.

  const SettingSources& sources_;
  SettingsInForce settings_;
  // These are from the last reload, so that the next also names a file that the node has read by itself since.
  std::map<std::string, std::string> tls_stamps_ = StampsOfTlsSettings(settings_);
  std::shared_ptr<const alerts::Config> alerts_;
  std::unique_ptr<net::EpollEnv> env_;
  // These three are null without --load.
  std::unique_ptr<LoadPlan> load_;
  std::unique_ptr<InnerLink> link_;
  std::unique_ptr<Env> load_env_;
  std::unique_ptr<node::Node> node_;
  std::unique_ptr<Discovery> discovery_;
  TaskScope tasks_, loading_;
  bool load_is_running_ = false;
  WallTime began_;
  const uint64_t memory_limit_ = MemoryLimit();
  uint64_t cores_ = 1;
  std::string tls_groups_, peer_groups_;  // As in MachineStats.
  int exit_code_ = 0;
  bool stopping_ = false;
};

StatusOr<std::string> Running::Reload() {
  QR_ASSIGN_OR_RETURN(const SettingsInForce now, sources_.Read());
  SettingsInForce next = settings_;
  std::vector<std::string> changed, at_start;
  for (const auto& [name, in_force] : now) {
    const bool of_folder = name == "cluster-name" && in_force.origin == "default";
    if (of_folder || in_force.value == settings_.at(name).value) continue;
    const bool running = FindSetting(name)->while_running;
    (running ? changed : at_start).push_back(name);
    if (running) next[name] = in_force;
    QR_RETURN_IF_ERROR(Annotate(CheckUsable(name, in_force.value), in_force.origin));
  }
  node::RuntimeSettings rules;
  for (const auto& [name, in_force] : next) {
    QR_RETURN_IF_ERROR(node::CheckRule(name, in_force.value));
    node::SetRule(name, in_force.value, &rules);
  }
  QR_ASSIGN_OR_RETURN(const net::LogOptions log, LogOptionsOf(OptionsOf(next)));
  QR_ASSIGN_OR_RETURN(auto alerts, AlertsOf(OptionsOf(next)));
  QR_RETURN_IF_ERROR(env_->SetLog(log));
  QR_RETURN_IF_ERROR(node_->Follow(std::move(rules), next));
  for (const auto& [name, same_content] : {std::pair("alert-rules", alerts->rules_summary == alerts_->rules_summary),
                                           std::pair("alert-receivers", alerts->receivers_file == alerts_->receivers_file),
                                           std::pair("health-checks", alerts->checks_file == alerts_->checks_file)}) {
    if (!same_content && next.at(name).value == settings_.at(name).value) changed.emplace_back(name);
  }
  alerts_ = std::move(alerts);
  node_->FollowAlerts(alerts_);
  settings_ = std::move(next);
  std::map<std::string, std::string> stamps = StampsOfTlsSettings(settings_);
  env_->ReadCertificates();
  if (env_->certificates().last_read().ok()) {
    for (const auto& [name, stamp] : stamps) {
      if (stamp != tls_stamps_[name]) changed.push_back(name);
    }
    tls_stamps_ = std::move(stamps);
  }
  const nlohmann::ordered_json report = {{"changed", changed}, {"need_restart", at_start}};
  const std::string_view what = env_->certificates().last_read().ok() ? "settings and certificates" : "settings";
  env_->Log(LogLevel::kInfo, StrCat(what, " were reloaded: ", report.dump()));
  return report.dump();
}

StatusOr<std::string> Running::ReloadForClient() {
  StatusOr<std::string> report = Reload();
  const Status& certificates = env_->certificates().last_read();
  if (!report.ok() || certificates.ok()) return report;
  return InvalidArgument("the settings were reloaded, but ", Message(certificates));
}

node::MachineStats Running::Machine() const {
  node::MachineStats stats;
  ReadProcess(&stats);
  stats.process_started = began_;
  stats.memory_limit_bytes = memory_limit_;
  stats.cores = cores_;
  stats.read_processor_quota = [] { return ProcessorQuota(); };
  stats.tls_groups = tls_groups_;
  stats.peer_groups = peer_groups_;
  if (const auto* disk = dynamic_cast<const net::FileDisk*>(&env_->disk())) {
    for (const net::DiskTraffic::Area& area : disk->traffic().areas)
      stats.disk[std::string(area.name)] = {.read = area.read_bytes, .written = area.written_bytes};
  }
  for (const auto& [node, traffic] : env_->mesh_stats().traffic)
    stats.peers[node] = {.sent_bytes = traffic.sent_bytes, .received_bytes = traffic.received_bytes};
  const net::TlsHandshakes tls = env_->tls_handshakes();
  stats.tls_handshakes = tls.done;
  stats.tls_handshakes_failed = tls.failed;
  stats.tls_handshakes_post_quantum = tls.post_quantum;
  stats.tls_handshake_time = Duration(tls.busy_ns);
  return stats;
}

void Running::OnSignal(uint32_t signal) {
  if (signal == 0) return;
  if (signal == SIGHUP) {  // `systemctl reload`, logrotate, or a terminal that was closed.
    if (const auto report = Reload(); !report.ok()) {
      env_->Log(LogLevel::kError, StrCat("SIGHUP: all settings stay as they were: ", Message(report.status())));
      env_->ReadCertificates();
    }
    return;
  }
  if (stopping_) return env_->Stop();  // Told twice: now.
  env_->Log(LogLevel::kInfo, "told to stop; finishing what is under way");
  if (load_is_running_) env_->Log(LogLevel::kWarning, "--load has not finished, so the folder has only a part of the data");
  loading_.DestroyAll();
  BeginToStop();
}

void Running::BeginToStop() {
  stopping_ = true;
  TellServiceManager("STOPPING=1");
  tasks_.Spawn(Stop());
}

Status Running::PlanLoading(const std::vector<std::string>& paths) {
  if (paths.empty()) return OkStatus();
  if (OptionsOf(settings_).join) return InvalidArgument("--load and --join: add the node first, and then run `quadraft load`");
  QR_ASSIGN_OR_RETURN(const http::Headers login, LoginHeaders());
  if (settings_.at("auth").value.front() == "required" && http::Find(login, "authorization").empty()) {
    return InvalidArgument("--load and --auth required: set QUADRAFT_TOKEN for an existing account, or start without --load, "
                           "create the first admin, and then run `quadraft load`");
  }
  LoadOptions options;
  options.common = {.endpoint = kInnerEndpoint, .timeout_s = kStartLoadTimeoutSeconds};
  options.input.paths = paths;
  options.batch_bytes = 0;
  options.quiet = OptionsOf(settings_).log_format == "json";
  auto plan = PlanLoad(options);
  if (!plan.ok()) {
    return InvalidArgument(absl::StrReplaceAll(plan.status().message(), {{"name it, as in --syntax ttl", "rename it, or use `quadraft load --syntax`"}}));
  }
  load_ = *std::move(plan);
  return OkStatus();
}

Task<void> Running::LoadFiles() {
  load_->options.common.link = link_.get();
  load_env_ = link_->ClientEnv(*env_);
  env_->Log(LogLevel::kInfo, "--load needs a quorum, and clients get 503 until it has finished");
  const int code = co_await CarryOutLoad(*load_env_, *load_);
  load_is_running_ = false;
  if (code != 0) {
    exit_code_ = code;
    env_->Log(LogLevel::kError, "--load has failed, so the node stops; the batches that were stored stay in its folder, and a start without --load serves them");
    co_return BeginToStop();
  }
  link_->Admit();
  AnnounceReadiness();
}

void Running::AnnounceReadiness() {
  if (!node_->converts() && !node_->awaits_key()) TellServiceManager("READY=1");
  if (!node_->started() || node_->storage().is_witness()) return;
  const std::string url = http::UrlOf(node_->http_address());
  env_->Log(LogLevel::kInfo, StrCat("SPARQL endpoint: ", url, "/sparql"));
  if (!ConsoleFiles().empty()) env_->Log(LogLevel::kInfo, StrCat("console: ", url, "/console/"));
}

// Each thread's heap keeps the most that it has ever held, so loads and queries that take turns would add up.
Task<void> Running::RelieveMemory() {
  constexpr Duration kCalmPause = seconds(1), kPressedPause = milliseconds(100);
  while (true) {
    const uint64_t used = ProcessMemory();
    if (used > memory_limit_ / 10 * 7) env_->loop().OffloadUrgent(ReleaseFreeMemory);
    const Duration pause = used > memory_limit_ / 2 ? kPressedPause : kCalmPause;
    co_await Sleep(env_->executor(), pause);
  }
}

// The node leaves the directories while it drains, so that no new client is sent to it.
Task<void> Running::Stop() {
  const auto unfinished = std::make_shared<int>(2);
  const auto finish = [this, unfinished] {
    if (--*unfinished == 0) env_->Stop();
  };
  node_->Drain(seconds(OptionsOf(settings_).stop_grace), finish);
  co_await discovery_->Stop();
  finish();
}

void Running::ConnectToProcess(const FirstAdmin& first_admin, node::NodeOptions* options) {
  options->on_fatal = [this](const Status& failure) {
    exit_code_ = ExitCodeOf(failure, settings_);
    env_->Stop();
  };
  options->reload = [this] { return ReloadForClient(); };
  options->console = ConsoleFiles();
  options->machine = [this] { return Machine(); };
  options->remembers_metrics = true;
  alerts_ = options->alerts;
  options->cluster_name = env_->cluster();
  options->recent_log = [this] { return env_->RecentLog(); };
  options->process_memory_bytes = ProcessMemory;
  options->certificate_ends = [this] { return env_->certificates().Ends(); };
  if (options->auth_required) options->logins.first_admin_token = first_admin.token();
  options->logins.on_first_admin = [this, &first_admin](bool good) {
    const Status shown = first_admin.Show(good);
    if (!shown.ok()) return env_->Log(LogLevel::kError, StrCat("the first admin's token: ", Message(shown)));
    if (good) env_->Log(LogLevel::kWarning, StrCat("no user can log in yet: use the token in ", first_admin.path(), " to create an admin (`quadraft user add NAME --role admin`, docs/security.md)"));
  };
  // A unit with a start timeout gets another minute with each report.
  options->conversion.on_progress = [](const std::string& text) { TellServiceManager(StrCat("EXTEND_TIMEOUT_USEC=60000000\nSTATUS=", text)); };
  options->conversion.on_serving = [] { TellServiceManager("READY=1\nSTATUS="); };
}

int Running::Run(SignalWatch& signals) {
  const std::vector<std::string> unknown = FindUnknownVariables(environ);
  auto plan = PlanStart(settings_);
  if (!plan.ok()) {
    for (const std::string& warning : unknown) Complain(InvalidArgument(warning));  // It may be the cause.
    return Complain(plan.status()), 2;
  }
  plan->warnings.insert(plan->warnings.end(), unknown.begin(), unknown.end());
  if (const Status pinned = plan->pinning.Apply(); !pinned.ok()) return Complain(WithOrigin(pinned, settings_));
  cores_ = plan->cores;
  const net::TlsOptions& tls = plan->env.tls;
  if (!tls.server.certificate.empty()) tls_groups_ = absl::StrJoin(net::TlsGroupsInUse(tls.policy, net::TlsParty::kOthers), ",");
  if (tls.peers != net::TlsFiles()) peer_groups_ = absl::StrJoin(net::TlsGroupsInUse(tls.policy, net::TlsParty::kNodes), ",");
  const std::string data = plan->env.data_dir;
  if (const Status keys = SetMasterKeys(settings_, data, &plan->node); !keys.ok()) return Complain(keys), 2;
  auto env = net::EpollEnv::Create(std::move(plan->env));
  if (!env.ok()) return Complain(env.status()), absl::IsInvalidArgument(env.status()) ? 2 : 1;
  env_ = *std::move(env);
  began_ = env_->clock().WallNow();
  auto* const disk = dynamic_cast<net::FileDisk*>(&env_->disk());
  if (disk != nullptr && settings_.at("preallocate-log").value.front() == "true") disk->PreallocateLog();
  if (SettingInForce& name = settings_.at("cluster-name"); name.value.front() != env_->cluster()) {
    name = {{env_->cluster()}, StrCat(data, "/", net::kClusterNameFile)};
    plan->node.settings = settings_;
  }
  for (const std::string& warning : plan->warnings) env_->Log(LogLevel::kWarning, warning);
  if (const std::string pins = plan->pinning.Describe(); !pins.empty()) env_->Log(LogLevel::kInfo, pins);
  if (settings_.at("data").origin == "default") env_->Log(LogLevel::kInfo, StrCat("a single node, with its data in ./", data));
  const FirstAdmin first_admin(data);
  ConnectToProcess(first_admin, &plan->node);
  const NodeId id = plan->node.id;
  const auto readiness = [this] { return load_is_running_ ? ResponseWhileLoading({.path = "/readyz"}) : node_->ReadyResponse(); };
  DiscoverySelf self{id, plan->node.peer_address, env_->cluster(), "", readiness};
  if (load_ != nullptr) {
    load_->reading.blank_nodes = BlankNodeNotes(FolderOfLoadNotes(data), /*graph=*/"");
    link_ = std::make_unique<InnerLink>(*env_, /*disk=*/nullptr);
    if (const Status opened = link_->OpenPort(AnswerWhileLoading); !opened.ok()) return Complain(opened);
  }
  node_ = std::make_unique<node::Node>(link_ != nullptr ? link_->node_env() : *env_, std::move(plan->node));
  if (const Status started = node_->Start(); !started.ok()) {
    return Complain(Annotate(started, StrCat("node ", id, " cannot start (data: ", data, ")"))), ExitCodeOf(started, settings_);
  }
  self.http_address = node_->http_address();
  const StartOptions options = OptionsOf(settings_);
  discovery_ = std::make_unique<Discovery>(*env_, options.discover, std::move(self), DiscoveryServersOf(options));
  const auto watch = env_->loop().WatchFd(signals.fd(), EPOLLIN, [&](uint32_t) { OnSignal(signals.Next()); });
  load_is_running_ = load_ != nullptr;
  tasks_.Spawn(discovery_->Run());
  tasks_.Spawn(RelieveMemory());
  load_ != nullptr ? loading_.Spawn(LoadFiles()) : AnnounceReadiness();
  env_->Run();
  // A worker may still run a query, an update or a fragment, whose result nobody will take.
  env_->loop().ExpireDeadlines();
  env_->loop().Shutdown();  // No worker may touch the node while it is destroyed.
  loading_.DestroyAll();
  tasks_.DestroyAll();
  discovery_.reset();
  return exit_code_;
}

}  // namespace

int RunStart(const SettingSources& sources) { return RunStart(sources, {}); }

int RunStart(const SettingSources& sources, const std::vector<std::string>& load) {
  TuneAllocator();
  SignalWatch signals;
  auto settings = sources.Read();
  if (!settings.ok()) return Complain(settings.status()), 2;
  Running running(sources, *std::move(settings));
  if (const Status planned = running.PlanLoading(load); !planned.ok()) return Complain(planned), 2;
  return running.Run(signals);
}

}  // namespace quadraft::cli
