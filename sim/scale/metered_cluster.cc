#include "sim/scale/metered_cluster.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "core/proto/placement.pb.h"
#include "node/node.h"

namespace quadraft::sim {
namespace {

constexpr Duration kAwaitSlice = milliseconds(10), kAwaitBound = seconds(20);
// After this time the directory names all members, and idle groups sleep.
constexpr Duration kSettlingTime = milliseconds(2500);

Task<void> SendPause(node::Node& node, std::optional<Status>* result) {
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::PAUSE);
  const auto answer = co_await node.placement().Run(std::move(command), MonotonicTime::max());
  *result = answer.status();
}

}  // namespace

node::Node& MeteredCluster::NodeOf(NodeId id) {
  return static_cast<ProgramOf<node::Node>*>(world_.process(id).program())->value;
}

Status MeteredCluster::Await(std::string_view what, const std::function<bool()>& condition) {
  const Duration end = world_.now() + kAwaitBound;
  do {
    if (world_.now() >= end) return Internal("progress: waited in vain until ", what);
    world_.RunFor(kAwaitSlice);
    QR_RETURN_IF_ERROR(failure_);
  } while (!condition());
  return OkStatus();
}

void MeteredCluster::StartNode(NodeId id) {
  auto make = [this, id](Env& env) {
    node::NodeOptions options;
    options.id = id;
    options.http_address = AddressOf(id);
    options.placement.replicas = kReplicas;
    for (NodeId other{1}; other <= system_leader(); other = other.Next())
      options.others.push_back(other);
    if (id == system_leader()) {
      options.voters = {id};
      options.shards = static_cast<uint32_t>(shards());
      options.placement.locality.weight = 0;
      options.replica.raft.priority = raft::kPriorityMax;
    }
    if (!shape_.relays) options.transactions.relays_from_nodes = SIZE_MAX;
    options.auth_required = shape_.logins;
    if (shape_.logins) options.logins.first_admin_token = kFirstAdminToken;
    options.on_fatal = [this](const Status& status) { failure_.Update(status); };
    auto program = std::make_unique<ProgramOf<node::Node>>(env, std::move(options));
    failure_.Update(program->value.Start());
    return program;
  };
  world_.AddProcess(id, StrCat("node", id), std::move(make)).Start();
}

// The only founder cannot hold data, so it waits for these nodes before it places the shards.
Status MeteredCluster::AddDataNodes() {
  QR_RETURN_IF_ERROR(Await("the founder leads", [this] {
    return NodeOf(system_leader()).replicas().status(node::kSystemGroup).caught_up;
  }));
  raft::ConfigurationChange change;
  for (NodeId id{1}; id < system_leader(); id = id.Next())
    change.changes.push_back({raft::ChangeKind::kAddLearner, id});
  NodeOf(system_leader())
      .replicas()
      .ChangeMembership(node::kSystemGroup, std::move(change),
                        [this](const StatusOr<replica::ProposalResult>& added) {
                          failure_.Update(added.status());
                        });
  return Await("all nodes have the directory", [this] {
    for (NodeId id{1}; id <= system_leader(); id = id.Next()) {
      if (!NodeOf(id).started() || !NodeOf(id).shards().elastic()) return false;
    }
    return true;
  });
}

Status MeteredCluster::PausePlacer() {
  std::optional<Status> paused;
  tasks_.Spawn(SendPause(NodeOf(system_leader()), &paused));
  const Status waited = Await("the placer is paused", [&] { return paused.has_value(); });
  tasks_.DestroyAll();
  return paused.value_or(waited);
}

