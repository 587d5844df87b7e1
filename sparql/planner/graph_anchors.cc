#include "sparql/planner/graph_anchors.h"

#include <algorithm>
#include <utility>

namespace quadraft::sparql {
namespace {

// The planner counts the rows of every step of every anchor, so both are bounded.
constexpr size_t kAnchorsMax = 4;
constexpr size_t kAnchorStepsMax = 64;

// How selective the weakest step is likely to be; 0 when it matches every quad.
int AnchorRank(const GraphAnchor& anchor) {
  int rank = 7;
  for (const AnchorStep& step : anchor) {
    rank = std::min(rank, (step.subject != nullptr ? 4 : 0) + (step.object != nullptr ? 2 : 0) +
                              (step.predicate != nullptr ? 1 : 0));
  }
  return rank;
}

void KeepBestAnchors(std::vector<GraphAnchor>* anchors) {
  std::erase_if(*anchors, [](const GraphAnchor& anchor) {
    return anchor.size() > kAnchorStepsMax || AnchorRank(anchor) == 0;
  });
  std::stable_sort(
      anchors->begin(), anchors->end(),
      [](const GraphAnchor& a, const GraphAnchor& b) { return AnchorRank(a) > AnchorRank(b); });
  if (anchors->size() > kAnchorsMax) anchors->resize(kAnchorsMax);
}

AnchorStep StepFrom(const VarOrTerm* start, const rdf::Term* predicate, bool forward) {
  return {forward ? start : nullptr, predicate, forward ? nullptr : start};
}

// Adds the steps with which the path can leave `start`. Returns whether it can have length zero.
bool AddFirstSteps(const Path& path, const VarOrTerm* start, bool forward, GraphAnchor* steps) {
  switch (path.kind) {
    case PathKind::kLink:
      steps->push_back(StepFrom(start, &path.iri, forward));
      return false;
    case PathKind::kNegatedSet:
      steps->push_back(StepFrom(start, nullptr, forward));
      if (!path.negated_inverse.empty()) steps->push_back(StepFrom(start, nullptr, !forward));
      return false;
    case PathKind::kInverse:
      return AddFirstSteps(*path.args[0], start, !forward, steps);
    case PathKind::kSequence:
      for (size_t i = 0; i < path.args.size(); ++i) {
        const Path& next = *path.args[forward ? i : path.args.size() - 1 - i];
        if (!AddFirstSteps(next, start, forward, steps)) return false;
      }
      return true;
    case PathKind::kAlternative:
    case PathKind::kZeroOrMore:
    case PathKind::kOneOrMore:
    case PathKind::kZeroOrOne:
      break;
  }
  bool zero = path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kZeroOrOne;
  for (const auto& arg : path.args) zero = AddFirstSteps(*arg, start, forward, steps) || zero;
  return zero;
}

// `position` when its value is known, else null.
const VarOrTerm* IfKnown(const VarOrTerm& position, const KnownVariables& known) {
  const Var* var = std::get_if<Var>(&position);
  const bool is_known =
      var == nullptr || Contains(known.substituted, *var) || Contains(known.bound, *var);
  return is_known ? &position : nullptr;
}

void AddPathAnchors(const TriplePattern& triple, const KnownVariables& known,
                    std::vector<GraphAnchor>* anchors) {
  const auto is_term = [&known](const VarOrTerm& end) {
    const Var* var = std::get_if<Var>(&end);
    return var == nullptr || Contains(known.substituted, *var);
  };
  for (const bool forward : {true, false}) {
    const VarOrTerm* start = IfKnown(forward ? triple.subject : triple.object, known);
    GraphAnchor steps;
    if (AddFirstSteps(*triple.path, start, forward, &steps)) {
      // A path of length zero joins a term to itself in every graph, and a variable to itself only
      // where its value is a subject or an object.
      if (is_term(triple.subject) || is_term(triple.object)) return;
      steps = {StepFrom(start, nullptr, true), StepFrom(start, nullptr, false)};
    }
    anchors->push_back(std::move(steps));
  }
}

std::vector<GraphAnchor> AnchorsOfTriples(const Pattern& basic, const KnownVariables& known) {
  std::vector<GraphAnchor> anchors;
  for (const TriplePattern& triple : basic.triples) {
    if (triple.path != nullptr) {
      AddPathAnchors(triple, known, &anchors);
    } else {
      anchors.push_back(
          {AnchorStep{IfKnown(triple.subject, known), std::get_if<rdf::Term>(&triple.predicate),
                      IfKnown(triple.object, known)}});
    }
  }
  return anchors;
}

// The best anchor of each branch, all together.
std::vector<GraphAnchor> AnchorsOfUnion(const Pattern& pattern, const KnownVariables& known) {
  GraphAnchor steps;
  for (const auto& child : pattern.children) {
    const std::vector<GraphAnchor> anchors = FindGraphAnchors(*child, known);
    if (anchors.empty()) return {};
    steps.insert(steps.end(), anchors[0].begin(), anchors[0].end());
  }
  return {std::move(steps)};
}

// Below a projection or a grouping, only the variables that it passes on keep their meaning.
std::vector<GraphAnchor> AnchorsBelow(const Pattern& pattern, const std::vector<Var>& passed,
                                      const KnownVariables& known) {
  const VarSet kept = MakeSet(passed);
  return FindGraphAnchors(*pattern.children[0],
                          {Intersection(known.substituted, kept), Intersection(known.bound, kept)});
}

std::vector<GraphAnchor> AllAnchors(const Pattern& pattern, const KnownVariables& known) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return AnchorsOfTriples(pattern, known);
    case PatternKind::kJoin: {
      std::vector<GraphAnchor> anchors = FindGraphAnchors(*pattern.children[0], known);
      for (GraphAnchor& anchor : FindGraphAnchors(*pattern.children[1], known)) {
        anchors.push_back(std::move(anchor));
      }
      return anchors;
    }
    case PatternKind::kUnion:
      return AnchorsOfUnion(pattern, known);
    case PatternKind::kProject:
      return AnchorsBelow(pattern, pattern.variables, known);
    case PatternKind::kGroup:  // Without keys there is one group even in a graph without matches.
      if (pattern.group_keys.empty()) return {};
      return AnchorsBelow(pattern, pattern.group_keys, known);
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
    case PatternKind::kOrderBy:
    case PatternKind::kDistinct:
    case PatternKind::kReduced:
    case PatternKind::kSlice:
      return FindGraphAnchors(*pattern.children[0], known);
    case PatternKind::kGraph:
    case PatternKind::kValues:
    case PatternKind::kService:
    case PatternKind::kSearch:
    case PatternKind::kProcedure:
      break;
  }
  return {};
}

}  // namespace

std::vector<GraphAnchor> FindGraphAnchors(const Pattern& pattern, const KnownVariables& known) {
  std::vector<GraphAnchor> anchors = AllAnchors(pattern, known);
  KeepBestAnchors(&anchors);
  return anchors;
}

}  // namespace quadraft::sparql
