#include "node/node.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/default_shards.h"
#include "core/base/mutant.h"
#include "core/replica/identity.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/auth/browser_login.h"
#include "node/auth/first_admin.h"
#include "node/auth/role_limits.h"
#include "node/backup/increments.h"
#include "node/base/detours.h"
#include "node/base/errors.h"
#include "node/cluster/cluster_identity.h"
#include "node/cluster/compaction.h"
#include "node/cluster/departures.h"
#include "node/cluster/joining.h"
#include "node/cluster/leader_job.h"
#include "node/cluster/members.h"
#include "node/cluster/newcomers.h"
#include "node/cluster/settings_comparison.h"
#include "node/cluster/shard_agreement.h"
#include "node/feature/context.h"
#include "node/feature/feature.h"
#include "node/http/handlers.h"
#include "node/http/prefixes.h"
#include "node/http/routes.h"
#include "node/keys/keys.h"
#include "node/keys/sealed_env.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/monitoring.h"
#include "node/placement/local_replicas.h"
#include "node/placement/plan_redaction.h"
#include "node/shutdown.h"
#include "node/txn/changes.h"
#include "sparql/distributed/star_estimates.h"
#include "sparql/entailment/ontology_cache.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/exec/spill_space.h"
#include "sparql/planner/plan_memory.h"

