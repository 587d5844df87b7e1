#include "tools/cli/partition/locality_plan.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/cli/partition/metis_parts.h"

namespace quadraft::cli {
namespace {

// An entry of the table takes at most this many bytes of JSON beside its prefix.
constexpr size_t kTableEntryBytes = 24;

struct WeightedPrefix {
  std::string_view text;
  uint32_t quads = 0;
};

// Returns the prefixes in ascending order.
std::vector<WeightedPrefix> PrefixesToPlace(const PlanningInput& input, uint32_t segments) {
  std::map<std::string_view, uint32_t> quads;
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

WeightedGraph GraphOfPrefixes(const PlanningInput& input, uint32_t segments,
                              const std::vector<WeightedPrefix>& prefixes) {
  const auto vertex_of = [&](std::string_view term) {
    const auto found = std::ranges::equal_range(prefixes, PrefixOfIri(IriOfEncoded(term), segments),
                                                {}, &WeightedPrefix::text);
    return found.empty() ? WeightedGraph::kNoVertex
                         : static_cast<uint32_t>(found.begin() - prefixes.begin());
  };
  std::vector<WeightedGraph::Edge> edges;
  for (const DataSample::Quad& quad : input.sample.quads()) {
    const double weight = quad.target.empty() ? 0 : input.workload.WeightOfLink(quad.predicate);
    if (weight == 0 || quad.held_out) continue;
    const uint32_t from = vertex_of(quad.subject), to = vertex_of(quad.target);
    if (from != WeightedGraph::kNoVertex && to != WeightedGraph::kNoVertex)
      edges.push_back({from, to, static_cast<float>(weight)});
  }
  std::vector<uint64_t> weights;
  weights.reserve(prefixes.size());
  for (const WeightedPrefix& prefix : prefixes) weights.push_back(prefix.quads);
  return {std::move(weights), edges};
}

}  // namespace

StatusOr<PartitionPlan> LocalityPlan(const PlanningInput& input, uint32_t segments) {
  const std::vector<WeightedPrefix> prefixes = PrefixesToPlace(input, segments);
  if (prefixes.size() < input.shards) {
    return FailedPrecondition(
        "only ", prefixes.size(),
        " prefixes fit into a shard; plan for fewer --shards or more --segments");
  }
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> part_of,
                      PartsByMetis(GraphOfPrefixes(input, segments, prefixes), input.shards));
  std::vector<uint64_t> total(input.shards), placed(input.shards);
  for (size_t i = 0; i < prefixes.size(); ++i) total[part_of[i]] += prefixes[i].quads;
  // Each prefix gets its share of its shard's buckets, so a split divides at most one prefix.
  PartitionPlan plan{.kind = PartitionPlan::Kind::kLocality, .segments = segments};
  for (size_t i = 0; i < prefixes.size(); ++i) {
    const uint32_t part = part_of[i];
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
