// Runs an algorithm of algorithms.h on the solutions of an edge pattern.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/mutant.h"
#include "core/rdf/syntax.h"
#include "sparql/functions/term_ranks.h"
#include "sparql/functions/value.h"
#include "sparql/graph/algorithms.h"
#include "sparql/graph/arguments.h"
#include "sparql/graph/services.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql::graph {
namespace {

namespace at = algorithm_position;

constexpr int64_t kPageRankIterations = 20, kCommunityIterations = 10, kIterationsMax = 1'000'000;
constexpr double kDamping = 0.85;
// Edges and vertices are numbered with 32 bits, and an undirected edge counts twice.
constexpr size_t kRowsMax = size_t{1} << 30;
// These are the bytes of a vertex in its map and its lists, and of a weight in its cache.
constexpr size_t kBytesPerNumberedVertex = 64, kBytesPerKnownWeight = 40;
// Graphalytics gives an unreachable vertex the greatest 64-bit integer.
constexpr std::string_view kUnreachableHops = "9223372036854775807";

// The graph that the rows of an edge pattern describe. Its vertices are numbered in the order of
// their terms, so that every node computes the same.
class NumberedGraph {
 public:
  explicit NumberedGraph(ExecContext* context) : context_(context), charge_(context) {}

  Status Read(const ChargedRows& rows, bool has_weights, bool undirected, const Arguments& errors) {
    if (rows.size() > kRowsMax) return OverOwnLimit("a graph has more than ", kRowsMax, " edges");
    const size_t per_edge = 2 * Adjacency::kBytesPerEdge + has_weights * Adjacency::kBytesPerWeight;
    QR_RETURN_IF_ERROR(charge_.Add(rows.size() * per_edge * (undirected ? 2 : 1)));
    EdgeList edges;
    edges.sources.reserve(rows.size() * (undirected ? 2 : 1));
    edges.targets.reserve(edges.sources.capacity());
    for (size_t begin = 0; begin < rows.size(); begin += kBatchRows) {
      const size_t known = vertices_.size();
      for (size_t row = begin; row < std::min(begin + kBatchRows, rows.size()); ++row)
        QR_RETURN_IF_ERROR(AddRow(rows, row, has_weights, errors, &edges));
      QR_RETURN_IF_ERROR(charge_.Add((vertices_.size() - known) * kBytesPerNumberedVertex));
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    }
    QR_RETURN_IF_ERROR(Renumber(&edges));
    for (size_t i = 0, count = edges.sources.size(); undirected && i < count; ++i) {
      edges.sources.push_back(edges.targets[i]);
      edges.targets.push_back(edges.sources[i]);
      if (has_weights) edges.weights.push_back(edges.weights[i]);
    }
    adjacency_.emplace(vertices_.size(), edges);
    return OkStatus();
  }

  const Adjacency& adjacency() const { return *adjacency_; }
  const std::vector<TermId>& vertices() const { return vertices_; }
  std::optional<Vertex> Find(TermId id) const {
    const auto found = std::ranges::find(vertices_, id);
    if (found == vertices_.end()) return std::nullopt;
    return static_cast<Vertex>(found - vertices_.begin());
  }

 private:
  Vertex Number(TermId id) {
    const auto [found, is_new] = numbers_.try_emplace(id, static_cast<Vertex>(vertices_.size()));
    if (is_new) vertices_.push_back(id);
    return found->second;
  }

  // A row that is no edge may still name vertices.
  Status AddRow(const ChargedRows& rows, size_t row, bool has_weights, const Arguments& errors,
                EdgeList* edges) {
    const TermId source = rows.column(0)[row], target = rows.column(1)[row];
    const size_t vertex_column = has_weights ? 3 : 2;
    if (rows.width() > vertex_column && rows.column(vertex_column)[row] != kNoTerm)
      Number(rows.column(vertex_column)[row]);
    if (source == kNoTerm || target == kNoTerm) {
      if (source != target) Number(std::max(source, target));
      return OkStatus();
    }
    edges->sources.push_back(Number(source));
    edges->targets.push_back(Number(target));
    if (!has_weights) return OkStatus();
    const StatusOr<double> weight = WeightOf(rows.column(2)[row]);
    if (absl::IsInvalidArgument(weight.status())) {
      return errors.Error(StrCat("has an edge from ", TextOf(source), " to ", TextOf(target), " ",
                                 weight.status().message()));
    }
    QR_ASSIGN_OR_RETURN(edges->weights.emplace_back(), weight);
    return OkStatus();
  }

