#include "sparql/graph/algorithms.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <numeric>
#include <queue>
#include <utility>

namespace quadraft::sparql::graph {
namespace {

// ExecContext::CountWork counts bytes, and following an edge takes as long as so many.
constexpr size_t kWorkPerEdge = 4;

Status CountEdges(size_t edges, ExecContext* context) {
  return context->CountWork((edges + 1) * kWorkPerEdge);
}

size_t BytesOf(const Adjacency& graph, size_t per_vertex, size_t per_edge) {
  return graph.vertex_count() * per_vertex + graph.edge_count() * per_edge;
}

Vertex RootOf(Vertex vertex, std::vector<Vertex>& parents) {
  while (parents[vertex] != vertex) vertex = parents[vertex] = parents[parents[vertex]];
  return vertex;
}

// Counts the labels around one vertex.
class Ballot {
 public:
  explicit Ballot(size_t labels) : votes_(labels) {}

  void Add(Vertex label) {
    if (votes_[label]++ == 0) candidates_.push_back(label);
  }
  // Returns `otherwise` if there is no vote, and starts a new count.
  Vertex TakeWinner(Vertex otherwise) {
    Vertex winner = otherwise;
    uint64_t most = 0;
    for (const Vertex label : candidates_) {
      const uint64_t votes = std::exchange(votes_[label], 0);
      if (votes > most || (votes == most && label < winner)) winner = label;
      most = std::max(most, votes);
    }
    candidates_.clear();
    return winner;
  }

 private:
  std::vector<uint64_t> votes_;
  std::vector<Vertex> candidates_;
};

// A neighbour of a vertex, and the number of directions in which an edge joins the two.
struct Link {
  Vertex neighbour;
  uint32_t edges;
};

// Calls `visit` for each neighbour in either direction, except the vertex itself.
template <typename Visit>
void ForEachLink(const Adjacency& graph, const Adjacency& reversed, Vertex vertex, Visit visit) {
  const std::span<const Vertex> out = graph.NeighboursOf(vertex),
                                in = reversed.NeighboursOf(vertex);
  for (size_t i = 0, j = 0; i < out.size() || j < in.size();) {
    const Vertex next =
        std::min(i < out.size() ? out[i] : kUnreachable, j < in.size() ? in[j] : kUnreachable);
    const bool is_out = i < out.size() && out[i] == next, is_in = j < in.size() && in[j] == next;
    i += is_out;
    j += is_in;
    if (next != vertex) visit(Link{next, uint32_t{is_out} + uint32_t{is_in}});
  }
}

// Keeps each link at the end with fewer neighbours. A hub then has few, and listing all triangles
// takes at most edges^1.5 steps.
struct OrientedLinks {
  OrientedLinks(const Adjacency& graph, const Adjacency& reversed) : degrees(graph.vertex_count()) {
    for (Vertex vertex = 0; vertex < degrees.size(); ++vertex)
      ForEachLink(graph, reversed, vertex, [&](Link) { ++degrees[vertex]; });
    for (Vertex vertex = 0; vertex < degrees.size(); ++vertex) {
      ForEachLink(graph, reversed, vertex, [&](Link link) {
        if (std::pair(degrees[vertex], vertex) < std::pair(degrees[link.neighbour], link.neighbour))
          links.push_back(link);
      });
      begins.push_back(static_cast<uint32_t>(links.size()));
    }
  }
  std::span<const Link> Of(Vertex vertex) const {
    return {links.data() + begins[vertex], links.data() + begins[vertex + 1]};
  }

  std::vector<uint32_t> degrees, begins = {0};
  std::vector<Link> links;
};

}  // namespace

StatusOr<std::vector<double>> PageRank(const Adjacency& graph, double damping, uint32_t iterations,
                                       ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 24, 4)));
  const Adjacency reversed = graph.Reversed();
  const auto count = static_cast<double>(graph.vertex_count());
  std::vector<double> ranks(graph.vertex_count(), 1 / count), shares(ranks.size());
  for (uint32_t iteration = 0; iteration < iterations; ++iteration) {
    double dangling = 0;
    for (Vertex vertex = 0; vertex < ranks.size(); ++vertex) {
      const size_t degree = graph.NeighboursOf(vertex).size();
      if (degree == 0) dangling += ranks[vertex];
      shares[vertex] = degree == 0 ? 0 : ranks[vertex] / static_cast<double>(degree);
    }
    const double base = (1 - damping + damping * dangling) / count;
    for (Vertex vertex = 0; vertex < ranks.size(); ++vertex) {
      double sum = 0;
      for (const Vertex source : reversed.NeighboursOf(vertex)) sum += shares[source];
      ranks[vertex] = base + damping * sum;
    }
    QR_RETURN_IF_ERROR(context->CheckInterrupted());
  }
  return ranks;
}

