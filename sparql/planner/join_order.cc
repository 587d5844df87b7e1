#include "sparql/planner/join_order.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <optional>

#include "core/base/check.h"
#include "sparql/planner/cycles.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/stars.h"

namespace quadraft::sparql {

namespace {

using ItemSet = Stars::ItemSet;

constexpr size_t kItemsPerCheck = 64;  // Between looks at the deadline.
constexpr size_t kBytesPerColumn = 128;  // Of a plan with its operator, before any row.
// A hash join that multiplies its rows by this factor scatters equal terms, which a merge join keeps
// together. Each row then costs more if a filter compares several items, because it misses the caches.
constexpr double kManyToManyFactor = 8, kScatteredRowCost = 0.25;

// The cheapest plans of one set of items, one for each variable that it may be ordered by first.
class Candidates {
 public:
  void Offer(const PlanPtr& plan) {
    if (plan == nullptr) return;
    for (PlanPtr& known : plans_) {
      if (FirstOrder(*known) != FirstOrder(*plan)) continue;
      if (plan->cost < known->cost) known = plan;
      return;
    }
    plans_.push_back(plan);
  }
  // Whether a plan that costs `cost` or more and keeps the order of `input`, or none, is not worth making.
  bool Beat(const Plan& input, double cost) const {
    return std::any_of(plans_.begin(), plans_.end(),
                       [&](const PlanPtr& known) { return known->cost <= cost && FirstOrder(*known) == FirstOrder(input); });
  }
  const std::vector<PlanPtr>& plans() const { return plans_; }
  PlanPtr Cheapest() const {
    return *std::min_element(plans_.begin(), plans_.end(),
                             [](const PlanPtr& a, const PlanPtr& b) { return a->cost < b->cost; });
  }

 private:
  static std::optional<Var> FirstOrder(const Plan& plan) {
    if (plan.order.empty()) return std::nullopt;
    return plan.order[0];
  }
  std::vector<PlanPtr> plans_;
};

class JoinSearch {
 public:
  JoinSearch(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items, std::vector<PendingFilter>* filters,
             bool count_rows)
      : context_(context), counts_(counts), items_(std::move(items)), filters_(filters), count_rows_(count_rows) {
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
    for (size_t i = 0; i < items_.size(); ++i) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      QR_ASSIGN_OR_RETURN(Candidates alone, Alone(i));
      alone_.push_back(std::move(alone));
    }
    QR_RETURN_IF_ERROR(FindStars());
    FindUnpacked();
    PlanPtr best;
    if (items_.size() <= kExhaustiveItemsMax) {
      best = Exhaustive();
    } else {
      QR_ASSIGN_OR_RETURN(best, Greedy());
    }
    QR_RETURN_IF_ERROR(status_);
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());  // Then `best` may lack items.
    // What was applied on the way is done.
    std::erase_if(*filters_, [&](const PendingFilter& f) { return Applicable(f, *best); });
    return best;
  }

