#include "sparql/algebra/path_steps.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

void AddPathSteps(const Path& path, bool forward, bool only_first, std::vector<PathStep>* steps) {
  if (path.kind == PathKind::kLink) steps->push_back({.predicate = &path.iri, .forward = forward});
  if (path.kind == PathKind::kNegatedSet) {
    if (!path.negated.empty() || path.negated_inverse.empty())
      steps->push_back({.excluded = &path.negated, .forward = forward});
    if (!path.negated_inverse.empty())
      steps->push_back({.excluded = &path.negated_inverse, .forward = !forward});
  }
  for (size_t i = 0; i < path.args.size(); ++i) {
    const Path& part = *path.args[forward ? i : path.args.size() - 1 - i];
    AddPathSteps(part, forward != (path.kind == PathKind::kInverse), only_first, steps);
    if (only_first && path.kind == PathKind::kSequence && !MayHaveLengthZero(part)) return;
  }
}

}  // namespace

bool MayHaveLengthZero(const Path& path) {
  if (path.kind == PathKind::kZeroOrOne || path.kind == PathKind::kZeroOrMore) return true;
  const auto may = [](const auto& part) { return MayHaveLengthZero(*part); };
  return path.kind == PathKind::kSequence ? std::ranges::all_of(path.args, may)
                                          : std::ranges::any_of(path.args, may);
}

std::vector<PathStep> AllStepsOf(const Path& path, bool forward) {
  std::vector<PathStep> steps;
  AddPathSteps(path, forward, /*only_first=*/false, &steps);
  return steps;
}

std::vector<PathStep> FirstStepsOf(const Path& path) {
  std::vector<PathStep> steps;
  AddPathSteps(path, /*forward=*/true, /*only_first=*/true, &steps);
  return steps;
}

}  // namespace quadraft::sparql
