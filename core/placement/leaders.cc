#include "core/placement/leaders.h"

#include <algorithm>
#include <utility>

namespace quadraft::placement {
namespace {

// Measured load may be off by this share without causing a transfer.
constexpr double kLeaderLoadNoise = 0.15;

// What a node leads. The load is in units of Policy::quiet_load, so it decides among busy shards,
// and the count decides among quiet ones.
struct Burden {
  double count = 0, load = 0;
  double total() const { return count + load; }
};

// A node with a higher rank is a better leader, whatever it leads already.
std::pair<uint32_t, bool> LeaderRank(const Layout::Node& node) {
  return {node.state.priority, !node.leaving};
}

// Returns the fittest voter with the least burden, or kNone.
size_t BestLeader(const Layout& layout, const Layout::Shard& shard,
                  const std::vector<Burden>& burdens) {
  size_t best = Layout::kNone;
  for (const size_t voter : shard.voters) {
    const Layout::Node& node = layout.nodes()[voter];
    if (!node.live() || node.state.draining) continue;
    // Such a node would hand the leadership on at once.
    if (node.state.disk_total_bytes > 0 && node.state.disk_free_bytes == 0) continue;
    if (best != Layout::kNone) {
      const auto rank = LeaderRank(node), best_rank = LeaderRank(layout.nodes()[best]);
      if (rank < best_rank) continue;
      if (rank == best_rank && burdens[voter].total() >= burdens[best].total()) continue;
    }
    best = voter;
  }
  return best;
}

}  // namespace

std::vector<LeaderTransfer> PlanLeaders(const Layout& layout, const Policy& policy, bool balance) {
  std::vector<Burden> burdens(layout.nodes().size());
  std::vector<const Layout::Shard*> movable;
  for (const Layout::Shard& shard : layout.shards()) {
    const size_t leader = layout.PositionOf(shard.state.leader);
    if (leader == Layout::kNone) continue;
    burdens[leader].count += 1;
    burdens[leader].load += shard.state.load / policy.quiet_load;
    if (!shard.moving && shard.has_majority) movable.push_back(&shard);
  }
  std::stable_sort(movable.begin(), movable.end(),
                   [](const auto* a, const auto* b) { return a->state.load > b->state.load; });

  // The leaders of a cut's shards would seem idle, and get more.
  const bool measuring = std::ranges::any_of(
      layout.shards(), [](const Layout::Shard& shard) { return shard.state.measuring; });

  std::vector<LeaderTransfer> transfers;
  for (const Layout::Shard* shard : movable) {
    if (transfers.size() >= policy.operations_max) break;
    const size_t from = layout.PositionOf(shard->state.leader);
    const size_t to = BestLeader(layout, *shard, burdens);
    if (to == Layout::kNone || to == from) continue;
    const Layout::Node &source = layout.nodes()[from], &target = layout.nodes()[to];
    const double load = shard->state.load / policy.quiet_load;
    const double noise = kLeaderLoadNoise * (burdens[from].load + burdens[to].load);
    const bool unfit = source.state.draining || LeaderRank(source) < LeaderRank(target);
    // The gap must exceed the shard itself by a margin, or the transfer would only reverse it.
    const bool uneven = burdens[from].total() - burdens[to].total() > 1.5 + load + noise;
    if (!unfit && !(balance && uneven && !measuring)) continue;
    transfers.push_back({shard->row->id, target.id});
    burdens[from] = {burdens[from].count - 1, burdens[from].load - load};
    burdens[to] = {burdens[to].count + 1, burdens[to].load + load};
  }
  return transfers;
}

}  // namespace quadraft::placement
