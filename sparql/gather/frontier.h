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
//
// A caller that knows where a path begins can also start a search before the first run.
#ifndef QUADRAFT_SPARQL_GATHER_FRONTIER_H_
#define QUADRAFT_SPARQL_GATHER_FRONTIER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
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
  // No search comes near this cost, and an allowance that is made from it does not overflow.
  static constexpr uint64_t kUnlimited = uint64_t{1} << 40;

  enum class Outcome : uint8_t {
    // The allowance or the memory was used up.
    kGaveUp,
    // The edges of all nodes that the search can reach are at hand.
    kReachedAll,
    // All predicates of a closure were fetched whole.
    kFetchedWhole,
  };

  Frontier(std::shared_ptr<GatheredData> data, std::vector<ClosureStep> steps);

  // Begins a search with the first steps from `nodes`, in one graph or with kNoTerm in all. Call it
  // on a worker, between runs.
  Status BeginAt(std::span<const TermId> nodes, TermId graph, uint64_t allowance);
  // Call this on a worker after each round, with its misses and the number of quads that it has
  // fetched.
  Status Advance(const std::vector<Miss>& fetched, uint64_t quads);

  // Returns true if the last call has noted the misses of another round, and false if the query
  // should run.
  bool searching() const { return !queue_.empty(); }
  // Returns how the search of BeginAt has ended.
  Outcome outcome() const { return outcome_; }
  size_t step_count() const { return steps_.size(); }

 private:
  // A lookup, and the index of the step that it takes.
  using Visit = std::pair<IdQuad, size_t>;
  struct StepIds {
    TermId predicate;
    std::vector<TermId> excluded;
  };

  Status ResolveSteps();
  Status Begin(const std::vector<Miss>& fetched);
  Status ReachStarts(std::span<const TermId> nodes, TermId graph);
  // Notes the next round or ends the search. `status` is the result of filling the queue.
  Status Proceed(Status status);
  // Returns true if it has noted the whole predicates, or their estimates, because the lookups from
  // the nodes in the queue are expected to cost more.
  bool NoteWholePredicates();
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
  // The search has yet to choose between lookups and whole predicates.
  bool choosing_ = false;
  Outcome outcome_ = Outcome::kGaveUp;

  // These are empty between searches.
  std::deque<Visit> queue_;
  absl::flat_hash_set<Visit> visited_;  // Never iterated.
  MemoryCharge charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_FRONTIER_H_
