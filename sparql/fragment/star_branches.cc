#include "sparql/fragment/star_branches.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/star_form.h"

namespace quadraft::sparql {
namespace {

// A star as one join with conditions above it.
struct FlatStar {
  // `graph` is the GRAPH around the pattern, or null.
  void Add(OwnedPattern pattern, const VarOrTerm* graph) {
    if (pattern->kind == PatternKind::kJoin && graph == nullptr) {
      for (OwnedPattern& child : pattern->children) Add(std::move(child), graph);
    } else if (pattern->kind == PatternKind::kFilter && MovesUp(*pattern, graph)) {
      TakeConjuncts(std::move(pattern->condition), &conjuncts);
      Add(std::move(pattern->children[0]), graph);
    } else if (pattern->kind == PatternKind::kGraph && graph == nullptr) {
      if (const Var* const name = std::get_if<Var>(&pattern->graph))
        graphs = Union(graphs, {*name});
      Add(std::move(pattern->children[0]), &pattern->graph);
    } else if (pattern->triples.size() > 1) {
      for (TriplePattern& triple : pattern->triples) {
        OwnedPattern single = NewPattern(PatternKind::kBasic);
        single->triples.push_back(std::move(triple));
        Add(std::move(single), graph);
      }
    } else if (graph == nullptr) {
      operands.push_back(std::move(pattern));
    } else {
      operands.emplace_back(NewPattern(PatternKind::kGraph, std::move(pattern)))->graph = *graph;
    }
  }

  // Returns true if the condition reads the same values and the same graph above the whole star.
  bool MovesUp(const Pattern& filter, const VarOrTerm* graph) const {
    return (graph == nullptr || !HasExists(*filter.condition)) &&
           IsSubset(Intersection(VariablesOf(*filter.condition), scope), Certain(filter));
  }

  VarSet scope, graphs;
  std::vector<OwnedPattern> operands;
  std::vector<OwnedExpression> conjuncts;
};

std::vector<StarBranch> GroupIntoBranches(std::vector<OwnedPattern> operands, const VarSet& root) {
  std::vector<StarBranch> branches;
  for (OwnedPattern& operand : operands) {
    StarBranch added{.variables = InScope(*operand)};
    std::erase_if(added.variables, [&root](Var variable) { return Contains(root, variable); });
    for (StarBranch& branch : branches) {
      if (Intersection(branch.variables, added.variables).empty()) continue;
      added.variables = Union(added.variables, branch.variables);
      JoinInto(std::exchange(branch.pattern, nullptr), &added.pattern);
    }
    JoinInto(std::move(operand), &added.pattern);
    std::erase_if(branches, [](const StarBranch& branch) { return branch.pattern == nullptr; });
    branches.push_back(std::move(added));
  }
  return branches;
}

// Returns false if the condition fits neither into one branch nor into the residual query.
bool PlaceConjunct(OwnedExpression conjunct, const VarSet& scope, StarBranches* star) {
  const VarSet mentioned = VariablesOf(*conjunct), read = Intersection(mentioned, scope);
  for (StarBranch& branch : star->branches) {
    if (IsConstant(*branch.pattern) || !IsSubset(read, Certain(*branch.pattern))) continue;
    if (branch.pattern->kind != PatternKind::kFilter)
      branch.pattern = NewPattern(PatternKind::kFilter, std::move(branch.pattern));
    AddConjunct(std::move(conjunct), &branch.pattern->condition);
    return true;
  }
  if (HasExists(*conjunct) || read != mentioned) return false;
  AddConjunct(std::move(conjunct), &star->condition);
  return true;
}

}  // namespace

void JoinInto(OwnedPattern pattern, OwnedPattern* join) {
  if (pattern == nullptr) return;
  *join = *join == nullptr ? std::move(pattern) : JoinStars(std::move(*join), std::move(pattern));
}

std::optional<StarBranches> BranchesOfStar(const Partitioner& partitioner, const Pattern& whole,
                                           const Demand& demand) {
  const std::optional<StarCenter> center = CenterOf(partitioner, whole);
  if (!center) return std::nullopt;
  FlatStar flat{.scope = InScope(whole)};
  flat.Add(ClonePattern(whole), nullptr);
  StarBranches star{.root = flat.graphs};
  if (center->variable() != nullptr) star.root = Union(star.root, {*center->variable()});
  star.branches = GroupIntoBranches(std::move(flat.operands), star.root);
  for (OwnedExpression& conjunct : flat.conjuncts) {
    if (!PlaceConjunct(std::move(conjunct), flat.scope, &star)) return std::nullopt;
  }
  VarSet read = demand.duplicates ? flat.scope : demand.variables;
  if (star.condition != nullptr) read = Union(read, VariablesOf(*star.condition));
  for (StarBranch& branch : std::exchange(star.branches, {})) {
    if (IsConstant(*branch.pattern) || Intersection(branch.variables, read).empty()) {
      JoinInto(std::move(branch.pattern), &star.rest);
    } else {
      star.branches.push_back(std::move(branch));
    }
  }
  if (star.branches.size() < 2) return std::nullopt;
  return star;
}

}  // namespace quadraft::sparql