StatusOr<std::vector<Vertex>> Components(const Adjacency& graph, ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 4, 0)));
  std::vector<Vertex> parents(graph.vertex_count());
  std::iota(parents.begin(), parents.end(), 0);
  for (Vertex vertex = 0; vertex < parents.size(); ++vertex) {
    QR_RETURN_IF_ERROR(CountEdges(graph.NeighboursOf(vertex).size(), context));
    for (const Vertex neighbour : graph.NeighboursOf(vertex)) {
      const Vertex a = RootOf(vertex, parents), b = RootOf(neighbour, parents);
      parents[std::max(a, b)] = std::min(a, b);
    }
  }
  for (Vertex vertex = 0; vertex < parents.size(); ++vertex)
    parents[vertex] = parents[parents[vertex]];
  return parents;
}

StatusOr<std::vector<Vertex>> Communities(const Adjacency& graph, uint32_t iterations,
                                          ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 28, 4)));
  const Adjacency reversed = graph.Reversed();
  std::vector<Vertex> labels(graph.vertex_count()), next(labels.size());
  std::iota(labels.begin(), labels.end(), 0);
  Ballot ballot(labels.size());
  for (uint32_t iteration = 0; iteration < iterations; ++iteration) {
    for (Vertex vertex = 0; vertex < labels.size(); ++vertex) {
      for (const Vertex target : graph.NeighboursOf(vertex)) ballot.Add(labels[target]);
      for (const Vertex source : reversed.NeighboursOf(vertex)) ballot.Add(labels[source]);
      next[vertex] = ballot.TakeWinner(labels[vertex]);
    }
    if (next == labels) break;
    labels.swap(next);
    QR_RETURN_IF_ERROR(context->CheckInterrupted());
  }
  return labels;
}

StatusOr<std::vector<double>> Clustering(const Adjacency& graph, ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 36, 20)));
  const OrientedLinks oriented(graph, graph.Reversed());
  // Each corner of a triangle counts the edges of the opposite side.
  std::vector<uint64_t> closing(graph.vertex_count());
  std::vector<uint32_t> edges_to_first(closing.size());
  for (Vertex first = 0; first < closing.size(); ++first) {
    for (const Link link : oriented.Of(first)) edges_to_first[link.neighbour] = link.edges;
    for (const Link second : oriented.Of(first)) {
      QR_RETURN_IF_ERROR(CountEdges(oriented.Of(second.neighbour).size(), context));
      for (const Link third : oriented.Of(second.neighbour)) {
        if (edges_to_first[third.neighbour] == 0) continue;
        closing[first] += third.edges;
        closing[second.neighbour] += edges_to_first[third.neighbour];
        closing[third.neighbour] += second.edges;
      }
    }
    for (const Link link : oriented.Of(first)) edges_to_first[link.neighbour] = 0;
  }
  std::vector<double> shares(closing.size());
  for (Vertex vertex = 0; vertex < closing.size(); ++vertex) {
    const double degree = oriented.degrees[vertex];
    if (degree > 1) shares[vertex] = static_cast<double>(closing[vertex]) / (degree * (degree - 1));
  }
  return shares;
}

StatusOr<std::vector<uint32_t>> Hops(const Adjacency& graph, Vertex from, ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 12, 0)));
  std::vector<uint32_t> hops(graph.vertex_count(), kUnreachable);
  std::vector<Vertex> queue = {from};
  hops[from] = 0;
  for (size_t next = 0; next < queue.size(); ++next) {
    const Vertex vertex = queue[next];
    QR_RETURN_IF_ERROR(CountEdges(graph.NeighboursOf(vertex).size(), context));
    for (const Vertex neighbour : graph.NeighboursOf(vertex)) {
      if (hops[neighbour] != kUnreachable) continue;
      hops[neighbour] = hops[vertex] + 1;
      queue.push_back(neighbour);
    }
  }
  return hops;
}

StatusOr<std::vector<double>> Distances(const Adjacency& graph, Vertex from, ExecContext* context) {
  MemoryCharge charge(context);
  QR_RETURN_IF_ERROR(charge.Set(BytesOf(graph, 8, 16)));
  std::vector<double> distances(graph.vertex_count(), std::numeric_limits<double>::infinity());
  using Entry = std::pair<double, Vertex>;
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> queue;
  queue.emplace(distances[from] = 0, from);
  while (!queue.empty()) {
    const auto [distance, vertex] = queue.top();
    queue.pop();
    if (distance > distances[vertex]) continue;
    const std::span<const Vertex> neighbours = graph.NeighboursOf(vertex);
    QR_RETURN_IF_ERROR(CountEdges(neighbours.size(), context));
    for (size_t i = 0; i < neighbours.size(); ++i) {
      const double further = distance + graph.WeightsOf(vertex)[i];
      if (further < distances[neighbours[i]])
        queue.emplace(distances[neighbours[i]] = further, neighbours[i]);
    }
  }
  return distances;
}

}  // namespace quadraft::sparql::graph
