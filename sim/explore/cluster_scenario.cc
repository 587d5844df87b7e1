#include "sim/explore/cluster_scenario.h"

#include <utility>

#include "sim/checkers/backup_checker.h"
#include "sim/checkers/committed_log.h"
#include "sim/checkers/cut_checker.h"
#include "sim/checkers/elastic_checker.h"
#include "sim/checkers/quiet_checker.h"
#include "sim/checkers/raft_checker.h"
#include "sim/checkers/replica_checker.h"
#include "sim/checkers/shard_history.h"
#include "sim/checkers/state_checker.h"
#include "sim/cluster/cluster_keys.h"
#include "sim/explore/key_changes.h"
#include "sim/explore/large_update.h"
#include "sim/explore/server_command.h"
#include "sim/workloads/client_workload.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {

namespace {

constexpr int64_t kSessionsPlain = 4096, kSessionTimeoutPlain = 3'600'000;  // As of nodes.

constexpr int64_t kAllNodesMask = 0xffff;  // It has a bit for each node.

// A fingerprint that makes terms collide all the time.
Hash128 OneOfSixtyFour(std::string_view bytes) { return {0, Fingerprint64(bytes) % 64}; }

int64_t PlainSliceItems(Random&) { return 2048; }

// Nearly full disks have this much left: the disk guard is on, and the log still has room.
constexpr uint64_t kNearlyFullBytes = kReserveBytesMax + (32u << 20);

// The nodes of an elastic cluster hear within this time that the disks of others are nearly full.
constexpr Duration kFullDisksKnown = milliseconds(1500);

// A new cluster without faults has elected its leaders by this time.
constexpr Duration kFoundedAfter = seconds(3);

// Half of the clusters have one shard. Few have many, as those runs cost more.
int64_t DrawShards(Random& random) {
  const int64_t few = random.OneIn(2) ? 1 : random.Between(2, 7);
  return random.OneIn(24) ? DrawManyShards(random) : few;
}

// These rows take effect only if `replicas` is not zero.
SettingTable ElasticRows() {
  return {
      {"replicas", "copies of each shard; 0: the cluster is a classic one", 0, 7, 0, nullptr},
      {"elastic.grow-ms", "the cluster begins as a classic one and is grown at this time; 0: it is founded as an elastic one", 0, 60'000, 0,
       [](Random& random) { return random.OneIn(3) ? random.Between(1200, 3000) : 0; }},
      {"elastic.zones", "zones that the nodes are dealt out to", 0, 100, 0,
       [](Random& random) { return random.OneIn(2) ? 0 : random.Between(2, 4); }},
      {"elastic.weightless", "1: the last founder has the weight 0", 0, 1, 0, [](Random& random) { return int64_t{random.OneIn(4)}; }},
      {"elastic.report-ms", "between two reports of a node, and two plans", 10, 10'000, 100,
       [](Random& random) { return random.Between(50, 250); }},
      {"elastic.dead-after-s", "the replicas of a node that is silent for so long are rebuilt", 1, 10, 3,
       [](Random& random) { return random.Between(1, 4); }},
      {"elastic.history-s", "for which replicas keep old versions, in classic clusters too", 0, 300, 300,
       [](Random& random) { return random.OneIn(2) ? 300 : random.Between(0, 2); }},
      {"elastic.cuts", "1: splits, merges and moves are among the faults in any case", 0, 1, 0, [](Random& random) { return int64_t{random.OneIn(4)}; }},
      {"elastic.repartitions", "1: with elastic.cuts, so are changes of the partitioner", 0, 1, 0, nullptr},
      {"elastic.calm", "1: there are no other faults than these, and clients may get no errors", 0, 1, 0, nullptr},
      {"elastic.partitioner", "of a cluster that is founded as an elastic one; 0: hash, 1: prefix, 2: range, 3: locality, 4: predicate, 5: hybrid, 6: subjects", 0, 6, 0, nullptr},
      {"elastic.shard-quads", "the placer splits a shard with more quads; 0: the default", 0, 1'000'000, 0,
       [](Random& random) { return random.OneIn(4) ? random.Between(16, 100) : 0; }},
      {"elastic.shard-load", "with such a limit, it also splits a shard with more requests a second", 0, 1'000'000, 0,
       [](Random& random) { return random.OneIn(2) ? random.Between(20, 200) : 0; }},
      {"elastic.merge-after-s", "with such a limit, the placer merges neighbours that stay small for so long", 1, 3600, 3600,
       [](Random& random) { return random.Between(1, 3); }},
  };
}

ElasticOptions MakeElasticOptions(const Settings& settings) {
  const auto history_s = static_cast<uint64_t>(settings["elastic.history-s"]);
  if (!settings.IsElastic()) return {.history_s = history_s};
  return {.replicas = static_cast<uint32_t>(settings["replicas"]),
          .grows = settings["elastic.grow-ms"] != 0,
          .zones = static_cast<uint64_t>(settings["elastic.zones"]),
          .weightless = settings["elastic.weightless"] != 0 && settings["nodes"] > settings["replicas"],
          .report_interval = milliseconds(settings["elastic.report-ms"]),
          .dead_after_s = static_cast<uint64_t>(settings["elastic.dead-after-s"]),
          .history_s = history_s,
          .shard_quads = static_cast<uint64_t>(settings["elastic.shard-quads"]),
          .shard_load = static_cast<uint64_t>(settings["elastic.shard-load"]),
          .merge_after_s = static_cast<uint64_t>(settings["elastic.merge-after-s"]),
          .partitioner = static_cast<size_t>(settings["elastic.partitioner"])};
}

// The groups of the shards of a classic cluster. The meta group has the number 2.
std::vector<GroupId> ClassicGroups(uint32_t shards) {
  std::vector<GroupId> groups = {node::kSystemGroup};
  for (uint64_t group = 3; group < 2 + shards; ++group) groups.emplace_back(group);
  return groups;
}

// Only a classic cluster has folders that are older than the run.
LogIndex FirstIndex(const Settings& settings) {
  return MakeElasticOptions(settings).founds() ? LogIndex{} : LogIndex{static_cast<uint64_t>(settings["log.first-index"])};
}

ClusterOptions MakeOptions(const Settings& settings, std::string_view first_admin_token = {}) {
  ClusterOptions options;
  options.first_admin_token = first_admin_token;
  options.nodes = static_cast<int>(settings["nodes"]);
  options.shards = static_cast<uint32_t>(settings["shards"]);
  options.sealed = settings["sealed"] != 0;
  options.one_leader = settings["shards.one-leader"] != 0;
  options.first_index = FirstIndex(settings);
  options.elastic = MakeElasticOptions(settings);
  options.transactions.outcomes_kept = milliseconds(settings["shards.outcomes-ms"]);
  options.segment_bytes = static_cast<uint64_t>(settings["log.segment-bytes"]);
  options.replica = settings.ReplicaOptions();
  // A leader that is moved could not be told from an election.
  if (settings["large-update.kb"] != 0) options.replica.placement_interval = Duration(0);
  options.kv.write_buffer_bytes = static_cast<size_t>(settings["kv.write-buffer-bytes"]);
  options.kv.table_bytes = static_cast<size_t>(settings["kv.table-bytes"]);
  options.state.retention = static_cast<uint64_t>(settings["state.retention"]);
  options.state.retention_of_few = 8 * options.state.retention;
  options.state.index.recent_rows_max = static_cast<size_t>(settings["state.recent-rows"]);
  options.state.index.block_rows = static_cast<uint32_t>(settings["state.block-rows"]);
  options.state.applied_items_per_slice = static_cast<size_t>(settings["state.slice-items"]);
  options.layouts = {.bucketed = static_cast<uint64_t>(settings["layout.bucketed"]),
                     .converts = settings["layout.converts"] != 0,
                     .items_per_step = static_cast<size_t>(settings["layout.step-items"]),
                     .interrupted = settings["layout.interrupted"] != 0};
  options.sessions.sessions_max = static_cast<size_t>(settings["session.max"]);
  options.sessions.timeout = milliseconds(settings["session.timeout-ms"]);
  options.query_memory_bytes_max = static_cast<size_t>(settings["query.memory-kb"]) << 10;
  options.queries_memory_bytes_max = static_cast<size_t>(settings["query.all-memory-kb"]) << 10;
  options.query_spill_bytes_max = static_cast<uint64_t>(settings["query.spill-kb"]) << 10;
  if (settings["state.terms-collide"] != 0) options.state.dictionary.fingerprint = &OneOfSixtyFour;
  return options;
}

}  // namespace

