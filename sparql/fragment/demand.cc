#include "sparql/fragment/demand.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/exec/explain.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/partial_groups.h"
#include "sparql/fragment/stages.h"

namespace quadraft::sparql {

Demand DemandOfAnswer(const Query& query) {
  return {.variables = MakeSet(VariablesOfAnswer(query)),
          .duplicates = query.form != QueryForm::kAsk && query.form != QueryForm::kDescribe};
}

Demand WithExpressionsOf(const Pattern& pattern, Demand demand) {
  for (const Expression* const expression : ExpressionsOf(pattern)) {
    demand.variables = Union(demand.variables, VariablesOf(*expression));
    demand.duplicates = demand.duplicates || !IsDeterministic(*expression);
  }
  return demand;
}

Demand DemandBelow(const Pattern& pattern, Demand demand) {
  switch (pattern.kind) {
    case PatternKind::kProject:
      demand.variables = Intersection(demand.variables, MakeSet(pattern.variables));
      break;
    case PatternKind::kDistinct:
      demand.duplicates = false;
      [[fallthrough]];
    case PatternKind::kReduced:
      demand.variables = InScope(pattern);
      break;
    case PatternKind::kSlice:
      demand.duplicates = true;
      demand.stops_early =
          demand.stops_early || pattern.limit.value_or(UINT64_MAX) <= kEarlyStopRowsMax;
      break;
    case PatternKind::kOrderBy:
      demand.stops_early = false;
      break;
    case PatternKind::kGroup:
      demand = {.variables = MakeSet(pattern.group_keys),
                .duplicates = !IgnoresDuplicates(pattern)};
      for (const auto& [variable, aggregate] : pattern.aggregates) {
        if (aggregate->distinct && aggregate->args.empty())
          demand.variables = InScope(*pattern.children[0]);
      }
      break;
    default:
      break;
  }
  return WithExpressionsOf(pattern, std::move(demand));
}

VarSet SharedVariables(const std::vector<Pattern*>& operands) {
  VarSet seen, shared;
  for (const Pattern* const operand : operands) {
    const VarSet scope = InScope(*operand);
    shared = Union(shared, Intersection(seen, scope));
    seen = Union(seen, scope);
  }
  return shared;
}

std::optional<LimitedInput> MatchLimit(const Partitioner& partitioner, Pattern* slice,
                                       Demand demand) {
  if (!slice->limit || *slice->limit > UINT64_MAX - slice->offset) return std::nullopt;
  const VarSet visible = InScope(*slice);
  Pattern* input = slice->children[0].get();
  demand.duplicates = true;
  const auto pass = [&](PatternKind kind) -> const Pattern* {
    if (input->kind != kind || IsDistributive(partitioner, *input)) return nullptr;
    demand = DemandBelow(*input, demand);
    return std::exchange(input, input->children[0].get());
  };
  const bool distinct = pass(PatternKind::kDistinct) != nullptr;
  pass(PatternKind::kProject);
  const Pattern* const order = pass(PatternKind::kOrderBy);
  // Rows that differ only in a hidden sort key would count twice towards a shard's limit.
  if (distinct && !IsSubset(demand.variables, visible)) return std::nullopt;
  const auto runs = [&partitioner](const OrderKey& key) {
    return RunsAtShard(partitioner, *key.expression, std::nullopt);
  };
  if (order != nullptr && !std::ranges::all_of(order->order, runs)) return std::nullopt;
  return LimitedInput{input, order, distinct, slice->offset + *slice->limit, std::move(demand)};
}

OwnedPattern SortedLike(OwnedPattern pattern, const Pattern* order) {
  if (order == nullptr) return pattern;
  OwnedPattern sorted = NewPattern(PatternKind::kOrderBy, std::move(pattern));
  for (const OrderKey& key : order->order)
    sorted->order.push_back({CloneExpression(*key.expression), key.descending});
  return sorted;
}

}  // namespace quadraft::sparql
