#include "sparql/graph/paths.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "sparql/functions/term_ranks.h"

namespace quadraft::sparql::graph {
namespace {

using Edge = Neighbourhood::Edge;

constexpr size_t kWorkPerPathStep = 16;

StatusOr<std::vector<uint32_t>> HopsIn(const Neighbourhood& seen, Vertex from, bool backwards,
                                       ExecContext* context) {
  EdgeList list;
  for (const Edge& edge : seen.edges()) {
    list.sources.push_back(backwards ? edge.to : edge.from);
    list.targets.push_back(backwards ? edge.from : edge.to);
  }
  return Hops(Adjacency(seen.nodes().size(), list), from, context);
}

// Sorts edges by their first vertex, and then by the terms of their other end and of their rows.
Status SortEdges(const Neighbourhood& seen, ExecContext* context, std::vector<const Edge*>* edges) {
  const size_t width = 1 + seen.width();
  std::vector<TermId> ids;
  for (const Edge* const edge : *edges) {
    ids.push_back(seen.nodes()[edge->to]);
    ids.insert(ids.end(), seen.RowOf(*edge).begin(), seen.RowOf(*edge).end());
  }
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> ranks, RanksOfTerms(context, ids));
  std::vector<size_t> order(edges->size());
  std::iota(order.begin(), order.end(), 0);
  const auto ranks_of = [&](size_t i) { return std::span(ranks).subspan(i * width, width); };
  std::ranges::sort(order, [&](size_t a, size_t b) {
    const Vertex left = (*edges)[a]->from, right = (*edges)[b]->from;
    return left != right ? left < right
                         : std::ranges::lexicographical_compare(ranks_of(a), ranks_of(b));
  });
  std::vector<const Edge*> sorted(edges->size());
  for (size_t i = 0; i < order.size(); ++i) sorted[i] = (*edges)[order[i]];
  *edges = std::move(sorted);
  return OkStatus();
}

// A depth-first search that enters only edges from which the goal is still within reach.
class PathLister {
 public:
  PathLister(const Neighbourhood& seen, PathFilter filter, ExecContext* context)
      : seen_(seen), filter_(filter), context_(context), on_path_(seen.nodes().size()) {}

  Status Run(absl::FunctionRef<Status(EdgePath)> visit) {
    QR_RETURN_IF_ERROR(ChooseEdges());
    // For each node of the path, this is the index of its next edge.
    std::vector<size_t> next = {FirstEdgeOf(0)};
    on_path_[0] = true;
    while (!next.empty()) {
      QR_RETURN_IF_ERROR(context_->CountWork(kWorkPerPathStep));
      const Vertex here = path_.empty() ? 0 : path_.back()->to;
      if (next.back() == edges_.size() || edges_[next.back()]->from != here) {
        on_path_[here] = false;
        next.pop_back();
        if (!path_.empty()) path_.pop_back();
        continue;
      }
      const Edge* const edge = edges_[next.back()++];
      if (!MayTake(*edge)) continue;
      path_.push_back(edge);
      const bool is_at_goal = edge->to == seen_.goal();
      if ((is_at_goal || !seen_.goal()) && path_.size() >= filter_.length_min)
        QR_RETURN_IF_ERROR(visit(path_));
      if (is_at_goal) {
        path_.pop_back();
      } else {
        on_path_[edge->to] = true;
        next.push_back(FirstEdgeOf(edge->to));
      }
    }
    return OkStatus();
  }

 private:
  Status ChooseEdges() {
    QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> depths, DepthsIn(seen_, context_));
    to_goal_.assign(depths.size(), 0);
    if (seen_.goal()) {
      QR_ASSIGN_OR_RETURN(to_goal_, HopsIn(seen_, *seen_.goal(), /*backwards=*/true, context_));
      if (filter_.shortest) filter_.length_max = std::min(filter_.length_max, to_goal_[0]);
    }
    for (const Edge& edge : seen_.edges()) {
      const uint64_t depth = depths[edge.from];
      if (depth != kUnreachable && Fits(depth, edge) &&
          (!filter_.shortest || depths[edge.to] == depth + 1))
        edges_.push_back(&edge);
    }
    return SortEdges(seen_, context_, &edges_);
  }

  // Returns true if a path that takes the edge after `length` others can end in time.
  bool Fits(uint64_t length, const Edge& edge) const {
    return to_goal_[edge.to] != kUnreachable &&
           length + 1 + to_goal_[edge.to] <= filter_.length_max;
  }

  // Where directions do not count, going back along the same edge is no cycle.
  bool MayTake(const Edge& edge) const {
    if (!Fits(path_.size(), edge)) return false;
    if (edge.to != seen_.goal()) return !on_path_[edge.to];
    return path_.size() != 1 || !std::ranges::equal(seen_.RowOf(*path_[0]), seen_.RowOf(edge));
  }

  size_t FirstEdgeOf(Vertex vertex) const {
    return static_cast<size_t>(std::ranges::lower_bound(edges_, vertex, {}, &Edge::from) -
                               edges_.begin());
  }

  const Neighbourhood& seen_;
  PathFilter filter_;
  ExecContext* const context_;
  std::vector<uint32_t> to_goal_;
  std::vector<const Edge*> edges_, path_;
  std::vector<bool> on_path_;
};

}  // namespace

Status ForEachPath(const Neighbourhood& seen, PathFilter filter, ExecContext* context,
                   absl::FunctionRef<Status(EdgePath)> visit) {
  return PathLister(seen, filter, context).Run(visit);
}

StatusOr<std::vector<uint32_t>> DepthsIn(const Neighbourhood& seen, ExecContext* context) {
  return HopsIn(seen, 0, /*backwards=*/false, context);
}

StatusOr<std::vector<Vertex>> PredecessorsIn(const Neighbourhood& seen,
                                             std::span<const uint32_t> depths,
                                             ExecContext* context) {
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> ranks, RanksOfTerms(context, seen.nodes()));
  std::vector<Vertex> predecessors(depths.size(), kUnreachable);
  for (const Edge& edge : seen.edges()) {
    if (depths[edge.from] == kUnreachable || depths[edge.to] != depths[edge.from] + 1) continue;
    Vertex& best = predecessors[edge.to];
    if (best == kUnreachable || ranks[edge.from] < ranks[best]) best = edge.from;
  }
  return predecessors;
}

}  // namespace quadraft::sparql::graph
