#include "sparql/gather/closure_steps.h"

#include <utility>

#include "sparql/algebra/path_steps.h"
#include "sparql/algebra/walk.h"

namespace quadraft::sparql {
namespace {

// The steps with which a path can begin and end.
struct PathEnds {
  std::set<size_t> first, last;
  bool may_be_empty = false;
};

bool IsRepeated(const Path& path) {
  return path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kOneOrMore;
}

class StepCollector {
 public:
  explicit StepCollector(std::vector<ClosureStep>* steps) : steps_(*steps) {}

  void AddClosuresIn(const Path& path) {
    if (!IsRepeated(path)) {
      for (const auto& arg : path.args) AddClosuresIn(*arg);
      return;
    }
    for (const bool forward : {true, false}) AddWholePath(path, forward);
  }

  void AddWholePath(const Path& path, bool forward) {
    const size_t begin = steps_.size();
    const PathEnds ends = Add(path, forward);
    if (steps_.size() > kClosurePatternsMax) steps_.resize(begin);
    for (size_t i = begin; i < steps_.size(); ++i) {
      steps_[i].first = ends.first.contains(i);
      steps_[i].begin = begin;
      steps_[i].end = steps_.size();
    }
  }

 private:
  PathEnds Add(const Path& path, bool forward) {
    PathEnds ends;
    if (steps_.size() > kClosurePatternsMax) return ends;
    switch (path.kind) {
      case PathKind::kLink:
        AddStep({.predicate = path.iri, .forward = forward}, &ends);
        break;
      case PathKind::kNegatedSet:
        for (const PathStep& step : AllStepsOf(path, forward))
          AddStep({.excluded = *step.excluded, .forward = step.forward}, &ends);
        break;
      case PathKind::kInverse:
        return Add(*path.args[0], !forward);
      case PathKind::kSequence:
        return AddSequence(path, forward);
      case PathKind::kAlternative:
        for (const auto& arg : path.args) {
          PathEnds branch = Add(*arg, forward);
          ends.first.merge(branch.first);
          ends.last.merge(branch.last);
          ends.may_be_empty = ends.may_be_empty || branch.may_be_empty;
        }
        break;
      case PathKind::kZeroOrMore:
      case PathKind::kOneOrMore:
      case PathKind::kZeroOrOne:
        ends = Add(*path.args[0], forward);
        if (IsRepeated(path)) Connect(ends.last, ends.first);
        ends.may_be_empty = ends.may_be_empty || path.kind != PathKind::kOneOrMore;
        break;
    }
    return ends;
  }

  PathEnds AddSequence(const Path& path, bool forward) {
    PathEnds ends{.may_be_empty = true};
    for (size_t i = 0; i < path.args.size(); ++i) {
      PathEnds part = Add(*path.args[forward ? i : path.args.size() - 1 - i], forward);
      Connect(ends.last, part.first);
      if (ends.may_be_empty) ends.first.merge(part.first);
      if (!part.may_be_empty) ends.last.clear();
      ends.last.merge(part.last);
      ends.may_be_empty = ends.may_be_empty && part.may_be_empty;
    }
    return ends;
  }

  void AddStep(ClosureStep step, PathEnds* ends) {
    ends->first.insert(steps_.size());
    ends->last.insert(steps_.size());
    steps_.push_back(std::move(step));
  }

  void Connect(const std::set<size_t>& from, const std::set<size_t>& to) {
    for (const size_t step : from) steps_[step].next.insert(to.begin(), to.end());
  }

  std::vector<ClosureStep>& steps_;
};

}  // namespace

void AddClosureSteps(const Pattern& pattern, std::vector<ClosureStep>* steps) {
  StepCollector collector(steps);
  AnyPattern(pattern, [&collector](const Pattern& part) {
    for (const TriplePattern& triple : part.triples) {
      if (triple.path != nullptr) collector.AddClosuresIn(*triple.path);
    }
    return false;
  });
}

std::vector<ClosureStep> StepsOfWholePath(const Path& path, bool forward) {
  std::vector<ClosureStep> steps;
  StepCollector(&steps).AddWholePath(path, forward);
  return steps;
}

}  // namespace quadraft::sparql
