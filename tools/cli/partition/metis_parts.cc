#include "tools/cli/partition/metis_parts.h"

#include <fcntl.h>
#include <metis.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

namespace quadraft::cli {
namespace {

// The integers of METIS can hold these sums of the weights of all edges and of all vertices.
constexpr double kEdgeWeightSum = 2e8, kVertexWeightSumMax = 5e8;

// A graph in the compressed rows that METIS reads.
struct MetisGraph {
  std::vector<idx_t> weights, first_edges = {0}, neighbours, edge_weights;
};

MetisGraph ForMetis(const WeightedGraph& graph) {
  double sum = 0;
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    for (const WeightedGraph::Neighbour& neighbour : graph.NeighboursOf(vertex))
      sum += neighbour.weight;
  }
  const double scale =
      std::min(1.0, kVertexWeightSumMax / static_cast<double>(graph.TotalWeight()));
  MetisGraph rows;
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    for (const auto& [neighbour, weight] : graph.NeighboursOf(vertex)) {
      rows.neighbours.push_back(static_cast<idx_t>(neighbour));
      rows.edge_weights.push_back(static_cast<idx_t>(std::ceil(weight * kEdgeWeightSum / sum)));
    }
    rows.weights.push_back(
        static_cast<idx_t>(std::ceil(static_cast<double>(graph.weight(vertex)) * scale)));
    rows.first_edges.push_back(static_cast<idx_t>(rows.neighbours.size()));
  }
  return rows;
}

// Discards what the process writes to standard output during its lifetime. METIS prints a complaint
// there for each part that gets no vertex, although its result is valid, and has no switch for it.
class SilencedOutput {
 public:
  SilencedOutput() : saved_(dup(STDOUT_FILENO)) {
    std::fflush(stdout);
    const int null = saved_ < 0 ? -1 : open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null < 0) return;
    dup2(null, STDOUT_FILENO);
    close(null);
  }
  ~SilencedOutput() {
    if (saved_ < 0) return;
    std::fflush(stdout);
    dup2(saved_, STDOUT_FILENO);
    close(saved_);
  }
  SilencedOutput(const SilencedOutput&) = delete;
  SilencedOutput& operator=(const SilencedOutput&) = delete;

 private:
  const int saved_;
};

}  // namespace

StatusOr<std::vector<uint32_t>> PartsByMetis(const WeightedGraph& graph, uint32_t parts) {
  if (parts == 1 || graph.size() == 0) return std::vector<uint32_t>(graph.size());
  constexpr idx_t kImbalancePermille = 30, kAttempts = 8;
  std::array<idx_t, METIS_NOPTIONS> options{};
  METIS_SetDefaultOptions(options.data());
  options[METIS_OPTION_SEED] = 1;
  options[METIS_OPTION_UFACTOR] = kImbalancePermille;
  options[METIS_OPTION_NCUTS] = kAttempts;
  MetisGraph rows = ForMetis(graph);
  std::vector<idx_t> part_of(graph.size());
  auto vertices = static_cast<idx_t>(graph.size()), count = static_cast<idx_t>(parts);
  idx_t constraints = 1, cut = 0;
  const SilencedOutput silenced;
  const int result = METIS_PartGraphRecursive(&vertices, &constraints, rows.first_edges.data(),
                                              rows.neighbours.data(), rows.weights.data(), nullptr,
                                              rows.edge_weights.data(), &count, nullptr, nullptr,
                                              options.data(), &cut, part_of.data());
  if (result != METIS_OK) return Internal("METIS has failed with the code ", result);
  return std::vector<uint32_t>(part_of.begin(), part_of.end());
}

}  // namespace quadraft::cli
