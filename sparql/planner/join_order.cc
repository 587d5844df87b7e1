#include "sparql/planner/join_order.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <numeric>
#include <optional>

#include "core/base/check.h"
#include "sparql/planner/cycles.h"
#include "sparql/planner/filter_costs.h"
#include "sparql/planner/filter_samples.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/join_candidates.h"
#include "sparql/planner/stars.h"

namespace quadraft::sparql {

namespace {

using ItemSet = Stars::ItemSet;

constexpr size_t kItemsPerCheck = 64;  // Between looks at the deadline.
constexpr size_t kBytesPerColumn = 128;  // Of a plan with its operator, before any row.
// A hash join that multiplies its rows by this factor scatters equal terms, which a merge join keeps
// together. Each row then costs more if a filter compares several items, because it misses the caches.
constexpr double kManyToManyFactor = 8, kScatteredRowCost = 0.25;
// Over columns, many plans run faster than an exhaustive search. Beyond so many items the search is
// therefore greedy at first, from up to so many starts, and goes on only while the best plan costs
// more than the next attempt: a greedy one for each pair of items, an exhaustive one for each step.
constexpr size_t kAlwaysExhaustiveItems = 4, kGreedyStartsMax = 6, kRetriedItemsMax = 32;
constexpr double kGreedyPairCost = 1000, kExhaustiveStepCost = 2500;
// A plan for the first rows may build hash tables of at most this cost. It is taken to do at least
// this share of its work, because estimates err and the rows may be rare.
constexpr double kSmallBuildCost = 20'000, kEarlyShareMin = 0.02;
// A filter that costs less than this stays at its scan: pricing the joins without it costs as much.
constexpr double kLiftedFilterCostMin = 2500;
// A filter is worth a second search if it takes this share of the plan's cost. Each such filter
// doubles an exhaustive search, so their number is bounded.
constexpr double kDominantFilterShare = 0.25;
constexpr size_t kFilterItemsMax = 3;

class JoinSearch {
 public:
  JoinSearch(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items, std::vector<PendingFilter>* filters,
             const JoinOptions& options)
      : context_(context),
        counts_(counts),
        items_(std::move(items)),
        filters_(filters),
        options_(options),
        count_rows_(options.count_rows),
        eager_(context->limits().fast_paths.eager),
        by_column_(PlansByColumn(*context)),
        ordered_(by_column_ && count_rows_ && options.offers_orders && PlansOrders(*context)) {
    for (const PendingFilter& pending : *filters_) {
      if (auto equality = EqualityOf(pending.filter)) equalities_.push_back(*std::move(equality));
    }
    std::vector<Var> vars;
    for (const JoinItem& item : items_) vars.insert(vars.end(), item.vars.begin(), item.vars.end());
    std::sort(vars.begin(), vars.end());
    for (size_t i = 1; i < vars.size(); ++i) {
      if (vars[i] == vars[i - 1]) shared_.push_back(vars[i]);
    }
    shared_ = MakeSet(std::move(shared_));
    for (const PendingFilter& pending : *filters_) {
      const auto has_all = [&pending](const JoinItem& item) { return IsSubset(pending.needed, item.vars); };
      if (pending.needed.size() > 1 && std::none_of(items_.begin(), items_.end(), has_all)) compares_items_ = true;
    }
  }

  StatusOr<PlanPtr> Run() {
    for (size_t i = 0; ordered_ && i < items_.size(); ++i) {
      if (IsQuad(i)) QR_RETURN_IF_ERROR(SampleFilters(context_, items_[i].quad, filters_));
    }
    QR_RETURN_IF_ERROR(PlanItems());
    QR_ASSIGN_OR_RETURN(Candidates found, Search());
    if (MovesFilters()) QR_RETURN_IF_ERROR(SearchWithFilterItems(&found));
    PlanPtr best = found.Cheapest();
    if (options_.wanted_rows && by_column_ && options_.hint == JoinHint()) {
      QR_ASSIGN_OR_RETURN(best, PreferEarlyRows(best, *options_.wanted_rows));
    }
    if (ordered_ && found.plans().size() > 1 && best == found.Cheapest() && best->kind != PlanKind::kBindings) {
      auto with_alternatives = std::make_shared<Plan>(*best);
      with_alternatives->alternatives = found.plans();
      best = with_alternatives;
    }
    QR_RETURN_IF_ERROR(status_);
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());  // Then `best` may lack items.
    // What was applied on the way is done.
    std::erase_if(*filters_, [&](const PendingFilter& f) { return Applicable(f, *best); });
    return best;
  }

