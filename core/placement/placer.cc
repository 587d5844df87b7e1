#include "core/placement/placer.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <tuple>
#include <utility>

#include "core/placement/cut_planner.h"
#include "core/placement/joined_shards.h"
#include "core/placement/layout.h"
#include "core/placement/leaders.h"

namespace quadraft::placement {
namespace {

constexpr size_t kNone = Layout::kNone;
constexpr std::array<std::string_view, 8> kReasonNames = {
    "operator", "copies", "decommission", "zone", "disk", "size", "load", "merge"};
// A replica moves for load only from a node with so many times the load of the target.
constexpr double kLoadRatio = 2;
// So many of the busiest nodes are tried as sources of such a move, and of the quietest as targets.
constexpr size_t kLoadTargetsMax = 16;
// A hot range is small for its load, and must lie where the load wants it. From the first of these
// densities, a shard moves for size only to a quieter node. From the second, it moves for load
// whatever that does to the sizes. The gap keeps noise from moving a shard to and fro.
constexpr double kDensityKeptForLoad = 2, kDensityMovedForLoad = 4;

// A replica joins its partner only on a node that then has at most so many times the mean load. It
// leaves its partner for load only from kLoadRatio times that mean.
constexpr double kJoinedLoadRatio = 1.5;
constexpr std::string_view kNoTarget =
    "every live node has a copy already, takes no shards, or lacks the room: add a node";

class Planner {
 public:
  Planner(const Directory& directory, const Observations& observations, const Policy& policy)
      : directory_(directory),
        observations_(observations),
        policy_(policy),
        layout_(directory, observations, policy),
        nodes_(layout_.nodes()),
        shards_(layout_.shards()),
        cuts_(directory, observations, policy, layout_, plan_) {}

  Plan Run() && {
    Measure();
    if (TooManySilent(directory_, observations_)) {
      plan_.waits.push_back({ShardId(), Reason::kCopies,
                             "over a third of the nodes are silent, so nothing moves: bring them "
                             "back, or decommission those that are lost"});
    } else {
      CancelHopelessMoves();
      cuts_.CancelBlockingCuts();
      for (const auto rule :
           {&Planner::RestoreCopies, &Planner::DropSurplus, &Planner::Evacuate, &Planner::Spread}) {
        for (size_t shard = 0; shard < shards_.size(); ++shard) {
          if (IsFree(shard)) (this->*rule)(shard);
        }
      }
      for (size_t node = 0; node < nodes_.size(); ++node) RelieveDisk(node);
      if (AreSizesKnown(observations_)) Balance();
    }
    plan_.transfers = PlanLeaders(layout_, policy_, !directory_.paused.contains(Reason::kLoad));
    return std::move(plan_);
  }

 private:
  void Balance() {
    // A change of the partitioner replaces all shards.
    const bool may_cut = !directory_.repartition;
    if (may_cut) cuts_.SplitForSize();
    if (may_cut) cuts_.SplitForLoad();
    BalanceSizes();
    BalanceLoad();
    if (may_cut) cuts_.MergeSmallNeighbours();
    if (may_cut && !directory_.paused.contains(Reason::kLoad)) BringPartnersTogether();
  }

  bool IsFree(size_t shard) const {
    return !shards_[shard].moving && !shards_[shard].waiting && shards_[shard].has_majority;
  }
  // A move that is not urgent waits until all voters are back.
  bool IsHealthy(size_t shard) const { return IsFree(shard) && shards_[shard].all_live; }
  NodeId IdOf(size_t node) const { return node == kNone ? NodeId() : nodes_[node].id; }

