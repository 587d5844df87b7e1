// The order and the algorithms of a group of joins, by estimated cost: dynamic programming over sets of items (left-deep,
// the cheapest plan for each first sort variable is kept), greedy beyond kExhaustiveItemsMax items.
//
//   QR_ASSIGN_OR_RETURN(PlanPtr plan, SearchJoins(context, &counts, std::move(items), &filters));
//
// `count_rows` false: nothing above or here depends on how many rows there are, and no scan is counted.
//
// An item that is a plan of its own may be evaluated for the values that the others have (a bind join): a UNION beside one row is not made whole.
//
// Cartesian products are made only when nothing connects. A filter on ids is applied as soon as its variables are bound, and a
// costly one (filter_costs.h) where the plan is cheapest. Filters whose variables are never bound stay in *filters for the caller.
#ifndef QUADRAFT_SPARQL_PLANNER_JOIN_ORDER_H_
#define QUADRAFT_SPARQL_PLANNER_JOIN_ORDER_H_

#include <functional>
#include <optional>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/planner/index_counts.h"
#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {

inline constexpr size_t kExhaustiveItemsMax = 9;

// A filter that waits for its place.
struct PendingFilter {
  PlannedFilter filter;
  VarSet needed;        // Variables that must be bound before it may be applied.
  bool movable = true;  // False: must be evaluated where the query has it.
  // The filter has an EXISTS and belongs to the right side of a left join or a semi-join. The
  // planner treats it as a FILTER around that side, so it may become a join itself.
  bool may_join = false;
};

// One thing to join: a quad pattern, a closure path (its ends in `quad`), a triple term, or a plan of something else.
struct JoinItem {
  QuadPattern quad;
  const Path* path = nullptr;
  // Nothing by itself: it joins what binds the triple term or all of its parts, and some other item binds the term.
  std::optional<TripleTermSlots> triple_term;
  PlanPtr leaf;  // When set, the others mean nothing.
  // Plans the leaf anew with `bindings` joined to its innermost parts (planner.h); unset when that is no use.
  std::function<StatusOr<PlanPtr>(const PlanPtr& bindings)> bound_leaf;
  VarSet vars;
  std::optional<Var> loop_variable;  // The leaf is a GRAPH loop over this variable.
  const PathCounts* path_counts = nullptr;  // The estimate of `path`, if there is one.
  // If this is set, the item is only this filter. The search makes such items for itself.
  const PendingFilter* filter = nullptr;
};

StatusOr<PlanPtr> SearchJoins(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
                              std::vector<PendingFilter>* filters, bool count_rows = true);

struct JoinOptions {
  bool count_rows = true;
  // A later operator may want an order, so the result lists its alternatives.
  bool offers_orders = true;
  JoinHint hint;
  std::optional<double> wanted_rows;  // The consumer stops after so many.
};

StatusOr<PlanPtr> SearchJoins(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
                              std::vector<PendingFilter>* filters, const JoinOptions& options);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_JOIN_ORDER_H_
