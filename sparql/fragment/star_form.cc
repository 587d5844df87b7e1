#include "sparql/fragment/star_form.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/fragment/locality.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

bool HasRepetition(const Path& path) {
  return path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kOneOrMore ||
         path.kind == PathKind::kZeroOrOne ||
         std::ranges::any_of(path.args, [](const auto& arg) { return HasRepetition(*arg); });
}

// Appends the patterns of the outermost EXISTS and NOT EXISTS in an expression.
void CollectTestedPatterns(Expression* expression, std::vector<OwnedPattern*>* patterns) {
  if (expression == nullptr) return;
  if (expression->pattern != nullptr) patterns->push_back(&expression->pattern);
  for (const OwnedExpression& arg : expression->args) CollectTestedPatterns(arg.get(), patterns);
}

// Returns true if GRAPH around the pattern is the same as GRAPH around each of its triples, and
// costs no more. `named` says that the graph is a constant.
bool GraphMovesDown(const Pattern& pattern, bool named) {
  const auto moves = [named](const auto& child) { return GraphMovesDown(*child, named); };
  std::vector<OwnedPattern*> tested;
  CollectTestedPatterns(pattern.condition.get(), &tested);
  for (const OwnedPattern* const inner : tested) {
    if (pattern.kind != PatternKind::kFilter || !moves(*inner)) return false;
  }
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return !pattern.triples.empty() &&
             std::ranges::all_of(pattern.triples, [named](const TriplePattern& triple) {
               return named || triple.path == nullptr || !HasRepetition(*triple.path);
             });
    case PatternKind::kSearch:
      return true;
    case PatternKind::kJoin:
      if (IsConstant(*pattern.children[0])) return moves(pattern.children[1]);
      [[fallthrough]];
    case PatternKind::kLeftJoin:
      if (IsConstant(*pattern.children[1])) return moves(pattern.children[0]);
      [[fallthrough]];
    case PatternKind::kUnion:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
      return std::ranges::all_of(pattern.children, moves);
    default:
      return false;
  }
}

struct JoinOperand {
  OwnedPattern pattern;
  std::optional<StarCenter> center;
};

// Returns the star that gains most from the values of a constant pattern, or null.
JoinOperand* StarForConstant(const Pattern& constant, std::vector<JoinOperand>* operands) {
  const VarSet bound = InScope(constant);
  JoinOperand* best = nullptr;
  for (JoinOperand& operand : *operands) {
    if (!operand.center) continue;
    const Var* const center = operand.center->variable();
    if (center != nullptr && Contains(bound, *center)) return &operand;
    if (best == nullptr && !Intersection(bound, InScope(*operand.pattern)).empty()) best = &operand;
  }
  return best;
}

OwnedPattern JoinByCenters(const Partitioner& partitioner, std::vector<OwnedPattern> patterns) {
  std::vector<JoinOperand> operands;
  std::ranges::stable_partition(patterns, [](const auto& one) { return !IsConstant(*one); });
  for (OwnedPattern& pattern : patterns) {
    std::optional<StarCenter> center = CenterOf(partitioner, *pattern);
    const auto same = std::ranges::find(operands, center, &JoinOperand::center);
    JoinOperand* star = center && same != operands.end() ? &*same : nullptr;
    if (IsConstant(*pattern)) star = StarForConstant(*pattern, &operands);
    if (star == nullptr) {
      operands.push_back({std::move(pattern), std::move(center)});
    } else {
      star->pattern = JoinStars(std::move(star->pattern), std::move(pattern));
    }
  }
  OwnedPattern join = std::move(operands.front().pattern);
  for (size_t i = 1; i < operands.size(); ++i)
    join = NewPattern(PatternKind::kJoin, std::move(join), std::move(operands[i].pattern));
  return join;
}

void AddFilter(const Expression& condition, OwnedPattern* pattern) {
  if ((*pattern)->kind != PatternKind::kFilter)
    *pattern = NewPattern(PatternKind::kFilter, std::move(*pattern));
  AddConjunct(CloneExpression(condition), &(*pattern)->condition);
}

// Copies the condition into *pattern if a shard can then evaluate it.
bool FilterAtShard(const Partitioner& partitioner, const Expression& condition,
                   OwnedPattern* pattern) {
  if (!IsDistributive(partitioner, **pattern) ||
      !RunsAtShard(partitioner, condition, CenterOf(partitioner, **pattern)))
    return false;
  AddFilter(condition, pattern);
  return true;
}

