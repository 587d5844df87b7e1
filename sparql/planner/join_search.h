// The state of one search for a join order. Only SearchJoins (join_order.h) uses it.
#ifndef QUADRAFT_SPARQL_PLANNER_JOIN_SEARCH_H_
#define QUADRAFT_SPARQL_PLANNER_JOIN_SEARCH_H_

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include "sparql/planner/filter_placement.h"
#include "sparql/planner/filter_shapes.h"
#include "sparql/planner/join_candidates.h"
#include "sparql/planner/join_order.h"
#include "sparql/planner/stars.h"

namespace quadraft::sparql {

class JoinSearch {
 public:
  JoinSearch(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items,
             std::vector<PendingFilter>* filters, const JoinOptions& options);

  StatusOr<PlanPtr> Run();

 private:
  using ItemSet = Stars::ItemSet;

  // A column of a plan takes this much memory in its operator, before any row.
  static constexpr size_t kBytesPerColumn = 128;
  // Over columns, many plans run faster than an exhaustive search. Beyond so many items the search
  // is therefore greedy at first, from up to so many starts, and goes on only while the best plan
  // costs more than the next attempt: a greedy one for each pair of items, an exhaustive one for
  // each step.
  static constexpr size_t kAlwaysExhaustiveItems = 4, kGreedyStartsMax = 6, kRetriedItemsMax = 32;
  static constexpr double kGreedyPairCost = 1000, kExhaustiveStepCost = 2500;
  // A plan for the first rows may build hash tables of at most this cost. It is taken to do at
  // least this share of its work, because estimates err and the rows may be rare.
  static constexpr double kSmallBuildCost = 20'000, kEarlyShareMin = 0.02;

  // An item whose triple terms are taken apart before it is joined, so that the join can be on
  // their parts. Adding the items one at a time would make a cartesian product first.
  struct Unpacked {
    std::vector<size_t> items;  // The item, then its triple terms.
    PlanPtr plan;
    VarSet vars;
  };

  // The right sides of bind joins with one item, by the variables that are bound and the magnitude
  // of the left side.
  struct BoundLeaf {
    size_t index;
    VarSet vars;
    int magnitude;
    PlanPtr bindings, plan;
  };

  // One item, or when `unpacked` is set all of its items.
  struct Choice {
    size_t index = 0;
    const Unpacked* unpacked = nullptr;
  };

  // join_order.cc plans the single items, chooses the kind of search, and has the exhaustive one.

  Status PlanItems();
  // The first search applies a filter no later than above the join that binds its variables. This
  // one makes items of the dominant filters, so that each runs once, after any number of joins.
  Status SearchWithFilterItems(Candidates* found) const;
  bool IsQuad(size_t index) const;
  StatusOr<Candidates> Search();
  // Returns a plan that passes rows on as they come, if that is likely to give the wanted ones
  // sooner than `best`.
  StatusOr<PlanPtr> PreferEarlyRows(const PlanPtr& best, double wanted_rows);
  StatusOr<Candidates> Alone(size_t index);
  // The order that yields a predicate's rows by subject, if the view has it and the subject is
  // joined. Filters meet equal terms together only in the order by object, so they rule this one
  // out, unless the costs of columns decide.
  std::optional<store::Permutation> SubjectOrder(const QuadPattern& quad) const;
  void FindUnpacked();
  Status FindStars();
  StatusOr<QuadCounts> Count(size_t index);
  StatusOr<double> GraphRows(const JoinItem& item);
  // The items that a leapfrog join may take together; none when their joins form no cycle.
  ItemSet CyclicSet() const;
  void OfferLeapfrogJoin(ItemSet set, Candidates* out) const;
  Candidates Exhaustive();
  // A triple term comes before its pattern among the items, and is joined as soon as it can be.
  StatusOr<Candidates> InWrittenOrder();

  // join_steps.cc has the ways to join one more item.

