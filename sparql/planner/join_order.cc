#include "sparql/planner/join_order.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <optional>

#include "core/base/check.h"
#include "sparql/planner/cycles.h"
#include "sparql/planner/filter_samples.h"
#include "sparql/planner/join_search.h"

namespace quadraft::sparql {
namespace {

// Estimates assume that all nodes have the same degree, which gives the fewest rows that a join of many to many can have. So if
// joining a cycle two by two is expected to multiply its largest input by the first factor, a leapfrog join, which skew does not
// harm, is preferred even at the second factor of the cost.
constexpr double kMultiplyingFactor = 2, kSkewFactor = 3;

double MostJoinedRows(const Plan& plan) {
  double rows = plan.children.size() > 1 || plan.kind == PlanKind::kIndexJoin ? plan.rows : 0;
  for (const PlanPtr& child : plan.children) rows = std::max(rows, MostJoinedRows(*child));
  return rows;
}

bool HasLeapfrogJoin(const PlanPtr& plan) {
  return plan->kind == PlanKind::kLeapfrogJoin || std::ranges::any_of(plan->children, HasLeapfrogJoin);
}

// Returns the plan of an item that a leapfrog join reads at the least cost, if it binds the variables in this order.
PlanPtr LeapfrogInput(const Candidates& item, const std::vector<Var>& order) {
  PlanPtr cheapest = item.Cheapest();
  const auto first = std::ranges::find_first_of(order, cheapest->vars);
  for (const PlanPtr& plan : item.plans()) {
    if (first != order.end() && IsOrderedBy(*plan, *first) && plan->cost <= cheapest->cost + SortCost(*cheapest)) return plan;
  }
  return cheapest;
}

}  // namespace

JoinSearch::JoinSearch(ExecContext* context, IndexCounts* counts, std::vector<JoinItem> items, std::vector<PendingFilter>* filters,
                       const JoinOptions& options)
    : context_(context),
      counts_(counts),
      items_(std::move(items)),
      filters_(filters),
      options_(options),
      count_rows_(options.count_rows),
      eager_(context->limits().fast_paths.eager),
      by_column_(PlansByColumn(*context)),
      ordered_(by_column_ && count_rows_ && options.offers_orders && PlansOrders(*context)),
      placement_(filters, /*moves_filters=*/!filters->empty() && items_.size() > 1 && count_rows_, eager_) {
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

StatusOr<PlanPtr> JoinSearch::Run() {
  for (size_t i = 0; ordered_ && i < items_.size(); ++i) {
    if (IsQuad(i)) QR_RETURN_IF_ERROR(SampleFilters(context_, items_[i].quad, filters_));
  }
  QR_RETURN_IF_ERROR(PlanItems());
  QR_ASSIGN_OR_RETURN(Candidates found, Search());
  if (placement_.moves_filters()) QR_RETURN_IF_ERROR(SearchWithFilterItems(&found));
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
  std::erase_if(*filters_, [&](const PendingFilter& f) { return IsApplicable(f, *best); });
  return best;
}

Status JoinSearch::PlanItems() {
  for (size_t i = 0; i < items_.size(); ++i) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    QR_ASSIGN_OR_RETURN(Candidates alone, Alone(i));
    alone_.push_back(std::move(alone));
  }
  QR_RETURN_IF_ERROR(FindStars());
  FindUnpacked();
  return OkStatus();
}

Status JoinSearch::SearchWithFilterItems(Candidates* found) const {
  QR_RETURN_IF_ERROR(status_);
  if (options_.hint.written_order || items_.size() > kRetriedItemsMax) return OkStatus();
  const double search_cost = kGreedyPairCost * static_cast<double>((items_.size() + 1) * (items_.size() + 1));
  std::vector<PendingFilter> others;
  std::vector<JoinItem> items = placement_.WithFilterItems(items_, *found->Cheapest(), search_cost, &others);
  if (items.empty()) return OkStatus();
  JoinSearch search(context_, counts_, std::move(items), &others, options_);
  QR_RETURN_IF_ERROR(search.PlanItems());
  QR_ASSIGN_OR_RETURN(const Candidates more, search.Search());
  for (const PlanPtr& plan : more.plans()) found->Offer(plan);
  return search.status_;
}

bool JoinSearch::IsQuad(size_t index) const {
  const JoinItem& item = items_[index];
  return item.leaf == nullptr && item.path == nullptr && !item.triple_term.has_value() && item.filter == nullptr;
}

StatusOr<Candidates> JoinSearch::Search() {
  const size_t items = items_.size();
  if (items == 1) return alone_[0];
  if (options_.hint.written_order) return InWrittenOrder();
  if (items <= (ordered_ ? kAlwaysExhaustiveItems : kExhaustiveItemsMax)) return Exhaustive();
  QR_ASSIGN_OR_RETURN(Candidates best, GreedyFromSeveralStarts());
  if (items > kExhaustiveItemsMax || best.Cheapest()->cost < kExhaustiveStepCost * static_cast<double>(items << items)) return best;
  Candidates all = Exhaustive();
  // A greedy plan may be one of those that only look cheaper than the leapfrog join.
  if (std::ranges::any_of(all.plans(), HasLeapfrogJoin) && all.Cheapest()->cost < kSkewFactor * best.Cheapest()->cost) return all;
  for (const PlanPtr& plan : all.plans()) best.Offer(plan);
  return best;
}

StatusOr<PlanPtr> JoinSearch::PreferEarlyRows(const PlanPtr& best, double wanted_rows) {
  const double share = std::max(kEarlyShareMin, 4 * wanted_rows / std::max(1.0, best->rows));
  const bool waits = eager_ || (share < 1 && StartupCost(*best) > 2 * kSmallBuildCost);
  if (!waits || items_.size() < 2 || items_.size() > kRetriedItemsMax) return best;
  pipelined_ = true;
  QR_ASSIGN_OR_RETURN(const Candidates pipelined, GreedyFromSeveralStarts());
  const auto expected = [share](const Plan& plan) { return std::lerp(StartupCost(plan), plan.cost, share); };
  const PlanPtr early = pipelined.Cheapest();
  return eager_ || expected(*early) < expected(*best) ? early : best;
}

StatusOr<Candidates> JoinSearch::Alone(size_t index) {
  const JoinItem& item = items_[index];
  Candidates candidates;
  if (item.triple_term.has_value() || item.filter != nullptr) return candidates;
  if (item.leaf != nullptr) {
    candidates.Offer(placement_.Filtered(item.leaf, {}));
  } else if (item.path != nullptr) {
    QR_ASSIGN_OR_RETURN(const double graph_rows, GraphRows(item));
    const auto unit = NewPlan(PlanKind::kUnit, {});
    unit->signature.corrections = counts_->corrections();
    candidates.Offer(placement_.Filtered(MakePath(unit, item.quad, *item.path, graph_rows, item.path_counts), {}));
  } else {
    QR_ASSIGN_OR_RETURN(const QuadCounts counts, Count(index));
    const bool may_lift = items_.size() <= kRetriedItemsMax;
    for (const store::Permutation permutation : UsablePermutations(item.quad)) {
      candidates.Offer(placement_.FilteredScan(index, MakeScan(item.quad, permutation, counts), may_lift));
    }
    const std::optional<store::Permutation> by_subject = SubjectOrder(item.quad);
    if (by_subject && (ordered_ || candidates.plans()[0]->kind == PlanKind::kScan)) {
      candidates.Offer(placement_.FilteredScan(index, MakeScan(item.quad, *by_subject, counts), may_lift));
    }
  }
  return candidates;
}

std::optional<store::Permutation> JoinSearch::SubjectOrder(const QuadPattern& quad) const {
  const auto& [subject, predicate, object, graph] = quad.slots;
  if (subject.id != kNoTerm || predicate.id == kNoTerm || object.id != kNoTerm) return std::nullopt;
  if (!subject.var || (!ordered_ && (!Contains(shared_, *subject.var) || compares_items_))) return std::nullopt;
  const auto order = graph.id != kNoTerm ? store::Permutation::kGpso : store::Permutation::kPsog;
  return context_->view().HasOrder(order) ? std::optional(order) : std::nullopt;
}

void JoinSearch::FindUnpacked() {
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
      unpacked.plan = placement_.Filtered(MakeTripleTerm(packed, *items_[term->second].triple_term), {packed.get()});
      unpacked.items.push_back(term->second);
    }
    unpacked.vars = MakeSet(unpacked.plan->vars);
    if (unpacked.items.size() > 1) unpacked_.push_back(std::move(unpacked));
  }
}

