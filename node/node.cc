#include "node/node.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "net/http/percent.h"
#include "node/alerts/config.h"
#include "node/auth/browser_login.h"
#include "node/auth/role_limits.h"
#include "node/cluster/handover.h"
#include "node/cluster/joining.h"
#include "node/cluster/members.h"
#include "node/cluster/settings_comparison.h"
#include "node/cluster/shard_agreement.h"
#include "node/http/routes.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/monitoring.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/exec/spill_space.h"

namespace quadraft::node {

Node::Node(Env& env, NodeOptions options) : env_(env), options_(std::move(options)) {}

Node::~Node() {
  if (spill_) spill_->Close();  // What is still there goes at the next start, as after a crash.
  // The reverse of Start: nothing may answer into a part that is gone already.
  tasks_.DestroyAll();
  http_.reset();
  if (replicas_) replicas_->Stop();
}

namespace {

// Of a node that ends on purpose: how long it answers on the connections that there are, and lets its last messages to other nodes leave.
constexpr Duration kLastAnswers = milliseconds(500), kLastWords = milliseconds(20);
constexpr Duration kLastRecords = seconds(1);  // Of the audit log, on their way to the disk.
constexpr Duration kLook = milliseconds(5);
constexpr Duration kAdminLook = seconds(1);    // While there is no admin.
constexpr Duration kFormatsLook = milliseconds(50);  // While a new cluster keeps no accounts yet,
constexpr Duration kFormatsPatience = seconds(5);    // and for so long.
constexpr Duration kMapLook = milliseconds(200);  // While the map of the shards is not in the log.

constexpr std::string_view kSpillFolder = "spill";  // Temporary files of queries.

bool HasCaughtUp(const replica::ReplicaHost& replicas) {
  const std::vector<GroupId> groups = replicas.groups();
  return std::all_of(groups.begin(), groups.end(), [&](GroupId group) { return replicas.status(group).caught_up; });
}

std::string Sorted(std::vector<std::string> entries) {
  std::sort(entries.begin(), entries.end());
  std::string all;
  for (const std::string& entry : entries) StrAppend(&all, entry, "\n");
  return all;
}

// What decides on answers and alerts, by the flags that set it. Limits that follow from a machine's memory and disk may differ.
SettingsComparison::Values SharedSettings(const RuntimeSettings& rules, const NodeOptions& options) {
  SettingsComparison::Values values = {
          {"union-default-graph", StrCat(rules.union_default_graph)},
          {"union-in-updates", StrCat(rules.union_in_updates)},
          {"auth", StrCat(rules.auth_required)},
          {"service-allow", Sorted(rules.service_allow)},
          {"load-allow", Sorted(rules.load_allow)},
          {"load-folder", StrCat(options.remote.read_file != nullptr)},
          {"query-timeout", StrCat(rules.query_timeout.count())},
          {"query-memory-mb", StrCat(rules.query_memory_bytes_max)}};
  if (options.alerts != nullptr) {
    values["alert-rules"] = options.alerts->rules_summary;
    values["alert-receivers"] = options.alerts->receivers_summary;
  }
  return values;
}

}  // namespace

Status Node::Start() {
  started_at_ = env_.clock().WallNow();
  options_.log.on_synced = [this](Duration took) { metrics_.sync_seconds.Observe(took); };
  if (options_.traces.collector) tracer_ = std::make_shared<trace::Tracer>(env_.clock(), env_.random("trace"), options_.traces.sampled_ppm);
  const bool asks = options_.voters.empty() && options_.shards == 0 && Storage::IsNew(env_.disk());
  return asks && !QR_MUTANT("joiner-assumes-one-shard") ? AwaitCluster() : StartMember();
}

Status Node::AwaitCluster() {
  ConnectPeers({});
  joining_ = std::make_unique<Joining>(env_, options_.id, *rpc_);
  QR_RETURN_IF_ERROR(Listen());
  env_.Log(LogLevel::kInfo, StrCat("node ", options_.id, " listens at ", http::UrlOf(http_->address()),
                                   " and waits until `quadraft member add` names it"));
  tasks_.Spawn(Join());
  return OkStatus();
}

Task<void> Node::Join() {
  options_.shards = co_await joining_->LearnShards();
  if (leaving_) co_return;
  if (const Status started = StartMember(); !started.ok()) {
    Fatal(absl::IsResourceExhausted(started) ? Unavailable(started.message()) : started);  // A later start may find space.
    co_return;
  }
  if (!reloaded_) co_return;
  const Status followed = Follow(std::move(reloaded_->first), std::move(reloaded_->second));
  if (!followed.ok()) env_.Log(LogLevel::kError, StrCat("the settings stay as they were at the start: ", followed.message()));
}

Status Node::Listen() {
  auto http = std::make_unique<http::HttpServer>(env_, options_.http);
  QR_RETURN_IF_ERROR(http->Start(options_.http_address, [this](http::Request request, http::ResponseWriter writer) {
    if (leaving_) writer.AlsoSend({{"connection", "close"}});
    if (routes_ == nullptr) return writer.Respond(joining_->Answer(request)).IgnoreError();
    routes_->Handle(std::move(request), std::move(writer));
  }));
  http_ = std::move(http);
  return OkStatus();
}

void Node::ConnectPeers(raft::NodeSet peers) {
  for (const auto* nodes : {&options_.voters, &options_.others}) {
    for (const NodeId node : *nodes) peers.Insert(node);
  }
  peers.Erase(options_.id);
  rpc_ = std::make_unique<RpcEndpoint>(env_, peers.nodes());
}

Status Node::StartMember() {
  const Status started = StartParts();
  if (!absl::IsDataLoss(started)) return started;
  return Annotate(started, StrCat("the disk of node ", options_.id,
                                  " is damaged, and it must not go on with it. Where other nodes hold the data: "
                                  "start a node with --join, a new number and an empty folder, then: quadraft member replace ",
                                  options_.id, " NEW HOST:PORT. Where none does: restore a backup. What was found"));
}

void Node::OpenSpillSpace() {
  spill_ = std::make_shared<sparql::SpillSpace>(env_.disk(), std::string(kSpillFolder), options_.spill_bytes_max);
  const Status removed = spill_->RemoveLeftovers();
  if (removed.ok()) return;
  env_.Log(LogLevel::kWarning, StrCat("temporary files of earlier queries stay in ", kSpillFolder, "/ until the next start: ",
                                      removed.message()));
}

Status Node::OpenStorage() {
  FitToDisk(env_.disk(), &options_.log, &options_.kv, &options_.replica);
  // Held back to an older wire version it may have to go back to the older program, too.
  if (options_.replica.wire_version < replica::kWireVersionCompression) {
    options_.log.compress_from_bytes = SIZE_MAX;
  }
  QR_ASSIGN_OR_RETURN(storage_, Storage::Open(env_, {.id = options_.id,
                                                     .shards = options_.shards,
                                                     .voters = options_.voters,
                                                     .witness = options_.witness,
                                                     .log = options_.log,
                                                     .kv = options_.kv,
                                                     .state = options_.state}));
  return OkStatus();
}

Status Node::OpenReplicas() {
  options_.replica.identity_path = storage_->identity_file();
  options_.replica.shards = static_cast<uint32_t>(storage_->shards().size());
  options_.replica.admits_peer = [this](NodeId from, uint64_t disk, uint32_t shards) { return shard_agreement_->Admits(from, disk, shards); };
  options_.replica.address = options_.peer_address;
  options_.replica.on_fatal = [this](const Status& status) { Fatal(status); };
  options_.replica.on_timer = [this](Duration late) { metrics_.loop_delay_seconds.Observe(late); };
  replicas_ = std::make_unique<replica::ReplicaHost>(env_, options_.id, storage_->log(), options_.replica);
  for (const GroupId group : storage_->groups())
    QR_RETURN_IF_ERROR(replicas_->AddGroup(group, options_.voters, &storage_->Machine(group)));
  if (rpc_ == nullptr) ConnectPeers(replicas_->raft(kDataGroup).configuration().Members());
  shard_agreement_ = std::make_unique<ShardAgreement>(env_, options_.id, options_.voters, *storage_, *replicas_, *rpc_, tasks_,
                                                      [this](const Status& wrong) { Fatal(wrong); });
  return shard_agreement_->CheckFolder(storage_->state(kDataGroup));
}

Status Node::StartParts() {
  QR_RETURN_IF_ERROR(OpenStorage());
  QR_RETURN_IF_ERROR(OpenReplicas());
  settings_ = std::make_unique<SettingsComparison>(env_, options_.id, kDataGroup, *replicas_, *rpc_, tasks_,
                                         SharedSettings(FirstRules(), options_));
  disk_guard_ = std::make_unique<DiskGuard>(env_, options_.id, kDataGroup, *replicas_, *rpc_);
  rules_ = std::make_unique<LiveSettings>(env_, storage_->state(kDataGroup), [this](const RuntimeSettings& rules) {
    for (const meta::ShardRow& shard : storage_->shards()) storage_->state(shard.group).SetRetention(rules.retention);
  });
  QR_RETURN_IF_ERROR(rules_->SetOwn(FirstRules(), options_.settings));
  access_ = std::make_unique<Access>(storage_->state(kDataGroup), *rules_);
  logins_ = std::make_unique<Logins>(env_, *access_, std::move(options_.logins));
  remote_ = std::make_unique<Remote>(env_, options_.remote, *rules_, tracer_.get());
  OpenSpillSpace();
  query_memory_ = std::make_shared<sparql::MemoryPool>(options_.queries_memory_bytes_max);
  resources_ = {.memory = query_memory_,
                .spill = spill_,
                .rules = rules_.get(),
                .access = access_.get(),
                .tracer = tracer_.get(),
                .check_room = [this] { return disk_guard_->CheckRoom(); }};
  MakeShards();
  records_ = std::make_unique<ClusterMetadata>(env_, options_.id, shards_->first(), *replicas_, *rpc_, tasks_);
  QR_RETURN_IF_ERROR(MakeAccounts());
  // No older program knows several shards.
  upgrade_ = std::make_unique<Upgrade>(env_, options_.id, shards_->first(), *replicas_, *records_,
                                       shards_->several() ? replica::kWireVersion : options_.formats_before_upgrade);
  draining_ = std::make_unique<Draining>(env_, *replicas_, tasks_);
  backups_ = std::make_unique<Backups>(env_, *shards_, *replicas_, moments_.get(), options_.replica.snapshot_chunk_bytes,
                                       [this] { return http_->stats().requests; });
  scrub_ = std::make_unique<Scrub>(env_, *storage_, options_.scrub, [this](const Status& damage) { Fatal(damage); });
  queries_ = std::make_unique<Queries>(env_, *shards_, moments_.get(), *remote_, metrics_, resources_);
  mutations_ = std::make_unique<Mutations>(env_, options_.id, shards_->first(), wide_updates_.get(), *rpc_, *remote_, metrics_,
                                           tasks_, resources_, options_.sessions.known);
  members_ = std::make_unique<Members>(env_, options_.id, kDataGroup, *replicas_, same_members_.get());
  cluster_view_ = std::make_unique<ClusterView>(*this);
  monitoring_ = std::make_unique<Monitoring>(*this);
  routes_ = std::make_unique<Routes>(*this);

  if (http_ == nullptr) QR_RETURN_IF_ERROR(Listen());
  if (options_.voters.empty() && replicas_->last_index(kDataGroup) == LogIndex{}) {
    queries_->RefuseLocalReadsUntil([this] { return HasCaughtUp(*replicas_); });
  }
  FollowFormats();
  replicas_->Start();
  settings_->Compare();
  disk_guard_->Start();
  tasks_.Spawn(scrub_->Run());
  monitoring_->Start();
  if (logins_->admits_first_admin() && !storage_->is_witness()) tasks_.Spawn(AwaitFirstAdmin());
  if (shards_->several()) {
    tasks_.Spawn(AgreeOnShards());
    same_members_->Start();
  }
  env_.Log(LogLevel::kInfo, StrCat("node ", options_.id, " serves ", http::UrlOf(http_->address()), " from applied index ",
                                   storage_->Machine(kDataGroup).applied_index(), storage_->is_witness() ? ", as a witness: without data" : ""));
  return OkStatus();
}

Status Node::MakeAccounts() {
  signer_ = std::make_unique<RequestSigner>(shards_->first(), *records_, *logins_);
  resources_.signer = signer_.get();
  if (options_.audit.of != AuditTrailOptions::Of::kNothing && !storage_->is_witness()) {
    audit_ = std::make_unique<AuditTrail>(env_, options_.id, options_.audit, shards_->first(), *records_, *logins_);
    QR_RETURN_IF_ERROR(audit_->Start());
  }
  account_records_ = std::make_unique<AccountRecords>(env_, shards_->first(), *logins_, *records_);
  codes_ = std::make_unique<OneTimeCodes>(env_, *account_records_, *logins_);
  roles_ = std::make_unique<RoleLimits>(env_, shards_->first(), *records_);
  browser_login_ = std::make_unique<BrowserLogin>(env_, *access_, *account_records_, *codes_, *logins_, *signer_);
  accounts_ = std::make_unique<Accounts>(env_, *account_records_, *access_, *logins_, *codes_, *browser_login_);
  return OkStatus();
}

RuntimeSettings Node::FirstRules() const {
  return {.query_timeout = options_.query_timeout,
          .update_timeout = options_.update_timeout,
          .query_memory_bytes_max = options_.query_memory_bytes_max,
          .query_spill_bytes_max = options_.query_spill_bytes_max,
          .union_default_graph = options_.union_default_graph,
          .union_in_updates = options_.union_in_updates,
          .service_allow = options_.remote.service_allow,
          .load_allow = options_.remote.load_allow,
          .auth_required = options_.auth_required,
          .cors_origins = options_.cors_origins,
          .retention = options_.state.retention,
          .slow_query = options_.slow_query,
          .stop_delay = options_.stop_delay};
}

Status Node::Follow(RuntimeSettings rules, SettingsInForce settings) {
  if (!started()) {
    reloaded_.emplace(std::move(rules), std::move(settings));
    return OkStatus();
  }
  const bool locks_out = rules.auth_required && !rules_->own().auth_required && !access_->HasAdmin();
  if (locks_out) return FailedPrecondition(kNoAdmin);
  QR_RETURN_IF_ERROR(rules_->SetOwn(std::move(rules), std::move(settings)));
  ShareSettings();
  return OkStatus();
}

void Node::FollowAlerts(std::shared_ptr<const alerts::Config> config) {
  options_.alerts = config;
  if (!started()) return;
  monitoring_->FollowAlerts(std::move(config));
  ShareSettings();
}

void Node::ShareSettings() {
  settings_->SetOwn(SharedSettings(rules_->own(), options_));
  settings_->Compare();
}

Task<void> Node::AwaitFirstAdmin() {
  bool told = false;
  // A new cluster keeps no accounts in its first moments; one that is being upgraded may not for long, and wants somebody who ends that.
  const MonotonicTime patience = env_.clock().Now() + kFormatsPatience;
  while (true) {
    const MonotonicTime deadline = env_.clock().Now() + kAdminLook;
    const Status fresh = co_await shards_->first().Freshen(deadline);
    const bool admin = access_->HasAdmin();
    const bool may_have_one = replicas_->formats() >= replica::kWireVersionRecords || env_.clock().Now() >= patience;
    const bool tells = fresh.ok() && (admin || (!told && may_have_one));
    if (tells) logins_->TellOfFirstAdmin(!admin);
    if (fresh.ok() && admin) co_return;
    told |= tells;
    const Duration pause = told ? kAdminLook : kFormatsLook;
    co_await Sleep(env_.executor(), pause);
  }
}

void Node::FollowFormats() {
  if (shards_->several() || storage_->is_witness()) return;
  upgrade_->Follow();
  shards_->first().state().OnChange([this] { upgrade_->Follow(); });
  if (options_.formats_before_upgrade < replica::kWireVersion) tasks_.Spawn(upgrade_->FinalizeIfNew());
}

void Node::MakeShards() {
  std::vector<Shards::Part> parts;
  for (const meta::ShardRow& row : storage_->shards()) {
    parts.push_back({.id = row.id,
                     .buckets = row.buckets,
                     .epoch = row.epoch,
                     .shard = std::make_unique<Shard>(env_, options_.id, row.group, *replicas_, storage_->state(row.group), *rpc_,
                                                      options_.sessions)});
  }
  shards_ = std::make_unique<Shards>(std::move(parts), options_.state.dictionary.fingerprint);
  if (!shards_->several()) return;
  oracle_ = std::make_unique<Oracle>(env_, options_.id, *replicas_, storage_->meta(), *rpc_, tasks_);
  oracle_->StayAbove([this] { return shards_->first().state().newest(); });
  transactions_ = std::make_unique<Transactions>(env_, options_.id, *shards_, *oracle_, *rpc_, tasks_, options_.transactions);
  moments_ = std::make_unique<CrossShardSnapshots>(env_, *shards_, *oracle_, *transactions_, tasks_, options_.replica.raft.clock_drift_ppm_max);
  same_members_ = std::make_unique<SameMembers>(env_, options_.id, *replicas_, *rpc_, kDataGroup);
  wide_updates_ = std::make_unique<WideUpdates>(env_, options_.id, *shards_, *moments_, *transactions_, *rpc_, tasks_, *remote_, metrics_,
                                                resources_);
}

Task<void> Node::AgreeOnShards() {
  constexpr GroupId kGroup = meta::MetaData::kMetaGroup;
  const meta::MetaData& map = storage_->meta().data();
  while (map.shards().empty()) {
    if (replicas_->is_leader(kGroup)) {
      co_await Callback<StatusOr<replica::ProposalResult>>([&](auto done) {
        replicas_->Propose(kGroup, meta::EncodeFound(static_cast<uint32_t>(shards_->size())), std::move(done));
      });
    }
    co_await Sleep(env_.executor(), kMapLook);
  }
  if (map.shards() == storage_->shards()) co_return;
  Fatal(FailedPrecondition("the cluster has ", map.shards().size(), " shards, and this node was started with --shards=", shards_->size(),
                           ": start it with an empty folder and the same number"));
}

void Node::Drain(Duration grace, absl::AnyInvocable<void()> done) {
  leaving_ = true;
  if (!started()) return env_.executor().Post([done = std::move(done)]() mutable { done(); });
  tasks_.Spawn(Leave(grace, std::move(done)));
}

Task<void> Node::Leave(Duration grace, absl::AnyInvocable<void()> done) {
  if (const Duration delay = rules_->Now().stop_delay; delay > Duration(0)) co_await Sleep(env_.executor(), delay);
  const MonotonicTime until = env_.clock().Now() + grace;
  const MonotonicTime half = env_.clock().Now() + grace / 2;  // For all groups together.
  for (const GroupId group : replicas_->groups()) co_await HandOver(env_, *replicas_, group, half);
  // A connection that is closed while its next request is on the way leaves a client in doubt. So answers say first that it is over.
  const MonotonicTime told = std::min(until, env_.clock().Now() + kLastAnswers);
  while (http_->stats().connections_open > 0 && env_.clock().Now() < told) co_await Sleep(env_.executor(), kLook);
  co_await Callback<bool>([&](auto stopped) {
    http_->Stop(std::max(until - env_.clock().Now(), Duration(0)), [stopped = std::move(stopped)]() mutable { stopped(true); });
  });
  for (const GroupId group : replicas_->groups()) co_await HandOver(env_, *replicas_, group, until);  // It may have been elected again.
  if (audit_ != nullptr) co_await audit_->Flush(std::max(until, env_.clock().Now() + kLastRecords));
  while (rpc_->answering() > 0 && env_.clock().Now() < until) co_await Sleep(env_.executor(), kLook);
  co_await Sleep(env_.executor(), kLastWords);
  done();
}

void Node::Fatal(const Status& status) {
  if (std::exchange(failed_, true)) return;
  env_.Log(LogLevel::kError, StrCat("node ", options_.id, " cannot go on: ", status.message()));
  // The next start would come to the same place.
  const Status damage = storage_ != nullptr ? storage_->DamageOfStates() : OkStatus();
  if (absl::IsDataLoss(damage)) storage_->SuspectStates(damage).IgnoreError();
  if (options_.on_fatal) options_.on_fatal(status);
}

}  // namespace quadraft::node