namespace quadraft::node {

Node::Node(Env& env, NodeOptions options)
    : sealed_env_(options.master_keys == nullptr ? nullptr : std::make_shared<SealedEnv>(env, *options.master_keys)),
      detour_env_(MakeDetourEnv(sealed_env_ != nullptr ? *sealed_env_ : env, options)),
      env_(detour_env_ != nullptr ? *detour_env_ : (sealed_env_ != nullptr ? *sealed_env_ : env)),
      options_(std::move(options)) {}

std::unique_ptr<DetourEnv> Node::MakeDetourEnv(Env& env, const NodeOptions& options) {
  // A node that is held back to an older wire version sends nothing that such a program would not.
  if (!options.detours || options.replica.wire_version < replica::kWireVersionElastic) return nullptr;
  const auto members = [this]() -> const raft::Configuration* {
    return replicas_ != nullptr && replicas_->HasGroup(kSystemGroup) ? &replicas_->raft(kSystemGroup).configuration() : nullptr;
  };
  Detours::Members known{.contains = [members](NodeId node) { return members() != nullptr && members()->IsMember(node); },
                         .list = [members] { return members() != nullptr ? members()->Members().nodes() : std::vector<NodeId>(); }};
  return std::make_unique<DetourEnv>(env, options.id, std::move(known));
}

Node::~Node() {
  if (spill_) spill_->Close();  // What is still there goes at the next start, as after a crash.
  // The reverse of Start: nothing may answer into a part that is gone already.
  tasks_.DestroyAll();
  http_.reset();
  if (replicas_) replicas_->Stop();
}

namespace {

constexpr std::string_view kSpillFolder = "spill";  // Temporary files of queries.

Task<StatusOr<std::string>> NoSignature() { co_return std::string(); }

// In a large cluster, a node announces its start only to the system group's voters and to its
// partners. Any other node learns of it from the refusal of its next call.
raft::NodeSet NodesToGreet(NodeId self, const raft::Configuration& members, const txn::RecordTable& records) {
  if (!members.has_many_learners()) return members.Members();
  raft::NodeSet nodes(members.voters());
  const placement::Directory directory = placement::ReadDirectory(records).value_or(placement::Directory());
  for (const placement::ShardRow& row : directory.shards) {
    if (!row.NeedsReplicaOn(self)) continue;
    for (const NodeId voter : row.voters) nodes.Insert(voter);
  }
  return nodes;
}

// Once the founders have admitted each other, the folder says who they are. With other flags, a
// founder whose log is still empty would found a second cluster.
StatusOr<std::vector<NodeId>> FoundersOf(Disk& disk, const NodeOptions& options) {
  QR_ASSIGN_OR_RETURN(const auto identity, replica::ReadIdentity(disk, options.replica.identity_path));
  if (!identity || !identity->admitted || identity->founders.size() <= 1 || !identity->founders.contains(options.id)) return options.voters;
  std::vector<NodeId> founders;
  for (const auto& [node, contact] : identity->founders) founders.push_back(node);
  return founders;
}

// The node is alive, so that a supervisor does not restart it while its key provider is silent.
http::Response AnswerWithoutKey(const http::Request& request) {
  const std::string_view why = "the node waits for the provider of its master key";
  if (request.path == "/livez") return TextResponse(200, "ok\n");
  if (request.path == "/readyz") return TextResponse(503, StrCat("[-]storage failed: ", why, "\n"));
  return ErrorResponse(Unavailable("nothing was done: ", why), http::Find(request.headers, "accept"));
}

Task<Status> PrepareMemberChange(Newcomers& newcomers, Keys& keys, const replica::ReplicaHost& replicas,
                                 std::function<void(NodeId)> record_departure, const MembersRequest& request) {
  QR_CO_RETURN_IF_ERROR(co_await newcomers.Check(request));
  QR_CO_RETURN_IF_ERROR(co_await keys.CheckNewMembers(request.added));
  for (const auto& [kind, node] : request.change.changes) {
    if (kind == raft::ChangeKind::kRemove && replicas.raft(kSystemGroup).configuration().IsMember(node)) record_departure(node);
  }
  co_return OkStatus();
}

Status CheckHasMasterKey(const SettingsInForce& settings, const NodeOptions& options) {
  const auto own = settings.find("encryption");
  if (options.master_keys != nullptr || own == settings.end() || own->second.value.front() != "on") return OkStatus();
  return InvalidArgument(own->second.origin, ": encryption needs --master-key; `quadraft keys generate` makes a key");
}

}  // namespace

Status Node::Start() {
  lifecycle_.started_at = env_.clock().WallNow();
  options_.log.on_synced = [this](Duration took) {
    metrics_.sync_seconds.Observe(took);
    if (storage_ != nullptr) storage_->kv().budget()->NoteCommit();
  };
  if (options_.traces.collector) tracer_ = std::make_shared<trace::Tracer>(env_.clock(), env_.random("trace"), options_.traces.sampled_ppm);
  http_ = std::make_unique<http::HttpServer>(env_, options_.http);
  QR_RETURN_IF_ERROR(CheckHasMasterKey(options_.settings, options_));
  return sealed_env_ != nullptr ? StartSealed() : StartUnlocked();
}

Status Node::StartUnlocked() {
  AnnounceClusterId(env_, options_.cluster_name);
  const bool asks = options_.voters.empty() && (options_.shards == 0 || options_.placement.replicas > 0) && Storage::IsNew(env_.disk());
  return asks && !QR_MUTANT("joiner-assumes-one-shard") ? AwaitCluster() : StartMember();
}

Status Node::AwaitCluster() {
  // Without its key, the node would fail only after a cluster has added it.
  QR_RETURN_IF_ERROR(seal::CheckReadable(env_.disk()));
  ConnectPeers({});
  joining_ = std::make_unique<Joining>(env_, options_.id, *rpc_);
  AnswerAsNewcomer(*rpc_, options_.replica.wire_version);
  // A leader that has just added this node would take a missing handler for an older program.
  if (options_.sessions.known) {
    rpc_->Handle(RpcMethod::kDescribe, [](NodeId, std::string_view, RpcEndpoint::Reply reply) { reply(Unavailable("it is still joining")); });
  }
  AnswerKeyTrials(env_, tasks_, *rpc_, sealed_env_ == nullptr ? nullptr : &sealed_env_->folder());
  QR_RETURN_IF_ERROR(Listen());
  env_.Log(LogLevel::kInfo, StrCat("node ", options_.id, " listens at ", http::UrlOf(http_->address()),
                                   " and waits until `quadraft member add` names it"));
  tasks_.Spawn(Join());
  return OkStatus();
}

Task<void> Node::Join() {
  const ShardCount count = co_await joining_->LearnShards();
  options_.shards = count.shards;
  joins_elastic_ = count.elastic;
  joins_dense_ = count.dense;
  if (!lifecycle_.leaving) FinishLateStart(StartMember());
}

Status Node::StartConversion() {
  QR_RETURN_IF_ERROR(Listen());
  tasks_.Spawn(Convert());
  return OkStatus();
}

Task<void> Node::Convert() {
  const Status converted = co_await conversion_->Run();
  if (lifecycle_.leaving) co_return;
  FinishLateStart(converted.ok() ? WithRepairAdvice(StartParts()) : converted);
  if (started_ && options_.conversion.on_serving) options_.conversion.on_serving();
}

void Node::FinishLateStart(const Status& started) {
  // A later start may find space.
  if (!started.ok()) return Fatal(absl::IsResourceExhausted(started) ? Unavailable(started.message()) : started);
  if (!started_ || !reloaded_) return;
  const Status followed = Follow(std::move(reloaded_->first), std::move(reloaded_->second));
  if (!followed.ok()) env_.Log(LogLevel::kError, StrCat("the settings stay as they were at the start: ", followed.message()));
}

Status Node::Listen() {
  if (std::exchange(listens_, true)) return OkStatus();
  return http_->Start(options_.http_address, [this](http::Request request, http::ResponseWriter writer) {
    if (lifecycle_.leaving) writer.AlsoSend({{"connection", "close"}});
    if (routes_ != nullptr) return routes_->Handle(std::move(request), std::move(writer));
    if (awaits_key_) return SendResponse(writer, AnswerWithoutKey(request));
    writer.Respond(joining_ != nullptr ? joining_->Answer(request) : conversion_->Answer(request)).IgnoreError();
  });
}

void Node::ConnectPeers(raft::NodeSet peers) {
  for (const auto* nodes : {&options_.voters, &options_.others}) {
    for (const NodeId node : *nodes) peers.Insert(node);
  }
  peers.Erase(options_.id);
  rpc_ = std::make_unique<RpcEndpoint>(env_, peers.nodes());
}

Status Node::StartMember() {
  if (const Status opened = OpenStorage(); !opened.ok()) return WithRepairAdvice(opened);
  conversion_ = std::make_unique<StorageConversion>(env_, options_.id, *storage_, options_.conversion);
  return conversion_->Begin() ? StartConversion() : WithRepairAdvice(StartParts());
}

Status Node::WithRepairAdvice(const Status& started) const {
  if (!absl::IsDataLoss(started)) return started;
  return Annotate(started, StrCat("the disk of node ", options_.id,
                                  " is damaged, so the node must not run on it. If other nodes hold the data, "
                                  "start a node with --join, a new number and an empty folder, then: quadraft member replace ",
                                  options_.id, " NEW HOST:PORT. Otherwise restore a backup. The damage"));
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
  const bool founds_elastic = options_.placement.replicas > 0 && joining_ == nullptr;
  if (options_.witness && (founds_elastic || joins_elastic_)) {
    return FailedPrecondition("a cluster with --replicas has no witnesses: start node ", options_.id, " with --weight 0 if it is to hold no data");
  }
  uint32_t shards = options_.shards;
  if (founds_elastic) shards = (shards == 0 ? kDefaultElasticShards : shards) | kFoundedElastic;
  // A node that joins without asking its cluster cannot know whether an older program must follow it.
  const bool dense_if_new = !options_.voters.empty() || joins_dense_ || options_.formats_before_upgrade >= kFormatsWithDenseLayout;
  // A store whose quads are all still in the log is empty, and would become dense without a conversion.
  if (!options_.conversion.enabled && !Storage::IsNew(env_.disk())) options_.state.dictionary.dense_if_empty = false;
  QR_ASSIGN_OR_RETURN(storage_, Storage::Open(env_, {.id = options_.id,
                                                     .shards = shards,
                                                     .voters = options_.voters,
                                                     .witness = options_.witness,
                                                     .log = options_.log,
                                                     .kv = options_.kv,
                                                     .state = options_.state,
                                                     .elastic = founds_elastic || joins_elastic_,
                                                     .dense_if_new = dense_if_new,
                                                     .held_back = options_.replica.wire_version < kFormatsWithDenseLayout}));
  // The node may have stopped before it could mark its folder. If that fails now, MemberLayouts reports it.
  const bool finalized = Upgrade::FormatsIn(storage_->state(kSystemGroup), 0) >= kFormatsWithDenseLayout;
  if (finalized) storage_->AllowDense().IgnoreError();
  if (options_.placement.replicas > 0 && !storage_->elastic()) {
    env_.Log(LogLevel::kWarning, "--replicas has no effect on a cluster that was founded without it: run `quadraft cluster grow`");
  }
  return OkStatus();
}

Status Node::OpenReplicas() {
  options_.replica.identity_path = storage_->identity_file();
  options_.replica.shards = storage_->founding_number();
  options_.replica.admits_peer = [this](NodeId from, uint64_t disk, uint32_t shards) { return shard_agreement_->Admits(from, disk, shards); };
  options_.replica.may_cut_log = [this](GroupId group, LogIndex point, Duration waited) { return backups_->MayCutLog(group, point, waited); };
  options_.replica.address = options_.peer_address;
  options_.replica.on_fatal = [this](const Status& status) { Fatal(status); };
  options_.replica.on_timer = [this](Duration late) { metrics_.loop_delay_seconds.Observe(late); };
  QR_ASSIGN_OR_RETURN(options_.voters, FoundersOf(env_.disk(), options_));
  replicas_ = std::make_unique<replica::ReplicaHost>(env_, options_.id, storage_->log(), options_.replica);
  for (const GroupId group : storage_->groups()) {
    // LocalReplicas adds the shards of an elastic cluster.
    if (storage_->elastic() && group != kSystemGroup && group != meta::MetaData::kMetaGroup) continue;
    QR_RETURN_IF_ERROR(replicas_->AddGroup(group, options_.voters, &storage_->Machine(group)));
  }
  if (rpc_ == nullptr) ConnectPeers(NodesToGreet(options_.id, replicas_->raft(kSystemGroup).configuration(), storage_->state(kSystemGroup).records()));
  shard_agreement_ = std::make_unique<ShardAgreement>(env_, options_.id, options_.voters, *storage_, *replicas_, *rpc_, tasks_,
                                                      [this](const Status& wrong) { Fatal(wrong); });
  return shard_agreement_->CheckFolder(storage_->state(kSystemGroup));
}

Status Node::StartParts() {
  QR_RETURN_IF_ERROR(OpenReplicas());
  QR_RETURN_IF_ERROR(MakeResources());
  MakeShards();
  MakeTransactions();
  QR_RETURN_IF_ERROR(MakeClusterParts());
  MakeServices();
  MakeWatchers();
  MakeRoutes();
  QR_RETURN_IF_ERROR(Listen());
  started_ = true;
  StartBackgroundWork();
  env_.Log(LogLevel::kInfo, StrCat("node ", options_.id, " serves ", http::UrlOf(http_->address()), " from applied index ",
                                   storage_->Machine(kSystemGroup).applied_index(), storage_->is_witness() ? ", as a witness: without data" : ""));
  return OkStatus();
}

Status Node::MakeResources() {
  comparison_ = std::make_unique<SettingsComparison>(env_, options_.id, kSystemGroup, *replicas_, *rpc_, tasks_,
                                         SharedSettings(InitialSettings(options_), options_));
  disk_guard_ = std::make_unique<DiskGuard>(env_, options_.id, kSystemGroup, *replicas_, *rpc_);
  live_settings_ = std::make_unique<LiveSettings>(env_, storage_->state(kSystemGroup), [this](const RuntimeSettings&) { ConfigureStates(); });
  QR_RETURN_IF_ERROR(live_settings_->SetOwn(InitialSettings(options_), options_.settings));
  access_ = std::make_unique<Access>(storage_->state(kSystemGroup), *live_settings_);
  if (storage_->is_witness()) access_->AssumeDatasetsExist();
  logins_ = std::make_unique<Logins>(env_, *access_, std::move(options_.logins));
  remote_ = std::make_unique<Remote>(env_, options_.remote, *live_settings_, tracer_.get());
  OpenSpillSpace();
  query_memory_ = std::make_shared<sparql::MemoryPool>(options_.queries_memory_bytes_max);
  resources_ = {.memory = query_memory_,
                .spill = spill_,
                .rules = live_settings_.get(),
                .access = access_.get(),
                .tracer = tracer_.get(),
                .check_room = [this] { return disk_guard_->CheckRoom(); },
                .metrics = &metrics_,
                .helpers = options_.query_helpers,
                .eager_fast_paths = options_.eager_fast_paths,
                .fragment_cache = std::make_shared<sparql::FragmentCache>(),
                .served_fragments = [this] { return remote_shards_->service().running_fragments(); }};
  resources_.plan_memories = std::make_shared<sparql::PlanMemories>();
  resources_.estimates = std::make_shared<sparql::EstimateCache>();
  resources_.observe_operators = OperatorObserverOf(metrics_);
  resources_.ontologies = std::make_shared<sparql::OntologySource>(sparql::OntologySource{.cache = std::make_shared<sparql::OntologyCache>()});
  return OkStatus();
}

Status Node::MakeClusterParts() {
  snapshots_ = std::make_unique<ReadSnapshots>(env_, *shards_, cross_shard_snapshots_.get());
  metadata_ = std::make_unique<ClusterMetadata>(env_, options_.id, shards_->system(), *replicas_, *rpc_, tasks_);
  for (const Feature* feature : options_.further_features) metadata_->kinds().Declare(feature->state);
  identity_ = std::make_unique<ClusterIdentity>(env_, options_.cluster_name, shards_->system().state(), *replicas_, tasks_);
  QR_RETURN_IF_ERROR(MakeAccounts());
  // No program before the one with records knows several shards, and none before wire version 15 an elastic cluster.
  const uint32_t least = storage_->elastic() ? replica::kWireVersionElastic : shards_->several() ? replica::kWireVersionRecords : 0;
  upgrade_ = std::make_unique<Upgrade>(env_, options_.id, *shards_, *replicas_, *metadata_, std::max(least, options_.formats_before_upgrade));
  layouts_ = std::make_unique<MemberLayouts>(env_, options_.id, *storage_, *conversion_, *replicas_, *rpc_);
  upgrade_->Use(*layouts_);
  draining_ = std::make_unique<Draining>(env_, *replicas_, tasks_);
  jobs_ = &services_.Add<LeaderJobs>(env_, tasks_, *shards_);
  QR_RETURN_IF_ERROR(MakePlacement());
  FollowFormats();
  return OkStatus();
}

void Node::MakeServices() {
  MakeChanges();
  backups_ = std::make_unique<Backups>(env_, *shards_, *replicas_, *snapshots_, options_.replica.snapshot_chunk_bytes,
                                       [this] { return http_->stats().requests; });
  backups_->Use(metadata_->kinds());
  backups_->Use(*remote_shards_, replicas_->throttle());
  if (!storage_->is_witness()) {
    backups_->Use(*ranges_);
    backups_->Use(std::make_shared<Increments>(Increments::Parts{*ranges_, *oracle_, *holds_, metadata_->kinds()}));
    ConfigureStates();
  }
  scrub_ = std::make_unique<Scrub>(env_, *storage_, options_.scrub, [this](const Status& damage) { Fatal(damage); });
  const auto redact = [this](const ErasureRequest& request) { return BeforeErasure(request); };
  const auto forget = [this] {
    placement_->ForgetJournaledWrites();
    queries_->shapes().Clear();
    queries_->slow().Clear();
    resources_.ontologies->cache->Clear();
    mutations_->ForgetErased();
    ranges_->DropChangeReadings();
    for (const auto& service : services_.hooks()) service->ForgetErased();
  };
  const auto renew = [this] { return AdoptPartitionPlan(*storage_, *shards_); };
  compaction_ = std::make_unique<Compaction>(LocalCompaction::Parts{env_, options_.id, *storage_, *replicas_, *shards_, forget, renew}, *rpc_, redact);
  remote_shards_->service().LimitFragments([this] { return resources_.Limits(env_, MonotonicTime::max()); });
  queries_ = std::make_unique<Queries>(env_, *snapshots_, *remote_, metrics_, resources_);
  mutations_ = std::make_unique<Mutations>(Mutations::Parts{.env = env_,
                                                            .self = options_.id,
                                                            .tasks = tasks_,
                                                            .shards = *shards_,
                                                            .snapshots = *snapshots_,
                                                            .transactions = *transactions_,
                                                            .oracle = *oracle_,
                                                            .remote_shards = *remote_shards_,
                                                            .disk_guard = *disk_guard_,
                                                            .rpc = *rpc_,
                                                            .remote = *remote_,
                                                            .metrics = metrics_,
                                                            .resources = resources_,
                                                            .sessions_known = options_.sessions.known,
                                                            .changes = changes_.get(),
                                                            .batches = options_.batches,
                                                            .metadata = metadata_.get()});
  members_ = std::make_unique<Members>(env_, options_.id, kSystemGroup, *replicas_, same_members_.get(), options_.peer_address);
  newcomers_ = std::make_unique<Newcomers>(env_, options_.id, options_.replica.wire_version, *replicas_, *identity_, *rpc_, tasks_);
  members_->CheckWith([this](const MembersRequest& request) {
    const auto record_departure = [this](NodeId node) { tasks_.Spawn(RecordDeparture(env_, shards_->system(), *metadata_, node)); };
    return PrepareMemberChange(*newcomers_, services_.Get<Keys>(), *replicas_, record_departure, request);
  });
  placement_->TakeOver(*members_);
}

void Node::StartBackgroundWork() {
  if (options_.voters.empty() && replicas_->last_index(kSystemGroup) == LogIndex{}) {
    snapshots_->RefuseLocalReadsUntil([this] { return HasCaughtUp(*shards_, *replicas_); });
  }
  if (options_.formats_before_upgrade < replica::kWireVersion && !storage_->is_witness()) tasks_.Spawn(upgrade_->FinalizeIfNew());
  replicas_->Start();
  identity_->Follow();
  placement_->Start();
  comparison_->Compare();
  disk_guard_->Start();
  tasks_.Spawn(scrub_->Run());
  monitoring_->Start();
  for (const auto& service : services_.hooks()) service->Start();
  if (logins_->admits_first_admin() && !storage_->is_witness())
    tasks_.Spawn(AwaitFirstAdmin(env_, *replicas_, shards_->system(), *access_, *logins_));
  if (same_members_ != nullptr) {
    tasks_.Spawn(AgreeOnShards());
    same_members_->Start();
  }
}

Status Node::MakeAccounts() {
  signer_ = std::make_unique<RequestSigner>(shards_->system(), *metadata_, *logins_);
  resources_.signer = signer_.get();
  remote_shards_->SetSignatures({.sign =
                                     [this](std::string text, MonotonicTime deadline) {
                                       return access_->required() ? signer_->SignRead(std::move(text), deadline) : NoSignature();
                                     },
                                 .check = [this](std::string_view text, std::string_view signature) {
                                   return !access_->required() || signer_->IsSignedRead(text, signature);
                                 },
                                 .required = [this] { return access_->required(); }});
  if (options_.audit.of != AuditTrailOptions::Of::kNothing && !storage_->is_witness()) {
    audit_ = std::make_unique<AuditTrail>(env_, options_.id, options_.audit, shards_->system(), *metadata_, *logins_);
    QR_RETURN_IF_ERROR(audit_->Start());
  }
  account_records_ = std::make_unique<AccountRecords>(env_, shards_->system(), *logins_, *metadata_);
  codes_ = std::make_unique<OneTimeCodes>(env_, *account_records_, *logins_);
  roles_ = std::make_unique<RoleLimits>(env_, shards_->system(), *metadata_);
  browser_login_ = std::make_unique<BrowserLogin>(env_, *access_, *account_records_, *codes_, *logins_, *signer_);
  accounts_ = std::make_unique<Accounts>(env_, *account_records_, *access_, *logins_, *codes_, *browser_login_);
  return OkStatus();
}

Status Node::Follow(RuntimeSettings rules, SettingsInForce settings) {
  QR_RETURN_IF_ERROR(CheckHasMasterKey(settings, options_));
  if (!started()) {
    reloaded_.emplace(std::move(rules), std::move(settings));
    return OkStatus();
  }
  const bool locks_out = rules.auth_required && !live_settings_->own().auth_required && !access_->HasAdmin();
  if (locks_out) return FailedPrecondition(kNoAdmin);
  QR_RETURN_IF_ERROR(live_settings_->SetOwn(std::move(rules), std::move(settings)));
  services_.Get<Keys>().OnRecordsChanged();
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
  comparison_->SetOwn(SharedSettings(live_settings_->own(), options_));
  comparison_->Compare();
}

Task<void> Node::AgreeOnShards() {
  const Status agreed = co_await FoundShardMap(env_, *replicas_, *storage_);
  if (!agreed.ok()) Fatal(agreed);
}

void Node::Drain(Duration grace, absl::AnyInvocable<void()> done) {
  lifecycle_.leaving = true;
  if (!started()) return env_.executor().Post([done = std::move(done)]() mutable { done(); });
  const ShutdownParts parts{.env = env_, .replicas = *replicas_, .rpc = *rpc_, .server = *http_, .audit = audit_.get(),
                            .backups = backups_.get(), .services = &services_.hooks()};
  tasks_.Spawn(ShutDown(parts, live_settings_->Now().stop_delay, grace, std::move(done)));
}

void Node::Fatal(const Status& status) {
  if (std::exchange(lifecycle_.failed, true)) return;
  env_.Log(LogLevel::kError, StrCat("node ", options_.id, " cannot go on: ", status.message()));
  // The next start would come to the same place.
  const Status damage = storage_ != nullptr ? storage_->DamageOfStates() : OkStatus();
  if (absl::IsDataLoss(damage)) storage_->SuspectStates(damage).IgnoreError();
  if (options_.on_fatal) options_.on_fatal(status);
}

}  // namespace quadraft::node