 private:
  Status PlanItems() {
    for (size_t i = 0; i < items_.size(); ++i) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      QR_ASSIGN_OR_RETURN(Candidates alone, Alone(i));
      alone_.push_back(std::move(alone));
    }
    QR_RETURN_IF_ERROR(FindStars());
    FindUnpacked();
    return OkStatus();
  }

  bool MovesFilters() const { return !filters_->empty() && items_.size() > 1 && count_rows_; }

  // Returns true if a filter takes so much of the cost of `best` that a later place may pay for another search.
  bool Dominates(const PendingFilter& pending, const Plan& best) const {
    const double search_cost = kGreedyPairCost * static_cast<double>((items_.size() + 1) * (items_.size() + 1));
    const double cost_min = eager_ ? 0 : std::max(search_cost, kDominantFilterShare * best.cost);
    if (best.cost <= cost_min || !IsCostly(pending.filter) || FilterCostBelow(best, *pending.filter.expression) <= cost_min) return false;
    // Every plan must be able to apply it, and an equality stays with the join that hashes it.
    const auto is_matched = [this](Var var) {
      return std::ranges::any_of(items_, [var](const JoinItem& item) { return item.leaf == nullptr && Contains(item.vars, var); });
    };
    return std::ranges::all_of(pending.needed, is_matched) && !EqualityOf(pending.filter);
  }

  // The first search applies a filter no later than above the join that binds its variables. This
  // one makes items of the dominant filters, so that each runs once, after any number of joins.
  Status SearchWithFilterItems(Candidates* found) const {
    const PlanPtr best = found->Cheapest();
    const auto dominates = [&](const PendingFilter& pending) { return Dominates(pending, *best); };
    QR_RETURN_IF_ERROR(status_);
    if (options_.hint.written_order || items_.size() > kRetriedItemsMax || std::ranges::none_of(*filters_, dominates)) return OkStatus();
    std::vector<JoinItem> items = items_;
    std::vector<PendingFilter> others;
    for (const PendingFilter& pending : *filters_) {
      if (items.size() < items_.size() + kFilterItemsMax && dominates(pending)) {
        items.emplace_back().filter = &pending;
      } else {
        others.push_back(pending);
      }
    }
    JoinSearch search(context_, counts_, std::move(items), &others, options_);
    QR_RETURN_IF_ERROR(search.PlanItems());
    QR_ASSIGN_OR_RETURN(const Candidates more, search.Search());
    for (const PlanPtr& plan : more.plans()) found->Offer(plan);
    return search.status_;
  }

  bool IsQuad(size_t index) const {
    const JoinItem& item = items_[index];
    return item.leaf == nullptr && item.path == nullptr && !item.triple_term.has_value() && item.filter == nullptr;
  }

  StatusOr<Candidates> Search() {
    const size_t items = items_.size();
    if (items == 1) return alone_[0];
    if (options_.hint.written_order) return InWrittenOrder();
    if (items <= (ordered_ ? kAlwaysExhaustiveItems : kExhaustiveItemsMax)) return Exhaustive();
    QR_ASSIGN_OR_RETURN(Candidates best, GreedyFromSeveralStarts());
    if (items > kExhaustiveItemsMax || best.Cheapest()->cost < kExhaustiveStepCost * static_cast<double>(items << items)) return best;
    const Candidates all = Exhaustive();
    for (const PlanPtr& plan : all.plans()) best.Offer(plan);
    return best;
  }

  // Returns a plan that passes rows on as they come, if that is likely to give the wanted ones sooner than `best`.
  StatusOr<PlanPtr> PreferEarlyRows(const PlanPtr& best, double wanted_rows) {
    const double share = std::max(kEarlyShareMin, 4 * wanted_rows / std::max(1.0, best->rows));
    const bool waits = eager_ || (share < 1 && StartupCost(*best) > 2 * kSmallBuildCost);
    if (!waits || items_.size() < 2 || items_.size() > kRetriedItemsMax) return best;
    pipelined_ = true;
    QR_ASSIGN_OR_RETURN(const Candidates pipelined, GreedyFromSeveralStarts());
    const auto expected = [share](const Plan& plan) { return std::lerp(StartupCost(plan), plan.cost, share); };
    const PlanPtr early = pipelined.Cheapest();
    return eager_ || expected(*early) < expected(*best) ? early : best;
  }

  bool Applicable(const PendingFilter& pending, const Plan& plan) const {
    return pending.movable && std::all_of(pending.needed.begin(), pending.needed.end(), [&plan](Var var) { return plan.IsCertain(var); });
  }