Status JoinSearch::FindStars() {
  if (!count_rows_) return OkStatus();
  std::vector<double> rows;
  for (const Candidates& alone : alone_) rows.push_back(alone.plans().empty() ? 0 : Unfiltered(*alone.plans()[0]).rows);
  QR_ASSIGN_OR_RETURN(stars_, Stars::Among(context_->view(), items_, rows));
  return OkStatus();
}

StatusOr<QuadCounts> JoinSearch::Count(size_t index) {
  const QuadPattern& quad = items_[index].quad;
  QuadCounts counts;
  counts.rows = static_cast<double>(store::kExactCountRows);
  if (count_rows_) {
    QR_ASSIGN_OR_RETURN(counts, counts_->Of(quad, ordered_ ? items_[index].vars : shared_));
  }
  if (by_column_ && (count_rows_ || quad.slots[0].id == kNoTerm)) counts.column_scan_cost = eager_ ? 0 : kColumnScanCost;
  counts.corrections = counts_->corrections();
  return counts;
}

StatusOr<double> JoinSearch::GraphRows(const JoinItem& item) {
  QuadPattern any = item.quad;
  for (const size_t position : {0, 1, 2}) any.slots[position] = QuadSlot{};
  QR_ASSIGN_OR_RETURN(const uint64_t rows,
                      counts_->Rows(SpecFor(any, UsablePermutations(any)[0])));
  return static_cast<double>(rows);
}

