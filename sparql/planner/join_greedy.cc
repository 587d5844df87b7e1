// The greedy search for a join order, which always adds the item that looks cheapest.
#include <algorithm>

#include "core/base/check.h"
#include "sparql/planner/join_search.h"

namespace quadraft::sparql {
namespace {

// The search looks at the deadline once in so many items.
constexpr size_t kItemsPerCheck = 64;

}  // namespace

bool JoinSearch::IsPlain(size_t index) const {
  const JoinItem& item = items_[index];
  if (item.bound_leaf != nullptr || item.path != nullptr || item.triple_term.has_value() ||
      item.filter != nullptr)
    return false;
  if (pipelined_ || options_.hint.method != JoinMethod::kAny) return false;
  return std::none_of(filters_->begin(), filters_->end(), [&](const PendingFilter& pending) {
    return !Intersection(pending.needed, item.vars).empty() &&
           !(ordered_ && IsSubset(pending.needed, item.vars));
  });
}

std::optional<double> JoinSearch::ScoreOf(const Candidates& lefts,
                                          const std::vector<PlanVars>& left_vars, ItemSet joined,
                                          size_t index) {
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
    const bool by_index =
        items_[index].leaf == nullptr && (Connected(left, index) || items_[index].vars.empty());
    ForEachInput(index, [&](const PlanPtr& right) {
      JoinEstimate estimate = EstimateJoin(left, *right, by_index, known);
      if (const Plan& plan = left.plan();
          ordered_ && !right->order.empty() && left.IsCertain(right->order[0])) {
        estimate.cost = std::min(
            estimate.cost,
            ColumnMergeCost(plan, plan.cost + SortCost(plan), *right, false) + 0.5 * estimate.rows);
      }
      if (const BareScan* const bare = placement_.FindBareScan(*right)) {
        estimate.cost += bare->row_cost * estimate.rows;
        estimate.rows *= bare->selectivity;
      }
      if (!best || estimate.cost < best->cost) best = estimate;
    });
  }
  return row_weight_ * best->rows + best->cost;
}

std::optional<JoinSearch::Choice> JoinSearch::ChooseNext(const Candidates& current, ItemSet joined,
                                                         const std::vector<bool>& used) {
  std::vector<PlanVars> vars;
  for (const PlanPtr& plan : current.plans()) vars.emplace_back(*plan);
  std::optional<Choice> chosen;
  double best = 0;
  for (const Unpacked& unpacked : unpacked_) {
    const bool taken = std::any_of(unpacked.items.begin(), unpacked.items.end(),
                                   [&used](size_t i) { return used[i]; });
    // An item that joins by itself is left to the loop below, which knows more ways.
    if (taken || Connected(vars[0], unpacked.items[0]) || !ConnectedTo(vars[0], unpacked.vars))
      continue;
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

StatusOr<Candidates> JoinSearch::GreedyFromSeveralStarts() {
  plain_.clear();
  std::vector<std::pair<double, size_t>> starts;
  for (size_t i = 0; i < items_.size(); ++i) {
    plain_.push_back(IsPlain(i));
    if (!alone_[i].plans().empty()) starts.emplace_back(alone_[i].Cheapest()->rows, i);
  }
  std::sort(starts.begin(), starts.end());
  const size_t tries =
      ordered_ && items_.size() <= kRetriedItemsMax ? std::min(starts.size(), kGreedyStartsMax) : 1;
  const double try_cost = kGreedyPairCost * static_cast<double>(items_.size() * items_.size());
  Candidates best;
  for (size_t i = 0;
       i < tries && (i == 0 || best.Cheapest()->cost > static_cast<double>(i) * try_cost); ++i) {
    QR_ASSIGN_OR_RETURN(const Candidates found, Greedy(starts[i].second));
    for (const PlanPtr& plan : found.plans()) best.Offer(plan);
  }
  return best;
}

StatusOr<Candidates> JoinSearch::Greedy(size_t first) {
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
    // Every operator has columns for all that those below it bind: thousands of them need more
    // memory than there may be.
    QR_RETURN_IF_ERROR(charge.Add(current.plans()[0]->vars.size() * kBytesPerColumn));
  }
  return current;
}

}  // namespace quadraft::sparql