  // Applies the filters that `plan` makes possible and that none of its inputs did.
  PlanPtr Filtered(PlanPtr plan, std::initializer_list<const Plan*> inputs) const {
    return FilteredAfter(std::move(plan), inputs);
  }
  template <typename Inputs>
  PlanPtr FilteredAfter(PlanPtr plan, const Inputs& inputs) const {
    if (plan == nullptr) return plan;
    std::vector<PlannedFilter> now;
    for (const PendingFilter& pending : *filters_) {
      if (!Applicable(pending, *plan)) continue;
      const bool before = std::any_of(inputs.begin(), inputs.end(), [&](const Plan* input) {
        return Applicable(pending, *input) && !(FindBareScan(*input) != nullptr && IsCostly(pending.filter));
      });
      if (!before) now.push_back(pending.filter);
    }
    return MakeFilter(std::move(plan), std::move(now));
  }

  // The scan of an item with only its filters on ids. The costly ones follow the join that reads
  // it, unless the other side has applied them.
  struct BareScan {
    size_t index;
    PlanPtr plan;
    double row_cost, selectivity;  // These describe the filters that it lacks.
  };

  const BareScan* FindBareScan(const Plan& plan) const {
    for (const BareScan& bare : bare_scans_) {
      if (bare.plan.get() == &plan) return &bare;
    }
    return nullptr;
  }

  // Returns the scan with all its filters, and notes its bare form if that is much cheaper.
  PlanPtr FilteredScan(size_t index, const PlanPtr& scan) {
    PlanPtr filtered = Filtered(scan, {});
    if (!MovesFilters() || items_.size() > kRetriedItemsMax || std::ranges::none_of(filtered->conditions, IsCostly)) return filtered;
    std::vector<PlannedFilter> on_ids = filtered->conditions;
    std::erase_if(on_ids, IsCostly);
    const PlanPtr bare = MakeFilter(scan, std::move(on_ids));
    const double saved = filtered->cost - bare->cost;
    if (bare->rows > 0 && (eager_ || saved >= kLiftedFilterCostMin)) bare_scans_.push_back({index, bare, saved / bare->rows, filtered->rows / bare->rows});
    return filtered;
  }

  // Calls `visit` with each plan of the item that a join may read.
  template <typename Visit>
  void ForEachInput(size_t index, const Visit& visit) const {
    for (const PlanPtr& plan : alone_[index].plans()) visit(plan);
    for (const BareScan& bare : bare_scans_) {
      if (bare.index == index) visit(bare.plan);
    }
  }

  StatusOr<Candidates> Alone(size_t index) {
    const JoinItem& item = items_[index];
    Candidates candidates;
    if (item.triple_term.has_value() || item.filter != nullptr) return candidates;
    if (item.leaf != nullptr) {
      candidates.Offer(Filtered(item.leaf, {}));
    } else if (item.path != nullptr) {
      QR_ASSIGN_OR_RETURN(const double graph_rows, GraphRows(item));
      candidates.Offer(Filtered(MakePath(UnitPlan(), item.quad, *item.path, graph_rows, item.path_counts), {}));
    } else {
      QR_ASSIGN_OR_RETURN(const QuadCounts counts, Count(index));
      for (const store::Permutation permutation : UsablePermutations(item.quad)) {
        candidates.Offer(FilteredScan(index, MakeScan(item.quad, permutation, counts)));
      }
      const std::optional<store::Permutation> by_subject = SubjectOrder(item.quad);
      if (by_subject && (ordered_ || candidates.plans()[0]->kind == PlanKind::kScan)) {
        candidates.Offer(FilteredScan(index, MakeScan(item.quad, *by_subject, counts)));
      }
    }
    return candidates;
  }

  // The order that yields a predicate's rows by subject, if the view has it and the subject is joined.
  // Filters meet equal terms together only in the order by object, so they rule this one out,
  // unless the costs of columns decide.
  std::optional<store::Permutation> SubjectOrder(const QuadPattern& quad) const {
    const auto& [subject, predicate, object, graph] = quad.slots;
    if (subject.id != kNoTerm || predicate.id == kNoTerm || object.id != kNoTerm) return std::nullopt;
    if (!subject.var || (!ordered_ && (!Contains(shared_, *subject.var) || compares_items_))) return std::nullopt;
    const auto order = graph.id != kNoTerm ? store::Permutation::kGpso : store::Permutation::kPsog;
    return context_->view().HasOrder(order) ? std::optional(order) : std::nullopt;
  }