int64_t DrawManyShards(Random& random) { return random.OneIn(4) ? kShardsDrawnMax : random.Between(8, 24); }

// Indexes that soon need another byte as varints, or more than 32 bits.
int64_t DrawHighIndex(Random& random) {
  static constexpr int kBits[] = {14, 21, 28, 31, 32, 35, 42};
  const int bits = kBits[random.Below(std::size(kBits))];
  return (int64_t{1} << bits) - random.Between(1, 100);
}

int64_t DrawCompaction(Random& random) { return random.OneIn(4) ? random.Between(1, 2) : 0; }

SettingTable WithClusterSettings(SettingTable more) {
  SettingTable all = WithServerSettings({
      {"shards", "of the dataset", 1, 256, 1, DrawShards},
      {"shards.one-leader", "1: one node is to lead every shard", 0, 1, 0, [](Random& random) { return int64_t{random.OneIn(12)}; }},
      {"log.first-index", "the logs of the shards begin after this index", 0, int64_t{1} << 43, 0,
       [](Random& random) { return random.OneIn(12) ? DrawHighIndex(random) : 0; }},
      {"layout.bucketed", "bit i: node i + 1 begins with a store in the bucketed layout", 0, kAllNodesMask, 0,
       [](Random& random) { return random.OneIn(2) ? 0 : random.OneIn(2) ? kAllNodesMask : random.Between(1, kAllNodesMask); }},
      {"layout.converts", "1: such a node converts its store when it is restarted", 0, 1, 1, [](Random& random) { return int64_t{!random.OneIn(3)}; }},
      {"layout.step-items", "terms or rows in one step of a conversion", 1, 65'536, 65'536,
       [](Random& random) { return random.Between(32, 512); }},
      {"layout.interrupted", "1: nodes crash during some conversions", 0, 1, 0, [](Random& random) { return int64_t{!random.OneIn(3)}; }},
      {"sealed", "1: the nodes encrypt their folders", 0, 1, 0, [](Random& random) { return int64_t{random.OneIn(2)}; }},
      {"sealed.changes", "if they do, an operator 1 rotates their keys, or 2 also turns encryption off and on", 0, 2, 0,
       [](Random& random) { return random.OneIn(2) ? 0 : random.Between(1, 2); }},
      {"disks.full-ms", "after the repair all disks are nearly full for so long", 0, 60'000, 0,
       [](Random& random) { return random.OneIn(24) ? random.Between(200, 800) : 0; }},
      {"compaction", "an operator asks for compactions: 1 without erasure, 2 with it", 0, 2, 0, nullptr},
      {"large-update.kb", "after the repair one update of this size goes over slow links; 0: none", 0, 0, 0, nullptr},
      {"large-update.link-kb", "what such a link carries in a second", 64, 1 << 20, 1024, nullptr},
      {"new-cluster", "the run goes on with a new cluster: 1 restored from a backup, 2 recovered from one node", 0, 2, 0,
       [](Random& random) { return random.OneIn(12) ? random.Between(1, 2) : 0; }},
      {"new-cluster.shards", "how many shards a backup is restored into; 0: as many as before", 0, 256, 0,
       [](Random& random) { return random.OneIn(3) ? 0 : random.OneIn(3) ? 1 : random.Between(2, 7); }},
      {"new-cluster.faults-ms", "how long the new cluster has faults", 0, 60'000, 1000,
       [](Random& random) { return random.Between(500, 1500); }},
      {"shards.outcomes-ms", "for which shards know what became of a transaction", 100, 1'000'000, 120'000,
       [](Random& random) { return random.OneIn(2) ? int64_t{120'000} : random.Between(500, 3000); }},
      {"kv.write-buffer-bytes", "of LevelDB before it is flushed", 16 << 10, 64 << 20, 256 << 10,
       [](Random& random) { return int64_t{16 << 10} << random.Below(5); }},
      {"kv.table-bytes", "of one LevelDB file", 16 << 10, 64 << 20, 1 << 20,
       [](Random& random) { return int64_t{32 << 10} << random.Below(6); }},
      {"state.retention", "indexes for which old versions of quads are kept", 1, 1'000'000, 10'000,
       [](Random& random) { return int64_t{4} << random.Below(9); }},
      {"state.recent-rows", "of the index in memory before they are folded into a run", 1, 1 << 20, 4096,
       [](Random& random) { return int64_t{32} << random.Below(8); }},
      {"state.block-rows", "of one block of a run", 1, 512, 512,
       [](Random& random) { return int64_t{4} << random.Below(8); }},
      {"state.slice-items", "terms and quads of a large update that are worked out in one turn", 1, 1 << 20, 2048,
       PlainSliceItems},
      {"state.terms-collide", "1: there are 64 fingerprints for all terms", 0, 1, 0,
       [](Random& random) { return int64_t{random.OneIn(8)}; }},
      {"query.memory-kb", "that one query may take", 64, 1 << 20, 1 << 20, [](Random&) { return int64_t{1} << 20; }},
      {"query.all-memory-kb", "that all queries of a node may take", 64, 4 << 20, 4 << 20, [](Random&) { return int64_t{4} << 20; }},
      {"query.spill-kb", "that one query may put on the disk; 0: nothing", 0, 4 << 20, 4 << 20, [](Random&) { return int64_t{4} << 20; }},
      {"session.of-ten", "of ten clients so many work in exactly-once sessions", 0, 10, 0,
       [](Random& random) { return random.OneIn(3) ? int64_t{0} : random.Between(1, 10); }},
      {"session.max", "sessions open at once", 1, 100'000, kSessionsPlain,
       [](Random& random) { return random.OneIn(4) ? random.Between(1, 6) : kSessionsPlain; }},
      {"session.timeout-ms", "a session that is not used for so long is forgotten", 1, 100'000'000, kSessionTimeoutPlain,
       [](Random& random) { return random.OneIn(2) ? kSessionTimeoutPlain : random.Between(200, 5000); }},
  });
  for (const SettingRow& row : ElasticRows()) all.push_back(row);
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

ClusterScenario::ClusterScenario(const ScenarioContext& context, std::string_view first_admin_token)
    : world_(context.world),
      checkers_(*context.checkers),
      random_(context.world->random("sim/run")),
      settings_(*context.settings),
      operations_(context.operations),
      logins_(!first_admin_token.empty()),
      cluster_(context.world, MakeOptions(settings_, first_admin_token)),
      core_(cluster_.ids()),
      next_client_id_(kFirstClientId) {
  QR_CHECK(AddCheckers(nullptr, {}).ok());
  if (settings_["new-cluster"] != 0 || settings_["large-update.kb"] != 0) operator_.emplace(world_);
  std::vector<std::string> authorizations;
  if (logins_) authorizations = {StrCat("Bearer ", first_admin_token), AdminAuthorization()};
  if (settings_["compaction"] != 0) compactions_.emplace(world_, &cluster_, settings_["compaction"] == 2, authorizations);
  if (cluster_.sealed() && settings_["sealed.changes"] != 0)
    key_changes_ = std::make_shared<KeyChanges>(world_, &cluster_, settings_["sealed.changes"] == 2, authorizations);
  if (!cluster_.elastic()) return;
  ElasticOperator::Options options{.grow_at = milliseconds(settings_["elastic.grow-ms"]),
                                   .authorizations = std::move(authorizations),
                                   .servers_changed = [this] { AskCurrent(); }};
  elastic_operator_ = std::make_unique<ElasticOperator>(world_, &cluster_, std::move(options));
}

void ClusterScenario::AddRaftChecker(GroupId group, const node::Node* founder) {
  const auto of_group = [this, group](NodeId id) { return cluster_.RaftOf(id, group); };
  auto checker = std::make_unique<RaftChecker>(of_group, world_, cluster_.servers().all());
  if (founder != nullptr) checker->TrustConfigurationsThrough(founder->replicas().last_index(group));
  checkers_.Add(std::move(checker));
}

Status ClusterScenario::AddCheckers(node::Node* founder, oracle::Dataset data) {
  if (cluster_.elastic()) {
    AddElasticCheckers();
    return OkStatus();
  }
  const auto raft_of = [this](NodeId id) { return RaftOf(id); };
  AddRaftChecker(node::kSystemGroup, founder);
  if (several()) {
    AddShardCheckers(founder, std::move(data));
    return OkStatus();
  }
  auto committed = std::make_unique<CommittedLog>(raft_of);
  CommittedLog* const log = committed.get();
  if (founder == nullptr) {
    QR_RETURN_IF_ERROR(log->StartAfter(LogIndex{static_cast<uint64_t>(settings_["log.first-index"])}, {}));
  } else {
    log->Succeed(*committed_, std::move(data));
    QR_RETURN_IF_ERROR(log->StartAfter(founder->state().applied_index(), founder->state().sessions()));
  }
  committed_ = log;
  checkers_.Add(std::move(committed));
  checkers_.Add(std::make_unique<StateChecker>(&cluster_, log));
  checkers_.Add(std::make_unique<BackupChecker>(&cluster_));
  return OkStatus();
}

void ClusterScenario::AddShardCheckers(node::Node* founder, oracle::Dataset data) {
  // The first group has a checker already; the second has the map, and each shard but the first one more.
  const std::vector<GroupId> groups = ClassicGroups(cluster_.shards());
  for (uint64_t group = 2; group < 2 + cluster_.shards(); ++group) AddRaftChecker(GroupId{group}, founder);
  checkers_.Add(std::make_unique<ReplicaChecker>(&cluster_));
  auto history = std::make_unique<ShardHistory>([this](NodeId id, GroupId group) { return cluster_.RaftOf(id, group); }, groups);
  if (founder != nullptr) history->Succeed(*committed_, std::move(data));
  for (size_t i = 0; i < groups.size(); ++i) {
    if (founder == nullptr) {
      history->StartAfter(i, LogIndex{static_cast<uint64_t>(settings_["log.first-index"])}, {});
    } else {
      const store::GraphState& state = founder->shards()[i].state();
      history->StartAfter(i, state.applied_index(), state.transactions());
    }
  }
  committed_ = history.get();
  checkers_.Add(std::move(history));
}

void ClusterScenario::AddElasticCheckers() {
  const std::vector<GroupId> groups = ClassicGroups(cluster_.elastic_options().grows ? cluster_.shards() : 1);
  auto history = std::make_unique<ShardHistory>([this](NodeId id, GroupId group) { return cluster_.RaftOf(id, group); }, groups);
  for (size_t i = 0; i < groups.size(); ++i) history->StartAfter(i, FirstIndex(settings_), {});
  committed_ = history.get();
  auto cuts = std::make_unique<CutChecker>(&cluster_, history.get());
  checkers_.Add(std::make_unique<AllGroupsChecker>(world_, &cluster_));
  checkers_.Add(std::make_unique<QuietChecker>(&cluster_, history.get()));
  checkers_.Add(std::make_unique<ReplicaChecker>(&cluster_));
  checkers_.Add(std::move(history));
  checkers_.Add(std::move(cuts));
  checkers_.Add(std::make_unique<ElasticChecker>(&cluster_, committed_));
}

void ClusterScenario::TakeIncrements(Duration pause_max) {
  if (!HasTransactions()) return;
  const IncrementChecker::Options options{pause_max, MakeOptions(settings_).state.dictionary.fingerprint, logins_ ? AdminAuthorization() : ""};
  increments_ = std::make_unique<IncrementChecker>(world_, &cluster_, options);
}

void ClusterScenario::SetSessions(ClientOptions* options) const {
  options->sessions_of_ten = static_cast<int>(settings_["session.of-ten"]);
  options->enrols = cluster_.elastic();
  options->sessions_last = SessionsLast();
}

bool ClusterScenario::SessionsLast() const {
  return settings_["session.max"] >= kSessionsPlain && settings_["session.timeout-ms"] >= kSessionTimeoutPlain;
}

const raft::Raft* ClusterScenario::RaftOf(NodeId id) const { return cluster_.RaftOf(id, node::kSystemGroup); }

bool ClusterScenario::GroupsAgree() const {
  if (!several()) return true;
  for (const NodeId id : cluster_.ids()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->same_members().AllAreSame()) return false;
  }
  return true;
}

std::string ClusterScenario::DescribeGroups() const { return cluster_.elastic() ? elastic_operator_->Describe() : ""; }

std::optional<std::map<GroupId, const raft::Raft*>> ClusterScenario::TargetsOn(NodeId id) const {
  if (!cluster_.elastic() || RaftOf(id) == nullptr) return std::nullopt;
  std::map<GroupId, const raft::Raft*> targets;
  for (const placement::ShardRow& row : cluster_.node(id)->shards().directory().shards) {
    const raft::Raft* const raft = cluster_.RaftOf(id, row.group);
    if (row.origin && raft != nullptr) targets[row.group] = raft;
  }
  return targets;
}

// A cluster becomes elastic only with all of its members. Afterwards each shard needs a majority.
size_t ClusterScenario::broken_max() const {
  if (!cluster_.elastic()) return SIZE_MAX;
  return elastic_operator_->CountShards() == 0 ? 0 : (cluster_.elastic_options().replicas - 1) / 2;
}

Status ClusterScenario::FinishOperatorWork(RunClock& clock) {
  return cluster_.elastic() ? elastic_operator_->Finish(clock) : OkStatus();
}

Status ClusterScenario::AwaitMoves(RunClock& clock) {
  const Duration end = world_->now() + kProgressBound;
  QR_RETURN_IF_ERROR(clock.Await(2 * kProgressBound, "moves", [&] { return cluster_.CheckPlaced(core_).ok() || world_->now() >= end; }));
  QR_RETURN_IF_ERROR(Annotate(cluster_.CheckCutsEnded(core_), "cuts finish"));
  return Annotate(cluster_.CheckPlaced(core_), "moves finish");
}

uint64_t ClusterScenario::WorkOf(NodeId id) const {
  node::Node* const node = cluster_.node(id);
  uint64_t applied = 0;
  for (size_t i = 0; node != nullptr && i < node->shards().size(); ++i) {
    if (node->shards()[i].is_local()) applied += node->shards()[i].state().applied_index().value();
  }
  return applied;
}

LogIndex ClusterScenario::AppliedBy(NodeId id) const {
  node::Node* const node = cluster_.node(id);
  return node == nullptr ? LogIndex{} : node->state().applied_index();
}

WorkloadContext ClusterScenario::NextContext(int clients) {
  WorkloadContext context{
      .world = world_, .committed = committed_, .first_client = next_client_id_, .disks_full_since = &disks_full_since_, .calm = &calm_};
  for (const NodeId id : cluster_.servers().all()) context.addresses.push_back(cluster_.address(id));
  next_client_id_ += static_cast<uint64_t>(clients);
  return context;
}

std::vector<NodeId> ClusterScenario::clients() const {
  std::vector<NodeId> ids;
  for (uint64_t id = kFirstClientId; id < next_client_id_; ++id) ids.push_back(NodeId{id});
  return ids;
}

bool ClusterScenario::IsCommitting(NodeId id) const {
  node::Node* const node = cluster_.node(id);
  return node != nullptr && node->transactions() != nullptr && node->transactions()->IsCommitting();
}

bool ClusterScenario::Command(NodeId id, ServerCommand command) {
  node::Node* const node = cluster_.node(id);
  if (node == nullptr) return false;
  if (!cluster_.elastic()) return RunCommand(node->replicas(), node::kSystemGroup, command);
  bool done = false;
  for (const GroupId group : node->replicas().groups()) {
    if (random_.OneIn(2)) done |= RunCommand(node->replicas(), group, command);
  }
  return done;
}

bool ClusterScenario::ChangeMembers(NodeId id, Random& random, MemberStep step) {
  node::Node* const node = cluster_.node(id);
  return node != nullptr &&
         sim::ChangeMembers(node->replicas(), node::kSystemGroup, cluster_.ids(), random, step);
}

bool ClusterScenario::Replace(NodeId leader, NodeId lost, NodeId spare) {
  if (cluster_.elastic()) return elastic_operator_->Replace(lost, spare);
  node::Node* const node = cluster_.node(leader);
  return node != nullptr && ReplaceMember(node->replicas(), node::kSystemGroup, lost, spare) &&
         (!several() || node->same_members().AllAreSame());
}

void ClusterScenario::Replaced(NodeId lost, NodeId spare) {
  cluster_.servers().Replace(lost, spare);
  AskCurrent();
}

void ClusterScenario::AskCurrent() {
  std::vector<std::string> addresses;
  for (const NodeId id : cluster_.ids()) addresses.push_back(cluster_.address(id));
  for (const auto& workload : workloads_) workload->AskOnly(addresses);
}

void ClusterScenario::Configure(NodeId id, const ServerConfig& server) {
  ClusterOptions options = MakeOptions(SettingsOf(settings_, server));
  ServerConfig known = server;
  known.older_version &= !several() && !logins_ && !cluster_.elastic();  // No program of before shards, or of before accounts, is in a cluster that has them.
  Limit(known, &options.replica);
  if (server.small_memory) options.kv.write_buffer_bytes = options.kv.block_cache_bytes = 16 << 10;
  cluster_.Configure(id, std::move(options));
  if (cluster_.sealed()) cluster_.keys().SetWrongKey(id, server.wrong_key);
}

void ClusterScenario::Start() {
  cluster_.StartAll();
  if (cluster_.elastic()) elastic_operator_->Start();
  if (compactions_) compactions_->Start();
  if (key_changes_) key_changes_->Start();
  if (settings_["elastic.calm"] != 0) world_->After(kFoundedAfter, [this] { calm_ = work_before_.empty(); });
  AskCurrent();
  for (const auto& workload : workloads_) workload->Start();
  if (increments_ != nullptr) increments_->Start();
}

Status ClusterScenario::Violation() const {
  QR_RETURN_IF_ERROR(cluster_.violation());
  for (const auto& workload : workloads_) QR_RETURN_IF_ERROR(workload->violation());
  return OkStatus();
}

void ClusterScenario::BeginRepair(const std::vector<NodeId>& core) {
  calm_ = false;
  if (key_changes_) key_changes_->Stop();
  core_ = core;
  work_before_.clear();
  std::vector<std::string> addresses;
  for (const NodeId id : core_) {
    addresses.push_back(cluster_.address(id));
    work_before_.push_back(WorkOf(id));
  }
  for (const auto& workload : workloads_) {
    workload->AskOnly(addresses);
    workload->MarkProgress();
  }
}

bool ClusterScenario::Progressed() const {
  for (const auto& workload : workloads_) {
    if (!workload->Progressed()) return false;
  }
  // A node of an elastic cluster may hold nothing that is written.
  for (size_t i = 0; i < core_.size() && !cluster_.elastic(); ++i) {
    if (WorkOf(core_[i]) <= work_before_[i]) return false;
  }
  return true;
}

Status ClusterScenario::Strain(RunClock& clock) {
  if (cluster_.elastic()) QR_RETURN_IF_ERROR(AwaitMoves(clock));
  if (cluster_.sealed()) QR_RETURN_IF_ERROR(AwaitSweeps(clock, cluster_, core_));
  if (compactions_) QR_RETURN_IF_ERROR(compactions_->Finish(clock, core_.front()));
  if (settings_["large-update.kb"] != 0) {
    QR_RETURN_IF_ERROR(RunLargeUpdate({.world = *world_,
                                       .cluster = cluster_,
                                       .committed = *committed_,
                                       .client = *operator_,
                                       .core = core_,
                                       .bytes = static_cast<uint64_t>(settings_["large-update.kb"]) << 10,
                                       .link_bytes_per_second = static_cast<uint64_t>(settings_["large-update.link-kb"]) << 10},
                                      clock));
  }
  const Duration full = milliseconds(settings_["disks.full-ms"]);
  return full > Duration(0) ? FillDisks(clock, full) : OkStatus();
}

// Clients judge each acknowledgement meanwhile (ClientWorkload::Client::CheckAcknowledged).
Status ClusterScenario::FillDisks(RunClock& clock, Duration duration) {
  for (const NodeId id : cluster_.ids()) {
    SimDisk& disk = world_->process(id).disk();
    disk.set_capacity_bytes(disk.used_bytes() + kNearlyFullBytes);
  }
  if (cluster_.elastic()) QR_RETURN_IF_ERROR(clock.RunFor(kFullDisksKnown));
  disks_full_since_ = world_->now();
  QR_RETURN_IF_ERROR(clock.RunFor(duration));
  disks_full_since_.reset();
  for (const NodeId id : cluster_.ids()) world_->process(id).disk().set_capacity_bytes(SimDiskOptions().capacity_bytes);
  BeginRepair(core_);
  return clock.Await(kProgressBound, "updates do not go on when the disks have room again", [this] { return Progressed(); });
}

void ClusterScenario::StopIssuing() {
  for (const auto& workload : workloads_) workload->StopIssuing();
}

bool ClusterScenario::Idle() const {
  for (const auto& workload : workloads_) {
    if (!workload->Idle()) return false;
  }
  return true;
}

bool ClusterScenario::Settled() const { return cluster_.Settled(core_); }

void ClusterScenario::BeginFinalReads() {
  const std::string address = cluster_.address(core_[random_.Below(core_.size())]);
  for (const auto& workload : workloads_) workload->BeginFinalReads(address);
  if (increments_ != nullptr) increments_->TakeLastFrom(address);
}

bool ClusterScenario::FinalReadsDone() const {
  for (const auto& workload : workloads_) {
    if (!workload->FinalReadsDone()) return false;
  }
  if (increments_ != nullptr && !increments_->done()) return false;
  // The placer may have begun a move or a cut during the final reads.
  return !cluster_.elastic() || Settled();
}

// Before a recovery under load the survivor stops hearing one other node, so that its logs of the
// shards that this node leads end earlier than the rest.
Status ClusterScenario::WorkUntilLoss(RunClock& clock, NodeId survivor, bool backs_up, Random& random) {
  if (load_before_loss_ > Duration(0)) {
    BeginRepair(core_);
    for (const auto& workload : workloads_) workload->ResumeIssuing();
    QR_RETURN_IF_ERROR(clock.RunFor(load_before_loss_));
  }
  oldest_kept_ = committed_->commit();
  if (backs_up) QR_RETURN_IF_ERROR(new_cluster_.BackUp(clock, *operator_, survivor));
  const NodeId unheard = core_[random.Below(core_.size())];
  if (!backs_up && unheard != survivor) world_->network().Cut(unheard, survivor);
  QR_RETURN_IF_ERROR(clock.RunFor(Duration(random.Between(0, load_before_loss_.count()))));
  StopIssuing();
  new_cluster_.LoseAllServers();
  checkers_.RetireAll();
  QR_RETURN_IF_ERROR(clock.Await(kProgressBound, "an operation never ended", [this] { return Idle(); }));
  // An earlier fault may have scheduled a restart, which has brought a server back meanwhile.
  new_cluster_.LoseAllServers();
  return OkStatus();
}

Status ClusterScenario::MoveToNewCluster(RunClock& clock) {
  Random& random = world_->random("sim/new-cluster");
  const NodeId founder = core_[random.Below(core_.size())];
  // `quadraft recover` cannot read a folder that was written with colliding fingerprints, and no
  // folder of an elastic cluster has all of the data.
  const bool restores = settings_["new-cluster"] == static_cast<int64_t>(NewClusterKind::kRestore) ||
                        settings_["state.terms-collide"] != 0 || cluster_.elastic();
  Loss loss = load_before_loss_ > Duration(0) ? Loss::kLatestUpdates : Loss::kNothing;
  QR_RETURN_IF_ERROR(WorkUntilLoss(clock, founder, restores, random));
  const auto shards = static_cast<uint32_t>(settings_["new-cluster.shards"]);
  QR_RETURN_IF_ERROR(restores ? new_cluster_.Restore(clock, founder, shards == 0 ? cluster_.shards() : shards)
                              : new_cluster_.Recover(clock, founder));

  oracle::Dataset internal;
  QR_ASSIGN_OR_RETURN(oracle::Dataset data, ReadDataset(*cluster_.node(founder), &internal));
  // A survivor under load may have more than was committed, and more of one shard than of another.
  if (restores || loss == Loss::kNothing) QR_RETURN_IF_ERROR(CheckIsVersionOf(*committed_, oldest_kept_, data));
  if (new_cluster_.torn_transactions() > 0) {
    if (loss == Loss::kNothing) return Internal("new cluster: the recovery of a node at rest reports torn transactions");
    loss = Loss::kPartsOfUpdates;
  }
  for (const rdf::Quad& quad : internal.Quads()) data.Insert(quad);
  QR_RETURN_IF_ERROR(AddCheckers(cluster_.node(founder), std::move(data)));
  AskCurrent();
  for (const auto& workload : workloads_) {
    workload->OnNewCluster(committed_, loss);
    workload->ResumeIssuing();
  }
  return OkStatus();
}

Status ClusterScenario::CheckHistory() const {
  for (const auto& workload : workloads_) {
    QR_RETURN_IF_ERROR(Annotate(workload->CheckHistory(), workload->name()));
  }
  return increments_ == nullptr ? OkStatus() : increments_->Check(*committed_);
}

std::string ClusterScenario::Operations() const {
  if (workloads_.size() == 1) return workloads_[0]->Summary();
  std::string text;
  for (const auto& workload : workloads_) {
    StrAppend(&text, text.empty() ? "" : "; ", workload->name(), ": ", workload->Summary());
  }
  return text;
}

std::vector<const Workload*> ClusterScenario::workloads() const {
  std::vector<const Workload*> all;
  for (const auto& workload : workloads_) all.push_back(workload.get());
  return all;
}

}  // namespace quadraft::sim