  void Measure() {
    Capacity& capacity = plan_.capacity;
    std::vector<double> held_bytes(nodes_.size());
    for (size_t i = 0; i < shards_.size(); ++i) {
      const Layout::Shard& shard = shards_[i];
      capacity.data_bytes += static_cast<double>(shard.state.bytes) * policy_.replicas;
      total_size_ += shard.size;
      total_load_ += shard.state.load;
      size_t live = 0;
      for (const NodeId voter : shard.row->voters) {
        held_bytes[layout_.PositionOf(voter)] += static_cast<double>(shard.state.bytes);
        if (observations_.IsLive(voter)) ++live;
      }
      if (live < policy_.replicas) ++plan_.under_replicated_shards;
      if (shard.has_majority) continue;
      ++plan_.shards_without_majority;
      Postpone(i, Reason::kCopies,
               "a majority of its voters is silent: bring one of them back, or use `quadraft "
               "shard recover` if they are lost");
    }
    for (size_t i = 0; i < nodes_.size(); ++i) {
      const Layout::Node& node = nodes_[i];
      if (node.state.liveness == Liveness::kDead) ++plan_.dead_nodes;
      // The work of a node that is being decommissioned will fall to the others.
      if (node.live() && directory_.nodes.contains(node.id) &&
          directory_.nodes.at(node.id).locality.weight > 0) {
        capacity.busy_nodes += node.state.processor_share;
      }
      if (!node.live() || node.leaving || node.state.disk_total_bytes == 0) continue;
      capacity.capacity_bytes += held_bytes[i] + static_cast<double>(node.state.disk_free_bytes);
      ++capacity.disks;
    }
    plan_.nodes_wanted = NodesWanted(capacity, policy_);
  }

  void Postpone(size_t shard, Reason reason, std::string_view why) {
    layout_.MarkWaiting(shard);
    plan_.waits.push_back({shards_[shard].row->id, reason, std::string(why)});
  }

  // Returns why the move cannot begin now, or an empty string.
  std::string Obstacle(size_t shard, size_t to, Reason reason) const {
    if (directory_.paused.contains(reason))
      return "moves of this kind are paused: `quadraft balance resume` ends that";
    if (plan_.moves.size() >= policy_.operations_max) return "other moves begin first";
    if (to == kNone) return {};
    for (const size_t node : {to, shards_[shard].sender}) {
      if (layout_.IsBusy(node)) return StrCat("node ", IdOf(node), " is busy with other moves");
    }
    return {};
  }

  // Plans the move, or notes why it waits.
  bool Try(size_t shard, size_t from, size_t to, Reason reason) {
    if (const std::string why = Obstacle(shard, to, reason); !why.empty()) {
      Postpone(shard, reason, why);
      return false;
    }
    plan_.moves.push_back({shards_[shard].row->id, IdOf(from), IdOf(to), reason});
    layout_.Begin(shard, from, to);
    return true;
  }

  // Returns false, and does nothing, if no node can take the copy.
  bool Replace(size_t shard, size_t from, Reason reason) {
    const size_t to = layout_.BestTarget(shard, from);
    if (to != kNone) Try(shard, from, to, reason);
    return to != kNone;
  }

  void CancelHopelessMoves() {
    for (const ShardRow& row : directory_.shards) {
      if (row.move && layout_.IsHopeless(*row.move)) plan_.cancellations.push_back(row.id);
    }
  }

  void RestoreCopies(size_t shard) {
    const std::vector<size_t>& voters = shards_[shard].voters;
    if (voters.size() > policy_.replicas) return;
    const auto dead = std::find_if(voters.begin(), voters.end(), [this](size_t node) {
      return nodes_[node].state.liveness == Liveness::kDead;
    });
    if (dead == voters.end() && voters.size() == policy_.replicas) return;
    // A learner must go before its node can take a copy.
    if (!shards_[shard].row->learners.empty()) return;
    if (!Replace(shard, dead == voters.end() ? kNone : *dead, Reason::kCopies))
      Postpone(shard, Reason::kCopies, kNoTarget);
  }