  // An item whose triple terms are taken apart before it is joined, so that the join can be on
  // their parts. Adding the items one at a time would make a cartesian product first.
  struct Unpacked {
    std::vector<size_t> items;  // The item, then its triple terms.
    PlanPtr plan;
    VarSet vars;
  };

  void FindUnpacked() {
    std::map<Var, size_t> terms;  // The items that are triple terms, by their variables.
    for (size_t i = 0; i < items_.size(); ++i) {
      if (const auto& term = items_[i].triple_term) terms.emplace(term->term, i);
    }
    for (size_t i = 0; i < items_.size() && !terms.empty(); ++i) {
      if (alone_[i].plans().empty()) continue;
      Unpacked unpacked{{i}, alone_[i].Cheapest(), {}};
      // Taking a term apart appends the variables of the terms inside it.
      for (size_t v = 0; v < unpacked.plan->certain.size(); ++v) {
        const auto term = terms.find(unpacked.plan->certain[v]);
        if (term == terms.end()) continue;
        const PlanPtr packed = unpacked.plan;
        unpacked.plan = Filtered(MakeTripleTerm(packed, *items_[term->second].triple_term), {packed.get()});
        unpacked.items.push_back(term->second);
      }
      unpacked.vars = MakeSet(unpacked.plan->vars);
      if (unpacked.items.size() > 1) unpacked_.push_back(std::move(unpacked));
    }
  }

  void Extend(const Candidates& lefts, const Unpacked& unpacked, Candidates* out) const {
    for (const PlanPtr& left : lefts.plans()) {
      OfferHashJoin(left, unpacked.plan, std::nullopt, out);
      OfferHashJoin(unpacked.plan, left, std::nullopt, out);
    }
  }

  Status FindStars() {
    if (!count_rows_) return OkStatus();
    std::vector<double> rows;
    for (const Candidates& alone : alone_) rows.push_back(alone.plans().empty() ? 0 : Unfiltered(*alone.plans()[0]).rows);
    QR_ASSIGN_OR_RETURN(stars_, Stars::Among(context_->view(), items_, rows));
    return OkStatus();
  }

  StatusOr<QuadCounts> Count(size_t index) {
    const QuadPattern& quad = items_[index].quad;
    QuadCounts counts;
    counts.rows = static_cast<double>(store::kExactCountRows);
    if (count_rows_) {
      QR_ASSIGN_OR_RETURN(counts, counts_->Of(quad, ordered_ ? items_[index].vars : shared_));
    }
    if (by_column_ && (count_rows_ || quad.slots[0].id == kNoTerm)) counts.column_scan_cost = eager_ ? 0 : kColumnScanCost;
    return counts;
  }

  StatusOr<double> GraphRows(const JoinItem& item) {
    QuadPattern any = item.quad;
    for (const size_t position : {0, 1, 2}) any.slots[position] = QuadSlot{};
    QR_ASSIGN_OR_RETURN(const uint64_t rows,
                        counts_->Rows(SpecFor(any, UsablePermutations(any)[0])));
    return static_cast<double>(rows);
  }

  static const Plan& PlanOf(const Plan& plan) { return plan; }
  static const Plan& PlanOf(const PlanVars& vars) { return vars.plan(); }

  // `plan`: as it is, or its PlanVars.
  template <typename Vars>
  bool Connected(const Vars& plan, size_t index) const {
    if (items_[index].filter != nullptr) return Applicable(*items_[index].filter, PlanOf(plan));
    if (const auto& term = items_[index].triple_term) {
      return plan.IsCertain(term->term) || std::all_of(term->parts.begin(), term->parts.end(), [&](const QuadSlot& part) {
               return part.id != kNoTerm || plan.IsCertain(*part.var);
             });
    }
    return ConnectedTo(plan, items_[index].vars);
  }

  template <typename Vars>
  bool ConnectedTo(const Vars& plan, const VarSet& vars) const {
    if (std::any_of(vars.begin(), vars.end(), [&](Var var) { return plan.Has(var); })) return true;
    return std::any_of(equalities_.begin(), equalities_.end(), [&](const Equality& equality) {
      return (IsSubset(equality.right_vars, vars) && Decides(PlanOf(plan), equality.left_vars, shared_)) ||
             (IsSubset(equality.left_vars, vars) && Decides(PlanOf(plan), equality.right_vars, shared_));
    });
  }

