// What operators and queries read about the content of a mergeable graph: its conflicts, its
// digest, and its differences from a peer. Each takes a scan.
#ifndef QUADRAFT_NODE_MERGE_INSPECTION_H_
#define QUADRAFT_NODE_MERGE_INSPECTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "node/merge/endpoint.h"

namespace quadraft::node::merging {

// A subject and a predicate with several objects, which different sites have written.
struct ValuesInConflict {
  merge::Policy policy = merge::Policy::kAll;
  // They are sorted, and share their subject and predicate.
  std::vector<merge::Dot> dots;
  // Under the policy kLast, only this object shows.
  rdf::Term winner;

  bool Shows(const merge::Dot& dot) const {
    return policy == merge::Policy::kAll || dot.object == winner;
  }
};

struct Conflicts {
  uint64_t total = 0;
  // These are the first ones, in the order of the subjects' hashes.
  std::vector<ValuesInConflict> listed;
};

// A list of conflicts has at most this many values.
inline constexpr size_t kConflictValuesMax = 200'000;
Task<StatusOr<Conflicts>> FindConflicts(const SiteStore& store, Surveys& surveys, size_t listed_max,
                                        MonotonicTime deadline);
// Appends the triples by which the graph urn:quadraft:conflicts describes them.
void AppendConflictTriples(const rdf::Term& graph, const Conflicts& conflicts,
                           std::vector<rdf::Quad>* triples);

struct ContentDigest {
  uint64_t quads = 0, dots = 0;
  // The sum of the first 16 bytes of SHA-256 over each shown triple, as a line of N-Triples.
  Hash128 digest;
  Hash128 root;
};
Task<StatusOr<ContentDigest>> DigestOf(const SiteStore& store);

// The patch of differences has at most this size.
inline constexpr size_t kDifferenceBytesMax = 256u << 20;
// Returns the RDF Patch that turns the quads of `peer` into those of `own`, which have been
// introduced. Afterwards each endpoint has the timestamp at which it was read.
Task<StatusOr<std::string>> PatchOfDifferences(const SiteStore& store, Endpoint& own,
                                               Endpoint& peer);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_INSPECTION_H_