  void Extend(const Candidates& lefts, const Unpacked& unpacked, Candidates* out) const;
  void OfferHashJoin(const PlanPtr& probe, const PlanPtr& build,
                     const std::optional<KnownJoin>& known, Candidates* out) const;
  StatusOr<const BoundLeaf*> Bound(const Plan& left, size_t index, const VarSet& vars);
  void OfferBindJoin(const PlanPtr& left, size_t index, Candidates* out);
  // Offers every way to join one more item to plans of one set of items.
  void Extend(const Candidates& lefts, ItemSet joined, size_t index, Candidates* out);
  // Returns the method that the hint asks for, if it can join the item to `left`.
  JoinMethod MethodFor(const Plan& left, size_t index) const;
  // Sorts `left` to merge it with the item, and with `sorts_item` also the item if it lacks the
  // order.
  void OfferSortedMerges(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known,
                         bool sorts_item, Candidates* out) const;
  void Extend(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known,
              JoinMethod method, Candidates* out);

  // join_greedy.cc has the greedy search.

  // Returns true if all ways to join the item are those of EstimateJoin, and no filter waits for
  // it.
  bool IsPlain(size_t index) const;
  // Scores the cheapest way to join one more item by its rows and cost. Most scored joins are not
  // chosen, so it avoids making their plans.
  std::optional<double> ScoreOf(const Candidates& lefts, const std::vector<PlanVars>& left_vars,
                                ItemSet joined, size_t index);
  // Chooses the join with the fewest rows and the least cost, because a large result hurts
  // everything after it.
  std::optional<Choice> ChooseNext(const Candidates& current, ItemSet joined,
                                   const std::vector<bool>& used);
  StatusOr<Candidates> GreedyFromSeveralStarts();
  StatusOr<Candidates> Greedy(size_t first);

  // Calls `visit` with each plan of the item that a join may read.
  template <typename Visit>
  void ForEachInput(size_t index, const Visit& visit) const {
    for (const PlanPtr& plan : alone_[index].plans()) visit(plan);
    for (const BareScan& bare : placement_.bare_scans()) {
      if (bare.index == index) visit(bare.plan);
    }
  }

  static const Plan& PlanOf(const Plan& plan) { return plan; }
  static const Plan& PlanOf(const PlanVars& vars) { return vars.plan(); }

  // `plan` is a Plan or its PlanVars.
  template <typename Vars>
  bool Connected(const Vars& plan, size_t index) const {
    if (items_[index].filter != nullptr) return IsApplicable(*items_[index].filter, PlanOf(plan));
    if (const auto& term = items_[index].triple_term) {
      return plan.IsCertain(term->term) ||
             std::all_of(term->parts.begin(), term->parts.end(), [&](const QuadSlot& part) {
               return part.id != kNoTerm || plan.IsCertain(*part.var);
             });
    }
    return ConnectedTo(plan, items_[index].vars);
  }

  template <typename Vars>
  bool ConnectedTo(const Vars& plan, const VarSet& vars) const {
    if (std::any_of(vars.begin(), vars.end(), [&](Var var) { return plan.Has(var); })) return true;
    return std::any_of(equalities_.begin(), equalities_.end(), [&](const Equality& equality) {
      return (IsSubset(equality.right_vars, vars) &&
              Decides(PlanOf(plan), equality.left_vars, shared_)) ||
             (IsSubset(equality.left_vars, vars) &&
              Decides(PlanOf(plan), equality.right_vars, shared_));
    });
  }

  static const Plan& Unfiltered(const Plan& plan) {
    return plan.kind == PlanKind::kFilter ? *plan.children[0] : plan;
  }

  static ItemSet BitOf(size_t index) {
    return index < Stars::kItemSetBits ? ItemSet{1} << index : 0;
  }

  ExecContext* const context_;
  IndexCounts* const counts_;
  const std::vector<JoinItem> items_;
  std::vector<PendingFilter>* const filters_;
  const JoinOptions options_;
  const bool count_rows_, eager_;
  const bool by_column_, ordered_;  // See PlansByColumn and PlansOrders.
  FilterPlacement placement_;
  bool pipelined_ = false;  // Plans may not wait for a large input to end.
  double row_weight_ = 1;   // The greedy search takes each row to cost so much in later joins.
  std::vector<Equality> equalities_;  // Those of *filters_ that may join.
  VarSet shared_;                     // Variables of more than one item.
  bool compares_items_ = false;       // A filter needs variables that no single item has.
  std::vector<Candidates> alone_;
  std::vector<Unpacked> unpacked_;
  std::vector<bool> plain_;  // The greedy search keeps IsPlain of each item here.
  Stars stars_;
  std::deque<BoundLeaf> bound_leaves_;
  Status status_;  // The first failure in planning a bound leaf.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_JOIN_SEARCH_H_