JoinSearch::ItemSet JoinSearch::CyclicSet() const {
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

void JoinSearch::OfferLeapfrogJoin(ItemSet set, Candidates* out) const {
  std::vector<PlanPtr> inputs;
  std::vector<const Candidates*> members;
  double bytes = 0, most_rows = 0;
  for (size_t i = 0; i < items_.size(); ++i) {
    if (!(set & (ItemSet{1} << i))) continue;
    members.push_back(&alone_[i]);
    const Plan& input = *inputs.emplace_back(alone_[i].Cheapest());
    bytes += input.rows * static_cast<double>(input.vars.size() * sizeof(TermId));
    most_rows = std::max(most_rows, input.rows);
  }
  auto plan = MakeLeapfrogJoin(std::move(inputs));
  std::vector<const Plan*> filtered;
  for (size_t i = 0; i < members.size(); ++i) {
    if (ordered_) plan->children[i] = LeapfrogInput(*members[i], plan->vars);
    filtered.push_back(plan->children[i].get());
  }
  if (!out->plans().empty()) {
    // Unlike the other joins, it cannot move its inputs to disk.
    if (ordered_ && 2 * bytes > static_cast<double>(context_->limits().memory_bytes_max)) return;
    const PlanPtr pairwise = out->Cheapest();
    plan->rows = pairwise->rows;  // One estimate for one set.
    const bool multiplies = ordered_ && MostJoinedRows(*pairwise) > kMultiplyingFactor * std::max(most_rows, plan->rows);
    if (multiplies && plan->cost < kSkewFactor * pairwise->cost) *out = Candidates();
  }
  out->Offer(placement_.FilteredAfter(plan, filtered));
}

Candidates JoinSearch::Exhaustive() {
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

StatusOr<Candidates> JoinSearch::InWrittenOrder() {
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
