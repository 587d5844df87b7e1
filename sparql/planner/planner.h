// From algebra to a physical plan: basic graph patterns are flattened across joins and ordered by cost, filters sink to the
// lowest place where their variables are bound, GRAPH becomes a column of the scans where that is the same thing.
//
//   Planner planner(&context, query.variables.size(), dataset);
//   QR_ASSIGN_OR_RETURN(PlanPtr plan, planner.Plan(*query.pattern, PlanScope{}));
//
// One planner per query: the executor asks it again for what is planned per solution or per graph (EXISTS, GRAPH ?g around
// subqueries). Errors: Unimplemented for SERVICE, the view's own.
#ifndef QUADRAFT_SPARQL_PLANNER_PLANNER_H_
#define QUADRAFT_SPARQL_PLANNER_PLANNER_H_

#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/algebra/algebra.h"
#include "sparql/exec/context.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/graph_anchors.h"
#include "sparql/planner/join_order.h"
#include "sparql/planner/path_estimates.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// Inside so many bind joins no further ones are tried: each plans its right side anew.
inline constexpr int kBindDepthMax = 3;

// FROM and FROM NAMED as ids; both null when the query says nothing and the store's own dataset is meant.
struct ResolvedDataset {
  GraphSet default_graphs;
  GraphSet named_graphs;
  bool merges_all = false;  // All graphs, for the default graph.
  static StatusOr<ResolvedDataset> Resolve(const Dataset& dataset, ExecContext* context);
};

class Planner {
 public:
  // Fresh variables are numbered from `variable_count`.
  Planner(ExecContext* context, size_t variable_count, ResolvedDataset dataset)
      : context_(context), variable_count_(variable_count), next_var_(variable_count), dataset_(std::move(dataset)), counts_(&context->view()) {}

  // `compare_cost`: the caller looks at the plan's cost. Otherwise nothing is counted when there is only one plan.
  StatusOr<PlanPtr> Plan(const Pattern& pattern, const PlanScope& scope, bool compare_cost = false);

  // Corrects the estimates of the plans that are made from now on (learned_rows.h). It may be null.
  void set_corrections(const RowCorrections* corrections) { counts_.set_corrections(corrections); }
  // Says that only so many solutions of the pattern are wanted, before it is planned.
  void ExpectFirstRows(const Pattern& pattern, double rows);
  // Prepares the plan of a whole query for running: it lets threads share large parts if `parallel`
  // is set, and drops the columns that `columns` do not need. `stops_early` says that the consumer
  // may want only the first rows.
  PlanPtr Finish(PlanPtr plan, const std::vector<Var>& columns, bool stops_early, bool parallel);

  const ResolvedDataset& dataset() const { return dataset_; }
  // Variables of the query itself; those from here on are the planner's.
  size_t variable_count() const { return variable_count_; }
  // The graphs that triple patterns of `scope` are matched in, as a pattern of four free slots; nullopt: none at all.
  std::optional<QuadPattern> GraphPattern(const ActiveGraph& graph) const;

  // Returns true if a conjunct of a filter over the variables `outer` is an EXISTS or a NOT EXISTS that can be planned as one join,
  // whose right side has no OPTIONAL or MINUS outside of subqueries.
  static bool IsSemiJoin(const Expression& conjunct, const VarSet& outer);

 private:
  using Filters = std::vector<PendingFilter>;