  std::string TextOf(TermId id) const {
    std::string text;
    if (const auto term = context_->Lookup(id); term.ok()) rdf::AppendNTerm(&text, *term);
    return text;
  }

  StatusOr<double> WeightOf(TermId id) {
    if (id == kNoTerm) return InvalidArgument("that leaves qr:weight unbound");
    if (const auto known = weights_.find(id); known != weights_.end()) return known->second;
    QR_ASSIGN_OR_RETURN(const rdf::Term term, context_->Lookup(id));
    const Value value = ValueFromTerm(term);
    if (!value.is_numeric() || !(value.AsDouble() >= 0)) {
      return InvalidArgument("with the weight ", TextOf(id),
                             ", expected a number that is not negative");
    }
    QR_RETURN_IF_ERROR(charge_.Add(kBytesPerKnownWeight));
    return weights_[id] = value.AsDouble();
  }

  Status Renumber(EdgeList* edges) {
    numbers_ = {};
    QR_ASSIGN_OR_RETURN(std::vector<uint32_t> order, OrderOfTerms(context_, vertices_));
    if (QR_MUTANT("label-tie-by-id"))
      std::ranges::sort(order, {}, [this](uint32_t number) { return vertices_[number]; });
    std::vector<Vertex> renumbered(order.size());
    std::vector<TermId> sorted(order.size());
    for (Vertex vertex = 0; vertex < order.size(); ++vertex) {
      renumbered[order[vertex]] = vertex;
      sorted[vertex] = vertices_[order[vertex]];
    }
    vertices_ = std::move(sorted);
    for (Vertex& source : edges->sources) source = renumbered[source];
    for (Vertex& target : edges->targets) target = renumbered[target];
    return OkStatus();
  }

  ExecContext* const context_;
  MemoryCharge charge_;
  std::vector<TermId> vertices_;
  // Neither map is ever iterated.
  absl::flat_hash_map<TermId, Vertex> numbers_;
  absl::flat_hash_map<TermId, double> weights_;
  std::optional<Adjacency> adjacency_;
};

// A rank gives up its last four bits, so that its id holds it and no term has to be made.
TermId IdOfRank(double rank) {
  constexpr uint64_t kHalfOfDroppedBits = 8;
  return store::MakeTermId(store::IdTag::kDouble,
                           (std::bit_cast<uint64_t>(rank) + kHalfOfDroppedBits) >> 4);
}

class AlgorithmTask : public ProcedureTask {
 public:
  AlgorithmTask(const ProcedureCall& procedure, ProcedureHost* host)
      : procedure_(procedure), host_(host), context_(&host->context()) {}

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    std::vector<Query> queries;
    for (bool has_rows = !answers.empty(); call_ < host_->call_count(); ++call_) {
      const Arguments arguments(procedure_, host_, call_);
      QR_ASSIGN_OR_RETURN(const Options options, OptionsOf(arguments));
      if (std::exchange(has_rows, false)) {
        graph_.emplace(context_);
        undirected_ = options.undirected;
        QR_RETURN_IF_ERROR(graph_->Read(*answers.front(),
                                        procedure_.service == GraphService::kDistances, undirected_,
                                        arguments));
      } else if (!graph_ || host_->has_parameters() || options.undirected != undirected_) {
        graph_.reset();
        QR_ASSIGN_OR_RETURN(queries.emplace_back(), host_->PatternOf(call_, 0));
        break;
      }
      QR_RETURN_IF_ERROR(Run(options));
    }
    return queries;
  }

 private:
  struct Options {
    TermId from;
    uint32_t iterations = 0;
    double damping = 0;
    bool undirected = false;
  };

