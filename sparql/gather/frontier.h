// Fetches the edges of a query's closures level by level, without running the query in between.
//
// When a run has missed a lookup that is a step of a closure, a breadth-first SEARCH begins there.
// It follows the edges that are at hand, keeps its visited set, and notes the lookups of its
// frontier as the misses of the next round. The search only fetches quads, and the next run still
// computes the closure. So it cannot change an answer, wherever in the query the closure stands.
//
// The query may need only a part of a closure, as below LIMIT or EXISTS. A search therefore has an
// allowance, which is a multiple of the work that has proved necessary so far. That bounds the
// wasted work, and the number of runs grows only with the logarithm of the closure's size.
#ifndef QUADRAFT_SPARQL_GATHER_FRONTIER_H_
#define QUADRAFT_SPARQL_GATHER_FRONTIER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sparql/gather/closure_steps.h"
#include "sparql/gather/gathered_data.h"

namespace quadraft::sparql {

class Frontier {
 public:
  // A search may cost this many times as much as the last run and all earlier searches. The runs
  // that do not count then cost about a seventh of the last one. Costs are counted in quads.
  static constexpr uint64_t kAllowanceGrowth = 8;

  Frontier(std::shared_ptr<GatheredData> data, std::vector<ClosureStep> steps);

  // Call this on a worker after each round, with its misses and the number of quads that it has
  // fetched. Returns true if it has noted the misses of another round, and false if the query
  // should run again.
  StatusOr<bool> Advance(const std::vector<Miss>& fetched, uint64_t quads);

 private:
  // A lookup, and the index of the step that it takes.
  using Visit = std::pair<IdQuad, size_t>;
  struct StepIds {
    TermId predicate;
    std::vector<TermId> excluded;
  };

  Status ResolveSteps();
  Status Begin(const std::vector<Miss>& fetched);
  IdQuad LookupOf(size_t step, TermId node, TermId graph) const;
  Status Reach(const Visit& visit);
  // Returns true if all predicates of the visit's closure have been fetched whole.
  bool HasWholeClosure(const Visit& visit) const;
  // Follows all edges that are at hand, so that only remote lookups remain in the queue.
  Status FollowEdges();
  Status Expand(const Visit& visit);
  // Returns false if there is nothing to fetch, or if the allowance or the memory is used up.
  bool NoteLevel();

  const std::shared_ptr<GatheredData> data_;
  const std::shared_ptr<const store::ReadView> view_;
  const std::vector<ClosureStep> steps_;
  std::vector<StepIds> ids_;
  // This is the cost of all searches. The current one ends when it reaches `cost_max_`.
  uint64_t cost_ = 0, cost_max_ = 0;

  // These are empty between searches.
  std::deque<Visit> queue_;
  absl::flat_hash_set<Visit> visited_;  // Never iterated.
  MemoryCharge charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_FRONTIER_H_
