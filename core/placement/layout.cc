#include "core/placement/layout.h"

#include <algorithm>
#include <string>
#include <tuple>

namespace quadraft::placement {
namespace {

constexpr uint64_t kHeadroomPart = 20;
constexpr uint64_t kHeadroomBytesMax = uint64_t{2} << 30;

// A disk with less free space than this is full. A target must keep twice as much, so that a move
// never causes the next one.
uint64_t HeadroomOf(const NodeState& state) {
  return std::min(state.disk_total_bytes / kHeadroomPart, kHeadroomBytesMax);
}

}  // namespace

Layout::Layout(const Directory& directory, const Observations& observations, const Policy& policy)
    : policy_(policy) {
  AddNodes(directory, observations);
  for (const ShardRow& row : directory.shards) AddShard(row, observations);
}

void Layout::AddNodes(const Directory& directory, const Observations& observations) {
  // A member of a shard that has no row is no member of the cluster, so it has to leave.
  std::map<NodeId, NodeRow> rows = directory.nodes;
  const NodeRow stranger{.decommissioning = true};
  for (const ShardRow& row : directory.shards) {
    for (const NodeId node : row.voters) rows.try_emplace(node, stranger);
  }
  std::map<std::string, size_t> regions;
  std::map<std::pair<size_t, std::string>, size_t> zones, racks;
  for (const auto& [id, row] : rows) {
    positions_[id] = nodes_.size();
    Node& node = nodes_.emplace_back();
    node.id = id;
    node.state = observations.Of(id);
    node.region = regions.try_emplace(row.locality.region, regions.size()).first->second;
    node.zone = zones.try_emplace({node.region, row.locality.zone}, zones.size()).first->second;
    node.rack = racks.try_emplace({node.zone, row.locality.rack}, racks.size()).first->second;
    node.weight = static_cast<double>(std::max(row.locality.weight, 1u)) / kDefaultWeight;
    node.leaving = row.decommissioning || row.locality.weight == 0;
    has_preferred_ |= node.state.preferred;
  }
  has_regions_ = regions.size() > 1;
}

void Layout::AddShard(const ShardRow& row, const Observations& observations) {
  const size_t position = shards_.size();
  Shard& shard = shards_.emplace_back();
  shard.row = &row;
  shard.state = observations.Of(row.id);
  shard.size = static_cast<double>(std::max(shard.state.bytes, policy_.tiny_bytes));
  size_t live = 0;
  for (const NodeId id : row.voters) {
    const size_t node = PositionOf(id);
    Shift(position, kNone, node);
    if (!nodes_[node].live()) continue;
    ++live;
    if (shard.sender == kNone || id == shard.state.leader) shard.sender = node;
  }
  shard.has_majority = 2 * live > row.voters.size() || observations.HasLiveLeader(row.id);
  shard.all_live = live == row.voters.size();
  shard.moving = row.cut && !row.cut->cancelled;
  if (!row.move) return;
  shard.moving = true;
  // A move that cannot advance must not occupy streams that other shards could use.
  if (row.move->cancelled || !shard.has_majority) return;
  const size_t from = row.HasVoter(row.move->from) ? PositionOf(row.move->from) : kNone;
  const size_t to = row.HasVoter(row.move->to) ? kNone : PositionOf(row.move->to);
  Begin(position, from, to);
}

size_t Layout::PositionOf(NodeId node) const {
  const auto found = positions_.find(node);
  return found == positions_.end() ? kNone : found->second;
}

bool Layout::Holds(size_t node, size_t shard) const {
  const std::vector<size_t>& voters = shards_[shard].voters;
  return std::find(voters.begin(), voters.end(), node) != voters.end();
}

Layout::Exposure Layout::ExposureAt(size_t node, size_t shard, size_t without) const {
  Exposure exposure{.lacks_preferred = has_preferred_ && !nodes_[node].state.preferred};
  for (const size_t other : shards_[shard].voters) {
    if (other == without || other == node) continue;
    if (has_regions_ && nodes_[other].region == nodes_[node].region) ++exposure.region;
    if (nodes_[other].state.preferred) exposure.lacks_preferred = false;
    if (nodes_[other].zone == nodes_[node].zone) ++exposure.zone;
    if (nodes_[other].rack == nodes_[node].rack) ++exposure.rack;
  }
  return exposure;
}

Layout::Exposure Layout::ExposureBeside(size_t node, size_t shard, size_t without) const {
  Exposure exposure = ExposureAt(node, shard, without);
  if (node == without || !Holds(node, shard)) return exposure;
  if (has_regions_) ++exposure.region;
  ++exposure.zone;
  ++exposure.rack;
  return exposure;
}

bool Layout::HasRoom(size_t node, size_t shard) const {
  const Node& target = nodes_[node];
  return target.state.disk_total_bytes == 0 ||
         target.state.disk_free_bytes >=
             target.arriving_bytes + shards_[shard].state.bytes + 2 * HeadroomOf(target.state);
}

bool Layout::IsFull(size_t node) const {
  const Node& source = nodes_[node];
  return source.state.disk_free_bytes + source.departing_bytes < HeadroomOf(source.state);
}

bool Layout::AddsPartners(size_t node, size_t shard, size_t without) const {
  const std::vector<size_t>& voters = shards_[shard].voters;
  const std::map<size_t, size_t>& partners = nodes_[node].partners;
  return std::any_of(voters.begin(), voters.end(), [&](size_t other) {
    return other != without && !partners.contains(other) &&
           std::max(partners.size(), nodes_[other].partners.size()) >= policy_.partners;
  });
}

int64_t Layout::Affinity(size_t node, size_t shard, size_t without) const {
  const std::map<size_t, size_t>& partners = nodes_[node].partners;
  const int64_t itself = Holds(node, shard) ? 1 : 0;
  int64_t shared = 0;
  for (const size_t other : shards_[shard].voters) {
    const auto partner = partners.find(other);
    if (other != without && partner != partners.end())
      shared += static_cast<int64_t>(partner->second) - itself;
  }
  return shared;
}

bool Layout::IsHopeless(const Move& move) const {
  if (move.cancelled || move.to == NodeId()) return false;
  const size_t to = PositionOf(move.to);
  // A target that fills up while it receives the copy would never finish it.
  return to == kNone || nodes_[to].leaving || nodes_[to].state.liveness == Liveness::kDead ||
         IsFull(to);
}

size_t Layout::BestTarget(size_t shard, size_t from) const {
  const double size = shards_[shard].size;
  size_t best = kNone;
  std::tuple<Exposure, bool, double> best_rank;
  for (size_t node = 0; node < nodes_.size(); ++node) {
    const Node& target = nodes_[node];
    if (!target.accepts() || Holds(node, shard) || !HasRoom(node, shard)) continue;
    std::tuple rank(ExposureAt(node, shard, from), IsBusy(node),
                    (target.size + size) / target.weight);
    if (best != kNone && rank >= best_rank) continue;
    // New partners weigh a little more than one shard, which is too little to cause a move.
    if (AddsPartners(node, shard, from)) std::get<double>(rank) += 1.25 * size / target.weight;
    if (best != kNone && rank >= best_rank) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

void Layout::Shift(size_t shard, size_t from, size_t to) {
  Shard& moved = shards_[shard];
  if (from != kNone) {
    Node& source = nodes_[from];
    std::erase(moved.voters, from);
    std::erase(source.shards, shard);
    source.size -= moved.size;
    source.load -= moved.state.load;
    for (const size_t other : moved.voters) {
      if (--source.partners[other] == 0) source.partners.erase(other);
      if (--nodes_[other].partners[from] == 0) nodes_[other].partners.erase(from);
    }
  }
  if (to == kNone) return;
  Node& target = nodes_[to];
  for (const size_t other : moved.voters) {
    ++target.partners[other];
    ++nodes_[other].partners[to];
  }
  moved.voters.push_back(to);
  target.shards.push_back(shard);
  target.size += moved.size;
  target.load += moved.state.load;
}

void Layout::Begin(size_t shard, size_t from, size_t to) {
  Shift(shard, from, to);
  Shard& moved = shards_[shard];
  moved.moving = true;
  if (from != kNone) nodes_[from].departing_bytes += moved.state.bytes;
  if (to == kNone) return;
  nodes_[to].arriving_bytes += moved.state.bytes;
  ++nodes_[to].streams;
  // A silent target receives nothing, so it must not keep the sender from other moves.
  if (moved.sender != kNone && nodes_[to].live()) ++nodes_[moved.sender].streams;
}

void Layout::BeginMerge(size_t lower) {
  const size_t upper = lower + 1;
  BeginCut(lower);
  BeginCut(upper);
  for (const size_t to : shards_[lower].voters) {
    if (Holds(to, upper)) continue;
    const std::vector<size_t>& voters = shards_[upper].voters;
    const auto from = std::ranges::find_if(voters, [&](size_t one) { return !Holds(one, lower); });
    Begin(upper, from == voters.end() ? kNone : *from, to);
  }
}

}  // namespace quadraft::placement
