#include "sparql/fragment/partial_groups.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sparql/algebra/aggregates.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

bool CanMergeAggregate(const Partitioner& partitioner, const Expression& aggregate,
                       const std::optional<StarCenter>& center) {
  if (!RunsAtShard(partitioner, aggregate, center)) return false;
  if (TraitsOfAggregate(aggregate).merges_across_shards) return true;
  // No two shards have the same center, so their counts of distinct centers add up.
  return aggregate.function == "COUNT" && !aggregate.args.empty() &&
         aggregate.args[0]->kind == ExpressionKind::kVariable && center &&
         center->subject == VarOrTerm(aggregate.args[0]->variable);
}

OwnedExpression NewAggregateOf(const std::string& function, std::optional<Var> argument) {
  OwnedExpression aggregate = NewExpression(ExpressionKind::kAggregate);
  aggregate->function = function;
  if (argument) aggregate->args.push_back(NewVariable(*argument));
  return aggregate;
}

// Binds `average` to sum / count. Without rows it is zero, as the count is.
OwnedPattern BindAverage(OwnedPattern input, Var average, Var sum, Var count) {
  OwnedPattern bind = NewPattern(PatternKind::kExtend, std::move(input));
  bind->variable = average;
  bind->condition =
      NewExpression(ExpressionKind::kFunction, NewVariable(count),
                    NewExpression(ExpressionKind::kDivide, NewVariable(sum), NewVariable(count)),
                    NewVariable(count));
  bind->condition->function = "IF";
  return bind;
}

}  // namespace

bool CanSplitGroup(const Partitioner& partitioner, const Pattern& group) {
  const std::optional<StarCenter> center = CenterOf(partitioner, *group.children[0]);
  return IsDistributive(partitioner, *group.children[0]) &&
         std::ranges::all_of(group.aggregates, [&](const auto& named) {
           return CanMergeAggregate(partitioner, *named.second, center);
         });
}

Pattern* SplitGroup(Pattern* group, std::vector<std::string>* variables) {
  OwnedPattern partial = NewPattern(PatternKind::kGroup, std::move(group->children[0]));
  OwnedPattern result = NewPattern(PatternKind::kGroup);
  Pattern* const merge = result.get();
  merge->group_keys = partial->group_keys = group->group_keys;
  const Var rows = AddHiddenVariable(variables);
  bool averages = false, omits_empty = false;
  for (auto& [variable, aggregate] : group->aggregates) {
    const Var part = AddHiddenVariable(variables);
    Var merged = variable;
    if (aggregate->function == "AVG") {
      averages = true;
      aggregate->function = "SUM";
      merged = AddHiddenVariable(variables);
      const Var count = AddHiddenVariable(variables);
      merge->aggregates.emplace_back(count, NewAggregateOf("SUM", rows));
      result = BindAverage(std::move(result), variable, merged, count);
    }
    const bool sums = aggregate->function == "COUNT" || aggregate->function == "SUM";
    // Without keys, a shard without solutions has a group too, whose MIN would be an error.
    omits_empty = omits_empty || (!sums && group->group_keys.empty());
    merge->aggregates.emplace_back(merged,
                                   NewAggregateOf(sums ? "SUM" : aggregate->function, part));
    merge->aggregates.back().second->separator = aggregate->separator;
    partial->aggregates.emplace_back(part, std::move(aggregate));
  }
  if (averages || omits_empty)
    partial->aggregates.emplace_back(rows, NewAggregateOf("COUNT", std::nullopt));
  if (omits_empty) partial = NewFilter(std::move(partial), NewVariable(rows));
  Pattern* const at_shards = merge->children.emplace_back(std::move(partial)).get();
  *group = std::move(*result);
  return at_shards;
}

bool IgnoresDuplicates(const Pattern& group) {
  return std::ranges::all_of(group.aggregates, [](const auto& named) {
    return named.second->distinct || TraitsOfAggregate(*named.second).picks_one_value;
  });
}

}  // namespace quadraft::sparql
