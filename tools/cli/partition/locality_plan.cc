#include "tools/cli/partition/locality_plan.h"

#include <fcntl.h>
#include <metis.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <string_view>
#include <vector>

namespace quadraft::cli {
namespace {

// An entry of the table takes at most this many bytes of JSON beside its prefix.
constexpr size_t kTableEntryBytes = 24;
// The weights of all edges are scaled to this sum, which the integers of METIS can hold.
constexpr double kEdgeWeightSum = 1e8;

struct WeightedPrefix {
  std::string_view text;
  idx_t quads = 0;
};

// Returns the prefixes in ascending order.
std::vector<WeightedPrefix> PrefixesToPlace(const PlanningInput& input, uint32_t segments) {
  std::map<std::string_view, idx_t> quads;
  for (const DataSample::Quad& quad : input.sample.quads())
    ++quads[PrefixOfIri(IriOfEncoded(quad.subject), segments)];
  const double quads_max = PlannedPartitioner::kBalanceMax *
                           static_cast<double>(input.sample.quads().size()) / input.shards;
  std::vector<WeightedPrefix> prefixes;
  for (const auto& [text, count] : quads) {
    if (!text.empty() && count <= quads_max) prefixes.push_back({text, count});
  }
  std::ranges::stable_sort(prefixes, std::greater(), &WeightedPrefix::quads);
  size_t kept = 0;
  for (size_t bytes = 0; kept < prefixes.size(); ++kept) {
    bytes += prefixes[kept].text.size() + kTableEntryBytes;
    if (bytes > PartitionPlan::kBytesMax) break;
  }
  prefixes.resize(kept);
  std::ranges::sort(prefixes, {}, &WeightedPrefix::text);
  return prefixes;
}

// A graph in the compressed rows that METIS reads.
struct PrefixGraph {
  std::vector<idx_t> weights, first_edges = {0}, neighbours, edge_weights;
};

PrefixGraph GraphOfPrefixes(const PlanningInput& input, uint32_t segments,
                            const std::vector<WeightedPrefix>& prefixes) {
  const auto vertex_of = [&](std::string_view term) {
    const auto found = std::ranges::equal_range(prefixes, PrefixOfIri(IriOfEncoded(term), segments),
                                                {}, &WeightedPrefix::text);
    return found.empty() ? -1 : static_cast<idx_t>(found.begin() - prefixes.begin());
  };
  std::vector<std::map<idx_t, double>> edges(prefixes.size());
  double sum = 0;
  for (const DataSample::Quad& quad : input.sample.quads()) {
    const double weight = quad.target.empty() ? 0 : input.workload.WeightOfLink(quad.predicate);
    if (weight == 0 || quad.held_out) continue;
    const idx_t from = vertex_of(quad.subject), to = vertex_of(quad.target);
    if (from < 0 || to < 0 || from == to) continue;
    edges[to][from] = edges[from][to] += weight;
    sum += weight;
  }
  PrefixGraph graph;
  for (size_t vertex = 0; vertex < prefixes.size(); ++vertex) {
    for (const auto& [neighbour, weight] : edges[vertex]) {
      graph.neighbours.push_back(neighbour);
      graph.edge_weights.push_back(static_cast<idx_t>(std::ceil(weight * kEdgeWeightSum / sum)));
    }
    graph.weights.push_back(prefixes[vertex].quads);
    graph.first_edges.push_back(static_cast<idx_t>(graph.neighbours.size()));
  }
  return graph;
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

// Recursive bisection gives related parts neighbouring numbers, so a merge of shards keeps links.
StatusOr<std::vector<idx_t>> PartsByMetis(PrefixGraph graph, idx_t parts) {
  constexpr idx_t kImbalancePermille = 30, kAttempts = 8;
  std::array<idx_t, METIS_NOPTIONS> options{};
  METIS_SetDefaultOptions(options.data());
  options[METIS_OPTION_SEED] = 1;
  options[METIS_OPTION_UFACTOR] = kImbalancePermille;
  options[METIS_OPTION_NCUTS] = kAttempts;
  std::vector<idx_t> part_of(graph.weights.size());
  auto vertices = static_cast<idx_t>(part_of.size());
  idx_t constraints = 1, cut = 0;
  const SilencedOutput silenced;
  const int result = METIS_PartGraphRecursive(&vertices, &constraints, graph.first_edges.data(),
                                              graph.neighbours.data(), graph.weights.data(),
                                              nullptr, graph.edge_weights.data(), &parts, nullptr,
                                              nullptr, options.data(), &cut, part_of.data());
  if (result != METIS_OK) return Internal("METIS has failed with the code ", result);
  return part_of;
}

}  // namespace

StatusOr<PartitionPlan> LocalityPlan(const PlanningInput& input, uint32_t segments) {
  const std::vector<WeightedPrefix> prefixes = PrefixesToPlace(input, segments);
  if (prefixes.size() < input.shards) {
    return FailedPrecondition(
        "only ", prefixes.size(),
        " prefixes fit into a shard; plan for fewer --shards or more --segments");
  }
  QR_ASSIGN_OR_RETURN(
      const std::vector<idx_t> part_of,
      PartsByMetis(GraphOfPrefixes(input, segments, prefixes), static_cast<idx_t>(input.shards)));
  std::vector<uint64_t> total(input.shards), placed(input.shards);
  for (size_t i = 0; i < prefixes.size(); ++i) total[part_of[i]] += prefixes[i].quads;
  // Each prefix gets its share of its shard's buckets, so a split divides at most one prefix.
  PartitionPlan plan{.kind = PartitionPlan::Kind::kLocality, .segments = segments};
  for (size_t i = 0; i < prefixes.size(); ++i) {
    const idx_t part = part_of[i];
    const BucketRange shard = EvenBucketRange(part, input.shards);
    const auto bucket_at = [&](uint64_t quads) {
      return static_cast<uint32_t>(shard.begin + (shard.end - shard.begin) * quads / total[part]);
    };
    const uint32_t begin = bucket_at(placed[part]);
    placed[part] += prefixes[i].quads;
    plan.prefixes.emplace(prefixes[i].text,
                          BucketRange{begin, std::max(begin + 1, bucket_at(placed[part]))});
  }
  return plan;
}

}  // namespace quadraft::cli
