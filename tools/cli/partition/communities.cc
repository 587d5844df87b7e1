#include "tools/cli/partition/communities.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/env/random.h"
#include "tools/cli/partition/metis_parts.h"

namespace quadraft::cli {
namespace {

constexpr int kPropagationRoundsMax = 12;
// A part has room for at least so many communities. Which bound gives the least cut depends on the
// sizes of the true communities, so each is tried.
constexpr uint64_t kCommunitiesOfPart[] = {6, 48, 384};
// Contraction ends with this many vertices for each part, or once it removes less than a tenth.
constexpr uint64_t kCoarseVerticesOfPart = 200, kShrinkDivisor = 10;
constexpr size_t kContractionsMax = 16;
// A vertex may move to a part that then weighs this much more than the mean.
constexpr double kPartWeightOverMeanMax = 1.04;
// Up to this balance, the cut alone decides between two attempts.
constexpr double kToleratedBalance = 1.06;

// Gives each vertex the label that weighs most among its neighbours, as long as that has room.
class LabelPropagation {
 public:
  LabelPropagation(const WeightedGraph& graph, std::vector<uint32_t> labels, uint32_t label_count,
                   uint64_t weight_max)
      : graph_(graph),
        weight_max_(weight_max),
        labels_(std::move(labels)),
        weights_(label_count),
        pulls_(label_count) {
    for (uint32_t vertex = 0; vertex < graph.size(); ++vertex)
      weights_[labels_[vertex]] += graph.weight(vertex);
  }