 private:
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
      const bool before = std::any_of(inputs.begin(), inputs.end(), [&](const Plan* input) { return Applicable(pending, *input); });
      if (!before) now.push_back(pending.filter);
    }
    return MakeFilter(std::move(plan), std::move(now));
  }

  StatusOr<Candidates> Alone(size_t index) {
    const JoinItem& item = items_[index];
    Candidates candidates;
    if (item.triple_term.has_value()) return candidates;
    if (item.leaf != nullptr) {
      candidates.Offer(Filtered(item.leaf, {}));
    } else if (item.path != nullptr) {
      QR_ASSIGN_OR_RETURN(const double graph_rows, GraphRows(item));
      candidates.Offer(Filtered(MakePath(UnitPlan(), item.quad, *item.path, graph_rows), {}));
    } else {
      QR_ASSIGN_OR_RETURN(const QuadCounts counts, Count(index));
      for (const store::Permutation permutation : UsablePermutations(item.quad)) {
        candidates.Offer(Filtered(MakeScan(item.quad, permutation, counts), {}));
      }
      const std::optional<store::Permutation> by_subject = SubjectOrder(item.quad);
      if (by_subject && candidates.plans()[0]->kind == PlanKind::kScan) candidates.Offer(MakeScan(item.quad, *by_subject, counts));
    }
    return candidates;
  }

  // The order that yields a predicate's rows by subject, if the view has it and the subject is joined.
  // Filters meet equal terms together only in the order by object, so they rule this one out.
  std::optional<store::Permutation> SubjectOrder(const QuadPattern& quad) const {
    const auto& [subject, predicate, object, graph] = quad.slots;
    if (subject.id != kNoTerm || predicate.id == kNoTerm || object.id != kNoTerm) return std::nullopt;
    if (!subject.var || !Contains(shared_, *subject.var) || compares_items_) return std::nullopt;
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
    if (!count_rows_) return counts;
    counts.gathered = context_->view().is_gathered();
    const std::vector<store::Permutation> permutations = UsablePermutations(quad);
    QR_ASSIGN_OR_RETURN(const uint64_t rows, counts_->Rows(SpecFor(quad, permutations[0])));
    counts.rows = static_cast<double>(rows);
    if (rows <= store::kExactCountRows) return counts;  // Guesses do no harm then.
    for (const store::Permutation permutation : permutations) {
      const store::ScanSpec spec = SpecFor(quad, permutation);
      if (spec.prefix.size() == 4) break;
      const auto position = static_cast<size_t>(store::PermutationColumns(permutation)[spec.prefix.size()]);
      const auto& var = quad.slots[position].var;
      if (!var || !Contains(shared_, *var)) continue;
      QR_ASSIGN_OR_RETURN(counts.distinct[position], counts_->Distinct(spec));
    }
    if (counts.gathered) return counts;  // A sample of the subjects would fetch the whole scan.
    const QuadSlot &subject = quad.slots[0], &predicate = quad.slots[1];
    if (predicate.id != kNoTerm && subject.var && quad.slots[2].id == kNoTerm && !counts.distinct[0] && Contains(shared_, *subject.var)) {
      QR_ASSIGN_OR_RETURN(counts.distinct[0], counts_->Subjects(quad, permutations[0], rows));
    }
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
      if (known.index == index && known.magnitude == magnitude && known.vars == vars) return &known;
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
    for (const PlanPtr& left : lefts.plans()) Extend(left, index, known, out);
  }

  void Extend(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known, Candidates* out) {
    const JoinItem& item = items_[index];
    if (item.triple_term.has_value()) {
      out->Offer(Filtered(MakeTripleTerm(left, *item.triple_term), {left.get()}));
      return;
    }
    for (const PlanPtr& right : alone_[index].plans()) {
      out->Offer(Filtered(MakeMergeJoin(left, right, known), {left.get(), right.get()}));
      OfferHashJoin(left, right, known, out);
      OfferHashJoin(right, left, known, out);
    }
    if (item.bound_leaf != nullptr) OfferBindJoin(left, index, out);
    if (item.leaf != nullptr) return;
    const Plan& alone = *alone_[index].plans()[0];
    if (item.path != nullptr) {
      out->Offer(Filtered(MakePath(left, item.quad, *item.path, alone.rows), {left.get()}));
    } else if ((Connected(*left, index) || item.vars.empty()) && !out->Beat(*left, left->cost + left->rows * kSeekCost)) {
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

  PlanPtr Exhaustive() {
    std::vector<Candidates> best(size_t{1} << items_.size());
    for (size_t i = 0; i < items_.size(); ++i) best[size_t{1} << i] = alone_[i];
    const ItemSet cyclic = items_.size() > 2 ? CyclicSet() : 0;
    for (ItemSet set = 1; set < best.size(); ++set) {
      if (set == cyclic) OfferLeapfrogJoin(set, &best[set]);
      if (best[set].plans().empty()) continue;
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
    return best.back().Cheapest();
  }

  static ItemSet BitOf(size_t index) { return index < Stars::kItemSetBits ? ItemSet{1} << index : 0; }

  // Whether all ways to join the item are those of EstimateJoin, and no filter waits for it.
  bool IsPlain(size_t index) const {
    const JoinItem& item = items_[index];
    if (item.bound_leaf != nullptr || item.path != nullptr || item.triple_term.has_value()) return false;
    return std::none_of(filters_->begin(), filters_->end(), [&item](const PendingFilter& pending) { return !Intersection(pending.needed, item.vars).empty(); });
  }

  // Rows and cost of the cheapest way to join one more item. Many are asked for one that is taken: nothing is made where that can be helped.
  std::optional<double> ScoreOf(const Candidates& lefts, const std::vector<PlanVars>& left_vars, ItemSet joined, size_t index) {
    if (!plain_[index]) {
      Candidates extended;
      Extend(lefts, joined, index, &extended);
      if (extended.plans().empty()) return std::nullopt;  // A triple term that nothing binds yet.
      const PlanPtr cheapest = extended.Cheapest();
      return cheapest->rows + cheapest->cost;
    }
    const std::optional<KnownJoin> known = stars_.Join(joined, index);
    std::optional<JoinEstimate> best;
    for (const PlanVars& left : left_vars) {
      const bool by_index = items_[index].leaf == nullptr && (Connected(left, index) || items_[index].vars.empty());
      for (const PlanPtr& right : alone_[index].plans()) {
        const JoinEstimate estimate = EstimateJoin(left, *right, by_index, known);
        if (!best || estimate.cost < best->cost) best = estimate;
      }
    }
    return best->rows + best->cost;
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
      const double score = extended.Cheapest()->rows + extended.Cheapest()->cost;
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

  StatusOr<PlanPtr> Greedy() {
    for (size_t i = 0; i < items_.size(); ++i) plain_.push_back(IsPlain(i));
    std::vector<bool> used(items_.size(), false);
    size_t first = items_.size();
    for (size_t i = 0; i < items_.size(); ++i) {
      if (alone_[i].plans().empty()) continue;
      if (first == items_.size() || alone_[i].Cheapest()->rows < alone_[first].Cheapest()->rows) first = i;
    }
    used[first] = true;
    ItemSet joined = BitOf(first);
    Candidates current = alone_[first];
    MemoryCharge charge(context_);
    for (size_t step = 1; step < items_.size();) {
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
    return current.Cheapest();
  }

  ExecContext* const context_;
  IndexCounts* const counts_;
  const std::vector<JoinItem> items_;
  std::vector<PendingFilter>* const filters_;
  const bool count_rows_;
  std::vector<Equality> equalities_;  // Those of *filters_ that may join.
  VarSet shared_;                     // Variables of more than one item.
  bool compares_items_ = false;       // A filter needs variables that no single item has.
  std::vector<Candidates> alone_;
  std::vector<Unpacked> unpacked_;
  std::vector<bool> plain_;           // Greedy(): IsPlain(i).
  Stars stars_;
  std::deque<BoundLeaf> bound_leaves_;
  Status status_;  // Of planning them.
};

}  // namespace

StatusOr<PlanPtr> SearchJoins(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
                              std::vector<PendingFilter>* filters, bool count_rows) {
  if (items.empty()) return UnitPlan();
  return JoinSearch(context, counts, std::move(items), filters, count_rows).Run();
}

}  // namespace quadraft::sparql