// Copies a condition between the operands of a join to the place right above that join. Only there
// does the planner see it, and without it the join may be a product.
bool FilterJoin(const Partitioner& partitioner, const Expression& condition, const VarSet& read,
                OwnedPattern* pattern) {
  const Pattern& join =
      (*pattern)->kind == PatternKind::kFilter ? *(*pattern)->children[0] : **pattern;
  if (join.kind != PatternKind::kJoin || !IsSubset(read, Certain(join)) ||
      !RunsAtShard(partitioner, condition, std::nullopt))
    return false;
  AddFilter(condition, pattern);
  return true;
}

// Copies a condition on the variables `read` into the stars or the inner joins that always bind
// them. Returns true if all solutions of *pattern then fulfil it.
bool SinkFilter(const Partitioner& partitioner, const Expression& condition, const VarSet& read,
                OwnedPattern* pattern) {
  if (!IsSubset(read, Certain(**pattern))) return false;
  if (FilterAtShard(partitioner, condition, pattern)) return true;
  std::vector<OwnedPattern>& children = (*pattern)->children;
  const auto sink = [&](OwnedPattern& child) {
    return SinkFilter(partitioner, condition, read, &child);
  };
  const auto sink_or_filter = [&](OwnedPattern& child) {
    return sink(child) || FilterJoin(partitioner, condition, read, &child);
  };
  switch ((*pattern)->kind) {
    case PatternKind::kJoin:
      return std::ranges::count_if(children, sink) > 0;
    case PatternKind::kUnion:
      return std::ranges::count_if(children, sink_or_filter) == std::ssize(children);
    case PatternKind::kFilter:
      return sink(children[0]) || FilterJoin(partitioner, condition, read, pattern);
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
    case PatternKind::kExtend:
      return sink_or_filter(children[0]);
    default:
      return false;
  }
}

// Moves what it can of the node's condition into its last child.
void SinkCondition(const Partitioner& partitioner, Pattern* node) {
  const VarSet visible = InScope(*node);
  OwnedPattern* const child = &node->children.back();
  const auto sink = [&](const Expression& condition) {
    const bool is_filter = node->kind == PatternKind::kFilter;
    const VarSet read = Intersection(VariablesOf(condition), visible);
    return (is_filter && FilterAtShard(partitioner, condition, child)) ||
           SinkFilter(partitioner, condition, read, child) ||
           (!is_filter && FilterJoin(partitioner, condition, read, child));
  };
  std::vector<OwnedExpression> conjuncts;
  TakeConjuncts(std::exchange(node->condition, nullptr), &conjuncts);
  for (OwnedExpression& conjunct : conjuncts) {
    if (sink(*conjunct)) continue;
    if (conjunct->kind == ExpressionKind::kOr) {
      for (const OwnedExpression& implied : ImpliedConditions(*conjunct)) sink(*implied);
    }
    AddConjunct(std::move(conjunct), &node->condition);
  }
}

class StarFormer {
 public:
  StarFormer(const Partitioner& partitioner, std::vector<std::string>* variables)
      : partitioner_(partitioner), variables_(variables) {}

  OwnedPattern Rewrite(OwnedPattern pattern) {
    if (IsConstant(*pattern) || pattern->kind == PatternKind::kService) return pattern;
    if (pattern->kind == PatternKind::kGraph) return RewriteGraph(std::move(pattern));
    if (pattern->kind == PatternKind::kSearch) return InMovingGraph(std::move(pattern));
    for (OwnedPattern& child : pattern->children) child = Rewrite(std::move(child));
    std::vector<OwnedPattern> operands;
    switch (pattern->kind) {
      case PatternKind::kBasic:
        for (TriplePattern& triple : pattern->triples) AddTriple(std::move(triple), &operands);
        return JoinByCenters(partitioner_, std::move(operands));
      case PatternKind::kJoin:
        for (OwnedPattern& child : pattern->children) TakeOperands(std::move(child), &operands);
        return JoinByCenters(partitioner_, std::move(operands));
      case PatternKind::kFilter:
        MoveGraphIntoExists(pattern->condition.get());
        SinkCondition(partitioner_, pattern.get());
        return NewFilter(std::move(pattern->children[0]), std::move(pattern->condition));
      case PatternKind::kLeftJoin:
        SinkCondition(partitioner_, pattern.get());
        return pattern;
      default:
        return pattern;
    }
  }