  void DropSurplus(size_t shard) {
    const Layout::Shard& it = shards_[shard];
    if (!it.row->learners.empty()) {
      if (Try(shard, kNone, kNone, Reason::kCopies))
        plan_.moves.back().from = it.row->learners.front();
      return;
    }
    if (it.voters.size() <= policy_.replicas) return;
    const auto rank = [&](size_t node) {
      const Layout::Node& voter = nodes_[node];
      return std::tuple(voter.state.liveness, voter.leaving, layout_.ExposureAt(node, shard, kNone),
                        layout_.IsFull(node), voter.fill());
    };
    const size_t worst = *std::max_element(it.voters.begin(), it.voters.end(),
                                           [&](size_t a, size_t b) { return rank(a) < rank(b); });
    Try(shard, worst, kNone, Reason::kCopies);
  }

  void Evacuate(size_t shard) {
    size_t from = kNone;
    for (const size_t node : shards_[shard].voters) {
      if (nodes_[node].leaving && (from == kNone || !nodes_[node].live())) from = node;
    }
    if (from != kNone && !Replace(shard, from, Reason::kDecommission))
      Postpone(shard, Reason::kDecommission, kNoTarget);
  }

  void Spread(size_t shard) {
    if (!IsHealthy(shard)) return;
    std::vector<size_t> voters = shards_[shard].voters;
    const auto rank = [&](size_t node) {
      return std::pair(layout_.ExposureAt(node, shard, kNone), nodes_[node].fill());
    };
    std::stable_sort(voters.begin(), voters.end(),
                     [&](size_t a, size_t b) { return rank(a) > rank(b); });
    for (const size_t from : voters) {
      const Layout::Exposure now = layout_.ExposureAt(from, shard, kNone);
      if (now == Layout::Exposure()) return;
      const bool improvable = std::any_of(racks_.begin(), racks_.end(), [&](size_t node) {
        return layout_.ExposureBeside(node, shard, from) < now;
      });
      if (!improvable) continue;
      const size_t to = layout_.BestTarget(shard, from);
      if (to == kNone || layout_.ExposureAt(to, shard, from) >= now) continue;
      Try(shard, from, to, Reason::kZone);
      return;
    }
  }

  // Returns true if `to` can take the copy on `from` without bringing copies closer together.
  bool Suits(size_t shard, size_t from, size_t to) const {
    return !layout_.Holds(to, shard) && layout_.HasRoom(to, shard) &&
           layout_.ExposureAt(to, shard, from) <= layout_.ExposureAt(from, shard, kNone);
  }
  bool Fits(size_t shard, size_t from, size_t to) const {
    return IsHealthy(shard) && Suits(shard, from, to);
  }

  void RelieveDisk(size_t node) {
    if (!nodes_[node].live() || !layout_.IsFull(node)) return;
    std::vector<size_t> held = nodes_[node].shards;
    std::stable_sort(held.begin(), held.end(),
                     [this](size_t a, size_t b) { return shards_[a].size > shards_[b].size; });
    for (const size_t shard : held) {
      if (!IsHealthy(shard) || shards_[shard].state.bytes == 0) continue;
      const size_t to = layout_.BestTarget(shard, node);
      if (to == kNone || !Fits(shard, node, to)) continue;
      if (!Try(shard, node, to, Reason::kDisk) || !layout_.IsFull(node)) return;
    }
    // The decommission reports what it waits for.
    if (nodes_[node].leaving) return;
    const char* const advice = held.empty()
                                   ? "it has no shard left to give away: enlarge the disk, or "
                                     "decommission the node"
                                   : "no node can take its shards: add a node";
    plan_.waits.push_back(
        {ShardId(), Reason::kDisk,
         StrCat("the disk of node ", IdOf(node), " is nearly full, and ", advice)});
  }

  // With equal weights, this says that the gap between the nodes exceeds twice `size`.
  bool GapExceeds(size_t from, size_t to, double size) const {
    const Layout::Node &source = nodes_[from], &target = nodes_[to];
    return (source.size - size) / source.weight > (target.size + size) / target.weight;
  }

  // Returns the nodes that accept replicas, ascending by `key`.
  template <typename Key>
  std::vector<size_t> Accepting(Key key) const {
    std::vector<size_t> order;
    for (size_t node = 0; node < nodes_.size(); ++node) {
      if (nodes_[node].accepts()) order.push_back(node);
    }
    std::stable_sort(order.begin(), order.end(),
                     [&](size_t a, size_t b) { return key(nodes_[a]) < key(nodes_[b]); });
    return order;
  }

