// Searches for paths. Each step asks for the edges of one frontier, and never for all edges.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "sparql/algebra/clone.h"
#include "sparql/fragment/algebra_builders.h"
#include "sparql/graph/arguments.h"
#include "sparql/graph/paths.h"
#include "sparql/graph/services.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql::graph {
namespace {

namespace at = path_position;
using Side = Neighbourhood::Side;

// GraphDB's searches have this maximum length by default, and take -1 for none.
constexpr int64_t kDefaultLengthMax = 8, kUnlimited = -1, kLengthMax = INT32_MAX;
// A term of the frontier is held twice, in the query and in its plan.
constexpr size_t kBytesPerFrontierTerm = 400;
// These are the columns of the edge pattern.
constexpr size_t kStartColumn = 0, kEndColumn = 1, kPropertyColumn = 2;

// Joins the pattern with VALUES for one variable. They go beside the triples that bind it, where
// the planner can look the values up and a cluster sends them to the shards.
void JoinBesideTriples(const Pattern& values, OwnedPattern* slot) {
  using enum PatternKind;
  Pattern& pattern = **slot;
  const PatternKind kind = pattern.kind;
  const Var variable = values.value_variables.front();
  if (kind == kUnion) {
    for (OwnedPattern& child : pattern.children) JoinBesideTriples(values, &child);
    return;
  }
  const bool keeps_rows_apart = kind == kFilter || kind == kExtend || kind == kLeftJoin ||
                                kind == kMinus || kind == kGraph || kind == kProject ||
                                kind == kDistinct;
  const bool binds = Contains(Certain(pattern), variable);
  if (keeps_rows_apart && binds && Contains(Certain(*pattern.children[0]), variable))
    return JoinBesideTriples(values, pattern.children.data());
  // A solution without the variable is no edge, but would join with every value.
  if (!binds) {
    OwnedExpression is_bound = NewExpression(ExpressionKind::kFunction, NewVariable(variable));
    is_bound->function = "BOUND";
    *slot = NewFilter(std::move(*slot), std::move(is_bound));
  }
  *slot = NewPattern(kJoin, ClonePattern(values), std::move(*slot));
}

class SearchTask : public ProcedureTask {
 public:
  SearchTask(const ProcedureCall& procedure, ProcedureHost* host)
      : procedure_(procedure),
        service_(procedure.service),
        host_(host),
        context_(&host->context()),
        frontier_charge_(context_) {}

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    for (size_t i = 0; i < answers.size(); ++i) {
      const size_t near = i == 0 ? NearColumn() : 1 - NearColumn();
      QR_RETURN_IF_ERROR(seen_->AddEdges(side_, *answers[i], near, /*skips_loops=*/i > 0));
    }
    if (!answers.empty()) seen_->EndLevel(side_);
    for (; call_ < host_->call_count(); ++call_) {
      if (!seen_) QR_RETURN_IF_ERROR(Begin());
      if (const std::optional<Side> side = seen_->NextSide(); side && NeedsAnotherLevel()) {
        side_ = *side;
        return FrontierQueries();
      }
      QR_RETURN_IF_ERROR(EmitResults());
      seen_.reset();
    }
    return std::vector<Query>();
  }

 private:
  bool IsBreadthFirst() const { return service_ == GraphService::kBreadthFirst; }

  Status ReadLimits(const Arguments& arguments) {
    const auto limit = [&](size_t position, std::string_view option, int64_t otherwise) {
      return arguments.Integer(position, option, kUnlimited, kLengthMax, otherwise);
    };
    QR_ASSIGN_OR_RETURN(const int64_t least, limit(at::kMinLength, "path:minPathLength", 1));
    QR_ASSIGN_OR_RETURN(const int64_t most,
                        IsBreadthFirst()
                            ? limit(at::kMaxLength, "gas:maxIterations", kUnlimited)
                            : limit(at::kMaxLength, "path:maxPathLength", kDefaultLengthMax));
    QR_ASSIGN_OR_RETURN(const int64_t visited,
                        limit(at::kMaxVisited, "gas:maxVisited", kUnlimited));
    filter_ = {.shortest = service_ != GraphService::kAllPaths && service_ != GraphService::kCycles,
               .length_min = static_cast<uint32_t>(least == kUnlimited ? 1 : least),
               .length_max = static_cast<uint32_t>(most == kUnlimited ? kLengthMax : most)};
    if (host_->Uses(at::kMinLength) && filter_.length_min > filter_.length_max) {
      return arguments.Error(StrCat("has the path:minPathLength ", least, ", which exceeds its ",
                                    "path:maxPathLength of ", most, "; raise that too"));
    }
    visited_max_ = visited == kUnlimited ? SIZE_MAX : static_cast<size_t>(visited);
    QR_ASSIGN_OR_RETURN(bidirectional_, arguments.Flag(at::kBidirectional, "path:bidirectional"));
    return OkStatus();
  }

