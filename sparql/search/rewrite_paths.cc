// Spells a property path with a searching step as triples and unions (SPARQL 1.1 Query, section
// 18.2.2.4), because only a triple can become a search.
#include <algorithm>
#include <utility>

#include "sparql/search/rewriter.h"

namespace quadraft::sparql {

Status SearchRewriter::ExpandPath(TriplePattern triple, OwnedPattern* basic, OwnedPattern* unions) {
  const std::unique_ptr<Path> path = std::move(triple.path);
  const auto step = [](VarOrTerm from, std::unique_ptr<Path>& along, VarOrTerm to) {
    if (along->kind == PathKind::kLink)
      return TriplePattern{std::move(from), along->iri, std::move(to)};
    return TriplePattern{std::move(from), {}, std::move(to), std::move(along)};
  };
  const auto add = [&](TriplePattern part) {
    if (part.path != nullptr && Searches(*part.path))
      return ExpandPath(std::move(part), basic, unions);
    (*basic)->triples.push_back(std::move(part));
    return OkStatus();
  };
  if (path->kind == PathKind::kLink) return add({triple.subject, path->iri, triple.object});
  if (path->kind == PathKind::kInverse)
    return add(step(triple.object, path->args[0], triple.subject));
  if (path->kind == PathKind::kSequence) {
    VarOrTerm from = triple.subject;
    for (std::unique_ptr<Path>& along : path->args) {
      const VarOrTerm to = &along == &path->args.back() ? triple.object : NewHiddenVariable();
      QR_RETURN_IF_ERROR(add(step(std::exchange(from, to), along, to)));
    }
    return OkStatus();
  }
  if (path->kind != PathKind::kAlternative) {
    return Unimplemented(
        "a search or a computed spatial relation cannot be repeated by *, + or ? in "
        "a property path; write each step as a triple");
  }
  OwnedPattern branches = NewPattern(PatternKind::kUnion);
  for (std::unique_ptr<Path>& along : path->args)
    branches->children.push_back(PatternOfTriple(step(triple.subject, along, triple.object)));
  *unions = Conjoin(std::move(*unions), std::move(branches));
  return OkStatus();
}

StatusOr<bool> SearchRewriter::ExpandPaths(OwnedPattern* slot) {
  const auto expands = [this](const TriplePattern& triple) {
    return triple.path != nullptr && Searches(triple);
  };
  if (std::ranges::none_of((*slot)->triples, expands)) return false;
  OwnedPattern unions;
  for (TriplePattern& triple : std::exchange((*slot)->triples, {})) {
    if (expands(triple)) {
      QR_RETURN_IF_ERROR(ExpandPath(std::move(triple), slot, &unions));
    } else {
      (*slot)->triples.push_back(std::move(triple));
    }
  }
  *slot = Conjoin(std::move(*slot), std::move(unions));
  return true;
}

}  // namespace quadraft::sparql
