// A made-up knowledge graph, for the queries of tools/bench/peers/knowledge.txt. It has what the
// published benchmarks lack. At five million quads, that is:
//
// - Labels in 16 languages and four scripts. Most entities have a few, and some have all.
// - Timestamps in UTC (:modified, :retrieved), with various offsets (:published) and without a
//   zone (:starts), and dates with a zone (:born).
// - Hierarchies of 20,000 classes and 50,000 places, each over 20 levels deep, and series of up to
//   200 events. A class may have two superclasses.
// - 100,000 named graphs of four to nine quads. Each claims that a person held a position.
// - Power-law degrees in both directions of :knows, :cites, :author and :participant.
//
// No predicate occurs both in the default graph and in a named one. The queries therefore have the
// same answers in a store whose default graph is the union of all graphs.
#ifndef QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_H_
#define QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_H_

#include <cstdint>

#include "tools/bench/data/queries.h"
#include "tools/bench/data/triple_writer.h"

namespace quadraft::bench {

// Writes at least `quads` different quads as N-Quads. The same arguments give the same bytes.
void GenerateKnowledge(uint64_t quads, uint64_t seed, TripleWriter* out);

// The parameters depend only on the data, so that two spellings of a query get the same ones.
DrawParameters KnowledgeParameters(uint64_t quads, uint64_t seed);

}  // namespace quadraft::bench

#endif  // QUADRAFT_TOOLS_BENCH_DATA_KNOWLEDGE_H_
