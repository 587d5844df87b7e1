// Makes plan nodes with their invariants, estimates and costs filled in. Pure but for the counts that scans ask the view for.
//
// The cost unit is one row touched by a vectorised operator; kSeekCost is a positioned read of one row in those units.
#ifndef QUADRAFT_SPARQL_PLANNER_PLAN_NODES_H_
#define QUADRAFT_SPARQL_PLANNER_PLAN_NODES_H_

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sparql/planner/path_costs.h"
#include "sparql/planner/plan.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

inline constexpr double kSeekCost = 25;
// The cost of one row of a scan that is fetched from other nodes, with its terms.
inline constexpr double kGatheredRowCost = 50;

// The costs over a view that reads by column (ReadView::has_column_scans), where a unit is about
// four nanoseconds: to open a scan, to read one of its rows, to seek in it, and to look up the
// quads for one row of an index join.
inline constexpr double kColumnScanCost = 800, kColumnRowCost = 0.25, kColumnSeekCost = 100;
inline constexpr double kLookupCost = 300;

// Where the view cannot tell, a scan guesses that its rows lie in at most so many graphs.
inline constexpr double kGuessedGraphsMax = 100;

// What is known of two sides together: that they join on `var` as if so many different values of it were to be met, each by as many rows as any
// other. Without it the side with more values is taken to have all of the other's.
struct KnownJoin {
  Var var;
  double values;
};

// A plan's variables by number, for a plan that many questions are asked of: Plan's own functions go through its list.
class PlanVars {
 public:
  explicit PlanVars(const Plan& plan);
  const Plan& plan() const { return *plan_; }
  bool Has(Var var) const { return columns_.contains(var.index); }
  bool IsCertain(Var var) const { return certain_.contains(var.index); }
  double Distinct(Var var) const;

 private:
  const Plan* plan_;
  absl::flat_hash_map<uint32_t, uint32_t> columns_;  // Never iterated.
  absl::flat_hash_set<uint32_t> certain_;            // Never iterated.
};

std::shared_ptr<Plan> NewPlan(PlanKind kind, std::vector<PlanPtr> children);
PlanPtr UnitPlan();
PlanPtr EmptyPlan(const VarSet& vars);

// Which permutations begin with the constant slots of the pattern; at least one.
std::vector<store::Permutation> UsablePermutations(const QuadPattern& quad);
store::ScanSpec SpecFor(const QuadPattern& quad, store::Permutation permutation);
VarSet QuadVars(const QuadPattern& quad);
// The distinct variables in the order in which a scan by that permutation yields them.
std::vector<Var> ScanVars(const QuadPattern& quad, store::Permutation permutation);

// What the view estimates of the quads that match a pattern.
struct QuadCounts {
  double rows = 0;
  std::array<std::optional<uint64_t>, 4> distinct;  // Different values, by position; nullopt: guessed.
  bool gathered = false;                            // See ReadView::is_gathered.
  std::optional<double> column_scan_cost;           // It is set if the scan reads by column.
  const RowCorrections* corrections = nullptr;      // They apply to the plans above the scan.
};
PlanPtr MakeScan(const QuadPattern& quad, store::Permutation permutation, const QuadCounts& counts);
// `matches`: estimated rows of the scan of `quad` alone.
PlanPtr MakeIndexJoin(PlanPtr left, const QuadPattern& quad, const Plan& alone, bool optional, std::optional<KnownJoin> known = {});
PlanPtr MakePath(PlanPtr left, const QuadPattern& ends, const Path& path, double graph_rows);
// If `counts` is null, the rows and the cost are guessed from `graph_rows`, as above.
PlanPtr MakePath(PlanPtr left, const QuadPattern& ends, const Path& path, double graph_rows, const PathCounts* counts);
// Null when `left` binds neither the triple term nor all of its parts.
PlanPtr MakeTripleTerm(PlanPtr left, const TripleTermSlots& slots);
// `equal`: what `conditions`, or a filter that the caller puts on top, compare; they are evaluated all the same.
std::shared_ptr<Plan> MakeHashJoin(PlanPtr probe, PlanPtr build, bool optional, std::vector<PlannedFilter> conditions,
                                   std::vector<EqualSides> equal = {}, std::optional<KnownJoin> known = {});
// The variables for whose values in `left` a bind join may evaluate `right`: those that both bind
// in every row. When `right` is a GRAPH loop over `loop_variable`, and `left` may leave that unbound
// (BIND, OPTIONAL), it is that variable alone: the loop opens all graphs for an unbound value.
VarSet BindableVars(const Plan& left, const VarSet& right_certain, std::optional<Var> loop_variable);
// What `left` has for `vars`, which BindableVars chose.
PlanPtr MakeBindings(const Plan& left, const VarSet& vars);
// As MakeHashJoin; `right` was planned with `bindings` among its parts.
std::shared_ptr<Plan> MakeBindJoin(PlanPtr left, PlanPtr right, PlanPtr bindings, bool optional, std::vector<PlannedFilter> conditions,
                                   std::vector<EqualSides> equal = {});
struct JoinEstimate {
  double rows, cost;
};
// Of the cheapest plan among the merge join, both hash joins, and with `by_index` the index join of the two. `right` is a scan then.
JoinEstimate EstimateJoin(const PlanVars& left, const Plan& right, bool by_index, const std::optional<KnownJoin>& known);
// Returns the cost of a merge join of columnar plans, without that of its result. The left one may
// cost `left_cost` in place of its own. With `reads_all_left`, no left row is skipped.
double ColumnMergeCost(const Plan& left, double left_cost, const Plan& right, bool reads_all_left);
// Null when the two are not ordered by the same variable first.
PlanPtr MakeMergeJoin(PlanPtr left, PlanPtr right, std::optional<KnownJoin> known = {});
PlanPtr MakeFilter(PlanPtr child, std::vector<PlannedFilter> conditions);
PlanPtr MakeUnion(std::vector<PlanPtr> children);
PlanPtr MakeMinus(PlanPtr left, PlanPtr right);

// Estimated different values of a variable in the plan's rows.
double DistinctOf(const Plan& plan, Var var);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLAN_NODES_H_
