// Property paths with closures (SPARQL 1.1 Query, sections 9 and 18.4): ?, * and + over any inner path.
//
//   PathEvaluator evaluator(&context, graph);
//   QR_RETURN_IF_ERROR(evaluator.Reach(path, start, /*forward=*/true, &nodes));
//
// A closure is a breadth-first search with a visited set (section 18.4's ALP), from whichever end is bound; with both ends
// free, from every node that a path can begin at. Answers come as they are found (closure.h): the first one does not wait for a batch, and
// `?x :p+ ?x` is one search through the graph. A path of length zero joins a term to itself: a term that stands in the
// pattern, in the graph or not; a variable, wherever its value came from, only a subject or object of the graph.
// With both ends bound, the search runs from both. Over a gathered view it runs from the subject, node by node, so that it fetches no
// more than it needs. Memory: one visited set per search under way, and adjacency lists if there is room (path_edges.h).
#ifndef QUADRAFT_SPARQL_EXEC_PATH_H_
#define QUADRAFT_SPARQL_EXEC_PATH_H_

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sparql/algebra/path_steps.h"
#include "sparql/exec/closure.h"
#include "sparql/exec/operator.h"
#include "sparql/exec/path_edges.h"
#include "sparql/exec/quad_source.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

class PathEvaluator {
 public:
  // `graph`: its graph slot and sets say where; the other slots are free.
  PathEvaluator(ExecContext* context, const QuadPattern& graph);

  // Adds to *out every node that the path leads to from `start` (backwards when not `forward`).
  Status Reach(const Path& path, TermId start, bool forward, KeySet* out);
  // Does the same for up to frontier_nodes_max() distinct starts, which may lie in *out. If there are several, all are nodes of the graph.
  Status ReachFromFrontier(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out);
  size_t frontier_nodes_max() const { return frontier_nodes_max_; }
  // Every subject and object of the graph.
  Status AllNodes(KeySet* out);
  // Every node that `path` may lead somewhere from: those that have one of its first steps, or all.
  Status Starts(const Path& path, KeySet* out);
  StatusOr<bool> IsNode(TermId term);  // One of them.
  PathWork& work() { return work_; }
  // Gives back the memory of the adjacency lists.
  void DropEdges();

 private:
  Status ReachFromSorted(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out);
  Status ReachSequence(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out);
  Status ReachClosure(const Path& path, TermId start, bool forward, KeySet* out);
  Status Step(const PathStep& step, std::span<const TermId> starts, KeySet* out);
  StatusOr<PathEdges*> EdgesOf(const PathStep& step);

  ExecContext* const context_;
  const QuadPattern graph_;
  const size_t frontier_nodes_max_;
  PathWork work_;
  std::vector<std::shared_ptr<PathEdges>> edges_;  // Steps with the same predicate share theirs.
  std::map<const void*, PathEdges*> step_edges_;   // Looked up by the address of a step's IRIs only.
};

// The first batch has one row, for those who want to know whether there is any; each further one is so many times as long.
inline constexpr size_t kPathBatchGrowth = 16;

class PathOperator : public Operator {
 public:
  PathOperator(ExecContext* context, const Plan& plan, OperatorPtr left);

 protected:
  Status Produce(Batch* out) override;

 private:
  StatusOr<bool> NextLeftRow();
  // Returns true if the current left row is a question for pairs_.
  bool AsksForPair() const;
  // Looks for the ends that belong to the current left row and start node.
  Status Search();
  // The next of them; kNoTerm at the end.
  StatusOr<TermId> NextEnd();
  // Whether the path leads back to `start`, which may be asked of many.
  StatusOr<bool> LeadsBack(TermId start);
  TermId EndOf(size_t slot) const;
  // Whether the start is a variable's value from the left that is no node of the graph: then no path of length zero begins
  // there, but for one to a term of the pattern.
  StatusOr<bool> StartsNowhere();
  void Emit(TermId subject, TermId object, Batch* out);

  const OperatorPtr left_;
  const QuadPattern quad_;
  const Path* const path_;
  PathEvaluator evaluator_;
  int left_columns_[2];     // Of subject's and object's variable; -1: not on the left.
  int output_columns_[2];
  bool checks_start_[2];    // A value from the left must be looked up to tell whether a path can begin there.
  const bool gathered_;
  Batch left_batch_;
  size_t left_row_ = 0;
  bool started_ = false, ended_ = false;

  std::optional<KeySet> starts_;        // Both ends free: where a path can begin.
  size_t start_ = 0;                    // Number of the current one.
  bool from_all_ = false;
  bool forward_ = true;
  bool searching_ = false;              // The current start has further ends.
  std::optional<ClosureSearch> search_;  // From it, or from the last start that had one.
  std::optional<CycleSearch> cycles_;
  std::optional<PairSearch> pairs_;
  bool connected_ = false;              // pairs_ has accepted the current left row, which is yet to be emitted.
  size_t rows_wanted_ = 1;              // In the next batch.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PATH_H_
