// The triples that one step of a property path may follow, read in the cheapest of three ways.
//
//   PathEdges edges(&context, quad);
//   QR_RETURN_IF_ERROR(edges.Follow(sorted_nodes, /*forward=*/true, &work, &reached));
//
// A few nodes are looked up one by one, and many are merged with a scan of each shard. Once those
// reads and the next ones cost as much as reading all edges, the edges go into an adjacency list,
// if the query has memory to spare. All three ways yield the same nodes in the same order, so the
// order of an answer does not depend on the free memory. A scan of a gathered view would fetch
// every edge from the other nodes. Unless that has happened, such a view gets only look-ups, whose
// results are kept.
#ifndef QUADRAFT_SPARQL_EXEC_PATH_EDGES_H_
#define QUADRAFT_SPARQL_EXEC_PATH_EDGES_H_

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sparql/exec/quad_source.h"
#include "sparql/exec/row_table.h"

namespace quadraft::sparql {

// Counts the work of searches, in edges followed. A step that passes `limit` ends with Aborted.
struct PathWork {
  uint64_t done = 0;
  uint64_t limit = UINT64_MAX;

  bool over_limit() const { return done > limit; }
};

class PathEdges {
 public:
  // `quad` has the graphs, and the predicate or the excluded ones. Its subject and object are free.
  PathEdges(ExecContext* context, const QuadPattern& quad);

  // Returns kNoTerm for a negated property set.
  TermId predicate() const { return quad_.slots[1].id; }
  // Adds to *out the nodes that are one edge away from `nodes`, which ascend and do not lie in the
  // memory of *out. After a failure, *out may have some of them.
  Status Follow(std::span<const TermId> nodes, bool forward, PathWork* work, KeySet* out);
  // Adds to *out every node from which an edge can be followed.
  Status AddStarts(bool forward, KeySet* out);
  // Returns true if the adjacency list shows that `node` has an edge. It reads nothing.
  bool IsListed(TermId node) const;

 private:
  struct AdjacencyList {
    explicit AdjacencyList(ExecContext* context) : edges(context, 2) {}

    RowTable edges;                                   // The subjects, then the objects.
    std::array<std::optional<JoinIndex>, 2> indexes;  // Each column gets one when it is searched.
  };

  // The results of the look-ups in one direction.
  struct KeptLookUps {
    explicit KeptLookUps(ExecContext* context) : nodes(context, 1), charge(context) {}

    KeySet nodes;
    // The node with the number i has the ends from offsets[i] to before offsets[i + 1].
    std::vector<size_t> offsets = {0};
    std::vector<TermId> ends;
    MemoryCharge charge;
  };

  // Returns the order that sorts the edges by their start, if the view has it.
  std::optional<store::Permutation> OrderByStart(bool forward) const;
  QuadSource OpenScan(store::Permutation order, const store::ReadView* part) const;
  // Returns the cost in rows of a scan. A look-up of an object asks every shard.
  uint64_t LookUpCost(bool forward) const;
  Status AddEnds(std::span<const TermId> ends, PathWork* work, KeySet* out);

  Status LookUp(TermId node, bool forward, PathWork* work, KeySet* out);
  // Keeps the ends of a node, or drops all that are kept if memory is short.
  void Keep(TermId node, std::span<const TermId> ends, std::optional<KeptLookUps>* kept);
  // Returns how many of `nodes` it has served. It stops early if they lie too far apart, and
  // before a node whose edges are too many to sort.
  StatusOr<size_t> Merge(std::span<const TermId> nodes, bool forward, store::Permutation order,
                         PathWork* work, KeySet* out);
  Status FollowList(std::span<const TermId> nodes, size_t column, PathWork* work, KeySet* out);

  // Builds or drops the list, as costs and memory say. A list that stays has an index on `column`.
  // `cost_ahead` is what the nodes that are still to be followed would cost without a list.
  Status UpdateList(size_t column, uint64_t cost_ahead);
  // Returns nullopt if the edges must not be scanned.
  StatusOr<std::optional<uint64_t>> EstimateEdges() const;
  Status ReadList();
  void GiveUpList();
  // Passes `status` on, unless it reports a lack of memory, which only ends the list.
  Status GiveUpListIfExhausted(const Status& status);

  ExecContext* const context_;
  const QuadPattern quad_;
  const bool gathered_;
  // These are the view's shards, or else the view itself.
  const std::vector<const store::ReadView*> parts_;
  uint64_t read_cost_ = 0;  // What look-ups and merges have cost so far, in rows of a scan.
  uint64_t list_cost_;      // The list is considered when read_cost_ reaches this.
  std::optional<uint64_t> estimated_edges_;
  std::optional<AdjacencyList> list_;
  std::array<std::optional<KeptLookUps>, 2> kept_;  // Forwards, then backwards.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PATH_EDGES_H_