Status MeteredCluster::SpreadLeaders() {
  const std::vector<placement::ShardRow> rows = NodeOf(system_leader()).shards().directory().shards;
  std::map<NodeId, size_t> led;
  std::vector<NodeId> leaders;
  for (const placement::ShardRow& row : rows) {
    leaders.push_back(std::ranges::min(row.voters, {}, [&led](NodeId node) { return led[node]; }));
    ++led[leaders.back()];
  }
  QR_RETURN_IF_ERROR(Await("the leaders are spread", [&] {
    bool spread = true;
    for (size_t i = 0; i < rows.size(); ++i) {
      const std::optional<NodeId> leader = NodeOf(leaders[i]).replicas().leader(rows[i].group);
      if (leader == leaders[i]) continue;
      spread = false;
      if (leader)
        NodeOf(*leader).replicas().TransferLeadership(rows[i].group, leaders[i]).IgnoreError();
    }
    return spread;
  }));
  for (NodeId id{1}; id <= system_leader(); id = id.Next()) {
    for (size_t i = 0; i < rows.size(); ++i) NodeOf(id).shards()[i].AssumeLeader(leaders[i]);
  }
  return OkStatus();
}

Status MeteredCluster::Found() {
  if (shape_.data_nodes == 0 || shape_.data_nodes % kReplicas != 0 || shape_.shards_per_node == 0) {
    return InvalidArgument("the number of data nodes must be a multiple of ", kReplicas,
                           ", and each needs at least one shard");
  }
  for (NodeId id{1}; id <= system_leader(); id = id.Next()) StartNode(id);
  QR_RETURN_IF_ERROR(AddDataNodes());
  QR_RETURN_IF_ERROR(PausePlacer());
  QR_RETURN_IF_ERROR(SpreadLeaders());
  world_.RunFor(kSettlingTime);
  StartMeters();
  return failure_;
}

void MeteredCluster::StartMeters() {
  for (NodeId id{1}; id <= system_leader(); id = id.Next()) {
    meters_.push_back({.groups = NodeOf(id).replicas().groups()});
    TakeCost(id);
  }
  world_.network().AddTap([this](NodeId from, NodeId to, Channel, std::string_view bytes) {
    for (const NodeId end : {from, to}) {
      WorkCounts& work = MeterOf(end).work;
      ++work[kMessageWork];
      work[kByteWork] += bytes.size();
    }
  });
  // Hooks run before the process stalls for the cost of its event.
  world_.AddHook([this](const EventRecord& event) {
    if (event.node == NodeId{} || event.node > system_leader()) return;
    if (event.kind == EventKind::kTimer) ++MeterOf(event.node).work[kTimerWork];
    if (event.kind == EventKind::kOffload) ++MeterOf(event.node).work[kJobWork];
    const Duration cost = TakeCost(event.node);
    world_.process(event.node).SetEventCost(charges_work_ ? cost : Duration(0));
  });
}

Duration MeteredCluster::TakeCost(NodeId id) {
  Meter& meter = MeterOf(id);
  const replica::ReplicaHost& replicas = NodeOf(id).replicas();
  meter.work[kSyncWork] = replicas.counters().syncs;
  meter.work[kEntryWork] = 0;
  for (const GroupId group : meter.groups)
    meter.work[kEntryWork] += replicas.applied_index(group).value();
  const Duration total = costs_.Of(meter.work);
  return total - std::exchange(meter.charged, total);
}

std::vector<WorkCounts> MeteredCluster::Work() const {
  std::vector<WorkCounts> all;
  all.reserve(meters_.size());
  for (const Meter& meter : meters_) all.push_back(meter.work);
  return all;
}

uint64_t MeteredCluster::Terms() {
  uint64_t terms = 0;
  for (NodeId id{1}; id <= system_leader(); id = id.Next()) {
    for (const GroupId group : MeterOf(id).groups)
      terms += NodeOf(id).replicas().raft(group).term().value();
  }
  return terms;
}

size_t MeteredCluster::ShardOfSubject(const std::string& iri) {
  return NodeOf(system_leader()).shards().map().Of(rdf::Term::Iri(iri));
}

StatusOr<size_t> MeteredCluster::HomeOfSession(std::string_view session) {
  const std::optional<txn::SessionId> id = txn::ParseSessionId(session);
  if (!id) return Internal("answers: '", session, "' is not the id of a session");
  const node::Shards& shards = NodeOf(system_leader()).shards();
  return shards.PositionOf(shards.HomeOf(*id).id);
}

}  // namespace quadraft::sim