  // Without a source, the search begins at the destination and follows the edges backwards.
  Status Begin() {
    const Arguments arguments(procedure_, host_, call_);
    QR_RETURN_IF_ERROR(ReadLimits(arguments));
    TermId origin = arguments.Id(at::kSource), goal = arguments.Id(at::kDestination);
    backwards_ = origin == kNoTerm;
    if (backwards_ && (goal == kNoTerm || IsBreadthFirst())) {
      return arguments.Error(
          StrCat("has no value for ",
                 IsBreadthFirst() ? "gas:in" : "path:sourceNode and none for path:destinationNode",
                 "; give one, or bind it with VALUES or a pattern before the service"));
    }
    if (backwards_) std::swap(origin, goal);
    if (service_ == GraphService::kCycles) {
      if (goal != kNoTerm && goal != origin) filter_.length_max = 0;
      goal = origin;
    } else if (goal == origin) {
      filter_.length_max = 0;
    }
    const size_t width = procedure_.positions.size() - at::kStart;
    seen_.emplace(context_, width, origin, goal);
    return OkStatus();
  }

  bool NeedsAnotherLevel() const {
    return seen_->radius() < filter_.length_max && !(filter_.shortest && seen_->has_met()) &&
           seen_->nodes().size() < visited_max_;
  }

  // Returns the column in which the edges of the side's frontier have its nodes.
  size_t NearColumn() const {
    return (side_ == Neighbourhood::kOrigin) != backwards_ ? kStartColumn : kEndColumn;
  }

  StatusOr<std::vector<Query>> FrontierQueries() {
    const std::vector<TermId> frontier = seen_->FrontierOf(side_);
    QR_RETURN_IF_ERROR(frontier_charge_.Set(frontier.size() * kBytesPerFrontierTerm));
    Pattern values{.kind = PatternKind::kValues};
    for (const TermId node : frontier) {
      QR_ASSIGN_OR_RETURN(values.value_rows.emplace_back(1).front(), context_->Lookup(node));
    }
    std::vector<Query> queries;
    for (const size_t near : {NearColumn(), 1 - NearColumn()}) {
      QR_ASSIGN_OR_RETURN(Query query, host_->PatternOf(call_, 0));
      values.value_variables = {query.projection[near]};
      JoinBesideTriples(values, query.pattern->children.data());
      query.pattern = NewPattern(PatternKind::kDistinct, std::move(query.pattern));
      queries.push_back(std::move(query));
      if (!bidirectional_) break;
    }
    return queries;
  }

  // Starts a result for a path or a distance that leads from the origin to `end`.
  void NewResult(Vertex end, uint32_t length) {
    result_.assign(procedure_.positions.size(), kNoTerm);
    result_[backwards_ ? at::kDestination : at::kSource] = seen_->nodes().front();
    result_[backwards_ ? at::kSource : at::kDestination] = seen_->nodes()[end];
    result_[at::kLength] = IdOfCount(length);
  }

  Status EmitResults() {
    if (service_ == GraphService::kDistance) return EmitDistances();
    if (IsBreadthFirst()) return EmitVisitedVertices();
    uint32_t paths = 0;
    return ForEachPath(*seen_, filter_, context_,
                       [&](EdgePath path) { return EmitPath(path, paths++); });
  }