  // Vertices with few edges choose first, so a hub sees the communities that surround it.
  std::vector<uint32_t> Run() && {
    std::vector<uint32_t> order(graph_.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(
        order, {}, [this](uint32_t vertex) { return graph_.NeighboursOf(vertex).size(); });
    bool changed = true;
    for (int round = 0; round < kPropagationRoundsMax && std::exchange(changed, false); ++round) {
      for (const uint32_t vertex : order) {
        const uint32_t label = BestLabel(vertex);
        changed |= label != labels_[vertex];
        weights_[labels_[vertex]] -= graph_.weight(vertex);
        weights_[label] += graph_.weight(vertex);
        labels_[vertex] = label;
      }
    }
    return std::move(labels_);
  }

 private:
  // A vertex keeps its label unless another one pulls harder. Ties among those are drawn by lot.
  uint32_t BestLabel(uint32_t vertex) {
    const auto neighbours = graph_.NeighboursOf(vertex);
    for (const auto& [neighbour, weight] : neighbours) pulls_[labels_[neighbour]] += weight;
    uint32_t best = labels_[vertex], ties = 0;
    double best_pull = std::exchange(pulls_[best], 0);
    for (const WeightedGraph::Neighbour& neighbour : neighbours) {
      const uint32_t label = labels_[neighbour.vertex];
      const double pull = std::exchange(pulls_[label], 0);
      if (pull < best_pull || weights_[label] + graph_.weight(vertex) > weight_max_) continue;
      if (pull > best_pull) {
        ties = 1;
      } else if (ties == 0 || !random_.OneIn(++ties)) {
        continue;
      }
      best = label;
      best_pull = pull;
    }
    return best;
  }

  const WeightedGraph& graph_;
  const uint64_t weight_max_;
  Random random_{1, "partition/labels"};
  std::vector<uint32_t> labels_;
  // These two have an element for each label. The pulls are zero between calls of BestLabel.
  std::vector<uint64_t> weights_;
  std::vector<double> pulls_;
};

// Without this, vertices that have no edges would keep the graph from shrinking.
std::vector<uint32_t> FirstLabels(const WeightedGraph& graph, uint64_t weight_max) {
  std::vector<uint32_t> labels(graph.size());
  std::iota(labels.begin(), labels.end(), 0);
  uint32_t open = 0;
  uint64_t filled = weight_max + 1;
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    if (!graph.NeighboursOf(vertex).empty()) continue;
    if (filled + graph.weight(vertex) > weight_max) {
      open = vertex;
      filled = 0;
    }
    filled += graph.weight(vertex);
    labels[vertex] = open;
  }
  return labels;
}

StatusOr<std::vector<uint32_t>> DivideOnce(const WeightedGraph& graph, uint32_t parts,
                                           uint64_t communities_of_part) {
  const uint64_t mean = graph.TotalWeight() / parts;
  // Each level has the vertex that each vertex of the level before has become.
  std::vector<std::pair<WeightedGraph, std::vector<uint32_t>>> levels;
  const auto coarsest = [&]() -> const WeightedGraph& {
    return levels.empty() ? graph : levels.back().first;
  };
  while (levels.size() < kContractionsMax && coarsest().size() > parts * kCoarseVerticesOfPart) {
    std::vector<uint32_t> image = FindCommunities(coarsest(), mean / communities_of_part);
    const uint32_t size = std::ranges::max(image) + 1;
    if (coarsest().size() - size < coarsest().size() / kShrinkDivisor) break;
    WeightedGraph contracted = coarsest().Mapped(image, size);
    levels.emplace_back(std::move(contracted), std::move(image));
  }
  QR_ASSIGN_OR_RETURN(std::vector<uint32_t> part_of, PartsByMetis(coarsest(), parts));
  const auto part_max = static_cast<uint64_t>(kPartWeightOverMeanMax * static_cast<double>(mean));
  while (!levels.empty()) {
    std::vector<uint32_t> finer = std::move(levels.back().second);
    levels.pop_back();
    for (uint32_t& vertex : finer) vertex = part_of[vertex];
    part_of = LabelPropagation(coarsest(), std::move(finer), parts, part_max).Run();
  }
  return part_of;
}

// Returns the imbalance, if that is too large, and then twice the weight of the edges that are cut.
std::pair<double, double> CostOfParts(const WeightedGraph& graph, uint32_t parts,
                                      const std::vector<uint32_t>& part_of) {
  std::vector<double> weights(parts);
  double cut = 0;
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    weights[part_of[vertex]] += static_cast<double>(graph.weight(vertex));
    for (const auto& [neighbour, weight] : graph.NeighboursOf(vertex))
      cut += part_of[neighbour] != part_of[vertex] ? weight : 0;
  }
  const double balance =
      std::ranges::max(weights) * parts / static_cast<double>(graph.TotalWeight());
  return {std::max(balance, kToleratedBalance), cut};
}

}  // namespace

std::vector<uint32_t> FindCommunities(const WeightedGraph& graph, uint64_t weight_max) {
  std::vector<uint32_t> labels =
      LabelPropagation(graph, FirstLabels(graph, weight_max), graph.size(), weight_max).Run();
  std::vector<uint32_t> numbers(graph.size(), WeightedGraph::kNoVertex);
  uint32_t count = 0;
  for (uint32_t& label : labels) {
    if (numbers[label] == WeightedGraph::kNoVertex) numbers[label] = count++;
    label = numbers[label];
  }
  return labels;
}

StatusOr<std::vector<uint32_t>> DivideByCommunities(const WeightedGraph& graph, uint32_t parts) {
  if (parts == 1 || graph.size() <= parts * kCoarseVerticesOfPart)
    return PartsByMetis(graph, parts);
  std::vector<uint32_t> best;
  std::pair<double, double> least;
  for (const uint64_t communities_of_part : kCommunitiesOfPart) {
    QR_ASSIGN_OR_RETURN(std::vector<uint32_t> part_of,
                        DivideOnce(graph, parts, communities_of_part));
    const std::pair<double, double> cost = CostOfParts(graph, parts, part_of);
    if (!best.empty() && cost >= least) continue;
    best = std::move(part_of);
    least = cost;
  }
  return best;
}

}  // namespace quadraft::cli
