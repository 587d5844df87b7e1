#include "sparql/exec/builder.h"

#include <utility>

#include "sparql/exec/bind_join.h"
#include "sparql/exec/exists.h"
#include "sparql/exec/graph_loop.h"
#include "sparql/exec/group.h"
#include "sparql/exec/hash_join.h"
#include "sparql/exec/index_join.h"
#include "sparql/exec/leapfrog_join.h"
#include "sparql/exec/list_filter.h"
#include "sparql/exec/merge_join.h"
#include "sparql/exec/minus.h"
#include "sparql/exec/order_by.h"
#include "sparql/exec/parallel.h"
#include "sparql/exec/partitioned_group.h"
#include "sparql/exec/path.h"
#include "sparql/exec/plan_watch.h"
#include "sparql/exec/range_skip.h"
#include "sparql/exec/scan.h"
#include "sparql/exec/search.h"
#include "sparql/exec/simple_operators.h"
#include "sparql/exec/sorted_operators.h"
#include "sparql/exec/top_ranks.h"
#include "sparql/exec/triple_term.h"
#include "sparql/planner/object_ranges.h"
#include "sparql/planner/parallel_plans.h"

namespace quadraft::sparql {

namespace {

// A scan of fewer rows than this reads them as a look-up does, from the blocks that look-ups keep in the cache.
constexpr double kColumnScanRowsMin = 64;

// Returns what a filter's conditions say of the first column of the scan below it.
ValueRanges RangeBelow(const Plan& filter) {
  const Plan& below = *filter.children[0];
  return below.kind == PlanKind::kScan && !below.order.empty() ? ValueRangesOf(filter.conditions, below.order[0]) : ValueRanges();
}

// Whether the order of a plan's child matters when that of the plan does, or does not.
bool ReliesOnOrder(const Plan& plan, size_t child, bool ordered) {
  switch (plan.kind) {
    case PlanKind::kGroup: return plan.sorted_input;
    case PlanKind::kReduced: return ordered || plan.sorted_input;
    case PlanKind::kFilter: return ordered || (plan.columnar && !RangeBelow(plan).empty());
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kSort:
    case PlanKind::kOrderBy: return false;
    case PlanKind::kHashJoin:
    case PlanKind::kMinus: return child == 0 && ordered;
    case PlanKind::kIndexJoin:
    case PlanKind::kPath:
    case PlanKind::kTripleTerm:
    case PlanKind::kSearch:
    case PlanKind::kUnion:
    case PlanKind::kRestrict:
    case PlanKind::kExtend:
    case PlanKind::kProject:
    case PlanKind::kDistinct:
    case PlanKind::kSlice: return ordered;
    default: return true;
  }
}

}  // namespace

bool QueryRun::IsVisible(Var var) const {
  return var.index < variables_->size() && !(*variables_)[var.index].starts_with('.');
}

ExpressionScope QueryRun::ScopeFor(const std::vector<Var>& columns, const PlanScope& scope) {
  ExpressionScope out;
  out.env = &env_;
  out.columns = columns;
  out.substitution = scope.substitution.get();
  out.make_exists = [this, scope](const Pattern& pattern, const std::vector<Var>& exists_columns) {
    return MakeExistsChecker(this, pattern, exists_columns, scope);
  };
  return out;
}

StatusOr<std::unique_ptr<Conditions>> QueryRun::BindConditions(const std::vector<PlannedFilter>& filters,
                                                               const std::vector<Var>& columns) {
  if (filters.empty()) return std::unique_ptr<Conditions>();
  auto conditions = std::make_unique<Conditions>(&env_);
  for (const PlannedFilter& filter : filters) {
    QR_ASSIGN_OR_RETURN(auto bound, BoundExpression::Bind(*filter.expression, ScopeFor(columns, filter.scope)));
    conditions->Add(std::move(bound));
  }
  return conditions;
}

StatusOr<OperatorPtr> QueryRun::Open(const Pattern& pattern, const PlanScope& scope) {
  QR_ASSIGN_OR_RETURN(const PlanPtr plan, planner_->Plan(pattern, scope));
  const bool early = std::exchange(stops_early_, true);
  StatusOr<OperatorPtr> root = Build(*plan);
  stops_early_ = early;
  return root;
}

StatusOr<OperatorPtr> QueryRun::Build(const Plan& plan, bool ordered) {
  std::vector<OperatorPtr> children;
  for (const PlanPtr& child : plan.children) {
    if (plan.kind == PlanKind::kBindJoin && !children.empty()) break;  // It builds its right side itself, when it knows the left one.
    if (plan.kind == PlanKind::kParallel || (morsels_ != nullptr && IsSharedInput(plan, children.size()))) break;
    const bool early = std::exchange(stops_early_, ChildStopsEarly(plan, children.size(), stops_early_));
    filter_of_scan_ = plan.kind == PlanKind::kFilter && child->kind == PlanKind::kScan ? &plan : nullptr;
    StatusOr<OperatorPtr> built = Build(*child, ReliesOnOrder(plan, children.size(), ordered));
    stops_early_ = early;
    QR_RETURN_IF_ERROR(built.status());
    children.push_back(*std::move(built));
  }
  PlanWatch* const watch = scan_rows_max_ == UINT64_MAX ? context_->watch() : nullptr;
  if (measures_ == nullptr && watch == nullptr) return BuildWithChildren(plan, std::move(children), ordered);
  QR_ASSIGN_OR_RETURN(OperatorPtr built, BuildWithChildren(plan, std::move(children), ordered));
  if (watch != nullptr) built = watch->Wrap(plan, context_, std::move(built));
  if (measures_ == nullptr) return built;
  return OperatorPtr(new MeasuredOperator(context_, std::move(built), measures_->Of(plan)));
}

StatusOr<OperatorPtr> QueryRun::BuildMeasured(const Plan& plan, PlanMeasures* measures, bool ordered) {
  measures_ = measures;
  StatusOr<OperatorPtr> root = Build(plan, ordered);
  measures_ = nullptr;
  return root;
}

OperatorPtr QueryRun::BuildScan(const Plan& plan, bool ordered) {
  const FastPaths& fast = context_->limits().fast_paths;
  ScanOptions options{.need = stops_early_ && !ordered ? store::ScanNeed::kAnyRows : store::ScanNeed::kAllRows,
                      .by_column = fast.column_scans && plan.columnar && (plan.rows >= kColumnScanRowsMin || fast.eager),
                      .ordered = ordered,
                      .rows_max = scan_rows_max_,
                      .progress_rows = measures_ != nullptr ? plan.rows : 0};
  if (morsels_ != nullptr) {
    options.part = morsels_->PartOf(plan, morsel_);
    options.progress_rows /= static_cast<double>(morsels_->count());
  }
  // A scan with a bound on its rows is a short trial, which must not search the whole predicate.
  const Plan* const filter = std::exchange(filter_of_scan_, nullptr);
  auto objects = filter != nullptr && scan_rows_max_ == UINT64_MAX ? ObjectRangeBelow(*filter, fast.eager) : std::nullopt;
  if (objects) {
    objects->interrupted = [context = context_] { return context->CheckInterrupted(); };
    options.objects = &*objects;
  }
  return std::make_unique<ScanOperator>(context_, plan, options);
}

StatusOr<OperatorPtr> QueryRun::BuildFilter(const Plan& plan, OperatorPtr child) {
  if (ValueRanges range = RangeBelow(plan); !range.empty() && context_->limits().fast_paths.column_scans) {
    child = std::make_unique<RangeSkipOperator>(context_, std::move(child), std::move(range));
  }
  std::vector<PlannedFilter> rest;
  for (const PlannedFilter& filter : plan.conditions) {
    if (!ListFilterOperator::Fits(*filter.expression)) {
      rest.push_back(filter);
      continue;
    }
    const ExpressionScope scope = ScopeFor(plan.vars, filter.scope);
    QR_ASSIGN_OR_RETURN(auto value, BoundExpression::Bind(*filter.expression->args[0], scope));
    QR_ASSIGN_OR_RETURN(auto whole, BoundExpression::Bind(*filter.expression, scope));
    child = std::make_unique<ListFilterOperator>(context_, std::move(child), &env_, *filter.expression, std::move(value), std::move(whole));
  }
  if (rest.empty()) return child;
  QR_ASSIGN_OR_RETURN(auto conditions, BindConditions(rest, plan.vars));
  return OperatorPtr(new FilterOperator(context_, std::move(child), std::move(conditions)));
}

StatusOr<OperatorPtr> QueryRun::BuildExtend(const Plan& plan, OperatorPtr child) {
  std::vector<std::unique_ptr<BoundExpression>> extensions;
  std::vector<Var> columns = child->vars();
  for (const auto& [var, expression] : plan.extensions) {
    QR_ASSIGN_OR_RETURN(auto bound, BoundExpression::Bind(*expression, ScopeFor(columns, plan.scope)));
    extensions.push_back(std::move(bound));
    columns.push_back(var);
  }
  return OperatorPtr(
      new ExtendOperator(context_, plan.vars, std::move(child), &env_, std::move(extensions)));
}

StatusOr<std::vector<std::unique_ptr<Aggregate>>> QueryRun::BindAggregates(const Plan& plan, const std::vector<Var>& columns) {
  std::vector<size_t> row_columns;
  for (size_t c = 0; c < columns.size(); ++c) {
    if (IsVisible(columns[c])) row_columns.push_back(c);
  }
  std::vector<std::unique_ptr<Aggregate>> aggregates;
  const ExpressionScope scope = ScopeFor(columns, plan.scope);
  for (size_t i = 0; i < std::max(plan.aggregates.size(), plan.pattern->aggregates.size()); ++i) {
    const PlannedAggregate planned = plan.aggregates.empty() ? PlannedAggregate{plan.pattern->aggregates[i].second.get()} : plan.aggregates[i];
    QR_ASSIGN_OR_RETURN(auto aggregate, NewAggregate(planned, context_, scope, row_columns));
    aggregates.push_back(std::move(aggregate));
  }
  return aggregates;
}

StatusOr<OperatorPtr> QueryRun::BuildSharedGroup(const Plan& plan, OperatorPtr child, bool ordered) {
  // A DISTINCT must not wait for all rows if its consumer may stop early, or may skip some.
  const bool streams = plan.kind == PlanKind::kDistinct && (stops_early_ || (ordered && !plan.order.empty()));
  if (morsels_ != nullptr || streams || !PartitionedGroupOperator::Fits(*context_, plan)) return BuildGroup(plan, std::move(child));
  PartitionedGroupOperator::Makers makers;
  makers.serial = [this](const Plan& own, OperatorPtr input) { return BuildGroup(own, std::move(input)); };
  if (!plan.aggregates.empty()) {
    makers.aggregates = [columns = child->vars()](const Plan& own, QueryRun* run) { return run->BindAggregates(own, columns); };
    // A faulty aggregate is reported before the answer begins.
    QR_RETURN_IF_ERROR(makers.aggregates(plan, this).status());
  }
  return OperatorPtr(new PartitionedGroupOperator(this, plan, std::move(child), std::move(makers)));
}

StatusOr<OperatorPtr> QueryRun::BuildGroup(const Plan& plan, OperatorPtr child) {
  if (plan.kind == PlanKind::kDistinct) return OperatorPtr(new DistinctOperator(context_, std::move(child)));
  QR_ASSIGN_OR_RETURN(auto aggregates, BindAggregates(plan, child->vars()));
  if (plan.sorted_input) return OperatorPtr(new SortedGroupOperator(context_, plan.vars, std::move(child), &env_, std::move(aggregates)));
  auto group = std::make_unique<GroupOperator>(context_, plan.vars, std::move(child), &env_, std::move(aggregates));
  if (plan.partial) group->OmitEmptyGroup();
  return OperatorPtr(std::move(group));
}

StatusOr<OperatorPtr> QueryRun::BuildOrderBy(const Plan& plan, OperatorPtr child) {
  if (GainsFromRanks(plan, context_->limits().fast_paths)) {
    QR_ASSIGN_OR_RETURN(auto key, BoundExpression::Bind(*plan.pattern->order[0].expression, ScopeFor(child->vars(), plan.scope)));
    child = WithoutLateRanks(context_, plan, std::move(key), std::move(child));
  }
  std::vector<SortKey> keys;
  for (const OrderKey& key : plan.pattern->order) {
    QR_ASSIGN_OR_RETURN(auto bound, BoundExpression::Bind(*key.expression, ScopeFor(child->vars(), plan.scope)));
    keys.push_back({std::move(bound), key.descending});
  }
  auto sort = std::make_unique<OrderByOperator>(context_, std::move(child), &env_, std::move(keys), plan.limit);
  if (plan.distinct_on != nullptr) sort->LimitDistinctRows(*plan.distinct_on);
  return OperatorPtr(std::move(sort));
}

StatusOr<OperatorPtr> QueryRun::MakeHashJoin(const Plan& plan, OperatorPtr left, OperatorPtr right, bool ordered) {
  QR_ASSIGN_OR_RETURN(auto conditions, BindConditions(plan.conditions, plan.vars));
  if (morsels_ != nullptr) return OperatorPtr(new HashJoinOperator(context_, plan, std::move(left), morsels_->TableOf(plan), std::move(conditions)));
  JoinEqualities equal{EqualityKeys(&env_), EqualityKeys(&env_)};
  for (const EqualSides& sides : plan.equal) {
    const bool by_id = sides.left->kind == ExpressionKind::kVariable && sides.right->kind == ExpressionKind::kVariable;
    QR_ASSIGN_OR_RETURN(auto bound, BoundExpression::Bind(*sides.left, ScopeFor(left->vars(), sides.scope)));
    equal.left.Add(std::move(bound), by_id);
    QR_ASSIGN_OR_RETURN(bound, BoundExpression::Bind(*sides.right, ScopeFor(right->vars(), sides.scope)));
    equal.right.Add(std::move(bound), by_id);
  }
  auto join = std::make_unique<HashJoinOperator>(context_, plan, std::move(left), std::move(right), std::move(conditions), std::move(equal));
  if (!ordered) join->GiveUpOrder();
  return OperatorPtr(std::move(join));
}

StatusOr<OperatorPtr> QueryRun::BuildWithChildren(const Plan& plan, std::vector<OperatorPtr> children, bool ordered) {
  const auto child = [&children](size_t i) { return std::move(children[i]); };
  switch (plan.kind) {
    case PlanKind::kUnit:
      return OperatorPtr(new ValuesOperator(context_, {}, {{}}));
    case PlanKind::kEmpty: return OperatorPtr(new ValuesOperator(context_, plan.vars, {}));
    case PlanKind::kValues:
      if (plan.table != nullptr) return OperatorPtr(new TableOperator(context_, plan.vars, plan.table));
      return OperatorPtr(new ValuesOperator(context_, plan.vars, plan.value_rows));
    case PlanKind::kScan: return BuildScan(plan, ordered);
    case PlanKind::kIndexJoin: return OperatorPtr(new IndexJoinOperator(context_, plan, child(0)));
    case PlanKind::kMergeJoin: return OperatorPtr(new MergeJoinOperator(context_, plan, child(0), child(1)));
    case PlanKind::kHashJoin: return MakeHashJoin(plan, child(0), morsels_ != nullptr ? nullptr : child(1), ordered);
    case PlanKind::kBindJoin: {
      auto join = std::make_unique<BindJoinOperator>(this, plan, child(0), measures_);
      if (!stops_early_ && plan.children[1]->columnar && !context_->limits().fast_paths.eager) join->SkipShortRounds();
      return OperatorPtr(std::move(join));
    }
    case PlanKind::kBindings: return OperatorPtr(new KeptRowsOperator(context_, plan.vars, bindings_.at(&plan), /*ascending=*/true));
    case PlanKind::kLeapfrogJoin: return OperatorPtr(new LeapfrogJoinOperator(context_, plan, std::move(children)));
    case PlanKind::kPath: return OperatorPtr(new PathOperator(context_, plan, child(0)));
    case PlanKind::kTripleTerm: return OperatorPtr(new TripleTermOperator(context_, plan, child(0)));
    case PlanKind::kSearch: return NewSearchOperator(context_, plan, child(0));
    case PlanKind::kUnion: return OperatorPtr(new UnionOperator(context_, plan.vars, std::move(children)));
    case PlanKind::kMinus: return OperatorPtr(new MinusOperator(context_, plan, child(0), child(1)));
    case PlanKind::kFilter: return BuildFilter(plan, child(0));
    case PlanKind::kRestrict: return OperatorPtr(new RestrictOperator(context_, child(0), plan.restrictions));
    case PlanKind::kExtend: return BuildExtend(plan, child(0));
    case PlanKind::kDistinct:
    case PlanKind::kGroup: return BuildSharedGroup(plan, child(0), ordered);
    case PlanKind::kOrderBy: return BuildOrderBy(plan, child(0));
    case PlanKind::kProject: {
      auto project = std::make_unique<ProjectOperator>(context_, plan.vars, child(0));
      if (!plan.order.empty()) project->AllowSkips();
      return OperatorPtr(std::move(project));
    }
    case PlanKind::kReduced:
      if (plan.sorted_input) return OperatorPtr(new SortedDistinctOperator(context_, child(0)));
      return OperatorPtr(new ReducedOperator(context_, child(0)));
    case PlanKind::kSort:
      if (morsels_ != nullptr) return morsels_->ReadSorted(context_, plan, morsel_);
      return OperatorPtr(new SortOperator(context_, child(0), plan.order[0]));
    case PlanKind::kParallel: return OperatorPtr(new ParallelOperator(this, plan, ordered, measures_));
    case PlanKind::kSlice: return OperatorPtr(new SliceOperator(context_, child(0), plan.offset, plan.limit));
    case PlanKind::kGraphLoop: return OperatorPtr(new GraphLoopOperator(this, plan, children.empty() ? nullptr : child(0)));
  }
  return Internal("unknown plan kind");
}

}  // namespace quadraft::sparql