  StatusOr<Options> OptionsOf(const Arguments& arguments) const {
    Options options{.from = arguments.Id(at::kFrom)};
    if (host_->Uses(at::kFrom) && options.from == kNoTerm) {
      return arguments.Error(
          "has an unbound variable for qr:from; bind it with VALUES or a pattern before the "
          "service");
    }
    const bool ranks = procedure_.service == GraphService::kPageRank;
    QR_ASSIGN_OR_RETURN(const int64_t iterations,
                        arguments.Integer(at::kIterations, "qr:iterations", 0, kIterationsMax,
                                          ranks ? kPageRankIterations : kCommunityIterations));
    options.iterations = static_cast<uint32_t>(iterations);
    QR_ASSIGN_OR_RETURN(options.damping, arguments.Fraction(at::kDamping, "qr:damping", kDamping));
    QR_ASSIGN_OR_RETURN(options.undirected, arguments.Flag(at::kUndirected, "qr:undirected"));
    return options;
  }

  Status Run(const Options& options) {
    const Adjacency& graph = graph_->adjacency();
    const auto vertex = [this](Vertex label) { return graph_->vertices()[label]; };
    const auto number = [this](double value) { return IdOfDouble(value); };
    if (graph.vertex_count() == 0) return OkStatus();
    switch (procedure_.service) {
      case GraphService::kPageRank:
        return EmitAll(PageRank(graph, options.damping, options.iterations, context_), IdOfRank);
      case GraphService::kComponents:
        return EmitAll(Components(graph, context_), vertex);
      case GraphService::kCommunities:
        return EmitAll(Communities(graph, options.iterations, context_), vertex);
      case GraphService::kClustering:
        return EmitAll(Clustering(graph, context_), number);
      default:
        return RunFrom(graph_->Find(options.from));
    }
  }

  // Nothing is reachable from a node that is no vertex.
  Status RunFrom(std::optional<Vertex> from) {
    const Adjacency& graph = graph_->adjacency();
    if (procedure_.service == GraphService::kDistances) {
      using Doubles = StatusOr<std::vector<double>>;
      const auto none = [&graph] {
        return Doubles(std::vector(graph.vertex_count(), std::numeric_limits<double>::infinity()));
      };
      return EmitAll(from ? Distances(graph, *from, context_) : none(),
                     [this](double value) { return IdOfDouble(value); });
    }
    QR_ASSIGN_OR_RETURN(const TermId unreachable,
                        context_->IdOf(rdf::Term::Literal(kUnreachableHops, rdf::kXsdInteger)));
    StatusOr<std::vector<uint32_t>> hops = std::vector(graph.vertex_count(), kUnreachable);
    if (from) hops = Hops(graph, *from, context_);
    return EmitAll(hops, [unreachable](uint32_t count) {
      return count == kUnreachable ? unreachable : IdOfCount(count);
    });
  }

  StatusOr<TermId> IdOfDouble(double value) {
    const auto bits = std::bit_cast<uint64_t>(value);
    if (std::isfinite(value) && bits % 16 == 0)
      return store::MakeTermId(store::IdTag::kDouble, bits >> 4);
    return context_->IdOf(rdf::Term::Literal(CanonicalDouble(value), rdf::kXsdDouble));
  }

  template <typename T, typename IdOf>
  Status EmitAll(const StatusOr<std::vector<T>>& values, IdOf id_of) {
    QR_RETURN_IF_ERROR(values.status());
    MemoryCharge charge(context_);
    QR_RETURN_IF_ERROR(charge.Set(values->size() * sizeof(T)));
    std::array<TermId, at::kCount> result = {};
    for (Vertex vertex = 0; vertex < values->size(); ++vertex) {
      result[at::kNode] = graph_->vertices()[vertex];
      QR_ASSIGN_OR_RETURN(result[at::kValue], StatusOr<TermId>(id_of((*values)[vertex])));
      QR_RETURN_IF_ERROR(host_->Emit(call_, result));
    }
    return OkStatus();
  }

  const ProcedureCall& procedure_;
  ProcedureHost* const host_;
  ExecContext* const context_;
  size_t call_ = 0;
  // Calls that differ only in other arguments share the graph.
  std::optional<NumberedGraph> graph_;
  bool undirected_ = false;
};

}  // namespace

std::unique_ptr<ProcedureTask> StartAlgorithm(const ProcedureCall& call, ProcedureHost* host) {
  return std::make_unique<AlgorithmTask>(call, host);
}

}  // namespace quadraft::sparql::graph
