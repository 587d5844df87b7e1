// Reads the dots of a mergeable graph that match some patterns. Every pattern names a subject and
// the graph's family of dots, and no two patterns overlap.
#ifndef QUADRAFT_NODE_UPDATE_DOT_READS_H_
#define QUADRAFT_NODE_UPDATE_DOT_READS_H_

#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/merge/dot.h"
#include "core/txn/write_set.h"
#include "store/read/read_view.h"

namespace quadraft::node {

class Changes;

inline constexpr size_t kDotBytesReadMax = 512u << 20;

// Reads a replica of this node. `view` must show internal quads. Any thread may call this.
StatusOr<std::vector<rdf::Quad>> ReadDotsInView(const store::ReadView& view,
                                                std::span<const txn::ReadPattern> patterns);

// Reads the shards wherever they lie. Returns ResourceExhausted if more than `dots_max` dots match,
// or if their objects have more than kDotBytesReadMax.
Task<StatusOr<std::vector<rdf::Quad>>> ReadDotsAt(Changes& changes,
                                                  std::span<const txn::ReadPattern> patterns,
                                                  Timestamp at, size_t dots_max);

// Returns the patterns for all dots of distinct subjects.
std::vector<txn::ReadPattern> PatternsOfDots(std::span<const rdf::Term> subjects,
                                             const rdf::Term& family);

StatusOr<std::vector<merge::Dot>> DotsOf(std::vector<rdf::Quad> quads, const rdf::Term& family);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_DOT_READS_H_
