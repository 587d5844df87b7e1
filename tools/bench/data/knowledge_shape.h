// The sizes, distributions and hierarchies of the knowledge graph (knowledge.h). Both the data and
// the parameters of the queries are derived from them.
#ifndef QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_SHAPE_H_
#define QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_SHAPE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/random.h"

namespace quadraft::bench::knowledge {

// Returns a number in [1, max] that reaches k with a probability of about 1/k.
uint64_t PowerLawDegree(Random* random, uint64_t max);

// The entities of one kind, which are numbered from 0.
struct Entities {
  std::string_view kind;
  uint64_t count = 0;

  std::string Iri(uint64_t number) const;
  // Returns the entity at this rank of popularity. Popular entities are spread over all numbers.
  uint64_t AtRank(uint64_t rank) const;
  // Draws an entity by Zipf's law.
  uint64_t Popular(Random* random) const;
};

// A deep, unbalanced tree with the root 0. A parent has a lower number than its children.
class Hierarchy {
 public:
  Hierarchy(const Entities& nodes, uint64_t seed);

  uint64_t Parent(uint64_t node) const { return parents_[node]; }
  // Returns the root of the smallest subtree with at least `size` nodes, or else 0.
  uint64_t SubtreeOf(uint64_t size) const;

 private:
  std::vector<uint64_t> parents_;
};

// Works are missing here, because the generator adds them until it has enough quads.
struct GraphShape {
  GraphShape(uint64_t quads, uint64_t seed);

  Entities classes, places, organizations, people, events, sources, claims;
  Hierarchy class_tree, place_tree;
};

}  // namespace quadraft::bench::knowledge

#endif  // QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_SHAPE_H_