  void OfferHashJoin(const PlanPtr& probe, const PlanPtr& build, const std::optional<KnownJoin>& known, Candidates* out) const {
    if (out->Beat(*probe, probe->cost + build->cost + probe->rows + 2 * build->rows)) return;
    const auto join = MakeHashJoin(probe, build, false, {}, EqualitiesBetween(equalities_, shared_, *probe, *build), known);
    if (compares_items_ && join->rows > kManyToManyFactor * (probe->rows + build->rows)) join->cost += kScatteredRowCost * join->rows;
    out->Offer(Filtered(join, {probe.get(), build.get()}));
  }

  // The right sides of bind joins with one item, by the variables that are bound and the magnitude of the left side.
  struct BoundLeaf {
    size_t index;
    VarSet vars;
    int magnitude;
    PlanPtr bindings, plan;
  };

  StatusOr<const BoundLeaf*> Bound(const Plan& left, size_t index, const VarSet& vars) {
    const PlanPtr bindings = MakeBindings(left, vars);
    const int magnitude = std::ilogb(bindings->rows) / 2;
    for (const BoundLeaf& known : bound_leaves_) {
      if (known.index == index && known.magnitude == magnitude && known.vars == vars && known.bindings->certain == bindings->certain) return &known;
    }
    QR_ASSIGN_OR_RETURN(PlanPtr plan, items_[index].bound_leaf(bindings));
    bound_leaves_.push_back({index, vars, magnitude, bindings, Filtered(std::move(plan), {})});
    return &bound_leaves_.back();
  }

  void OfferBindJoin(const PlanPtr& left, size_t index, Candidates* out) {
    const PlanPtr& alone = items_[index].leaf;
    const VarSet vars = BindableVars(*left, MakeSet(alone->certain), items_[index].loop_variable);
    // A look-up for each left row at least.
    if (vars.empty() || !status_.ok() || out->Beat(*left, left->cost + left->rows * kSeekCost)) return;
    const StatusOr<const BoundLeaf*> bound = Bound(*left, index, vars);
    if (!bound.ok()) {
      status_ = bound.status();
      return;
    }
    const PlanPtr& right = (*bound)->plan;
    out->Offer(Filtered(MakeBindJoin(left, right, (*bound)->bindings, false, {}), {left.get(), right.get()}));
  }

  // Every way to join one more item to plans of one set of items.
  void Extend(const Candidates& lefts, ItemSet joined, size_t index, Candidates* out) {
    const std::optional<KnownJoin> known = stars_.Join(joined, index);
    const JoinMethod method = MethodFor(*lefts.plans()[0], index);
    for (const PlanPtr& left : lefts.plans()) Extend(left, index, known, method, out);
    const bool sorts = method == JoinMethod::kMerge || (method == JoinMethod::kAny && ordered_ && !pipelined_);
    if (sorts) OfferSortedMerges(lefts.Cheapest(), index, known, method == JoinMethod::kMerge, out);
  }

  // Returns the method that the hint asks for, if it can join the item to `left`.
  JoinMethod MethodFor(const Plan& left, size_t index) const {
    const JoinMethod method = options_.hint.method;
    if (method == JoinMethod::kAny || alone_[index].plans().empty() || items_[index].path != nullptr) return JoinMethod::kAny;
    const Plan& right = *alone_[index].plans()[0];
    const bool has_key = std::any_of(right.certain.begin(), right.certain.end(), [&](Var var) { return left.IsCertain(var); });
    if (method == JoinMethod::kMerge && (!has_key || left.by_value || right.by_value)) return JoinMethod::kAny;
    return method == JoinMethod::kIndex && !(IsQuad(index) && Connected(left, index)) ? JoinMethod::kAny : method;
  }

  // Sorts `left` to merge it with the item, and with `sorts_item` also the item if it lacks the order.
  void OfferSortedMerges(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known, bool sorts_item, Candidates* out) const {
    ForEachInput(index, [&](const PlanPtr& alone) {
      for (const Var key : alone->certain) {
        if (!left->IsCertain(key) || !(sorts_item || (IsOrderedBy(*alone, key) && !IsOrderedBy(*left, key)))) continue;
        if (!sorts_item && out->Beat(key, left->cost + SortCost(*left))) continue;
        const PlanPtr sorted = IsOrderedBy(*left, key) ? left : MakeSort(left, key);
        const PlanPtr right = IsOrderedBy(*alone, key) ? alone : MakeSort(alone, key);
        if (sorted != nullptr && right != nullptr) out->Offer(Filtered(MakeMergeJoin(sorted, right, known), {left.get(), alone.get()}));
      }
    });
  }

