// Evaluates a repeated step (repeated_step.h) on the asking node.
//
//   while (search.NextRound(&exchange) && exchange) ... search.AddUnit(*exchange->TakeUnit()) ...
//   search.Finish(table);
//
// Each round sends the nodes of the FRONTIER as keys, and the shards return their edges from those.
// Once the rounds and the frontier cost as much as all edges, one round fetches all of them. The
// solutions are computed when the edges are at hand. The class waits for nothing, and runs on
// workers.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_CLOSURE_ROUNDS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_CLOSURE_ROUNDS_H_

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sparql/distributed/join_attempt.h"
#include "sparql/distributed/repeated_step.h"

namespace quadraft::sparql {

class ClosureRounds {
 public:
  // `step` has the kind kClosure. Both arguments must outlive the search.
  ClosureRounds(const JoinTask& task, const JoinStep& step);

  Status Begin();
  // Leaves *exchange empty if no further round is needed. `nodes` is as for an Exchange.
  Status NextRound(std::span<const uint64_t> nodes, std::optional<Exchange>* exchange);
  Status AddUnit(const Exchange::Unit& unit);
  // Adds the solutions, with the step's columns, and the lines of the shards.
  Status Finish(StageTable* table);

  uint64_t rounds() const { return rounds_; }

 private:
  enum class Round : uint8_t { kLevel, kAllEdges, kStartTest };
  struct Node {
    // All of its edges have been fetched or asked for.
    bool is_expanded = false;
    // It is the end of an edge, or has passed the start test.
    bool is_in_graph = false;
    bool is_reached = false;
  };

  StatusOr<uint32_t> NumberOf(TermId id);
  Status TakeRows();
  bool HasEnough() const;
  bool MayStopEarly() const;
  uint64_t UnitEdgesMax() const;
  bool PaysToFetchAll(size_t frontier) const;
  // Returns ResourceExhausted if the keys are too long for one round.
  Status Ask(const std::vector<TermId>& keys, std::span<const uint64_t> nodes,
             std::optional<Exchange>* exchange);
  Status AskLevel(std::span<const uint64_t> nodes, std::optional<Exchange>* exchange);
  Status AddSolutionsOf(uint32_t start, StageTable* table);
  Status AddSolution(uint32_t start, uint32_t end, StageTable* table);

  const JoinTask& task_;
  const JoinStep& step_;
  const RepeatedStep path_;
  // The edges from a node lie in the shard of that subject.
  bool is_routed_ = false;
  MemoryCharge charge_;
  // This is the expected number of all edges.
  double all_edges_ = 0;

  // The starts have the first numbers, and the frontier begins at `next_`.
  Numbering<TermId> ids_;
  std::vector<Node> nodes_;
  size_t starts_ = 0, next_ = 0;
  std::optional<TermId> end_;
  std::vector<std::pair<uint32_t, uint32_t>> edges_;

  Round round_ = Round::kLevel;
  uint64_t rounds_ = 0;
  // These are the rows of the present round. If a shard has not sent all edges, none of them
  // counts.
  std::optional<StageTable> rows_;
  bool is_cut_ = false;
  // These are the totals of the units, by their first shards.
  std::map<uint64_t, Exchange::Unit> units_;

  // The edges from the node n are those from first_edges_[n] to before first_edges_[n + 1].
  std::vector<size_t> first_edges_;
  // For each node, this is the last start that has reached it, plus one.
  std::vector<uint32_t> reached_from_;
  Batch solutions_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_CLOSURE_ROUNDS_H_