  Status EmitPath(EdgePath path, uint32_t number) {
    const auto length = static_cast<uint32_t>(path.size());
    NewResult(path.back()->to, length);
    result_[at::kPathIndex] = IdOfCount(number);
    for (uint32_t step = 0; step < length; ++step) {
      const std::span<const TermId> row =
          seen_->RowOf(*path[backwards_ ? length - 1 - step : step]);
      std::ranges::copy(row, result_.begin() + at::kStart);
      if (row[kPropertyColumn] == kNoTerm)
        result_[at::kProperty] = host_->Argument(call_, at::kFixedProperty);
      result_[at::kEdgeIndex] = IdOfCount(step);
      if (host_->Uses(at::kEdge)) {
        QR_ASSIGN_OR_RETURN(result_[at::kEdge], TripleOfEdge());
      }
      QR_RETURN_IF_ERROR(host_->Emit(call_, result_));
    }
    return OkStatus();
  }

  // Returns kNoTerm for an edge that is no triple, such as one that starts at a literal.
  StatusOr<TermId> TripleOfEdge() {
    if (result_[at::kProperty] == kNoTerm) return kNoTerm;
    QR_ASSIGN_OR_RETURN(const rdf::Term subject, context_->Lookup(result_[at::kStart]));
    QR_ASSIGN_OR_RETURN(const rdf::Term predicate, context_->Lookup(result_[at::kProperty]));
    QR_ASSIGN_OR_RETURN(const rdf::Term object, context_->Lookup(result_[at::kEnd]));
    if (!rdf::Term::MayBeTriple(subject, predicate, object)) return kNoTerm;
    return context_->IdOf(rdf::Term::Triple(subject, predicate, object));
  }

  Status EmitDistances() {
    QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> depths, DepthsIn(*seen_, context_));
    for (Vertex vertex = 0; vertex < depths.size(); ++vertex) {
      const bool is_wanted = !seen_->goal() || vertex == seen_->goal();
      if (!is_wanted || depths[vertex] < filter_.length_min || depths[vertex] > filter_.length_max)
        continue;
      NewResult(vertex, depths[vertex]);
      QR_RETURN_IF_ERROR(host_->Emit(call_, result_));
    }
    return OkStatus();
  }

  // With a target, only the vertices of one shortest path to it are results.
  Status EmitVisitedVertices() {
    QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> depths, DepthsIn(*seen_, context_));
    QR_ASSIGN_OR_RETURN(const std::vector<Vertex> predecessors,
                        PredecessorsIn(*seen_, depths, context_));
    std::vector<bool> is_wanted(depths.size(), !seen_->goal());
    for (Vertex on_path = seen_->goal().value_or(kUnreachable); on_path != kUnreachable;
         on_path = predecessors[on_path])
      is_wanted[on_path] = true;
    for (Vertex vertex = 0; vertex < depths.size(); ++vertex) {
      if (!is_wanted[vertex] || depths[vertex] == kUnreachable) continue;
      result_.assign(procedure_.positions.size(), kNoTerm);
      result_[at::kEnd] = seen_->nodes()[vertex];
      result_[at::kLength] = IdOfCount(depths[vertex]);
      if (vertex > 0) result_[at::kStart] = seen_->nodes()[predecessors[vertex]];
      QR_RETURN_IF_ERROR(host_->Emit(call_, result_));
    }
    return OkStatus();
  }

  const ProcedureCall& procedure_;
  const GraphService service_;
  ProcedureHost* const host_;
  ExecContext* const context_;
  MemoryCharge frontier_charge_;
  size_t call_ = 0;

  // These belong to the current call, and `seen_` is empty before it has begun.
  PathFilter filter_;
  size_t visited_max_ = SIZE_MAX;
  bool bidirectional_ = false, backwards_ = false;
  std::optional<Neighbourhood> seen_;
  Side side_ = Neighbourhood::kOrigin;
  std::vector<TermId> result_;
};

}  // namespace

std::unique_ptr<ProcedureTask> StartSearch(const ProcedureCall& call, ProcedureHost* host) {
  return std::make_unique<SearchTask>(call, host);
}

}  // namespace quadraft::sparql::graph
