#include "sim/cluster/cluster.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/shard/testing.h"
#include "sim/cluster/cluster_keys.h"
#include "sim/cluster/folders.h"
#include "sim/cluster/vouched.h"
#include "store/kv/keys.h"
#include "store/runs/shared_runs.h"
#include "store/state/retired_spaces.h"

namespace quadraft::sim {
namespace {

constexpr Duration kSupervisorDelay = seconds(1);
constexpr Duration kQuickPlacement = milliseconds(500);
// A conversion is interrupted at some time up to this long after its start.
constexpr int64_t kConversionInterruptedUsMax = 40'000;

void PreferOneLeader(bool preferred, replica::Options* options) {
  options->raft.priority = preferred ? raft::kPriorityMax : 0;
  options->placement_interval = kQuickPlacement;
  options->placement_moves_max = SIZE_MAX;
}

void SetPlacement(const ElasticOptions& elastic, bool founder, node::NodeOptions* options) {
  if (founder && elastic.founds()) options->placement.replicas = elastic.replicas;
  if (founder && elastic.founds()) options->placement.partitioner = ExamplePartitioner(elastic.partitioner);
  options->placement.report_interval = elastic.report_interval;
  options->settings["dead-after"] = {{StrCat(elastic.dead_after_s)}, "--dead-after"};
  if (elastic.shard_quads == 0) return;
  options->settings["shard-quads"] = {{StrCat(elastic.shard_quads)}, "--shard-quads"};
  options->settings["shard-load"] = {{StrCat(elastic.shard_load)}, "--shard-load"};
  options->settings["merge-after"] = {{StrCat(elastic.merge_after_s)}, "--merge-after"};
}

Status CheckReplicasOf(NodeId id, node::Node& node, const placement::Directory& directory) {
  if (node.shards().directory() != directory) return Internal("node ", id, " has another directory");
  size_t groups = 1;
  for (const placement::ShardRow& row : directory.shards) {
    const bool has = node.replicas().HasGroup(row.group);
    if (has != row.NeedsReplicaOn(id))
      return Internal("node ", id, has ? " keeps a" : " lacks its", " replica of shard ", row.id);
    if (!has) continue;
    ++groups;
    const raft::Configuration& members = node.replicas().raft(row.group).configuration();
    if (members.joint() || members.voters() != row.voters) {
      return Internal("shard ", row.id, " has ", raft::Describe(members), " on node ", id,
                      ", and other voters in the directory");
    }
  }
  if (node.replicas().groups().size() == groups) return OkStatus();
  return Internal("node ", id, " has a group that the directory does not name");
}

// Only a retired space may keep its shares. It is never merged, and goes with the history.
Status CheckNoSharesOn(NodeId id, const store::KvStore& kv) {
  std::set<store::SpaceId> retired;
  const auto keys = kv.NewIterator(/*fill_cache=*/false);
  for (keys->Seek(std::string(1, store::kNextRunKind));
       keys->Valid() && keys->key().starts_with(store::kNextRunKind); keys->Next()) {
    const store::SpaceId present = store::LoadBigEndian32(keys->key().data() + 1);
    QR_ASSIGN_OR_RETURN(const store::RetiredSpaces list, store::ReadRetiredSpaces(kv, present));
    for (const store::RetiredSpace& old : list.spaces) retired.insert(old.space);
  }
  for (keys->Seek(std::string(1, store::kHoldersKind));
       keys->Valid() && keys->key().starts_with(store::kHoldersKind); keys->Next()) {
    QR_ASSIGN_OR_RETURN(const auto holders, store::DecodeHolders(keys->value()));
    for (const store::RunName& holder : holders) {
      if (!retired.contains(holder.space))
        return Internal("node ", id, " keeps a run that a cut has shared");
    }
  }
  return OkStatus();
}

Status CheckCutsEndedOn(NodeId id, node::Node& node) {
  std::set<GroupId> present = {node::kSystemGroup, meta::MetaData::kMetaGroup};
  for (const placement::ShardRow& row : node.shards().directory().shards) {
    present.insert(row.group);
    if (row.cut) return Internal("cut ", row.cut->id, " of shard ", row.id, " is under way");
  }
  if (const auto& change = node.shards().directory().repartition)
    return Internal("change ", change->id, " of the partitioner is under way");
  for (const node::Shards::Part& part : node.shards().all()) {
    if (part.shard->is_local() && part.shard->state().frozen())
      return Internal("shard ", part.id, " stays frozen on node ", id);
    const node::ShardLeader* const leader = node.transactions()->LeaderOf(part.shard->group());
    if (part.shard->leads() && leader != nullptr && leader->closed())
      return Internal("shard ", part.id, " stays closed on node ", id);
  }
  for (GroupId group{1}; group < node.shards().directory().NextGroup(); group = group.Next()) {
    if (!present.contains(group) && (node.replicas().HasGroup(group) || node.storage().Holds(group)))
      return Internal("node ", id, " keeps its replica of group ", group, ", which a cut has retired");
  }
  const auto& rows = node.shards().directory().shards;
  if (std::ranges::none_of(rows, [](const auto& row) { return row.origin.has_value(); })) return OkStatus();
  return CheckNoSharesOn(id, node.storage().kv());
}

}  // namespace

class Cluster::NodeProgram : public Program {
 public:
  NodeProgram(Env& env, Cluster* cluster, NodeId id) : node_(env, Options(cluster, id)) {
    cluster->servers_.GiveFlags(id, env.network());
    if (has_wrong_key_) cluster->keys_->BeforeRefusedStart(id);
    const Status started = node_.Start();
    if (has_wrong_key_) cluster->keys_->AfterRefusedStart(id, started);
    started_ = started.ok();
    if (!started_) env.Log(LogLevel::kError, StrCat("start failed: ", ToString(started)));
    if (!started_ && has_wrong_key_) {
      cluster->process(id).Crash(CrashKind::kKill);
      cluster->Restart(id, kSupervisorDelay);
    } else if (!started_) {
      cluster->OnStopped(id, started, /*starting=*/true);
    }
    if (converts()) cluster->MaybeInterruptConversion(id);
  }
  bool converts() const { return started_ && node_.converts(); }
  node::Node* node() { return started_ && node_.started() ? &node_ : nullptr; }