  // Returns one node of each rack that accepts replicas.
  std::vector<size_t> OneOfEachRack() const {
    std::vector<size_t> order = Accepting([](const Layout::Node& node) { return node.rack; });
    const auto same = [this](size_t a, size_t b) { return nodes_[a].rack == nodes_[b].rack; };
    order.erase(std::unique(order.begin(), order.end(), same), order.end());
    return order;
  }

  bool HoldsPartner(size_t node, size_t shard) const {
    return partners_[shard] != kNone && layout_.Holds(node, partners_[shard]);
  }

  // Returns the load that the node would have if all nodes had their shares.
  double FairLoadOf(size_t node) const {
    double load = 0, weight = 0;
    for (const Layout::Node& other : nodes_) {
      load += other.load;
      if (other.accepts()) weight += other.weight;
    }
    return load * nodes_[node].weight / weight;
  }

  // Returns true if the shard's share of the load exceeds `density` times its share of the data.
  bool IsDenser(size_t shard, double density) const {
    const Layout::Shard& it = shards_[shard];
    return it.state.load > density / kDensityMovedForLoad * policy_.quiet_load &&
           it.state.load * total_size_ > density * it.size * total_load_;
  }

  // A shard above `density` moves only to a quieter node.
  bool MayMoveForSize(size_t shard, size_t from, size_t to, double density) const {
    const ShardState& state = shards_[shard].state;
    const Layout::Node &source = nodes_[from], &target = nodes_[to];
    if (state.measuring || !GapExceeds(from, to, shards_[shard].size)) return false;
    return !IsDenser(shard, density) ||
           (target.load + state.load) / target.weight < source.load / source.weight;
  }

  // A move that would narrow the gap between two nodes.
  struct SizeMove {
    size_t shard = kNone, to = kNone;
    // A higher rank is better. It prefers a copy without a partner, then the move that keeps the
    // copysets best, then one that can begin now, then an empty target and a large shard.
    std::tuple<bool, int64_t, bool, double, double> rank;
  };

  // The result may be a shard that is moving. Its next copy should follow the first one, so the
  // node waits for it instead of breaking up the copyset of another shard.
  SizeMove BestSizeMove(size_t from, const std::vector<size_t>& order, double mean_fill) const {
    SizeMove best;
    for (const size_t to : order) {
      // A node that is full enough must not take what an emptier one will take soon.
      if (nodes_[to].fill() >= (best.shard == kNone ? nodes_[from].fill() : mean_fill)) break;
      for (const size_t shard : nodes_[from].shards) {
        const Layout::Shard& it = shards_[shard];
        if (!MayMoveForSize(shard, from, to, kDensityKeptForLoad)) continue;
        if (!(it.moving ? it.all_live : IsHealthy(shard)) || !Suits(shard, from, to)) continue;
        const bool begins = !it.moving && !layout_.IsBusy(to) && !layout_.IsBusy(it.sender);
        const int64_t gain =
            layout_.Affinity(to, shard, from) - layout_.Affinity(from, shard, kNone);
        const SizeMove move{
            shard, to, {!HoldsPartner(from, shard), gain, begins, -nodes_[to].fill(), it.size}};
        if (best.shard == kNone || move.rank > best.rank) best = move;
      }
    }
    return best;
  }

  // Moves one shard from `from` to one of the emptier nodes of `order`. Returns whether it did.
  bool Shed(size_t from, const std::vector<size_t>& order, double mean_fill) {
    const SizeMove move = BestSizeMove(from, order, mean_fill);
    if (move.shard == kNone || shards_[move.shard].moving) return false;
    return Try(move.shard, from, move.to, Reason::kSize);
  }