  // Plans `pattern`; takes from *filters those that it applied, and bindings_.
  StatusOr<PlanPtr> PlanNode(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  // The same, but may leave bindings_ to the caller.
  StatusOr<PlanPtr> PlanByKind(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  // As PlanWith, with `bindings` joined where it serves most.
  // `depth`: how much nearer that is to kBindDepthMax.
  StatusOr<PlanPtr> PlanBound(const Pattern& pattern, const PlanScope& scope, Filters filters, const PlanPtr& bindings, int depth);
  bool MayBind(const Pattern& pattern) const;
  // As PlanNode, and applies the rest on top.
  StatusOr<PlanPtr> PlanWith(const Pattern& pattern, const PlanScope& scope, Filters filters);
  // The same for a part that is also planned for bindings: it may be asked for anew inside each bind join around it, and is planned once.
  StatusOr<PlanPtr> PlanAlone(const Pattern& pattern, const PlanScope& scope, const Filters& filters);
  // Those that may be evaluated inside the pattern; the others stay in *filters.
  Filters TakeThoseInside(const Pattern& pattern, const PlanScope& scope, Filters* filters) const;
  // Plans `pattern` with those filters that may be evaluated inside it; the others stay in *filters.
  StatusOr<PlanPtr> PlanPushing(const Pattern& pattern, const PlanScope& scope, Filters* filters);

  StatusOr<PlanPtr> PlanJoin(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanLeftJoin(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  // The left join itself, by hashing or for the values that `left` has.
  // `tests_only` says that the caller makes a semi-join or an anti-join of it.
  StatusOr<std::shared_ptr<sparql::Plan>> JoinOptional(PlanPtr left, const Pattern& pattern, const PlanScope& scope, Filters filters,
                                                       std::vector<PlannedFilter> conditions, bool tests_only);
  // Returns a left join by hashing that tests the costly ones of `filters` only for the pairs that
  // it finds, or null if there are none.
  StatusOr<std::shared_ptr<sparql::Plan>> JoinBeforeFilters(const PlanPtr& left, const Pattern& pattern, const PlanScope& scope, Filters filters,
                                                            std::vector<PlannedFilter> conditions);
  StatusOr<PlanPtr> PlanUnion(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanMinus(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanFilter(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  // Plans the child of a filter with `conjuncts` and with those of *filters that sink, joined with
  // `keys` unless that is null.
  StatusOr<PlanPtr> PlanFiltered(const Pattern& child, const std::vector<const Expression*>& conjuncts, const PlanScope& scope,
                                 const PlanPtr& keys, Filters* filters);
  // These are in planner_semi_joins.cc.
  struct ExistsJoin;
  bool PlansSemiJoins(const PlanScope& scope) const;
  static std::optional<ExistsJoin> AsJoin(const Expression& conjunct, const VarSet& outer, const PlanScope& scope);
  // Plans a filter, with its EXISTS and NOT EXISTS as joins where that costs less.
  StatusOr<PlanPtr> PlanWithSemiJoins(const Pattern& child, std::vector<const Expression*> conjuncts, const PlanScope& scope, Filters* filters);
  // Returns the rows of `left` that have a partner, or with `join.negated` those that have none.
  StatusOr<PlanPtr> JoinExists(const PlanPtr& left, const ExistsJoin& join, const PlanScope& scope);
  // Returns the distinct values that the pattern of an EXISTS has for its variables in `left`, if it pays to begin with them. Otherwise null.
  StatusOr<PlanPtr> KeysToBeginWith(const Pattern& child, const sparql::Plan& left, const ExistsJoin& join, const PlanScope& scope);
  // Chooses how a group finds its keys, and how it computes its aggregates.
  PlanPtr PrepareGroupInput(const Pattern& pattern, PlanPtr child, std::vector<PlannedAggregate>* aggregates, bool* sorted) const;
  StatusOr<PlanPtr> PlanExtend(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanGraph(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanGraphVariable(const Pattern& pattern, Var variable, const PlanScope& scope,
                                      Filters* filters);
  StatusOr<PlanPtr> PlanGraphLoop(const Pattern& pattern, Var variable, const PlanScope& scope,
                                  const Filters& filters);
  // The graphs that the loop needs to open; null when it must open all, or finding them would cost
  // more than `cost_max`. Takes bindings_ when the loop makes the join with them unnecessary.
  StatusOr<PlanPtr> PlanGraphCandidates(const Pattern& child, Var graph, const PlanScope& scope,
                                        const Filters& filters, double cost_max);
  // The graphs in which the anchor matches, for any of bindings_.
  StatusOr<PlanPtr> PlanAnchor(const GraphAnchor& anchor, Var graph, const PlanScope& scope);
  // The graph's variable when `pattern` is a GRAPH whose plan is a loop, or may become one for bindings. See BindableVars.
  std::optional<Var> LoopVariable(const Pattern& pattern, const sparql::Plan& plan, const PlanScope& scope) const;
  // A table with each of the constants once.
  StatusOr<PlanPtr> PlanList(Var var, const std::vector<const rdf::Term*>& constants);
  StatusOr<PlanPtr> PlanNamedGraph(const Pattern& child, TermId graph, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanValues(const Pattern& pattern, const PlanScope& scope);
  StatusOr<PlanPtr> PlanSearch(const Pattern& pattern, const PlanScope& scope, Filters* filters);
  StatusOr<PlanPtr> PlanGroup(const Pattern& pattern, const PlanScope& scope);
  StatusOr<PlanPtr> PlanProject(const Pattern& pattern, const PlanScope& scope, std::optional<uint64_t> limit);
  StatusOr<PlanPtr> PlanOrderBy(const Pattern& pattern, const PlanScope& scope, std::optional<uint64_t> limit);
  StatusOr<PlanPtr> PlanSlice(const Pattern& pattern, const PlanScope& scope);
  StatusOr<PlanPtr> PlanDistinct(const Pattern& pattern, const PlanScope& scope);

  // Makes constants of variables that `filters` compare with one, and takes those filters.
  StatusOr<std::vector<PinnedVar>> Pin(Filters* filters, std::vector<JoinItem>* items);
  // Makes tables to join with of lists of constants that `filters` allow for a variable, and takes those filters.
  Status AddLists(Filters* filters, std::vector<JoinItem>* items);
  Status Flatten(const Pattern& pattern, const PlanScope& scope, Filters* filters, std::vector<JoinItem>* items);
  Status AddTriple(const TriplePattern& triple, const PlanScope& scope, std::vector<JoinItem>* items);
  Status AddTripleTerms(const TriplePattern& triple, const PlanScope& scope, std::vector<JoinItem>* items);
  Status AddPath(const QuadSlot& subject, const Path& path, const QuadSlot& object, const PlanScope& scope,
                 std::vector<JoinItem>* items);
  Status AddNegatedSet(const QuadSlot& subject, const Path& path, const QuadSlot& object,
                       const PlanScope& scope, std::vector<JoinItem>* items);
  Status AddQuad(const QuadSlot& subject, const QuadSlot& predicate, const QuadSlot& object,
                 const PlanScope& scope, std::vector<JoinItem>* items);
  StatusOr<JoinItem> UnionItem(std::vector<std::vector<JoinItem>> branches);
  // These two are in planner_paths.cc. The first estimates the closures among *items, after it has made a constant of each end that can have only one value.
  Status PreparePaths(const PlanScope& scope, const Filters& filters, std::vector<JoinItem>* items);
  // Returns the only value that a table or a filter allows for `var`, or kNoTerm. For a filter it adds a table that binds `var`.
  StatusOr<TermId> OnlyValueOf(Var var, const Filters& filters, std::vector<JoinItem>* items);

  StatusOr<QuadSlot> SlotOf(const VarOrTerm& part, const PlanScope& scope);
  std::optional<TermId> Substituted(Var var, const PlanScope& scope) const;
  // Keeps, of a part planned without the scope's substitution, what agrees with it.
  PlanPtr Restricted(PlanPtr plan, const PlanScope& scope) const;
  VarSet Free(const VarSet& vars, const PlanScope& scope) const;  // Without the substituted ones.
  Var FreshVar() { return Var{static_cast<uint32_t>(next_var_++)}; }

  ExecContext* const context_;
  const size_t variable_count_;
  size_t next_var_;
  const ResolvedDataset dataset_;
  GraphSet merged_graphs_;  // The graphs of ActiveGraph::Kind::kMerged; null until a pattern needs them.
  bool count_rows_ = true;  // Of the pattern at hand: whether any choice depends on them.
  bool offers_orders_ = true;  // The pattern at hand is more than one scan whose rows go straight out.
  // Only so many rows of this group of joins are wanted.
  const Pattern* early_pattern_ = nullptr;
  double early_rows_ = 0;
  // Values that a bind join has for variables which the pattern at hand binds in every solution. The first group of joins below takes them
  // as one of its parts; what cannot hand them on (LIMIT, VALUES) is joined with them as a whole.
  PlanPtr bindings_;
  int bind_depth_ = 0;  // Bind joins around the pattern at hand, as far as they count.
  bool alone_ = false;  // Inside PlanAlone.
  IndexCounts counts_;
  PathEstimator paths_;
  const Pattern* uncompared_ = nullptr;  // The pattern that Plan was called for, unless the caller looks at its cost.
  // What PlanAlone has planned since Plan began.
  struct KnownPlan {
    PlanScope scope;
    int bind_depth;
    std::vector<PlannedFilter> filters;
    PlanPtr plan;
  };
  absl::flat_hash_map<const Pattern*, std::vector<KnownPlan>> known_plans_;  // Never iterated.
  // Plans point to these ImpliedConditions of the query's filters. The map is never iterated.
  absl::flat_hash_map<const Expression*, std::vector<std::unique_ptr<Expression>>> implied_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLANNER_H_
