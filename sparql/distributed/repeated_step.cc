#include "sparql/distributed/repeated_step.h"

#include <algorithm>
#include <utility>

#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

constexpr Var kAnyPredicate{2};

OwnedPattern InGraph(const rdf::Term* graph, OwnedPattern pattern) {
  if (graph == nullptr) return pattern;
  pattern = NewPattern(PatternKind::kGraph, std::move(pattern));
  pattern->graph = *graph;
  return pattern;
}

OwnedPattern TripleIn(const rdf::Term* graph, Var subject, VarOrTerm predicate, Var object) {
  OwnedPattern basic = NewPattern(PatternKind::kBasic);
  basic->triples.push_back({subject, std::move(predicate), object});
  return InGraph(graph, std::move(basic));
}

// Appends a pattern for each alternative. Returns false unless all of them are single edges.
bool AddEdges(const Path& path, const rdf::Term* graph, Var from, Var to, Pattern* all) {
  if (path.kind == PathKind::kLink) {
    all->children.push_back(TripleIn(graph, from, path.iri, to));
    return true;
  }
  if (path.kind == PathKind::kInverse) std::swap(from, to);
  return (path.kind == PathKind::kInverse || path.kind == PathKind::kAlternative) &&
         std::ranges::all_of(path.args,
                             [&](const auto& arg) { return AddEdges(*arg, graph, from, to, all); });
}

// Between two variables, a path of no edges matches only the subjects and objects of its graph.
OwnedPattern TestForNode(const rdf::Term* graph) {
  OwnedExpression exists = NewExpression(ExpressionKind::kExists);
  exists->pattern = NewPattern(
      PatternKind::kUnion, TripleIn(graph, RepeatedStep::kFrom, kAnyPredicate, RepeatedStep::kTo),
      TripleIn(graph, RepeatedStep::kTo, kAnyPredicate, RepeatedStep::kFrom));
  return NewFilter(NewPattern(PatternKind::kBasic), std::move(exists));
}

}  // namespace

const TriplePattern* LonePathOf(const Pattern& pattern) {
  const Pattern& basic = pattern.kind == PatternKind::kGraph ? *pattern.children[0] : pattern;
  return basic.triples.size() == 1 && basic.triples[0].path != nullptr ? basic.triples.data()
                                                                       : nullptr;
}

std::optional<RepeatedStep> RepeatedStep::Of(const Partitioner& partitioner, const Pattern& pattern,
                                             bool forward) {
  const TriplePattern* const triple = LonePathOf(pattern);
  const bool has_graph = pattern.kind == PatternKind::kGraph;
  const rdf::Term* const graph = has_graph ? std::get_if<rdf::Term>(&pattern.graph) : nullptr;
  if (triple == nullptr || !triple->terms.empty() || (has_graph && graph == nullptr))
    return std::nullopt;
  const Path& path = *triple->path;
  RepeatedStep step{.start = forward ? triple->subject : triple->object,
                    .end = forward ? triple->object : triple->subject,
                    .edges = NewPattern(PatternKind::kUnion),
                    .matches_no_edge = path.kind == PathKind::kZeroOrMore};
  if ((!step.matches_no_edge && path.kind != PathKind::kOneOrMore) ||
      !AddEdges(*path.args[0], graph, forward ? kFrom : kTo, forward ? kTo : kFrom,
                step.edges.get()) ||
      !IsDistributive(partitioner, *step.edges))
    return std::nullopt;
  if (step.edges->children.size() == 1)
    step.edges = OwnedPattern(std::move(step.edges->children[0]));
  if (!step.matches_no_edge) return step;
  if (std::holds_alternative<Var>(step.start) && std::holds_alternative<Var>(step.end)) {
    step.start_test = TestForNode(graph);
  } else if (graph != nullptr) {
    step.start_test = InGraph(graph, NewPattern(PatternKind::kBasic));
  }
  return step;
}

}  // namespace quadraft::sparql