  void Extend(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known, JoinMethod method, Candidates* out) {
    const JoinItem& item = items_[index];
    if (item.filter != nullptr) {
      if (Connected(*left, index)) out->Offer(MakeFilter(left, {item.filter->filter}));
      return;
    }
    if (item.triple_term.has_value()) {
      out->Offer(Filtered(MakeTripleTerm(left, *item.triple_term), {left.get()}));
      return;
    }
    const auto may_use = [method](JoinMethod one) { return method == JoinMethod::kAny || method == one; };
    const bool by_index = IsQuad(index) && (Connected(*left, index) || item.vars.empty());
    ForEachInput(index, [&](const PlanPtr& right) {
      if (may_use(JoinMethod::kMerge)) out->Offer(Filtered(MakeMergeJoin(left, right, known), {left.get(), right.get()}));
      if (!may_use(JoinMethod::kHash)) return;
      if (!pipelined_ || !by_index || right->cost + right->rows < kSmallBuildCost) OfferHashJoin(left, right, known, out);
      if (!pipelined_ || left->cost + left->rows < kSmallBuildCost) OfferHashJoin(right, left, known, out);
    });
    if (item.bound_leaf != nullptr && method == JoinMethod::kAny) OfferBindJoin(left, index, out);
    if (item.leaf != nullptr) return;
    const Plan& alone = *alone_[index].plans()[0];
    if (item.path != nullptr) {
      out->Offer(Filtered(MakePath(left, item.quad, *item.path, alone.rows, item.path_counts), {left.get()}));
    } else if (by_index && may_use(JoinMethod::kIndex) && !out->Beat(*left, left->cost + left->rows * (alone.columnar ? kLookupCost : kSeekCost))) {
      out->Offer(Filtered(MakeIndexJoin(left, item.quad, Unfiltered(alone), false, known), {left.get()}));
    }
  }

  static const Plan& Unfiltered(const Plan& plan) {
    return plan.kind == PlanKind::kFilter ? *plan.children[0] : plan;
  }

  // The items that a leapfrog join may take together; none when their joins form no cycle.
  ItemSet CyclicSet() const {
    std::vector<VarSet> vars;
    for (size_t i = 0; i < items_.size(); ++i) {
      const std::vector<PlanPtr>& plans = alone_[i].plans();
      const bool plain = items_[i].path == nullptr && !plans.empty() && MakeSet(plans[0]->certain) == MakeSet(plans[0]->vars);
      vars.push_back(plain ? items_[i].vars : VarSet());
    }
    ItemSet set = 0;
    for (const size_t i : CyclicItems(vars)) set |= ItemSet{1} << i;
    return set;
  }

  void OfferLeapfrogJoin(ItemSet set, Candidates* out) const {
    std::vector<PlanPtr> inputs;
    std::vector<const Plan*> filtered;
    for (size_t i = 0; i < items_.size(); ++i) {
      if (!(set & (ItemSet{1} << i))) continue;
      inputs.push_back(alone_[i].Cheapest());
      filtered.push_back(inputs.back().get());
    }
    auto plan = MakeLeapfrogJoin(std::move(inputs));
    if (!out->plans().empty()) plan->rows = out->Cheapest()->rows;  // One estimate for one set.
    out->Offer(FilteredAfter(plan, filtered));
  }

  Candidates Exhaustive() {
    std::vector<Candidates> best(size_t{1} << items_.size());
    for (size_t i = 0; i < items_.size(); ++i) best[size_t{1} << i] = alone_[i];
    const ItemSet cyclic = items_.size() > 2 && options_.hint.method == JoinMethod::kAny ? CyclicSet() : 0;
    for (ItemSet set = 1; set < best.size(); ++set) {
      if (set == cyclic) OfferLeapfrogJoin(set, &best[set]);
      if (best[set].plans().empty()) continue;
      if (ordered_) best[set].DropWhatSortingBeats();
      bool any_connected = false;
      for (const Unpacked& unpacked : unpacked_) {
        ItemSet added = 0;
        for (const size_t i : unpacked.items) added |= BitOf(i);
        if ((set & added) != 0 || !ConnectedTo(*best[set].plans()[0], unpacked.vars)) continue;
        any_connected = true;
        Extend(best[set], unpacked, &best[set | added]);
      }
      for (const bool cartesian : {false, true}) {
        if (cartesian && any_connected) break;
        for (size_t i = 0; i < items_.size(); ++i) {
          if (set & (ItemSet{1} << i)) continue;
          if (!cartesian && !Connected(*best[set].plans()[0], i)) continue;
          any_connected = true;
          Extend(best[set], set, i, &best[set | (ItemSet{1} << i)]);
        }
      }
    }
    return best.back();
  }