 private:
  static void TakeOperands(OwnedPattern pattern, std::vector<OwnedPattern>* operands) {
    if (pattern->kind != PatternKind::kJoin) return operands->push_back(std::move(pattern));
    for (OwnedPattern& child : pattern->children) TakeOperands(std::move(child), operands);
  }

  // Each row that the filter tests binds the graph, so the EXISTS reads only that one.
  void MoveGraphIntoExists(Expression* condition) const {
    if (!graph_) return;
    std::vector<OwnedPattern*> tested;
    CollectTestedPatterns(condition, &tested);
    for (OwnedPattern* const inner : tested) {
      *inner = NewPattern(PatternKind::kGraph, std::move(*inner));
      (*inner)->graph = *graph_;
    }
  }

  OwnedPattern RewriteGraph(OwnedPattern pattern) {
    const Pattern& child = *pattern->children[0];
    const Var* const variable = std::get_if<Var>(&pattern->graph);
    if (CenterOf(partitioner_, *pattern) || !GraphMovesDown(child, variable == nullptr) ||
        (variable != nullptr && Contains(Mentioned(child), *variable))) {
      return pattern;
    }
    graph_ = pattern->graph;
    OwnedPattern moved = Rewrite(std::move(pattern->children[0]));
    graph_.reset();
    return moved;
  }

  // This follows section 18.2.2.4 of SPARQL 1.1 Query.
  void AddTriple(TriplePattern triple, std::vector<OwnedPattern>* operands) {
    Path* const path = triple.terms.empty() ? triple.path.get() : nullptr;
    if (path != nullptr && path->kind == PathKind::kLink)
      return AddTriple({triple.subject, path->iri, triple.object}, operands);
    if (path != nullptr && path->kind == PathKind::kInverse)
      return AddTriple({triple.object, {}, triple.subject, std::move(path->args[0])}, operands);
    if (path != nullptr && path->kind == PathKind::kSequence) {
      VarOrTerm from = triple.subject;
      for (std::unique_ptr<Path>& step : path->args) {
        const bool last = &step == &path->args.back();
        const VarOrTerm to = last ? triple.object : AddHiddenVariable(variables_);
        AddTriple({std::exchange(from, to), {}, to, std::move(step)}, operands);
      }
      return;
    }
    OwnedPattern operand = NewPattern(PatternKind::kBasic);
    operand->triples.push_back(std::move(triple));
    operands->push_back(InMovingGraph(std::move(operand)));
  }

  OwnedPattern InMovingGraph(OwnedPattern pattern) const {
    if (!graph_) return pattern;
    pattern = NewPattern(PatternKind::kGraph, std::move(pattern));
    pattern->graph = *graph_;
    return pattern;
  }

  const Partitioner& partitioner_;
  std::vector<std::string>* const variables_;
  // The graph that is moving down to its triples.
  std::optional<VarOrTerm> graph_;
};

}  // namespace

OwnedPattern JoinStars(OwnedPattern a, OwnedPattern b) {
  if (a->kind == PatternKind::kBasic && b->kind == PatternKind::kBasic) {
    for (TriplePattern& triple : b->triples) a->triples.push_back(std::move(triple));
    return a;
  }
  if (a->kind == PatternKind::kGraph && b->kind == PatternKind::kGraph && a->graph == b->graph) {
    a->children[0] = JoinStars(std::move(a->children[0]), std::move(b->children[0]));
    return a;
  }
  return NewPattern(PatternKind::kJoin, std::move(a), std::move(b));
}

OwnedPattern ToStarForm(const Partitioner& partitioner, OwnedPattern pattern,
                        std::vector<std::string>* variables) {
  return StarFormer(partitioner, variables).Rewrite(std::move(pattern));
}

void CollectJoinOperands(const Partitioner& partitioner, Pattern* pattern,
                         std::vector<Pattern*>* operands) {
  if (pattern->kind != PatternKind::kJoin || CenterOf(partitioner, *pattern))
    return operands->push_back(pattern);
  for (OwnedPattern& child : pattern->children)
    CollectJoinOperands(partitioner, child.get(), operands);
}

}  // namespace quadraft::sparql
