// Gives the rows of a paged query one order, whichever plan and replicas produce them.
#include <algorithm>
#include <utility>

#include "sparql/algebra/walk.h"
#include "sparql/fragment/demand.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/stages.h"

namespace quadraft::sparql {
namespace {

// A first page of fewer rows is mostly the only one.
constexpr uint64_t kShortPageRows = 100;

// Returns the projection of a SELECT with LIMIT or OFFSET, and otherwise null.
Pattern* PagedProjectionOf(const Query& query) {
  if (query.form != QueryForm::kSelect || query.pattern->kind != PatternKind::kSlice)
    return nullptr;
  Pattern* node = query.pattern->children[0].get();
  if (node->kind == PatternKind::kDistinct) node = node->children[0].get();
  return node->kind == PatternKind::kProject && !node->variables.empty() ? node : nullptr;
}

void AddSortKey(Var variable, Pattern* order) {
  const auto is_same = [variable](const OrderKey& key) {
    return key.expression->kind == ExpressionKind::kVariable &&
           key.expression->variable == variable;
  };
  if (std::ranges::none_of(order->order, is_same)) order->order.push_back({NewVariable(variable)});
}

// Returns the subject of the first triple that has a variable of the first sort key.
std::optional<Var> SortedSubjectOf(const Pattern& order) {
  const VarSet read = VariablesOf(*order.order.front().expression), bound = Certain(order);
  std::optional<Var> found;
  AnyPattern(order, [&](const Pattern& part) {
    for (const TriplePattern& triple : part.triples) {
      const Var *const subject = std::get_if<Var>(&triple.subject), *const object =
                                                                        std::get_if<Var>(
                                                                            &triple.object);
      if (subject == nullptr || !Contains(bound, *subject)) continue;
      if (!found && (Contains(read, *subject) || (object != nullptr && Contains(read, *object))))
        found = *subject;
    }
    return false;
  });
  return found;
}

bool HasGroupsOnTop(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kGroup) return !pattern.group_keys.empty();
  return pattern.children.size() == 1 && HasGroupsOnTop(*pattern.children[0]);
}

}  // namespace

bool BreakTies(const Partitioner& partitioner, Query* query) {
  Pattern* const projection = PagedProjectionOf(*query);
  if (projection == nullptr) return false;
  OwnedPattern& below = projection->children[0];
  const bool sorts = below->kind == PatternKind::kOrderBy;
  // The shards of a single fragment are read in a fixed order.
  if (IsDistributive(partitioner, sorts ? *below->children[0] : *below)) return false;
  const Pattern& slice = *query->pattern;
  const uint64_t limit = slice.limit.value_or(UINT64_MAX);
  if (!sorts) {
    // A sort would make a look at a few rows compute all of them.
    if (limit <= kEarlyStopRowsMax && !HasGroupsOnTop(*below)) return false;
    // The rows keep the order of a sorted subquery.
    if (AnyPattern(*below, [](const Pattern& part) { return !part.order.empty(); })) return false;
    below = NewPattern(PatternKind::kOrderBy, std::move(below));
  } else if (const auto subject = SortedSubjectOf(*below);
             subject && slice.children[0].get() == projection) {
    AddSortKey(*subject, below.get());
    if (slice.offset == 0 && limit < kShortPageRows) return true;
  }
  SortByAllVariables(query);
  return false;
}

void SortByAllVariables(Query* query) {
  const Pattern* const projection = PagedProjectionOf(*query);
  if (projection == nullptr || projection->children[0]->kind != PatternKind::kOrderBy) return;
  for (const Var variable : projection->variables)
    AddSortKey(variable, projection->children[0].get());
}

}  // namespace quadraft::sparql