  // A triple term comes before its pattern among the items, and is joined as soon as it can be.
  StatusOr<Candidates> InWrittenOrder() {
    std::vector<size_t> waiting(items_.size());
    std::iota(waiting.begin(), waiting.end(), size_t{0});
    Candidates current;
    ItemSet joined = 0;
    MemoryCharge charge(context_);
    for (size_t i = 0; i < waiting.size();) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      Candidates next = current.plans().empty() ? alone_[waiting[i]] : Candidates();
      if (!current.plans().empty()) Extend(current, joined, waiting[i], &next);
      if (next.plans().empty()) {
        ++i;
        continue;
      }
      joined |= BitOf(waiting[i]);
      waiting.erase(waiting.begin() + static_cast<ptrdiff_t>(std::exchange(i, 0)));
      current = std::move(next);
      QR_RETURN_IF_ERROR(charge.Add(current.plans()[0]->vars.size() * kBytesPerColumn));
    }
    QR_CHECK(waiting.empty()) << "something binds each triple term";
    return current;
  }

  static ItemSet BitOf(size_t index) { return index < Stars::kItemSetBits ? ItemSet{1} << index : 0; }

  // Whether all ways to join the item are those of EstimateJoin, and no filter waits for it.
  bool IsPlain(size_t index) const {
    const JoinItem& item = items_[index];
    if (item.bound_leaf != nullptr || item.path != nullptr || item.triple_term.has_value() || item.filter != nullptr) return false;
    if (pipelined_ || options_.hint.method != JoinMethod::kAny) return false;
    return std::none_of(filters_->begin(), filters_->end(), [&](const PendingFilter& pending) {
      return !Intersection(pending.needed, item.vars).empty() && !(ordered_ && IsSubset(pending.needed, item.vars));
    });
  }

  // Rows and cost of the cheapest way to join one more item. Many are asked for one that is taken: nothing is made where that can be helped.
  std::optional<double> ScoreOf(const Candidates& lefts, const std::vector<PlanVars>& left_vars, ItemSet joined, size_t index) {
    if (!plain_[index]) {
      Candidates extended;
      Extend(lefts, joined, index, &extended);
      if (extended.plans().empty()) return std::nullopt;  // A triple term that nothing binds yet.
      const PlanPtr cheapest = extended.Cheapest();
      return row_weight_ * cheapest->rows + cheapest->cost;
    }
    const std::optional<KnownJoin> known = stars_.Join(joined, index);
    std::optional<JoinEstimate> best;
    for (const PlanVars& left : left_vars) {
      const bool by_index = items_[index].leaf == nullptr && (Connected(left, index) || items_[index].vars.empty());
      ForEachInput(index, [&](const PlanPtr& right) {
        JoinEstimate estimate = EstimateJoin(left, *right, by_index, known);
        if (const Plan& plan = left.plan(); ordered_ && !right->order.empty() && left.IsCertain(right->order[0])) {
          estimate.cost = std::min(estimate.cost, ColumnMergeCost(plan, plan.cost + SortCost(plan), *right, false) + 0.5 * estimate.rows);
        }
        if (const BareScan* const bare = FindBareScan(*right)) {
          estimate.cost += bare->row_cost * estimate.rows;
          estimate.rows *= bare->selectivity;
        }
        if (!best || estimate.cost < best->cost) best = estimate;
      });
    }
    return row_weight_ * best->rows + best->cost;
  }

  // One item, or when `unpacked` is set all of its items.
  struct Choice {
    size_t index = 0;
    const Unpacked* unpacked = nullptr;
  };

  // What is joined next: that with the fewest rows and the least cost, for a large result hurts everything after it.
  std::optional<Choice> ChooseNext(const Candidates& current, ItemSet joined, const std::vector<bool>& used) {
    std::vector<PlanVars> vars;
    for (const PlanPtr& plan : current.plans()) vars.emplace_back(*plan);
    std::optional<Choice> chosen;
    double best = 0;
    for (const Unpacked& unpacked : unpacked_) {
      const bool taken = std::any_of(unpacked.items.begin(), unpacked.items.end(), [&used](size_t i) { return used[i]; });
      // An item that joins by itself is left to the loop below, which knows more ways.
      if (taken || Connected(vars[0], unpacked.items[0]) || !ConnectedTo(vars[0], unpacked.vars)) continue;
      if (!context_->CheckInterrupted().ok()) return std::nullopt;
      Candidates extended;
      Extend(current, unpacked, &extended);
      const double score = row_weight_ * extended.Cheapest()->rows + extended.Cheapest()->cost;
      if (!chosen || score < best) chosen = Choice{unpacked.items[0], &unpacked}, best = score;
    }
    for (const bool cartesian : {false, true}) {
      if (cartesian && chosen) break;
      for (size_t i = 0; i < items_.size(); ++i) {
        if (used[i] || (!cartesian && !Connected(vars[0], i))) continue;
        if (i % kItemsPerCheck == 0 && !context_->CheckInterrupted().ok()) return std::nullopt;
        const std::optional<double> score = ScoreOf(current, vars, joined, i);
        if (score && (!chosen || *score < best)) chosen = Choice{i}, best = *score;
      }
    }
    return chosen;
  }

  StatusOr<Candidates> GreedyFromSeveralStarts() {
    plain_.clear();
    std::vector<std::pair<double, size_t>> starts;
    for (size_t i = 0; i < items_.size(); ++i) {
      plain_.push_back(IsPlain(i));
      if (!alone_[i].plans().empty()) starts.emplace_back(alone_[i].Cheapest()->rows, i);
    }
    std::sort(starts.begin(), starts.end());
    const size_t tries = ordered_ && items_.size() <= kRetriedItemsMax ? std::min(starts.size(), kGreedyStartsMax) : 1;
    const double try_cost = kGreedyPairCost * static_cast<double>(items_.size() * items_.size());
    Candidates best;
    for (size_t i = 0; i < tries && (i == 0 || best.Cheapest()->cost > static_cast<double>(i) * try_cost); ++i) {
      QR_ASSIGN_OR_RETURN(const Candidates found, Greedy(starts[i].second));
      for (const PlanPtr& plan : found.plans()) best.Offer(plan);
    }
    return best;
  }

  StatusOr<Candidates> Greedy(size_t first) {
    std::vector<bool> used(items_.size(), false);
    used[first] = true;
    ItemSet joined = BitOf(first);
    Candidates current = alone_[first];
    MemoryCharge charge(context_);
    for (size_t step = 1; step < items_.size();) {
      if (ordered_ && !pipelined_) current.DropWhatSortingBeats();
      row_weight_ = ordered_ ? static_cast<double>(items_.size() - step) : 1;
      const std::optional<Choice> chosen = ChooseNext(current, joined, used);
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      QR_CHECK(chosen.has_value()) << "something binds each triple term";
      Candidates next;
      std::vector<size_t> added = {chosen->index};
      if (chosen->unpacked != nullptr) {
        Extend(current, *chosen->unpacked, &next);
        added = chosen->unpacked->items;
      } else {
        Extend(current, joined, chosen->index, &next);
      }
      for (const size_t i : added) {
        used[i] = true;
        joined |= BitOf(i);
      }
      step += added.size();
      current = std::move(next);
      // Every operator has columns for all that those below it bind: thousands of them need more memory than there may be.
      QR_RETURN_IF_ERROR(charge.Add(current.plans()[0]->vars.size() * kBytesPerColumn));
    }
    return current;
  }

  ExecContext* const context_;
  IndexCounts* const counts_;
  const std::vector<JoinItem> items_;
  std::vector<PendingFilter>* const filters_;
  const JoinOptions options_;
  const bool count_rows_, eager_;
  const bool by_column_, ordered_;    // See PlansByColumn and PlansOrders.
  bool pipelined_ = false;            // Plans may not wait for a large input to end.
  double row_weight_ = 1;             // The greedy search takes each row to cost so much in later joins.
  std::vector<Equality> equalities_;  // Those of *filters_ that may join.
  VarSet shared_;                     // Variables of more than one item.
  bool compares_items_ = false;       // A filter needs variables that no single item has.
  std::vector<Candidates> alone_;
  std::vector<BareScan> bare_scans_;
  std::vector<Unpacked> unpacked_;
  std::vector<bool> plain_;           // Greedy(): IsPlain(i).
  Stars stars_;
  std::deque<BoundLeaf> bound_leaves_;
  Status status_;  // Of planning them.
};

}  // namespace

StatusOr<PlanPtr> SearchJoins(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
                              std::vector<PendingFilter>* filters, bool count_rows) {
  return SearchJoins(context, counts, std::move(items), filters, JoinOptions{.count_rows = count_rows});
}

StatusOr<PlanPtr> SearchJoins(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
                              std::vector<PendingFilter>* filters, const JoinOptions& options) {
  if (items.empty()) return UnitPlan();
  return JoinSearch(context, counts, std::move(items), filters, options).Run();
}

}  // namespace quadraft::sparql
