#include "tools/bench/data/knowledge_shape.h"

#include <algorithm>
#include <bit>

#include "core/base/strings.h"

namespace quadraft::bench::knowledge {
namespace {

// Even the smallest data has this many entities of each kind, so that its queries find something.
constexpr uint64_t kEntitiesMin = 12;
// Multiplying by a prime above every count permutes the numbers below that count.
constexpr uint64_t kRankPrime = 2'654'435'761;
// This is far above the square of the largest degree, so that every degree can be drawn.
constexpr uint64_t kDegreeScale = uint64_t{1} << 30;

Entities OnePer(uint64_t quads_each, std::string_view kind, uint64_t quads) {
  return {kind, std::max(quads / quads_each, kEntitiesMin)};
}

}  // namespace

uint64_t PowerLawDegree(Random* random, uint64_t max) {
  const uint64_t divisor_min = kDegreeScale / (max + 1) + 1;
  return kDegreeScale / (divisor_min + random->Below(kDegreeScale - divisor_min));
}

std::string Entities::Iri(uint64_t number) const {
  return StrCat("http://example.org/", kind, "/", number);
}

uint64_t Entities::AtRank(uint64_t rank) const { return (rank + 1) * kRankPrime % count; }

// Each doubling of the rank is equally likely. Ranks beyond the last one wrap around.
uint64_t Entities::Popular(Random* random) const {
  const uint64_t first = uint64_t{1} << random->Below(std::bit_width(count));
  return AtRank(first - 1 + random->Below(first));
}

// A parent's number is 50 to 90 % of its child's, so each doubling of the nodes adds two levels.
Hierarchy::Hierarchy(const Entities& nodes, uint64_t seed) : parents_(nodes.count) {
  Random random(seed, nodes.kind);
  for (uint64_t node = 1; node < nodes.count; ++node) {
    parents_[node] = node / 2 + random.Below(node * 2 / 5 + 1);
  }
}

uint64_t Hierarchy::SubtreeOf(uint64_t size) const {
  std::vector<uint64_t> sizes(parents_.size(), 1);
  for (uint64_t node = parents_.size() - 1; node > 0; --node) sizes[parents_[node]] += sizes[node];
  uint64_t best = 0;
  for (uint64_t node = 1; node < sizes.size(); ++node) {
    if (sizes[node] >= size && sizes[node] < sizes[best]) best = node;
  }
  return best;
}

GraphShape::GraphShape(uint64_t quads, uint64_t seed)
    : classes(OnePer(250, "class", quads)),
      places(OnePer(100, "place", quads)),
      organizations(OnePer(200, "organization", quads)),
      people(OnePer(50, "person", quads)),
      events(OnePer(125, "event", quads)),
      sources(OnePer(5000, "source", quads)),
      claims(OnePer(50, "claim", quads)),
      class_tree(classes, seed),
      place_tree(places, seed) {}

}  // namespace quadraft::bench::knowledge