  void BalanceSizes() {
    const auto fill = [](const Layout::Node& node) { return node.fill(); };
    std::vector<size_t> order = Accepting(fill);
    if (order.empty()) return;
    double size = 0, weight = 0;
    for (const size_t node : order) {
      size += nodes_[node].size;
      weight += nodes_[node].weight;
    }
    const double mean_fill = size / weight;
    const size_t waits_before = plan_.waits.size();
    // Each round takes one shard from the fullest node that can still give one.
    std::vector<bool> exhausted(nodes_.size());
    for (size_t left = order.size(); left > 0;) {
      const size_t from = order[--left];
      if (exhausted[from]) continue;
      if (plan_.waits.size() > waits_before && nodes_[from].fill() <= mean_fill) return;
      if (Shed(from, order, mean_fill)) {
        order = Accepting(fill);
        left = order.size();
      } else {
        exhausted[from] = true;
      }
    }
  }

  // Returns true if the sizes of the two nodes might call for another move after this one. With
  // the higher density, this also counts a shard that noise could set free for such a move.
  bool UpsetsSizes(size_t shard, size_t from, size_t to, const std::vector<size_t>& others) {
    const auto would_give = [this](size_t source, size_t target) {
      const std::vector<size_t>& held = nodes_[source].shards;
      return std::any_of(held.begin(), held.end(), [&](size_t one) {
        return MayMoveForSize(one, source, target, kDensityMovedForLoad);
      });
    };
    layout_.Shift(shard, from, to);
    const bool upset = std::any_of(others.begin(), others.end(), [&](size_t other) {
      return would_give(to, other) || would_give(other, from);
    });
    layout_.Shift(shard, to, from);
    return upset;
  }

  // Tries to move one shard from `from` to one of the first nodes of `order`, which ascends by
  // load. Returns whether it has found such a shard.
  bool Unload(size_t from, const std::vector<size_t>& order) {
    std::vector<size_t> held = nodes_[from].shards;
    std::stable_sort(held.begin(), held.end(), [this](size_t a, size_t b) {
      return shards_[a].state.load > shards_[b].state.load;
    });
    for (size_t i = 0; i < std::min(order.size(), kLoadTargetsMax); ++i) {
      const size_t to = order[i];
      const Layout::Node &source = nodes_[from], &target = nodes_[to];
      if (source.load / source.weight < kLoadRatio * target.load / target.weight) return false;
      for (const size_t shard : held) {
        const double moved = shards_[shard].state.load;
        if (moved < policy_.quiet_load) break;
        const bool helps =
            (source.load - moved) / source.weight > (target.load + moved) / target.weight;
        if (!helps || !Fits(shard, from, to) || cuts_.AwaitsSplitForLoad(shard)) continue;
        if (HoldsPartner(from, shard) && source.load < kLoadRatio * FairLoadOf(from)) continue;
        if (!IsDenser(shard, kDensityMovedForLoad) && UpsetsSizes(shard, from, to, order)) continue;
        Try(shard, from, to, Reason::kLoad);
        return true;
      }
    }
    return false;
  }

  bool IsAtRest() const {
    return std::ranges::none_of(shards_,
                                [](const auto& it) { return it.moving || it.state.measuring; });
  }

  // Load is measured anew after each move, so this plans one, and only when all else is at rest.
  void BalanceLoad() {
    if (!IsAtRest()) return;
    const std::vector<size_t> order =
        Accepting([](const Layout::Node& node) { return node.load / node.weight; });
    // The busiest node may have nothing to give but one hot bucket, which must not stop the others.
    for (size_t i = 0; i < std::min(order.size(), kLoadTargetsMax); ++i) {
      if (Unload(order[order.size() - 1 - i], order)) return;
    }
  }

