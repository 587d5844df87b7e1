#include "sparql/fragment/stages.h"

#include <utility>

#include "sparql/fragment/locality.h"

namespace quadraft::sparql {

Stage StageOf(const Partitioner& partitioner, const Pattern& fragment) {
  Stage stage{.kind = Stage::Kind::kFragment, .subjects = ListedSubjects(partitioner, fragment)};
  // The star may stand below a limit or a group, which each shard applies to its own rows.
  for (const Pattern* star = &fragment;; star = star->children[0].get()) {
    if (const std::optional<StarCenter> center = CenterOf(partitioner, *star)) {
      if (center->variable() != nullptr) stage.center = *center->variable();
      stage.family = center->family;
    }
    if (stage.family || star->children.size() != 1) return stage;
  }
}

void JoinWithKeys(Var variable, std::vector<rdf::Term> keys, OwnedPattern* pattern) {
  const auto passes_keys = [](PatternKind kind) {
    return kind != PatternKind::kJoin && kind != PatternKind::kUnion &&
           kind != PatternKind::kGraph && kind != PatternKind::kSearch;
  };
  // The planner has most choices if the keys stand beside the triples.
  while (!(*pattern)->children.empty() && passes_keys((*pattern)->kind))
    pattern = &(*pattern)->children.front();
  OwnedPattern values = NewPattern(PatternKind::kValues);
  values->value_variables = {variable};
  values->value_rows.resize(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) values->value_rows[i].emplace_back(std::move(keys[i]));
  *pattern = NewPattern(PatternKind::kJoin, std::move(values), std::move(*pattern));
}

}  // namespace quadraft::sparql
