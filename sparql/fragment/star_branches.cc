#include "sparql/fragment/star_branches.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/star_form.h"

namespace quadraft::sparql {
namespace {

// The pattern of a divisible stage is a projection of its star, with or without DISTINCT.
const Pattern& StarOfStage(const Pattern& pattern) {
  return *(pattern.kind == PatternKind::kDistinct ? *pattern.children[0] : pattern).children[0];
}

// Either pattern may be null.
void JoinInto(OwnedPattern pattern, OwnedPattern* join) {
  if (pattern == nullptr) return;
  *join = *join == nullptr ? std::move(pattern) : JoinStars(std::move(*join), std::move(pattern));
}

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

// Returns the variables that the residual query reads, other than to join the branches.
VarSet VariablesAbove(const StarBranches& star, const Stage& stage) {
  const VarSet& columns = stage.slot->value_variables;
  return star.condition == nullptr ? columns : Union(columns, VariablesOf(*star.condition));
}

// Returns the highest node of *residual that has only joins between itself and `operand`.
Pattern* TopOfJoins(Pattern* operand, Pattern* residual) {
  const auto climb = [&operand](const Pattern& part) {
    const bool is_parent = part.kind == PatternKind::kJoin &&
                           std::ranges::count(part.children, operand, &OwnedPattern::get) > 0;
    if (is_parent) operand = const_cast<Pattern*>(&part);
    return is_parent;
  };
  while (AnyPattern(*residual, climb)) continue;
  return operand;
}

}  // namespace

std::optional<StarBranches> BranchesOf(const Partitioner& partitioner, const Stage& stage,
                                       const Pattern& pattern) {
  if (!stage.divisible) return std::nullopt;
  const Pattern& whole = StarOfStage(pattern);
  const std::optional<StarCenter> center = CenterOf(partitioner, whole);
  if (!center) return std::nullopt;
  FlatStar flat{.scope = InScope(whole)};
  flat.Add(ClonePattern(whole), nullptr);
  StarBranches star{.root = flat.graphs};
  if (stage.center) star.root = Union(star.root, {*stage.center});
  star.branches = GroupIntoBranches(std::move(flat.operands), star.root);
  for (OwnedExpression& conjunct : flat.conjuncts) {
    if (!PlaceConjunct(std::move(conjunct), flat.scope, &star)) return std::nullopt;
  }
  const VarSet read = stage.counts_duplicates ? flat.scope : VariablesAbove(star, stage);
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

Fragment SampleOfStar(const Fragment& whole, const StarBranches& star, uint64_t rows) {
  Fragment sample{.variables = whole.variables,
                  .dataset = whole.dataset,
                  .grants = whole.grants,
                  .now = whole.now};
  const Pattern& pattern = StarOfStage(*whole.pattern);
  OwnedPattern first =
      NewPattern(PatternKind::kSlice, NewProjection(ClonePattern(pattern), InScope(pattern)));
  first->limit = rows;
  sample.pattern =
      NewPattern(PatternKind::kGroup, NewPattern(PatternKind::kGroup, std::move(first)));
  Pattern *const total = sample.pattern.get(), *const by_root = total->children[0].get();
  by_root->group_keys = star.root;
  const auto add = [&](Pattern* group, const char* function, std::optional<Var> argument) {
    OwnedExpression aggregate = NewExpression(ExpressionKind::kAggregate);
    aggregate->function = function;
    aggregate->distinct = argument && group == by_root;
    if (argument) aggregate->args.push_back(NewVariable(*argument));
    const Var result = AddHiddenVariable(&sample.variables);
    group->aggregates.emplace_back(result, std::move(aggregate));
    return result;
  };
  sample.columns.push_back(add(total, "SUM", add(by_root, "COUNT", std::nullopt)));
  sample.columns.push_back(add(total, "COUNT", std::nullopt));
  for (const StarBranch& branch : star.branches) {
    for (const Var variable : branch.variables)
      sample.columns.push_back(add(total, "SUM", add(by_root, "COUNT", variable)));
  }
  // A request names the variable of its keys by a column, which stays unbound here.
  if (whole.key_column) {
    sample.key_column = sample.columns.size();
    sample.columns.push_back(whole.columns[*whole.key_column]);
  }
  return sample;
}

void SplitStar(const Partitioner& partitioner, StarBranches star, const std::vector<bool>& apart,
               Stage* stage, Pattern* residual) {
  std::vector<OwnedPattern> parts(1);
  for (size_t i = 0; i < apart.size(); ++i)
    JoinInto(std::move(star.branches[i].pattern),
             apart[i] ? &parts.emplace_back() : &parts.front());
  std::erase(parts, nullptr);
  JoinInto(std::move(star.rest), &parts.front());

  // The new columns were in scope before the star was cut out, so they capture no other variable.
  const VarSet columns = Union(star.root, VariablesAbove(star, *stage));
  Stage split{.kind = Stage::Kind::kJoin, .takes = stage->takes, .supplies = stage->supplies};
  OwnedPattern join;
  for (OwnedPattern& part : parts) {
    split.children.push_back(CutStar(partitioner, part.get(), columns, stage->counts_duplicates));
    JoinInto(std::move(part), &join);
  }
  *stage->slot = std::move(*join);
  if (star.condition != nullptr) {
    // A filter between two joins would hide their cycle from the planner.
    Pattern* const top = TopOfJoins(stage->slot, residual);
    auto below = std::make_unique<Pattern>(std::move(*top));
    *top = std::move(*NewFilter(std::move(below), std::move(star.condition)));
  }
  *stage = std::move(split);
}

}  // namespace quadraft::sparql