  // Tries to move a copy of `shard` to a node that has its partner. Returns whether it did.
  bool Approach(size_t shard, const std::vector<size_t>& others) {
    for (const size_t to : std::vector(shards_[partners_[shard]].voters)) {
      const double load = nodes_[to].load + shards_[shard].state.load;
      if (!nodes_[to].accepts() || load > kJoinedLoadRatio * FairLoadOf(to) + policy_.quiet_load)
        continue;
      for (const size_t from : std::vector(shards_[shard].voters)) {
        if (HoldsPartner(from, shard) || !Fits(shard, from, to)) continue;
        if (!UpsetsSizes(shard, from, to, others)) return Try(shard, from, to, Reason::kLoad);
      }
    }
    return false;
  }

  // No other rule undoes such a move, so each brings the cluster closer to its rest.
  void BringPartnersTogether() {
    if (observations_.joins.empty() || !IsAtRest()) return;
    const std::vector<size_t> others = Accepting([](const Layout::Node& node) { return node.id; });
    for (size_t shard = 0; shard < shards_.size(); ++shard) {
      const size_t partner = partners_[shard];
      if (partner != kNone && IsHealthy(partner) && Approach(shard, others)) return;
    }
  }

  const Directory& directory_;
  const Observations& observations_;
  const Policy& policy_;
  Layout layout_;
  const std::vector<Layout::Node>& nodes_;
  const std::vector<Layout::Shard>& shards_;
  const std::vector<size_t> racks_ = OneOfEachRack();
  const std::vector<size_t> partners_ = PairJoinedShards(layout_, observations_, policy_);
  // The sums over one copy of each shard.
  double total_size_ = 0, total_load_ = 0;
  Plan plan_;
  CutPlanner cuts_;
};

}  // namespace

std::string_view NameOf(Reason reason) { return kReasonNames.at(static_cast<size_t>(reason)); }

std::optional<Reason> ReasonNamed(std::string_view name) {
  const auto* const found = std::find(kReasonNames.begin(), kReasonNames.end(), name);
  if (found == kReasonNames.end()) return std::nullopt;
  return static_cast<Reason>(found - kReasonNames.begin());
}

uint64_t NodesWanted(const Capacity& capacity, const Policy& policy) {
  constexpr double kWantedDiskFill = 0.7;
  double wanted = policy.replicas;
  if (capacity.capacity_bytes > 0) {
    wanted = std::max(wanted, capacity.data_bytes * static_cast<double>(capacity.disks) /
                                  (kWantedDiskFill * capacity.capacity_bytes));
  }
  if (policy.target_processor_share > 0)
    wanted = std::max(wanted, capacity.busy_nodes / policy.target_processor_share);
  return static_cast<uint64_t>(std::ceil(wanted));
}

bool AreSizesKnown(const Observations& observations) {
  return std::ranges::none_of(observations.shards, [](const auto& entry) {
    return entry.second.measuring && entry.second.leader == NodeId();
  });
}

Plan MakePlan(const Directory& directory, const Observations& observations, const Policy& policy) {
  return Planner(directory, observations, policy).Run();
}

bool SpreadsWorse(const Directory& directory, const Observations& observations,
                  const Policy& policy, ShardId shard, NodeId from, NodeId to) {
  const Layout layout(directory, observations, policy);
  const auto position = static_cast<size_t>(
      std::ranges::find(directory.shards, shard, &ShardRow::id) - directory.shards.begin());
  const size_t source = layout.PositionOf(from);
  return layout.ExposureAt(layout.PositionOf(to), position, source) >
         layout.ExposureAt(source, position, kNone);
}

void PlaceInitially(const Policy& policy, Directory* directory) {
  Observations observations;
  for (const auto& [node, row] : directory->nodes)
    observations.nodes[node].liveness = Liveness::kLive;
  Layout layout(*directory, observations, policy);
  for (size_t shard = 0; shard < directory->shards.size(); ++shard) {
    std::vector<NodeId>& voters = directory->shards[shard].voters;
    while (voters.size() < policy.replicas) {
      const size_t node = layout.BestTarget(shard, kNone);
      if (node == kNone) break;
      layout.Shift(shard, kNone, node);
      voters.push_back(layout.nodes()[node].id);
    }
    std::sort(voters.begin(), voters.end());
  }
}

}  // namespace quadraft::placement
