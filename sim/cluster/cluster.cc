#include "sim/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "sim/cluster/folders.h"
#include "sim/cluster/vouched.h"

namespace quadraft::sim {
namespace {

constexpr Duration kSupervisorDelay = seconds(1);
constexpr Duration kQuickPlacement = milliseconds(500);

void PreferOneLeader(bool preferred, replica::Options* options) {
  options->raft.priority = preferred ? raft::kPriorityMax : 0;
  options->placement_interval = kQuickPlacement;
  options->placement_moves_max = SIZE_MAX;
}

}  // namespace

class Cluster::NodeProgram : public Program {
 public:
  NodeProgram(Env& env, Cluster* cluster, NodeId id) : node_(env, Options(cluster, id)) {
    cluster->servers_.GiveFlags(id, env.network());
    const Status started = node_.Start();
    started_ = started.ok();
    if (!started_) {
      env.Log(LogLevel::kError, StrCat("start failed: ", ToString(started)));
      cluster->OnStopped(id, started, /*starting=*/true);
    }
  }
  node::Node* node() { return started_ && node_.started() ? &node_ : nullptr; }

 private:
  static node::NodeOptions Options(Cluster* cluster, NodeId id) {
    node::NodeOptions options;
    options.id = id;
    const bool founder = cluster->servers_.IsFounder(id);
    if (founder) options.voters = cluster->servers_.founders();
    // The folder of a restored or recovered node has the number.
    if (founder && !cluster->refounded_ && cluster->shards() > 1) options.shards = cluster->shards();
    options.transactions = cluster->options_.transactions;
    options.http_address = cluster->address(id);
    options.peer_address = ServerSet::PeerAddress(id);
    const auto own = cluster->configured_.find(id);
    const ClusterOptions& from =
        own == cluster->configured_.end() ? cluster->options_ : own->second;
    options.kv = from.kv;
    // Not a node's own to change: what is on its disk was written so (colliding fingerprints).
    options.state = cluster->options_.state;
    options.log.segment_bytes = from.segment_bytes;
    options.replica = from.replica;
    if (cluster->options_.one_leader) PreferOneLeader(id == cluster->servers_.founders().front(), &options.replica);
    options.query_memory_bytes_max = from.query_memory_bytes_max;
    options.queries_memory_bytes_max = from.queries_memory_bytes_max;
    options.query_spill_bytes_max = from.query_spill_bytes_max;
    // Nor, where clients count on their sessions' lasting, how many a leader lets be open and for how long.
    const node::SessionOptions plain, &chosen = cluster->options_.sessions;
    const bool last = chosen.sessions_max >= plain.sessions_max && chosen.timeout >= plain.timeout;
    options.sessions = last ? chosen : from.sessions;
    options.auth_required = !cluster->options_.first_admin_token.empty();
    options.logins.first_admin_token = cluster->options_.first_admin_token;
    options.on_fatal = [cluster, id](Status status) { cluster->OnStopped(id, status, /*starting=*/false); };
    return options;
  }
  node::Node node_;
  bool started_ = false;
};

Cluster::Cluster(World* world, ClusterOptions options)
    : world_(world), options_(options), servers_(options_.nodes) {
  for (const NodeId id : servers_.all()) {
    world_->AddProcess(id, StrCat("n", id), [this, id](Env& env) -> std::unique_ptr<Program> {
      if (process(id).broken() && !HarmIsNoticed(process(id).disk())) {
        process(id).Retire();
        process(id).Crash(CrashKind::kKill);
        return nullptr;
      }
      return std::make_unique<NodeProgram>(env, this, id);
    }).set_peer_address(ServerSet::PeerAddress(id));
  }
}

std::string Cluster::address(NodeId node) const { return StrCat("10.0.0.", node, ":8001"); }

void Cluster::StartAll() {
  if (options_.first_index != LogIndex{}) {
    const auto folders = AgedFolders(servers_.founders(), shards(), options_.first_index, world_->seed());
    QR_CHECK(folders.ok()) << ToString(folders.status());
    for (const auto& [id, folder] : *folders) process(id).disk().Restore(folder);
  }
  for (const NodeId id : servers_.founders()) process(id).Start();
}

void Cluster::Restart(NodeId node, Duration delay) { process(node).StartAfter(delay); }

void Cluster::Refound(NodeId founder, int joiners, uint32_t shards) {
  servers_.Refound(founder, joiners);
  options_.shards = shards;
  configured_.clear();
  refounded_ = true;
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

NodeId Cluster::Leader() const {
  NodeId leader;
  RaftTerm highest;
  for (const NodeId id : servers_.all()) {
    node::Node* const candidate = node(id);
    if (candidate == nullptr || process(id).lost_disk()) continue;
    const raft::Raft& raft = candidate->replicas().raft(node::kSystemGroup);
    if (raft.role() != raft::Role::kLeader || raft.term() < highest) continue;
    leader = id;
    highest = raft.term();
  }
  return leader;
}

const raft::Raft* Cluster::RaftOf(NodeId id, GroupId group) const {
  node::Node* const server = IsServer(id) ? node(id) : nullptr;
  if (server == nullptr || server->replicas().waiting() || process(id).lost_disk()) return nullptr;
  if (group != node::kSystemGroup && server->shards().size() != shards()) return nullptr;
  return &server->replicas().raft(group);
}

bool Cluster::LeadsAll(NodeId id) const {
  node::Node* const server = node(id);
  if (server == nullptr) return false;
  const std::vector<GroupId> groups = server->replicas().groups();
  return std::all_of(groups.begin(), groups.end(), [&](GroupId group) { return server->replicas().is_leader(group); });
}

bool Cluster::Settled(const std::vector<NodeId>& nodes) const {
  for (const NodeId id : nodes) {
    if (node(id) == nullptr || node(id)->shards().size() != shards()) return false;
  }
  node::Node& first = *node(nodes[0]);
  for (const GroupId group : first.replicas().groups()) {
    const LogIndex last = first.replicas().last_index(group);
    for (const NodeId id : nodes) {
      const auto& replicas = node(id)->replicas();
      if (replicas.applied_index(group) != last || replicas.last_index(group) != last) return false;
    }
  }
  for (size_t i = 0; i < first.shards().size(); ++i) {
    if (first.shards()[i].state().transactions().has_prepared()) return false;
  }
  return true;
}

void Cluster::OnStopped(NodeId node, const Status& why, bool starting) {
  ++self_stops_;
  const bool damage = absl::IsDataLoss(why) && process(node).broken();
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