 private:
  node::NodeOptions Options(Cluster* cluster, NodeId id) {
    node::NodeOptions options;
    options.id = id;
    const bool founder = cluster->servers_.IsFounder(id);
    if (founder) options.voters = cluster->servers_.founders();
    // The folder of a restored or recovered node has the number.
    const bool names_shards = cluster->shards() > 1 || cluster->options_.elastic.founds();
    if (founder && !cluster->refounded_ && names_shards) options.shards = cluster->shards();
    options.settings["history"] = {{StrCat(cluster->options_.elastic.history_s)}, "--history"};
    if (cluster->elastic()) {
      SetPlacement(cluster->options_.elastic, founder, &options);
      options.placement.locality = cluster->LocalityOf(id);
    }
    options.transactions = cluster->options_.transactions;
    options.detours = cluster->options_.detours == true;
    options.http_address = cluster->address(id);
    options.peer_address = ServerSet::PeerAddress(id);
    const auto own = cluster->configured_.find(id);
    const ClusterOptions& from =
        own == cluster->configured_.end() ? cluster->options_ : own->second;
    options.kv = from.kv;
    // Not a node's own to change: what is on its disk was written so (colliding fingerprints).
    options.state = cluster->options_.state;
    const LayoutOptions& layouts = cluster->options_.layouts;
    options.state.dictionary.dense_if_empty = (layouts.bucketed >> (id.value() - 1) % 64 & 1) == 0;
    options.conversion = {.enabled = layouts.converts, .items_per_step = layouts.items_per_step};
    options.log.segment_bytes = from.segment_bytes;
    options.replica = from.replica;
    if (cluster->options_.one_leader) PreferOneLeader(id == cluster->servers_.founders().front(), &options.replica);
    options.query_memory_bytes_max = from.query_memory_bytes_max;
    options.queries_memory_bytes_max = from.queries_memory_bytes_max;
    options.query_spill_bytes_max = from.query_spill_bytes_max;
    options.query_helpers = std::make_shared<NoHelperThreads>(4);
    options.eager_fast_paths = true;
    options.relays_queries = false;
    // Most checkers take each version for one update. The scenario `batches` turns this on.
    options.batches.joins_plain_data = false;
    // Nor, where clients count on their sessions' lasting, how many a leader lets be open and for how long.
    const node::SessionOptions plain, &chosen = cluster->options_.sessions;
    const bool last = chosen.sessions_max >= plain.sessions_max && chosen.timeout >= plain.timeout;
    options.sessions = last ? chosen : from.sessions;
    options.auth_required = !cluster->options_.first_admin_token.empty();
    options.logins.first_admin_token = cluster->options_.first_admin_token;
    options.on_fatal = [cluster, id](Status status) { cluster->OnStopped(id, status, /*starting=*/false); };
    if (cluster->sealed()) has_wrong_key_ = cluster->keys_->Configure(id, &options);
    if (cluster->adjust_) cluster->adjust_(&options);
    return options;
  }
  // Options sets this while `node_` is being constructed.
  bool has_wrong_key_ = false;
  node::Node node_;
  bool started_ = false;
};

Cluster::Cluster(World* world, ClusterOptions options)
    : world_(world), options_(options), servers_(options_.nodes, options_.spares) {
  if (!options_.detours) options_.detours = world_->random("sim/detours").OneIn(2);
  if (sealed()) keys_ = std::make_shared<ClusterKeys>(world_, &violation_);
  for (const NodeId id : servers_.all()) {
    world_->AddProcess(id, StrCat("n", id), [this, id](Env& env) -> std::unique_ptr<Program> {
      if (process(id).broken() && !(sealed() ? keys_->HarmIsNoticed(id) : HarmIsNoticed(process(id).disk()))) {
        process(id).Retire();
        process(id).Crash(CrashKind::kKill);
        return nullptr;
      }
      return std::make_unique<NodeProgram>(env, this, id);
    }).set_peer_address(ServerSet::PeerAddress(id));
    if (sealed()) keys_->Watch(id);
  }
}

// The node does not serve yet, so for the others this only makes its restart longer.
void Cluster::MaybeInterruptConversion(NodeId id) {
  Random& random = world_->random("sim/conversions");
  if (!options_.layouts.interrupted || random.OneIn(4)) return;
  const CrashKind kind = random.OneIn(2) ? CrashKind::kPower : CrashKind::kKill;
  const Duration delay = microseconds(random.Between(0, kConversionInterruptedUsMax));
  world_->After(delay, [this, id, kind, life = process(id).incarnation()] {
    const auto* const program = static_cast<NodeProgram*>(process(id).program());
    if (program == nullptr || process(id).incarnation() != life || !program->converts()) return;
    process(id).Crash(kind);
    Restart(id, milliseconds(1));
  });
}

std::string Cluster::address(NodeId node) const { return StrCat("10.0.0.", node, ":8001"); }

placement::Locality Cluster::LocalityOf(NodeId node) const {
  const ElasticOptions& elastic = options_.elastic;
  placement::Locality locality;
  if (elastic.zones > 0) locality.zone = StrCat("zone-", (node.value() - 1) % elastic.zones);
  if (elastic.weightless && node == servers_.founders().back()) locality.weight = 0;
  return locality;
}

void Cluster::StartAll() {
  if (options_.first_index != LogIndex{}) {
    const auto folders = AgedFolders(servers_.founders(), shards(), options_.first_index, world_->seed());
    QR_CHECK(folders.ok()) << ToString(folders.status());
    if (sealed()) keys_->AllowPlainFolders();
    for (const auto& [id, folder] : *folders) process(id).disk().Restore(folder);
  }
  for (const NodeId id : servers_.founders()) process(id).Start();
}

void Cluster::Restart(NodeId node, Duration delay) { process(node).StartAfter(delay); }

void Cluster::Refound(NodeId founder, int joiners, uint32_t shards) {
  servers_.Refound(founder, joiners);
  options_.shards = shards;
  options_.elastic = {};
  configured_.clear();
  refounded_ = true;
  if (sealed()) keys_->AllowPlainFolders();
}

node::Node* Cluster::node(NodeId node) const {
  auto* program = static_cast<NodeProgram*>(process(node).program());
  return program != nullptr ? program->node() : nullptr;
}

bool Cluster::AllRunning() const {
  for (const NodeId id : Intact()) {
    if (node(id) == nullptr) return false;
  }
  return true;
}

std::vector<NodeId> Cluster::Intact() const {
  std::vector<NodeId> intact;
  for (const NodeId id : ids()) {
    if (!process(id).broken()) intact.push_back(id);
  }
  return intact;
}

NodeId Cluster::Leader(GroupId group) const {
  NodeId leader;
  RaftTerm highest;
  for (const NodeId id : servers_.all()) {
    node::Node* const candidate = node(id);
    if (candidate == nullptr || process(id).lost_disk() || !candidate->replicas().HasGroup(group)) continue;
    const raft::Raft& raft = candidate->replicas().raft(group);
    if (raft.role() != raft::Role::kLeader || raft.term() < highest) continue;
    leader = id;
    highest = raft.term();
  }
  return leader;
}

const raft::Raft* Cluster::RaftOf(NodeId id, GroupId group) const {
  node::Node* const server = IsServer(id) ? node(id) : nullptr;
  if (server == nullptr || server->replicas().waiting() || process(id).lost_disk()) return nullptr;
  if (elastic()) return server->replicas().HasGroup(group) ? &server->replicas().raft(group) : nullptr;
  if (group != node::kSystemGroup && server->shards().size() != shards()) return nullptr;
  return &server->replicas().raft(group);
}

const store::GraphState* Cluster::StateOf(NodeId id, GroupId group) const {
  if (group == meta::MetaData::kMetaGroup || RaftOf(id, group) == nullptr) return nullptr;
  return &node(id)->storage().state(group);
}

bool Cluster::LeadsAll(NodeId id) const {
  node::Node* const server = node(id);
  if (server == nullptr) return false;
  const std::vector<GroupId> groups = server->replicas().groups();
  return std::all_of(groups.begin(), groups.end(), [&](GroupId group) { return server->replicas().is_leader(group); });
}

bool Cluster::Settled(const std::vector<NodeId>& nodes) const {
  for (const NodeId id : nodes) {
    if (node(id) == nullptr || (!elastic() && node(id)->shards().size() != shards())) return false;
  }
  return (!elastic() || CheckPlaced(nodes).ok()) && ReplicasAgree(nodes);
}

bool Cluster::ReplicasAgree(const std::vector<NodeId>& nodes) const {
  std::map<GroupId, LogIndex> ends;
  for (const NodeId id : nodes) {
    const replica::ReplicaHost& replicas = node(id)->replicas();
    for (const GroupId group : replicas.groups()) {
      const LogIndex last = ends.try_emplace(group, replicas.last_index(group)).first->second;
      if (replicas.applied_index(group) != last || replicas.last_index(group) != last) return false;
    }
    for (const node::Shards::Part& part : node(id)->shards().all()) {
      if (part.shard->is_local() && part.shard->state().transactions().has_prepared()) return false;
    }
  }
  return true;
}

Status Cluster::CheckPlaced(const std::vector<NodeId>& nodes) const {
  for (const NodeId id : nodes) {
    if (node(id) == nullptr || !node(id)->shards().elastic())
      return Internal("node ", id, " is down, or has no directory");
  }
  const placement::Directory& directory = node(nodes[0])->shards().directory();
  for (const placement::ShardRow& row : directory.shards) {
    if (!row.move) continue;
    return Internal("move ", row.move->id, " of shard ", row.id, " from node ", row.move->from,
                    " to node ", row.move->to, " is under way");
  }
  for (const NodeId id : nodes) QR_RETURN_IF_ERROR(CheckReplicasOf(id, *node(id), directory));
  return CheckCutsEnded(nodes);
}

Status Cluster::CheckCutsEnded(const std::vector<NodeId>& nodes) const {
  for (const NodeId id : nodes) {
    if (node(id) != nullptr && node(id)->shards().elastic()) QR_RETURN_IF_ERROR(CheckCutsEndedOn(id, *node(id)));
  }
  return OkStatus();
}

void Cluster::OnStopped(NodeId node, const Status& why, bool starting) {
  ++self_stops_;
  const bool keys_lost = sealed() && starting && absl::IsFailedPrecondition(why) && keys_->HasLostKeyring(node);
  const bool damage = (absl::IsDataLoss(why) || keys_lost) && process(node).broken();
  const bool lie = absl::IsDataLoss(why) && process(node).disk().lied();
  // A full disk ends no node, but one may have to wait for space to start.
  const bool disk = absl::IsUnavailable(why) || (starting && absl::IsResourceExhausted(why));
  if (!disk && !damage && !lie && violation_.ok())
    violation_ = Annotate(why, StrCat("node ", node, " stopped itself"));
  if (damage) process(node).Retire();
  // After an I/O error half of the machines are power-cycled: whatever a failed sync left in doubt
  // may be gone. On the others the new process reads what the page cache made of it.
  const bool power = absl::IsUnavailable(why) && world_->random("sim/supervisor").OneIn(2);
  process(node).Crash(power ? CrashKind::kPower : CrashKind::kKill);
  Restart(node, kSupervisorDelay);
}

}  // namespace quadraft::sim
