// The part of RemoteShards that chooses the replicas to ask.
#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "node/txn/remote_read_state.h"

namespace quadraft::node {
namespace {

// A follower must ask its leader before it answers, so it is preferred only if it has about this
// many open questions fewer.
constexpr size_t kBusierByQuestions = 4;

}  // namespace

// The node that has the view open or is in the reading's cover comes first, then this one, and then
// the leader, which need not ask another node before it opens a view.
std::vector<NodeId> RemoteShards::ReplicasToAsk(const RemoteRead& reading,
                                                const Addressee& to) const {
  std::vector<NodeId> nodes;
  const auto add = [&nodes](NodeId node) {
    if (std::find(nodes.begin(), nodes.end(), node) == nodes.end()) nodes.push_back(node);
  };
  if (const std::optional<NodeId> chosen = reading.NodeFor(to.ref.id)) add(*chosen);
  // There are several only after a split, and then a node needs all of them.
  const std::span<const Shards::Part> parts = shards_.Overlapping(to.buckets);
  const auto all = [&parts](const auto& holds) {
    return std::ranges::all_of(parts, [&](const Shards::Part& part) { return holds(*part.shard); });
  };
  if (all([](const Shard& shard) { return shard.serves_own_reads(); })) add(self_);
  const size_t preferred = nodes.size();
  const Shard& first = *parts.front().shard;
  if (const std::optional<NodeId> leader = first.leader(); leader && parts.size() == 1)
    add(*leader);
  for (const NodeId node : first.Holders()) {
    const auto holds = [node](const Shard& shard) {
      return std::ranges::count(shard.Holders(), node) > 0;
    };
    if (all(holds)) add(node);
  }
  // Lookups of subjects move too little for that to matter, unless no replica needs the leader.
  const bool local_in_region = reading.at == Timestamp{} && !LocalityOf(self_).region.empty();
  if (reading.number != 0 && (reading.subjects.empty() || reading.options.stale || local_in_region))
    PreferNearAndIdle(std::span(nodes).subspan(preferred));
  // The only replica of a new shard may be about to open here.
  if (nodes.empty() && all([](const Shard& shard) { return shard.belongs_here(); })) add(self_);
  std::stable_partition(nodes.begin(), nodes.end(),
                        [this](NodeId node) { return !avoided_until_.contains(node); });
  return nodes;
}

std::vector<NodeId> RemoteShards::HealthyReplicas(const RemoteRead& reading, const Addressee& to) {
  if (!shards_.CheckMajority(to.ref.id).ok()) return {};
  std::vector<NodeId> nodes = ReplicasToAsk(reading, to);
  for (const NodeId node : nodes) ProbeIfAvoided(node);
  std::erase_if(nodes, [&](NodeId node) {
    return avoided_until_.contains(node) || reading.failed_sites.contains(node);
  });
  return nodes;
}

std::optional<NodeId> RemoteShards::ChooseHealthy(std::vector<NodeId> nodes, uint64_t key) {
  for (const NodeId node : nodes) ProbeIfAvoided(node);
  std::erase_if(nodes, [this](NodeId node) { return avoided_until_.contains(node); });
  if (nodes.empty()) return std::nullopt;
  if (key != 0) {
    return std::ranges::max(nodes, {}, [&](NodeId node) {
      return std::pair(LocalityOf(node).region == LocalityOf(self_).region,
                       Fingerprint64(StrCat(node), key));
    });
  }
  PreferNearAndIdle(nodes);
  KeepNearest(&nodes);
  return nodes[random_.Below(nodes.size())];
}

void RemoteShards::KeepNearest(std::vector<NodeId>* nodes) const {
  if (nodes->empty()) return;
  const int nearest = DistanceTo(nodes->front());
  std::erase_if(*nodes, [&](NodeId node) { return DistanceTo(node) > nearest; });
}

void RemoteShards::ProbeIfAvoided(NodeId node) {
  const auto avoided = avoided_until_.find(node);
  if (avoided == avoided_until_.end() || avoided->second > env_.clock().Now()) return;
  avoided->second = env_.clock().Now() + kAvoidedFor;
  tasks_.Spawn(Probe(node));
}

// The probe renews no reading, so it has no effect.
Task<void> RemoteShards::Probe(NodeId node) {
  proto::ShardRead read;
  read.set_kind(proto::ShardRead::RENEW);
  const Answer answer = co_await AskNode(node, std::move(read), kFirstAttemptTimeout);
  if (answer.ok()) avoided_until_.erase(node);
}

const placement::Locality& RemoteShards::LocalityOf(NodeId node) const {
  static const auto& unknown = *new placement::Locality();
  const auto row = shards_.directory().nodes.find(node);
  return row == shards_.directory().nodes.end() ? unknown : row->second.locality;
}

int RemoteShards::DistanceTo(NodeId node) const {
  const placement::Locality &own = LocalityOf(self_), &its = LocalityOf(node);
  if (its.region != own.region) return 2;
  return its.zone != own.zone ? 1 : 0;
}

size_t RemoteShards::BacklogOf(NodeId node) const {
  const auto open = open_questions_.find(node);
  return open == open_questions_.end() ? 0 : open->second / kBusierByQuestions;
}

void RemoteShards::PreferNearAndIdle(std::span<NodeId> nodes) const {
  std::ranges::stable_sort(
      nodes, {}, [this](NodeId node) { return std::pair(DistanceTo(node), BacklogOf(node)); });
}

}  // namespace quadraft::node
