// Searches along a property path that may be repeated (SPARQL 1.1 Query, section 18.4), a step at a
// time: whoever needs one answer does not wait for all.
//
//   ClosureSearch search(&context, &evaluator, path, start, /*forward=*/true);
//   while (true) { QR_ASSIGN_OR_RETURN(const TermId node, search.Next()); if (node == kNoTerm)
//   break; ... }
//
//   PairSearch pairs(&context, &evaluator, path);
//   QR_ASSIGN_OR_RETURN(const bool connected, pairs.Connects(subject, object));
//
//   CycleSearch cycles(&context, &evaluator, path);
//   QR_ASSIGN_OR_RETURN(const bool on_cycle, cycles.Has(node));
#ifndef QUADRAFT_SPARQL_EXEC_CLOSURE_H_
#define QUADRAFT_SPARQL_EXEC_CLOSURE_H_

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/exec/row_table.h"

namespace quadraft::sparql {

class PathEvaluator;

// The nodes that `path*`, `path+` or `path?` leads to from one start, breadth first.
class ClosureSearch {
 public:
  // `path` is one of these three; backwards when not `forward`.
  ClosureSearch(ExecContext* context, PathEvaluator* evaluator, const Path& path, TermId start,
                bool forward)
      : evaluator_(evaluator),
        path_(path),
        start_(start),
        forward_(forward),
        reached_(context, 1) {}

  TermId start() const { return start_; }
  bool forward() const { return forward_; }
  // The next node, each once; kNoTerm at the end.
  StatusOr<TermId> Next();
  // Lets Next begin anew, without searching again.
  void Rewind() { told_ = 0; }
  // Whether the path leads there. Goes only as far as it must, and never over the same ground
  // again.
  StatusOr<bool> Has(TermId node);

  // Takes one step from the next part of the frontier, and returns false if there is none. A step
  // that was aborted by its limit of work (PathWork) may be tried again.
  StatusOr<bool> Expand();
  // Returns true if reached() has all nodes.
  bool complete() const {
    return begun_ && expanded_ == (path_.kind == PathKind::kZeroOrOne ? 1 : reached_.size());
  }
  const KeySet& reached() const { return reached_; }

 private:
  PathEvaluator* const evaluator_;
  const Path& path_;
  const TermId start_;
  const bool forward_;
  KeySet reached_;  // In the order in which they were.
  bool begun_ = false;
  size_t expanded_ = 0;  // Of reached_.
  size_t told_ = 0;
};

// Decides whether a closure connects two nodes. It searches from both until the searches meet or
// one is complete. The direction that has done less work for all questions so far goes next, so the
// total is a small multiple of what the cheaper direction needs alone. A search is kept as long as
// successive questions share its end.
class PairSearch {
 public:
  PairSearch(ExecContext* context, PathEvaluator* evaluator, const Path& path)
      : context_(context), evaluator_(evaluator), path_(path) {}

  // A path of length zero connects any term to itself, even one that is not in the graph.
  StatusOr<bool> Connects(TermId subject, TermId object);

 private:
  // Expands one of the searches, and returns true if it has met the other.
  StatusOr<bool> TakeTurn();

  ExecContext* const context_;
  PathEvaluator* const evaluator_;
  const Path& path_;
  std::array<std::optional<ClosureSearch>, 2> searches_;  // From the subject, and from the object.
  std::array<uint64_t, 2> work_ = {0, 0};
  bool met_ = false;  // The two searches have a node in common.
};

// Which nodes `path+` leads back to: those of strongly connected components with an edge inside
// (Tarjan, "Depth-first search and linear graph algorithms", 1972). All questions together look at
// each node's next steps once.
class CycleSearch {
 public:
  // `path` is repeated at least once.
  CycleSearch(ExecContext* context, PathEvaluator* evaluator, const Path& path)
      : context_(context),
        evaluator_(evaluator),
        path_(path),
        nodes_(context, 1),
        charge_(context) {}

  StatusOr<bool> Has(TermId node);

 private:
  struct Node {
    uint32_t low;          // The earliest node on the stack that it is known to reach.
    bool on_stack = true;  // Its component is not complete.
    bool on_cycle = false;
  };
  // A node whose next steps are being followed.
  struct Frame {
    uint32_t node;
    size_t begin, next;  // In steps_; they end where the next frame's begin.
  };
  Status Enter(uint32_t node);
  // Follows one step of the last frame, or leaves it.
  Status Step();
  void Leave();

  ExecContext* const context_;
  PathEvaluator* const evaluator_;
  const Path& path_;
  KeySet nodes_;  // Numbered as they are first seen.
  std::vector<Node> states_;
  std::vector<uint32_t> stack_;
  std::vector<Frame> frames_;
  std::vector<TermId> steps_;
  MemoryCharge charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_CLOSURE_H_
